package deploy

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

	"github.com/spf13/pflag"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/arg"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/production"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/zkvm"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/proof"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/proof/develop"
)

// The contract and the replicas verify proofs with the same key and for the same program.

// PolicyFlags name the proofs that finality needs.
type PolicyFlags struct {
	System   string
	keys     []string // files
	version  string   // of the proof system
	Program  string   // a version, a key, or both as VERSION:KEY
	verifier string   // address; if empty, init deploys a verifier
	custom   bool     // the proofs do not come from prover-sp1 and this build's program

	// Pass is [app.App.Pass] for a command that creates a contract with the adapters. It is nil for one that only
	// deploys them, because every command that makes a contract depend on an adapter probes it again.
	Pass func(app.Guard) error

	// Validate sets these from Program.
	ProgramVersion uint32
	programKey     string // empty unless the proofs are real
	VersionNamed   bool
}

// Add adds --proofs and the flags that name its keys, program and verifier.
func (f *PolicyFlags) Add(flags *pflag.FlagSet) {
	flags.StringVar(&f.System, "proofs", config.ProofsExecution, "proofs that finality needs: execution (none) or development, on development chains, or proofs by sp1, risc0 or ziren")
	flags.StringSliceVar(&f.keys, "proof-key", nil,
		"files with the proof system's published verifying keys; the contract verifies by the first")
	flags.StringVar(&f.version, "proof-version", "",
		"version of the proof system, if the first key belongs to several (default: the newest released one)")
	flags.StringVar(&f.Program, "program", "",
		"the guest program: its version (default 2), "+
			"or VERSION:KEY, or a key that this build knows. "+
			"A key is 0x and 64 hexadecimal digits: the hash of the verifying key (sp1, ziren) or the image id (risc0). "+
			"For sp1 it defaults to this build's key")
	flags.BoolVar(&f.custom, "custom-prover", false,
		"with --proofs sp1: accept a program key that is not this build's, or a circuit that is not prover-sp1's")
	flags.StringVar(&f.verifier, "verifier", "",
		"address of the proof system's own verifier or gateway on that L1 (default: deploy one with the published key)")
}

// Real reports whether the proofs are those of a proof system.
func (f *PolicyFlags) Real() bool {
	return f.System != config.ProofsExecution && f.System != config.ProofsDevelopment
}

// Validate reads --program, and refuses flags that do not fit each other or the chain.
func (f *PolicyFlags) Validate(l1, contract string, chainID uint64) error {
	if err := f.checkFlags(l1, contract, chainID); err != nil {
		return err
	}
	hash, _ := (config.Program{Key: f.programKey}).Hash() // zero unless the proofs are real
	version, err := ProgramVersionFor(f.ProgramVersion, hash)
	if contract != "" && errors.Is(err, errUnknownKey) { // the contract tells its first version later
		version, err = zkvm.FirstVersion, nil
	}
	f.ProgramVersion = version
	return err
}

func (f *PolicyFlags) checkFlags(l1, contract string, chainID uint64) error {
	if _, err := proof.ParseSystem(f.System); err != nil && f.System != config.ProofsExecution {
		return exitcode.Usagef("--proofs is %q; must be execution, development, sp1, risc0 or ziren", f.System)
	}
	if f.custom && f.System != string(proof.SP1) {
		return exitcode.Usagef("--custom-prover needs --proofs sp1")
	}
	if err := f.parseProgram(); err != nil {
		return err
	}
	if !f.Real() {
		if len(f.keys) > 0 || f.version != "" || f.programKey != "" || f.verifier != "" {
			return exitcode.Usagef("--proof-key, --proof-version, --verifier, and a --program that is none of the versions %d, "+
				"need --proofs sp1, risc0 or ziren", zkvm.Versions())
		}
		if l1 != "" && !layer1.IsDevelopmentChain(chainID) {
			return exitcode.Usagef(
				"chain %d is not a development chain: --proofs %s is for 1337 and 31337 only; name a proof system",
				chainID, f.System)
		}
		return nil
	}
	switch {
	case l1 == "":
		return exitcode.Usagef("--proofs %s needs --l1", f.System)
	case len(f.keys) == 0:
		return exitcode.Usagef("--proofs %s needs --proof-key", f.System)
	case contract != "" && (f.version != "" || f.verifier != ""):
		return exitcode.Usagef("--proof-version and --verifier are for a contract that init deploys: use them with --l1 and without --contract")
	}
	if _, err := (config.Program{Key: f.programKey}).Hash(); err != nil {
		return exitcode.Usagef("--program %v, and none of the versions %d", err, zkvm.Versions())
	}
	return arg.Address("--verifier", f.verifier, new([20]byte))
}

// parseProgram reads --program. This build knows each released version's key for SP1, and no other keys.
func (f *PolicyFlags) parseProgram() error {
	number, key, both := strings.Cut(f.Program, ":")
	named, err := ParseProgramVersion(number)
	if err != nil && both {
		return err
	}
	if err != nil {
		key = number
	}
	if key == "" && f.Real() {
		if key, err = f.OwnKey(cmp.Or(named, zkvm.ProgramVersion)); err != nil {
			return err
		}
	}
	f.programKey, f.ProgramVersion, f.VersionNamed = key, named, named != 0
	return nil
}

// OwnKey returns this build's key of a program version.
func (f *PolicyFlags) OwnKey(version uint32) (string, error) {
	if f.System != string(proof.SP1) {
		return "", exitcode.Usagef("--proofs %s needs the program's key too: --program %d:KEY", f.System, version)
	}
	key, err := zkvm.SP1Key(version)
	if errors.Is(err, zkvm.ErrNoKey) {
		return "", exitcode.Usagef("this build has no SP1 key for program version %d: use a build that has it "+
			"(`holdfast version -o json`), or derive the key and give --program %[1]d:KEY --custom-prover", version)
	}
	return key, err
}

