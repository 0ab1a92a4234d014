package cursor

import (
	"fmt"
	"math"
	"slices"
)

// The life of an anchor: the leader records each signed transaction before it sends it, and then what L1 did with it.

// Intent announces one anchor before it is sent.
type Intent struct {
	Epoch        uint64
	Kind         Kind
	First, Last  uint64 // batches, inclusive
	HeaderHashes []Hash // one per batch
	Account      Account
	Nonce        uint64
	TxHash       Hash
	RawTx        []byte // signed, without blob sidecars (rebuilt from payloads)
}

func (e *Intent) fields(c *codec) {
	c.uint(&e.Epoch)
	enum(c, &e.Kind, Verify)
	c.uint(&e.First)
	c.uint(&e.Last)
	list(c, &e.HeaderHashes, MaxRange, 32, (*codec).hash)
	c.fixed(e.Account[:])
	c.uint(&e.Nonce)
	c.hash(&e.TxHash)
	c.bytes(&e.RawTx, MaxRawTx)
}

func (e Intent) apply(c *Cursor, at Context) error {
	if e.Kind != Commit && e.Kind != Verify || e.First == 0 || e.First > e.Last ||
		e.Last-e.First >= MaxRange || uint64(len(e.HeaderHashes)) != e.Last-e.First+1 || len(e.RawTx) == 0 {
		return ErrMalformed
	}
	i, known := c.anchorIndex(e.Kind, e.Account, e.Nonce)
	if known {
		a := c.anchors[i]
		if _, ok := a.attempt(e.TxHash); ok && a.First == e.First && a.Last == e.Last && slices.Equal(a.HeaderHashes, e.HeaderHashes) {
			return errRepeat
		}
	}
	if err := c.anchorable(e); err != nil {
		return err
	}
	if err := c.NonceFree(e); err != nil {
		return err
	}
	attempts := []Attempt{{TxHash: e.TxHash, RawTx: e.RawTx}}
	if known { // a rolled-back anchor gives its nonce to new content
		attempts = append(slices.Clip(c.anchors[i].Attempts), attempts[0])
	}
	if len(attempts) > maxAttempts {
		return fmt.Errorf("more than %d attempts: %w", maxAttempts, ErrMalformed)
	}
	a := withHash(&Anchor{
		Epoch: e.Epoch, Kind: e.Kind, First: e.First, Last: e.Last, HeaderHashes: e.HeaderHashes,
		Account: e.Account, Nonce: e.Nonce, Attempts: attempts, Status: StatusPending, IntentMs: at.TimeMs,
	})
	if known {
		c.anchors[i] = a
	} else {
		c.anchors = slices.Insert(c.anchors, i, a)
		c.setNextNonce(e.Kind, e.Account, e.Nonce+1)
	}
	return nil
}

// anchorable checks that the content may go to L1 now (invariants 4, 5).
func (c *Cursor) anchorable(e Intent) error {
	if c.epoch.Counter == 0 || e.Epoch != c.epoch.Counter {
		return fmt.Errorf("epoch %d, current %d: %w", e.Epoch, c.epoch.Counter, ErrStaleEpoch)
	}
	if next, _ := c.NextAnchor(e.Kind); e.First != next {
		return fmt.Errorf("begins at %d, next is %d: %w", e.First, next, ErrOutOfOrder)
	}
	for _, a := range c.anchors {
		if a.Kind == e.Kind && a.live() && a.First <= e.Last && e.First <= a.Last {
			return fmt.Errorf("nonce %d carries %d to %d: %w", a.Nonce, a.First, a.Last, ErrCovered)
		}
	}
	for _, x := range c.clearances(e.Kind) {
		if e.Last > x.upTo {
			return x.lacking
		}
	}
	for n := e.First; n <= e.Last; n++ {
		b := c.record(n)
		if b.HeaderHash != e.HeaderHashes[n-e.First] {
			return fmt.Errorf("batch %d: %w", n, ErrHeaderMismatch)
		}
		if agree, against := c.reports(b); against > 0 && agree <= against {
			return fmt.Errorf("batch %d, %d replicas against %d: %w", n, agree, against, ErrReplicasDisagree)
		}
	}
	return nil
}

