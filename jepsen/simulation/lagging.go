package simulation

import (
	"time"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/jepsen/simulation/internal/chain"
)

// Whatever destroyed a cluster may have hit its L1 nodes too. The operator then recovers through another endpoint, and
// the replicas start while their own endpoints still catch up. That must not look like a reorg or a revert.

// A lag reports whether a block, after which the contract is as held, is too new for the endpoints to have it.
type lag func(b *chain.Block, held *contractState, recovered *cursor.Cursor) bool

var lags = []lag{byBlocks(3), byBlocks(12), byBlocks(40), beforeFinalBatch}

func byBlocks(n uint64) lag {
	return func(b *chain.Block, _ *contractState, recovered *cursor.Cursor) bool {
		return b.Number+n > recovered.ReachedBlock()
	}
}

// beforeFinalBatch makes the contract's last batch one of which the recovered cluster has no record. Few fixed
// distances do: they end above the finalized batch, or before the first commit.
func beforeFinalBatch(_ *chain.Block, held *contractState, recovered *cursor.Cursor) bool {
	return uint64(len(held.Committed)) >= recovered.Heads().Finalized
}

// fallBehind has all endpoints trail a recovered cluster by the plan's lag, but not to before the deployment.
func (l *l1) fallBehind(recovered *cursor.Cursor) {
	l.mu.Lock()
	defer l.mu.Unlock()
	b := l.chain.Head()
	for l.sim.lag(b, l.states[b], recovered) && l.states[b.Ancestor(1)] != nil {
		b = b.Ancestor(1)
	}
	l.syncedTo = b
	l.sim.trace.note("fault", "all endpoints are at block %d of %d", b.Number, l.chain.Head().Number)
}

// outlastLag waits until the recovered cluster has compared the layers, checks its conclusions, and ends the lag.
// Halts from before since are the lost cluster's.
func (s *simulation) outlastLag(since time.Time) {
	time.Sleep(verificationInterval + blockTime)
	cur := s.newest().Cursor()
	if v, _ := cur.LastVerdict(cursor.LocalL1); v.Finding.Stops() {
		s.checks.fail("endpoints that are behind a recovery cause the verdict %s: %s", v.Finding, v.Detail)
	}
	for _, h := range cur.Halts() {
		wrong := h.Kind == cursor.HaltFinalityReorg || h.Kind == cursor.HaltSuperseded && h.Batch != 0
		if wrong && h.TimeMs >= since.UnixMilli() {
			s.checks.fail("endpoints that are behind a recovery cause the halt %s: %s", h.Kind, h.Reason)
		}
	}
	s.l1.with(func() { s.l1.syncedTo = nil })
	s.trace.reach("path", "endpoints behind a recovery")
}
