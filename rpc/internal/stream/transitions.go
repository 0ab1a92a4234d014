package stream

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

const (
	// pageItems is how many transitions or records make one piece of paced work, and at most one message.
	pageItems = 2048
	// pageBytes is the size at which a message of transitions ends. Only receipts with many fills reach it.
	pageBytes = 256 << 10
)

// Estimates of the CPU time for one transition.
const (
	codecCost  = 50 * time.Nanosecond // to decode it, or to encode it
	replayCost = time.Microsecond
)

// sendTransitions sends the transitions of a batch that come after the mark.
func (r *reader) sendTransitions(ctx context.Context, b span) error {
	rest, err := r.transitions(ctx, b, r.at.sequence, b.last)
	if err != nil {
		return err
	}
	var notes []byte
	if r.replay != nil && len(rest) > 0 {
		if notes, err = r.annex(ctx, b); err != nil {
			return err
		}
	}
	for chunk := range slices.Chunk(rest, pageItems) {
		if r.replay != nil {
			if err = r.makeReceipts(ctx, b, notes, chunk); err != nil {
				return err
			}
		}
		p := transitionPages{at: r.at}
		if err = r.pace(ctx, r.Pace.Bulk, b, len(chunk), codecCost, func() error { return p.encode(chunk, r.replay) }); err != nil {
			return err
		}
		for i := range p.pages {
			if err = r.send(&p.pages[i]); err != nil {
				return err
			}
		}
		r.at = p.at
	}
	return nil
}

// pace runs work on n transitions of a batch. A reader that keeps up is in one of the two newest batches, and must
// not wait behind snapshots and archives. The work on any other batch goes to older.
func (r *reader) pace(
	ctx context.Context, older func(context.Context, func() error) error, b span, n int, each time.Duration, work func() error,
) error {
	if b.start.batch+1 < r.history.Batch {
		return older(ctx, work)
	}
	if err := r.Pace.Live(ctx, time.Duration(n)*each); err != nil {
		return err
	}
	return work()
}

// transitions returns those of a batch that come after one sequence, up to and including another.
func (r *reader) transitions(ctx context.Context, b span, after, last uint64) ([]command.Transition, error) {
	if after == last {
		return nil, nil
	}
	all := r.history.Next.Transitions
	if b.header != nil {
		payload, err := r.payload(ctx, b.header)
		if err != nil {
			return nil, err
		}
		err = r.pace(ctx, r.Pace.Bulk, b, int(b.header.Transitions), codecCost, func() (failed error) {
			all, failed = batch.DecodePayload(payload, batch.DefaultLimits())
			return failed
		})
		if err != nil {
			return nil, fmt.Errorf("decode batch %d: %w", b.header.Number, err)
		}
	}
	return all[after-b.start.sequence : last-b.start.sequence], nil
}

// transitionPages encodes transitions as FollowResponses.
type transitionPages struct {
	at mark // after the last transition that was added

	pages []wire.Raw
	page  []byte // the one that is being filled; nil if there is none
	body  int    // where its AcceptedTransitions begins
	left  int    // transitions that are still to be added
	size  int    // estimate of the bytes of all pages
}

// encode makes the pages of consecutive transitions. With a replay it adds the receipts that the replay has just made.
func (p *transitionPages) encode(transitions []command.Transition, with *replay) (err error) {
	p.left, p.size = len(transitions), len(transitions)*itemBytes
	if with != nil {
		p.size += len(with.receipts)
	}
	begin := 0
	for i := range transitions {
		var receipt []byte
		if with != nil {
			receipt, begin = with.receipts[begin:with.ends[i]], with.ends[i]
		}
		err = cmp.Or(err, p.add(&transitions[i], receipt))
	}
	return err
}

func (p *transitionPages) add(t *command.Transition, receipt []byte) error {
	if p.page == nil {
		p.page, p.body = wire.Open(make([]byte, 0, markBytes+min(p.size, pageBytes)), message(responseTransitions))
		p.page = wire.AppendUvarint(p.page, number(1), p.at.batch+1)
	}
	dst, accepted := wire.Open(p.page, message(2))
	dst = wire.AppendUvarint(dst, number(1), p.at.sequence+1)
	dst, at := wire.Open(dst, message(2))
	dst, err := wire.AppendTransition(dst, t)
	if err != nil {
		return fmt.Errorf("transition %d: %w", p.at.sequence+1, err)
	}
	dst = wire.Close(dst, at)
	if receipt != nil {
		dst = wire.AppendBytes(dst, message(3), receipt)
	}
	p.page = wire.Close(dst, accepted)
	p.at.sequence++
	if p.left--; p.left == 0 || len(p.page) >= pageBytes {
		p.pages = append(p.pages, appendMark(wire.Close(p.page, p.body), p.at))
		p.page = nil
	}
	return nil
}
