package layer1

// A search for events does not read the logs of every block. Each event changes a mark in the contract's state, and the state at
// past blocks can be read. The search leaves out stretches of blocks whose first and last mark are equal, and halves the others
// until one query covers their logs. Where no node has the old states, it follows hints, or reads the logs of all blocks.

import (
	"context"

	"github.com/ethereum/go-ethereum/core/types"

	"github.com/holdfast-rollup/holdfast/sync/layer1/contract"
)

// mark is the part of the contract's state that the events of a query change.
type mark struct {
	number uint64
	hash   [32]byte
}

// markReader takes the mark out of the contract's state, which is read by an inspection of one batch.
type markReader struct {
	batch uint64
	of    func(contract.InspectOutput) mark // nil if the events leave no mark: all logs are read then
	// withoutState reads the blocks whose states no endpoint keeps; nil scans them all.
	withoutState func(context.Context, query, scanFunc) (done bool, err error)
}

// scanFunc passes the logs of a query to the visitor of a search.
type scanFunc func(query) (done bool, err error)

// dense is the number of queries for each event up to which reading all logs costs less than further halving.
const dense = 8

// search is one walk through the blocks of a query.
type search struct {
	contract *Contract
	markReader
	visit visitor
}

// search passes the logs of a query to visit, like scan, but may leave out blocks in which the mark does not change.
func (c *Contract) search(ctx context.Context, q query, m markReader, visit visitor) error {
	if m.of == nil || q.empty() || q.to-q.from < c.client.router.logSpan() {
		return c.scan(ctx, q, visit)
	}
	s := search{c, m, visit}
	after, err := s.at(ctx, q.to)
	if err != nil {
		return err
	}
	oldest, before, err := s.oldest(ctx, q)
	if err != nil {
		return err
	}
	withoutState, seen := q, q
	withoutState.to, seen.from = oldest, oldest+1
	older := func() (bool, error) {
		scan := func(q query) (bool, error) { return s.scan(ctx, q) }
		if m.withoutState == nil || withoutState.to-withoutState.from < c.client.router.logSpan() {
			return scan(withoutState)
		}
		return m.withoutState(ctx, withoutState, scan)
	}
	_, err = inOrder(q, older, func() (bool, error) { return s.part(ctx, seen, before, after) })
	return err
}

// oldest returns about the oldest block of a query whose state an endpoint has, and its mark; the query's last block and nil
// if it finds none.
func (s *search) oldest(ctx context.Context, q query) (block uint64, m *mark, err error) {
	if m, err = s.at(ctx, q.from); m != nil || err != nil {
		return q.from, m, err
	}
	block = q.to
	for depth := uint64(firstDepth); depth < q.to-q.from; depth *= 2 {
		older, err := s.at(ctx, q.to-depth)
		if older == nil {
			return block, m, err
		}
		block, m = q.to-depth, older
	}
	return block, m, nil
}

// at reads the mark after a block; nil if no endpoint has the contract's state there.
func (s *search) at(ctx context.Context, block uint64) (*mark, error) {
	c := s.contract
	state, err := read(ctx, c, AtNumber(block), c.binding.PackInspect(s.batch), c.binding.UnpackInspect)
	if IsRefusal(err) || is[*QuorumError](err) {
		return nil, nil //nolint:nilnil // documented
	}
	if err != nil {
		return nil, err
	}
	out := s.of(state)
	return &out, nil
}

func (s *search) scan(ctx context.Context, q query) (done bool, err error) {
	err = s.contract.scan(ctx, q, func(logs []types.Log) (_ bool, failed error) {
		done, failed = s.visit(logs)
		return done, failed
	})
	return done, err
}

// part searches the blocks of q. before is the mark after the block before them, and after is the mark after the last one.
func (s *search) part(ctx context.Context, q query, before, after *mark) (done bool, err error) {
	if q.empty() || before == nil || after == nil {
		return s.scan(ctx, q)
	}
	if *before == *after {
		return false, nil
	}
	events := after.number - min(before.number, after.number)
	if queries := (q.to - q.from) / s.contract.client.router.logSpan(); queries == 0 || events > 1 && queries/dense < events {
		return s.scan(ctx, q)
	}
	low, high := q, q
	low.to = q.from + (q.to-q.from)/2
	high.from = low.to + 1
	between, err := s.at(ctx, low.to)
	if err != nil {
		return false, err
	}
	return inOrder(q,
		func() (bool, error) { return s.part(ctx, low, before, between) },
		func() (bool, error) { return s.part(ctx, high, between, after) })
}

// inOrder searches the older and the newer blocks of a query in its direction, until one search is done.
func inOrder(q query, older, newer func() (bool, error)) (done bool, err error) {
	if q.newestFirst {
		older, newer = newer, older
	}
	if done, err = older(); done || err != nil {
		return done, err
	}
	return newer()
}
