package layer1

// The client alone chooses the head that decisions read. It leaves endpoints that trail, never goes back in block time,
// and leaves a branch only when the endpoints have left it.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

const (
	// decisiveLead is by how many answers one branch must outnumber another. If one of three backends is on another
	// branch, it gets that lead once in 130,000 tries.
	decisiveLead = 16
	// shallowRewind is by how many blocks a development chain may get shorter without showing that it still grows.
	shallowRewind = 4
	// oldHead is the age from which a head suggests that its endpoint is stuck.
	oldHead = 2 * time.Minute
)

// AgeWarning returns a warning for a user if a head of this time is old, and "" otherwise.
func AgeWarning(timeMs int64) string {
	if age := time.Since(time.UnixMilli(timeMs)); age >= oldHead {
		return fmt.Sprintf("L1's newest block is %s old: the endpoint may be stuck, so add another", age.Round(time.Second))
	}
	return ""
}

// heads is what the client remembers of the heads that it chose.
type heads struct {
	looking chan struct{} // holds a value while a caller looks for a block that is due

	mu      sync.Mutex // guards the fields below
	newest  Block
	asked   time.Time // when the endpoints last showed newest
	due     time.Time // no further block is expected before; zero on a chain without slots
	passed  bool      // Block has returned a newer one since
	doubted time.Time // when an old head last made the client wait for all endpoints

	overtaken   cursor.BlockRef // the preferred endpoint's head when another branch was last ahead of it
	overtakenAt time.Time       // when that head was first found so
}

// older reports whether a block was made before another one. A reorganization never leads to an older head.
func older(a, b cursor.BlockRef) bool {
	return cmp.Or(cmp.Compare(a.TimeMs, b.TimeMs), cmp.Compare(a.Number, b.Number)) < 0
}

// Head returns the block whose view a decision reads. after is the block of the caller's last decision, or zero. The
// head continues that block and the client's last head, or the chain has really replaced them. Otherwise the error is
// [ErrBehind]. Unlike Block, Head sends no request while the chain's next slot is not due.
func (c *Client) Head(ctx context.Context, after cursor.BlockRef) (head Block, err error) {
	h := &c.heads
	if c.HasSlots() {
		defer h.awaitTurn(ctx, c.router.grace())()
	}
	h.mu.Lock()
	last, resting := h.newest, !h.due.IsZero() && (time.Now().Before(h.due) || time.Since(h.asked) < betweenLooks)
	resting = resting && !h.passed
	h.mu.Unlock()
	floor := last.Ref()
	if older(floor, after) {
		floor = after
	} else if resting && c.checkSuccessor(ctx, last, after) == nil {
		return last, nil
	} else if next, ok := c.glance(ctx, last); ok && c.checkSuccessor(ctx, next, after) == nil {
		h.note(last, next, c.Slot(next))
		return next, nil
	}
	var source *endpoint
	for range BackendTries {
		if head, err = c.tagged(ctx, Latest, floor); err != nil {
			return Block{}, err
		}
		source = c.router.ranked()[0]
		c.blocks.Add(head.Hash, head)
		if err = c.checkSuccessor(ctx, head, after); err == nil && last.Ref() != after {
			err = c.checkSuccessor(ctx, head, last.Ref())
		}
		if !errors.Is(err, ErrBehind) {
			break
		}
	}
	if errors.Is(err, ErrBehind) && c.router.quorum == 1 && !older(head.Ref(), floor) {
		c.router.demote(func(e *endpoint) bool { return e == source }) // its own blocks do not support its head
	}
	if err != nil {
		return Block{}, err
	}
	h.note(last, head, c.Slot(head))
	return head, nil
}

