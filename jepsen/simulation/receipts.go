package simulation

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/jepsen/models"
	rpcclient "github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// At the end of a run, the clients' receipts are compared with the cluster's answers to a retry, and with the models.

// retryAll checks invariants 6 and 8: a retry gets the first receipt, or the answer that a rollback removed it.
func (s *simulation) retryAll(ctx context.Context) error {
	now, epoch := s.lineage.Load(), s.replicas[0].current().machine.Status().Lease.Epoch
	bySession := map[uint64][]record{}
	for _, r := range s.acked.records {
		if r.lineage == now && (r.key != "" || r.sequence != 0) && !now.grants.forgotten(r.session, epoch) {
			bySession[r.session] = append(bySession[r.session], r)
		}
	}
	for _, records := range bySession {
		for chunk := range slices.Chunk(records, 50) {
			var subs []submission
			for _, r := range chunk {
				subs = append(subs, r.submission)
			}
			receipts, err := (&client{sim: s, lineage: now}).receipts(ctx, subs)
			if err != nil {
				return err
			}
			for i, again := range receipts {
				if !chunk[i].repeatedBy(again) {
					return fmt.Errorf("invariants 6, 8: acknowledged %v, a retry says %v", chunk[i].receipt, again)
				}
			}
		}
	}
	return nil
}

// retryOldKeys repeats the keyed requests of lost clusters, as a client does whose answer was lost.
func (s *simulation) retryOldKeys(ctx context.Context) error {
	for _, r := range s.acked.records {
		if r.key == "" || r.lineage.next == nil || r.receipt.GetCode() != 0 || r.removed() {
			continue
		}
		t, err := wire.TransitionProto(&r.transition)
		if err != nil {
			return err
		}
		request := &pb.SubmitOnceRequest{Transition: t, Key: r.key, Lineage: r.lineage.id[:]}
		again, err := rpcclient.Ask(ctx, s.api, pb.NewSequencerServiceClient, pb.SequencerServiceClient.SubmitOnce,
			request)
		if again.GetReceipt().GetStatus() != duplicate && wire.ErrorDetails(err).Reason != wire.ReasonLineageChanged {
			return errors.Join(fmt.Errorf("invariant 8: after a recovery, a used key is answered with %v",
				again.GetReceipt()), err)
		}
	}
	return nil
}

// repeatedBy reports whether a receipt is the right answer to a retry. The receipt of a rejection names no batch, so any
// later rollback may have removed it.
func (r record) repeatedBy(again *pb.Receipt) bool {
	if again.GetStatus() == reverted {
		return r.removed() ||
			r.receipt.GetCode() != 0 && rolledBack(r.lineage.rollbacks, r.receipt.GetIndex(), math.MaxUint64)
	}
	first := proto.CloneOf(r.receipt)
	first.Status = duplicate
	return !r.removed() && proto.Equal(first, again)
}

