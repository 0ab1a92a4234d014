// Package specimen reads real proofs of other programs for tests: of each proof system that package proof verifies,
// with the keys for them. They are not in the repository: package dataset finds them.
//
// They are Groth16 proofs. cmd/prover-sp1 is the prover of Holdfast's own program.
package specimen

import (
	"encoding/hex"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdfast-rollup/holdfast/jepsen/dataset" //nolint:depguard // only tests import this package
	"github.com/holdfast-rollup/holdfast/sync/zkvm/proof"
)

// Specimen is one real proof with its statement.
type Specimen struct {
	Name      string // the version, as proof.Version has it
	System    proof.System
	Key       proof.Key
	Statement proof.Statement
	Proof     []byte

	// ProofFile has all of it as JSON; KeyFile is the key's.
	ProofFile, KeyFile string
}

// All returns every specimen.
func All(tb testing.TB) []Specimen {
	tb.Helper()
	dir := Directory(tb)
	var out []Specimen
	type entry struct {
		name       string
		system     proof.System
		proof, key string
	}
	all := []entry{
		{"v4", proof.SP1, "sp1_v4.0.0_groth16.json", "sp1_v4.0.0_groth16_vk.hex"},
		{"v5", proof.SP1, "sp1_v5.0.0_groth16.json", "sp1_v5.0.0_groth16_vk.hex"},
		{"v6.0", proof.SP1, "sp1_v6.0.0_groth16.json", "sp1_v6.0.0_groth16_vk.hex"},
		{"v1.2.5", proof.Ziren, "ziren_v1.2.5_groth16.json", "ziren_v1.2.5_groth16_vk.hex"},
	}
	const v61 = "sp1_v6.1.0_groth16.json" // older copies of the data set lack it
	if _, err := os.Stat(filepath.Join(dir, v61)); err == nil {
		all = append(all, entry{"v6.1", proof.SP1, v61, "sp1_v6.1.0_groth16_vk.hex"})
	}
	receipts, err := filepath.Glob(filepath.Join(dir, "risc0_V*_receipt.json")) // one key holds them all
	if err != nil {
		tb.Fatal(err)
	}
	for _, r := range receipts {
		name := filepath.Base(r)
		all = append(all, entry{strings.TrimSuffix(strings.TrimPrefix(name, "risc0_"), "_receipt.json"), proof.RISC0, name, "risc0_groth16_vk.json"})
	}
	for _, s := range all {
		out = append(out, read(tb, Specimen{
			Name: s.name, System: s.system, Key: proof.Key{System: s.system, File: file(tb, filepath.Join(dir, s.key))},
			ProofFile: filepath.Join(dir, s.proof), KeyFile: filepath.Join(dir, s.key),
		}))
	}
	return out
}

// Keys returns every key, each once, also those that no specimen holds under.
func Keys(tb testing.TB) []proof.Key {
	tb.Helper()
	dir := Directory(tb)
	var out []proof.Key
	for _, k := range []struct {
		system proof.System
		file   string
	}{
		{proof.SP1, "sp1_v4.0.0_groth16_vk.hex"},
		{proof.SP1, "sp1_v5.0.0_groth16_vk.hex"},
		{proof.SP1, "sp1_v6.0.0_groth16_vk.hex"},
		{proof.SP1, "sp1_v6.1.0_groth16_vk.hex"},
		{proof.RISC0, "risc0_groth16_vk.json"},
		{proof.Ziren, "ziren_v1.2.5_groth16_vk.hex"},
	} {
		out = append(out, proof.Key{System: k.system, File: file(tb, filepath.Join(dir, k.file))})
	}
	return out
}

// Directory is where the specimens are.
func Directory(tb testing.TB) string {
	tb.Helper()
	return dataset.Proofs.Require(tb)
}

func read(tb testing.TB, s Specimen) Specimen {
	tb.Helper()
	var doc struct{ Proof, PublicValues, VKey, Seal, Journal, ImageID string }
	if err := json.Unmarshal(file(tb, s.ProofFile), &doc); err != nil {
		tb.Fatal(err)
	}
	s.Proof = unhex(tb, doc.Proof+doc.Seal)
	s.Statement.Public = unhex(tb, doc.PublicValues+doc.Journal)
	s.Statement.Program = [32]byte(unhex(tb, doc.VKey+doc.ImageID))
	return s
}

func file(tb testing.TB, path string) []byte {
	tb.Helper()
	b, err := os.ReadFile(path)
	if err != nil {
		tb.Fatal(err)
	}
	return b
}

func unhex(tb testing.TB, text string) []byte {
	tb.Helper()
	b, err := hex.DecodeString(strings.TrimPrefix(text, "0x"))
	if err != nil {
		tb.Fatal(err)
	}
	return b
}
