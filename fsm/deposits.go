package fsm

import (
	"errors"
	"fmt"
	"math"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

// A deposit is credited once (invariant 10).
//
// Clients cannot submit deposits; checked.go has the one exception. The cursor records the L1 queue as the chain shows
// it, and a Credit names entries of that record by their positions. Each replica takes the deposits from its own
// record. It checks their depth on L1 (finalized, or the genesis's DepositDepth), their asset and the queue's rolling
// hash, and credits all or none. The position is the queue's own, so an entry is credited once, even if several Credits
// name it. An entry goes to the lowest account that has its address. If there is none, the machine makes an account,
// numbered by the entry.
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
}

// Creditable returns the deposits that may be credited now.
func (m *Machine) Creditable() Creditable {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return m.r.creditable()
}

func (r *replica) creditable() Creditable {
	c := Creditable{From: r.store.Inbox().Next}
	c.To = c.From
	deep := min(r.cursor.Creditable(r.genesis.DepositDepth), c.From+command.MaxCredit)
	if deep <= c.From {
		return c
	}
	_, c.Blocked = r.checkedDeposits(c.From, deep)
	c.To = deep
	if blocked, ok := errors.AsType[*DepositError](c.Blocked); ok {
		c.To = blocked.Index
	}
	return c
}

// checkedDeposits returns the recorded deposits From to To, half-open, if all of them
// can be credited.
func (r *replica) checkedDeposits(from, to uint64) ([]cursor.Deposit, error) {
	inbox := r.store.Inbox()
	hash, supply := inbox.Hash, map[uint32]uint64{}
	deposits := make([]cursor.Deposit, 0, to-from)
	for i := from; i < to; i++ {
		d, ok := r.cursor.Deposit(i)
		if !ok {
			return nil, &DepositError{i, ErrDepositUnknown}
		}
		asset, ok := r.store.Asset(d.Asset)
		if !ok || asset.Token != d.Token {
			return nil, &DepositError{i, fmt.Errorf("asset %d, token %x: %w", d.Asset, d.Token, ErrDepositAsset)}
		}
		if _, seen := supply[d.Asset]; !seen {
			supply[d.Asset] = asset.Supply
		}
		if d.Amount > math.MaxUint64-supply[d.Asset] {
			return nil, &DepositError{i, fmt.Errorf("asset %d: %w", d.Asset, ErrDepositSupply)}
		}
		supply[d.Asset] += d.Amount
		if hash = state.InboxHash(hash, i, d.Token, d.Address, d.Amount); hash != d.Hash {
			return nil, &DepositError{i, ErrDepositFork}
		}
		deposits = append(deposits, d)
	}
	return deposits, nil
}

func (a *applier) applyCredit(c command.Credit, result *Result) error {
	if a.r.lease.Checked() {
		result.Err = ErrHolderCredits
		return nil
	}
	return a.creditAll(c, result)
}

// creditAll credits all deposits that the command names, or none.
func (a *applier) creditAll(c command.Credit, result *Result) (err error) {
	r := a.r
	deposits, refusal := r.mayCredit(c)
	if refusal != nil {
		result.Err = refusal
		return nil //nolint:nilerr // the refusal stands in the result
	}
	if result.Err, err = a.reserve(len(deposits), depositCost); err != nil || result.Err != nil {
		return err
	}
	r.clamp(c.TimeMs)
	if len(r.open.transitions) == 0 {
		r.open.firstTimeMs = r.clockMs
	}
	for i := range deposits {
		if err = r.credit(&deposits[i]); err != nil {
			return fmt.Errorf("credit deposit %d: %w", deposits[i].Index, err)
		}
	}
	r.cursor.SetApplied(r.store.Counters().Sequence)
	return nil
}

func (r *replica) mayCredit(c command.Credit) ([]cursor.Deposit, error) {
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
	return r.checkedDeposits(c.From, c.To)
}

// credit executes one deposit that checkedDeposits returned.
func (r *replica) credit(d *cursor.Deposit) error {
	account, known := r.addresses.find(r.store, d.Address)
	if !known {
		// After a rollback an id is not used again. Otherwise a request about the
		// account that was removed would reach another one.
		account = firstQueueAccount + d.Index + uint64(len(r.cursor.Rollbacks()))<<32
		_, taken := r.store.Account(account)
		for step := uint64(1); taken; step *= 2 { // an imported book may have taken a long row of ids
			account += step
			_, taken = r.store.Account(account)
		}
		r.addresses.add(d.Address, account)
	}
	t := command.Transition{
		Kind: command.Deposit, Account: account, Asset: d.Asset, Amount: d.Amount, Inbox: d.Index, Address: d.Address,
	}
	var receipt state.Receipt
	r.open.transitions = r.openRules().Apply(r.store, &t, &receipt, r.open.transitions)
	if err := r.store.Err(); err != nil {
		return err
	}
	if receipt.Code != state.Accepted || r.store.Inbox().Hash != d.Hash {
		return fmt.Errorf("assert that it is accepted: %s: %w", receipt.Code, errDepositRefused)
	}
	return nil
}

var errDepositRefused = errors.New("the state refuses a deposit that was checked")

// orphanExit tells operators how to end a halt after orphaned deposits that no
// rollback can take back.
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
	r.cursor.Halt(cursor.ScopeIntake|cursor.ScopeAnchoring, reason+": "+refusal.Error(), orphanExit, r.at())
	a.effects.events = append(a.effects.events, Halted{Halts: r.cursor.Halts()})
	return nil
}
