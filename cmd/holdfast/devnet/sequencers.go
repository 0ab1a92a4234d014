package devnet

// The flow reaches the sequencers as orders reach them from a gateway: whichever holds the lease takes the next group.
// A group that is fenced is not submitted again.

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// drillLease is the duration of a drill's leases.
const drillLease = 2 * time.Second

// sequencers compete for the lease.
type sequencers struct {
	replicas *replicas
	log      *slog.Logger
	groups   chan group
	running  []*sequencer
	started  int

	mu     sync.Mutex // guards epochs and their fields
	epochs []*epoch   // in the order in which they began to trade
}

// group is a part of the flow, with the function that gets its result.
type group struct {
	transitions []command.Transition
	done        func(client.Result)
}

// sequencer is a trading core with its own connections.
type sequencer struct {
	name   string
	core   *faultyCore
	client *client.Client
	killed atomic.Bool
	stop   func() // hands the lease over, and waits
}

// epoch is one lease, and what its holder was told.
type epoch struct {
	holder      *sequencer
	granted     *pb.LeadResponse
	answered    uint64 // newest submission with a receipt
	first, last uint64 // accepted sequences that were acknowledged; 0 for none
}

func newSequencers(r *replicas, log *slog.Logger) *sequencers {
	return &sequencers{replicas: r, log: log, groups: make(chan group)}
}

// submit waits until a holder of the lease takes a group.
func (s *sequencers) submit(ctx context.Context, ts []command.Transition, done func(client.Result)) error {
	select {
	case s.groups <- group{ts, done}:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// start starts a sequencer. Only the first one is a primary.
func (s *sequencers) start(ctx context.Context, mode pb.CoreMode) (*sequencer, error) {
	c, err := client.New(client.Config{Endpoints: s.replicas.endpoints(), Logger: s.log})
	if err != nil {
		return nil, err
	}
	core, closeCore, err := openCore(ctx, s.replicas.options.Engine)
	if err != nil {
		return nil, errors.Join(err, c.Close())
	}
	s.started++
	q := &sequencer{name: fmt.Sprint("sequencer", s.started), core: &faultyCore{GroupCore: core}, client: c}
	cfg := client.CoreConfig{
		Name: q.name, Checked: mode == pb.CoreMode_CORE_MODE_CHECKED, Standby: s.started > 1, LeaseDuration: drillLease,
		Trade: func(ctx context.Context, t *client.Tenure) error { return s.trade(ctx, q, t) },
	}
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	var running sync.WaitGroup
	running.Go(func() {
		defer closeCore()
		if failed := c.RunGroupCore(ctx, q.core, cfg); ctx.Err() == nil && !q.killed.Load() {
			s.replicas.fail(failed)
		}
		_ = c.Close() // it only closes connections
	})
	q.stop = func() { cancel(); running.Wait() }
	s.running = append(s.running, q)
	return q, nil
}

// kill cuts all connections of a sequencer for good. So it neither resigns nor hears of its submissions in flight.
func (q *sequencer) kill() {
	q.killed.Store(true)
	_ = q.client.Close() // it only closes connections
}

// replace stops every sequencer but the successors. The holder stops last, so that only a successor can follow it.
func (s *sequencers) replace(successors ...*sequencer) {
	holder := s.newest().holder
	for _, q := range s.running {
		if q != holder && !slices.Contains(successors, q) {
			q.stop()
		}
	}
	if holder != nil && !slices.Contains(successors, holder) {
		holder.stop()
	}
	s.running = successors
}

// trade submits the flow during one lease.
func (s *sequencers) trade(ctx context.Context, q *sequencer, t *client.Tenure) error {
	e := &epoch{holder: q, granted: t.Granted}
	s.mu.Lock()
	s.epochs = append(s.epochs, e)
	s.mu.Unlock()
	for {
		select {
		case <-ctx.Done():
			return nil
		case g := <-s.groups:
			err := t.Submit(g.transitions, func(r client.Result) { s.note(e, r); g.done(r) })
			if err != nil && !errors.Is(err, client.ErrFenced) {
				return err
			}
		}
	}
}

func (s *sequencers) note(e *epoch, r client.Result) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, receipt := range r.Receipts {
		e.answered = max(e.answered, receipt.GetSequence())
		if client.Accepted(receipt) {
			if e.last = receipt.GetAcceptedSequence(); e.first == 0 {
				e.first = e.last
			}
		}
	}
}

// newest returns a copy of the newest epoch, or the zero value.
func (s *sequencers) newest() epoch {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.epochs) == 0 {
		return epoch{}
	}
	return *s.epochs[len(s.epochs)-1]
}

func (e epoch) number() uint64 { return e.granted.GetLease().GetEpoch() }

// acceptedIn returns a test for load.firstWrite. It passes once the newest epoch fits, and has had a transition
// accepted.
func (s *sequencers) acceptedIn(fits func(epoch) bool) func(client.Result) bool {
	return func(client.Result) bool {
		e := s.newest()
		return fits(e) && e.first > 0
	}
}

// overlaps describes each violation of the rule that at most one epoch writes: all that an epoch was told is accepted
// must lie after its own start in the history, and not after the next epoch's.
func overlaps(epochs []*epoch) (broken []string) {
	for i, e := range epochs {
		began := e.granted.GetMark().GetSequence()
		if e.first > 0 && e.first <= began {
			broken = append(broken, fmt.Sprintf("epoch %d began after sequence %d, and wrote %d", e.number(), began, e.first))
		}
		if i == 0 {
			continue
		}
		if old := epochs[i-1]; old.number() >= e.number() || old.last > began {
			broken = append(broken, fmt.Sprintf("epoch %d wrote sequence %d, and epoch %d began after %d",
				old.number(), old.last, e.number(), began))
		}
	}
	return broken
}
