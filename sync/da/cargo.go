package da

// Invariants of this file: one transaction carries the whole of an envelope; the same envelopes, in the same order, give the same
// bytes on every replica.

import (
	"fmt"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// Cargo is the data that one commit transaction carries for its batches, beside the contract's call.
type Cargo struct {
	// Refs has one reference for each batch that fitted, in order.
	Refs []cursor.Ref
	// Blobs that the transaction carries, in order, and their versioned hashes; none unless the provider is blob.
	Blobs  []Blob
	Hashes [][32]byte
	// Tail is appended to the contract's call data, which ignores it; empty unless the provider is calldata.
	Tail []byte
}

// BlobHasher returns a blob's versioned hash (EIP-4844): the SHA-256 of its KZG commitment, with the version in place of the first
// byte. It is a function of the blob alone and may be called concurrently.
type BlobHasher func(*Blob) ([32]byte, error)

// LoadBlobs lays the envelopes of consecutive batches over at most maxBlobs blobs: as many whole envelopes, from the
// first, as fit. The error is ErrTooLarge if even the first does not fit.
func LoadBlobs(envelopes []Envelope, maxBlobs int, hash BlobHasher) (Cargo, error) {
	if maxBlobs < 1 || maxBlobs > MaxBlobs {
		return Cargo{}, fmt.Errorf("da: %d blobs in one transaction, 1 to %d are possible", maxBlobs, MaxBlobs)
	}
	data, taken, err := concatenate(envelopes, maxBlobs*BlobCapacity)
	if err != nil {
		return Cargo{}, err
	}
	c := Cargo{Blobs: FillBlobs(data)}
	for i := range c.Blobs {
		h, err := hash(&c.Blobs[i])
		if err != nil {
			return Cargo{}, fmt.Errorf("da: hash blob %d: %w", i, err)
		}
		c.Hashes = append(c.Hashes, h)
	}
	start := 0
	for _, e := range envelopes[:taken] {
		size := EnvelopeHeaderSize + len(e.Data)
		span := blobSpan(start, size)
		c.Refs = append(c.Refs, blobRef(e, span, c.Hashes[span.First:span.First+span.Count]))
		start += size
	}
	return c, nil
}

// MaxTransaction is how many bytes a transaction may have without its blobs: nodes refuse longer ones.
const MaxTransaction = 128 << 10

// Bytes of a commit transaction that do not depend on the DA provider.
const (
	callBytes    = 1 << 10 // of the transaction and the contract's call without batches
	callPerBatch = 640     // a header and its reference
)

// fitting returns how many of n consecutive batches fit into the call data of one transaction, at least one. Batch i takes more(i)
// bytes in addition to its header and reference.
func fitting(n int, more func(i int) int) int {
	total := callBytes
	for i := range n {
		if total += callPerBatch + more(i); i > 0 && total > MaxTransaction {
			return i
		}
	}
	return n
}

// LoadCalldata puts the envelopes of consecutive batches one behind the other, in at most maxBytes bytes. It takes as many whole
// envelopes, from the first, as fit there, and together with their headers into a transaction. The error is ErrTooLarge if even
// the first does not fit.
func LoadCalldata(envelopes []Envelope, maxBytes int) (Cargo, error) {
	envelopes = envelopes[:fitting(len(envelopes), func(i int) int { return EnvelopeHeaderSize + len(envelopes[i].Data) })]
	tail, taken, err := concatenate(envelopes, maxBytes)
	if err != nil {
		return Cargo{}, err
	}
	c := Cargo{Tail: tail}
	start := 0
	for _, e := range envelopes[:taken] {
		size := EnvelopeHeaderSize + len(e.Data)
		c.Refs = append(c.Refs, calldataRef(e, tail[start:start+size], len(tail)-start))
		start += size
	}
	return c, nil
}

// concatenate encodes as many envelopes, from the first, as fit into limit bytes.
func concatenate(envelopes []Envelope, limit int) (data []byte, taken int, err error) {
	total := 0
	for _, e := range envelopes {
		size := EnvelopeHeaderSize + len(e.Data)
		if total+size > limit {
			break
		}
		total += size
		taken++
	}
	if taken == 0 && len(envelopes) > 0 {
		return nil, 0, fmt.Errorf("%w: envelope of %d bytes, one transaction carries %d",
			ErrTooLarge, EnvelopeHeaderSize+len(envelopes[0].Data), limit)
	}
	data = make([]byte, 0, total)
	for _, e := range envelopes[:taken] {
		data = e.Append(data)
	}
	return data, taken, nil
}
