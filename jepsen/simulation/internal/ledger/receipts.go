package ledger

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/jepsen/models"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// Acknowledged returns the highest Raft index of a receipt.
func (c *Cluster) Acknowledged() uint64 {
	defer c.l.lock()()
	return c.acked
}

// Answered checks the receipt of a request, or of its repetition.
func (c *Cluster) Answered(r *Request, got *pb.Receipt) {
	defer c.l.lock()()
	switch got.GetStatus() {
	case pb.ReceiptStatus_RECEIPT_STATUS_EXECUTED, pb.ReceiptStatus_RECEIPT_STATUS_DUPLICATE:
		if r.receipt != nil {
			c.repeated(r, got)
			return
		}
		if r.receipt, r.cluster, c.acked = got, c, max(c.acked, got.GetIndex()); got.GetCode() == 0 {
			c.accepted(r)
		} else {
			c.rejected(r)
		}
	case pb.ReceiptStatus_RECEIPT_STATUS_REVERTED:
		if r.revertedBy = c; r.accepted != nil && !c.lost(r.accepted, r.receipt.GetIndex()) {
			c.l.failf("invariant 6: transition %d stands, and a retry says that it was reverted", r.accepted.sequence)
		}
	default:
		if r.refusal = fmt.Errorf("%v", got.GetStatus()); r.receipt != nil {
			c.repeated(r, got)
		}
	}
}

// repeated checks that a retry gets the first receipt again, and only if its transition stands.
func (c *Cluster) repeated(r *Request, again *pb.Receipt) {
	first := proto.CloneOf(r.receipt)
	first.Status = pb.ReceiptStatus_RECEIPT_STATUS_DUPLICATE
	if !proto.Equal(first, again) || r.accepted != nil && !c.now().tip.contains(r.accepted) {
		c.l.failf("invariants 6, 8: acknowledged %v, a retry says %v", r.receipt, again)
	}
}

// around returns the histories before and after the entry at an index. A recovery from a survivor continues its log,
// and may have applied entries that the lost cluster never did.
func (c *Cluster) around(index uint64) (before, after *node) {
	switch {
	case c.before == nil || index > c.steps[0].index:
		return c.at(index - 1).tip, c.at(index).tip
	case index <= c.before.now().index:
		return c.before.around(index)
	default:
		return c.before.now().tip.common(c.steps[0].tip), c.steps[0].tip
	}
}

// accepted checks that the history has a request where its receipt says, with the model's result.
func (c *Cluster) accepted(r *Request) {
	got := r.receipt
	before, after := c.around(got.GetIndex())
	start := after.at(got.GetAcceptedSequence() - max(1, uint64(got.GetCancelledOrders())))
	if r.transition.Kind == command.CancelAll && got.GetTimeMs() == 0 { // below minimum version 3, it lacks the count
		start = c.l.earliestStart(before, after.at(got.GetAcceptedSequence()), r.transition)
	}
	if c.l.addsSizeUnasked(start, r.transition) {
		c.l.failf("rule 4: amend %d adds size, and does not say so", got.GetAcceptedSequence())
	}
	end, o, trades := c.l.execute(start, r.transition)
	if r.transition.Kind == command.Withdraw {
		o.Order = start.withdrawals
	}
	switch first := r.original; {
	case c.copied && got.GetStatus() == pb.ReceiptStatus_RECEIPT_STATUS_EXECUTED:
		c.l.failf("rule 2: replicas on older copies accept transition %d", got.GetAcceptedSequence())
	case end == nil || end.sequence != got.GetAcceptedSequence() || !after.contains(end) || !start.contains(before):
		c.l.failf("rule 2: the history lacks what receipt %v promises; the model has %+v", got, o)
	case first != nil && first.accepted != nil && first.cluster == c &&
		(!c.lost(first.accepted, first.accepted.index) || start.hasAgain(first.accepted)):
		c.l.failf("rule 3: order %d is placed again as order %d", first.accepted.sequence, end.sequence)
	case o.Order != got.GetOrderId() || o.Filled != got.GetFilled() || o.Remaining != got.GetRemaining() ||
		!slices.EqualFunc(trades, got.GetFills(), trade.is):
		c.l.failf("rule 4: the receipt is %v, and the model has %+v with %+v", got, o, trades)
	default:
		r.accepted = end
		c.checkMakers(end, trades)
		r.tookEffect(start, end)
	}
}

// earliestStart returns the first history from first on after which a request leads to end.
func (l *Ledger) earliestStart(first, end *node, t command.Transition) *node {
	for _, n := range end.after(first.sequence) {
		if reached, _, _ := l.execute(n.parent, t); reached == end {
			return n.parent
		}
	}
	return first
}