// NextAnchor returns the batches that the next intent of a kind may cover. It must begin at first, the first batch that no
// live anchor covers. It must end at last or before, because a later anchor may have outlived one that failed.
func (c *Cursor) NextAnchor(kind Kind) (first, last uint64) {
	first = c.heads.Committed + 1
	if kind == Verify {
		first = c.heads.Proven + 1
	}
	for moved := true; moved; {
		moved, last = false, math.MaxUint64
		for _, a := range c.anchors {
			switch {
			case a.Kind != kind || !a.live() || a.Last < first:
			case a.First <= first:
				first, moved = a.Last+1, true
			default:
				last = min(last, a.First-1)
			}
		}
	}
	return first, last
}

// Replaced is a further signed transaction at an anchor's nonce. It has higher
// fees, or with Cancel it only consumes the nonce.
type Replaced struct {
	Kind    Kind
	Account Account
	Nonce   uint64
	TxHash  Hash
	RawTx   []byte
	Cancel  bool
}

func (e *Replaced) fields(c *codec) {
	c.anchorKey(&e.Kind, &e.Account, &e.Nonce)
	c.hash(&e.TxHash)
	c.bytes(&e.RawTx, MaxRawTx)
	c.flag(&e.Cancel)
}

func (e Replaced) apply(c *Cursor, _ Context) error {
	i, a, err := c.anchor(e.Kind, e.Account, e.Nonce)
	if err != nil {
		return err
	}
	if _, ok := a.attempt(e.TxHash); ok {
		return errRepeat
	}
	if a.landed() && !a.lost() {
		return fmt.Errorf("the nonce is consumed: %w", ErrStatus)
	}
	if a.Stale && !e.Cancel {
		return fmt.Errorf("its content was rolled back: %w", ErrStatus)
	}
	if len(e.RawTx) == 0 || len(a.Attempts) >= maxAttempts {
		return ErrMalformed
	}
	c.editAnchor(i, func(a *Anchor) {
		a.Attempts = append(slices.Clip(a.Attempts), Attempt{TxHash: e.TxHash, RawTx: e.RawTx, Cancel: e.Cancel})
	})
	return nil
}

// Filler is a signed transaction that only consumes a nonce without an anchor
// below the next nonce. Without it L1 never mines a transaction above that
// nonce. Such a gap appears if a reorganization takes back a transaction that
// the account sent for another purpose.
type Filler struct {
	Kind    Kind
	Account Account
	Nonce   uint64
	TxHash  Hash
	RawTx   []byte
}

func (e *Filler) fields(c *codec) {
	c.anchorKey(&e.Kind, &e.Account, &e.Nonce)
	c.hash(&e.TxHash)
	c.bytes(&e.RawTx, MaxRawTx)
}

// apply accepts a transaction for a nonce that lies below the next one and has no anchor.
func (e Filler) apply(c *Cursor, at Context) error {
	if e.Kind != Commit && e.Kind != Verify || len(e.RawTx) == 0 {
		return ErrMalformed
	}
	i, known := c.anchorIndex(e.Kind, e.Account, e.Nonce)
	if known {
		if _, ok := c.anchors[i].attempt(e.TxHash); ok && c.anchors[i].First == 0 {
			return errRepeat
		}
		return fmt.Errorf("nonce %d has an anchor: %w", e.Nonce, ErrNonceUsed)
	}
	if next, ok := c.NextNonce(e.Kind, e.Account); !ok || e.Nonce >= next {
		return fmt.Errorf("nonce %d, next is %d: %w", e.Nonce, next, ErrNoGap)
	}
	if len(c.anchors) >= maxAnchors {
		return ErrTooManyAnchors
	}
	c.anchors = slices.Insert(c.anchors, i, withHash(&Anchor{
		Epoch: c.epoch.Counter, Kind: e.Kind, Account: e.Account, Nonce: e.Nonce,
		Attempts: []Attempt{{TxHash: e.TxHash, RawTx: e.RawTx, Cancel: true}}, Status: StatusPending, IntentMs: at.TimeMs,
	}))
	return nil
}

// Included states that a transaction at the nonce was mined with status 1, and
// that the contract's own state agrees.
type Included struct {
	Kind    Kind
	Account Account
	Nonce   uint64
	TxHash  Hash
	Block   BlockRef
}

func (e *Included) fields(c *codec) {
	c.anchorKey(&e.Kind, &e.Account, &e.Nonce)
	c.hash(&e.TxHash)
	c.block(&e.Block)
}

