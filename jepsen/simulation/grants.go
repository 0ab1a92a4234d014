package simulation

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/session"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/jepsen/models"
)

// The lease is judged by what the sequencers were told, not by the cluster's own record of it.

// grant is one lease, as its holder knows it. Only the holder writes it, and it is read after the holder has stopped.
type grant struct {
	asked    command.Lead
	lease    fsm.Lease
	index    uint64    // Raft index of the Lead, or of its retry
	granted  time.Time // when the answer came
	renewed  time.Time // when the newest call began that renewed it
	resigned bool
}

// grants collects the leases of a run.
type grants struct {
	mu      sync.Mutex
	all     []*grant
	vouched uint64 // highest accepted sequence whose checksums a core has ever stated correctly
}

func (g *grants) add(granted *grant) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.all = append(g.all, granted)
}

// vouch notes that a core is about to state the right checksums at an accepted sequence.
func (g *grants) vouch(sequence uint64) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.vouched = max(g.vouched, sequence)
}

// covers reports whether a core has stated the right checksums at a sequence or a later one.
func (g *grants) covers(sequence uint64) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return sequence <= g.vouched
}

// attested checks invariant 15: the contract holds no batch that the core has not attested.
func (g *grants) attested(at *contractState) error {
	if n := len(at.committed); n > 0 && !g.covers(at.committed[n-1].LastSequence) {
		return fmt.Errorf("invariant 15: L1 holds batch %d, which no core has attested", n)
	}
	return nil
}

// forgotten reports whether a session belongs to a lease so old that the cluster no longer keeps its receipts.
func (g *grants) forgotten(reference, epoch uint64) bool {
	return slices.ContainsFunc(g.all, func(old *grant) bool {
		return old.lease.Session == reference && old.lease.Epoch+session.MaxLeased <= epoch
	})
}

// check checks invariant 14, after the sequencers have stopped.
func (g *grants) check(records []record, rollbacks []cursor.RollbackRecord) (err error) {
	if len(g.all) == 0 {
		return nil
	}
	slices.SortFunc(g.all, func(a, b *grant) int { return cmp.Compare(a.lease.Epoch, b.lease.Epoch) })
	epochs, bySession := make([]models.Epoch, len(g.all)), map[uint64]*models.Epoch{}
	for i, x := range g.all {
		epochs[i] = models.Epoch{Number: x.lease.Epoch, Holder: x.asked.Owner, Began: x.index}
		bySession[x.lease.Session] = &epochs[i]
		if x.lease.Epoch != x.asked.ExpectedEpoch+1 {
			err = cmp.Or(err, fmt.Errorf("a Lead that expected epoch %d got epoch %d", x.asked.ExpectedEpoch, x.lease.Epoch))
		}
		if i > 0 {
			err = cmp.Or(err, g.all[i-1].lasted(x, rollbacks))
		}
	}
	for _, r := range records {
		at, kind := r.receipt.Index, r.submission.Transition.Kind
		switch e := bySession[r.submission.Session]; {
		case e != nil && rolledBack(rollbacks, e.Began, at):
			err = cmp.Or(err, fmt.Errorf("epoch %d wrote at %d, after a rollback that its holder had not seen", e.Number, at))
		case e != nil:
			e.Writes = append(e.Writes, at)
		case at > epochs[0].Began && r.receipt.Code == state.Accepted && kind != command.Cancel && kind != command.CancelAll:
			err = cmp.Or(err, fmt.Errorf("a %s without the lease was accepted at %d", kind, at))
		}
	}
	if err = errors.Join(err, models.OneWriter(epochs)); err != nil {
		return fmt.Errorf("invariant 14: %w", err)
	}
	return nil
}

// lasted checks that a lease lasted for its duration after its newest renewal, unless something else could end it.
func (g *grant) lasted(next *grant, rollbacks []cursor.RollbackRecord) error {
	if next.lease.Epoch != g.lease.Epoch+1 || next.asked.TakeOver || g.resigned || g.lease.Mode == command.Checked ||
		rolledBack(rollbacks, g.index, next.index) {
		return nil
	}
	if after := next.granted.Sub(g.renewed); after < leaseDuration {
		return fmt.Errorf("epoch %d began %v after a renewal of the one before", next.lease.Epoch, after)
	}
	return nil
}

// rolledBack reports whether there was a rollback between two Raft indices.
func rolledBack(rollbacks []cursor.RollbackRecord, after, before uint64) bool {
	return slices.ContainsFunc(rollbacks, func(r cursor.RollbackRecord) bool { return after < r.Index && r.Index < before })
}
