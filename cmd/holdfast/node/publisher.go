package node

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/anchoring"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/cost"
	"github.com/holdfast-rollup/holdfast/sync/recovery"
	"github.com/holdfast-rollup/holdfast/sync/replay"
)

// publishTimeout bounds one try at a checkpoint, each part of which waits for a block.
const publishTimeout = 6 * time.Hour

// publishCheckpoints publishes a rollup's checkpoints that fall due while this replica leads, until ctx ends.
func (p *parts) publishCheckpoints(ctx context.Context, cfg *config.Config, machine *fsm.Machine, log *slog.Logger) {
	l1 := p.layers.l1
	publisher := &recovery.Publisher{
		Contract: p.money.Contract, Set: p.layers.da, Machine: machine,
		Within: recovery.PublishWithin, Spacing: recovery.PublishSpacing,
		Caps: func() cost.Prices {
			return cost.Prices{
				BaseFee: anchoring.Cap(machine.Cursor(), cursor.SettingMaxFee, l1.MaxFeePerGas),
				BlobFee: anchoring.Cap(machine.Cursor(), cursor.SettingMaxBlobFee, l1.MaxBlobFeePerGas),
			}
		},
	}
	for polls := 1; ; {
		select {
		case <-ctx.Done():
			return
		case <-time.After(time.Duration(polls) * moneyInterval(cfg.Consistency.VerificationInterval)):
		}
		if polls = 1; !p.rebuild.mayBeDue() || !p.cluster.IsLeader() {
			continue
		}
		polls = rebuildSoon
		signer, err := Publisher(cfg, l1.Submitter.Address(), l1.Prover.Address())
		if err == nil {
			err = p.publishCheckpoint(ctx, publisher, signer, machine.Cursor().ValidHeads().Finalized, log)
		}
		if err != nil && ctx.Err() == nil {
			log.WarnContext(ctx, "a checkpoint is due on L1, and cannot be published", "error", err)
		}
	}
}

// Publisher opens l1.publisher_key. A replica does so only when a checkpoint is due, because a fault of this key must not
// keep it from voting.
func Publisher(cfg *config.Config, submitter, prover [20]byte) (layer1.Signer, error) {
	if !cfg.L1.PublisherKey.Given() {
		return nil, errors.New("l1.publisher_key names no account that pays for it")
	}
	signer, err := Signer(cfg.L1.PublisherKey)
	if err != nil {
		return nil, fmt.Errorf("l1.publisher_key: %w", err)
	}
	if own := signer.Address(); own == submitter || own == prover {
		return nil, errors.New("l1.publisher_key: must be another account than the submitter and the prover")
	}
	return signer, nil
}

func (p *parts) publishCheckpoint(
	ctx context.Context, publisher *recovery.Publisher, signer layer1.Signer, finalized uint64, log *slog.Logger,
) error {
	ctx, cancel := context.WithTimeout(ctx, publishTimeout)
	defer cancel()
	err := publisher.PublishIfDue(ctx, signer, finalized, func(c *layer1.Posting, part int) {
		log.InfoContext(ctx, "checkpoint published on L1", "batch", c.Batch, "part", part, "parts", len(c.Parts()))
		if !p.cluster.IsLeader() {
			cancel() // the next leader sends from the same account
		}
	})
	if err == nil { // also if another account has published it
		_, err = p.rebuild.read(ctx, replay.NewPublished(p.money.Contract, p.layers.da.Beacon()))
	}
	return err
}
