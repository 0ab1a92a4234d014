package layer1

// A view is a Tag that names one block by its hash. All reads at a view are of that block, whichever endpoint or
// backend answers them, so a decision that reads one view cannot mix two branches. For the same reason the answers can
// be cached.

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"math/big"
	"strconv"
	"strings"
	"time"

	"github.com/ethereum/go-ethereum/common"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

const (
	// cached is how many blocks the client keeps, and how many answers about states, each of up to cachedBytes.
	cached, cachedBytes = 2048, 16 << 10
	// cachedFor ends a false answer of a trusted endpoint, even if the chain stands still.
	cachedFor = time.Minute
	// BackendTries is how often the endpoints are asked for what only some backends of a load balancer may have.
	BackendTries = 3
)

// ViewOf names a block by its hash. A read at the result is of that block, or it fails.
func ViewOf(b cursor.BlockRef) Tag { return Tag(fmt.Sprintf("%d %s", b.Number, common.Hash(b.Hash))) }

// View names the block by its hash, like [ViewOf]. A Block without a hash is named by its number.
func (b Block) View() Tag {
	if b.Hash == ([32]byte{}) {
		return AtNumber(b.Number)
	}
	return ViewOf(b.Ref())
}

// viewed returns the number and hash of a view; false for any other tag.
func (t Tag) viewed() (cursor.BlockRef, bool) {
	number, hash, ok := strings.Cut(string(t), " ")
	n, err := strconv.ParseUint(number, 10, 64)
	return cursor.BlockRef{Number: n, Hash: common.HexToHash(hash)}, ok && err == nil
}

// plain returns the tag for a method that takes no hash.
func (t Tag) plain() string {
	if ref, ok := t.viewed(); ok {
		t = AtNumber(ref.Number)
	}
	return string(t)
}

// moves reports whether the tag names another block as the chain grows.
func (t Tag) moves() bool { return t == Latest || t == Safe || t == Finalized }

// insist is agreed, but repeats a question about a view that all endpoints have refused.
func insist[T any](ctx context.Context, r *router, q question[T]) (value T, err error) {
	_, view := q.at.viewed()
	for range BackendTries {
		if value, err = agreed(ctx, r, q); !view || !IsRefusal(err) || failedInEVM(err) {
			break
		}
	}
	return value, err
}

// Block reads one block. The tags safe and finalized give ErrNoFinality on a chain that has no such block yet. With a
// quorum, Block returns a block that a quorum of endpoints agrees on, or a [*QuorumError].
func (c *Client) Block(ctx context.Context, at Tag) (b Block, err error) {
	ref, view := at.viewed()
	if known, ok := c.blocks.Get(ref.Hash); view && ok && known.Number == ref.Number {
		b = known
	} else if at.moves() {
		b, err = c.tagged(ctx, at, cursor.BlockRef{})
	} else {
		b, err = insist(ctx, c.router, blockAt(c.router, at))
	}
	if err != nil {
		return Block{}, err
	}
	if c.blocks.Add(b.Hash, b); at == Finalized {
		c.final.Store(new(b.Ref()))
	} else if at == Latest {
		c.heads.saw(b)
	}
	b.BaseFee = new(big.Int).Set(b.BaseFee) // the caller may change it
	return b, nil
}

func blockAt(r *router, at Tag) question[Block] {
	return question[Block]{
		method: "eth_getBlockByNumber", at: at, key: Block.key,
		ask: func(ctx context.Context, e *endpoint) (Block, error) { return readBlock(at, r.oneEndpoint(ctx, e)) },
	}
}

func (b Block) key() string {
	return fmt.Sprintf("%d %x %x %d %s", b.Number, b.Hash, b.ParentHash, b.TimeMs, b.BaseFee)
}

// Ancestor returns the block of a number on the branch of another one. It follows parent hashes for [MaxReorg] blocks,
// and reads an older block by its number.
func (c *Client) Ancestor(ctx context.Context, of cursor.BlockRef, number uint64) (Block, error) {
	switch {
	case number > of.Number:
		return Block{}, fmt.Errorf("block %d is above block %d: %w", number, of.Number, ErrNotFound)
	case of.Number-number > MaxReorg:
		return c.Block(ctx, AtNumber(number))
	}
	b, err := c.Block(ctx, ViewOf(of))
	for err == nil && b.Number > number {
		child := b.Hash
		if b, err = c.Block(ctx, ViewOf(cursor.BlockRef{Number: b.Number - 1, Hash: b.ParentHash})); IsRefusal(err) {
			c.blocks.Remove(child) // its parent hash may be the false part
		}
	}
	return b, err
}

// BlockOf returns the block that a log or a receipt names. The error is ErrReorged if it is no ancestor of head.
func (c *Client) BlockOf(ctx context.Context, head cursor.BlockRef, number uint64, hash [32]byte) (Block, error) {
	b, err := c.Ancestor(ctx, head, number)
	if err == nil && b.Hash != hash {
		return Block{}, fmt.Errorf("block %d: %w", number, ErrReorged)
	}
	return b, err
}

// stateKey names a request about the state of a block.
type stateKey struct{ block, request [32]byte }

// stateAnswer is the result of such a request in hexadecimal, or the failure of the called code.
type stateAnswer struct {
	text string
	err  error
	read time.Time
}

