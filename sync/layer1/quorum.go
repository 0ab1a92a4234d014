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

// retryVote repeats a vote that failed for an endpoint's rate limit. A vote that has its quorum waits for no rate limit.
func retryVote[T any](ctx context.Context, r *router, take func() (T, error)) (value T, err error) {
	err = r.withBackoff(ctx, func() (failed error) {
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
func (r *router) voteOn(ctx context.Context, at Tag) []vote {
	votes := make([]vote, len(r.endpoints))
	var wg sync.WaitGroup
	for i, e := range r.endpoints {
		wg.Go(func() {
			votes[i].block, votes[i].err = readBlock(at, r.oneEndpoint(ctx, e))
		})
	}
	wg.Wait()
	return votes
}

// agreedBlock reads a block that a quorum states. For a tag, it is the highest
// block that a quorum has reached.
func (r *router) agreedBlock(ctx context.Context, at Tag) (Block, error) {
	votes := r.voteOn(ctx, at)
	number, err := r.quorumHeight(at, votes)
	if err != nil {
		return Block{}, err
	}
	if at == Latest || at == Safe || at == Finalized {
		exact := r.voteOn(ctx, AtNumber(number))
		for i := range votes {
			if votes[i].err == nil && votes[i].block.Number == number {
				exact[i] = votes[i] // a repeated request could see another branch
			}
		}
		votes = exact
	}
	return r.majority(at, votes)
}

// quorumHeight returns the highest block number that a quorum has reached.
func (r *router) quorumHeight(at Tag, votes []vote) (uint64, error) {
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
	case n >= r.quorum:
		return numbers[n-r.quorum], nil
	case n+undecided >= r.quorum && undecided > 0:
		if n+len(limited) < r.quorum { // their votes would change nothing
			limited = nil
		}
		return 0, fmt.Errorf("read block %s: %w", at, errors.Join(append(limited, ErrNoFinality)...))
	}
	return 0, r.noQuorum(at, votes)
}

// majority returns the block whose hash a quorum states. Later requests go to an
// endpoint of that quorum first.
func (r *router) majority(at Tag, votes []vote) (Block, error) {
	count := map[[32]byte]int{}
	for _, v := range votes {
		if v.err == nil {
			count[v.block.Hash]++
		}
	}
	agrees := func(v vote) bool { return v.err == nil && count[v.block.Hash] >= r.quorum }
	if p := r.preferred.Load(); agrees(votes[p]) {
		return votes[p].block, nil
	}
	if i := slices.IndexFunc(votes, agrees); i >= 0 {
		r.prefer(i)
		return votes[i].block, nil
	}
	return Block{}, r.noQuorum(at, votes)
}

func (r *router) noQuorum(at Tag, votes []vote) error {
	e := &QuorumError{At: at, Need: r.quorum}
	seen := map[uint64][32]byte{}
	for i, v := range votes {
		if v.err != nil {
			e.Causes = append(e.Causes, v.err)
			e.Stated = append(e.Stated, fmt.Sprintf("%s: %v", r.endpoints[i].name, v.err))
			continue
		}
		if hash, ok := seen[v.block.Number]; ok && hash != v.block.Hash {
			e.Split = true
		}
		seen[v.block.Number] = v.block.Hash
		e.Stated = append(e.Stated, fmt.Sprintf("%s: %d %x", r.endpoints[i].name, v.block.Number, v.block.Hash))
	}
	return e
}

// agreed asks every endpoint and returns the value that a quorum states; key tells values apart. If too few endpoints have the
// value and they agree on it, the answer is that it does not exist yet: ErrNotFound, or the refusal that a quorum gave.
func agreed[T any](ctx context.Context, r *router, at Tag, ask func(*endpoint) (T, error), key func(T) string) (T, error) {
	return retryVote(ctx, r, func() (T, error) { return agreedOnce(r, at, ask, key) })
}

func agreedOnce[T any](r *router, at Tag, ask func(*endpoint) (T, error), key func(T) string) (T, error) {
	values, errs := make([]T, len(r.endpoints)), make([]error, len(r.endpoints))
	var wg sync.WaitGroup
	for i, e := range r.endpoints {
		wg.Go(func() { values[i], errs[i] = ask(e) })
	}
	wg.Wait()
	var none T
	var absent error
	refused := 0
	split := &QuorumError{At: at, Need: r.quorum}
	count := map[string]int{}
	for i, err := range errs {
		name := r.endpoints[i].name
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
		if count[k]++; count[k] >= r.quorum {
			return values[i], nil
		}
		split.Stated = append(split.Stated, fmt.Sprintf("%s: %.80s", name, k))
	}
	split.Split = len(count) > 1
	if !split.Split && absent != nil && (errors.Is(absent, ErrNotFound) || refused >= r.quorum) {
		return none, absent
	}
	return none, split
}