// CheckProver refuses a key or a circuit of SP1 for which this build cannot make proofs.
func (f *PolicyFlags) CheckProver(chainID uint64) error {
	if f.System != string(proof.SP1) || f.custom {
		return nil
	}
	v, program, _, err := f.choose(chainID)
	if err != nil {
		return err
	}
	if err = production.CheckSP1(f.ProgramVersion, program, v.Selector); err != nil {
		return exitcode.Usagef("this build could never prove a batch: %v; correct --program and --proof-key, "+
			"or add --custom-prover if another prover makes the proofs", err)
	}
	return nil
}

// Configure writes the keys and the program into the section zkvm of a configuration. It refuses keys that the replicas
// would refuse.
func (f *PolicyFlags) Configure(z *config.ZKVM, chainID uint64) error {
	z.Proofs, z.GenesisVersion = f.System, f.ProgramVersion
	if !f.Real() {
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
		keys[i].System, z.Keys = proof.System(f.System), append(z.Keys, absolute)
	}
	if _, err := proof.NewRegistry(chainID, keys...); err != nil {
		return exitcode.Usagef("--proof-key: %v", err)
	}
	z.Program = []config.Program{{Version: f.ProgramVersion, Key: f.programKey}}
	_, _, _, err := f.choose(chainID)
	return err
}

// choose returns the verifier for the contract, and the program. ok is false under the execution policy.
func (f *PolicyFlags) choose(chainID uint64) (v proof.OnChain, program [32]byte, ok bool, err error) {
	var key proof.Key
	switch f.System {
	case config.ProofsExecution:
		return v, program, false, nil
	case config.ProofsDevelopment:
		id, unknown := zkvm.ID(f.ProgramVersion)
		key, program, err = develop.Key(), develop.Program(id), unknown
	default:
		key.System = proof.System(f.System)
		if key.File, err = os.ReadFile(f.keys[0]); err == nil {
			program, err = (config.Program{Key: f.programKey}).Hash()
		}
	}
	if err != nil {
		return v, program, false, fmt.Errorf("--proofs %s: %w", f.System, err)
	}
	versions, err := key.OnChain()
	if err != nil {
		return v, program, false, exitcode.Usagef("--proof-key: %v", err)
	}
	if f.version == "" {
		released := slices.DeleteFunc(slices.Clone(versions), func(v proof.OnChain) bool { return v.Candidate })
		return released[len(released)-1], program, true, nil
	}
	var names []string
	for _, v := range versions {
		if v.Name == f.version && v.Candidate && !layer1.IsDevelopmentChain(chainID) {
			return v, program, false, exitcode.Usagef("--proof-version %s is %v", v.Name, proof.ErrCandidate)
		}
		if v.Name == f.version {
			return v, program, true, nil
		}
		names = append(names, v.Name)
	}
	return v, program, false, exitcode.Usagef("--proof-version is %q; the key is of %s",
		f.version, strings.Join(names, ", "))
}

// VerifierDocument describes the contracts that verify proofs on L1.
type VerifierDocument struct {
	Version  string `json:"version"`  // system and version
	Selector string `json:"selector"` // the first bytes of its proofs
	Program  string `json:"program"`
	Verifier string `json:"verifier"`
	Adapter  string `json:"adapter"` // the address that the contract calls
	Spare    string `json:"spare_adapter,omitempty"`
}

// Deploy deploys and probes the adapter that the contract is created with. It returns nil under the execution policy,
// for which Deploy makes the adapter.
func (f *PolicyFlags) Deploy(
	ctx context.Context, out *output.Printer, client *layer1.Client, signer layer1.Signer,
) (*VerifierDocument, [20]byte, error) {
	v, program, ok, err := f.choose(client.ChainID())
	if err != nil || !ok {
		return nil, [20]byte{}, err
	}
	var at [20]byte
	if err = arg.Address("--verifier", f.verifier, &at); err != nil {
		return nil, at, err
	}
	out.Progress("deploying the verifier of %s", v.Version)
	d, err := layer1.DeployVerifier(ctx, client, signer, v, program, at)
	if err != nil {
		return nil, d.Adapter, err
	}
	guard := app.Guard{Refusal: "the contract was not created"}
	adapter, err := layer1.NewContract(client, [20]byte{}).Adapter(ctx, d.Adapter) // it asks the adapter alone
	if err == nil {
		guard.Problems, err = ProbeAdapter(ctx, client, adapter)
	}
	if err == nil && f.Pass != nil {
		err = f.Pass(guard)
	}
	return &VerifierDocument{
		Version: v.String(), Selector: "0x" + hex.EncodeToString(v.Selector[:]), Program: "0x" + hex.EncodeToString(program[:]),
		Verifier: output.AddressText(d.Verifier), Adapter: output.AddressText(d.Adapter),
	}, d.Adapter, err
}

// DeploySpare deploys Holdfast's own verifier, with its adapter, if the first adapter calls somebody else's. The makers
// of a gateway can withdraw a route, and a spare that is scheduled only then comes after the exit deadline.
func (f *PolicyFlags) DeploySpare(
	ctx context.Context, out *output.Printer, client *layer1.Client, signer layer1.Signer, first *VerifierDocument,
) ([20]byte, error) {
	if f.verifier == "" {
		return [20]byte{}, nil
	}
	own := *f
	own.verifier = ""
	_, adapter, err := own.Deploy(ctx, out, client, signer)
	first.Spare = output.AddressText(adapter)
	return adapter, err
}
