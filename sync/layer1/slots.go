package layer1

// On a chain with slots nothing changes between two blocks, and the client knows when the next one is due. A
// development chain may make a block at any time, so there every caller asks.

import (
	"context"
	"slices"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

const (
	// A chain has slots if its last steadyBlocks blocks came at multiples of one interval, from minSlot to maxSlot.
	steadyBlocks     = 3
	minSlot, maxSlot = 4 * time.Second, 13 * time.Second
	// On such a chain the client looks for a block when one is due, and then at intervals of betweenLooks. Each time that
	// its first look succeeds, the next one is due lookEarlier sooner, so most blocks cost one look.
	betweenLooks, lookEarlier = time.Second, 100 * time.Millisecond
	// A block that is overdue for so long is looked for at all endpoints, and so is one block in allEvery.
	overdue, allEvery = 4 * time.Second, 32
)

// HasSlots reports whether the last heads came at steady intervals, as Ethereum's do.
func (c *Client) HasSlots() bool { return c.Slot(c.heads.last()) > 0 }

// Slot returns the interval at which the blocks up to b came, apart from missed slots; 0 if it is unknown or not steady.
func (c *Client) Slot(b Block) time.Duration {
	var gaps []time.Duration
	for range steadyBlocks {
		parent, ok := c.blocks.Peek(b.ParentHash)
		if !ok {
			return 0
		}
		gaps, b = append(gaps, time.Duration(b.TimeMs-parent.TimeMs)*time.Millisecond), parent
	}
	least := slices.Min(gaps)
	uneven := func(gap time.Duration) bool { return gap > least+time.Second && gap%least != 0 }
	if least < minSlot || least > maxSlot || slices.ContainsFunc(gaps, uneven) {
		return 0
	}
	return least
}

// LatestBlock is Block(Latest), without a request while no block is due.
func (c *Client) LatestBlock(ctx context.Context) (Block, error) {
	if !c.HasSlots() {
		return c.Block(ctx, Latest)
	}
	head, err := c.Head(ctx, cursor.BlockRef{})
	if err != nil {
		return Block{}, err
	}
	return c.Block(ctx, head.View())
}

// pinned returns the view that a moving tag names now, if a quorum must agree: each endpoint has its own newest block.
func (c *Client) pinned(ctx context.Context, at Tag) (_ Tag, err error) {
	var b Block
	switch {
	case !at.moves() || c.router.quorum == 1:
		return at, nil
	case at == Latest:
		b, err = c.LatestBlock(ctx)
	default:
		b, err = c.Block(ctx, at)
	}
	return b.View(), err
}

// glance looks for a block that is due, with as few requests as the quorum allows. It returns last or its child, and
// false for anything unusual. So one endpoint can hide a block only until that is overdue.
func (c *Client) glance(ctx context.Context, last Block) (next Block, ok bool) {
	c.heads.mu.Lock()
	due, passed := c.heads.due, c.heads.passed
	c.heads.mu.Unlock()
	// An endpoint that is late again and again moves due, so the block's own time sets a limit too.
	late := time.Since(time.UnixMilli(last.TimeMs)) > c.Slot(last)+2*overdue
	if late || passed || time.Since(due) > overdue || last.Number%allEvery == 0 {
		return next, false
	}
	r := c.router
	b := newBallot(r, blockAt(r, Latest).ask)
	b.reverse(r.quorum)
	for i := range r.quorum {
		if b.send(ctx, 1); !b.receive(ctx, time.After(r.grace())) || b.votes[i].err != nil {
			return next, false
		}
		if next = b.votes[i].value; i == 0 && next.Hash == last.Hash {
			return last, true
		}
		if next.ParentHash != last.Hash || next.Number != last.Number+1 || next.key() != b.votes[0].value.key() {
			return next, false
		}
	}
	c.blocks.Add(next.Hash, next)
	return next, true
}

func (h *heads) last() Block {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.newest
}

// awaitTurn lets callers that poll at the same moment share one look, unless that takes longer than a limit.
func (h *heads) awaitTurn(ctx context.Context, limit time.Duration) (end func()) {
	select {
	case h.looking <- struct{}{}:
		return func() { <-h.looking }
	case <-ctx.Done():
	case <-time.After(limit):
	}
	return func() {}
}

// note records a head that was chosen as the successor of last.
func (h *heads) note(last, head Block, slot time.Duration) {
	h.mu.Lock()
	defer h.mu.Unlock()
	switch early := h.due.Add(-lookEarlier); {
	case head.Hash == h.newest.Hash:
	case last.Hash != h.newest.Hash && older(head.Ref(), h.newest.Ref()):
		return // a concurrent call has found a newer one
	case slot == 0:
		h.due = time.Time{}
	case early.After(h.asked) && early.Before(time.Now()): // it was there at the first look, so look earlier next time
		h.due = early.Add(slot)
	default: // it appeared after the last look
		h.due = h.asked.Add(betweenLooks + slot)
	}
	h.newest, h.asked, h.passed = head, time.Now(), false
}

// saw ends the rest if a caller has read a newer block, so that its next read does not go back.
func (h *heads) saw(b Block) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.passed = h.passed || b.Number > h.newest.Number
}

// finalityEvery is after how many blocks the finality tags are read again. On Ethereum they move once in 32.
const finalityEvery = 8

// FinalityDue reports whether the tags safe and finalized, which were read at the head of a number, are worth reading
// again at a newer head.
func (c *Client) FinalityDue(readAt uint64, head Block) bool {
	return c.Slot(head) == 0 || head.Number-readAt >= finalityEvery
}

// LastHead returns the newest head that the client has seen, without a request.
func (c *Client) LastHead() Block { return c.heads.last() }
