package contractcmd

import (
	"context"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/deploy"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/onchain"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// verifierFlags are the flags of `contract verifier`.
type verifierFlags struct {
	chain    onchain.Flags
	sign     onchain.SignerFlags
	policy   deploy.PolicyFlags
	schedule bool
}

func newContractVerifier(a *app.App) *cobra.Command {
	var f verifierFlags
	c := &cobra.Command{
		Use: "verifier", Short: "Deploy a proof system's verifier and its adapter for one program, and schedule it",
		Args: cli.NoArgs,
		Long: `Verifier deploys the same contracts as ` + "`holdfast init --proofs`" + `, with any signer and on any
chain: the proof system's verifier under its published key, unless --verifier names one,
and the adapter for --program. From program version 2 on, a --verifier gets a spare adapter
that does not depend on it. It probes each adapter, and fails if one is unusable.

With --schedule the contract's owner signs, and the adapters are scheduled too. Otherwise
give an adapter's address to --verifier of ` + "`holdfast contract deploy`" + ` or of
` + "`holdfast contract program schedule`" + `, whose --dry-run prints the call for a multisig.`,
		RunE: func(cmd *cobra.Command, _ []string) error { return f.run(cmd.Context(), a) },
	}
	f.chain.Add(c.Flags(), true)
	f.sign.Add(c.Flags())
	f.policy.Add(c.Flags())
	c.Flags().BoolVar(&f.schedule, "schedule", false, "also schedule the adapters in the contract; the signer must be its owner")
	a.AddForce(c.Flags(), forceSchedule)
	return c
}

func (f *verifierFlags) run(ctx context.Context, a *app.App) error {
	if f.policy.System == config.ProofsExecution {
		return exitcode.Usagef("--proofs must name a proof system: sp1, risc0, ziren or development")
	}
	// The chain itself is asked below whether it is for development.
	if err := f.policy.Validate("given", "", 1337); err != nil {
		return err
	}
	signer, err := f.sign.Open(a.SigningKey)
	if err != nil {
		return err
	}
	return f.chain.WithChain(ctx, a, f.schedule,
		func(ctx context.Context, l1 *layer1.Client, c *layer1.Contract) error {
			doc, err := f.deploy(ctx, a, &onchain.Wallet{Client: l1, Contract: c, Signer: signer})
			if err != nil {
				return err
			}
			return a.Print(doc, func(w io.Writer) {
				output.Row(w, "version", fmt.Sprintf("%s, selector %s", doc.Version, doc.Selector))
				output.Row(w, "program", doc.Program)
				output.Row(w, "verifier", doc.Verifier)
				output.Row(w, "adapter", doc.Adapter)
				if doc.Spare != "" {
					output.Row(w, "spare adapter", doc.Spare)
				}
			})
		})
}

// deploy deploys the adapters, and with --schedule schedules them.
func (f *verifierFlags) deploy(ctx context.Context, a *app.App, x *onchain.Wallet) (*deploy.VerifierDocument, error) {
	out := a.Printer
	err := f.policy.Configure(&config.ZKVM{}, x.Client.ChainID())
	if err == nil {
		err = f.policy.CheckProver(x.Client.ChainID())
	}
	withSpare := true
	if err == nil && f.schedule {
		withSpare, err = checkSchedulable(ctx, x, f.policy.ProgramVersion)
	}
	if err != nil {
		return nil, err
	}
	var adapters [2][20]byte
	var doc *deploy.VerifierDocument
	if doc, adapters[0], err = f.policy.Deploy(ctx, out, x.Client, x.Signer); err == nil && withSpare {
		adapters[1], err = f.policy.DeploySpare(ctx, out, x.Client, x.Signer, doc)
	}
	if err != nil || !f.schedule {
		return doc, err
	}
	for _, adapter := range adapters {
		if adapter == ([20]byte{}) {
			continue
		}
		o, failed := scheduleOrder(ctx, a, x, f.policy.ProgramVersion, adapter)
		if failed == nil {
			_, failed = onchain.SendOrder(ctx, out, x, o)
		}
		if failed != nil {
			return nil, fmt.Errorf("adapter %s is deployed, but `holdfast contract program schedule` must still schedule it: %w",
				output.AddressText(adapter), failed)
		}
	}
	return doc, nil
}

// checkSchedulable refuses, before anything is paid for, a signer or a version that the contract would refuse.
// withSpare says whether the adapter will be the version's first, in a contract that takes spares.
func checkSchedulable(ctx context.Context, x *onchain.Wallet, version uint32) (withSpare bool, err error) {
	now, err := x.Contract.Inspect(ctx, 0, layer1.Latest)
	if err != nil {
		return false, err
	}
	if owner := now.State.Owner; owner != x.Signer.Address() {
		return false, exitcode.Usagef("--schedule needs the contract's owner, %s, as the signer: leave it out, and have the owner "+
			"run `holdfast contract program schedule`", output.AddressText(owner))
	}
	all, spares, err := x.Contract.Adapters(ctx, version)
	switch {
	case err != nil:
		return false, err
	case len(all) > 0 && !spares:
		return false, exitcode.Usagef("contract version 1 takes one adapter for each program version, and version %d has its own: "+
			"name a later version with --program", version)
	case len(all) == 0 && spares && layer1.ContractVersionFor(version) == layer1.ContractVersion1:
		return false, exitcode.Usagef("this contract refuses program version %d: name another with --program", version)
	}
	return spares && len(all) == 0, nil
}
