package replay

// Anybody may publish a checkpoint on L1. A reader trusts one only because its headers are the contract's, and its
// records have the root in them. It checks that before it builds any state.

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/internal/published"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

const (
	// rereadAfter is for how long a checkpoint is skipped that could not be read.
	rereadAfter = time.Minute
	// concurrentHeaders is how many headers of a checkpoint are compared with L1 at a time.
	concurrentHeaders = 8
)

var (
	errNonePublished = fmt.Errorf("%w is published on L1", ErrNoStart)
	errIncomplete    = errors.New("it leaves out unclaimed withdrawals")
)

// Published reads the checkpoints on L1 of one contract, and remembers which are false. One goroutine uses it.
type Published struct {
	contract *layer1.Contract
	beacon   *da.Beacon // nil without one
	Discards bool       // it only checks states, which then cannot be loaded
	refused  map[layer1.Notice]refusedNotice
	complete map[layer1.Notice]bool // those that were found true and complete
	scanned  map[uint64]commitScan  // by the batch at which a rebuild begins
}

type refusedNotice struct {
	err error
	at  time.Time
}

// NewPublished returns a reader. Without a beacon it cannot read checkpoints in blobs.
func NewPublished(contract *layer1.Contract, beacon *da.Beacon) *Published {
	return &Published{
		contract: contract, beacon: beacon,
		refused: map[layer1.Notice]refusedNotice{}, complete: map[layer1.Notice]bool{},
		scanned: map[uint64]commitScan{},
	}
}

// PublishedState is a checkpoint that was found true.
type PublishedState struct {
	published.Head
	Name   string
	Size   int
	packed bytes.Buffer
}

// NameOf names a published checkpoint in reports.
func NameOf(n layer1.Notice) string {
	return fmt.Sprintf("published checkpoint of batch %d by 0x%x", n.Batch, n.Publisher)
}

// Load builds the state.
func (s *PublishedState) Load(config fsm.Config) (*fsm.Replayer, error) {
	r, err := published.Open(&s.packed, s.Header.Number)
	if err != nil {
		return nil, err
	}
	return fsm.ReplayAt(config, s.Header, r.Records)
}

// Notices lists the checkpoints of the batches first to last, the newest batch first. Here and below, every read is of
// the latest block: verified batches do not change, and reading may take longer than a node keeps a block's state.
func (p *Published) Notices(ctx context.Context, first, last uint64) ([]layer1.Notice, error) {
	at, err := p.contract.Client().Block(ctx, layer1.Latest)
	if err != nil {
		return nil, err
	}
	all, err := p.contract.Notices(ctx, at)
	all = slices.DeleteFunc(all, func(n layer1.Notice) bool { return n.Batch < first || n.Batch > last })
	slices.SortStableFunc(all, func(a, b layer1.Notice) int { return cmp.Compare(b.Batch, a.Batch) })
	return all, err
}

// Newest returns the newest true checkpoint that a start admits. Without one the error wraps errNonePublished, unless a
// source has failed that may answer later.
func (p *Published) Newest(ctx context.Context, q Start, refuse func(string, error)) (*PublishedState, error) {
	notices, err := p.Notices(ctx, q.First, q.Last)
	if err != nil {
		return nil, err
	}
	var incomplete *PublishedState
	err = errNonePublished
	for _, n := range notices {
		s := &PublishedState{Name: NameOf(n), Size: n.Size}
		keep := io.Writer(&s.packed)
		if p.Discards {
			keep = io.Discard
		}
		known := p.refused[n]
		var failed error
		switch s.Head, failed = p.check(ctx, n, keep); {
		case failed == nil && p.complete[n]:
			return s, nil
		case failed == nil && q.Kind == AnyOnL1:
			incomplete = cmp.Or(incomplete, s)
		case failed == nil:
			failed = errIncomplete
		case ctx.Err() != nil:
			return nil, context.Cause(ctx)
		case mayAnswer(failed):
			err = fmt.Errorf("%s: %w", s.Name, failed)
		case err == errNonePublished: //nolint:errorlint // the first reason is kept
			err = fmt.Errorf("%w: %s: %s", err, s.Name, failed.Error())
		}
		if failed != nil && known.err == nil {
			refuse(s.Name, failed)
		}
	}
	if incomplete != nil && errors.Is(err, errNonePublished) {
		return incomplete, nil
	}
	return nil, err
}

// mayAnswer reports whether a checkpoint could not be read because a source failed.
func mayAnswer(err error) bool { return Unanswered(err) && !errors.Is(err, published.ErrFalse) }

