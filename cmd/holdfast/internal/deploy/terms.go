// Package deploy decides the terms, the program version and the verifier of a contract, and deploys verifiers.
//
//	err := terms.Apply(&params)
package deploy

// A contract's version follows from its first program version, and its terms can never be changed.

import (
	"time"

	"github.com/spf13/pflag"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/arg"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/production"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// TermsFlags are the terms of a new contract.
type TermsFlags struct {
	Rollup   bool
	offChain bool // the explicit opposite of Rollup
	deadline time.Duration
	treasury string
}

// Add adds the flags of AddRollupFlags, --off-chain-data and --treasury.
func (f *TermsFlags) Add(flags *pflag.FlagSet) {
	AddRollupFlags(flags, &f.Rollup, &f.deadline)
	flags.BoolVar(&f.offChain, "off-chain-data", false,
		"the contract does not demand the data on L1; a real chain needs this or --rollup")
	flags.StringVar(&f.treasury, "treasury", "",
		"address that gets the fees after a freeze; it cannot be changed later (default: the owner)")
}

// AddRollupFlags adds --rollup and --exit-deadline.
func AddRollupFlags(flags *pflag.FlagSet, rollup *bool, deadline *time.Duration) {
	flags.BoolVar(rollup, "rollup", false,
		"the contract refuses batches whose data is not on L1, in blobs or call data")
	flags.DurationVar(deadline, "exit-deadline", 0,
		"time to serve an exit request, after which anybody may freeze the contract "+
			"(default: 10 minutes on development chains, elsewhere 14 days)")
}

// Apply completes parameters that have their roles and their program version, and validates them.
func (f *TermsFlags) Apply(p *layer1.DeployParams) error {
	if p.ContractVersion = layer1.ContractVersionFor(p.ProgramVersion); p.ContractVersion == layer1.ContractVersion1 {
		return exitcode.Usagef("program 1 needs contract 1, and contract 1 has no exits: begin with program 2")
	}
	p.Rollup, p.ExitDeadline = f.Rollup, f.deadline
	if err := arg.Address("--treasury", f.treasury, &p.Treasury); err != nil {
		return err
	}
	if f.treasury != "" && p.Treasury == ([20]byte{}) {
		return exitcode.Usagef("--treasury is the zero address, which cannot be paid")
	}
	if err := p.Validate(); err != nil {
		return exitcode.Usagef("%v", err)
	}
	return nil
}

// CheckData refuses contradicting flags for the place of the data. If demanded, one of them must be given.
func (f *TermsFlags) CheckData(demanded bool) error {
	if f.Rollup == f.offChain && (demanded || f.Rollup) {
		return exitcode.Usagef("give one of --rollup and --off-chain-data; the contract keeps that choice for good. " +
			"A rollup pays for its data on L1; with data off chain, users can exit only if somebody has a copy")
	}
	return nil
}

// Check refuses a deployment that is unsafe on a real chain, and warns of the lacks that are tolerated.
func Check(out *output.Printer, d *production.Deployment) error {
	tolerated, err := d.Check()
	for _, lack := range tolerated {
		out.Progress("warning: %s", lack)
	}
	if err != nil {
		return exitcode.Usagef("nothing was deployed, because %v", err)
	}
	return nil
}