func (e Included) apply(c *Cursor, at Context) error {
	i, a, err := c.anchor(e.Kind, e.Account, e.Nonce)
	if err != nil {
		return err
	}
	attempt, ok := a.attempt(e.TxHash)
	if !ok {
		return ErrUnknownTx
	}
	if a.landed() && !a.lost() {
		if a.Status != StatusFailed && a.TxHash == e.TxHash && a.Block.Hash == e.Block.Hash {
			return errRepeat
		}
		return fmt.Errorf("included in another block already: %w", ErrStatus)
	}
	if err := c.checkOnChain(e.Block); err != nil {
		return err
	}
	counts := !attempt.Stale && !attempt.Cancel && !a.Stale
	if counts {
		for n := a.First; n <= a.Last; n++ {
			if b := c.record(n); b == nil || *b.inclusion(e.Kind) != nil {
				return fmt.Errorf("batch %d has landed through another anchor: %w", n, ErrStatus)
			}
		}
	}
	c.editAnchor(i, func(a *Anchor) {
		a.Status, a.TxHash, a.Block = StatusIncluded, e.TxHash, e.Block
		if attempt.Cancel {
			a.Status = StatusFailed // the nonce was consumed without effect
			a.Reason = ReasonCancelled
		}
	})
	switch {
	case counts:
		c.setInclusion(c.anchors[i], &Inclusion{Account: a.Account, Nonce: a.Nonce, TxHash: e.TxHash, Block: e.Block})
	case !attempt.Cancel && !c.landedBy(e.Kind, e.TxHash): // otherwise the batch was adopted since
		c.setVerdict(Verdict{Pair: LocalL1, Batch: a.First, Finding: Foreign, Cause: CauseContradiction, Detail: "rolled-back content landed on L1"}, at)
	}
	return nil
}

// Failed states that the nonce was consumed without effect. Either the transaction
// has status 0. Or, with a zero TxHash, a transaction that is none of the anchor's
// attempts consumed the nonce, or the contract accepts nothing from the account any
// more, or another block is in the place of the anchor's block. The latter are
// conclusions from missing data, so a receipt may still correct them.
type Failed struct {
	Kind    Kind
	Account Account
	Nonce   uint64
	TxHash  Hash
	Block   BlockRef
	Reason  string
}

func (e *Failed) fields(c *codec) {
	c.anchorKey(&e.Kind, &e.Account, &e.Nonce)
	c.hash(&e.TxHash)
	c.block(&e.Block)
	c.text(&e.Reason)
}

func (e Failed) apply(c *Cursor, at Context) error {
	i, a, err := c.anchor(e.Kind, e.Account, e.Nonce)
	if err != nil {
		return err
	}
	if _, ok := a.attempt(e.TxHash); !ok && e.TxHash != (Hash{}) {
		return ErrUnknownTx
	}
	misplaced := a.Status == StatusIncluded && e.TxHash == Hash{} && e.Block.Number == a.Block.Number && e.Block.Hash != a.Block.Hash
	if a.landed() && !misplaced && (!a.lost() || e.TxHash == Hash{}) {
		if a.Status == StatusFailed && a.TxHash == e.TxHash && (a.lost() || a.Block.Hash == e.Block.Hash) {
			return errRepeat
		}
		return fmt.Errorf("landed in another way already: %w", ErrStatus)
	}
	if err := c.checkOnChain(e.Block); err != nil {
		return err
	}
	if len(e.Reason) > MaxText {
		return ErrMalformed
	}
	if misplaced && a.live() {
		c.setInclusion(a, nil)
	}
	c.editAnchor(i, func(a *Anchor) {
		a.Status, a.TxHash, a.Block, a.Reason = StatusFailed, e.TxHash, e.Block, e.Reason
	})
	c.addAudit(at, AuditAnchorFailed, a.First, a.Kind.String(), e.Reason)
	return nil
}

// AtDepth states that the anchor's block is deep enough to count.
type AtDepth struct {
	Kind    Kind
	Account Account
	Nonce   uint64
}

func (e *AtDepth) fields(c *codec) { c.anchorKey(&e.Kind, &e.Account, &e.Nonce) }

func (e AtDepth) apply(c *Cursor, _ Context) error {
	i, a, err := c.anchor(e.Kind, e.Account, e.Nonce)
	if err != nil {
		return err
	}
	switch a.Status {
	case StatusAtDepth:
		return errRepeat
	case StatusIncluded:
	default:
		return ErrStatus
	}
	live := a.live()
	c.editAnchor(i, func(a *Anchor) { a.Status = StatusAtDepth })
	if live {
		c.setInclusion(a, &Inclusion{Account: a.Account, Nonce: a.Nonce, TxHash: a.TxHash, Block: a.Block, AtDepth: true})
	}
	return nil
}
