package cursor

import (
	"errors"
	"testing"
)

// Anchors pile up while L1 finalizes nothing. At the limit the cursor refuses the next one: a longer list cannot be encoded,
// and would stop every replica at the same log entry.
func TestAnchorsThatWaitForFinalityAreBounded(t *testing.T) {
	c, at := New(), Context{}
	if err := c.Genesis([16]byte{1}, at); err != nil {
		t.Fatal(err)
	}
	if _, err := c.NewEpoch(0, 1, Hash{1}, at); err != nil {
		t.Fatal(err)
	}
	c.Seal(Batch{Number: 1, HeaderHash: Hash{1}, Root: Hash{2}})
	for _, ev := range []Event{
		Executed{Batch: 1, Sealed: Hash{1}, Root: Hash{2}, HeaderHash: Hash{1}}, Published{Batch: 1, Sealed: Hash{1}, Ref: Ref{Provider: 1}},
	} {
		if err := c.Apply(ev, at); err != nil {
			t.Fatal(err)
		}
	}
	const next = maxAnchors + 1
	for n := range uint64(maxAnchors) { // cancelled, in blocks that are not final
		c.anchors = append(c.anchors, &Anchor{
			Kind: Commit, First: 1, Last: 1, Nonce: n, Status: StatusFailed, TxHash: Hash{3}, Block: BlockRef{Number: 1},
			Attempts: []Attempt{{TxHash: Hash{3}, RawTx: []byte{1}, Cancel: true}},
		})
	}
	c.setNextNonce(Commit, Account{}, next)
	intent := Intent{Epoch: 1, Kind: Commit, First: 1, Last: 1, HeaderHashes: []Hash{{1}}, Nonce: next, TxHash: Hash{4}, RawTx: []byte{1}}
	filler := Filler{Kind: Commit, Nonce: next - 1, TxHash: Hash{5}, RawTx: []byte{1}}
	for _, ev := range []Event{intent, filler} {
		if err := c.Apply(ev, at); !errors.Is(err, ErrTooManyAnchors) {
			t.Errorf("%s: %v", Name(ev), err)
		}
	}
	if err := c.NonceFree(intent); !errors.Is(err, ErrTooManyAnchors) { // a caller that asks first avoids the refusal
		t.Errorf("asked before: %v", err)
	}
	if _, err := Decode(c.Append(nil)); err != nil {
		t.Fatal(err)
	}
	c.follow.Finalized.Number = 1
	c.advance()
	if err := c.Apply(intent, at); err != nil {
		t.Errorf("after their finality: %v", err)
	}
}
