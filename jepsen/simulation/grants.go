package simulation

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/session"
	"github.com/holdfast-rollup/holdfast/jepsen/models"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// The lease is judged by what the sequencers were told, not by the cluster's own record of it.

// grant is one lease, as its holder knows it. Only the holder writes it, and it is read after the holder has stopped.
type grant struct {
	asked          *pb.LeadRequest
	epoch, session uint64
	index          uint64    // Raft index of the Lead
	granted        time.Time // when the answer came
	renewed        time.Time // when the newest call began that renewed it
	resigned       bool
	afterLie       bool // a wrong attestation may have ended the lease before this one
}

// grants collects the leases of a lineage.
type grants struct {
	began sync.Map // the Raft index of the Lead by epoch, which the protocol does not tell

	mu  sync.Mutex
	all []*grant
}

func (g *grants) add(granted *grant) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.all = append(g.all, granted)
}

// attested checks invariant 15: the contract holds no batch that the core has not attested.
func (s *simulation) attested(at *contractState) error {
	if n := len(at.Committed); n > 0 && at.Committed[n-1].LastSequence > s.vouched.Load() {
		return fmt.Errorf("invariant 15: L1 holds batch %d, which no core has attested", n)
	}
	return nil
}

// forgotten reports whether a session belongs to a lease so old that the cluster no longer keeps its receipts.
func (g *grants) forgotten(reference, epoch uint64) bool {
	return slices.ContainsFunc(g.all, func(old *grant) bool {
		return old.session == reference && old.epoch+session.MaxLeased <= epoch
	})
}

// check checks invariant 14, after the sequencers have stopped.
func (g *grants) check(records []record, rollbacks []uint64) (err error) {
	if len(g.all) == 0 {
		return nil
	}
	slices.SortFunc(g.all, func(a, b *grant) int { return cmp.Compare(a.epoch, b.epoch) })
	epochs, bySession := make([]models.Epoch, len(g.all)), map[uint64]*models.Epoch{}
	for i, x := range g.all {
		epochs[i] = models.Epoch{Number: x.epoch, Holder: x.asked.GetHolder(), Began: x.index}
		bySession[x.session] = &epochs[i]
		if x.epoch != x.asked.GetExpectedEpoch()+1 {
			err = cmp.Or(err, fmt.Errorf("a Lead that expected epoch %d got epoch %d",
				x.asked.GetExpectedEpoch(), x.epoch))
		}
		if i > 0 {
			err = cmp.Or(err, g.all[i-1].lasted(x, rollbacks))
		}
	}
	for _, r := range records {
		at, kind := r.receipt.GetIndex(), r.transition.Kind
		switch e := bySession[r.session]; {
		case &r.lineage.grants != g:
		case e != nil && rolledBack(rollbacks, e.Began, at):
			err = cmp.Or(err, fmt.Errorf("epoch %d wrote at %d, after a rollback that its holder had not seen", e.Number, at))
		case e != nil:
			e.Writes = append(e.Writes, at)
		case at > epochs[0].Began && r.receipt.GetCode() == 0 &&
			!slices.Contains([]command.Kind{command.Cancel, command.CancelAll, command.UpdateMarket}, kind):
			err = cmp.Or(err, fmt.Errorf("a %s without the lease was accepted at %d", kind, at))
		}
	}
	if err = errors.Join(err, models.OneWriter(epochs)); err != nil {
		return fmt.Errorf("invariant 14: %w", err)
	}
	return nil
}

// lasted checks that a lease lasted for its duration after its newest renewal, unless something else could end it.
func (g *grant) lasted(next *grant, rollbacks []uint64) error {
	if next.epoch != g.epoch+1 || next.asked.GetTakeOver() || g.resigned || g.asked.GetMode() == checkedMode ||
		next.afterLie || rolledBack(rollbacks, g.index, next.index) {
		return nil
	}
	if after := next.granted.Sub(g.renewed); after < leaseDuration {
		return fmt.Errorf("epoch %d began %v after a renewal of the one before", next.epoch, after)
	}
	return nil
}

// rolledBack reports whether there was a rollback between two Raft indices.
func rolledBack(rollbacks []uint64, after, before uint64) bool {
	return slices.ContainsFunc(rollbacks, func(index uint64) bool { return after < index && index < before })
}
