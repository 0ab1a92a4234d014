package devnet

// A transition counts as acknowledged once its receipt has reached this process.

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/maphash"
	"slices"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/latency"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/jepsen/workload"
	"github.com/holdfast-rollup/holdfast/rpc/client"
)

const (
	groupSize = 256
	// groupInterval is the time between two groups of a flow with a rate. Each group has the transitions that are due since the
	// last one.
	groupInterval = 10 * time.Millisecond
	window        = 64
)

// acknowledged is an accepted transition whose receipt has arrived.
type acknowledged struct {
	sequence    uint64 // the accepted sequence, from the receipt
	fingerprint uint64 // fingerprint of the submitted transition
}

// load submits a flow through one session and keeps the results.
type load struct {
	flow   workload.Flow
	stream *client.Stream
	seed   maphash.Seed
	// renew opens another session after the cluster has lost this one. It is nil if a lost session is a defect.
	renew func(context.Context) (*client.Session, error)
	// sequencers take the flow in place of the stream, in a drill of theirs; nil otherwise.
	sequencers *sequencers
	disputes   []dispute // the orders that a drill made their cores get wrong
	reverts    []uint64  // the first batch of each revert by a drill's guardian

	mu            sync.Mutex // guards the fields below
	queue         [][]uint64 // fingerprints of the groups in flight, in order
	accepted      []acknowledged
	rejected      uint64
	refused       uint64 // receipts without an execution, which are a defect of this run
	latencies     latency.Histogram
	measure       bool                // whether results count in the measurements; false during the setup
	measuredCount uint64              // transitions acknowledged while measuring
	onResult      func(client.Result) // called with each result until it is reset
}

func newLoad(flow workload.Flow) *load { return &load{flow: flow, seed: maphash.MakeSeed()} }

func (l *load) open(ctx context.Context, session *client.Session) {
	l.stream = session.Stream(ctx, client.StreamConfig{Window: window}, l.result)
}

func (l *load) result(r client.Result) {
	l.mu.Lock()
	fingerprints := l.queue[0]
	l.queue = l.queue[1:]
	l.mu.Unlock()
	l.record(r, fingerprints)
}

// record keeps the result of a group.
func (l *load) record(r client.Result, fingerprints []uint64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for i, receipt := range r.Receipts {
		switch outcome := r.Outcome(i); {
		case outcome == client.OutcomeAcknowledged:
			l.accepted = append(l.accepted, acknowledged{receipt.GetAcceptedSequence(), fingerprints[i]})
		case outcome == client.OutcomeRejected:
			l.rejected++
		case l.sequencers == nil: // only a lease may end with submissions in flight
			l.refused++
		}
	}
	if l.measure {
		l.measuredCount += uint64(len(r.Receipts))
		l.latencies.Add(r.Latency)
	}
	if l.onResult != nil {
		l.onResult(r)
	}
}

// firstWrite returns a channel that gets the time of the next result for which fits is true. The caller must call
// stop.
func (l *load) firstWrite(fits func(client.Result) bool) (at <-chan time.Time, stop func()) {
	first := make(chan time.Time, 1)
	l.watch(func(r client.Result) {
		if fits(r) {
			select {
			case first <- time.Now():
			default:
			}
		}
	})
	return first, func() { l.watch(nil) }
}

// watch has fn called with each later result, or for nil nothing.
func (l *load) watch(fn func(client.Result)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.onResult = fn
}

func (l *load) send(ctx context.Context, ts []command.Transition) error {
	fingerprints := make([]uint64, len(ts))
	for i := range ts {
		fingerprints[i] = l.fingerprint(&ts[i])
	}
	if l.sequencers != nil {
		return l.sequencers.submit(ctx, ts, func(r client.Result) { l.record(r, fingerprints) })
	}
	l.mu.Lock()
	l.queue = append(l.queue, fingerprints)
	l.mu.Unlock()
	if err := l.stream.Send(ctx, ts); err != nil {
		l.mu.Lock()
		l.queue = l.queue[:len(l.queue)-1]
		l.mu.Unlock()
		return err
	}
	return nil
}

// setup submits the transitions that the flow needs before its first one.
func (l *load) setup(ctx context.Context, setup []command.Transition) error {
	for group := range slices.Chunk(setup, groupSize) {
		if err := l.send(ctx, group); err != nil {
			return fmt.Errorf("submit the flow's setup: %w", err)
		}
	}
	return nil
}

// run submits the flow at perSecond transitions a second, or with 0 as fast as the cluster takes them, until the flow
// or ctx ends.
func (l *load) run(ctx context.Context, perSecond int) error {
	l.mu.Lock()
	l.measure = true
	l.mu.Unlock()
	size := groupSize
	limiter := rate.NewLimiter(rate.Inf, groupSize)
	if perSecond > 0 {
		limiter = rate.NewLimiter(rate.Limit(perSecond), groupSize)
		size = min(groupSize, max(1, perSecond*int(groupInterval)/int(time.Second)))
	}
	for {
		group := make([]command.Transition, 0, size)
		var t command.Transition
		for len(group) < size && l.flow.Next(&t) {
			group = append(group, t)
		}
		if len(group) == 0 {
			return nil
		}
		if err := limiter.WaitN(ctx, len(group)); err != nil {
			return nil //nolint:nilerr // the only possible error is the end of ctx, which ends the flow
		}
		if err := l.send(ctx, group); err != nil {
			if l.renew != nil && errors.Is(err, client.ErrSessionLost) {
				err = l.reopen(ctx)
			}
			if ctx.Err() != nil {
				return nil //nolint:nilerr // the same
			}
			if err != nil {
				return fmt.Errorf("submit: %w", err)
			}
		}
	}
}

// fingerprint covers the fields that a transition keeps from its submission to the payload. The payload names orders
// by id only, and lists the orders that a cancel-all cancelled. So for cancels and amends it covers only the kind.
func (l *load) fingerprint(t *command.Transition) uint64 {
	kind := t.Kind
	if kind == command.CancelAll {
		kind = command.Cancel
	}
	b := []byte{byte(kind)}
	if kind != command.Cancel && kind != command.Amend {
		b = binary.BigEndian.AppendUint64(b, t.Account)
	}
	if kind == command.Place {
		b = append(b, byte(t.Side), byte(t.Type))
		b = binary.BigEndian.AppendUint32(b, t.Market)
		b = binary.BigEndian.AppendUint64(b, t.Size)
	}
	return maphash.Bytes(l.seed, b)
}

// counts returns the numbers of results so far.
func (l *load) counts() (accepted, rejected, refused uint64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return uint64(len(l.accepted)), l.rejected, l.refused
}

// measured returns the number of transitions acknowledged since the setup.
func (l *load) measured() uint64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.measuredCount
}

// latency returns two percentiles of the measured latencies, in milliseconds.
func (l *load) latency() Latency {
	l.mu.Lock()
	defer l.mu.Unlock()
	return Latency{P50: l.latencies.Percentile(50), P99: l.latencies.Percentile(99)}
}
