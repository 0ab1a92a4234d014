package fsm

import (
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

// A redo keeps one rule: after each removed transition, no order rests with more than it had at that point. So the book
// is the old one without the orders that are gone, and every order meets the same makers at the same prices as before.
//
// Simply leaving a thief's orders out would not do that. The asks that the thief had taken would stay, the next honest
// bid would trade with them instead of its old makers, and the difference would spread through the whole exchange. So
// a maker loses the size that it had traded with an order that is gone, and a taker loses the size that it had taken
// from such an order. Only these two sides of a thief's trade then have other balances, and those accounts whose later
// orders needed the proceeds.
//
// The transitions have passed the withdrawal limits and the other policies once, and are not counted again.

// redoRun executes removed batches within one command.
type redoRun struct {
	*applier
	except    *command.Exceptions // nil for the protective acts alone
	rollbacks []cursor.RollbackRecord
	refuseMs  int64                   // for how long after its acceptance an order's client id was refused
	observe   func(*Removed, *Redone) // nil outside a trial

	receipt   state.Receipt
	fills     []state.Fill
	published int    // how many of the fills are
	fillsIn   uint64 // the batch of the others
}

// Redone says what became of a removed transition.
type Redone struct {
	Sequence uint64         // its new one; 0 if it is gone
	Excepted bool           // the operator has left it out
	Code     state.Code     // with which it was rejected
	Receipt  *state.Receipt // nil for a cancel, for an amend that kept its order's id, and for an entry of the L1 queue
}

// batch settles a batch, whose fate has been begun.
func (run *redoRun) batch(b *RevertedBatch) error {
	if !b.HasReceipts() {
		return nil
	}
	for i := 0; i < len(b.Origins) && run.except != nil; i++ { // a client must not send again what has come back
		run.r.sessions.Stop(b.Origins[i].Session, uint64(len(run.rollbacks)))
	}
	return b.Each(func(x *Removed) error {
		done, err := run.transition(b.Rollback, x)
		if done.Sequence != 0 {
			b.fate.add(x.Sequence, done.Sequence)
		}
		if err == nil {
			err = run.restoreSizes(b.Rollback, x)
		}
		if err == nil && run.observe != nil {
			run.observe(x, &done)
		}
		return err
	})
}

// transition executes a removed transition again, if it is to run.
func (run *redoRun) transition(rollback uint64, x *Removed) (done Redone, err error) {
	t := &x.Transition
	switch {
	case namesOrder(t) && x.Receipt.Reductions[0].Cause != state.CauseReplace: // protective, so it has no exception
		reduced := &x.Receipt.Reductions[0]
		done.Sequence, err = run.limit(rollback, reduced.Order, reduced.Remaining)
	case run.except == nil:
	case run.except.Cover(x.Sequence, t):
		done.Excepted = true
	case t.Kind.FromInbox():
		done.Sequence, err = run.queueEntry(t)
	default:
		var again command.Transition
		if again, done.Code = run.adapt(rollback, x); done.Code == state.Accepted {
			err = run.submit(&again, x.TimeMs+run.refuseMs > run.rollbacks[rollback-1].TimeMs)
			done.Sequence, done.Code, done.Receipt = run.receipt.Sequence, run.receipt.Code, &run.receipt
		}
	}
	return done, err
}

// adapt returns the transition that has the same effect in the present state, as far as its makers are still there.
func (run *redoRun) adapt(rollback uint64, x *Removed) (command.Transition, state.Code) {
	t := x.Transition
	if t.Kind == command.Amend {
		if t.Order = run.presentID(rollback, t.Order); t.Order == 0 {
			return t, state.UnknownOrder
		}
	}
	for i := range x.Receipt.Fills {
		f := &x.Receipt.Fills[i]
		t.Size -= run.lacks(rollback, f.Maker, f.Size)
	}
	t.Size -= run.unreached(rollback, x)
	if m, _ := run.r.store.Market(t.Market); x.KeptFees { // or it would bring back the fees of an update that stays out
		t.MakerFee, t.TakerFee = m.MakerFee, m.TakerFee
	}
	if t.Size == 0 && x.Transition.Size != 0 {
		return t, state.NoLiquidity
	}
	return t, state.Accepted
}

// lacks returns how much of a size an order from before a rollback does not have now.
func (run *redoRun) lacks(rollback, order, size uint64) uint64 {
	_, o, _ := run.r.store.Order(run.presentID(rollback, order))
	return size - min(size, o.Remaining)
}

// unreached returns the size that an order had lost although the book had more, and that it could take this time: its
// account has more funds now, or lacks the order that had stopped it.
func (run *redoRun) unreached(rollback uint64, x *Removed) (size uint64) {
	stopped, ownGone := x.Receipt.Dropped, x.Transition.STP != command.STPCancelBoth
	for i := range x.Receipt.Reductions {
		switch own := &x.Receipt.Reductions[i]; {
		case own.Cause != state.CauseSelfTrade:
		case x.Transition.STP == command.STPDecrement:
			stopped, size = stopped-own.Size, size+run.lacks(rollback, own.Order, own.Size)
		default:
			ownGone = ownGone || run.lacks(rollback, own.Order, 1) > 0
		}
	}
	if cause := x.Receipt.DropCause; cause != state.CauseNoLiquidity && (cause != state.CauseSelfTrade || ownGone) {
		size += stopped
	}
	return size
}

// submit executes a transition that the state may reject, and leaves its receipt in run.receipt. refusedID says that
// its client id was still refused at the rollback. A client may retry for as long as the cluster is closed, so that
// period begins again.
func (run *redoRun) submit(t *command.Transition, refusedID bool) error {
	r := run.r
	if _, err := run.makeRoom(maxTransitionCost, r.submissionBytes(t)); err != nil { // a command cannot stop halfway
		return err
	}
	if r.applyOwn(t, &run.receipt); run.receipt.Code != state.Accepted {
		return r.store.Err()
	}
	r.addresses.apply(r.open.transitions[len(r.open.transitions)-1:])
	if refusedID && run.refuseMs > 0 {
		r.sessions.UseAgain(t, run.receipt.Sequence, r.clockMs+run.refuseMs)
	}
	if len(run.receipt.Fills) > 0 && run.fillsIn != r.openNumber() {
		run.publishFills()
		run.fillsIn = r.openNumber()
	}
	run.fills = append(run.fills, run.receipt.Fills...)
	return nil
}

func (run *redoRun) publishFills() {
	run.recordRun(run.fillsIn, run.fills, run.published)
	run.published = len(run.fills)
}

// queueEntry consumes an entry of the L1 queue in its old place, and returns its sequence. The entry comes from the
// cursor's record, as any other. If it cannot be consumed now, it is left to the leader, with all later ones.
func (run *redoRun) queueEntry(old *command.Transition) (sequence uint64, _ error) {
	r := run.r
	if old.Inbox != r.store.Inbox().Next || old.Inbox >= r.cursor.Creditable(r.genesis.DepositDepth) {
		return 0, nil
	}
	planned, _ := r.plan(old.Inbox, old.Inbox+1) // the leader reports why an entry is blocked
	if len(planned) == 0 {
		return 0, nil
	}
	t := planned[0]
	account, exists := r.store.Account(old.Account)
	if t.Kind == command.Deposit && old.Kind == t.Kind && old.Address == t.Address && (!exists || account.Address == t.Address) {
		t.Account = old.Account // which the later transitions name
		r.addresses.add(t.Address, t.Account)
	}
	err := run.consume(t)
	return r.store.Counters().Sequence, err
}

// restoreSizes takes from the orders that a removed transition had touched what it had taken from them. Without a redo
// the fills are undone, so their makers get their size back.
func (run *redoRun) restoreSizes(rollback uint64, x *Removed) (err error) {
	was := x.Receipt
	for i := 0; i < len(was.Reductions) && err == nil; i++ {
		_, err = run.limit(rollback, was.Reductions[i].Order, was.Reductions[i].Remaining)
	}
	if run.except == nil {
		return err
	}
	for i := 0; i < len(was.Fills) && err == nil; i++ {
		_, err = run.limit(rollback, was.Fills[i].Maker, was.Fills[i].MakerRemaining)
	}
	if x.Transition.Size > 0 && err == nil {
		_, err = run.limit(rollback, was.Order, was.Remaining)
	}
	return err
}

// limit reduces or cancels an order that rests with more than a size. It returns the sequence of that transition, or 0
// if none was needed. A halted market takes cancels for that moment, within one batch.
func (run *redoRun) limit(rollback, order, size uint64) (sequence uint64, _ error) {
	store := run.r.store
	k, o, rests := store.Order(run.presentID(rollback, order))
	if !rests || o.Remaining <= size {
		return 0, nil
	}
	t := command.Transition{Kind: command.Amend, Account: o.Account, Order: k.ID, Size: size}
	if size == 0 {
		t.Kind = command.Cancel
	}
	sequence = store.Counters().Sequence + 1
	if m, _ := store.Market(k.Market); m.Status == command.Halted {
		return sequence + 1, run.execute(
			statusUpdate(k.Market, &m, command.CancelOnly), t, statusUpdate(k.Market, &m, command.Halted))
	}
	return sequence, run.execute(t)
}

// presentID returns the id that an order from before a rollback has now, or 0 if its placement is gone.
func (run *redoRun) presentID(rollback, order uint64) uint64 {
	for ; order != 0 && rollback <= uint64(len(run.rollbacks)); rollback++ {
		if order > run.rollbacks[rollback-1].AppliedTo {
			order, rollback = run.r.reverted.returned(rollback, order)
		}
	}
	return order
}
