package cursor

import (
	"fmt"
)

// The follow point moves forward along one chain. Only an event for a
// reorganization takes blocks back, and never the finalized block or one below
// it.

// observedChain is L1 as the cursor has observed it.
type observedChain struct {
	follow Follow
	ring   []BlockRef // consecutive numbers, the newest last
}

// Follow is the L1 follow point.
type Follow struct{ Latest, Safe, Finalized BlockRef }

// BlockRef names an L1 block by number and hash.
type BlockRef struct {
	Number uint64
	Hash   Hash
	TimeMs int64 // the block's timestamp, milliseconds since the Unix epoch
}

// Follow returns the L1 follow point.
func (c *observedChain) Follow() Follow { return c.follow }

// Ring returns the recent L1 blocks, oldest first. The caller must not change it.
func (c *observedChain) Ring() []BlockRef { return c.ring }

// Block returns the observed L1 block at a height, if the ring still has it.
func (c *observedChain) Block(number uint64) (BlockRef, bool) {
	if len(c.ring) == 0 || number < c.ring[0].Number || number > c.ring[len(c.ring)-1].Number {
		return BlockRef{}, false
	}
	return c.ring[number-c.ring[0].Number], true
}

// checkOnChain checks a block against the observed chain.
func (c *observedChain) checkOnChain(b BlockRef) error {
	if b.Number > c.follow.Latest.Number {
		return fmt.Errorf("block %d, follow point %d: %w", b.Number, c.follow.Latest.Number, ErrUnobserved)
	}
	if seen, ok := c.Block(b.Number); ok && seen.Hash != b.Hash {
		return fmt.Errorf("block %d: %w", b.Number, ErrBlockMismatch)
	}
	return nil
}

// checkExtends checks that the new blocks continue the observed chain.
func (c *observedChain) checkExtends(e L1Observed) error {
	if len(e.Ring) > MaxRing {
		return fmt.Errorf("%d blocks: %w", len(e.Ring), ErrMalformed)
	}
	for i, b := range e.Ring {
		if i > 0 && b.Number != e.Ring[i-1].Number+1 {
			return fmt.Errorf("block %d after %d: %w", b.Number, e.Ring[i-1].Number, ErrMalformed)
		}
	}
	if len(e.Ring) == 0 {
		if e.Latest.Number != c.follow.Latest.Number || e.Latest.Hash != c.follow.Latest.Hash {
			return fmt.Errorf("the follow point moves without its blocks: %w", ErrMalformed)
		}
	} else if last := e.Ring[len(e.Ring)-1]; last != e.Latest {
		return fmt.Errorf("the newest block is not the latest: %w", ErrMalformed)
	} else if first := e.Ring[0]; c.follow.Latest != (BlockRef{}) && first.Number <= c.follow.Latest.Number {
		return fmt.Errorf("block %d at or below the follow point %d: %w", first.Number, c.follow.Latest.Number, ErrBlockMismatch)
	}
	for _, b := range []BlockRef{e.Safe, e.Finalized} {
		for _, seen := range e.Ring {
			if seen.Number == b.Number && seen.Hash != b.Hash {
				return fmt.Errorf("block %d: %w", b.Number, ErrBlockMismatch)
			}
		}
		if seen, ok := c.Block(b.Number); ok && seen.Hash != b.Hash {
			return fmt.Errorf("block %d: %w", b.Number, ErrBlockMismatch)
		}
	}
	return nil
}

// L1Observed advances the follow point. Ring has the blocks since the last
// observation, in order; the last one is Latest. If their numbers continue the
// ring, they extend it. A gap, as after a long outage, restarts the ring.
type L1Observed struct {
	Latest, Safe, Finalized BlockRef
	Ring                    []BlockRef
}

func (e *L1Observed) fields(c *codec) {
	c.block(&e.Latest)
	c.block(&e.Safe)
	c.block(&e.Finalized)
	list(c, &e.Ring, MaxRing, 41, (*codec).block)
}

