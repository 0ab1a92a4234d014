package cursor

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm/command"
)

// A reconciliation is recorded before its first step and after each step. So a new leader finds the plan here, and
// continues at the place that the cursor's heads show. Facts about L1 enter as other events do, with the block that
// shows them.

// Reasons for which these events are illegal.
var (
	ErrReconciling = errors.New("another reconciliation is under way")
	ErrNoPlan      = errors.New("no such reconciliation is under way")
	ErrStillHeld   = errors.New("L1 holds no less than is recorded")
)

// Held states that a transaction from outside the anchors brought a batch of this history to L1, at depth. That is an
// adopted batch.
type Held struct {
	Kind       Kind
	Batch      uint64
	HeaderHash Hash
	TxHash     Hash
	Block      BlockRef
}

func (e *Held) fields(c *codec) {
	enum(c, &e.Kind, Verify)
	c.uint(&e.Batch)
	c.hash(&e.HeaderHash)
	c.hash(&e.TxHash)
	c.block(&e.Block)
}

func (e Held) apply(c *Cursor, _ Context) error {
	b, err := c.unfinalized(e.Batch)
	if err != nil {
		return err
	}
	in := *b.inclusion(e.Kind)
	switch {
	case b.HeaderHash != e.HeaderHash:
		return ErrHeaderMismatch
	case in != nil && in.TxHash == e.TxHash && in.AtDepth:
		return errRepeat
	case in != nil:
		return fmt.Errorf("recorded by transaction %x: %w", in.TxHash, ErrContradiction)
	case e.TxHash == Hash{}:
		return ErrMalformed
	case e.Batch > c.heads.Executed:
		return ErrNotExecuted
	case e.Batch > c.heads.Published:
		return ErrNotPublished
	case e.Kind == Commit && e.Batch != c.heads.Committed+1, e.Kind == Verify && e.Batch != c.heads.Proven+1:
		return ErrOutOfOrder
	case e.Kind == Verify && e.Batch > c.heads.Committed:
		return ErrNotCommitted
	}
	if err := c.checkOnChain(e.Block); err != nil {
		return err
	}
	c.editBatch(e.Batch, func(b *Batch) {
		*b.inclusion(e.Kind) = &Inclusion{TxHash: e.TxHash, Block: e.Block, AtDepth: true}
	})
	return nil
}

// TakenBack states that L1 has only the batches up to To, although later ones had landed, and that the block that shows
// this is at depth. The transactions of the later ones have no effect any more.
type TakenBack struct {
	To    uint64
	Block BlockRef
}

func (e *TakenBack) fields(c *codec) {
	c.uint(&e.To)
	c.block(&e.Block)
}

func (e TakenBack) apply(c *Cursor, at Context) error {
	if err := c.checkOnChain(e.Block); err != nil {
		return err
	}
	switch {
	case e.To < c.heads.Finalized:
		return fmt.Errorf("finalized is %d: %w", c.heads.Finalized, ErrFinalized)
	case e.Block.Number == 0:
		return ErrMalformed
	}
	gone := func(in *Inclusion) bool { return in != nil && in.Block.Number <= e.Block.Number }
	if !slices.ContainsFunc(c.batches, func(b *Batch) bool { return b.Number > e.To && (gone(b.Commit) || gone(b.Verify)) }) {
		return ErrStillHeld
	}
	for i, a := range c.anchors {
		if a.Last <= e.To || a.Stale || a.Status != StatusIncluded && a.Status != StatusAtDepth || a.Block.Number > e.Block.Number {
			continue
		}
		c.markKeptAtDepth(a, e.To)
		c.editAnchor(i, func(a *Anchor) { a.Status, a.Reason = StatusFailed, ReasonTakenBack }) // its transaction stays in its block
	}
	for n := e.To + 1; n <= c.heads.Sealed; n++ {
		c.dropInclusions(n, gone)
	}
	c.dropRanges(e.To)
	if c.reverts.stored {
		decided := Revert{First: e.To + 1, Last: c.heads.Sealed, Block: e.Block.Number, Index: at.Index, TimeMs: at.TimeMs}
		c.reverts.resend(decided, c.heads.Finalized)
	}
	before := c.heads
	c.heads.Committed, c.heads.Proven = min(c.heads.Committed, e.To), min(c.heads.Proven, e.To)
	c.addAudit(at, AuditTakenBack, e.To, "", fmt.Sprintf("as of L1 block %d %x: committed %d to %d, proven %d to %d",
		e.Block.Number, e.Block.Hash, before.Committed, c.heads.Committed, before.Proven, c.heads.Proven))
	return nil
}

// ReasonTakenBack is the reason of an anchor whose batches were taken back.
const ReasonTakenBack = "taken back by the contract's guardian"

// Action is the kind of a reconciliation. Its values never change their meaning.
type Action uint8

// Actions of a reconciliation.
const (
	ActionAdopt    Action = 1 + iota // the state goes back to batch To, and adopts the batches that L1 has above it
	ActionRollBack                   // the state goes back to batch To, the newest one on L1 or a later one
	ActionReanchor                   // the batches that L1 took back are anchored again unchanged
)

// Plan describes a reconciliation.
type Plan struct {
	Action Action
	To     uint64        // newest batch that stays
	Adopts []Hash        // header hashes of the adopted batches from To+1 on; for ActionAdopt only
	Ends   command.Scope // halts that end with the reconciliation; 0 for none
	Who    string        // the author of the plan: an operator, or the strategy
	Reason string
}

// Digest identifies the plan.
func (p Plan) Digest() Hash {
	c := encoder(nil)
	c.plan(&p)
	return sha256.Sum256(c.w.Buf)
}

