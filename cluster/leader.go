package cluster

import (
	"context"
	"crypto/rand"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster/internal/logclock"
	"github.com/holdfast-rollup/holdfast/cluster/internal/peers"
	"github.com/holdfast-rollup/holdfast/cluster/internal/task"
	"github.com/holdfast-rollup/holdfast/fsm/command"
)

// A tenure is one leadership term of this replica. At most one exists in this process at any time: the next begins only
// after everything that the one before started has returned. A tenure takes writes only after its term marker has been
// applied here, so every entry of earlier terms has been too.

const (
	markerBackoff = 10 * time.Millisecond
	dutyBackoff   = time.Second
	rottenBackoff = 10 * time.Second
	// defaultDutyLimit bounds a tenure's end while no duties are registered.
	defaultDutyLimit = 5 * time.Second
)

type dutySpec struct {
	run   func(ctx context.Context, term uint64) error
	limit time.Duration
}

// leadership turns each term that this replica wins into a tenure, in which it takes writes and runs the duties.
type leadership struct {
	cfg      *Config
	raft     *consensus
	machine  Machine
	writes   *writeGate
	proposer *proposer
	clock    *logclock.Clock
	peers    *peers.Set
	// background runs the node's own work of a leader, concurrently with the duties, until its context is cancelled.
	background func(context.Context)
	tasks      *task.Group
	logger     *slog.Logger
	fatal      func(error)

	notify    chan bool
	duties    chan dutySpec
	hasDuties atomic.Bool
	dutyLimit atomic.Int64
}

// RunDuties registers the leader's duties. duties runs once per leadership, after the term marker and the genesis are
// applied. If it returns an error while leadership lasts, it is started again. Its context ends with leadership. If it
// has not returned limit later, OnFatal is called with ErrDutyWedged. RunDuties may be called once, at any time; a
// second call panics.
func (n *Node) RunDuties(duties func(ctx context.Context, term uint64) error, limit time.Duration) {
	if n.leadership.hasDuties.Swap(true) {
		panic("cluster: RunDuties called twice")
	}
	n.leadership.duties <- dutySpec{run: duties, limit: limit}
}

// run follows Raft's state until the node closes. Notifications are
// only hints: state and term are read again each time, since `true` after
// `true` means lost and regained.
func (ls *leadership) run() {
	hint := make(chan struct{}, 1)
	ls.tasks.Go(func() {
		for {
			select {
			case <-ls.notify:
				task.Signal(hint)
			case <-ls.tasks.Done():
				return
			}
		}
	})
	var t *tenure
	for {
		term := ls.raft.CurrentTerm()
		leads := ls.raft.LeadsIn(term)
		if t != nil && (!leads || t.term != term) {
			ls.endTenure(t)
			t = nil
			continue // the state may have changed meanwhile
		}
		if t == nil && leads {
			t = ls.beginTenure(term)
		}
		select {
		case <-hint:
		case <-ls.tasks.Done():
			if t != nil {
				ls.endTenure(t)
			}
			return
		}
	}
}

type tenure struct {
	term   uint64
	cancel context.CancelFunc
	done   chan struct{}
}

func (ls *leadership) beginTenure(term uint64) *tenure {
	ctx, cancel := context.WithCancel(ls.tasks.Context())
	t := &tenure{term: term, cancel: cancel, done: make(chan struct{})}
	ls.tasks.Go(func() {
		defer close(t.done)
		ls.lead(ctx, term)
	})
	return t
}

// endTenure ends a tenure, and waits until nothing of it runs any more, so that duties never overlap across terms. Once
// the duties' limit has passed it calls OnFatal, and keeps waiting.
func (ls *leadership) endTenure(t *tenure) {
	ls.writes.ready.Store(0)
	t.cancel()
	limit := defaultDutyLimit
	if d := ls.dutyLimit.Load(); d > 0 {
		limit = time.Duration(d)
	}
	select {
	case <-t.done:
		return
	case <-time.After(limit):
		ls.fatal(fmt.Errorf("%w: term %d, waited %v", ErrDutyWedged, t.term, limit))
	}
	<-t.done
}

