package main

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/production"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/zkvm"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/proof"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/proof/develop"
)

// The contract and the replicas verify proofs with the same key and for the same program.

// policyFlags name the proofs that finality needs.
type policyFlags struct {
	system   string
	keys     []string // files
	version  string   // of the proof system
	program  string   // a version, a key, or both as VERSION:KEY
	verifier string   // address; if empty, init deploys a verifier
	custom   bool     // the proofs do not come from prover-sp1 and this build's program

	// validate sets these from program.
	programVersion uint32
	programKey     string // empty unless the proofs are real
	versionNamed   bool
}

func (f *policyFlags) add(c *cobra.Command) {
	c.Flags().StringVar(&f.system, "proofs", config.ProofsExecution, "proofs that finality needs: execution (none) or development, on development chains, or proofs by sp1, risc0 or ziren")
	c.Flags().StringSliceVar(&f.keys, "proof-key", nil, "files with the proof system's published verifying keys; the contract verifies by the first")
	c.Flags().StringVar(&f.version, "proof-version", "", "version of the proof system, if the first key belongs to several (default: the newest released one)")
	c.Flags().StringVar(&f.program, "program", "", "the guest program: its version (default 2; with 1 a new contract is of version 1), or its key, or VERSION:KEY. "+
		"A key is 0x and 64 hexadecimal digits: the hash of the verifying key (sp1, ziren) or the image id (risc0). "+
		"For sp1 it defaults to this build's key")
	c.Flags().BoolVar(&f.custom, "custom-prover", false,
		"with --proofs sp1: accept a program key that is not this build's, or a circuit that is not prover-sp1's")
	c.Flags().StringVar(&f.verifier, "verifier", "", "address of the proof system's own verifier or gateway on that L1 (default: deploy one with the published key)")
}

// real reports whether the proofs are those of a proof system.
func (f *policyFlags) real() bool {
	return f.system != config.ProofsExecution && f.system != config.ProofsDevelopment
}

func (f *policyFlags) validate(l1, contract string, chainID uint64) error {
	if _, err := proof.ParseSystem(f.system); err != nil && f.system != config.ProofsExecution {
		return usage("--proofs is %q; must be execution, development, sp1, risc0 or ziren", f.system)
	}
	if f.custom && f.system != string(proof.SP1) {
		return usage("--custom-prover needs --proofs sp1")
	}
	if err := f.parseProgram(); err != nil {
		return err
	}
	if !f.real() {
		if len(f.keys) > 0 || f.version != "" || f.programKey != "" || f.verifier != "" {
			return usage("--proof-key, --proof-version, --verifier, and a --program that is none of the versions %d, "+
				"need --proofs sp1, risc0 or ziren", zkvm.Versions())
		}
		if l1 != "" && !layer1.IsDevelopmentChain(chainID) {
			return usage("chain %d is not a development chain: --proofs %s is for 1337 and 31337 only; name a proof system", chainID, f.system)
		}
		return nil
	}
	switch {
	case l1 == "":
		return usage("--proofs %s needs --l1", f.system)
	case len(f.keys) == 0:
		return usage("--proofs %s needs --proof-key", f.system)
	case contract != "" && (f.version != "" || f.verifier != ""):
		return usage("--proof-version and --verifier are for a contract that init deploys: use them with --l1 and without --contract")
	}
	if _, err := (config.Program{Key: f.programKey}).Hash(); err != nil {
		return usage("--program %v, and none of the versions %d", err, zkvm.Versions())
	}
	return addressFlag("--verifier", f.verifier, new([20]byte))
}

// parseProgram reads --program. This build knows each released version's key for SP1, and no other keys.
func (f *policyFlags) parseProgram() error {
	number, key, both := strings.Cut(f.program, ":")
	named, err := parseProgramVersion(number)
	if err != nil && both {
		return err
	}
	if err != nil {
		key = number
	}
	if key == "" && f.real() {
		if key, err = f.ownKey(cmp.Or(named, zkvm.ProgramVersion)); err != nil {
			return err
		}
	}
	hash, _ := (config.Program{Key: key}).Hash() // validate reports a malformed key
	f.programKey, f.versionNamed = key, named != 0
	f.programVersion, err = programVersionFor(named, hash)
	return err
}

// ownKey returns this build's key of a program version.
func (f *policyFlags) ownKey(version uint32) (string, error) {
	if f.system != string(proof.SP1) {
		return "", usage("--proofs %s needs the program's key too: --program %d:KEY", f.system, version)
	}
	key, err := zkvm.SP1Key(version)
	if errors.Is(err, zkvm.ErrNoKey) {
		return "", usage("this build has no SP1 key for program version %d: use a build that has it "+
			"(`holdfast version -o json`), or derive the key and give --program %[1]d:KEY --custom-prover", version)
	}
	return key, err
}

// checkProver refuses a key or a circuit of SP1 for which this build cannot make proofs. Unless strict, it only warns.
func (f *policyFlags) checkProver(out *output, chainID uint64, strict bool) error {
	if f.system != string(proof.SP1) || f.custom {
		return nil
	}
	v, program, _, err := f.choose(chainID)
	if err != nil {
		return err
	}
	switch err = production.CheckSP1(f.programVersion, program, v.Selector); {
	case err == nil:
	case strict:
		return usage("this build could never prove a batch: %v; correct --program and --proof-key, or add --custom-prover "+
			"if another prover makes the proofs", err)
	default:
		out.progress("warning: only a custom prover can prove batches: %v", err)
	}
	return nil
}

