package figures

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"path/filepath"
	"slices"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
	"golang.org/x/sync/errgroup"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/latency"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/session"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/fsm/tree/fast"
	"github.com/holdfast-rollup/holdfast/jepsen/workload"
	"github.com/holdfast-rollup/holdfast/sync/zkvm"
)

// caller is a session with its next sequence number.
type caller struct{ session, next uint64 }

// replicas is one cluster in this process.
type replicas struct {
	nodes    []*cluster.Node
	machines []*fsm.Machine // of the nodes
	leader   *cluster.Node
	fatal    atomic.Pointer[error]
	wrap     func(raft.LogStore) raft.LogStore // may be nil

	lastApply atomic.Int64 // nanoseconds that a machine took for its newest entries
}

// timedMachine records how long it took to apply its newest entries.
type timedMachine struct {
	*fsm.Machine
	took *atomic.Int64
}

func (m timedMachine) ApplyBatch(logs []*raft.Log) []any {
	start := time.Now()
	results := m.Machine.ApplyBatch(logs)
	m.took.Store(int64(time.Since(start)))
	return results
}

func (g *replicas) open(ctx context.Context, dir string, n int, logStore string) error {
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
		if err := g.start(ctx, dir, logStore, i, peers, listeners[i]); err != nil {
			closeAll(listeners[i:])
			return err
		}
	}
	return g.elect(ctx)
}

// start opens replica i of the peers.
func (g *replicas) start(ctx context.Context, dir, logStore string, i int, peers []cluster.Peer, listener net.Listener) error {
	p := peers[i]
	onFatal := func(err error) { g.fatal.CompareAndSwap(nil, &err) }
	config := machineConfig(i)
	config.OnFatal, config.NodeID = onFatal, p.ID
	machine := fsm.New(config)
	opened, err := cluster.Open(ctx, cluster.Config{
		NodeID: p.ID, DataDir: filepath.Join(dir, p.ID), Bind: p.Addr, Peers: peers, Listener: listener,
		SnapshotInterval: time.Hour, // a measurement takes its snapshots itself
		LogStore:         logStore, OnFatal: onFatal, Seams: cluster.Seams{WrapLogStore: g.wrap},
		Genesis: command.Genesis{ProgramVersion: zkvm.ProgramVersion, PayloadKind: uint8(batch.PayloadTransitions), Limits: command.DefaultLimits()},
	}, timedMachine{machine, &g.lastApply}, slog.New(slog.DiscardHandler))
	if err != nil {
		return fmt.Errorf("open %s: %w", p.ID, err)
	}
	g.nodes, g.machines = append(g.nodes, opened), append(g.machines, machine)
	return nil
}

// machineConfig returns the configuration of a replica's state machine.
func machineConfig(i int) fsm.Config {
	return fsm.Config{Hasher: fast.Hash, Parallel: fast.Parallel, Memory: new(fast.Memory).Take, Seed: uint64(i)}
}

func closeAll(listeners []net.Listener) {
	for _, l := range listeners {
		if l != nil {
			_ = l.Close() // the replica that took it may have closed it
		}
	}
}

// elect waits for a leader.
func (g *replicas) elect(outer context.Context) error {
	ctx, cancel := context.WithTimeout(outer, 30*time.Second)
	defer cancel()
	tick := time.NewTicker(5 * time.Millisecond)
	defer tick.Stop()
	for {
		for _, n := range g.nodes {
			if n.IsLeader() {
				g.leader = n
				return nil
			}
		}
		select {
		case <-ctx.Done():
			return errors.Join(errors.New("no replica became the leader before the wait ended"), context.Cause(outer), g.fatalError())
		case <-tick.C:
		}
	}
}

func (g *replicas) fatalError() error {
	if err := g.fatal.Load(); err != nil {
		return *err
	}
	return nil
}

func (g *replicas) close() error {
	var errs []error
	ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
	defer cancel()
	for _, n := range g.nodes {
		if n != g.leader {
			errs = append(errs, n.Close(ctx))
		}
	}
	if g.leader != nil { // last, when no other replica is left to take over
		errs = append(errs, g.leader.Close(ctx))
	}
	return errors.Join(append(errs, g.fatalError())...)
}

// propose commits a command. A refusal by the state machine is an error.
func propose(ctx context.Context, leader *cluster.Node, t command.Type, body []byte) (*fsm.Result, error) {
	result, err := leader.Propose(ctx, t, body)
	if err != nil {
		return nil, err
	}
	return result, result.Err
}

// openSession opens the session of a nonce, or finds it.
func openSession(ctx context.Context, leader *cluster.Node, number, attempt uint64) (*caller, error) {
	open := command.SessionOpen{Owner: "holdfast bench", TimeMs: time.Now().UnixMilli()}
	binary.BigEndian.PutUint64(open.Nonce[:], number)
	binary.BigEndian.PutUint64(open.Nonce[8:], attempt)
	result, err := propose(ctx, leader, command.TypeSessionOpen, open.Append(nil))
	if err != nil {
		return nil, fmt.Errorf("open a session: %w", err)
	}
	return &caller{session: result.Session, next: 1}, nil
}

