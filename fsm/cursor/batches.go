package cursor

import "slices"

// batchList has the records of the newest finalized batch and of all later ones. Their numbers are consecutive.
type batchList struct{ batches []*Batch }

// Batch is the cursor's record of one batch. Records are immutable.
type Batch struct {
	Number                      uint64
	HeaderHash, Root            Hash
	FirstSequence, LastSequence uint64
	SealedMs                    int64
	InboxTo                     uint64      // entries of the L1 queue that were consumed up to its end
	Execution                   *Execution  // nil until the zkVM computed the same root
	Mismatches                  []Execution // results that differ
	Refs                        []Ref
	Proof                       *Proof     // of the range that ends here; nil until one was verified
	Commit, Verify              *Inclusion // nil until included
	Reports                     []Report   // sorted by node

	sum Hash // hash of the stored record (withHash)
}

// Execution is the zkVM layer's result for a batch.
type Execution struct {
	Root, HeaderHash, JournalHash Hash
	Node                          string
	Detail                        string // its difference from the sealed batch; empty if there is none
}

// Ref names the place where one DA provider holds a batch's envelope.
type Ref struct {
	Provider   uint8
	Codec      uint8 // codec of the envelope (sync/da)
	Commitment Hash  // content commitment, against which every fetch is checked
	Bytes      uint32
	Extra      []byte // provider-specific, for example blob versioned hashes
}

// Inclusion is the place of a batch's anchor on L1.
type Inclusion struct {
	Account Account
	Nonce   uint64
	TxHash  Hash
	Block   BlockRef
	AtDepth bool
}

// Report is a replica's report about a batch.
type Report struct {
	Node         string
	Root, Digest Hash
}

// inclusion returns the field that holds the inclusion of a kind.
func (b *Batch) inclusion(kind Kind) **Inclusion {
	if kind == Commit {
		return &b.Commit
	}
	return &b.Verify
}

// Batch returns the record of batch n. Records exist for the newest finalized batch and for all later ones.
func (l *batchList) Batch(n uint64) (Batch, bool) {
	if i, ok := l.batchIndex(n); ok {
		return *l.batches[i], true
	}
	return Batch{}, false
}

// OldestAbove returns the oldest record of a batch that a head has not reached. That is the head's next batch, unless
// the head is behind the finalized one, as the attested head may be.
func (l *batchList) OldestAbove(head uint64) (Batch, bool) {
	if len(l.batches) == 0 {
		return Batch{}, false
	}
	return l.Batch(max(head+1, l.batches[0].Number))
}

// Full reports whether the cursor has no room for another batch, because too many wait for finality. A further one could
// not be encoded: it would end every replica, and again after each restart. waiting is the number of batches that were cut
// and are not sealed, which take places too.
func (l *batchList) Full(waiting int) bool { return len(l.batches)+waiting >= maxBatches }

// ConsumedWithin returns the newest batch that consumed no entry of the L1 queue at or above index to.
func (l *batchList) ConsumedWithin(to uint64) uint64 {
	for _, b := range slices.Backward(l.batches) {
		if b.InboxTo <= to {
			return b.Number
		}
	}
	return 0
}

func (l *batchList) batchIndex(n uint64) (int, bool) {
	if len(l.batches) == 0 || n < l.batches[0].Number || n > l.batches[len(l.batches)-1].Number {
		return 0, false
	}
	return int(n - l.batches[0].Number), true
}

func (l *batchList) record(n uint64) *Batch {
	if i, ok := l.batchIndex(n); ok {
		return l.batches[i]
	}
	return nil
}

// editBatch replaces an existing record by a changed copy.
func (l *batchList) editBatch(n uint64, edit func(*Batch)) {
	i, _ := l.batchIndex(n)
	b := *l.batches[i]
	edit(&b)
	l.batches[i] = withHash(&b)
}

// landedBy reports whether the cursor has tx as the transaction that brought batches of this history to L1.
func (l *batchList) landedBy(kind Kind, tx Hash) bool {
	return slices.ContainsFunc(l.batches, func(b *Batch) bool {
		in := *b.inclusion(kind)
		return in != nil && in.TxHash == tx
	})
}

// setInclusion gives every batch of an anchor the same inclusion.
func (l *batchList) setInclusion(a *Anchor, in *Inclusion) {
	for n := a.First; n <= a.Last; n++ {
		if l.record(n) != nil {
			l.editBatch(n, func(b *Batch) { *b.inclusion(a.Kind) = in })
		}
	}
}

// markKeptAtDepth marks as deep the batches of a partly reverted anchor that stay. The block that shows the revert is later
// than theirs, and is at depth.
func (l *batchList) markKeptAtDepth(a *Anchor, to uint64) {
	for n := a.First; n <= min(a.Last, to); n++ {
		b := l.record(n)
		if b == nil {
			continue
		}
		if in := *b.inclusion(a.Kind); in != nil && !in.AtDepth {
			deep := *in
			deep.AtDepth = true
			l.editBatch(n, func(b *Batch) { *b.inclusion(a.Kind) = &deep })
		}
	}
}

// dropInclusions removes those inclusions of an existing record that are gone, whichever anchor they came from.
func (l *batchList) dropInclusions(n uint64, gone func(*Inclusion) bool) {
	for _, kind := range []Kind{Commit, Verify} {
		if gone(*l.record(n).inclusion(kind)) {
			l.editBatch(n, func(b *Batch) { *b.inclusion(kind) = nil })
		}
	}
}
