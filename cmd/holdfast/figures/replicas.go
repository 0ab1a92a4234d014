package figures

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"path/filepath"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
	"golang.org/x/sync/errgroup"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/session"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/fsm/tree/fast"
	"github.com/holdfast-rollup/holdfast/sync/zkvm"
)

// Caller is a session with its next sequence number.
type Caller struct{ session, next uint64 }

// Replicas is one cluster in this process.
type Replicas struct {
	Nodes    []*cluster.Node
	Machines []*fsm.Machine // of the nodes
	Leader   *cluster.Node
	fatal    atomic.Pointer[error]
	Wrap     func(raft.LogStore) raft.LogStore // may be nil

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

// Start opens replica i of the peers.
func (g *Replicas) Start(ctx context.Context, dir, logStore string, i int, peers []cluster.Peer, listener net.Listener) error {
	p := peers[i]
	onFatal := func(err error) { g.fatal.CompareAndSwap(nil, &err) }
	config := MachineConfig(i)
	config.OnFatal, config.NodeID = onFatal, p.ID
	machine := fsm.New(config)
	opened, err := cluster.Open(ctx, cluster.Config{
		NodeID: p.ID, DataDir: filepath.Join(dir, p.ID), Bind: p.Addr, Peers: peers, Listener: listener,
		SnapshotInterval: time.Hour, // a measurement takes its snapshots itself
		LogStore:         logStore, OnFatal: onFatal, Seams: cluster.Seams{WrapLogStore: g.Wrap},
		Genesis: command.Genesis{ProgramVersion: zkvm.ProgramVersion, PayloadKind: uint8(batch.PayloadTransitions), Limits: command.DefaultLimits()},
	}, timedMachine{machine, &g.lastApply}, slog.New(slog.DiscardHandler))
	if err != nil {
		return fmt.Errorf("open %s: %w", p.ID, err)
	}
	g.Nodes, g.Machines = append(g.Nodes, opened), append(g.Machines, machine)
	return nil
}

// MachineConfig returns the configuration of a replica's state machine.
func MachineConfig(i int) fsm.Config {
	return fsm.Config{Hasher: fast.Hash, Parallel: fast.Parallel, Memory: new(fast.Memory).Take, Seed: uint64(i)}
}

// Elect waits for a leader.
func (g *Replicas) Elect(outer context.Context) error {
	ctx, cancel := context.WithTimeout(outer, 30*time.Second)
	defer cancel()
	tick := time.NewTicker(5 * time.Millisecond)
	defer tick.Stop()
	for {
		for _, n := range g.Nodes {
			if n.IsLeader() {
				g.Leader = n
				return nil
			}
		}
		select {
		case <-ctx.Done():
			return errors.Join(errors.New("no replica became the leader before the wait ended"), context.Cause(outer), g.FatalError())
		case <-tick.C:
		}
	}
}

// FatalError returns the first error that has stopped a replica.
func (g *Replicas) FatalError() error {
	if err := g.fatal.Load(); err != nil {
		return *err
	}
	return nil
}

// Close stops all replicas.
func (g *Replicas) Close() error {
	var errs []error
	ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
	defer cancel()
	for _, n := range g.Nodes {
		if n != g.Leader {
			errs = append(errs, n.Close(ctx))
		}
	}
	if g.Leader != nil { // last, when no other replica is left to take over
		errs = append(errs, g.Leader.Close(ctx))
	}
	return errors.Join(append(errs, g.FatalError())...)
}

// Propose commits a command. A refusal by the state machine is an error.
func Propose(ctx context.Context, leader *cluster.Node, t command.Type, body []byte) (*fsm.Result, error) {
	result, err := leader.Propose(ctx, t, body)
	if err != nil {
		return nil, err
	}
	return result, result.Err
}

// OpenSession opens the session of a nonce, or finds it.
func OpenSession(ctx context.Context, leader *cluster.Node, number, attempt uint64) (*Caller, error) {
	open := command.SessionOpen{Owner: "holdfast bench", TimeMs: time.Now().UnixMilli()}
	binary.BigEndian.PutUint64(open.Nonce[:], number)
	binary.BigEndian.PutUint64(open.Nonce[8:], attempt)
	result, err := Propose(ctx, leader, command.TypeSessionOpen, open.Append(nil))
	if err != nil {
		return nil, fmt.Errorf("open a session: %w", err)
	}
	return &Caller{session: result.Session, next: 1}, nil
}

// Sessions opens n sessions. The same attempt finds the same sessions again, and another opens new ones.
func (g *Replicas) Sessions(ctx context.Context, n int, attempt uint64) ([]*Caller, error) {
	out := make([]*Caller, n)
	eg, ctx := errgroup.WithContext(ctx)
	eg.SetLimit(256)
	for i := range out {
		eg.Go(func() (err error) {
			out[i], err = OpenSession(ctx, g.Leader, uint64(i), attempt)
			return err
		})
	}
	return out, eg.Wait()
}

// Submit submits transitions and returns when they are executed. With setup each must be accepted, and a duplicate
// counts as executed, so that the caller may retry after an error.
func (c *Caller) Submit(ctx context.Context, leader *cluster.Node, ts []command.Transition, setup bool) error {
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
