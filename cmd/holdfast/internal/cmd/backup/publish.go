package backupcmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/history"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/offline"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/onchain"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/cost"
	"github.com/holdfast-rollup/holdfast/sync/recovery"
	"github.com/holdfast-rollup/holdfast/sync/replay"
)

type publishFlags struct {
	onchain.OrderFlags
	data     history.Flags
	calldata bool
}

// publication is the result of `backup checkpoint publish`. Without Bytes, there is nothing to publish.
type publication struct {
	Published    bool     `json:"published"`
	Batch        uint64   `json:"batch"`
	Bytes        int      `json:"bytes"`
	Blobs        bool     `json:"blobs"`
	Transactions int      `json:"transactions"`
	Wei          string   `json:"wei,omitempty"` // estimated
	Unprovable   []uint64 `json:"unprovable_withdrawals,omitempty"`
	Needs        string   `json:"rebuild_needs"`
}

func newCheckpointPublish(a *app.App) *cobra.Command {
	var f publishFlags
	c := &cobra.Command{
		Use: "publish", Short: "Publish the newest finalized state on L1, so that L1 alone can rebuild it", Args: cli.NoArgs,
		Annotations: cli.Traits(cli.TakesL1),
		Long: `Publish rebuilds the state of the newest finalized batch, or the book that the history began
with, and sends it to L1 together with what unclaimed withdrawals need. It uses blobs if it
has a consensus client, and otherwise call data, which costs more and does not expire.

The leader of a rollup does this by itself when it is due. By hand, any account may pay,
except the submitter and the prover. No replica has to run: the state comes from the
archive of --config or --archive, and from L1.`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return f.Start(cmd.Context(), a, func(ctx context.Context, x *onchain.Wallet) error {
				if err := x.CheckOwnAccount(); err != nil && !f.Dry {
					return err
				}
				return f.data.WithReader(ctx, a, &f.Chain, func(r *offline.DAReader) error {
					return exitcode.WrapRecovery(f.run(ctx, a, x.Signer, r))
				})
			})
		},
	}
	f.Add(c.Flags())
	f.data.AddSources(c.Flags())
	f.Chain.Timeout = 6 * time.Hour // each part waits for a block
	c.Flags().Lookup("wait").DefValue = f.Chain.Timeout.String()
	c.Flags().Lookup("dry-run").Usage = "print the size and the cost, and send nothing; --signer-address is then enough"
	c.Flags().BoolVar(&f.calldata, "calldata", false, "use call data although there is a consensus client")
	return c
}

func (f *publishFlags) run(ctx context.Context, a *app.App, signer layer1.Signer, r *offline.DAReader) error {
	var doc publication
	if err := f.publish(ctx, a, signer, r, &doc); err != nil {
		return err
	}
	doc.Needs = replay.NewPublished(r.Contract, r.Set.Beacon()).Describe(ctx)
	if err := a.Print(doc, doc.write); err != nil || len(doc.Unprovable) == 0 {
		return err
	}
	return exitcode.Inconsistentf("no source has the batches of %d unclaimed withdrawals, the first of which is %d, "+
		"so the checkpoint is incomplete: name an archive that has them", len(doc.Unprovable), doc.Unprovable[0])
}

func (f *publishFlags) publish(
	ctx context.Context, a *app.App, signer layer1.Signer, r *offline.DAReader, doc *publication,
) error {
	a.Progress("rebuilding the newest finalized state")
	p, unprovable, err := recovery.PackFinalized(ctx,
		recovery.Config{Contract: r.Contract, Client: r.Client, Set: r.Set, Machine: offline.MachineConfig()})
	if errors.Is(err, recovery.ErrNothingToPublish) {
		a.Progress("%v", err)
		return nil
	}
	if err != nil {
		return err
	}
	fees, err := r.Client.Fees(ctx, 1)
	if err != nil {
		return err
	}
	p.Blobs = r.Set.Beacon() != nil && !f.calldata
	estimate, err := r.Contract.EstimatePost(ctx, signer.Address(), p)
	if err != nil {
		return err
	}
	wei := estimate.Wei(fees.Next())
	*doc = publication{
		Published: !f.Dry, Batch: p.Batch, Bytes: len(p.Data), Blobs: p.Blobs, Transactions: len(p.Parts()),
		Wei: wei.String(), Unprovable: unprovable,
	}
	a.Progress("batch %d takes %d bytes, and about %s ether at the next block's prices", p.Batch, doc.Bytes, cost.Ether(wei))
	if f.Dry {
		return nil
	}
	return r.Contract.Post(ctx, signer, p, func(part int, sent layer1.Receipt) {
		a.Progress("part %d of %d is in block %d", part, doc.Transactions, sent.Block)
	})
}

func (p *publication) write(w io.Writer) {
	carrier, done := "call data", "published"
	if p.Blobs {
		carrier = "blobs"
	}
	if !p.Published {
		done = "not sent (dry run)"
	}
	if p.Bytes == 0 {
		output.Row(w, "checkpoint", "none is needed")
	} else {
		output.Row(w, "checkpoint", fmt.Sprintf("batch %d, %s", p.Batch, done))
		output.Row(w, "size", fmt.Sprintf("%d bytes in %s; transactions: %d", p.Bytes, carrier, p.Transactions))
	}
	output.Row(w, "a rebuild needs", p.Needs)
}
