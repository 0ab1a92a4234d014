package layer1

// With a quorum, a block, a receipt or the contract's state counts only if that many
// endpoints state the same. Every fact about the chain that the cursor records comes
// from these three. So one endpoint that lies, or follows a fork of its own, cannot
// add a false fact. It can only delay a true one.

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/ethereum/go-ethereum/core/types"
)

// QuorumError means that too few endpoints agree on a block, a receipt, or the contract's state at a block.
type QuorumError struct {
	At   Tag
	Need int
	// Stated has the answer of each endpoint, in the order of configuration:
	// "host: number hash" or "host: error".
	Stated []string
	// Split says that endpoints contradict each other, for example about the hash of
	// one block number: the cause is a fork or a lie, and not only silence.
	Split bool
	// Causes are the errors of the endpoints that did not answer.
	Causes []error
}

func (e *QuorumError) Error() string {
	return fmt.Sprintf("L1 at block %s: fewer than %d endpoints agree (%s)", e.At, e.Need, strings.Join(e.Stated, "; "))
}

// Unwrap returns the errors of the endpoints that did not answer.
func (e *QuorumError) Unwrap() []error { return e.Causes }

// revoted repeats a vote that failed for an endpoint's rate limit. A vote that has its quorum waits for no rate limit.
func revoted[T any](ctx context.Context, c *Client, take func() (T, error)) (value T, err error) {
	err = c.paced(ctx, func() (failed error) {
		value, failed = take()
		return failed
	})
	return value, err
}

// vote is one endpoint's answer about a block.
type vote struct {
	block Block
	err   error
}

// voteOn asks every endpoint for a block at once.
func (c *Client) voteOn(ctx context.Context, at Tag) []vote {
	votes := make([]vote, len(c.endpoints))
	var wg sync.WaitGroup
	for i, e := range c.endpoints {
		wg.Go(func() {
			votes[i].block, votes[i].err = readBlock(at, c.only(ctx, e))
		})
	}
	wg.Wait()
	return votes
}

// agreedBlock reads a block that a quorum states. For a tag, it is the highest
// block that a quorum has reached.
func (c *Client) agreedBlock(ctx context.Context, at Tag) (Block, error) {
	votes := c.voteOn(ctx, at)
	number, err := c.reached(at, votes)
	if err != nil {
		return Block{}, err
	}
	if at == Latest || at == Safe || at == Finalized {
		exact := c.voteOn(ctx, AtNumber(number))
		for i := range votes {
			if votes[i].err == nil && votes[i].block.Number == number {
				exact[i] = votes[i] // a repeated request could see another branch
			}
		}
		votes = exact
	}
	return c.majority(at, votes)
}

// reached returns the highest block number that a quorum has reached.
func (c *Client) reached(at Tag, votes []vote) (uint64, error) {
	var numbers []uint64
	var limited []error
	undecided := 0
	for _, v := range votes {
		switch {
		case v.err == nil:
			numbers = append(numbers, v.block.Number)
		case errors.Is(v.err, ErrNoFinality):
			undecided++
		case pauseAfter(v.err, firstPause) > 0:
			limited = append(limited, v.err)
		}
	}
	slices.Sort(numbers)
	switch n := len(numbers); {
	case n >= c.quorum:
		return numbers[n-c.quorum], nil
	case n+undecided >= c.quorum && undecided > 0:
		if n+len(limited) < c.quorum { // their votes would change nothing
			limited = nil
		}
		return 0, fmt.Errorf("read block %s: %w", at, errors.Join(append(limited, ErrNoFinality)...))
	}
	return 0, c.noQuorum(at, votes)
}

// majority returns the block whose hash a quorum states. Later requests go to an
// endpoint of that quorum first.
func (c *Client) majority(at Tag, votes []vote) (Block, error) {
	count := map[[32]byte]int{}
	for _, v := range votes {
		if v.err == nil {
			count[v.block.Hash]++
		}
	}
	agrees := func(v vote) bool { return v.err == nil && count[v.block.Hash] >= c.quorum }
	if p := c.preferred.Load(); agrees(votes[p]) {
		return votes[p].block, nil
	}
	if i := slices.IndexFunc(votes, agrees); i >= 0 {
		c.prefer(i)
		return votes[i].block, nil
	}
	return Block{}, c.noQuorum(at, votes)
}

func (c *Client) noQuorum(at Tag, votes []vote) error {
	e := &QuorumError{At: at, Need: c.quorum}
	seen := map[uint64][32]byte{}
	for i, v := range votes {
		if v.err != nil {
			e.Causes = append(e.Causes, v.err)
			e.Stated = append(e.Stated, fmt.Sprintf("%s: %v", c.endpoints[i].name, v.err))
			continue
		}
		if hash, ok := seen[v.block.Number]; ok && hash != v.block.Hash {
			e.Split = true
		}
		seen[v.block.Number] = v.block.Hash
		e.Stated = append(e.Stated, fmt.Sprintf("%s: %d %x", c.endpoints[i].name, v.block.Number, v.block.Hash))
	}
	return e
}