// stated reads the state at a block, as a quorum of endpoints states it.
func stated[T any](ctx context.Context, c *Client, method string, subject any, at Tag) (value T, err error) {
	if at, err = c.pinned(ctx, at); err != nil {
		return value, err
	}
	request, err := json.Marshal([]any{method, subject})
	if err != nil {
		return value, fmt.Errorf("encode %s: %w", method, err)
	}
	ref, view := at.viewed()
	key := stateKey{ref.Hash, sha256.Sum256(request)}
	a, known := c.states.Get(key)
	if !known || time.Since(a.read) > cachedFor {
		a.text, a.err = insist(ctx, c.router, question[string]{
			method: method, at: at, key: strings.ToLower, definite: failedInEVM,
			ask: func(ctx context.Context, e *endpoint) (string, error) {
				text, failed := c.askState(ctx, e, method, subject, at, key)
				if call, _ := subject.(callArgs); failed == nil && call.needsCode && text == "0x" {
					failed = ErrNoContract
				}
				return text, cmp.Or(failed, json.Unmarshal([]byte(strconv.Quote(text)), new(T)))
			},
		})
		if a.read = time.Now(); view && len(a.text) <= cachedBytes && (a.err == nil || failedInEVM(a.err)) {
			c.states.Add(key, a)
		}
	}
	if err = a.err; err == nil {
		err = json.Unmarshal([]byte(strconv.Quote(a.text)), &value)
	}
	return value, err
}

// askState asks one endpoint for a state.
//
// ethrex turns the hash into a number, so after a reorganization it answers for another block. That is why the block's
// hash is checked afterwards. The check is left out if an answer by hash is the same as at the parent block, so that an
// idle contract costs one request instead of two. Such an answer adds nothing of another branch, but it may lack a
// change of this block. So a caller must call Forget and read again before it halts anything.
func (c *Client) askState(
	ctx context.Context, e *endpoint, method string, subject any, at Tag, key stateKey,
) (text string, err error) {
	text, byNumber, err := c.askAt(ctx, e, method, subject, at)
	if _, view := at.viewed(); !view || err != nil && !failedInEVM(err) {
		return text, err
	}
	block, _ := c.blocks.Peek(key.block)
	before, known := c.states.Peek(stateKey{block.ParentHash, key.request})
	if byNumber || !known || before.text != text {
		err = cmp.Or(c.checkCanonical(ctx, e, at), err)
	}
	return text, err
}

// askAt names a view by its hash (EIP-1898), or by its number if the endpoint cannot parse that.
func (c *Client) askAt(
	ctx context.Context, e *endpoint, method string, subject any, at Tag,
) (text string, byNumber bool, err error) {
	ask := c.router.oneEndpoint(ctx, e)
	if ref, view := at.viewed(); view {
		if err = ask(&text, method, subject, map[string]common.Hash{"blockHash": ref.Hash}); err == nil {
			e.byHash.Store(true)
		}
		if answer, ok := errors.AsType[*AnswerError](err); !ok || !answer.malformedRequest() || e.byHash.Load() {
			return text, false, err
		}
	}
	err = ask(&text, method, subject, at.plain())
	return text, true, err
}

// checkCanonical returns an error unless an endpoint has a view's block under its number. If it did not wait for a rate
// limit by itself, a limit of one request at a time would never pass it.
func (c *Client) checkCanonical(ctx context.Context, e *endpoint, at Tag) error {
	return c.router.withBackoff(ctx, func() error {
		_, err := readBlock(at, c.router.oneEndpoint(ctx, e))
		return err
	})
}

// Forget drops the cached answers about states and commits, for a caller that doubts them.
func (c *Client) Forget() {
	c.states.Purge()
	c.commits.Purge()
	c.carriers.Purge()
	c.bundles.blocks.Purge()
}

// historyAdvice ends the error about history that no endpoint has.
const historyAdvice = "no endpoint serves this part of L1's history; if it has expired there, add an endpoint that " +
	"keeps all blocks and logs since the contract's deployment (old states and a transaction index are not needed)"

// Explained runs a search for the logs that explain a state. While they do not, it tries the next endpoint.
func (c *Client) Explained(search func() error) (err error) {
	for range c.router.endpoints {
		if err = search(); !errors.Is(err, ErrNoEvent) && !errors.Is(err, ErrInboxLogs) {
			if !IsPruned(err) {
				return err
			}
			break
		}
		c.Forget() // the state may be the false part
		c.Doubt()
	}
	return fmt.Errorf("%w: %s", err, historyAdvice)
}

// MaxReorg is a number of blocks beyond which L1 is final: four of Ethereum's epochs.
const MaxReorg = 128

// FinalityBlock reads the safe or the finalized block. The result is zero if the chain has none yet.
func (c *Client) FinalityBlock(ctx context.Context, at Tag) (Block, error) {
	b, err := c.Block(ctx, at)
	if errors.Is(err, ErrNoFinality) {
		err = nil
	}
	return b, err
}

// CheckKept asks the endpoints for a block by its hash, past the cache. The error is ErrReorged if all have replaced it.
func (c *Client) CheckKept(ctx context.Context, block cursor.BlockRef) error {
	_, err := insist(ctx, c.router, blockAt(c.router, ViewOf(block)))
	return err
}
