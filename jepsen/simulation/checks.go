package simulation

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/session"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/fsm/tree"
	"github.com/holdfast-rollup/holdfast/jepsen/models"
)

// The checks know nothing of the rules in fsm/state; the models have their own.

type checks struct {
	queue func() []command.Transition // l1.finalQueue
	stop  func()                      // ends the run

	mu        sync.Mutex // guards the fields below; queue is not called while it is held
	broken    error      // the first finding
	seals     map[seal]fsm.SealInfo
	batches   map[uint64]fsm.SealInfo // by number
	finalized uint64
	lives     map[*fsm.Machine]seen     // newest of each life of a replica
	funds     map[tree.Hash]*batchFunds // by header hash
	created   []uint64                  // accounts that entries of the queue named
}

// seen is the last state that a replica showed.
type seen struct {
	heads     cursor.Heads
	rollbacks int
}

func newChecks(queue func() []command.Transition, stop func()) *checks {
	return &checks{
		queue: queue, stop: stop, seals: map[seal]fsm.SealInfo{}, batches: map[uint64]fsm.SealInfo{},
		lives: map[*fsm.Machine]seen{}, funds: map[tree.Hash]*batchFunds{},
	}
}

func (c *checks) fail(format string, args ...any) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.broken == nil {
		c.broken = fmt.Errorf(format, args...)
		c.stop()
	}
}

func (c *checks) err() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.broken
}

func (c *checks) count() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.seals)
}

// seal is a batch and the Raft index at which it was sealed: a group that is shared among batches seals several at one.
type seal struct{ index, batch uint64 }

// sealed checks invariant 1: the same index gives the same root on every
// replica, in every life of it.
func (c *checks) sealed(id string, info fsm.SealInfo) {
	c.mu.Lock()
	known, again := c.seals[seal{info.Index, info.Batch}]
	c.seals[seal{info.Index, info.Batch}] = info
	if info.Index >= c.batches[info.Batch].Index { // otherwise a restarted replica goes through its past
		c.batches[info.Batch] = info
	}
	c.mu.Unlock()
	if again && known != info {
		c.fail("invariant 1: %s sealed %+v, before it was %+v", id, info, known)
	}
}

// heads checks invariant 2. A replica that starts again may begin further back. Within its life a reorganization may
// take the committed and proven heads back, and a rollback all but the finalized one.
func (c *checks) heads(id string, m *fsm.Machine) {
	cur := m.Cursor()
	h, rollbacks := cur.Heads(), len(cur.Rollbacks())
	if h.Sealed < h.Executed || h.Executed < h.Committed || h.Committed < h.Proven || h.Proven < h.Finalized ||
		h.Published > h.Sealed || h.Committed > h.Published {
		c.fail("invariant 2: %s has heads out of order: %+v", id, h)
	}
	c.mu.Lock()
	c.finalized = max(c.finalized, h.Finalized)
	before := c.lives[m]
	c.lives[m] = seen{h, rollbacks}
	c.mu.Unlock()
	last := before.heads
	if h.Finalized < last.Finalized || rollbacks <= before.rollbacks &&
		(h.Sealed < last.Sealed || h.Executed < last.Executed || h.Published < last.Published) {
		c.fail("invariant 2: heads of %s moved back from %+v to %+v", id, last, h)
	}
	if halts := cur.Halts(); len(halts) > 0 {
		c.fail("%s halts: %+v", id, halts)
	}
}

// clockTolerance is how far the log's time may be from the true one.
const clockTolerance = 2 * time.Second

// notAhead checks that the log's time follows no clock that is ahead.
func (c *checks) notAhead(id string, m *fsm.Machine) {
	if ahead := time.Until(time.UnixMilli(m.Status().ClockMs)); ahead > clockTolerance {
		c.fail("the log's time at %s is %v ahead", id, ahead.Round(time.Second))
	}
}

// header returns the header of the batch that was last sealed under a number.
func (c *checks) header(number uint64) (batch.Header, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if x := c.funds[c.batches[number].HeaderHash]; x != nil {
		return x.header, true
	}
	return batch.Header{}, false
}

// chain checks invariant 5: the contract holds the cluster's headers.
func (c *checks) chain(at *contractState) {
	for _, held := range at.committed {
		if h, ok := c.header(held.Number); !ok {
			c.fail("invariant 5: L1 holds batch %d, which no replica sealed", held.Number)
		} else if h != held {
			c.fail("invariant 5: L1 holds header %x for batch %d, the cluster %x", held.Hash(), h.Number, h.Hash())
		}
	}
}

// final checks that the contract has verified every batch that a replica ever showed as finalized.
func (c *checks) final(at *contractState) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if at.verified < c.finalized {
		return fmt.Errorf("%d batches finalized, %d verified on L1", c.finalized, at.verified)
	}
	return nil
}

// retryAll checks invariants 6 and 8: each acknowledged transition answers a
// retry with its first receipt.
func (s *simulation) retryAll(ctx context.Context) error {
	bySession := map[uint64][]record{}
	for _, r := range s.acked.records {
		bySession[r.submission.Session] = append(bySession[r.submission.Session], r)
	}
	for id, records := range bySession {
		if s.grants.forgotten(id, s.replicas[0].current().machine.Status().Lease.Epoch) {
			continue
		}
		c := &client{sim: s, session: id}
		for chunk := range slices.Chunk(records, 50) {
			var subs []command.Submission
			for _, r := range chunk {
				subs = append(subs, r.submission)
			}
			receipts, err := c.receipts(ctx, subs)
			if err != nil {
				return err
			}
			for i, again := range receipts {
				first := chunk[i].receipt
				if s.removed(first) {
					first.Status = session.Reverted
				}
				if !same(first, again) {
					return fmt.Errorf("invariants 6, 8: session %d, sequence %d: acknowledged %+v, a retry says %+v",
						id, first.Receipt.Sequence, first, again)
				}
			}
		}
	}
	return nil
}

