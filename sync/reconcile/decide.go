package reconcile

// What must hold here: a decision to act is never wider than the rules below allow, whatever the strategy or the order. A
// decision to wait or to stop names the operation that ends it.

import (
	"fmt"
	"math"
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/consistency"
	"github.com/holdfast-rollup/holdfast/sync/remedy"
)

// Held is a batch that L1 holds and the local history does not.
type Held struct {
	Number     uint64
	HeaderHash cursor.Hash
	Submitter  [20]byte // account that sent the commit
	Verified   bool     // L1 holds it as verified
	// Missing says why header and content could not be fetched; nil if both were, and have the hashes that L1 states.
	Missing error
	// Refused says how the result differs from the header when the content is executed on the batch before; nil if it does
	// not.
	Refused error
}

// L1 is the state of the contract at a block at depth.
type L1 struct {
	Last  uint64          // newest batch that the contract holds
	Block cursor.BlockRef // at which the contract was read
	// Verified is the newest batch that is verified at the newest block. The contract reverts none up to it.
	Verified uint64
	// Same says that the newest block shows the same batches.
	Same bool
	// Above are L1's batches from the first one on that the local history lacks, in order; none if it lacks none.
	Above []Held
	// Gone says that the newest block holds only batches of the local history, so those of Above have been removed since.
	Gone bool
	// Verifies says that the contract's verifier checks proofs.
	Verifies bool
	// Passed says that this history's batches above Last belong to the lineage before this one, from which the contract
	// takes no more.
	Passed bool
	// Missed is a batch of this history that L1 has held, although the cursor records no commit of it; 0 if there is none.
	Missed uint64
}

// Order is an operator's command. At most one of AcceptForeign, Reanchor and To is set.
type Order struct {
	Who, Reason   string
	AcceptForeign bool    // adopt L1's batches although no rule vouches for them
	Reanchor      bool    // send the batches again that L1 took back, as they are
	To            *uint64 // go back to this batch
	KeepDisputed  bool    // with To: even if a disputed batch stays
	Consent       string  // to what the released batches pay out
}

// Input is everything that a decision rests on.
type Input struct {
	Cursor     *cursor.Cursor
	Kind       batch.PayloadKind
	Strategy   consistency.Strategy
	L1         L1
	Allowed    [][20]byte // submitters of foreign batches that are adopted without an order
	Order      *Order     // nil: the duty decides by the strategy
	MinVersion uint32
}

// Verb is the kind of a decision.
type Verb uint8

// Verbs.
const (
	Nothing Verb = iota // the layers agree, or lag
	Wait                // something that is needed is not there yet
	Stop                // until an operator decides
	Act                 // on the plan
)

func (v Verb) String() string {
	return [...]string{"nothing", "wait", "stop", "act"}[v&3]
}

// Decision is the answer to an Input.
type Decision struct {
	Verb    Verb
	Finding cursor.Finding // Consistent, Foreign, Divergent (sealed by this cluster, but not in this history), Reverted
	First   uint64         // first batch that it concerns; 0 if none
	Plan    cursor.Plan    // of Act
	Halts   command.Scope  // scopes that have to stop meanwhile
	Reason  string
	Exit    string   // of Wait and Stop: how it ends
	Steps   []string // of Act, in words
	// Unsettled says that the decision waits only for blocks, because L1 has moved on since the block at depth.
	Unsettled bool
	// L1Agrees says that L1 holds what this history holds, so the halts for a difference from L1 may end.
	L1Agrees bool
	Details  cursor.HaltDetails // of the halt that a difference from L1 calls for
	Remedies []remedy.Remedy    // which Exit describes; none if no command helps
	Release  Release            // of an order
}

// obstacle describes what stands in the way at batch n.
func (in *Input) obstacle(o cursor.Obstacle, n uint64) cursor.HaltDetails {
	return cursor.HaltDetails{Obstacle: o, Batch: n, Verified: in.verified(n)}
}