// configure writes the keys and the program into the section zkvm of a configuration. It refuses keys that the replicas
// would refuse.
func (f *policyFlags) configure(z *config.ZKVM, chainID uint64) error {
	z.Proofs, z.GenesisVersion = f.system, f.programVersion
	if !f.real() {
		return nil
	}
	keys := make([]proof.Key, len(f.keys))
	for i, path := range f.keys {
		absolute, err := filepath.Abs(path)
		if err == nil {
			keys[i].File, err = os.ReadFile(absolute)
		}
		if err != nil {
			return fmt.Errorf("--proof-key: %w", err)
		}
		keys[i].System, z.Keys = proof.System(f.system), append(z.Keys, absolute)
	}
	if _, err := proof.NewRegistry(chainID, keys...); err != nil {
		return usage("--proof-key: %v", err)
	}
	z.Program = []config.Program{{Version: f.programVersion, Key: f.programKey}}
	_, _, _, err := f.choose(chainID)
	return err
}

// choose returns the verifier for the contract, and the program. ok is false under the execution policy.
func (f *policyFlags) choose(chainID uint64) (v proof.OnChain, program [32]byte, ok bool, err error) {
	var key proof.Key
	switch f.system {
	case config.ProofsExecution:
		return v, program, false, nil
	case config.ProofsDevelopment:
		id, unknown := zkvm.ID(f.programVersion)
		key, program, err = develop.Key(), develop.Program(id), unknown
	default:
		key.System = proof.System(f.system)
		if key.File, err = os.ReadFile(f.keys[0]); err == nil {
			program, err = (config.Program{Key: f.programKey}).Hash()
		}
	}
	if err != nil {
		return v, program, false, fmt.Errorf("--proofs %s: %w", f.system, err)
	}
	versions, err := key.OnChain()
	if err != nil {
		return v, program, false, usage("--proof-key: %v", err)
	}
	if f.version == "" {
		released := slices.DeleteFunc(slices.Clone(versions), func(v proof.OnChain) bool { return v.Candidate })
		return released[len(released)-1], program, true, nil
	}
	name := f.version
	if name == "v6.1-v6.4" { // release 0.2.0 called SP1's circuit so
		name = "v6.1"
	}
	var names []string
	for _, v := range versions {
		if v.Name == name && v.Candidate && !layer1.IsDevelopmentChain(chainID) {
			return v, program, false, usage("--proof-version %s is %v", v.Name, proof.ErrCandidate)
		}
		if v.Name == name {
			return v, program, true, nil
		}
		names = append(names, v.Name)
	}
	return v, program, false, usage("--proof-version is %q; the key is of %s", f.version, strings.Join(names, ", "))
}

// verifierDocument describes the contracts that verify proofs on L1.
type verifierDocument struct {
	Version  string `json:"version"`  // system and version
	Selector string `json:"selector"` // the first bytes of its proofs
	Program  string `json:"program"`
	Verifier string `json:"verifier"`
	Adapter  string `json:"adapter"` // the address that the contract calls
	Spare    string `json:"spare_adapter,omitempty"`
}

// deploy deploys and probes the adapter that the contract is created with. It returns nil under the execution policy,
// for which Deploy makes the adapter.
func (f *policyFlags) deploy(
	ctx context.Context, out *output, client *layer1.Client, signer layer1.Signer,
) (*verifierDocument, [20]byte, error) {
	v, program, ok, err := f.choose(client.ChainID())
	if err != nil || !ok {
		return nil, [20]byte{}, err
	}
	var at [20]byte
	if err = addressFlag("--verifier", f.verifier, &at); err != nil {
		return nil, at, err
	}
	out.progress("deploying the verifier of %s", v.Version)
	d, err := layer1.DeployVerifier(ctx, client, signer, v, program, at)
	if err != nil {
		return nil, d.Adapter, err
	}
	reader := layer1.NewContract(client, [20]byte{}) // it asks the adapter alone
	adapter, err := reader.Adapter(ctx, d.Adapter)
	if err == nil {
		err = probeAdapter(ctx, out, reader, adapter)
	}
	return &verifierDocument{
		Version: v.String(), Selector: "0x" + hex.EncodeToString(v.Selector[:]), Program: "0x" + hex.EncodeToString(program[:]),
		Verifier: addressText(d.Verifier), Adapter: addressText(d.Adapter),
	}, d.Adapter, err
}

// deploySpare deploys Holdfast's own verifier, with its adapter, if the first adapter calls somebody else's. The makers
// of a gateway can withdraw a route, and a spare that is scheduled only then comes after the exit deadline.
func (f *policyFlags) deploySpare(
	ctx context.Context, out *output, client *layer1.Client, signer layer1.Signer, first *verifierDocument,
) ([20]byte, error) {
	if f.verifier == "" || layer1.ContractVersionFor(f.programVersion) == layer1.ContractVersion1 {
		return [20]byte{}, nil
	}
	own := *f
	own.verifier = ""
	_, adapter, err := own.deploy(ctx, out, client, signer)
	first.Spare = addressText(adapter)
	return adapter, err
}