// lead runs one leadership, from the term marker to the end of its duties.
func (ls *leadership) lead(ctx context.Context, term uint64) {
	for {
		err := ls.openTerm(ctx, term)
		if err == nil {
			break
		}
		ls.logger.WarnContext(ctx, "not taken over yet", slog.Uint64("term", term), slog.Any("error", err))
		task.Sleep(ctx, markerBackoff)
		if ctx.Err() != nil {
			return
		}
	}
	ls.writes.ready.Store(term)
	if ctx.Err() != nil { // endTenure may have cleared it before
		ls.writes.ready.CompareAndSwap(term, 0)
		return
	}
	ls.logger.InfoContext(ctx, "leading", slog.Uint64("term", term))
	var background sync.WaitGroup
	background.Go(func() { ls.background(ctx) })
	defer background.Wait()
	var spec dutySpec
	select {
	case spec = <-ls.duties:
		ls.duties <- spec // the next tenure takes it from there
	case <-ctx.Done():
		return
	}
	ls.dutyLimit.Store(int64(spec.limit))
	for ctx.Err() == nil {
		err := spec.run(ctx, term)
		if err == nil || ctx.Err() != nil {
			<-ctx.Done()
			return
		}
		ls.logger.ErrorContext(ctx, "leader duties failed", slog.Uint64("term", term), slog.Any("error", err))
		task.Sleep(ctx, dutyBackoff)
	}
}

// openTerm commits the term marker, begins a history if there is none, and brings an old one up to date
// (baseversion.go). Then this node may take writes.
func (ls *leadership) openTerm(ctx context.Context, term uint64) error {
	if err := ls.commitMarker(ctx, term); err != nil {
		return err
	}
	if err := ls.ensureGenesis(ctx); err != nil {
		return err
	}
	if err := ls.ensureBaseVersion(ctx); err != nil {
		return err
	}
	return ls.endFirstProtocolLease(ctx)
}

// commitMarker commits a term marker in exactly this term. It tries again for as long as this node leads in the term.
func (ls *leadership) commitMarker(ctx context.Context, term uint64) error {
	for {
		// The log's time is known only once all its entries are applied, and this marker commits them. So the marker
		// leaves the time as it is.
		marker := command.TermMarker{TermHint: term, Node: ls.cfg.NodeID, TimeMs: ls.machine.Status().ClockMs}
		attempt, cancel := context.WithTimeout(ctx, markerTimeout)
		result, err := ls.proposer.propose(attempt, command.TypeTermMarker, marker.Append(nil))
		cancel()
		switch {
		case err == nil && result.Err != nil:
			return fmt.Errorf("cluster: term marker refused: %w", result.Err)
		case err == nil && ls.raft.CurrentTerm() != term:
			return ls.writes.NotLeader()
		case err == nil:
			return nil
		case ctx.Err() != nil || !ls.raft.LeadsIn(term):
			return err
		}
		task.Sleep(ctx, markerBackoff)
	}
}

// ensureGenesis starts the cluster's history if it has none.
func (ls *leadership) ensureGenesis(ctx context.Context) error {
	if ls.machine.Position().Lineage != ([16]byte{}) {
		return nil
	}
	g := ls.cfg.Genesis
	if restored, err := ls.begin(ctx, &g); restored || err != nil {
		return err
	}
	_, _ = rand.Read(g.Lineage[:]) // never fails
	ls.clock.AwaitVoters(ctx, ls.peers.PresenceTimeout())
	g.TimeMs = ls.clock.NowMs()
	result, err := ls.proposer.propose(ctx, command.TypeGenesis, g.Append(nil))
	if err != nil {
		return fmt.Errorf("cluster: genesis: %w", err)
	}
	if result.Err != nil {
		return fmt.Errorf("cluster: genesis refused: %w", result.Err)
	}
	return nil
}

// leaderBackground is the node's own work during a leadership term.
func (n *Node) leaderBackground(ctx context.Context) {
	n.roots.EvaluateAll()
	var loops sync.WaitGroup
	loops.Go(func() { n.members.Maintain(ctx) })
	loops.Go(func() { n.watchLease(ctx) })
	loops.Go(func() { n.replaceRottenSnapshots(ctx) })
	loops.Wait()
}

// replaceRottenSnapshots takes a snapshot if the newest one is damaged. Raft would try to send that one to a member until
// the next is due, which in an idle cluster is never.
func (n *Node) replaceRottenSnapshots(ctx context.Context) {
	for ; ctx.Err() == nil; task.Sleep(ctx, n.cfg.ExchangeInterval) {
		if id := n.stores.RottenSnapshot(); id != "" {
			_, err := n.tasks.Await(ctx, n.raft.Snapshot())
			n.logger.ErrorContext(ctx, "the newest snapshot is damaged, so another is taken: check the disk",
				slog.String("snapshot", id), slog.Any("error", err))
			task.Sleep(ctx, rottenBackoff)
		}
	}
}

// diskHung gives up leadership. Raft's main goroutine is blocked on the disk, and its heartbeats would continue until
// the process has exited.
func (n *Node) diskHung(err error) {
	n.replication.Mute()
	n.writes.ready.Store(0)
	n.fatal(err)
}
