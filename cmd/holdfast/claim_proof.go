package main

// The proof of a withdrawal needs only the header and the payload of its batch. A server is needed only to find that
// batch.

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/recovery"
)

const batchOfWithdrawalHelp = "batch of the withdrawal, from its receipt; with it no watcher or replica is needed"

// proveWithdrawal returns the checked proof of a withdrawal. number is its batch, or 0 if that is not known.
func proveWithdrawal(
	ctx context.Context, a *app, h *historyFlags, chain *chainFlags, index, number uint64,
) (claim client.Claim, err error) {
	ask := func(rem *remote) error {
		return rem.withClient(ctx, func(ctx context.Context, c *client.Client) (failed error) {
			if claim, failed = c.ProveWithdrawal(ctx, index, number); failed == nil {
				a.learn(ctx, c)
			}
			if *a.asked || wire.ErrorDetails(failed).Reason != wire.ReasonNotFound {
				return failed
			}
			for _, v := range troubles(ctx, c) { // of the watcher in this process, which the user cannot ask
				a.progress("the state is incomplete at batch %d: %s", v.GetBatch(), v.GetDetail())
			}
			return failed
		})
	}
	switch {
	case !chain.named():
		err = ask(a.remote)
		return claim, err
	case number == 0:
		err = h.withState(ctx, a, chain, ask)
		return claim, err
	}
	up, err := a.answering(ctx)
	if err == nil && len(up) > 0 {
		err = ask(a.remote)
	}
	if reason := wire.ErrorDetails(err).Reason; err == nil && len(up) == 0 || reason == wire.ReasonVersionReleased {
		return proveFromBatch(ctx, a, h, chain, index, number)
	}
	return claim, err
}

// checkAgainstL1 refuses a claim whose header is not L1's, and lets it say "proven" only if L1 has verified its batch.
func checkAgainstL1(ctx context.Context, a *app, chain *chainFlags, claim *client.Claim) error {
	return chain.withChain(ctx, a, true, func(ctx context.Context, _ *layer1.Client, c *layer1.Contract) error {
		seen, err := c.Inspect(ctx, claim.Header.Number, layer1.Latest)
		switch {
		case err != nil:
			return err
		case !seen.Committed():
			claim.Head = pb.Head_HEAD_SEALED
		case seen.HeaderHash != claim.Header.Hash():
			return inconsistent("the server's batch %d is not the one that L1 holds", seen.Number)
		case !seen.Verified():
			claim.Head = pb.Head_HEAD_COMMITTED
		}
		return nil
	})
}

// proveFromBatch makes the proof of a withdrawal from L1 and the DA providers.
func proveFromBatch(
	ctx context.Context, a *app, h *historyFlags, chain *chainFlags, index, number uint64,
) (claim client.Claim, err error) {
	a.progress("reading batch %d from L1 and its data", number)
	cfg, err := h.config(ctx, a, chain)
	if err != nil {
		return claim, err
	}
	if cfg.DA.Archive == "" { // the providers need an archive, so they get the watcher's, or an empty one
		if cfg.DA.Archive, err = archiveFlag(ctx, h.dir); err != nil {
			if cfg.DA.Archive, err = os.MkdirTemp("", "holdfast-archive-"); err != nil {
				return claim, fmt.Errorf("make an empty archive: %w", err)
			}
			defer os.RemoveAll(cfg.DA.Archive) //nolint:errcheck // temporary
		}
	}
	ctx, cancel := context.WithTimeout(ctx, chain.timeout)
	defer cancel()
	reader, err := newDAReader(ctx, cfg)
	if err != nil {
		return claim, err
	}
	defer func() { err = errors.Join(err, reader.close()) }()
	header, commit, err := reader.committed(ctx, number)
	if err != nil {
		return claim, err
	}
	got, err := reader.set.Reader.Fetch(ctx, header, refsOf(header, commit))
	if err != nil {
		return claim, notFound("the payload of batch %d cannot be read: %s: %w",
			number, recovery.SourceHint(commit.Ref), err)
	}
	all, err := fsm.WithdrawalsWith(&header, got.Payload, index,
		func(batch.Withdrawal) (bool, error) { return true, ctx.Err() })
	if errors.Is(err, fsm.ErrWithdrawalsRoot) {
		return claim, notFound("batch %d does not hold withdrawal %d; without --batch the command finds the right one",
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
	seen, err := reader.contract.Inspect(ctx, number, layer1.Latest)
	if seen.Verified() {
		claim.Head = pb.Head_HEAD_PROVEN
	}
	return claim, err
}
