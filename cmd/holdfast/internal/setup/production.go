package setup

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/deploy"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/production"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// --production changes defaults, and then holds the result against the rules of package production.

// validateProduction demands the choices that have no safe default.
func (f *Options) validateProduction() error {
	switch {
	case f.OffChain && (!f.Production || f.Contract != ""):
		return exitcode.Usagef("--off-chain-data is for a contract that init deploys with --production")
	case !f.Production:
		return nil
	case f.L1 == "":
		return exitcode.Usagef("--production needs --l1 and --chain-id")
	case f.Keys[0] == "" || f.Keys[1] == "":
		return exitcode.Usagef("--production makes no keys: name --submitter-key and --prover-key, each as %s",
			SignerForms)
	case f.Contract == "" && f.Terms.Rollup == f.OffChain:
		return exitcode.Usagef("--production needs one of --rollup and --off-chain-data, and the contract keeps that choice for good. " +
			"A rollup pays for its data on L1; with data off chain, users can exit only if somebody has a copy")
	}
	return nil
}

// checkPlanned checks a deployment before it is paid for. The configuration must be valid. Under --production all rules
// must hold; otherwise those of the contract's terms only warn.
func (f *Options) checkPlanned(
	ctx context.Context, out *output.Printer, client *layer1.Client, base *config.Config, p layer1.DeployParams,
) error {
	cfg := f.replicaConfig(base, 0)
	cfg.L1.Contract = output.AddressText([20]byte{1}) // any address: the contract does not exist yet
	if !f.Production {
		deploy.WarnOfDeployment(out, p, f.ChainID)
		return cfg.Validate()
	}
	d, err := production.Planned(ctx, client, cfg, p)
	if err != nil {
		return err
	}
	return cmp.Or(refuseLacks(out, d), cfg.Validate())
}

// refuseLacks returns an error that lists every lack of a deployment. It only warns of those that are advice.
func refuseLacks(out *output.Printer, d *production.Deployment) error {
	var refused strings.Builder
	for _, lack := range d.Lacks() {
		if lack.Advice {
			out.Progress("warning: %s", lack)
		} else {
			fmt.Fprintf(&refused, "\n  %s: %s", lack.Key, lack)
		}
	}
	if refused.Len() > 0 {
		return exitcode.Usagef("--production refuses this, and nothing was deployed:%s", refused.String())
	}
	return nil
}
