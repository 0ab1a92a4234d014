package layer1

// A node that stops following the chain just before a reorganization stays on an abandoned branch. Its blocks differ
// from the followed ones, as they would after a reorganization, but it only lags. Taking it at its word would roll back
// credited deposits, or halt anchoring once the other branch is final. So the follower asks each endpoint on its own
// first: after a failover, two answers of the client may come from different endpoints.

import (
	"context"
	"errors"
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// errAbandoned ends a poll, and turns to the next endpoint.
var errAbandoned = &waitError{reason: "the endpoint is on an abandoned branch", lags: true}

// served says whether any endpoint has a block in its canonical chain.
func (f *Follower) served(ctx context.Context, block cursor.BlockRef) bool {
	return slices.ContainsFunc(f.client.router.voteOn(ctx, AtNumber(block.Number)), func(v vote) bool {
		return v.err == nil && v.block.Hash == block.Hash
	})
}

// finalityContradicted says whether an endpoint has finalized another block in place of the finalized one. An endpoint
// without finality tags counts as having finalized all its blocks.
func (f *Follower) finalityContradicted(ctx context.Context, final cursor.BlockRef) bool {
	reached := f.client.router.voteOn(ctx, Finalized) // first, because a block may change until it is final
	for i, v := range f.client.router.voteOn(ctx, AtNumber(final.Number)) {
		finalized := reached[i].block.Number >= final.Number || errors.Is(reached[i].err, ErrNoFinality)
		if v.err == nil && v.block.Hash != final.Hash && finalized {
			return true
		}
	}
	return false
}
