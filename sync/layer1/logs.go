package layer1

// How many blocks a query of logs may cover, and how long it takes, differs from one endpoint to the next by four orders of
// magnitude. So each endpoint has a span of its own: it begins small, is halved whenever the endpoint refuses a query or
// does not end it in time, and grows while answers come quickly.

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/ethereum/go-ethereum/core/types"
)

const (
	firstSpan = 128 // blocks
	// WidestSpan is the most blocks in one query of logs, which is the limit of providers' paid plans.
	WidestSpan = 10_000
	// forgetAfter is how many answered queries the client waits for before it tries a refused width again. The endpoint may have
	// refused it for the number of logs in those blocks, or in a busy moment.
	forgetAfter = 1024
)

// span is how many blocks one query of logs to an endpoint covers. The zero value is ready.
type span struct {
	mu      sync.Mutex // guards the fields below
	next    uint64     // 0 before the first query
	refused uint64     // the smallest width that was refused lately; 0 for none
	fits    uint64     // the widest query that was answered, unless one as narrow was refused since
	good    int        // queries answered since
}

func (s *span) width() uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.next == 0 {
		s.next = firstSpan
	}
	return s.next
}

// answered notes a query of so many blocks that was answered, and whether quickly.
func (s *span) answered(width uint64, quickly bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.good++; s.good >= forgetAfter {
		s.refused, s.good = 0, 0
	}
	s.fits = max(s.fits, width)
	if width < s.next || !quickly {
		return
	}
	s.next = min(2*width, WidestSpan)
	if s.refused > width {
		s.next = min(s.next, width+(s.refused-width)/2) // between the answered width and the refused one
	}
}

// refuse notes a query of so many blocks that was too much for the endpoint.
func (s *span) refuse(width uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.fits >= width {
		s.fits = 0
	}
	s.next, s.refused, s.good = max(1, width/2, s.fits), width, 0
}

// logsAt asks for the first blocks of a query, as many as an endpoint answers for at once. Under a quorum all endpoints
// must answer for the same blocks, whatever their own limits.
func logsAt(r *router, address common.Address, q query) *question[page] {
	if r.quorum > 1 {
		q, _ = q.cut(r.logSpan())
	}
	ask := func(ctx context.Context, e *endpoint) (p page, _ error) {
		for rest := q; !rest.empty() && (p.blocks == 0 || r.quorum > 1); _, rest = q.cut(p.blocks) {
			logs, width, err := r.logsOf(ctx, e, address, rest)
			if err != nil {
				return page{}, err
			}
			p.logs, p.blocks = append(p.logs, logs...), p.blocks+width
		}
		slices.SortStableFunc(p.logs, func(a, b types.Log) int { return cmp.Compare(a.BlockNumber, b.BlockNumber) })
		return p, nil
	}
	return &question[page]{method: "eth_getLogs", at: AtNumber(q.to), ask: ask, key: func(p page) string {
		var sum [32]byte
		for i := range p.logs {
			l := &p.logs[i]
			sum = sha256.Sum256(fmt.Appendf(sum[:], "%d %x %x %x %x", l.BlockNumber, l.BlockHash, l.TxHash, l.Topics, l.Data))
		}
		return fmt.Sprintf("%d logs %x", len(p.logs), sum)
	}}
}

// logsOf asks one endpoint for logs, and halves the number of blocks for as long as the query is too much for it.
func (r *router) logsOf(ctx context.Context, e *endpoint, address common.Address, q query) ([]types.Log, uint64, error) {
	for {
		width := min(e.span.width(), q.to-q.from+1)
		filter := struct {
			Address   common.Address `json:"address"`
			FromBlock hexutil.Uint64 `json:"fromBlock"`
			ToBlock   hexutil.Uint64 `json:"toBlock"`
			Topics    []any          `json:"topics"` // ethrex before August 2026 requires it, even if it is empty
		}{address, hexutil.Uint64(q.from), hexutil.Uint64(q.from + width - 1), append([]any{}, q.topics...)}
		if q.newestFirst {
			filter.FromBlock, filter.ToBlock = hexutil.Uint64(q.to-width+1), hexutil.Uint64(q.to)
		}
		var logs []types.Log
		began := time.Now()
		err := r.oneEndpoint(ctx, e)(&logs, "eth_getLogs", filter)
		if err == nil {
			e.span.answered(width, time.Since(began) < r.timeout/4)
			return slices.DeleteFunc(logs, func(l types.Log) bool {
				outside := l.BlockNumber < uint64(filter.FromBlock) || l.BlockNumber > uint64(filter.ToBlock)
				return l.Removed || l.Address != address || len(l.Topics) == 0 || outside
			}), width, nil
		}
		if ctx.Err() != nil || width == 1 || !r.queryTooLarge(ctx, e, err) {
			return nil, 0, err
		}
		e.span.refuse(width)
	}
}

// queryTooLarge says whether an endpoint may answer a smaller query than the one that ended with err. After a time-out, a cut
// connection or a gateway's error it may, if it still answers a cheap request, even with a rate limit.
func (r *router) queryTooLarge(ctx context.Context, e *endpoint, err error) bool {
	if answer, ok := errors.AsType[*AnswerError](err); ok {
		return !answer.rateLimited() && answer.Code != codeNoMethod
	}
	if is[*http.MaxBytesError](err) {
		return true
	}
	if unsent(err) {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, r.longest())
	defer cancel()
	err = r.identify(ctx, e)
	return err == nil || pauseAfter(err, firstPause) > 0
}

// logSpan is how many blocks the next query of logs to the preferred endpoints would cover.
func (r *router) logSpan() uint64 {
	width := uint64(WidestSpan)
	for _, e := range r.ranked()[:r.quorum] {
		width = min(width, e.span.width())
	}
	return width
}

// LogLag is by how many blocks an endpoint's logs may trail its blocks, so a reader reads that many again.
const LogLag = 4

// LogsExpired reports whether every endpoint answers that it lacks the logs of a block.
func (c *Contract) LogsExpired(ctx context.Context, block uint64) bool {
	return !slices.ContainsFunc(c.client.router.ranked(), func(e *endpoint) bool {
		_, _, err := c.client.router.logsOf(ctx, e, c.address, query{from: block, to: block})
		return !IsPruned(err)
	})
}