// Planned begins a reconciliation. It is refused while another one is under way.
type Planned struct{ Plan Plan }

func (e *Planned) fields(c *codec) { c.plan(&e.Plan) }

func (e Planned) apply(c *Cursor, at Context) error {
	p := e.Plan
	if p.Action == 0 || p.Action > ActionReanchor || p.Who == "" || (p.Action == ActionAdopt) != (len(p.Adopts) > 0) {
		return ErrMalformed
	}
	if running, ok := c.Reconciling(); ok {
		if running.Digest() == p.Digest() {
			return errRepeat
		}
		return ErrReconciling
	}
	switch {
	case p.To < c.heads.Finalized:
		return fmt.Errorf("finalized is %d: %w", c.heads.Finalized, ErrFinalized)
	case p.To > c.heads.Sealed:
		return ErrUnknownBatch
	}
	number := uint64(1)
	if c.reconciliation != nil {
		number = c.reconciliation.Number + 1
	}
	c.reconciliation = &Reconciliation{
		Number: number, Plan: p, Outcome: UnderWay, BeganMs: at.TimeMs, Index: at.Index, TimeMs: at.TimeMs,
	}
	c.addAudit(at, AuditReconciliation, p.To, p.Who,
		fmt.Sprintf("%s from batch %d, adopts %d: %s", p.Action, p.To, len(p.Adopts), p.Reason))
	return nil
}

// Outcome is the state of a reconciliation. Its values never change their meaning.
type Outcome uint8

// Outcomes of a reconciliation.
const (
	UnderWay Outcome = 1 + iota
	Done
	Stopped // it cannot continue, and its halts stay
)

// Stepped states that the present reconciliation has done a step, or has ended.
type Stepped struct {
	Digest  Hash // of the plan
	Step    string
	Outcome Outcome
	Detail  string
}

func (e *Stepped) fields(c *codec) {
	c.hash(&e.Digest)
	c.text(&e.Step)
	enum(c, &e.Outcome, Stopped)
	c.text(&e.Detail)
}

func (e Stepped) apply(c *Cursor, at Context) error {
	r := c.reconciliation
	switch {
	case r == nil || r.Plan.Digest() != e.Digest:
		return ErrNoPlan
	case r.Step == e.Step && r.Outcome == e.Outcome && r.Detail == e.Detail:
		return errRepeat
	case r.Outcome != UnderWay:
		return ErrNoPlan
	case e.Outcome == 0 || e.Outcome > Stopped || e.Step == "":
		return ErrMalformed
	}
	next := *r
	next.Step, next.Outcome, next.Detail, next.Index, next.TimeMs = e.Step, e.Outcome, e.Detail, at.Index, at.TimeMs
	c.reconciliation = &next
	if e.Outcome != UnderWay {
		c.addAudit(at, AuditReconciliation, r.Plan.To, r.Plan.Who,
			fmt.Sprintf("%s %s at %s: %s", r.Plan.Action, e.Outcome, e.Step, e.Detail))
	}
	return nil
}

// Reconciliation is the record of the newest reconciliation.
type Reconciliation struct {
	Number  uint64 // from 1
	Plan    Plan
	Step    string // the newest step that was done
	Outcome Outcome
	Detail  string
	BeganMs int64
	Index   uint64 // of the newest step
	TimeMs  int64
}

func (a Action) String() string {
	return nameFrom([]string{"", "adopt", "roll_back", "reanchor"}, uint8(a))
}

func (o Outcome) String() string {
	return nameFrom([]string{"", "under_way", "done", "stopped"}, uint8(o))
}

// Reconciliation returns the newest reconciliation; false if there was none.
func (c *Cursor) Reconciliation() (Reconciliation, bool) {
	if c.reconciliation == nil {
		return Reconciliation{}, false
	}
	return *c.reconciliation, true
}

// Reconciling returns the plan of the reconciliation that is under way.
func (c *Cursor) Reconciling() (Plan, bool) {
	if r := c.reconciliation; r != nil && r.Outcome == UnderWay {
		return r.Plan, true
	}
	return Plan{}, false
}

// Landed returns the newest batch that came to L1, with all before it, in a block up to the given one. It counts batches
// that are not committed yet, because their block is not deep enough or their payload was not read back.
func (c *Cursor) Landed(block uint64) uint64 {
	n := c.heads.Committed
	for b := c.record(n); b != nil && b.Commit != nil && b.Commit.Block.Number > block; b = c.record(n) {
		n-- // after a reorg or a recovery, the block at depth can lie before that of a committed batch
	}
	for b := c.record(n + 1); b != nil && b.Commit != nil && b.Commit.Block.Number <= block; b = c.record(n + 1) {
		n++
	}
	return n
}

func (c *codec) plan(p *Plan) {
	enum(c, &p.Action, ActionReanchor)
	c.uint(&p.To)
	list(c, &p.Adopts, MaxRange, 32, (*codec).hash)
	c.u8((*uint8)(&p.Ends))
	if c.r != nil && c.r.Err() == nil && p.Ends > ScopeIntake|ScopeAnchoring {
		c.r.Fail(command.ErrValue)
	}
	c.text(&p.Who)
	c.text(&p.Reason)
}

func (c *codec) reconciliationRecord(r *Reconciliation) {
	c.uint(&r.Number)
	c.plan(&r.Plan)
	c.text(&r.Step)
	enum(c, &r.Outcome, Stopped)
	c.text(&r.Detail)
	c.ms(&r.BeganMs)
	c.uint(&r.Index)
	c.ms(&r.TimeMs)
}
