package recovery

import (
	"context"
	"errors"
	"fmt"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/sync/archive"
	"github.com/holdfast-rollup/holdfast/sync/internal/published"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/replay"
)

// ErrNothingToPublish says that every build knows the newest finalized state.
var ErrNothingToPublish = errors.New("recovery: no batch is finalized yet, and the history began without a book")

// PackFinalized rebuilds the state of the newest finalized batch, and packs it for [layer1.Contract.Post]. c needs
// Contract, Set and Machine. It writes nothing. unprovable are the unclaimed withdrawals whose batches no source has.
func PackFinalized(ctx context.Context, c Config) (_ *layer1.Posting, unprovable []uint64, err error) {
	p := newPlan(c, Request{Goal: AnchoredState})
	if _, err = p.readAnchors(ctx); err != nil {
		return nil, nil, err
	}
	n := p.Report.Finalized
	if n == 0 && !replay.NeedsBook(p.chain.Genesis) {
		return nil, nil, ErrNothingToPublish
	}
	p.want(n)
	p.keep, p.published = max(n, 1), replay.NewPublished(c.Contract, c.Set.Beacon())
	if err = p.chooseStarts(ctx, ""); err != nil {
		return nil, nil, err
	}
	claims := archive.NewClaims(c.Contract, c.Set.Archive())
	rebuilt, err := p.fromIntact(ctx, func(s start, state *fsm.Replayer) (uint64, error) {
		spans := s.spans
		failed := p.execute(ctx, state, s.batch, func(got replay.Fetched) (unread error) {
			spans, unread = appendSpan(spans, state, got.Header)
			return unread
		})
		claims.Learn(spans)
		reached, _ := state.Newest()
		return reached, failed
	})
	if err != nil {
		return nil, nil, err
	}
	newest, err := p.chain.CheckEnd(rebuilt)
	if err != nil {
		return nil, nil, err
	}
	view, err := rebuilt.View()
	if err != nil {
		return nil, nil, fmt.Errorf("recovery: %w", err)
	}
	defer view.Close()
	return claims.Pack(ctx, newest.Header, view)
}

// appendSpan appends the span of the batch that was just executed, if it has withdrawals.
func appendSpan(spans []published.Span, replay *fsm.Replayer, header batch.Header) ([]published.Span, error) {
	b, err := replay.Sealed(header.Number)
	if err != nil {
		return spans, err
	}
	view, err := replay.View()
	if err != nil {
		return spans, err
	}
	defer view.Close()
	after, err := state.ReadCounters(view)
	if err != nil || after.Withdrawals == b.FirstWithdrawal {
		return spans, err
	}
	count := uint32(after.Withdrawals - b.FirstWithdrawal)
	return append(spans, published.Span{Header: header, First: b.FirstWithdrawal, Count: count}), nil
}
