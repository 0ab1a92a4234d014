package layer1

// A replica makes the same calls at every block, some of them for each token. On a chain with slots, the first call at
// a new head takes all recent ones along in one request. A bundle only saves requests: whatever it leaves unanswered is
// asked alone, so errors have one source.

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/ethereum/go-ethereum/common"

	"github.com/holdfast-rollup/holdfast/sync/layer1/internal/bundle"
)

const (
	// recursFor is for how many blocks a call is taken along after its last use.
	recursFor = 32
	// maxRecurring bounds the calls that are taken along, apart from those of tokens.
	maxRecurring = 48
	// bundledBlocks is of how many blocks the answers are kept.
	bundledBlocks = 8
)

// bundles is what the client remembers of its bundles.
type bundles struct {
	mu     sync.Mutex // guards the fields below
	recent map[bundle.Call]recurring
	blocks cache[[32]byte, *bundledBlock]
}

type recurring struct {
	known  bundle.Answer
	usedAt uint64 // block
}

type bundledBlock struct {
	began   time.Time
	turn    chan struct{} // holds a value during a request, and guards answers
	answers map[bundle.Call]bundle.Answer
}

// bundled returns the result of a call at a view on a chain with slots. It is empty if the call must be made alone.
func (c *Client) bundled(ctx context.Context, call bundle.Call, at Tag) ([]byte, error) {
	ref, view := at.viewed()
	block, known := c.blocks.Peek(ref.Hash)
	if !view || !known || c.Slot(block) == 0 || len(call.Data) > bundle.MaxData {
		return nil, nil
	}
	answers, err := c.together(ctx, block, []bundle.Call{call})
	if err != nil || answers[0].Outcome != bundle.Returned {
		return nil, err
	}
	return []byte(answers[0].Data), nil
}

// together returns the answers to calls at a block. It fails only if single requests would make things worse.
func (c *Client) together(ctx context.Context, at Block, calls []bundle.Call) ([]bundle.Answer, error) {
	b := &c.bundles
	block := b.open(at, calls)
	select {
	case block.turn <- struct{}{}:
		defer func() { <-block.turn }()
	case <-ctx.Done():
		return nil, &TransportError{Method: "eth_call", Causes: []error{ctx.Err()}}
	}
	if queries := b.missing(block, calls, c.Slot(at) > 0 && at.Number >= c.heads.last().Number); len(queries) > 0 {
		answers, err := c.askBundle(ctx, at, queries)
		if err != nil && (ctx.Err() != nil || pauseAfter(err, firstPause) > 0) {
			return nil, err
		}
		for i, q := range queries {
			block.answers[q.Call] = answers[i]
			b.learn(q.Call, answers[i])
		}
	}
	answers := make([]bundle.Answer, len(calls))
	for i, call := range calls {
		answers[i] = block.answers[call]
	}
	return answers, nil
}

// open notes the use of calls at a block, and returns that block's answers.
func (b *bundles) open(at Block, calls []bundle.Call) *bundledBlock {
	b.mu.Lock()
	defer b.mu.Unlock()
	block, ok := b.blocks.Get(at.Hash)
	if !ok || at.Hash == ([32]byte{}) || time.Since(block.began) > cachedFor {
		block = &bundledBlock{time.Now(), make(chan struct{}, 1), map[bundle.Call]bundle.Answer{}}
		b.blocks.Add(at.Hash, block)
		maps.DeleteFunc(b.recent, func(_ bundle.Call, r recurring) bool { return r.usedAt+recursFor < at.Number })
	}
	for _, call := range calls {
		if r, known := b.recent[call]; known || ofToken(call) || b.hasSpace() {
			b.recent[call] = recurring{r.known, max(r.usedAt, at.Number)}
		}
	}
	return block
}

func ofToken(call bundle.Call) bool { return call.Kind == bundle.Token || call.Kind == bundle.Probe }

func (b *bundles) hasSpace() bool {
	others := 0
	for call := range b.recent {
		if !ofToken(call) {
			others++
		}
	}
	return others < maxRecurring
}

