package cluster

import (
	"context"
	"crypto/rand"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster/internal/task"
	"github.com/holdfast-rollup/holdfast/fsm/command"
)

// At most one tenure exists in this process at any time: the next begins only after everything that the one before
// started has returned. A tenure takes writes only after its term marker has been applied here, so every entry of
// earlier terms has been too.

const (
	markerBackoff = 10 * time.Millisecond
	dutyBackoff   = time.Second
	// defaultDutyLimit bounds a tenure's end while no duties are registered.
	defaultDutyLimit = 5 * time.Second
)

type dutySpec struct {
	run   func(ctx context.Context, term uint64) error
	limit time.Duration
}

// leadership turns each term that this replica wins into a tenure, in which it takes writes and runs the duties.
type leadership struct {
	node      *Node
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
	n := ls.node
	hint := make(chan struct{}, 1)
	n.tasks.Go(func() {
		for {
			select {
			case <-ls.notify:
				task.Signal(hint)
			case <-n.tasks.Done():
				return
			}
		}
	})
	var t *tenure
	for {
		term := n.raft.CurrentTerm()
		leads := n.raft.LeadsIn(term)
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
		case <-n.tasks.Done():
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
	ctx, cancel := context.WithCancel(ls.node.tasks.Context())
	t := &tenure{term: term, cancel: cancel, done: make(chan struct{})}
	ls.node.tasks.Go(func() {
		defer close(t.done)
		ls.lead(ctx, term)
	})
	return t
}

// endTenure ends a tenure, and waits until nothing of it runs any more, so that duties never overlap across terms. Once
// the duties' limit has passed it calls OnFatal, and goes on waiting.
func (ls *leadership) endTenure(t *tenure) {
	ls.node.writes.ready.Store(0)
	t.cancel()
	limit := defaultDutyLimit
	if d := ls.dutyLimit.Load(); d > 0 {
		limit = time.Duration(d)
	}
	select {
	case <-t.done:
		return
	case <-time.After(limit):
		ls.node.fatal(fmt.Errorf("%w: term %d, waited %v", ErrDutyWedged, t.term, limit))
	}
	<-t.done
}

// lead runs one leadership, from the term marker to the end of its duties.
func (ls *leadership) lead(ctx context.Context, term uint64) {
	n := ls.node
	for {
		err := ls.openTerm(ctx, term)
		if err == nil {
			break
		}
		n.logger.WarnContext(ctx, "not taken over yet", slog.Uint64("term", term), slog.Any("error", err))
		task.Sleep(ctx, markerBackoff)
		if ctx.Err() != nil {
			return
		}
	}
	n.writes.ready.Store(term)
	if ctx.Err() != nil { // endTenure may have cleared it before
		n.writes.ready.CompareAndSwap(term, 0)
		return
	}
	n.logger.InfoContext(ctx, "leading", slog.Uint64("term", term))
	n.roots.EvaluateAll()
	var beside sync.WaitGroup
	beside.Go(func() { n.members.Maintain(ctx) })
	beside.Go(func() { ls.watchLease(ctx) })
	defer beside.Wait()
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
		n.logger.ErrorContext(ctx, "leader duties failed", slog.Uint64("term", term), slog.Any("error", err))
		task.Sleep(ctx, dutyBackoff)
	}
}

// openTerm commits the term marker, and begins a history if there is none. Then this node may take writes.
func (ls *leadership) openTerm(ctx context.Context, term uint64) error {
	if err := ls.commitMarker(ctx, term); err != nil {
		return err
	}
	return ls.ensureGenesis(ctx)
}

// commitMarker commits a term marker in exactly this term. It tries again for as long as this node leads in the term.
func (ls *leadership) commitMarker(ctx context.Context, term uint64) error {
	n := ls.node
	for {
		// The log's time is known only once all its entries are applied, and this marker commits them. So the marker
		// leaves the time as it is.
		marker := command.TermMarker{TermHint: term, Node: n.cfg.NodeID, TimeMs: n.machine.Status().ClockMs}
		attempt, cancel := context.WithTimeout(ctx, markerTimeout)
		result, err := n.proposer.propose(attempt, command.TypeTermMarker, marker.Append(nil))
		cancel()
		switch {
		case err == nil && result.Err != nil:
			return fmt.Errorf("cluster: term marker refused: %w", result.Err)
		case err == nil && n.raft.CurrentTerm() != term:
			return n.writes.NotLeader()
		case err == nil:
			return nil
		case ctx.Err() != nil || !n.raft.LeadsIn(term):
			return err
		}
		task.Sleep(ctx, markerBackoff)
	}
}

// ensureGenesis starts the cluster's history if it has none.
func (ls *leadership) ensureGenesis(ctx context.Context) error {
	n := ls.node
	if n.machine.Position().Lineage != ([16]byte{}) {
		return nil
	}
	if restored, err := ls.begin(ctx); restored || err != nil {
		return err
	}
	g := n.cfg.Genesis
	_, _ = rand.Read(g.Lineage[:]) // never fails
	n.clock.AwaitVoters(ctx, n.peers.PresenceTimeout())
	g.TimeMs = n.TimeMs()
	result, err := n.proposer.propose(ctx, command.TypeGenesis, g.Append(nil))
	if err != nil {
		return fmt.Errorf("cluster: genesis: %w", err)
	}
	if result.Err != nil {
		return fmt.Errorf("cluster: genesis refused: %w", result.Err)
	}
	return nil
}

// diskHung gives leadership up. Raft's own goroutine waits for the disk, and its heartbeats would go on until the
// process has ended.
func (ls *leadership) diskHung(err error) {
	n := ls.node
	n.replication.Mute()
	n.writes.ready.Store(0)
	n.fatal(err)
}