func (in *Input) verified(n uint64) bool {
	return n <= in.L1.Verified || slices.ContainsFunc(in.L1.Above, func(h Held) bool { return h.Number >= n && h.Verified })
}

// MaxAdopted is how many batches one plan adopts at most; the next plan adopts those beyond them.
const MaxAdopted = cursor.MaxRange

// Decide returns the decision that follows from an Input.
func Decide(in Input) Decision {
	d := in.respectRevert(in.aboutL1())
	d.Release = in.release(d)
	divergences := in.Cursor.Divergences()
	if in.Order == nil || d.Finding != cursor.Consistent || len(divergences) == 0 {
		return d
	}
	// The duty looks after L1 alone. An operator must not read "consistent" while another layer disagrees.
	first := divergences[0]
	d.Finding, d.First = cursor.Divergent, first.Batch
	if d.Verb == Nothing {
		return d.advise(first.Reason, remedy.Of(in.Cursor, first))
	}
	return d
}

// respectRevert keeps the halt for a guardian's revert from ending, or from moving to a later batch, unless an order
// says that the batches stay (invariant 16). A reorg, or another holder of the submitter's key, can undo the revert.
// L1 then agrees with this history again, and the cluster would prove the batches that the guardian meant to remove.
// A bare order says nothing of the kind: it may have been given, and have waited, while the revert stood.
func (in *Input) respectRevert(d Decision) Decision {
	revert, reverted := in.Cursor.OpenRevert()
	if !reverted {
		return d
	}
	adopts := d.Plan.Action == cursor.ActionAdopt && !in.verified(d.Plan.To+uint64(len(d.Plan.Adopts)))
	kept := in.Cursor.FirstKept(revert)
	halt := cursor.HaltRecord{Scope: cursor.ScopeAnchoring, Kind: cursor.HaltL1Differs}
	halt.Index, halt.TimeMs = revert.Index, revert.TimeMs
	stop := Decision{Finding: cursor.Reverted, First: revert.First, Halts: d.Halts}
	if to, orphaned := in.Cursor.Orphaned(revert); orphaned && (d.L1Agrees || d.Verb == Act) &&
		d.Plan.Action != cursor.ActionAdopt && (d.Plan.Action != cursor.ActionRollBack || d.Plan.To > to) {
		where := fmt.Sprintf("a reorg has rolled back batches that the guardian had reverted, from batch %d on", to+1)
		return stop.advise(where, remedy.Of(in.Cursor, halt))
	}
	if !d.L1Agrees && !adopts && (d.Details.Batch <= revert.First || kept == 0) {
		if o := d.Details.Obstacle; o != 0 && o != cursor.ObstacleReverted { // its halt replaces that for the revert
			if d.Finding == cursor.Reverted { // a second revert may have gone deeper
				revert.First = d.First
			}
			d.Reason = fmt.Sprintf("after the guardian's revert from batch %d on, %s", revert.First, d.Reason)
		}
		return d
	}
	undone := fmt.Sprintf("the guardian's revert from batch %d on has been undone", revert.First)
	switch o := in.Order; {
	case o != nil && (o.Reanchor || o.To != nil || o.AcceptForeign && !d.L1Agrees || kept == 0 && !adopts):
		d.Reason += "; " + undone + ", and ending the halt lets L1 verify the batches"
		return d
	case kept == 0 && adopts: // a reorg has rolled them back here, and brought them back on L1
		where := fmt.Sprintf("after the guardian's revert from batch %d on, L1 holds its batches again", revert.First)
		return stop.blocked(where, in.obstacle(cursor.ObstacleUnvouched, max(d.First, in.L1.Verified+1)))
	}
	return stop.advise(undone, remedy.Of(in.Cursor, halt))
}

