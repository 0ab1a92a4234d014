package layer1

// A scan reads the logs of every block of a stretch, and passes them on in order. It begins with one query at a time. It adds a
// concurrent query after each round that was answered quickly, and halves their number after a slow round or a failure.

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/ethereum/go-ethereum/core/types"
)

// maxLanes is how many queries of one scan run at once, at most. Together they cover no more than WidestSpan blocks.
const maxLanes = 32

// query asks for the contract's logs in the blocks from to to, inclusive, that match topics. A topic is a
// hash, a list of alternatives, or nil for any.
type query struct {
	from, to    uint64
	newestFirst bool
	topics      []any
}

func (q query) empty() bool { return q.from > q.to }

// cut splits a query after so many blocks, in its direction.
func (q query) cut(blocks uint64) (first, rest query) {
	first, rest = q, q
	switch {
	case blocks > q.to-q.from:
		rest.from = q.to + 1
	case q.newestFirst:
		first.from, rest.to = q.to-blocks+1, q.to-blocks
	default:
		first.to, rest.from = q.from+blocks-1, q.from+blocks
	}
	return first, rest
}

// visitor takes the logs of some blocks, in the chain's order.
type visitor func([]types.Log) (done bool, err error)

// page is the answer to one query of logs.
type page struct {
	logs   []types.Log
	blocks uint64
	err    error
}

// scan passes the logs of a query to visit until visit is done.
func (c *Contract) scan(ctx context.Context, q query, visit visitor) error {
	for lanes := uint64(1); !q.empty(); {
		began := time.Now()
		pages := c.round(ctx, q, lanes)
		if err := pages[0].err; err != nil && lanes == 1 {
			return err
		}
		next := min(lanes+1, maxLanes, WidestSpan/c.client.router.logSpan())
		if time.Since(began) > c.client.router.timeout/4 {
			next = lanes / 2
		}
		for _, p := range pages {
			if p.err != nil { // the next round begins with these blocks
				next = lanes / 2
				break
			}
			if done, err := visit(p.logs); err != nil || done {
				return err
			}
			_, q = q.cut(p.blocks)
		}
		lanes = max(1, next)
	}
	return nil
}

// round reads the first blocks of a query in so many lanes at once. Its pages have no gap up to the first one with an error.
// Only a single lane waits for a rate limit: several give way at once, because anchoring needs the endpoint too.
func (c *Contract) round(ctx context.Context, q query, lanes uint64) []page {
	r := c.client.router
	if lanes == 1 {
		p, err := agreed(ctx, r, *logsAt(r, c.address, q))
		p.err = err
		return []page{p}
	}
	read := make([][]page, lanes)
	width := c.client.router.logSpan()
	var all sync.WaitGroup
	for i := 0; i < len(read) && !q.empty(); i++ {
		var own query
		own, q = q.cut(width)
		all.Go(func() {
			for !own.empty() {
				p, _, err := logsAt(r, c.address, own).put(ctx, r)
				p.err = err
				if read[i] = append(read[i], p); p.err != nil {
					return
				}
				_, own = own.cut(p.blocks)
			}
		})
	}
	all.Wait()
	return slices.Concat(read...)
}

// LogSpans returns how many blocks one query of logs covers at present, and how many one round of a scan's concurrent
// queries does.
func (c *Client) LogSpans() (query, round uint64) {
	query = c.router.logSpan()
	return query, maxLanes * query
}
