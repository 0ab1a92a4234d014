package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/figures"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/latency"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/jepsen/workload"
	"github.com/holdfast-rollup/holdfast/sync/zkvm"
)

// group is a cluster in this process that is put under load.
type group struct{ figures.Replicas }

func (g *group) open(ctx context.Context, dir string, n int, logStore string) error {
	listeners := make([]net.Listener, n)
	peers := make([]cluster.Peer, n)
	for i := range listeners {
		var err error
		if listeners[i], err = new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0"); err != nil {
			closeAll(listeners)
			return fmt.Errorf("take a free port: %w", err)
		}
		peers[i] = cluster.Peer{ID: fmt.Sprintf("node%d", i+1), Addr: listeners[i].Addr().String()}
	}
	for i := range peers {
		if err := g.Start(ctx, dir, logStore, i, peers, listeners[i]); err != nil {
			closeAll(listeners[i:])
			return err
		}
	}
	return g.Elect(ctx)
}

func closeAll(listeners []net.Listener) {
	for _, l := range listeners {
		if l != nil {
			_ = l.Close() // the replica that took it may have closed it
		}
	}
}

// setUp opens n sessions, splits the flow of a seed into parts, and imports their accounts.
func (g *group) setUp(ctx context.Context, seed uint64, n, parts int) ([]*figures.Caller, []*workload.Market, error) {
	setup, flows, err := workload.Split(seed, workload.Options{Accounts: parts, Markets: 4}, parts)
	if err != nil {
		return nil, nil, err
	}
	var sessions []*figures.Caller
	if err = g.retryAfterElection(ctx, func() (failed error) {
		sessions, failed = g.Sessions(ctx, n, 0)
		return failed
	}); err != nil {
		return nil, nil, err
	}
	for part := range slices.Chunk(setup, 1024) {
		if err = g.retryAfterElection(ctx, func() error { return sessions[0].Submit(ctx, g.Leader, part, true) }); err != nil {
			return nil, nil, fmt.Errorf("import accounts: %w", err)
		}
	}
	return sessions, flows, nil
}

// maxAttempts is the number of leaders under which retryAfterElection tries a step.
const maxAttempts = 5

// retryAfterElection repeats a step under the next leader if the leader lost its term meanwhile, as it may on a busy machine.
func (g *group) retryAfterElection(ctx context.Context, step func() error) error {
	for try := 1; ; try++ {
		term := g.Leader.Term()
		err := step()
		if err == nil || ctx.Err() != nil || try == maxAttempts || g.Leader.IsLeader() && g.Leader.Term() == term {
			return err
		}
		if err = g.Elect(ctx); err != nil {
			return err
		}
	}
}

// callerFunc is the work of caller i, which adds its latencies to took.
type callerFunc func(ctx context.Context, i int, took *latency.Histogram) error

// drive runs n callers side by side, and seals batches meanwhile. It returns their latencies, and the seconds that they took.
func (g *group) drive(ctx context.Context, n int, call callerFunc) (*latency.Histogram, float64, error) {
	latencies := make([]latency.Histogram, n)
	defer g.sealing(ctx)()
	start := time.Now()
	eg, running := errgroup.WithContext(ctx)
	for i := range n {
		eg.Go(func() error { return call(running, i, &latencies[i]) })
	}
	if err := eg.Wait(); err != nil {
		return nil, 0, errors.Join(err, g.FatalError())
	}
	took := time.Since(start)
	all := new(latency.Histogram)
	for i := range latencies {
		all.Merge(&latencies[i])
	}
	return all, took.Seconds(), nil
}

// trade submits one transition of a flow after the other until the time is up.
func trade(
	ctx context.Context, c *figures.Caller, at *cluster.Node, flow workload.Flow, took *latency.Histogram, end time.Time,
) error {
	one := make([]command.Transition, 1)
	for began := time.Now(); began.Before(end) && flow.Next(&one[0]); {
		if err := c.Submit(ctx, at, one, false); err != nil {
			return err
		}
		now := time.Now()
		took.Add(now.Sub(began))
		began = now
	}
	return nil
}

// sealing keeps the open batch below its limit until the caller calls end.
func (g *group) sealing(ctx context.Context) (end func()) {
	ctx, cancel := context.WithCancel(ctx)
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		tick := time.NewTicker(50 * time.Millisecond)
		defer tick.Stop()
		for {
			select {
			case <-ctx.Done():
				return
			case <-tick.C:
			}
			for i, n := range g.Nodes {
				if n.IsLeader() {
					seal(ctx, n, g.Machines[i])
				}
			}
		}
	}()
	return func() { cancel(); <-ended }
}

// seal seals the open batch if it is large. After an error the next tick tries again, with the leader of that moment.
func seal(ctx context.Context, n *cluster.Node, m *fsm.Machine) {
	const large = 50_000
	status := m.Status()
	if status.Open.Transitions < large {
		return
	}
	c := command.Cut{Number: status.Cut.Number, TimeMs: time.Now().UnixMilli(), ProgramVersion: zkvm.ProgramVersion}
	if c.Number == 0 {
		c.Number = status.Open.Number
		if _, err := n.Propose(ctx, command.TypeCut, c.Append(nil)); err != nil {
			return
		}
	}
	if m.WaitSealing(ctx) == nil {
		_, _ = n.Propose(ctx, command.TypeSeal, command.Seal(c).Append(nil))
	}
}

// rounds calls round n times, unless ctx ends before, and reports each round.
func rounds(ctx context.Context, n int, progress figures.Progress, round func(i int) error) error {
	for i := range n {
		if err := ctx.Err(); err != nil {
			return err
		}
		progress("round %d of %d", i+1, n)
		if err := round(i); err != nil {
			return err
		}
	}
	return ctx.Err()
}