// aboutL1 decides by comparing this history with L1's.
func (in *Input) aboutL1() Decision {
	heads := in.Cursor.Heads()
	switch {
	case in.Cursor.Contract().Frozen:
		remedies := remedy.Of(in.Cursor, cursor.HaltRecord{Kind: cursor.HaltFrozen})
		return Decision{Finding: cursor.Consistent}.advise(cursor.ErrFrozen.Error(), remedies)
	case len(in.L1.Above) > 0:
		return in.adopt(heads)
	case in.L1.Last < in.landed(), in.L1.Passed && in.settled(): // or a reorg took them, and they cannot be sent again
		return in.takenBack(heads)
	case !in.settled():
		return Decision{Finding: cursor.Consistent}.unsettled("L1 holds what this history holds, as of the block at depth")
	case in.Order != nil && in.Order.To != nil:
		d := Decision{Finding: cursor.Consistent, First: *in.Order.To + 1, Halts: in.stops()}
		return in.goBack(d, heads, "an operator takes the state back")
	}
	return Decision{
		Verb: Nothing, Finding: cursor.Consistent, L1Agrees: true,
		Reason: "L1 holds what this history holds, as far as it has come",
	}
}

// landed returns the newest batch that had come to L1 as of the block at depth.
func (in *Input) landed() uint64 { return max(in.Cursor.Landed(in.L1.Block.Number), in.L1.Missed) }

// settled reports whether L1 has stayed the same since the block at depth. A batch that landed after that block and was
// taken back shows in neither block, only in the cursor.
func (in *Input) settled() bool { return in.L1.Same && in.Cursor.Landed(math.MaxUint64) <= in.landed() }

// takenBack decides about batches that had landed and that L1 does not hold any more.
func (in *Input) takenBack(heads cursor.Heads) Decision {
	d := Decision{Finding: cursor.Reverted, First: in.L1.Last + 1, Halts: command.ScopeAnchoring}
	if in.Strategy == consistency.Halt {
		d.Halts |= command.ScopeIntake
	}
	where := fmt.Sprintf("batches %d to %d had landed on L1 and are taken back", d.First, max(d.First, in.landed()))
	switch {
	case in.L1.Last < heads.Finalized:
		return d.blocked(where+fmt.Sprintf(", and %d is finalized", heads.Finalized),
			in.obstacle(cursor.ObstacleFinalized, d.First))
	case in.L1.Passed && (in.Order == nil || in.Order.To == nil || *in.Order.To > in.L1.Last):
		return d.blocked(where+"; they are of the lineage before this one, which the contract takes no more",
			in.obstacle(cursor.ObstacleOlderLineage, d.First))
	case in.Order == nil || !in.Order.Reanchor && in.Order.To == nil:
		return d.blocked(where, in.obstacle(cursor.ObstacleReverted, d.First))
	case !in.settled():
		return d.unsettled(where)
	case in.Order.To != nil:
		return in.goBack(d, heads, where)
	}
	return in.act(d, cursor.Plan{Action: cursor.ActionReanchor, To: in.L1.Last}, where)
}

// goBack decides about an order to go back to a batch. It refuses to go below L1's newest batch, because L1 would then hold
// batches that this history lacks.
func (in *Input) goBack(d Decision, heads cursor.Heads, where string) Decision {
	to := *in.Order.To
	switch verified := max(in.L1.Verified, heads.Finalized); {
	case to < verified:
		return d.stop(fmt.Sprintf("L1 has verified batch %d, so it cannot be reverted", verified),
			fmt.Sprintf("name batch %d or a later one, and undo earlier transitions by new ones", verified))
	case to < in.L1.Last:
		return d.stop(fmt.Sprintf("L1 holds batch %d: going back to %d would leave it there alone", in.L1.Last, to),
			fmt.Sprintf("unless L1 verifies it first, have the contract's guardian revert it "+
				"(`holdfast contract revert --from %d`), then run this command again", to+1))
	case to > heads.Sealed:
		return d.stop(fmt.Sprintf("the newest batch is %d", heads.Sealed), "name a batch that exists")
	}
	if kept := in.keptDisputes(to); len(kept) > 0 && !in.Order.KeepDisputed {
		anyway := remedy.Remedy{Text: "roll back, and keep it all the same", Commands: []string{
			fmt.Sprintf("holdfast recover reconcile --batch %d --keep-disputed --reason WHY", to),
		}}
		reason := fmt.Sprintf("going back to batch %d would keep batch %d, which is disputed: %s",
			to, kept[0].Batch, kept[0].Reason)
		return d.advise(reason, append(remedy.Of(in.Cursor, kept[0]), anyway))
	}
	return in.act(d, cursor.Plan{Action: cursor.ActionRollBack, To: to}, where)
}