// againstModel checks invariants 7 and 8. The model replays the accepted transitions in their order and must trade the
// same. No number of an accepted transition may be missing or given twice. L1 pays the withdrawal that a receipt names,
// and holds the sum of the balances.
func (s *simulation) againstModel() error {
	var accepted []record
	for _, r := range s.acked.records {
		if r.receipt.GetCode() == 0 && !r.removed() {
			accepted = append(accepted, r)
		}
	}
	h := s.history()
	for _, a := range h.entries { // no client sent them
		r := record{submission: submission{transition: a.Transition}, receipt: &pb.Receipt{AcceptedSequence: a.sequence}}
		accepted = append(accepted, r)
	}
	accepted = append(accepted, s.unanswered(h.transitions, accepted)...)
	slices.SortFunc(accepted, func(a, b record) int {
		return cmp.Compare(a.receipt.GetAcceptedSequence(), b.receipt.GetAcceptedSequence())
	})
	funds := &statedFunds{}
	x, ledger := models.NewFundedExchange(funds), models.NewLedger()
	for _, r := range accepted {
		t := r.transition
		if err := h.promised(&t, r.receipt.GetOrderId()); err != nil {
			return err
		}
		if t.Kind == command.InboxExit {
			if err := s.modelExit(x, ledger, &t); err != nil {
				return err
			}
		}
		ledger.Accept(&t)
		got := r.receipt
		funds.receipt = got
		o := x.Apply(&t)
		if !o.Accepted() || x.Sequence() != got.GetAcceptedSequence() {
			return fmt.Errorf("invariant 8: transition %d (%v) is number %d of the model: %q",
				got.GetAcceptedSequence(), t.Kind, x.Sequence(), o.Reason)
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
	held := s.l1.held(s.l1.address)
	for i, t := range s.setup { // L1 is funded for every import, also for one that an early recovery has lost
		if t.Kind == command.ImportBalance && (i >= len(h.transitions) || h.transitions[i].Kind != command.ImportBalance) {
			held[t.Asset] -= t.Amount
		}
	}
	for _, r := range s.replicas {
		if err := balances(r.current().machine, ledger, x, held); err != nil {
			return fmt.Errorf("%s: %w", r.id, err)
		}
	}
	return nil
}

// unanswered returns records for the transitions whose clients had no answer when the cluster was lost, and that the
// recovery kept. Their receipts come from a replay of the history.
func (s *simulation) unanswered(history []command.Transition, answered []record) (found []record) {
	known := map[uint64]bool{}
	for _, r := range answered {
		known[r.receipt.GetAcceptedSequence()] = true
	}
	for _, r := range answered { // the receipt of a cancel-all has only the number of its last cancel
		n := r.receipt.GetAcceptedSequence() - 1
		for ; r.transition.Kind == command.CancelAll && n > 0 && n < uint64(len(history)) && !known[n] &&
			history[n-1].Kind == command.Cancel; n-- {
			known[n] = true
		}
	}
	var recovered uint64
	for l := s.first; l != nil; l = l.next {
		recovered = max(recovered, l.kept)
	}
	open := s.acked.abandoned
	s.must(s.program.ReplayEach(state.NewNative(s.seed), history, func(n int, r *state.Receipt) {
		t := history[n]
		if known[r.Sequence] || r.Sequence > recovered {
			return
		}
		i := slices.IndexFunc(open, func(x submission) bool { return mayBecome(x.transition, t, history) })
		end := n + slices.IndexFunc(history[n:], func(x command.Transition) bool { return x.Kind != command.Cancel })
		if ofExit := end > n && history[end].Kind == command.InboxExit; i >= 0 && !ofExit {
			found = append(found, record{submission: open[i], receipt: wire.ReceiptProto(r, 0, 0)})
			open = slices.Delete(open, i, i+1)
		}
	}))
	return found
}

// mayBecome reports whether a client's transition may be the history's t, which names an order only by its id. An
// order's id is the number of the transition that placed it, or of the amend that replaced an earlier order by it.
func mayBecome(sent, t command.Transition, history []command.Transition) bool {
	for id := t.Order; id != 0 && id <= uint64(len(history)); id = history[id-1].Order {
		if origin := history[id-1]; origin.Kind == command.Place {
			t.Account, t.ClientID = origin.Account, origin.ClientID
		} else if origin.Kind != command.Amend {
			break
		}
	}
	fits := func(a, b uint64) bool { return a == b || a == 0 || b == 0 } // either may leave a field out
	return sent.Kind == t.Kind && fits(sent.Account, t.Account) && fits(sent.ClientID, t.ClientID) &&
		fits(sent.Order, t.Order) && fits(sent.Amount, t.Amount) && fits(sent.Price, t.Price) && fits(sent.Size, t.Size)
}

// bookFills compares an order's receipt with the model's outcome, and books its fills.
func bookFills(ledger *models.Ledger, o models.Outcome, got *pb.Receipt) error {
	if o.Order != got.GetOrderId() || o.Filled != got.GetFilled() || o.Remaining != got.GetRemaining() ||
		len(o.Fills) != len(got.GetFills()) {
		return fmt.Errorf("invariant 7: transition %d: receipt %+v, model %+v", got.GetAcceptedSequence(), got, o)
	}
	for i, f := range o.Fills {
		g := got.GetFills()[i]
		if f.Maker != g.GetMakerOrderId() || f.Taker != g.GetTakerOrderId() || f.Price != g.GetPrice() ||
			f.Size != g.GetSize() {
			return fmt.Errorf("invariant 7: transition %d, fill %d: receipt %+v, model %+v",
				got.GetAcceptedSequence(), i, g, f)
		}
		side := command.Bid
		if g.GetTakerSide() == wire.SideProto(command.Ask) {
			side = command.Ask
		}
		ledger.Trade(models.Trade{
			Market: g.GetMarket(), Maker: g.GetMakerAccount(), Taker: g.GetTakerAccount(), TakerSide: side,
			Size: g.GetSize(), Quote: g.GetQuote(), MakerFee: g.GetMakerFee(), TakerFee: g.GetTakerFee(),
		})
	}
	return nil
}

// statedFunds is models.Funds by an order's receipt. An account can pay for every accepted order, but after an exit a
// market bid may use up its balance. The model then stops at the size that the receipt states; the ledger shows an
// overdraft.
type statedFunds struct{ receipt *pb.Receipt }

func (f *statedFunds) Budget(uint32, uint64) models.Budget {
	if f.receipt.GetDropCause() != pb.Cause_CAUSE_INSUFFICIENT_BALANCE {
		return nil
	}
	left := f.receipt.GetFilled()
	return func(_, size uint64) uint64 {
		size = min(size, left)
		left -= size
		return size
	}
}

func (*statedFunds) Admit(uint32, *models.Order, models.Order) bool    { return true }
func (*statedFunds) Traded(uint32, models.Order, models.Order, uint64) {}
func (*statedFunds) Resized(uint32, models.Order, uint64)              {}