// codes has the names that a receipt may give to each of the model's reasons.
func codes(r models.Reason) []string {
	switch r {
	case "":
		return nil
	case models.NoOrder:
		return []string{"unknown_order", "nothing_to_cancel"}
	case models.Duplicate:
		return []string{"duplicate_client_id"}
	case models.Closed:
		return []string{"market_halted", "market_cancel_only"}
	case models.WouldTrade:
		return []string{"would_cross"}
	case models.NotWhole:
		return []string{"unfillable"}
	case models.NothingLeft:
		return []string{"no_liquidity", "self_trade", "insufficient_balance"}
	case models.NoDifference:
		return []string{"no_change"}
	default:
		return []string{"insufficient_balance", "unknown_account"}
	}
}

// rejected checks that the model rejects a request too, for the same reason. A receipt does not say where in its entry
// the request ran, so any place counts.
func (c *Cluster) rejected(r *Request) {
	code := r.receipt.GetCodeName()
	if code == "lease_required" || code == "claim_differs" { // the checks of the lease judge these
		return
	}
	if code == "withdrawal_limit" && c.mayExceedLimit(r.transition) {
		return
	}
	if code == "rollback_unacknowledged" && c.removedAny(r.receipt.GetIndex()) { // the simulation checks the session
		return
	}
	before, after := c.around(r.receipt.GetIndex())
	if first := r.original; code == "duplicate_client_id" && first != nil && first.accepted != nil &&
		(after.contains(first.accepted) || after.hasAgain(first.accepted)) {
		return
	}
	var o models.Outcome
	for _, n := range append([]*node{before}, after.after(before.sequence)...) {
		if code == "amend_adds_size" && c.l.addsSizeUnasked(n, r.transition) {
			return
		}
		if _, o, _ = c.l.execute(n, r.transition); slices.Contains(codes(o.Reason), code) {
			return
		}
	}
	c.l.failf("rule 4: a %v is rejected with %s after transition %d; the model says %q",
		r.transition.Kind, code, before.sequence, cmp.Or(o.Reason, "accepted"))
}

// addsSizeUnasked reports whether an amend by client id would add size after a history, and does not say so.
func (l *Ledger) addsSizeUnasked(after *node, t command.Transition) bool {
	if t.Kind != command.Amend || t.Status == command.AddSize {
		return false
	}
	o, rests := l.modelAt(after).Resting(t.Account, t.ClientID)
	return rests && t.Size > o.Remaining
}

// removedAny reports whether a rollback up to an index has removed a transition, here or in a cluster that was lost.
func (c *Cluster) removedAny(index uint64) bool {
	steps := c.upTo(index)
	for i := 1; i < len(steps); i++ {
		if steps[i].tip.sequence < steps[i-1].tip.sequence {
			return true
		}
	}
	return c.before != nil && c.before.removedAny(math.MaxUint64)
}

// Finality checks how a wait for a head has ended, for a request with a receipt. The head is the sealed one,
// or a later one.
func (c *Cluster) Finality(r *Request, head pb.Head, got *pb.FinalityResponse) {
	defer c.l.lock()()
	at, f := c.at(got.GetPosition().GetIndex()), got.GetFinality()
	c.heads(at, got.GetHeads())
	var right bool
	switch f.GetOutcome() {
	case pb.FinalityOutcome_FINALITY_OUTCOME_REACHED:
		if right = r.accepted != nil && at.batch.end.contains(r.accepted); right {
			c.l.reached(r.accepted, head)
			c.l.reached(r.accepted, f.GetHead())
			in := at.batch.before(r.accepted.sequence).Number + 1
			right = cmp.Or(f.GetBatch(), in) == in && (r.cluster != c || r.receipt.GetBatch() == in)
		}
	case pb.FinalityOutcome_FINALITY_OUTCOME_REJECTED:
		right = r.accepted == nil
	case pb.FinalityOutcome_FINALITY_OUTCOME_REVERTED:
		right = r.accepted == nil || c.lost(r.accepted, r.receipt.GetIndex()) ||
			r.cluster != c && !at.tip.contains(r.accepted)
	default: // a recovery ends sessions, and a finalized submission is forgotten with its session
		right = r.cluster != c || r.accepted == nil || r.accepted.verified
	}
	if !right {
		c.l.failf("rule 1: a wait for %v says %v about %v", head, f, r.receipt)
	}
}

// GroupWaited checks that the head which a group has reached covers one of its requests.
func (l *Ledger) GroupWaited(r *Request, f *pb.Finality) {
	defer l.lock()()
	if r.accepted == nil || f.GetOutcome() != pb.FinalityOutcome_FINALITY_OUTCOME_REACHED {
		return
	}
	if l.reached(r.accepted, f.GetHead()); f.GetBatch() != 0 && f.GetBatch() < r.receipt.GetBatch() {
		l.failf("rule 1: the wait of a group says %v, and leaves out %v", f, r.receipt)
	}
}
