package root

import (
	"encoding/hex"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
	"github.com/holdfast-rollup/holdfast/sync/zkvm"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/proof/specimen"
)

// Init deploys the verifier of the named proof system. The contract, the replicas' configuration and the report have the same
// key and program, so a replica starts.
func TestInitDeploysVerifiers(t *testing.T) {
	t.Parallel()
	program := "0x00" + strings.Repeat("ab", 31)
	keys := map[string]string{}
	for _, s := range specimen.All(t) {
		keys[string(s.System)+" "+s.Name] = s.KeyFile
	}
	chain := startChain(t, embedded.Config{Interval: 100 * time.Millisecond, SafeDepth: 2, FinalizedDepth: 4})
	client := dialChain(t, chain)
	base := []string{
		"init", "--replicas", "1", "--l1", chain.URL(), "--base-port", strconv.Itoa(basePort(t)),
		"--submitter-key", writeKey(t, embedded.DevKey(0)), "--prover-key", writeKey(t, embedded.DevKey(1)),
	}
	verifier := "" // deployed by the previous case
	for _, c := range []struct {
		version, selector string
		kind              layer1.AdapterKind
		args              []string
	}{
		{"sp1 v6.0", "0e78f4db", layer1.AdapterSP1, []string{"--proofs", "sp1", "--proof-key", keys["sp1 v6.0"] + "," + keys["sp1 v5"], "--custom-prover"}},
		{"ziren v1.2.5", "b001ac9f", layer1.AdapterSP1, []string{"--proofs", "ziren", "--proof-key", keys["ziren v1.2.5"]}},
		{"risc0 V3_0", "73c457ba", layer1.AdapterRiscZero, []string{"--proofs", "risc0", "--proof-key", keys["risc0 V2_1"]}},
		{"risc0 V2_2", "bb001d44", layer1.AdapterRiscZero, []string{"--proofs", "risc0", "--proof-key", keys["risc0 V2_1"], "--proof-version", "V2_2"}},
		{"risc0 V2_2", "bb001d44", layer1.AdapterRiscZero, []string{"--proofs", "risc0", "--proof-key", keys["risc0 V2_1"], "--proof-version", "V2_2", "--verifier", "the last"}},
	} {
		args := append(append(slices.Clip(base), "--dir", filepath.Join(t.TempDir(), "c"), "--program", "2:"+program), c.args...)
		for i := range args {
			if args[i] == "the last" {
				args[i] = verifier
			}
		}
		report := mustRun(t, args...)
		reported := report["verifier"].(map[string]any)
		cfg, err := config.Load(config.Sources{File: report["configs"].([]any)[0].(string)})
		if err != nil {
			t.Fatal(err)
		}
		p, err := layer1.NewContract(client, cfg.ContractAddress()).Program(t.Context(), zkvm.NewestVersion)
		if err != nil {
			t.Fatal(err)
		}
		if reported["version"] != c.version || hex.EncodeToString(p.Selector[:]) != c.selector || "0x"+hex.EncodeToString(p.Key[:]) != program ||
			p.Kind != c.kind || output.AddressText(p.Adapter) != reported["adapter"] ||
			cfg.ZKVM.Program[0].Key != program {
			t.Errorf("%s: told %v, on L1 %+v, configured %+v", c.version, reported, p, cfg.ZKVM)
		}
		shown := mustRun(t, "contract", "program", "show", "--config", report["configs"].([]any)[0].(string))["programs"].([]any)[1].(map[string]any)
		if own, _ := zkvm.SP1Key(2); shown["verifies"] != string(c.kind) || shown["key"] != program || shown["selector"] != "0x"+c.selector || shown["sp1_key"] != own {
			t.Errorf("%s: contract program show says %v", c.version, shown)
		}
		if c.args[len(c.args)-1] == "the last" && reported["verifier"] != verifier {
			t.Errorf("%s: told %v, wanted the verifier at %s", c.version, reported, verifier)
		}
		verifier = reported["verifier"].(string)
		if c.version == "sp1 v6.0" {
			runNode(t, report["configs"].([]any)[0].(string), filepath.Join(t.TempDir(), "data"))()
		}
	}
	// Any signer can deploy a later program's adapter for the same verifier.
	made := mustRun(t, "contract", "verifier", "--l1", chain.URL(), "--key-file", writeKey(t, embedded.DevKey(2)), "--proofs", "risc0",
		"--proof-key", keys["risc0 V2_1"], "--proof-version", "V2_2", "--program", "1:0x"+strings.Repeat("cd", 32), "--verifier", verifier)
	if made["verifier"] != verifier || made["adapter"] == verifier || made["version"] != "risc0 V2_2" {
		t.Errorf("a later program: %v", made)
	}
	report := mustRun(t, append(slices.Clip(base), "--dir", filepath.Join(t.TempDir(), "c"), "--proofs", "development")...)
	if v := report["verifier"].(map[string]any); v["version"] != "development 1" {
		t.Errorf("development proofs: %v", v)
	}
	if _, code, errs := runJSON(t, append(slices.Clip(base), "--dir", filepath.Join(t.TempDir(), "c"), "--program", "2:"+program, "--proofs", "ziren", "--proof-key", keys["ziren v1.2.5"]+","+keys["sp1 v5"])...); code != exitcode.Usage || !strings.Contains(errs, "nobody published") {
		t.Errorf("another system's key: status %d, %s", code, errs)
	}
	if _, code, errs := runJSON(t, append(slices.Clip(base), "--dir", filepath.Join(t.TempDir(), "c"), "--program", "2:"+program, "--proofs", "risc0", "--proof-key", keys["risc0 V2_1"], "--proof-version", "V9")...); code != exitcode.Usage || !strings.Contains(errs, "V2_1, V2_2, V3_0") {
		t.Errorf("an unknown version: status %d, %s", code, errs)
	}
}

// Outside development chains a new program version waits seven days. A version's adapter cannot be replaced, so schedule
// refuses an address that is no adapter.
func TestProgramsOnAChainOfValue(t *testing.T) {
	t.Parallel()
	chain := startChain(t, embedded.Config{Interval: 50 * time.Millisecond, ChainID: 5})
	client := dialChain(t, chain)
	owner, s := writeKey(t, embedded.DevKey(0)), specimen.All(t)[0]
	by := func(args ...string) []string {
		return append(append([]string{"contract"}, args...), "--l1", chain.URL(), "--chain-id", "5", "--key-file", owner)
	}
	made := mustRun(t, by("verifier", "--proofs", string(s.System), "--proof-key", s.KeyFile,
		"--program", "1:0x00"+strings.Repeat("ab", 31), "--custom-prover")...)
	adapter := made["adapter"].(string)
	address := deployFirstContract(t, chain, 0, adapter).Contract
	at := output.AddressText(address)
	schedule := func(verifier string) []string {
		return by("program", "schedule", "--version", "2", "--verifier", verifier, "--contract", at)
	}
	if _, code, errs := runJSON(t, schedule(made["verifier"].(string))...); code != exitcode.Usage ||
		!strings.Contains(errs, "no adapter") {
		t.Errorf("a verifier without its adapter: status %d, %s", code, errs)
	}
	mustRun(t, schedule(adapter)...)
	c := layer1.NewContract(client, address)
	first, err1 := c.Program(t.Context(), 1)
	second, err2 := c.Program(t.Context(), 2)
	if delay := second.ActiveFrom - first.ActiveFrom; err1 != nil || err2 != nil || delay < 7*24*3600 || delay > 8*24*3600 {
		t.Errorf("version 2 is of use %d s after the contract was made (%v, %v)", delay, err1, err2)
	}
}
