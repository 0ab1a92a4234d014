// Package proofcmd is `holdfast proof`, which makes and verifies zkVM proofs, and shows their queue.
package proofcmd

// Proof verify never repairs a value: one that does not have the form of its flag is an error.

import (
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/fsm/textfile"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/proof"
)

// New returns `holdfast proof`.
func New(a *app.App) *cobra.Command {
	return cli.Group("proof", "Make and verify zkVM proofs; show the batches that wait for one",
		newProofVerify(a), newProofQueue(a), newProofRevoke(a), newProveWorker(a))
}

const proofVerifyHelp = `Verify checks a Groth16 proof of SP1 (v4 to v6.4), RISC Zero (V2_1 to V3_0, V5_0) or Ziren (v1.1 to v1.2) in this process.
It asks nothing else. The first four bytes of the proof name the version.

  --vk       the verifying key that the system's makers published; verify refuses any other. For SP1 and Ziren this is
             their groth16_vk.bin, raw or as hexadecimal text. For RISC Zero it is a JSON object with the constants of its
             contract Groth16Verifier as decimal strings (alphax, alphay, betax1, ..., IC5y)
  --program  SP1's or Ziren's vkey hash, RISC Zero's image id: 32 bytes
  --public   the public values, RISC Zero's journal
  --proof    the proof as a contract takes it, selector first; RISC Zero's seal

Give --program, --public and --proof as hexadecimal digits, with or without 0x, or as the name of a file. A value that
begins with 0x is never a file name. Verify recognizes a file by its content: hexadecimal digits in pairs (0x and white
space do not matter), a JSON string of them, or a JSON object with such a string under program, vkey or imageId,
publicValues, public_values or journal, proof or seal. Any other content is the bytes themselves. Use --encoding for a
file whose bytes could be taken for text.

Exit status: 0 if the proof holds; 1 if it does not; 2 if the proof, its statement or the key is malformed or not supported.`

type proofFlags struct {
	system, vk, program, public, proof, encoding string
}

func newProofVerify(a *app.App) *cobra.Command {
	var f proofFlags
	c := &cobra.Command{
		Use: "verify", Short: "Check a proof of a zkVM with its published key", Long: proofVerifyHelp, Args: cli.NoArgs,
		Annotations: cli.Traits(cli.TakesNothing),
		RunE: func(c *cobra.Command, _ []string) error {
			for _, name := range []string{"system", "vk", "program", "public", "proof"} {
				if !c.Flags().Changed(name) {
					return exitcode.Usagef("--%s must be given; see `%s --help`", name, c.CommandPath())
				}
			}
			return runProofVerify(a.Printer, f)
		},
	}
	c.Flags().StringVar(&f.system, "system", "", "sp1, risc0 or ziren")
	c.Flags().StringVar(&f.vk, "vk", "", "file with the published verifying key")
	c.Flags().StringVar(&f.program, "program", "", "program id, 32 bytes")
	c.Flags().StringVar(&f.public, "public", "", "public values or journal")
	c.Flags().StringVar(&f.proof, "proof", "", "proof or seal")
	c.Flags().StringVar(&f.encoding, "encoding", "auto", "form of the files of --public and --proof: auto, hex, json or raw")
	return c
}

// ProofResult is the result of a verification.
type ProofResult struct {
	Valid     bool   `json:"valid"`
	Malformed bool   `json:"malformed"`
	System    string `json:"system"`
	Version   string `json:"version,omitempty"`
	Selector  string `json:"selector,omitempty"`
	Program   string `json:"program"`
	Public    int    `json:"public_bytes"`
	Bytes     int    `json:"proof_bytes"`
	ElapsedUs int64  `json:"verification_us"`
	Reason    string `json:"reason,omitempty"`
}

func runProofVerify(out *output.Printer, f proofFlags) error {
	system, err := proof.ParseSystem(f.system)
	if err != nil || system == proof.Development {
		return exitcode.Usagef("--system is %q; must be sp1, risc0 or ziren", f.system)
	}
	if !slices.Contains([]string{"auto", "hex", "json", "raw"}, f.encoding) {
		return exitcode.Usagef("--encoding is %q; must be auto, hex, json or raw", f.encoding)
	}
	file, err := os.ReadFile(f.vk)
	if err != nil {
		return fmt.Errorf("read --vk: %w", err)
	}
	keys, err := proof.NewRegistry(0, proof.Key{System: system, File: file}) // 0 for no chain: published keys alone are accepted
	if err != nil {
		return exitcode.Usagef("--vk %s: %v", f.vk, err)
	}
	s, raw, err := f.read(system)
	r := ProofResult{
		System: string(system), Selector: hex.EncodeToString(raw[:min(len(raw), 4)]),
		Program: hex.EncodeToString(s.Program[:]), Public: len(s.Public), Bytes: len(raw),
	}
	if err != nil {
		return printProof(out, r, err)
	}
	if v, verr := proof.Identify(system, raw); verr == nil {
		r.Version = v.Name
	}
	start := time.Now()
	err = keys.Verify(system, s, raw)
	r.ElapsedUs = time.Since(start).Microseconds()
	if errors.Is(err, proof.ErrNoKey) {
		err = fmt.Errorf("%w: --vk is the key of %s", err, versionNames(keys.Versions()))
	}
	return printProof(out, r, err)
}