// sessions opens n sessions. The same attempt finds the same sessions again, and another opens new ones.
func (g *replicas) sessions(ctx context.Context, n int, attempt uint64) ([]*caller, error) {
	out := make([]*caller, n)
	eg, ctx := errgroup.WithContext(ctx)
	eg.SetLimit(256)
	for i := range out {
		eg.Go(func() (err error) {
			out[i], err = openSession(ctx, g.leader, uint64(i), attempt)
			return err
		})
	}
	return out, eg.Wait()
}

// setUp opens n sessions, splits the flow of a seed into parts, and imports their accounts.
func (g *replicas) setUp(ctx context.Context, seed uint64, n, parts int) ([]*caller, []*workload.Market, error) {
	setup, flows, err := workload.Split(seed, workload.Options{Accounts: parts, Markets: 4}, parts)
	if err != nil {
		return nil, nil, err
	}
	var sessions []*caller
	if err = g.retryAfterElection(ctx, func() (failed error) {
		sessions, failed = g.sessions(ctx, n, 0)
		return failed
	}); err != nil {
		return nil, nil, err
	}
	for part := range slices.Chunk(setup, 1024) {
		if err = g.retryAfterElection(ctx, func() error { return sessions[0].submit(ctx, g.leader, part, true) }); err != nil {
			return nil, nil, fmt.Errorf("import accounts: %w", err)
		}
	}
	return sessions, flows, nil
}

// maxAttempts is the number of leaders under which retryAfterElection tries a step.
const maxAttempts = 5

// retryAfterElection repeats a step under the next leader if the leader lost its term meanwhile, as it may on a busy machine.
func (g *replicas) retryAfterElection(ctx context.Context, step func() error) error {
	for try := 1; ; try++ {
		term := g.leader.Term()
		err := step()
		if err == nil || ctx.Err() != nil || try == maxAttempts || g.leader.IsLeader() && g.leader.Term() == term {
			return err
		}
		if err = g.elect(ctx); err != nil {
			return err
		}
	}
}

// submit submits transitions and returns when they are executed. With setup each must be accepted, and a duplicate
// counts as executed, so that the caller may retry after an error.
func (c *caller) submit(ctx context.Context, leader *cluster.Node, ts []command.Transition, setup bool) error {
	subs := make([]command.Submission, len(ts))
	for i, t := range ts {
		subs[i] = command.Submission{Session: c.session, Sequence: c.next + uint64(i), Transition: t}
	}
	receipts, _, err := leader.Submit(ctx, subs, []command.Ack{{Session: c.session, Low: c.next}})
	if err != nil {
		return err
	}
	for _, r := range receipts {
		executed := r.Status == session.Executed || setup && r.Status == session.Duplicate
		if !executed || setup && r.Code != state.Accepted {
			return fmt.Errorf("sequence %d: %s, %s", r.Sequence, r.Status, r.Code)
		}
	}
	c.next += uint64(len(ts))
	return nil
}

// callerFunc is the work of caller i, which adds its latencies to took.
type callerFunc func(ctx context.Context, i int, took *latency.Histogram) error

// drive runs n callers side by side, and seals batches meanwhile. It returns their latencies, and the seconds that they took.
func (g *replicas) drive(ctx context.Context, n int, call callerFunc) (*latency.Histogram, float64, error) {
	latencies := make([]latency.Histogram, n)
	defer g.sealing(ctx)()
	start := time.Now()
	eg, running := errgroup.WithContext(ctx)
	for i := range n {
		eg.Go(func() error { return call(running, i, &latencies[i]) })
	}
	if err := eg.Wait(); err != nil {
		return nil, 0, errors.Join(err, g.fatalError())
	}
	took := time.Since(start)
	all := new(latency.Histogram)
	for i := range latencies {
		all.Merge(&latencies[i])
	}
	return all, took.Seconds(), nil
}

// trade submits one transition of a flow after the other until the time is up.
func (c *caller) trade(ctx context.Context, at *cluster.Node, flow workload.Flow, took *latency.Histogram, end time.Time) error {
	one := make([]command.Transition, 1)
	for began := time.Now(); began.Before(end) && flow.Next(&one[0]); {
		if err := c.submit(ctx, at, one, false); err != nil {
			return err
		}
		now := time.Now()
		took.Add(now.Sub(began))
		began = now
	}
	return nil
}

// sealing keeps the open batch below its limit until the caller calls end.
func (g *replicas) sealing(ctx context.Context) (end func()) {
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
			for i, n := range g.nodes {
				if n.IsLeader() {
					seal(ctx, n, g.machines[i])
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
