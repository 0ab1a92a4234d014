package main

// A contract's version follows from its first program version, and its terms can never be changed.

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/production"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/zkvm"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/proof/develop"
)

// termsFlags are the terms of a new contract of version 2.
type termsFlags struct {
	rollup   bool
	deadline time.Duration
	treasury string
}

func (f *termsFlags) add(c *cobra.Command) {
	addRollupFlags(c, &f.rollup, &f.deadline)
	c.Flags().StringVar(&f.treasury, "treasury", "",
		"address that gets the fees after a freeze; it cannot be changed later (default: the owner)")
}

func addRollupFlags(c *cobra.Command, rollup *bool, deadline *time.Duration) {
	c.Flags().BoolVar(rollup, "rollup", false,
		"the contract refuses batches whose data is not on L1, in blobs or call data")
	c.Flags().DurationVar(deadline, "exit-deadline", 0,
		"time to serve an exit request, after which anybody may freeze the contract "+
			"(default: 10 minutes on development chains, elsewhere 14 days)")
}

// apply completes parameters that have their roles and their program version, and validates them.
func (f *termsFlags) apply(p *layer1.DeployParams) error {
	p.ContractVersion = layer1.ContractVersionFor(p.ProgramVersion)
	p.Rollup, p.ExitDeadline = f.rollup, f.deadline
	if err := addressFlag("--treasury", f.treasury, &p.Treasury); err != nil {
		return err
	}
	if f.treasury != "" && p.Treasury == ([20]byte{}) {
		return usage("--treasury is the zero address, which cannot be paid")
	}
	if p.ContractVersion == layer1.ContractVersion1 && (*f != termsFlags{}) {
		return usage("--rollup, --exit-deadline and --treasury need --program 2")
	}
	if err := p.Validate(); err != nil {
		return usage("%v", err)
	}
	return nil
}

// warnOfDeployment warns of the risks of a deployment that is valid.
func warnOfDeployment(out *output, p layer1.DeployParams, chainID uint64) {
	for _, lack := range production.TermLacks(p, chainID) {
		out.progress("warning: %s", lack)
	}
}

// parseProgramVersion reads the version's number in --program; it returns 0 for an empty text.
func parseProgramVersion(text string) (uint32, error) {
	if text == "" {
		return 0, nil
	}
	n, err := strconv.ParseUint(text, 10, 32)
	if err != nil || !slices.Contains(zkvm.Versions(), uint32(n)) {
		return 0, usage("--program names version %q; this build has %d", text, zkvm.Versions())
	}
	return uint32(n), nil
}

// programVersionFor returns the program version of a deployment: the one that --program names, or else the one that a
// verifier's key belongs to. Another key means the first version, and no key the newest. It refuses a key of another
// version than the named one.
func programVersionFor(named uint32, key [32]byte) (uint32, error) {
	for _, v := range zkvm.Versions() {
		id, err := zkvm.ID(v)
		sp1, keyErr := zkvm.SP1Key(v)
		if !errors.Is(keyErr, zkvm.ErrNoKey) {
			err = errors.Join(err, keyErr)
		}
		if err != nil {
			return 0, err
		}
		if key != develop.Program(id) && fmt.Sprintf("%#x", key) != sp1 {
			continue
		}
		if named != 0 && named != v {
			return 0, usage("--program names version %d, but the verifier's key is that of version %d", named, v)
		}
		return v, nil
	}
	if key != [32]byte{} {
		return cmp.Or(named, zkvm.FirstVersion), nil
	}
	return cmp.Or(named, zkvm.ProgramVersion), nil
}