func versionNames(versions []proof.Version) string {
	var names []string
	for _, v := range versions {
		names = append(names, v.Name)
	}
	return strings.Join(names, ", ")
}

// printProof prints the result of a verification that returned err, and returns the command's error.
func printProof(out *output.Printer, r ProofResult, err error) error {
	var malformed *proof.MalformedError
	r.Valid, r.Malformed = err == nil, errors.As(err, &malformed)
	verdict := "the proof holds"
	if err != nil {
		r.Reason = err.Error()
		verdict = "the proof does not hold"
		if r.Malformed {
			verdict = "this is no proof"
		}
	}
	perr := out.Print(r, func(w io.Writer) {
		output.Row(w, "result", verdict)
		output.Row(w, "system", strings.TrimSpace(r.System+" "+r.Version))
		output.Row(w, "selector", r.Selector)
		output.Row(w, "program", r.Program)
		output.Row(w, "public values", fmt.Sprintf("%d bytes", r.Public))
		output.Row(w, "proof", fmt.Sprintf("%d bytes", r.Bytes))
		output.Row(w, "verified in", fmt.Sprintf("%.3f ms", float64(r.ElapsedUs)/1000))
	})
	switch {
	case err == nil:
		return perr
	case r.Malformed:
		return &exitcode.Error{Code: exitcode.Usage, Err: err}
	default:
		return &exitcode.Error{Code: exitcode.Failed, Err: err}
	}
}

// read reads the proof and its statement from the flags. Its errors are of type *proof.MalformedError.
func (f *proofFlags) read(system proof.System) (s proof.Statement, raw []byte, err error) {
	defer func() {
		if err != nil {
			err = &proof.MalformedError{System: system, What: "command line", Err: err}
		}
	}()
	program, err := readBytes("program", f.program, "auto", "program", "vkey", "imageId")
	if err != nil {
		return s, nil, err
	}
	if len(program) != len(s.Program) {
		return s, nil, fmt.Errorf("--program is %d bytes; a program id has %d", len(program), len(s.Program))
	}
	s.Program = [32]byte(program)
	if s.Public, err = readBytes("public", f.public, f.encoding, "publicValues", "public_values", "journal"); err != nil {
		return s, nil, err
	}
	raw, err = readBytes("proof", f.proof, f.encoding, "proof", "seal")
	return s, raw, err
}

// readBytes returns the bytes that a flag's value spells, or those of the file that it names. In a JSON object they
// stand under one of members.
func readBytes(flag, value, encoding string, members ...string) ([]byte, error) {
	if info, err := os.Stat(value); err == nil && !info.IsDir() && !strings.HasPrefix(value, "0x") {
		content, err := os.ReadFile(value)
		if err != nil {
			return nil, fmt.Errorf("read --%s: %w", flag, err)
		}
		b, err := decodeFile(content, encoding, members)
		if err != nil {
			return nil, fmt.Errorf("--%s %s: %w", flag, value, err)
		}
		return b, nil
	}
	if b, ok := proof.DecodeText([]byte(value)); ok || value == "" {
		return b, nil
	}
	return nil, fmt.Errorf("--%s is neither a file that exists nor hexadecimal digits in pairs", flag)
}

func decodeFile(content []byte, encoding string, members []string) ([]byte, error) {
	if encoding == "raw" {
		return content, nil
	}
	if b, ok := proof.DecodeText(content); ok && encoding != "json" {
		return b, nil
	}
	if encoding == "hex" {
		return nil, errors.New("not hexadecimal digits in pairs")
	}
	if b, ok := jsonBytes(content, members); ok {
		return b, nil
	}
	if encoding == "json" {
		return nil, fmt.Errorf("no JSON with hexadecimal digits in pairs as a string, or in an object under %s", strings.Join(members, " or "))
	}
	return content, nil
}

// jsonBytes decodes a JSON string of hexadecimal digits, or the first such string among the members of an object.
func jsonBytes(content []byte, members []string) ([]byte, bool) {
	var document any
	content, err := textfile.Decode(content)
	if err != nil {
		return nil, false
	}
	if err := json.Unmarshal(content, &document); err != nil {
		return nil, false
	}
	text, ok := document.(string)
	if object, is := document.(map[string]any); is {
		for _, name := range members {
			if text, ok = object[name].(string); ok {
				break
			}
		}
	}
	if text == "" {
		return nil, ok
	}
	return proof.DecodeText([]byte(text))
}
