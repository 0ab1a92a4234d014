package main

import (
	"context"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// verifierFlags are the flags of `contract verifier`.
type verifierFlags struct {
	chain    chainFlags
	sign     signerFlags
	policy   policyFlags
	schedule bool
}

func newContractVerifier(a *app) *cobra.Command {
	var f verifierFlags
	c := &cobra.Command{
		Use: "verifier", Short: "Deploy a proof system's verifier and its adapter for one program, and schedule it", Args: noArgs,
		Long: `Verifier deploys the same contracts as ` + "`holdfast init --proofs`" + `, with any signer and on any
chain: the proof system's verifier under its published key, unless --verifier names one,
and the adapter for --program. From program version 2 on, a --verifier gets a spare adapter
that does not depend on it. It probes each adapter, and fails if one is unusable.

With --schedule the contract's owner signs, and the adapters are scheduled too. Otherwise
give an adapter's address to --verifier of ` + "`holdfast contract deploy`" + ` or of
` + "`holdfast contract program schedule`" + `, whose --dry-run prints the call for a multisig.`,
		RunE: func(cmd *cobra.Command, _ []string) error { return f.run(cmd.Context(), a) },
	}
	f.chain.add(c, true)
	f.sign.add(c)
	f.policy.add(c)
	c.Flags().BoolVar(&f.schedule, "schedule", false, "also schedule the adapters in the contract; the signer must be its owner")
	return c
}

func (f *verifierFlags) run(ctx context.Context, a *app) error {
	if f.policy.system == config.ProofsExecution {
		return usage("--proofs must name a proof system: sp1, risc0, ziren or development")
	}
	// The chain itself is asked below whether it is for development.
	if err := f.policy.validate("given", "", 1337); err != nil {
		return err
	}
	signer, err := f.sign.open(a.signingKey)
	if err != nil {
		return err
	}
	return f.chain.withChain(ctx, a, f.schedule, func(ctx context.Context, l1 *layer1.Client, c *layer1.Contract) error {
		doc, err := f.deploy(ctx, a.output, &wallet{client: l1, contract: c, signer: signer})
		if err != nil {
			return err
		}
		return a.print(doc, func(w io.Writer) {
			row(w, "version", fmt.Sprintf("%s, selector %s", doc.Version, doc.Selector))
			row(w, "program", doc.Program)
			row(w, "verifier", doc.Verifier)
			row(w, "adapter", doc.Adapter)
			if doc.Spare != "" {
				row(w, "spare adapter", doc.Spare)
			}
		})
	})
}

// deploy deploys the adapters, and with --schedule schedules them.
func (f *verifierFlags) deploy(ctx context.Context, out *output, x *wallet) (*verifierDocument, error) {
	err := f.policy.configure(&config.ZKVM{}, x.client.ChainID())
	if err == nil {
		err = f.policy.checkProver(out, x.client.ChainID(), !layer1.IsDevelopmentChain(x.client.ChainID()))
	}
	withSpare := true
	if err == nil && f.schedule {
		withSpare, err = checkSchedulable(ctx, x, f.policy.programVersion)
	}
	if err != nil {
		return nil, err
	}
	var adapters [2][20]byte
	var doc *verifierDocument
	if doc, adapters[0], err = f.policy.deploy(ctx, out, x.client, x.signer); err == nil && withSpare {
		adapters[1], err = f.policy.deploySpare(ctx, out, x.client, x.signer, doc)
	}
	if err != nil || !f.schedule {
		return doc, err
	}
	for _, adapter := range adapters {
		if adapter == ([20]byte{}) {
			continue
		}
		o, failed := scheduleOrder(ctx, out, x, f.policy.programVersion, adapter)
		if failed == nil {
			_, failed = sendOrder(ctx, out, x, o)
		}
		if failed != nil {
			return nil, fmt.Errorf("adapter %s is deployed, but `holdfast contract program schedule` must still schedule it: %w",
				addressText(adapter), failed)
		}
	}
	return doc, nil
}

// checkSchedulable refuses, before anything is paid for, a signer or a version that the contract would refuse.
// withSpare says whether the adapter will be the version's first, in a contract that takes spares.
func checkSchedulable(ctx context.Context, x *wallet, version uint32) (withSpare bool, err error) {
	now, err := x.contract.Inspect(ctx, 0, layer1.Latest)
	if err != nil {
		return false, err
	}
	if owner := now.State.Owner; owner != x.signer.Address() {
		return false, usage("--schedule needs the contract's owner, %s, as the signer: leave it out, and have the owner "+
			"run `holdfast contract program schedule`", addressText(owner))
	}
	all, spares, err := x.contract.Adapters(ctx, version)
	switch {
	case err != nil:
		return false, err
	case len(all) > 0 && !spares:
		return false, usage("contract version 1 takes one adapter for each program version, and version %d has its own: "+
			"name a later version with --program", version)
	case len(all) == 0 && spares && layer1.ContractVersionFor(version) == layer1.ContractVersion1:
		return false, usage("this contract refuses program version %d: name another with --program", version)
	}
	return spares && len(all) == 0, nil
}
