package stream

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/session"
	"github.com/holdfast-rollup/holdfast/fsm/state"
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
	cost := codecCost
	if r.replay != nil {
		cost += replayCost
	}
	for chunk := range slices.Chunk(rest, pageItems) {
		p := transitionPages{at: r.at, appendReceipt: r.AppendReceipt}
		if err := r.pace(ctx, b, len(chunk), cost, func() error { return p.encode(b, chunk, r.replay) }); err != nil {
			return err
		}
		for i := range p.pages {
			if err := r.send(&p.pages[i]); err != nil {
				return err
			}
		}
		r.at = p.at
	}
	return nil
}

// pace runs work on n transitions of a batch. A reader that keeps up is in one of the two newest batches, and must
// not wait behind snapshots and archives.
func (r *reader) pace(ctx context.Context, b span, n int, each time.Duration, work func() error) error {
	if b.start.batch+1 < r.history.Batch {
		return r.Pace.Bulk(ctx, work)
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
		err = r.pace(ctx, b, int(b.header.Transitions), codecCost, func() (failed error) {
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
	at            mark // after the last transition that was added
	appendReceipt func(dst []byte, r *session.Receipt) []byte

	pages []wire.Raw
	page  []byte // the one that is being filled; nil if there is none
	body  int    // where its AcceptedTransitions begins
	left  int    // transitions that are still to be added
}

// encode makes the pages of consecutive transitions. With a replay it executes them, and adds their receipts.
func (p *transitionPages) encode(b span, transitions []command.Transition, with *replay) (err error) {
	p.left = len(transitions)
	if with == nil {
		for i := range transitions {
			err = cmp.Or(err, p.add(&transitions[i], nil))
		}
		return err
	}
	// A payload has no time for each transition. The batch's first time is the one that is also known before the seal.
	receipt := session.Receipt{Status: session.Executed, Batch: p.at.batch + 1, TimeMs: b.firstTimeMs}
	failed := with.apply(b.rules, transitions, func(i int, r *state.Receipt) {
		receipt.Receipt = *r
		err = cmp.Or(err, p.add(&transitions[i], &receipt))
	})
	return cmp.Or(failed, err)
}

func (p *transitionPages) add(t *command.Transition, receipt *session.Receipt) error {
	if p.page == nil {
		p.page, p.body = wire.Open(make([]byte, 0, markBytes+p.left*itemBytes), message(responseTransitions))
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
		dst, at = wire.Open(dst, message(3))
		dst = wire.Close(p.appendReceipt(dst, receipt), at)
	}
	p.page = wire.Close(dst, accepted)
	p.at.sequence++
	if p.left--; p.left == 0 || len(p.page) >= pageBytes {
		p.pages = append(p.pages, appendMark(wire.Close(p.page, p.body), p.at))
		p.page = nil
	}
	return nil
}
