package main

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/production"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/zkvm"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/proof"
)

// --production changes defaults, and then holds the result against the rules of package production.

// takeProductionDefaults changes the defaults of the flags that were not given.
func (f *initFlags) takeProductionDefaults(c *cobra.Command) {
	if !c.Flags().Changed("tls") {
		f.tls = true
	}
	if !c.Flags().Changed("proofs") {
		f.proofs.system = string(proof.SP1)
	}
	f.proofs.program = cmp.Or(f.proofs.program, strconv.Itoa(zkvm.ProgramVersion)) // named, so that a contract of version 1 is refused
}

// validateProduction demands the choices that have no safe default.
func (f *initFlags) validateProduction() error {
	switch {
	case f.offChain && (!f.production || f.contract != ""):
		return usage("--off-chain-data is for a contract that init deploys with --production")
	case !f.production:
		return nil
	case f.l1 == "":
		return usage("--production needs --l1 and --chain-id")
	case f.keys[0] == "" || f.keys[1] == "":
		return usage("--production makes no keys: name --submitter-key and --prover-key, each as %s", signerForms)
	case f.contract == "" && f.terms.rollup == f.offChain:
		return usage("--production needs one of --rollup and --off-chain-data, and the contract keeps that choice for good. " +
			"A rollup pays for its data on L1; with data off chain, users can exit only if somebody has a copy")
	}
	return nil
}

// checkPlanned checks a deployment before it is paid for. The configuration must be valid. Under --production all rules
// must hold; otherwise those of the contract's terms only warn.
func (f *initFlags) checkPlanned(
	ctx context.Context, out *output, client *layer1.Client, base *config.Config, p layer1.DeployParams,
) error {
	cfg := f.replicaConfig(base, 0)
	cfg.L1.Contract = addressText([20]byte{1}) // any address: the contract does not exist yet
	if !f.production {
		warnOfDeployment(out, p, f.chainID)
		return cfg.Validate()
	}
	d, err := production.Planned(ctx, client, cfg, p)
	if err != nil {
		return err
	}
	return cmp.Or(refuseLacks(out, d), cfg.Validate())
}

// refuseLacks returns an error that lists every lack of a deployment. It only warns of those that are advice.
func refuseLacks(out *output, d *production.Deployment) error {
	var refused strings.Builder
	for _, lack := range d.Lacks() {
		if lack.Advice {
			out.progress("warning: %s", lack)
		} else {
			fmt.Fprintf(&refused, "\n  %s: %s", lack.Key, lack)
		}
	}
	if refused.Len() > 0 {
		return usage("--production refuses this, and nothing was deployed:%s", refused.String())
	}
	return nil
}
