package fsm

import (
	"fmt"
	"math"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// Each entry of the L1 queue is consumed once (invariant 10).
//
// Clients cannot submit deposits; checked.go has the one exception. The cursor records the L1 queue as the chain shows
// it, and a Credit names entries of that record by their positions. Each replica takes the entries from its own record.
// It checks their depth on L1 (finalized, or risk.deposit_depth) and the queue's rolling hash, and consumes all or
// none. The position is the queue's own, so an entry is consumed once, even if several Credits name it.
//
// A deposit goes to the lowest account that has its address. If there is none, the machine makes an account, numbered
// by the entry. uncreditable.go deals with deposits that the state cannot take, and exits.go with exit requests.
//
// If a reorganization takes entries out of the record, the same command rolls the state back to the newest batch that consumed
// none of them. If that rollback is refused, the command halts intake and anchoring. Neither can happen if deposits are
// credited only when they are finalized.

// firstQueueAccount is the lowest id of an account that a deposit creates; the
// queue's index is added to it. Imported accounts choose their own ids.
const firstQueueAccount = 1 << 32

// DepositError says why a deposit cannot be credited now. It wraps the reason.
type DepositError struct {
	Index  uint64 // in the L1 queue
	Reason error
}

func (e *DepositError) Error() string { return fmt.Sprintf("fsm: deposit %d: %v", e.Index, e.Reason) }

func (e *DepositError) Unwrap() error { return e.Reason }

// Creditable names the entries From to To, half-open, of the L1 queue that one
// command may credit now.
type Creditable struct {
	From, To uint64
	// Blocked says why the entry at To is not among them, although it is deep
	// enough on L1; nil if there is no such entry.
	Blocked error
	// Forced says that the entry at From is an exit request, or a deposit that will be returned. The holder of a lease
	// never submits these. Unless it cooperates, the leader proposes the Credit even in checked mode.
	Forced bool
	// Orphaned says that the state has consumed entries that L1's queue lacks, or has replaced by others. That outlasts a
	// reorg only if the rollback was refused.
	Orphaned bool
}

// Creditable returns the entries that may be consumed now.
func (m *Machine) Creditable() Creditable {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return m.r.creditable()
}

func (r *replica) creditable() Creditable {
	consumed := r.store.Inbox()
	last, recorded := r.cursor.Deposit(consumed.Next - 1)
	ts, blocked := r.due()
	return Creditable{
		From: consumed.Next, To: consumed.Next + uint64(len(ts)), Blocked: blocked,
		Forced:   len(ts) > 0 && ts[0].Kind != command.Deposit,
		Orphaned: consumed.Next > r.cursor.Inbox().To || recorded && last.Hash != consumed.Hash,
	}
}

// due returns the transitions for the entries that one command may consume now, and why the next one is not among them.
func (r *replica) due() ([]command.Transition, error) {
	from := r.store.Inbox().Next
	return r.plan(from, min(r.cursor.Creditable(r.genesis.DepositDepth), from+command.MaxCredit))
}

// plan returns the transitions that consume the recorded entries from to to, half-open, which begin at the state's next
// one. It may stop early, with a *DepositError if an entry cannot be consumed. The deposits have no account yet.
func (r *replica) plan(from, to uint64) (ts []command.Transition, err error) {
	hash, credited, exits := r.store.Inbox().Hash, map[uint32]uint64{}, false
	for i := from; i < to; i++ {
		d, ok := r.cursor.Deposit(i)
		if !ok {
			return ts, &DepositError{i, ErrDepositUnknown}
		}
		t, err := r.transitionFor(&d, credited)
		if exits = exits || d.IsExit(); exits && t.Kind == command.Return {
			// An exit may lower the supply, and the program returns no deposit that it can credit. So this one waits
			// for the next command.
			return ts, nil
		}
		if err != nil {
			return ts, &DepositError{i, err}
		}
		if hash = d.Extend(hash); hash != d.Hash {
			return ts, &DepositError{i, ErrDepositFork}
		}
		if t.Kind == command.Deposit {
			credited[t.Asset] += t.Amount
		}
		ts = append(ts, t)
	}
	return ts, nil
}

// transitionFor returns the transition that consumes an entry. credited has the amounts that entries before it will add
// to the supplies.
func (r *replica) transitionFor(d *cursor.Deposit, credited map[uint32]uint64) (command.Transition, error) {
	t := command.Transition{Kind: command.Deposit, Asset: d.Asset, Amount: d.Amount, Inbox: d.Index, Address: d.Address}
	if d.IsExit() {
		if t.Kind, t.Account = command.InboxExit, d.Account; !r.openRules().Allows(t.Kind) {
			return t, fmt.Errorf("an exit request needs program version 2: %w", ErrProgramVersion)
		}
		return t, r.exitWaits(d)
	}
	if refusal := r.takes(d.Asset, d, credited); refusal != nil {
		return r.uncreditable(t, d, refusal, credited)
	}
	return t, nil
}

// takes returns nil if a deposit can be credited to an asset.
func (r *replica) takes(id uint32, d *cursor.Deposit, credited map[uint32]uint64) error {
	switch asset, ok := r.store.Asset(id); {
	case !ok || asset.Token != d.Token:
		return fmt.Errorf("asset %d, token %x: %w", id, d.Token, ErrDepositAsset)
	case d.Amount > math.MaxUint64-asset.Supply-credited[id]:
		return fmt.Errorf("asset %d: %w", id, ErrDepositSupply)
	}
	return nil
}

func (a *applier) applyCredit(c command.Credit, result *Result) error {
	if a.r.lease.Checked() {
		return a.creditForced(c, result)
	}
	return a.creditAll(c, result)
}

// creditAll consumes all entries that the command names, or none.
func (a *applier) creditAll(c command.Credit, result *Result) (err error) {
	r := a.r
	ts, refusal := r.mayCredit(c)
	if refusal != nil {
		result.Err = refusal
		return nil //nolint:nilerr // the refusal stands in the result
	}
	if result.Err, err = a.reserve(len(ts), depositCost); err != nil || result.Err != nil {
		return err
	}
	r.clamp(c.TimeMs)
	r.beginRecording()
	for _, t := range ts {
		if err = a.consume(t); err != nil {
			return fmt.Errorf("consume entry %d of the L1 queue: %w", t.Inbox, err)
		}
	}
	a.endOwn()
	return nil
}

func (r *replica) mayCredit(c command.Credit) ([]command.Transition, error) {
	next := r.store.Inbox().Next
	switch {
	case !r.hasGenesis():
		return nil, ErrNoLineage
	case r.cursor.Halted(cursor.ScopeIntake):
		return nil, ErrIntakeHalted
	case c.From != next:
		return nil, fmt.Errorf("credit from %d, next is %d: %w", c.From, next, ErrStaleCredit)
	}
	if c.To > r.cursor.Inbox().To {
		return nil, &DepositError{r.cursor.Inbox().To, ErrDepositUnknown}
	}
	if deep := r.cursor.Creditable(r.genesis.DepositDepth); c.To > deep {
		return nil, &DepositError{deep, ErrDepositShallow}
	}
	ts, err := r.plan(c.From, c.To)
	if planned := c.From + uint64(len(ts)); err == nil && planned < c.To {
		err = fmt.Errorf("entry %d needs a command of its own: %w", planned, ErrStaleCredit)
	}
	return ts, err
}

// consume executes one transition of a plan.
func (a *applier) consume(t command.Transition) error {
	switch t.Kind { //nolint:exhaustive // a return needs no preparation, and a plan has no other kinds
	case command.Deposit:
		if t.Account == 0 {
			t.Account = a.r.depositAccount(&t)
		}
		a.r.lockIfParked(&t)
	case command.InboxExit:
		if err := a.cancelLocking(&t); err != nil {
			return err
		}
	}
	if err := a.execute(t); err != nil {
		return err
	}
	if done := &a.r.open.transitions[len(a.r.open.transitions)-1]; done.Kind == command.InboxExit && done.Amount > 0 {
		a.r.cursor.CountOutflow(done.Asset, done.Amount, true, a.r.clockMs)
	}
	return nil
}

// depositAccount returns the account that a deposit goes to, which may be a new one.
func (r *replica) depositAccount(t *command.Transition) uint64 {
	account, known := r.addresses.find(r.store, t.Address)
	if known {
		return account
	}
	// After a rollback an id is not used again. Otherwise a request about the
	// account that was removed would reach another one.
	account = firstQueueAccount + t.Inbox + uint64(len(r.cursor.Rollbacks()))<<32
	_, taken := r.store.Account(account)
	for step := uint64(1); taken; step *= 2 { // an imported book may have taken a long row of ids
		account += step
		_, taken = r.store.Account(account)
	}
	r.addresses.add(t.Address, account)
	return account
}

// orphanExit is stored with a halt for orphaned deposits below the minimum version cursor.TypedHalts.
const orphanExit = "wait until L1 has queued the same deposits again, then `holdfast resume --scope intake --reason WHY` and " +
	"`holdfast resume --scope anchoring --reason WHY`; if it never does, recover from L1 as a new lineage"

// rollBackOrphanedDeposits rolls the state back to the newest batch that consumed none
// of the deposits that a reorganization took out of the record.
func (a *applier) rollBackOrphanedDeposits(ev cursor.L1Reorg) error {
	r := a.r
	recorded, consumed := r.cursor.Inbox().To, r.store.Inbox().Next
	if consumed <= recorded {
		return nil
	}
	reason := fmt.Sprintf("an L1 reorganization to block %d took back deposits %d to %d", ev.Ancestor.Number, recorded, consumed-1)
	refusal, err := a.rollBack(command.Rollback{
		ToBatch: r.cursor.ConsumedWithin(recorded), Reason: reason, Evidence: cursor.Append(nil, ev), TimeMs: r.clockMs,
	})
	if err != nil || refusal == nil {
		return err
	}
	// The halt is replicated state, so the texts of rollBack's refusals must never change.
	r.cursor.HaltFor(cursor.Halting{
		Scope: cursor.ScopeIntake | cursor.ScopeAnchoring, Kind: cursor.HaltOrphanedDeposits,
		Reason: reason + ": " + refusal.Error(),
	}, orphanExit, r.at())
	a.effects.events = append(a.effects.events, Halted{Halts: r.cursor.Halts()})
	return nil
}
