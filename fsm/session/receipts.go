package session

import "github.com/holdfast-rollup/holdfast/fsm/command"

// Only a retry reads a stored receipt, but digests and snapshots need the encoding of each. So a session stores its
// receipts encoded. That takes less than half the memory, and the garbage collector does not scan it.

// longReceipt is the weight from which a receipt stays decoded after a retry. One entry can repeat a submission
// thousands of times, so the answers must share long lists.
const longReceipt = 16

// receiptList has a session's unacknowledged receipts, oldest first.
type receiptList struct {
	slots   queue[receiptSlot]
	encoded queue[byte]
	dropped uint64 // bytes that have left encoded

	// retried has the long receipts that were retried, by sequence number. It is for lookups only. No capture reads it,
	// so a clone takes it over.
	retried map[uint64]storedReceipt
}

// receiptSlot locates a receipt in its list.
type receiptSlot struct {
	end      uint64 // of its encoding, with the dropped bytes counted
	weight   int32
	reverted bool // its encoding is void
	hashed   bool
	hash     [32]byte
}

// receiptMemory is the working memory for all lists of a table.
type receiptMemory struct {
	slots   spareArrays[receiptSlot]
	encoded spareArrays[byte]
	scratch command.Writer
}

// The spare arrays hold about the receipts of four entries of the default size.
const (
	maxSpareSlots = 1 << 15
	maxSpareBytes = 1 << 21
)

// encode returns a receipt's encoding, which is valid until the next call.
func (m *receiptMemory) encode(x *storedReceipt) []byte {
	m.scratch.Buf = appendReceipt(m.scratch.Buf[:0], x)
	return m.scratch.Buf
}

func (l *receiptList) len() int { return len(l.slots.items) }

func (l *receiptList) clone() receiptList {
	return receiptList{slots: l.slots.clone(), encoded: l.encoded.clone(), dropped: l.dropped, retried: l.retried}
}

// encoding returns the encoding of receipt i. The caller must not change it.
func (l *receiptList) encoding(i int) []byte {
	slot, from := &l.slots.items[i], l.dropped
	if slot.reverted {
		return appendReceipt(nil, &storedReceipt{Status: Reverted})
	}
	if i > 0 {
		from = l.slots.items[i-1].end
	}
	return l.encoded.items[from-l.dropped : slot.end-l.dropped]
}

// base returns the sequence number of the first stored receipt.
func (r *record) base() uint64 { return r.next - uint64(r.receipts.len()) }

// receipt returns the stored receipt of a sequence number.
func (r *record) receipt(sequence uint64) storedReceipt {
	x := readReceipt(command.NewReader(r.receipts.encoding(int(sequence - r.base()))))
	x.Session, x.Sequence = r.id, sequence
	return x
}

// retry is receipt for the writer.
func (r *record) retry(sequence uint64) storedReceipt {
	l := &r.receipts
	x, ok := l.retried[sequence]
	if ok {
		return x
	}
	if x = r.receipt(sequence); x.weight() >= longReceipt {
		if l.retried == nil {
			l.retried = map[uint64]storedReceipt{}
		}
		l.retried[sequence] = x
	}
	return x
}

// forgetRetry frees a receipt's decoded form, if it has one.
func (l *receiptList) forgetRetry(sequence uint64) {
	if delete(l.retried, sequence); len(l.retried) == 0 {
		l.retried = nil
	}
}

// keepReceipt stores a session's newest receipt.
func (t *Table) keepReceipt(r *record, x *storedReceipt) {
	l := &r.receipts
	l.encoded.push(&t.memory.encoded, t.memory.encode(x)...)
	l.slots.push(&t.memory.slots, receiptSlot{end: l.dropped + uint64(len(l.encoded.items)), weight: int32(x.weight())})
	t.addHeld(r, x.weight())
}

// dropReceipts removes a session's n oldest receipts, one at least.
func (t *Table) dropReceipts(r *record, n int) {
	l := &r.receipts
	for i := range n {
		weight := int(l.slots.items[i].weight)
		t.addHeld(r, -weight)
		if weight >= longReceipt {
			l.forgetRetry(r.base() + uint64(i))
		}
	}
	end := l.slots.items[n-1].end
	l.slots.drop(&t.memory.slots, n)
	l.encoded.drop(&t.memory.encoded, int(end-l.dropped))
	l.dropped = end
}

// revertReceipt replaces a stored receipt by one that has only the status Reverted.
func (t *Table) revertReceipt(r *record, sequence uint64) {
	slot := &r.receipts.slots.items[sequence-r.base()]
	t.addHeld(r, 1-int(slot.weight))
	*slot = receiptSlot{end: slot.end, weight: 1, reverted: true}
	r.receipts.forgetRetry(sequence)
}