// checkSuccessor returns ErrBehind unless head may follow a block that was a head before.
func (c *Client) checkSuccessor(ctx context.Context, head Block, was cursor.BlockRef) error {
	if was == (cursor.BlockRef{}) || head.Hash == was.Hash {
		return nil
	}
	behind := fmt.Errorf("%w: its block %d %.4x does not continue block %d %.4x, which was read before",
		ErrBehind, head.Number, head.Hash, was.Number, was.Hash)
	if older(head.Ref(), was) && !c.mayBeRewound(ctx, head, was) {
		return behind
	}
	var sure bool
	var err error
	if head.Number > was.Number+MaxNewBlocks { // too far for parent hashes
		sure, err = c.prevails(ctx, head.Number, true, func(b Block) bool { return b.Hash == head.Hash })
	} else {
		var b Block
		b, err = c.Ancestor(ctx, head.Ref(), was.Number)
		if sure = b.Hash == was.Hash; !sure && (err == nil || IsRefusal(err)) {
			sure, err = c.Replaced(ctx, was, head.Number < was.Number)
		}
		if !sure && b.Hash != ([32]byte{}) { // a false parent hash may have led to an orphan
			for up, ok := head, true; ok && up.Number > was.Number; up, ok = c.blocks.Peek(up.ParentHash) {
				c.blocks.Remove(up.Hash)
			}
		}
	}
	if !sure && (err == nil || IsRefusal(err)) {
		return behind
	}
	return err
}

// mayBeRewound reports whether an older head may be the chain's real one. Only a development chain goes back in time,
// unless the former head's time was false. An endpoint that is stuck on an orphan looks the same at first, but its
// chain never grows.
func (c *Client) mayBeRewound(ctx context.Context, head Block, was cursor.BlockRef) bool {
	if !IsDevelopmentChain(c.ChainID()) {
		return time.Until(time.UnixMilli(was.TimeMs)) > oldHead
	}
	hash := was.Hash
	for n := was.Number; n > head.Number && hash != ([32]byte{}); n-- {
		b, _ := c.blocks.Peek(hash)
		hash = b.ParentHash
	}
	if hash == head.Hash || c.router.quorum == 1 && !c.router.allOlder(ctx, was) {
		return false // the endpoint only lags, or another one may still have the newer block
	}
	first, refused := c.rewinds.Get(was.Hash)
	if !refused {
		c.rewinds.Add(was.Hash, head.Number)
	}
	return head.Number+shallowRewind >= was.Number || refused && head.Number > first
}

// allOlder reports whether every endpoint states a head that is older than a block. It asks repeatedly, because a URL
// may be a load balancer with a backend that lags.
func (r *router) allOlder(ctx context.Context, block cursor.BlockRef) bool {
	for range BackendTries {
		b := newBallot(r, blockAt(r, Latest).ask)
		b.askAll(ctx, nil)
		if len(since(b.votes, cursor.BlockRef{})) < len(r.endpoints) || len(since(b.votes, block)) > 0 {
			return false
		}
	}
	return true
}

// Replaced reports whether the chain has another block in the place of one, or, if it has become shorter, none.
func (c *Client) Replaced(ctx context.Context, block cursor.BlockRef, shorter bool) (bool, error) {
	gone, err := c.prevails(ctx, block.Number, shorter, func(b Block) bool { return b.Hash != block.Hash })
	if gone {
		c.commits.Purge()
	}
	return gone, err
}

// prevails reports whether most answers about the block of a number support a claim. One answer does not show that,
// because a URL may be a load balancer with a backend on another branch. With orNone, a missing block is an answer.
func (c *Client) prevails(ctx context.Context, number uint64, orNone bool, claim func(Block) bool) (bool, error) {
	lead := 0
	for asked := 0; lead >= 0 && lead < decisiveLead && asked < 4*decisiveLead; asked++ {
		b, err := c.Block(ctx, AtNumber(number))
		switch {
		case err != nil && (!orNone || !IsPruned(err)):
			return false, err
		case claim(b):
			lead++
		default:
			lead--
		}
	}
	return lead == decisiveLead, nil
}