// removed says whether a rollback removed the transition of a receipt.
func (s *simulation) removed(r session.Receipt) bool {
	return slices.ContainsFunc(s.replicas[0].current().machine.Cursor().Rollbacks(), func(back cursor.RollbackRecord) bool {
		return r.Index < back.Index && r.Batch > back.To
	})
}

func same(a, b session.Receipt) bool {
	if a.Status == session.Reverted {
		return b.Status == session.Reverted && a.Session == b.Session && a.Sequence == b.Sequence
	}
	return b.Status == session.Duplicate && a.Index == b.Index && a.Batch == b.Batch && a.Code == b.Code &&
		a.Receipt.Sequence == b.Receipt.Sequence && a.Order == b.Order && a.Remaining == b.Remaining &&
		a.Filled == b.Filled && a.QuoteFilled == b.QuoteFilled && slices.Equal(a.Fills, b.Fills) &&
		slices.Equal(a.Reductions, b.Reductions) && a.Dropped == b.Dropped && a.DropCause == b.DropCause &&
		a.RemainingOrders == b.RemainingOrders && a.TimeMs == b.TimeMs
}

// againstModel checks invariants 7 and 8. The model replays the accepted transitions in their order and must trade the
// same. No number of an accepted transition may be missing or given twice. L1 pays the withdrawal that a receipt names,
// and holds the sum of the balances.
func (s *simulation) againstModel() error {
	var accepted []record
	for _, r := range s.acked.records {
		if r.receipt.Code == 0 && !s.removed(r.receipt) {
			accepted = append(accepted, r)
		}
	}
	h := s.history()
	for _, a := range h.entries { // no client sent them
		r := record{submission: command.Submission{Transition: a.Transition}}
		r.receipt.Receipt.Sequence = a.sequence
		accepted = append(accepted, r)
	}
	slices.SortFunc(accepted, func(a, b record) int {
		return int(a.receipt.Receipt.Sequence) - int(b.receipt.Receipt.Sequence)
	})
	funds := &statedFunds{}
	x, ledger := models.NewFundedExchange(funds), models.NewLedger()
	for _, r := range accepted {
		t := r.submission.Transition
		if err := h.promised(&t, r.receipt.Order); err != nil {
			return err
		}
		if t.Kind == command.InboxExit {
			if err := s.modelExit(x, ledger, &t); err != nil {
				return err
			}
		}
		ledger.Accept(&t)
		got := r.receipt.Receipt
		funds.receipt = got
		o := x.Apply(&t)
		if !o.Accepted() || x.Sequence() != got.Sequence {
			return fmt.Errorf("invariant 8: transition %d (%v) is number %d of the model: %q", got.Sequence, t.Kind, x.Sequence(), o.Reason)
		}
		if t.Kind == command.Place || t.Kind == command.Amend {
			if err := bookFills(ledger, o, got); err != nil {
				return err
			}
		}
	}
	if at := s.replicas[0].current().machine.Cursor().Heads().Applied; at != x.Sequence() {
		return fmt.Errorf("invariant 8: the cluster accepted %d transitions, clients know of %d", at, x.Sequence())
	}
	held := s.l1.held()
	for _, r := range s.replicas {
		if err := balances(r.current().machine, ledger, x, held); err != nil {
			return fmt.Errorf("%s: %w", r.id, err)
		}
	}
	return nil
}

// bookFills compares an order's receipt with the model's outcome, and books its fills.
func bookFills(ledger *models.Ledger, o models.Outcome, got state.Receipt) error {
	if o.Order != got.Order || o.Filled != got.Filled || o.Remaining != got.Remaining || len(o.Fills) != len(got.Fills) {
		return fmt.Errorf("invariant 7: transition %d: receipt %+v, model %+v", got.Sequence, got, o)
	}
	for i, f := range o.Fills {
		g := got.Fills[i]
		if f.Maker != g.Maker || f.Taker != g.Taker || f.Price != g.Price || f.Size != g.Size {
			return fmt.Errorf("invariant 7: transition %d, fill %d: receipt %+v, model %+v", got.Sequence, i, g, f)
		}
		ledger.Trade(models.Trade{
			Market: g.Market, Maker: g.MakerAccount, Taker: g.TakerAccount, TakerSide: g.TakerSide,
			Size: g.Size, Quote: g.Quote, MakerFee: g.MakerFee, TakerFee: g.TakerFee,
		})
	}
	return nil
}

// statedFunds is models.Funds by an order's receipt. An account can pay for every accepted order, but after an exit a
// market bid may use up its balance. The model then stops at the size that the receipt states; the ledger shows an
// overdraft.
type statedFunds struct{ receipt state.Receipt }

func (f *statedFunds) Budget(uint32, uint64) models.Budget {
	if f.receipt.DropCause != state.CauseInsufficientBalance {
		return nil
	}
	left := f.receipt.Filled
	return func(_, size uint64) uint64 {
		size = min(size, left)
		left -= size
		return size
	}
}

func (*statedFunds) Admit(uint32, *models.Order, models.Order) bool    { return true }
func (*statedFunds) Traded(uint32, models.Order, models.Order, uint64) {}
func (*statedFunds) Resized(uint32, models.Order, uint64)              {}
