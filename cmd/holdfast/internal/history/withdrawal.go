package history

// The proof of a withdrawal needs only the header and the payload of its batch. A server is needed only to find that
// batch.

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/offline"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/onchain"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/remote"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/watcher"
)

// ProveWithdrawal returns the checked proof of a withdrawal. number is its batch, or 0 if that is not known.
func ProveWithdrawal(
	ctx context.Context, a *app.App, h *Flags, chain *onchain.Flags, index, number uint64,
) (claim client.Claim, err error) {
	ask := func(rem *remote.Cluster) error {
		return rem.WithClient(ctx, func(ctx context.Context, c *client.Client) (failed error) {
			if claim, failed = c.ProveWithdrawal(ctx, index, number); failed == nil {
				a.Learn(ctx, c)
			}
			if *a.Asked || wire.ErrorDetails(failed).Reason != wire.ReasonNotFound {
				return failed
			}
			for _, v := range troubles(ctx, c) { // of the watcher in this process, which the user cannot ask
				a.Progress("the state is incomplete at batch %d: %s", v.GetBatch(), v.GetDetail())
			}
			return failed
		})
	}
	switch {
	case !chain.Named():
		err = ask(a.Cluster)
		return claim, err
	case number == 0:
		err = h.withState(ctx, a, chain, ask)
		return claim, err
	}
	up, err := a.Answering(ctx)
	if err == nil && len(up) > 0 {
		err = ask(a.Cluster)
	}
	if reason := wire.ErrorDetails(err).Reason; err == nil && len(up) == 0 || reason == wire.ReasonVersionReleased {
		return proveFromBatch(ctx, a, h, chain, index, number)
	}
	return claim, err
}

// CheckAgainstL1 refuses a claim whose header is not L1's, and lets it say "proven" only if L1 has verified its batch.
func CheckAgainstL1(ctx context.Context, a *app.App, chain *onchain.Flags, claim *client.Claim) error {
	return chain.WithChain(ctx, a, true, func(ctx context.Context, _ *layer1.Client, c *layer1.Contract) error {
		seen, err := c.Inspect(ctx, claim.Header.Number, layer1.Latest)
		switch {
		case err != nil:
			return err
		case !seen.Committed():
			claim.Head = pb.Head_HEAD_SEALED
		case seen.HeaderHash != claim.Header.Hash():
			return exitcode.Inconsistentf("the server's batch %d is not the one that L1 holds", seen.Number)
		case !seen.Verified():
			claim.Head = pb.Head_HEAD_COMMITTED
		}
		return nil
	})
}

// proveFromBatch makes the proof of a withdrawal from L1 and the DA providers.
func proveFromBatch(
	ctx context.Context, a *app.App, h *Flags, chain *onchain.Flags, index, number uint64,
) (claim client.Claim, err error) {
	a.Progress("reading batch %d from L1 and its data", number)
	ctx, cancel := context.WithTimeout(ctx, chain.Timeout)
	defer cancel()
	err = h.WithReader(ctx, a, chain, func(reader *offline.DAReader) (failed error) {
		claim, failed = proveFromPayload(ctx, reader, index, number)
		return failed
	})
	return claim, err
}

func proveFromPayload(ctx context.Context, reader *offline.DAReader, index, number uint64) (claim client.Claim, _ error) {
	header, commit, err := reader.Committed(ctx, number)
	if err != nil {
		return claim, err
	}
	got, err := reader.Knowing(&header).Payload(ctx, commit)
	if err != nil {
		if !errors.Is(err, got.Unarchived) {
			err = fmt.Errorf("%w; the archive: %w", err, got.Unarchived)
		}
		return claim, exitcode.NotFoundf("the payload of batch %d cannot be read: %s, or leave out --batch "+
			"to use a published checkpoint: %w", number, watcher.SourceHint(commit.Ref), err)
	}
	all, err := fsm.WithdrawalsWith(&header, got.Content, index,
		func(batch.Withdrawal) (bool, error) { return true, ctx.Err() })
	if errors.Is(err, fsm.ErrWithdrawalsRoot) {
		return claim,
			exitcode.NotFoundf("batch %d does not hold withdrawal %d; without --batch the command finds the right one",
				number, index)
	}
	if err != nil {
		return claim, err
	}
	position := slices.IndexFunc(all, func(w batch.Withdrawal) bool { return w.Index == index })
	claim = client.Claim{Header: header, Withdrawal: all[position], Head: pb.Head_HEAD_COMMITTED}
	if claim.Proof, err = batch.ProveWithdrawal(all, position); err != nil {
		return claim, err
	}
	seen, err := reader.Contract.Inspect(ctx, number, layer1.Latest)
	if seen.Verified() {
		claim.Head = pb.Head_HEAD_PROVEN
	}
	return claim, err
}
