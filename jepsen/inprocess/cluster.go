package inprocess

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/jepsen/loopback"
)

// timeout is much longer than anything takes on a busy machine.
const timeout = 4 * time.Minute

// heartbeat is longer than a busy machine stalls a process, which can be over two seconds. Few tests wait for it: Start
// begins the first election, and a leader that stops hands over.
const heartbeat = 6 * time.Second

// Options describe a cluster. The zero value is one replica, "node1", of a development chain.
type Options struct {
	IDs []string
	// RPCAddrs are the addresses that the replicas advertise for their API, by position; nil for none that can be dialled.
	RPCAddrs []string
	// Genesis begins the history. A chain id, version or payload kind of 0 gets the usual value.
	Genesis command.Genesis
	// Configure changes a node's configuration each time that it opens.
	Configure func(*cluster.Config)
	// Attach starts what runs on a replica, each time that it has opened. Stop calls detach before it closes the node.
	Attach func(*Replica) (detach func(), err error)
	// OnFatal hears of a replica that would have exited. If it is nil, Close returns those errors.
	OnFatal func(id string, err error)
	Logger  *slog.Logger
}

// Cluster is a group of replicas. Only one goroutine may stop and open them.
type Cluster struct {
	Replicas []*Replica
	Peers    []cluster.Peer

	options Options
	dir     string

	mu     sync.Mutex // guards fatals
	fatals []error
}

// Replica is one member. Node is nil while it is stopped, and each Open makes a new Machine.
type Replica struct {
	cluster.Peer
	Dir     string
	Machine *fsm.Machine
	Node    *cluster.Node
	Logger  *slog.Logger

	of       *Cluster
	listener net.Listener // holds the address until the first Open
	detach   func()
}

// Start opens all replicas in a new temporary directory, and begins an election. It does not wait for a leader.
func Start(o Options) (_ *Cluster, err error) {
	if o.IDs == nil {
		o.IDs = []string{"node1"}
	}
	g := &o.Genesis
	g.ChainID, g.ProgramVersion = cmp.Or(g.ChainID, 1337), cmp.Or(g.ProgramVersion, 1)
	g.MinVersion = cmp.Or(g.MinVersion, fsm.BaseVersion)
	g.PayloadKind = cmp.Or(g.PayloadKind, uint8(batch.PayloadTransitions))
	c := &Cluster{options: o}
	if c.dir, err = os.MkdirTemp("", "holdfast-cluster"); err != nil {
		return nil, fmt.Errorf("make the cluster's directory: %w", err)
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, c.Close())
		}
	}()
	host, logger := loopback.OwnHost(), cmp.Or(o.Logger, slog.New(slog.DiscardHandler))
	for i, id := range o.IDs {
		r := &Replica{Dir: filepath.Join(c.dir, id), Logger: logger.With("node", id), of: c}
		if r.listener, err = net.Listen("tcp", net.JoinHostPort(host, "0")); err != nil {
			return nil, fmt.Errorf("take a free port: %w", err)
		}
		r.Peer = cluster.Peer{ID: id, Addr: r.listener.Addr().String(), RPCAddr: "rpc-" + id}
		if o.RPCAddrs != nil {
			r.RPCAddr = o.RPCAddrs[i]
		}
		c.Replicas, c.Peers = append(c.Replicas, r), append(c.Peers, r.Peer)
	}
	for _, r := range c.Replicas {
		if err = r.Open(); err != nil {
			return nil, err
		}
	}
	if len(c.Replicas) > 1 {
		if err = c.campaign(); err != nil {
			return nil, fmt.Errorf("begin the first election: %w", err)
		}
	}
	return c, nil
}

// campaign waits until all replicas vote, and makes a random one a candidate, unless a timer was faster.
func (c *Cluster) campaign() error {
	deadline := time.Now().Add(timeout)
	for slices.ContainsFunc(c.Replicas, func(r *Replica) bool { return r.Node.Status().NoVote }) {
		if time.Now().After(deadline) {
			return errors.New("not all replicas vote")
		}
		time.Sleep(2 * time.Millisecond)
	}
	if slices.ContainsFunc(c.Replicas, func(r *Replica) bool { return r.Node.Term() > 1 }) {
		return nil
	}
	r := c.Replicas[rand.IntN(len(c.Replicas))] //nolint:gosec // any replica will do
	if err := r.Node.Campaign(); err != nil {   // a stall of the machine can outlast this call's timeout
		r.Logger.Warn("the first election waits for Raft's timer", slog.Any("error", err))
	}
	return nil
}

// Open starts a stopped replica on what its directory holds.
func (r *Replica) Open() (err error) {
	o := &r.of.options
	fatal := func(err error) { r.of.fatal(r.ID, err) }
	config := cluster.Config{
		NodeID: r.ID, DataDir: r.Dir, Bind: r.Addr, Listener: r.listener, Peers: r.of.Peers, Genesis: o.Genesis,
		Seals: cluster.NewSealFeed(), OnFatal: fatal,
		HeartbeatTimeout: heartbeat, DiskHangLimit: timeout, DiskSlowLimit: timeout, StallLimit: timeout,
	}
	if len(o.IDs) == 1 {
		config.HeartbeatTimeout = 50 * time.Millisecond // the first election waits for this timer, and there is no rival
	}
	if o.Configure != nil {
		o.Configure(&config)
	}
	r.listener = nil
	r.Machine = fsm.New(fsm.Config{NodeID: r.ID, Logger: r.Logger, OnSeal: config.Seals.Add, OnFatal: fatal})
	if r.Node, err = cluster.Open(context.Background(), config, r.Machine, r.Logger); err == nil && o.Attach != nil {
		r.detach, err = o.Attach(r)
	}
	if err != nil {
		return fmt.Errorf("open %s: %w", r.ID, err)
	}
	return nil
}

// Stop closes a replica, unless it is stopped. A leader hands over first.
func (r *Replica) Stop() error {
	if r.listener != nil {
		_ = r.listener.Close() // it never opened
	}
	if r.Node == nil {
		return nil
	}
	if r.detach != nil {
		r.detach()
	}
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	err := r.Node.Close(ctx)
	r.Node, r.detach = nil, nil
	if err != nil {
		return fmt.Errorf("close %s: %w", r.ID, err)
	}
	return nil
}

// Leader waits for a replica that takes writes.
func (c *Cluster) Leader(ctx context.Context) (*Replica, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	for ; ctx.Err() == nil; time.Sleep(2 * time.Millisecond) {
		for _, r := range c.Replicas {
			if r.Node != nil && r.Node.IsLeader() {
				return r, nil
			}
		}
	}
	return nil, fmt.Errorf("wait for a leader: %w", ctx.Err())
}

func (c *Cluster) fatal(id string, err error) {
	if c.options.OnFatal != nil {
		c.options.OnFatal(id, err)
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.fatals = append(c.fatals, fmt.Errorf("%s would have exited: %w", id, err))
}

// Close stops all replicas and removes their directories.
func (c *Cluster) Close() error {
	var errs []error
	for _, r := range c.Replicas {
		errs = append(errs, r.Stop())
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	return errors.Join(errors.Join(errs...), errors.Join(c.fatals...), os.RemoveAll(c.dir))
}
