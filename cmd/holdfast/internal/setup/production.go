package setup

import (
	"cmp"
	"context"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/deploy"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/production"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// A real chain changes init's defaults, and the result is held against the rules of package production. --production
// does the same on a development chain, for a rehearsal.

// validateProduction demands the choices that have no safe default.
func (f *Options) validateProduction() error {
	switch {
	case f.Production && f.L1 == "":
		return exitcode.Usagef("--production and the --chain-id of a real chain need --l1")
	case f.Production && (f.Keys[0] == "" || f.Keys[1] == ""):
		return exitcode.Usagef("init makes no keys for the roles in production: name --submitter-key and --prover-key, each as %s",
			SignerForms)
	case !layer1.IsDevelopmentChain(f.ChainID) && f.Replicas > 1 && !f.HostNamed:
		return exitcode.Usagef("all %d replicas would be on this machine, and lost with its disk: "+
			"name their machines with --host", f.Replicas)
	}
	return f.Terms.CheckData(f.Production && f.Contract == "")
}

// checkPlanned checks a deployment before it is paid for. The configuration must be valid, and in production all rules
// must hold.
func (f *Options) checkPlanned(
	ctx context.Context, out *output.Printer, client *layer1.Client, base *config.Config, p layer1.DeployParams,
) error {
	cfg := f.replicaConfig(base, 0)
	cfg.L1.Contract = output.AddressText([20]byte{1}) // any address: the contract does not exist yet
	if !f.Production {
		return cfg.Validate()
	}
	d, err := production.Planned(ctx, client, cfg, p)
	if err != nil {
		return err
	}
	return cmp.Or(deploy.Check(out, d), cfg.Validate())
}
