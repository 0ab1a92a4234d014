package contractcmd

import (
	"context"
	"errors"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/offline"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/onchain"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/recoverplan"
	"github.com/holdfast-rollup/holdfast/sync/archive"
	"github.com/holdfast-rollup/holdfast/sync/recovery"
)

// takeOver hands the contract to a lineage, and notes that in the archive if it can.
func takeOver(
	ctx context.Context, a *app.App, f *onchain.OrderFlags, lineage [16]byte, last uint64, hash [32]byte, force bool,
) error {
	return f.Start(ctx, a, func(ctx context.Context, x *onchain.Wallet) error {
		if !force {
			if err := recoverplan.RefuseLiveCluster(ctx, a, f.Chain.Config, x.Contract, lineage); err != nil {
				return err
			}
		}
		to, o, err := x.Contract.Route(ctx, x.Now, x.Contract.TakeOverOrder(lineage, last, hash))
		if err != nil {
			return err
		}
		if err = f.Send(ctx, a.Printer, to, x.Signer, o); err != nil || f.Dry {
			return err
		}
		if err = noteTakeOver(ctx, a, f.Chain.Config, x, lineage); err != nil {
			a.Progress("warning: keep the old cluster stopped: "+
				"the take-over is not noted in the archive until the new cluster runs: %v", err)
		}
		return nil
	})
}

func noteTakeOver(ctx context.Context, a *app.App, configFile string, x *onchain.Wallet, lineage [16]byte) error {
	if configFile == "" {
		return errors.New("no --config names the archive")
	}
	cfg, err := a.LoadConfig(configFile, nil)
	if err != nil {
		return err
	}
	set, err := offline.OpenArchive(ctx, cfg)
	if err != nil {
		return err
	}
	by := archive.Authority{ChainID: x.Client.ChainID(), Contract: x.Contract.Address()}
	return errors.Join(recovery.NoteTakeOver(ctx, set.Archive(), x.Signer, by, x.Contract, lineage), set.Close())
}
