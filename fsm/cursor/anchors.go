package cursor

import (
	"cmp"
	"fmt"
	"slices"
)

// anchorSet has the anchors whose block is not final, and the next nonce of each account. No nonce carries two live contents.
type anchorSet struct {
	anchors []*Anchor // sorted by kind, account, nonce
	nonces  []NonceMark
}

// Account is an L1 address of a submitter.
type Account = [20]byte

// Kind is the purpose of an anchor on L1.
type Kind uint8

// Kinds of anchors.
const (
	Commit Kind = 1
	Verify Kind = 2
)

// Status is the state of an anchor.
type Status uint8

// Statuses of an anchor.
const (
	StatusPending  Status = 1 + iota // signed, perhaps sent, not seen in a block
	StatusIncluded                   // in a block
	StatusAtDepth                    // in a block that is deep enough
	StatusFailed                     // the nonce was consumed without effect
)

// ReasonCancelled is the reason of an anchor whose nonce a cancellation or a filler consumed.
const ReasonCancelled = "cancelled"

// Attempt is one signed transaction at an anchor's nonce.
type Attempt struct {
	TxHash Hash
	RawTx  []byte
	Cancel bool // only consumes the nonce
	Stale  bool // carries content that a rollback removed
}

// Anchor is one in-flight L1 transaction. Records are immutable.
type Anchor struct {
	Epoch        uint64
	Kind         Kind
	First, Last  uint64 // both 0 for a filler, which carries no batches
	HeaderHashes []Hash
	Account      Account
	Nonce        uint64
	Attempts     []Attempt // oldest first; any of them may land
	Status       Status
	Stale        bool     // its content was rolled back, but its nonce is still open
	TxHash       Hash     // the attempt that landed; zero if another transaction consumed the nonce
	Block        BlockRef // the block of the attempt that landed, or the block by which the nonce was consumed
	Reason       string   // the reason of a failure
	IntentMs     int64

	sum Hash // hash of the stored record (withHash)
}

// attempt returns the attempt with this hash.
func (a *Anchor) attempt(tx Hash) (Attempt, bool) {
	for _, at := range a.Attempts {
		if at.TxHash == tx {
			return at, true
		}
	}
	return Attempt{}, false
}

// filler reports whether the anchor carries no batches.
func (a *Anchor) filler() bool {
	return a.Last == 0 && !slices.ContainsFunc(a.Attempts, func(at Attempt) bool { return !at.Cancel })
}

// lost reports whether, as far as is known, another transaction than the attempts consumed the nonce.
func (a *Anchor) lost() bool { return a.Status == StatusFailed && a.TxHash == Hash{} }

// landed reports whether the nonce is consumed.
func (a *Anchor) landed() bool { return a.Status != StatusPending }

// live reports whether the anchor's own content is on its way to L1, or is on L1.
func (a *Anchor) live() bool {
	if a.Stale || a.Status == StatusFailed {
		return false
	}
	if !a.landed() {
		last := a.Attempts[len(a.Attempts)-1]
		return !last.Cancel
	}
	at, _ := a.attempt(a.TxHash)
	return !at.Stale && !at.Cancel
}

// outdated reports whether rolled-back content may land, or has landed.
func (a *Anchor) outdated() bool {
	if a.Stale {
		return true
	}
	at, ok := a.attempt(a.TxHash)
	return a.landed() && ok && at.Stale
}

// NonceMark is the lowest nonce that an account has not used for a kind.
type NonceMark struct {
	Kind    Kind
	Account Account
	Next    uint64
}

// InFlight returns the anchors whose block is not finalized on L1, sorted by
// kind, account and nonce.
func (s *anchorSet) InFlight() []Anchor {
	out := make([]Anchor, len(s.anchors))
	for i, a := range s.anchors {
		out[i] = *a
	}
	return out
}

// Anchors returns the anchors in flight of one kind, sorted by account and nonce. The caller must not change them. They
// are not copied, because there are tens of thousands if L1 finalizes nothing for long.
func (s *anchorSet) Anchors(kind Kind) []*Anchor {
	from, _ := s.anchorIndex(kind, Account{}, 0)
	to, _ := s.anchorIndex(kind+1, Account{}, 0)
	return s.anchors[from:to:to]
}