// prefer makes an endpoint the first one to be asked.
func (c *Client) prefer(index int) {
	c.endpoints[index].doubted.Store(false)
	if int(c.preferred.Swap(int64(index))) != index {
		c.log.Warn("L1 endpoint changed", "endpoint", c.endpoints[index].name)
	}
}

// turn prefers the next endpoint, because the present one lags, stands still, or contradicts itself.
func (c *Client) turn() {
	if n := len(c.endpoints); n > 1 {
		present := int(c.preferred.Load())
		c.endpoints[present].doubted.Store(true)
		c.prefer((present + 1) % n)
	}
}

// sendToAll sends a transaction to every endpoint, and returns their answers. A blob transaction goes to one after the other,
// unless one is slow. Two endpoints may lead to one node, and ethrex drops the blobs of a transaction that arrives twice at
// the same time: it then shows the transaction, and never mines it.
func (c *Client) sendToAll(ctx context.Context, raw []byte) []error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	blobs := len(raw) > 0 && raw[0] == types.BlobTxType
	errs, begun := make([]error, len(c.endpoints)), make(chan struct{})
	var wg sync.WaitGroup
	for i, e := range c.endpoints {
		answered := make(chan struct{})
		wg.Go(func() {
			errs[i] = c.ask(ctx, e, new(common.Hash), sendMethod, hexutil.Bytes(raw))
			close(answered)
			if <-begun; errs[i] == nil {
				time.AfterFunc(c.timeout/10, cancel) // a silent endpoint must not hold up the next transaction
			}
		})
		if blobs && i < len(c.endpoints)-1 {
			select {
			case <-answered:
			case <-time.After(c.timeout / 4):
			}
		}
	}
	close(begun)
	wg.Wait()
	return errs
}

const sendMethod = "eth_sendRawTransaction"

// broadcast sends a transaction to every endpoint, so that an endpoint that
// accepts it and does not pass it on cannot stop anchoring. The outcome
// is the best answer: accepted, then known or nonce used, then refused, then unknown.
func (c *Client) broadcast(ctx context.Context, raw []byte) error {
	var refused *AnswerError
	unsure := false
	failed := &TransportError{Method: sendMethod}
	for _, err := range c.sendToAll(ctx, raw) {
		var answer *AnswerError
		switch {
		case err == nil:
			return nil
		case errors.As(err, &answer) && !unsent(err) && !answer.limited():
			if refused == nil || harmless(answer.Message) {
				refused = answer
			}
			unsure = unsure || !answer.rejects()
		default:
			unsure = unsure || !unsent(err)
			failed.Causes = append(failed.Causes, err)
		}
	}
	if refused != nil {
		refused.Unsure = unsure
		return refused
	}
	return failed
}

// agreed asks every endpoint and returns the value that a quorum states; key tells values apart. If too few endpoints have the
// value and they agree on it, the answer is that it does not exist yet: ErrNotFound, or the refusal that a quorum gave.
func agreed[T any](ctx context.Context, c *Client, at Tag, ask func(*endpoint) (T, error), key func(T) string) (T, error) {
	return revoted(ctx, c, func() (T, error) { return agreedOnce(c, at, ask, key) })
}

func agreedOnce[T any](c *Client, at Tag, ask func(*endpoint) (T, error), key func(T) string) (T, error) {
	values, errs := make([]T, len(c.endpoints)), make([]error, len(c.endpoints))
	var wg sync.WaitGroup
	for i, e := range c.endpoints {
		wg.Go(func() { values[i], errs[i] = ask(e) })
	}
	wg.Wait()
	var none T
	var absent error
	refused := 0
	split := &QuorumError{At: at, Need: c.quorum}
	count := map[string]int{}
	for i, err := range errs {
		name := c.endpoints[i].name
		if err != nil {
			split.Causes = append(split.Causes, err)
			split.Stated = append(split.Stated, fmt.Sprintf("%s: %v", name, err))
			if errors.Is(err, ErrNotFound) || answered(err) {
				refused++
				absent = err
			}
			continue
		}
		k := key(values[i])
		if count[k]++; count[k] >= c.quorum {
			return values[i], nil
		}
		split.Stated = append(split.Stated, fmt.Sprintf("%s: %.80s", name, k))
	}
	split.Split = len(count) > 1
	if !split.Split && absent != nil && (errors.Is(absent, ErrNotFound) || refused >= c.quorum) {
		return none, absent
	}
	return none, split
}

// NonceRange returns the lowest and the highest next nonce that the endpoints
// state for an account. So a caller can detect a use of a nonce that a single
// endpoint invents or hides.
func (c *Client) NonceRange(ctx context.Context, account [20]byte, at Tag) (least, most uint64, err error) {
	failed := &TransportError{Method: "eth_getTransactionCount"}
	var stated []uint64
	for _, e := range c.endpoints {
		n, err := readNonce(account, at, c.only(ctx, e))
		if err != nil {
			failed.Causes = append(failed.Causes, err)
			continue
		}
		stated = append(stated, n)
	}
	if len(stated) == 0 {
		return 0, 0, fmt.Errorf("read nonce of %x: %w", account, failed)
	}
	return slices.Min(stated), slices.Max(stated), nil
}