// tagged asks every endpoint for the block of a moving tag, and returns the newest one that a quorum has reached.
// Blocks older than floor count only if too few endpoints have a newer one.
func (c *Client) tagged(ctx context.Context, at Tag, floor cursor.BlockRef) (block Block, err error) {
	r := c.router
	q := blockAt(r, at)
	if at != Latest && r.quorum == 1 { // finality is the word of the endpoint that is trusted about the head
		return agreed(ctx, r, q)
	}
	var b *ballot[Block]
	var votes []vote[Block]
	q.keepVotes()
	_ = r.withBackoff(ctx, func() (unheard error) { // err has the outcome
		b = newBallot(r, q.ask)
		b.askAll(ctx, func() bool {
			v := since(b.votes, floor)
			return len(v) >= r.quorum && v[r.quorum-1].value.Number+1 >= v[0].value.Number
		})
		if votes = since(b.votes, floor); at == Latest && len(votes) > 0 && c.heads.doubts(votes[0].value) {
			b.askAll(ctx, nil)
		}
		if votes = since(b.votes, floor); len(votes) < r.quorum {
			votes = since(b.votes, cursor.BlockRef{})
		}
		if err = nil; len(votes) < r.quorum {
			if unheard, err = q.failure(ctx, b, r.quorum, false); at != Latest && b.heard >= r.quorum {
				err = fmt.Errorf("read block %s: %w", at, ErrNoFinality)
			}
		}
		return unheard
	})
	if err != nil {
		return Block{}, err
	}
	if r.quorum == 1 {
		return c.trusted(ctx, b.votes, floor), nil
	}
	return r.choose(ctx, at, votes)
}

// since returns the votes for blocks that are not older than floor, the highest first.
func since(votes []vote[Block], floor cursor.BlockRef) []vote[Block] {
	votes = slices.DeleteFunc(slices.Clone(votes), func(v vote[Block]) bool {
		return v.err != nil || older(v.value.Ref(), floor)
	})
	slices.SortStableFunc(votes, func(a, b vote[Block]) int { return cmp.Compare(b.value.Number, a.value.Number) })
	return votes
}

// doubts reports whether a head is so old that even slow endpoints are worth waiting for. It does so only now and then,
// because the whole chain may stand still.
func (h *heads) doubts(head Block) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	if time.Since(time.UnixMilli(head.TimeMs)) < oldHead || time.Since(h.doubted) < oldHead {
		return false
	}
	h.doubted = time.Now()
	return true
}

// choose returns the highest block that a quorum of votes has reached, and leaves the endpoints that trail it. Honest
// endpoints are often one block apart, so that is no reason to leave one.
func (r *router) choose(ctx context.Context, at Tag, votes []vote[Block]) (block Block, err error) {
	voteOf := func(e *endpoint) int { return slices.IndexFunc(votes, func(v vote[Block]) bool { return v.from == e }) }
	trails := func(e *endpoint) bool {
		return voteOf(e) < 0 || votes[voteOf(e)].value.Number+1 < votes[r.quorum-1].value.Number
	}
	if at == Latest {
		r.demote(trails)
	}
	for _, reached := range votes[r.quorum-1:] { // a liar's height may leave the others without a quorum at theirs
		q := blockAt(r, AtNumber(reached.value.Number))
		ask := q.ask
		q.ask = func(ctx context.Context, e *endpoint) (Block, error) {
			var own vote[Block]
			switch i := voteOf(e); {
			case i >= 0:
				own = votes[i]
			case at == Latest:
				return ask(ctx, e)
			default: // it may only have been late
				own.value, own.err = blockAt(r, at).ask(ctx, e)
			}
			switch {
			case own.err != nil || own.value.Number == reached.value.Number:
				return own.value, own.err
			case at != Latest && own.value.Number < reached.value.Number:
				return Block{}, ErrNoFinality // its block of that number may still change
			}
			return ask(ctx, e)
		}
		if block, err = agreed(ctx, r, q); err == nil {
			break
		}
	}
	return block, err
}

// MaxNewBlocks is how many blocks a reader of the head traces back by their parent hashes.
const MaxNewBlocks = 64
