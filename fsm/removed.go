package fsm

import (
	"fmt"

	"github.com/holdfast-rollup/holdfast/fsm/annex"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/session"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

// A payload says what was submitted, but not whom it affected. So from the minimum version Redo on, a rollback executes
// the removed batches once more, on the state that it has gone back to, and keeps their receipts. Reports and the redo
// (redo.go) need nothing else, even after a deeper rollback has removed that state too.

// MaxRemovedBytes bounds the receipts that are kept for all rollbacks together. One takes about 40 bytes. The batches
// beyond it have none.
const MaxRemovedBytes = 256 << 20

// Removed is a transition that a rollback has removed.
type Removed struct {
	Sequence uint64
	TimeMs   int64 // of its acceptance; 0 if unknown
	// Transition is normalized, but has every client id, and a cancel or an amend has its order's account.
	Transition command.Transition
	Receipt    *state.Receipt // nil if unknown
	KeptFees   bool           // it updated a market, and left its fees as they were
}

// HasReceipts reports whether the receipts of all the batch's transitions are known.
func (b *RevertedBatch) HasReceipts() bool { return b.receipts != nil || b.Transitions == 0 }

// Each calls fn for the removed transitions in order, until it fails. fn must not keep its argument.
func (b *RevertedBatch) Each(fn func(*Removed) error) error {
	ts, err := b.Decode()
	in := command.NewReader(b.receipts)
	var x Removed
	var receipt state.Receipt
	for i := 0; i < len(ts) && err == nil; i++ {
		if x = (Removed{Sequence: b.FirstSequence + uint64(i), Transition: ts[i]}); b.receipts != nil {
			if id := in.Uvarint(); id != 0 {
				x.Transition.ClientID = id
			}
			receipt, x.TimeMs = session.ReadAccepted(in)
			x.Receipt, x.KeptFees = &receipt, ts[i].Kind == command.UpdateMarket && in.Bool()
		}
		if err = in.Err(); err != nil {
			return fmt.Errorf("decode the receipts of reverted batch %d: %w", b.Number, err)
		}
		err = fn(&x)
	}
	return err
}

// removal is a batch that a rollback removes, with what only the execution of its payload needs.
type removal struct {
	*RevertedBatch
	rules state.Rules
	annex []byte
}

// recordReceipts executes batches on the state before the first of them, and gives them their receipts. It stops at a
// batch without a payload, or whose receipts would exceed a number of bytes.
func recordReceipts(store *state.Native, batches []removal, budget int) error {
	for _, b := range batches {
		if b.Payload == nil {
			return nil
		}
		ts, err := decodeReverted(b.RevertedBatch)
		if err != nil {
			return err
		}
		var w command.Writer
		var notes annex.Reader
		markets := marketsUpdatedBy(store, ts)
		err = b.rules.ReplayEach(store, ts, func(i int, receipt *state.Receipt) {
			detail, _ := notes.At(b.annex, i, nil) // a malformed annex knows nothing
			detail.Restore(receipt)
			w.Uvarint(detail.ClientID)
			w.Buf = session.AppendAccepted(w.Buf, receipt, detail.TimeMs)
			if t := &ts[i]; t.Kind == command.UpdateMarket {
				w.Bool(markets[t.Market].MakerFee == t.MakerFee && markets[t.Market].TakerFee == t.TakerFee)
			}
			if t := &ts[i]; t.Kind == command.UpdateMarket || t.Kind == command.CreateMarket {
				markets[t.Market], _ = store.Market(t.Market)
			}
		})
		if err != nil {
			return fmt.Errorf("execute removed batch %d: %w", b.Number, err)
		}
		if budget -= len(w.Buf); budget < 0 {
			return nil
		}
		b.receipts = w.Buf
	}
	return nil
}

// marketsUpdatedBy returns the markets that some transitions update, as they are before those. The map is for lookups.
func marketsUpdatedBy(store *state.Native, ts []command.Transition) map[uint32]state.Market {
	markets := map[uint32]state.Market{}
	for i := range ts {
		if t := &ts[i]; t.Kind == command.UpdateMarket {
			markets[t.Market], _ = store.Market(t.Market)
		}
	}
	return markets
}

// receiptBudget returns how many bytes of receipts a rollback may add.
func (r *replica) receiptBudget() int {
	budget := MaxRemovedBytes
	for _, b := range r.reverted {
		budget -= len(b.receipts)
	}
	return budget
}