// NextNonce returns the lowest nonce that no intent of this account has used.
func (s *anchorSet) NextNonce(kind Kind, account Account) (next uint64, known bool) {
	for _, m := range s.nonces {
		if m.Kind == kind && m.Account == account {
			return m.Next, true
		}
	}
	return 0, false
}

// NonceFree returns an error if an intent may not use its nonce yet. New content takes the nonces of rolled-back content,
// lowest first, and no nonce carries two live contents. If rolled-back content consumed a nonce, its batches wait until that
// nonce is final. Otherwise a reorganization could bring the old content to L1. The wait can take as long as L1's finality, so
// ask before you propose an intent.
func (s *anchorSet) NonceFree(e Intent) error {
	if e.Nonce == ^uint64(0) {
		return ErrMalformed
	}
	if a, ok := s.Outdated(e.Kind); ok {
		if a.landed() {
			return fmt.Errorf("nonce %d is consumed but not final: %w", a.Nonce, ErrNonceOpen)
		}
		if a.Account != e.Account || a.Nonce != e.Nonce {
			return fmt.Errorf("nonce %d is open: %w", a.Nonce, ErrNonceOpen)
		}
		return nil
	}
	if next, known := s.NextNonce(e.Kind, e.Account); known && e.Nonce < next {
		return fmt.Errorf("nonce %d, next is %d: %w", e.Nonce, next, ErrNonceUsed)
	}
	if len(s.anchors) >= maxAnchors { // a snapshot cannot hold more
		return ErrTooManyAnchors
	}
	return nil
}

// Outdated returns the lowest anchor of a kind whose rolled-back content may land, or has landed and is not final. While the
// anchor is pending, the next intent takes its nonce. After the nonce is consumed, there is no next intent until that is
// final.
func (s *anchorSet) Outdated(kind Kind) (Anchor, bool) {
	for _, a := range s.anchors {
		if a.Kind == kind && a.outdated() {
			return *a, true
		}
	}
	return Anchor{}, false
}

func (s *anchorSet) anchor(kind Kind, account Account, nonce uint64) (int, *Anchor, error) {
	i, ok := s.anchorIndex(kind, account, nonce)
	if !ok {
		return 0, nil, ErrUnknownAnchor
	}
	return i, s.anchors[i], nil
}

func (s *anchorSet) anchorIndex(kind Kind, account Account, nonce uint64) (int, bool) {
	return slices.BinarySearchFunc(s.anchors, nonce, func(a *Anchor, nonce uint64) int {
		return compareAnchor(a, kind, account, nonce)
	})
}

func (s *anchorSet) editAnchor(i int, edit func(*Anchor)) {
	a := *s.anchors[i]
	edit(&a)
	s.anchors[i] = withHash(&a)
}

func (s *anchorSet) setNextNonce(kind Kind, account Account, next uint64) {
	i, ok := slices.BinarySearchFunc(s.nonces, next, func(m NonceMark, _ uint64) int {
		return compareAnchor(&Anchor{Kind: m.Kind, Account: m.Account}, kind, account, 0)
	})
	if ok {
		s.nonces[i].Next = next
		return
	}
	s.nonces = slices.Insert(s.nonces, i, NonceMark{Kind: kind, Account: account, Next: next})
}

func compareAnchor(a *Anchor, kind Kind, account Account, nonce uint64) int {
	return cmp.Or(cmp.Compare(a.Kind, kind), slices.Compare(a.Account[:], account[:]), cmp.Compare(a.Nonce, nonce))
}

// AnchorBytes returns the size of the anchors' signed transactions, which are kept until their blocks are final.
func (s *anchorSet) AnchorBytes() (bytes uint64) {
	for _, a := range s.anchors {
		for i := range a.Attempts {
			bytes += uint64(len(a.Attempts[i].RawTx))
		}
	}
	return bytes
}