// check reads a checkpoint, copies it to keep, and notes whether it is complete.
func (p *Published) check(ctx context.Context, n layer1.Notice, keep io.Writer) (published.Head, error) {
	if r, ok := p.refused[n]; ok && (errors.Is(r.err, published.ErrFalse) || time.Since(r.at) < rereadAfter) {
		return published.Head{}, r.err
	}
	head, withdrawals, err := p.read(ctx, n, keep)
	if err == nil {
		p.complete[n], err = p.coversUnpaid(ctx, head.Spans, withdrawals)
	}
	if err != nil && ctx.Err() == nil {
		p.refused[n] = refusedNotice{err, time.Now()}
	}
	return head, err
}

func (p *Published) read(
	ctx context.Context, n layer1.Notice, keep io.Writer,
) (_ published.Head, withdrawals uint64, err error) {
	switch {
	case n.Size > published.MaxSize:
		return published.Head{}, 0, fmt.Errorf("%w: it has %d bytes", published.ErrFalse, n.Size)
	case n.Blobs && p.beacon == nil:
		return published.Head{}, 0,
			fmt.Errorf("%w: it is in blobs; name a consensus client (--beacon or da.beacon)", da.ErrNoProvider)
	}
	at, err := p.contract.Client().Block(ctx, layer1.Latest)
	if err != nil {
		return published.Head{}, 0, err
	}
	next, stop := iter.Pull2(p.contract.Parts(ctx, n, at))
	defer stop()
	parts := &partReader{next: func() ([]byte, error) {
		part, failed, more := next()
		if !more {
			return nil, io.EOF
		}
		return p.dataOf(ctx, n, part, failed)
	}}
	r, err := published.Open(io.TeeReader(io.LimitReader(parts, int64(n.Size)), keep), n.Batch)
	root := r.Header.PostRoot
	if err == nil && n.Batch == 0 {
		root, err = p.contract.GenesisRoot(ctx, at)
	} else if err == nil {
		err = p.checkHeader(ctx, &r.Header)
	}
	if err == nil {
		withdrawals, err = r.Check(root)
	}
	if err == nil { // last, so that only a whole true state can cause so many requests
		err = p.checkSpans(ctx, r.Spans)
	}
	return r.Head, withdrawals, err
}

// dataOf returns the bytes that a transaction carries, unless it could not be read.
func (p *Published) dataOf(ctx context.Context, n layer1.Notice, part da.Carrier, err error) (data []byte, _ error) {
	if errors.Is(err, layer1.ErrIndirectPart) {
		return nil, fmt.Errorf("%w: %w", published.ErrFalse, err)
	}
	if err != nil || !n.Blobs {
		return part.Input, err
	}
	blobs, err := p.beacon.Blobs(ctx, part.Block, part.Hashes)
	for i := range blobs {
		if data, err = blobs[i].AppendData(data); err != nil {
			return nil, fmt.Errorf("%w: %w", published.ErrFalse, err)
		}
	}
	return data, err
}

// partReader joins the parts of a checkpoint, and asks for each only when it is needed.
type partReader struct {
	next func() ([]byte, error)
	rest []byte
}

func (r *partReader) Read(p []byte) (n int, err error) {
	for len(r.rest) == 0 {
		if r.rest, err = r.next(); err != nil {
			return 0, err
		}
	}
	n = copy(p, r.rest)
	r.rest = r.rest[n:]
	return n, nil
}

// checkHeader compares a header of a checkpoint with the contract's.
func (p *Published) checkHeader(ctx context.Context, h *batch.Header) error {
	held, err := p.contract.Inspect(ctx, h.Number, layer1.Latest)
	if err == nil && !held.Verified() { // the endpoint trails
		return fmt.Errorf("%w: it has not verified batch %d", layer1.ErrBehind, h.Number)
	}
	if err == nil && held.HeaderHash != h.Hash() {
		return fmt.Errorf("%w: L1 holds another header of batch %d", published.ErrFalse, h.Number)
	}
	return err
}

func (p *Published) checkSpans(ctx context.Context, spans []published.Span) error {
	reads, running := errgroup.WithContext(ctx)
	reads.SetLimit(concurrentHeaders)
	for i := 0; i < len(spans) && running.Err() == nil; i++ {
		reads.Go(func() error { return p.checkHeader(running, &spans[i].Header) })
	}
	return cmp.Or(reads.Wait(), ctx.Err())
}

// coversUnpaid reports whether L1 has paid all of so many withdrawals that are in none of the spans.
func (p *Published) coversUnpaid(ctx context.Context, spans []published.Span, withdrawals uint64) (bool, error) {
	var others []uint64
	for i := uint64(0); i < withdrawals; i++ {
		if len(spans) > 0 && i == spans[0].First {
			i, spans = spans[0].End()-1, spans[1:]
		} else {
			others = append(others, i)
		}
	}
	paid, err := p.contract.Claimed(ctx, others, layer1.Latest)
	return err == nil && !slices.Contains(paid, false), err
}