func (e L1Observed) apply(c *Cursor, _ Context) error {
	f := c.follow
	if e.Finalized.Number > e.Safe.Number || e.Safe.Number > e.Latest.Number {
		return fmt.Errorf("finalized %d, safe %d, latest %d: %w", e.Finalized.Number, e.Safe.Number, e.Latest.Number, ErrMalformed)
	}
	if e.Latest == f.Latest && e.Safe == f.Safe && e.Finalized == f.Finalized {
		return errRepeat
	}
	if e.Finalized.Number == f.Finalized.Number && f.Finalized != (BlockRef{}) && e.Finalized.Hash != f.Finalized.Hash {
		return fmt.Errorf("finalized block %d has another hash: %w", e.Finalized.Number, ErrFinalityViolation)
	}
	if e.Latest.Number < f.Latest.Number || e.Safe.Number < f.Safe.Number || e.Finalized.Number < f.Finalized.Number {
		return fmt.Errorf("latest %d after %d, safe %d after %d, finalized %d after %d: %w", e.Latest.Number, f.Latest.Number,
			e.Safe.Number, f.Safe.Number, e.Finalized.Number, f.Finalized.Number, ErrOutOfOrder) // an endpoint that lags
	}
	if err := c.checkExtends(e); err != nil {
		return err
	}
	ring := c.ring
	if len(e.Ring) > 0 && (len(ring) == 0 || e.Ring[0].Number != ring[len(ring)-1].Number+1) {
		ring = nil // a gap: restart
	}
	ring = append(ring, e.Ring...)
	if over := len(ring) - MaxRing; over > 0 {
		ring = append([]BlockRef(nil), ring[over:]...)
	}
	c.ring = ring
	c.follow = Follow{Latest: e.Latest, Safe: e.Safe, Finalized: e.Finalized}
	return nil
}

// L1Reorg takes back every block above Ancestor. Head is the head of the new
// branch at that time. The branch's blocks come with the next L1Observed.
type L1Reorg struct {
	Ancestor BlockRef
	Head     BlockRef
}

func (e *L1Reorg) fields(c *codec) {
	c.block(&e.Ancestor)
	c.block(&e.Head)
}

func (e L1Reorg) apply(c *Cursor, at Context) error {
	switch {
	case e.Ancestor.Number > c.follow.Latest.Number:
		return ErrUnobserved
	case e.Ancestor.Number < c.follow.Finalized.Number,
		e.Ancestor.Number == c.follow.Finalized.Number && c.follow.Finalized.Hash != e.Ancestor.Hash:
		return fmt.Errorf("ancestor %d, finalized %d: %w", e.Ancestor.Number, c.follow.Finalized.Number, ErrFinalityViolation)
	case e.Ancestor.Number == c.follow.Latest.Number && e.Ancestor.Hash == c.follow.Latest.Hash:
		return errRepeat // no block above it was observed
	}
	if seen, ok := c.Block(e.Ancestor.Number); ok && seen.Hash != e.Ancestor.Hash {
		return fmt.Errorf("ancestor %d: %w", e.Ancestor.Number, ErrBlockMismatch)
	}
	from := c.follow.Latest
	for i, a := range c.anchors {
		if !a.landed() || a.Block.Number <= e.Ancestor.Number {
			continue
		}
		c.editAnchor(i, func(a *Anchor) { a.Status, a.TxHash, a.Block, a.Reason = StatusPending, Hash{}, BlockRef{}, "" })
	}
	for _, b := range c.batches {
		c.dropInclusions(b.Number, func(in *Inclusion) bool { return in != nil && in.Block.Number > e.Ancestor.Number })
	}
	orphaned := c.orphanDeposits(e.Ancestor.Number)
	for len(c.ring) > 0 && c.ring[len(c.ring)-1].Number > e.Ancestor.Number {
		c.ring = c.ring[:len(c.ring)-1]
	}
	c.follow.Latest = e.Ancestor
	if c.follow.Safe.Number > e.Ancestor.Number {
		c.follow.Safe = e.Ancestor
	}
	before := c.heads
	c.heads.Committed, c.heads.Proven = c.heads.Finalized, c.heads.Finalized
	c.advance()
	c.addAudit(at, AuditReorg, c.heads.Committed, "", fmt.Sprintf(
		"blocks %d to %d taken back: committed %d to %d, proven %d to %d, %d deposits orphaned",
		e.Ancestor.Number+1, from.Number, before.Committed, c.heads.Committed, before.Proven, c.heads.Proven, orphaned))
	return nil
}

// Buried returns the newest block below the ring that a record refers to; zero
// if there is none.
func (c *Cursor) Buried() (newest BlockRef) {
	note := func(b BlockRef) {
		if _, ringed := c.Block(b.Number); !ringed && b.Number > newest.Number {
			newest = b
		}
	}
	for _, a := range c.anchors {
		note(a.Block)
	}
	for _, b := range c.batches {
		for _, in := range []*Inclusion{b.Commit, b.Verify} {
			if in != nil {
				note(in.Block)
			}
		}
	}
	for _, d := range c.inbox {
		note(d.Block)
	}
	return newest
}