// missing returns the calls that were not made at a block. The first request at a head also gets the recent calls.
func (b *bundles) missing(block *bundledBlock, calls []bundle.Call, head bool) (queries []bundle.Query) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if head && len(block.answers) == 0 {
		calls = slices.AppendSeq(slices.Clone(calls), maps.Keys(b.recent))
	}
	for _, call := range calls {
		if _, made := block.answers[call]; !made {
			queries = append(queries, bundle.Query{Call: call, Known: b.recent[call].known})
		}
	}
	slices.SortFunc(queries, func(x, y bundle.Query) int {
		return cmp.Or(cmp.Compare(x.Kind, y.Kind), bytes.Compare(x.To[:], y.To[:]), cmp.Compare(x.Data, y.Data))
	})
	return slices.Compact(queries)
}

// learn notes a call's newest answer, which the next bundle then only has to confirm.
func (b *bundles) learn(call bundle.Call, answer bundle.Answer) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if r, ok := b.recent[call]; ok && answer.Outcome != bundle.Unanswered {
		b.recent[call] = recurring{answer, r.usedAt}
	}
}

// askBundle returns an answer to each query, also with an error. Votes are counted for each call, so a token that
// answers differently on each node does not take the other answers with it.
func (c *Client) askBundle(ctx context.Context, at Block, queries []bundle.Query) ([]bundle.Answer, error) {
	ctx, cancel := context.WithTimeout(ctx, 2*c.router.stall) // reads of the contract wait meanwhile
	defer cancel()
	var votes sync.Map
	var voted atomic.Int64
	answers, err := agreed(ctx, c.router, question[[]bundle.Answer]{
		method: "eth_call", at: at.View(),
		key: func(all []bundle.Answer) string { return fmt.Sprintf("%x", sha256.Sum256(fmt.Appendf(nil, "%x", all))) },
		ask: func(ctx context.Context, e *endpoint) ([]bundle.Answer, error) {
			all, failed := c.bundleOf(ctx, e, at, queries)
			if failed != nil && (!IsRefusal(failed) || pauseAfter(failed, firstPause) > 0) {
				return nil, failed
			} else if failed != nil { // the endpoint may answer single calls
				all = make([]bundle.Answer, len(queries))
			}
			if _, again := votes.Swap(e, all); !again && voted.Add(1) == int64(c.router.quorum) {
				time.AfterFunc(c.router.grace(), cancel) // if they differ, a further vote is not worth a long wait
			}
			return all, failed
		},
	})
	if err == nil {
		return answers, nil
	}
	if voted.Load() >= int64(c.router.quorum) {
		err = nil
	}
	answers = make([]bundle.Answer, len(queries))
	for i := range answers {
		voters := map[bundle.Answer]int{}
		for _, all := range votes.Range {
			a := all.([]bundle.Answer)[i]
			if voters[a]++; voters[a] == c.router.quorum && a.Outcome != bundle.Unanswered {
				answers[i] = a
			}
		}
	}
	return answers, err
}

// bundleOf asks one endpoint, in as many requests as its limit on gas requires. Two blocks with one parent are of
// different slots, so on a chain with slots the result itself shows that it is of the right block.
func (c *Client) bundleOf(
	ctx context.Context, e *endpoint, at Block, queries []bundle.Query,
) (all []bundle.Answer, _ error) {
	identified := c.Slot(at) > 0
	for rest := queries; len(rest) > 0; rest = queries[len(all):] {
		text, _, err := c.askAt(ctx, e, "eth_call", callArgs{Data: bundle.Encode(rest)}, at.View())
		if err != nil {
			return nil, err
		}
		page, err := bundle.Decode(common.FromHex(text), rest)
		if err != nil {
			return nil, err
		}
		all = append(all, page.Answers...)
		identified = identified && page.TimeMs == at.TimeMs && page.ParentHash == at.ParentHash
	}
	if identified {
		return all, nil
	}
	return all, c.checkCanonical(ctx, e, at.View())
}