// keptDisputes returns the disputes about batches that a rollback keeps, although a deeper one could remove them.
func (in *Input) keptDisputes(to uint64) []cursor.HaltRecord {
	return slices.DeleteFunc(in.Cursor.Divergences(), func(h cursor.HaltRecord) bool {
		return !in.Cursor.Disputes(h) || h.Batch > to || h.Batch <= in.L1.Verified
	})
}

// stops returns the scopes that have to stop while L1 holds batches that this history lacks.
func (in *Input) stops() command.Scope {
	if in.Strategy == consistency.AlertOnly && in.Order == nil {
		return 0 // the verdict stops anchoring
	}
	return command.ScopeIntake | command.ScopeAnchoring
}

// act completes a decision to act with its author, the halts that end with it, and its steps in words. A plan that stopped
// before stops again, unless an operator orders it.
func (in *Input) act(d Decision, plan cursor.Plan, where string) Decision {
	last, ok := in.Cursor.Reconciliation()
	if ok && in.Order == nil && last.Outcome == cursor.Stopped && last.Plan.Action == plan.Action && last.Plan.To == plan.To &&
		slices.Equal(last.Plan.Adopts, plan.Adopts) {
		return d.blocked(fmt.Sprintf("%s; reconciliation %d stopped: %s", where, last.Number, last.Detail),
			in.obstacle(cursor.ObstacleConsent, d.First))
	}
	plan.Who, plan.Reason = byStrategy+string(in.Strategy), where
	if in.Order != nil {
		plan.Who = in.Order.Who
		if in.Order.Reason != "" {
			plan.Reason = in.Order.Reason + ": " + where
		}
	}
	plan.Reason = cursor.Clip(plan.Reason, cursor.MaxText/4)
	plan.Ends = command.ScopeIntake | command.ScopeAnchoring // halts for other causes stay
	if plan.Action == cursor.ActionReanchor {                // the only plan that halts nothing itself
		plan.Ends = Ends(in.Cursor, d.Halts)
	}
	d.Verb, d.Plan, d.Reason = Act, plan, where
	d.Steps = in.steps(plan)
	return d
}

// Ends returns the scopes whose halts end with a divergence from L1: those of scopes that are not halted yet, and those
// that the verdict or a reconciliation halted. A halt for another reason stays.
func Ends(c *cursor.Cursor, scopes command.Scope) (ends command.Scope) {
	for _, h := range c.Halts() {
		if scopes &^= h.Scope; h.Cause == cursor.L1Differs {
			ends |= h.Scope
		}
	}
	return ends | scopes
}

func (d Decision) stop(reason, exit string) Decision {
	d.Verb, d.Reason, d.Exit = Stop, reason, exit
	return d
}

// advise stops, and names the remedies.
func (d Decision) advise(reason string, remedies []remedy.Remedy) Decision {
	d.Remedies = remedies
	return d.stop(reason, remedy.Advice(remedies))
}

// blocked stops at an obstacle, or waits if the obstacle may pass without a decision.
func (d Decision) blocked(reason string, by cursor.HaltDetails) Decision {
	d = d.advise(reason, remedy.PastObstacle(by))
	if d.Details = by; by.Obstacle == cursor.ObstacleUnreadable {
		d.Verb = Wait
	}
	return d
}

func (d Decision) unsettled(reason string) Decision {
	d.Verb, d.Unsettled = Wait, true
	d.Reason, d.Exit = reason+"; L1 has moved on since", "it ends by itself when the newest blocks are at depth"
	return d
}
