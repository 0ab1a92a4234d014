// Package diskwatch turns the state of the replicas' disks into decisions: refuse writes, compact the log, or step
// down.
//
//	w := diskwatch.New(cfg)
//	go w.Run()
//	if why := w.Refusal(); why != "" { ... } // before each write
//
// A leader refuses transitions while its own disk is short of space, or while the voters that have space are no
// majority: its new entries would not be committed. It transfers leadership when its disk stays full or slow, or when
// it stalls (package stall). At half of the log's budget, any replica takes a snapshot and keeps a shorter tail.
//
// # Why it is safe
//
// No decision here can lose a write. A refusal comes before the proposal, so it is definite; a transfer is an ordinary
// election; and Raft compacts only entries that a snapshot covers. The hard limits that keep space for terms and votes
// are in package storage, and do not depend on this one. What could go wrong is flapping. So a condition must last for
// several polls, attempts are ten seconds apart, and a leader stays unless the successor is clearly better: it has
// space, a majority without this leader has space, and its writes take less than half of the limit.
package diskwatch

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/holdfast-rollup/holdfast/cluster/internal/peers"
	"github.com/holdfast-rollup/holdfast/cluster/internal/task"
	peerv1 "github.com/holdfast-rollup/holdfast/cluster/proto/holdfast/peer/v1"
	"github.com/holdfast-rollup/holdfast/cluster/storage"
)

const (
	pollInterval = 500 * time.Millisecond
	// yieldInterval is how often a leader decides whether to stay. It is short, because it adds to the limit of a stall.
	yieldInterval = 100 * time.Millisecond
	// slowPolls is the number of consecutive polls with a slow write after which a disk counts as slow.
	slowPolls = 4
	// fullPolls is the number of consecutive polls without free space after which a leader steps down. By then it has
	// heard whether the others have space.
	fullPolls = 4
	// peakWindow is the number of polls for which the slowest write is remembered.
	peakWindow = 10
	// yieldPause is the pause after an attempt to transfer leadership.
	yieldPause   = 10 * time.Second
	yieldTimeout = 3 * time.Second
	// compactPause is the pause after a snapshot that was taken because of the log's size.
	compactPause = 10 * time.Second
	minTrailing  = 128
)

var errNoSuccessor = errors.New("cluster: no other voter reports a disk that has free space and is not slow")

// Raft is what a watch needs of the consensus instance.
type Raft interface {
	Leads() bool
	Voters() []string
	Snapshot() raft.SnapshotFuture
	ReloadableConfig() raft.ReloadableConfig
	ReloadConfig(raft.ReloadableConfig) error
}

// Config is what a watch is made of. cluster.Config explains the limits.
type Config struct {
	Self      string
	SlowLimit time.Duration
	Disk      *storage.DiskGuard // nil in memory
	Writes    *storage.WriteWatch
	Raft      Raft
	Peers     *peers.Set
	Stalled   func() string                              // why this leader has stalled; empty if it has not
	Transfer  func(ctx context.Context, to string) error // of leadership
	// StepDown gives up leadership without a transfer, if the other voters can do without it. It listens to them for a
	// moment, and stays if the stall has ended by then. fit judges their disks.
	StepDown func(stalled bool, fit func(id string) bool) bool
	Tasks    *task.Group
	Logger   *slog.Logger
}

// Watch polls the disk. Its exported methods may be called concurrently with Run.
type Watch struct {
	cfg        Config
	refusal    atomic.Pointer[string] // as of the last poll
	slowest    atomic.Int64           // of the recent writes to the log, in nanoseconds
	compacting atomic.Bool            // a snapshot with a shorter tail is in progress

	// Used by Run only.
	peaks       []time.Duration // the slowest write of each recent poll
	slow        int             // consecutive polls with a slow write
	full        int             // consecutive polls without free space
	yielded     time.Time       // of the last attempt to transfer leadership
	steppedDown time.Time
	compacted   time.Time
}

// New returns a watch that has not polled yet.
func New(cfg Config) *Watch {
	w := &Watch{cfg: cfg}
	w.refusal.Store(new(""))
	return w
}

// SlowestWrite returns the duration of the slowest recent write to the log.
func (w *Watch) SlowestWrite() time.Duration { return time.Duration(w.slowest.Load()) }

// Refusal says why transitions are refused for lack of disk space; it is empty if they are not.
func (w *Watch) Refusal() string {
	return cmp.Or(w.cfg.Disk.Refuses(), *w.refusal.Load()) // the disk may have filled since the last poll
}

// Run polls the disk until the tasks are cancelled.
func (w *Watch) Run() {
	tick := time.NewTicker(yieldInterval)
	defer tick.Stop()
	var d storage.Disk
	for polled := (time.Time{}); ; {
		now := time.Now()
		if now.Sub(polled) > pollInterval-yieldInterval/2 { // at the nearest tick
			d, polled = w.poll(now), now
		}
		w.yieldIfDue(d, now)
		select {
		case <-tick.C:
		case <-w.cfg.Tasks.Done():
			return
		}
	}
}

func (w *Watch) poll(now time.Time) storage.Disk {
	d := w.cfg.Disk.Look()
	switch { // only changes are logged; the reason itself has figures that change all the time
	case d.Refuses != "" && w.full == 0:
		w.cfg.Logger.Error("no transitions are taken: not enough free disk space", slog.String("why", d.Refuses))
	case d.Refuses == "" && w.full > 0:
		w.cfg.Logger.Info("there is free disk space for transitions again", slog.Uint64("free_bytes", d.Free))
	}
	if w.full++; d.Refuses == "" {
		w.full = 0
	}
	w.measure()
	w.compact(d, now)
	w.refusal.Store(new(cmp.Or(d.Refuses, w.quorumShortage())))
	return d
}

// yieldIfDue gives up leadership if this leader's disk or its stall calls for that.
func (w *Watch) yieldIfDue(d storage.Disk, now time.Time) {
	switch why := w.whyYield(d); {
	case why == "" || now.Sub(w.steppedDown) < yieldPause:
	// A transfer waits until a follower has the whole log, and a stalled leader may be unable to send it. A refused
	// attempt to step down holds no write back, so it needs no pause.
	case w.cfg.Stalled() != "" && w.stepDown(why, true):
		w.steppedDown = now
	case now.Sub(w.yielded) >= yieldPause && w.whyYield(d) != "": // a stall may have ended during that attempt
		err := w.Yield(w.cfg.Tasks.Context(), why)
		if errors.Is(err, errNoSuccessor) {
			return
		}
		if w.yielded = now; err != nil {
			w.cfg.Logger.Warn("leadership was not handed over", slog.String("why", why), slog.Any("error", err))
		}
	}
}

// measure records the slowest write since the last poll.
func (w *Watch) measure() {
	ended := w.cfg.Writes.Peak()
	switch {
	case ended >= w.cfg.SlowLimit:
		w.slow++
	case ended > 0: // a write in flight does not count: Raft cannot step down before it returns
		w.slow = 0
	}
	w.peaks = append(w.peaks, max(ended, w.cfg.Writes.Running()))
	if len(w.peaks) > peakWindow {
		w.peaks = slices.Delete(w.peaks, 0, 1)
	}
	w.slowest.Store(int64(slices.Max(w.peaks)))
}

// whyYield says why this leader should step down. It is empty if it should not, or if this replica does not lead.
func (w *Watch) whyYield(d storage.Disk) string {
	switch stalled := w.cfg.Stalled(); {
	case !w.cfg.Raft.Leads():
		return ""
	case w.full >= fullPolls:
		return d.Refuses
	case w.slow >= slowPolls:
		return fmt.Sprintf("writes to its log take %v", slices.Max(w.peaks))
	default:
		return stalled
	}
}

// quorumShortage says why a leader with free space refuses transitions: some voters report a full disk, and those with
// space are no majority. Silent voters count as neither. It is empty otherwise.
func (w *Watch) quorumShortage() string {
	if !w.cfg.Raft.Leads() {
		return ""
	}
	voters, withSpace, full := w.cfg.Raft.Voters(), 0, ""
	for _, id := range voters {
		if s, ok := w.cfg.Peers.Recent(id); id == w.cfg.Self || ok && s.GetDiskRefuses() == "" {
			withSpace++
		} else if ok {
			full = fmt.Sprintf("%s has none: %s", id, s.GetDiskRefuses())
		}
	}
	if full == "" || withSpace >= peers.Quorum(len(voters)) {
		return ""
	}
	return fmt.Sprintf("%d of %d voters have free disk space; %s", withSpace, len(voters), full)
}

// bestSuccessor returns the voter with the longest log among those that have free space, a disk that is not slow, and
// no snapshot to install. It is empty if there is none, or if so few other voters have space that their leader would
// refuse transitions too.
func (w *Watch) bestSuccessor() (best string) {
	voters := w.cfg.Raft.Voters()
	withSpace, longest := 0, uint64(0)
	for _, id := range voters {
		s, ok := w.cfg.Peers.Recent(id)
		if id == w.cfg.Self || !ok || s.GetDiskRefuses() != "" {
			continue
		}
		withSpace++
		if w.CouldLead(id) && (best == "" || s.GetLastIndex() > longest) { // clients may not know a new member yet
			best, longest = id, s.GetLastIndex()
		}
	}
	if withSpace < peers.Quorum(len(voters)) {
		return ""
	}
	return best
}

// CouldLead reports whether another replica has free space, a disk that is not slow, and no snapshot to install.
func (w *Watch) CouldLead(id string) bool {
	s, ok := w.cfg.Peers.Recent(id)
	return ok && w.hasGoodDisk(s) && !s.GetInstalling()
}

func (w *Watch) hasGoodDisk(s *peerv1.NodeStatus) bool {
	slow := time.Duration(s.GetSlowestWriteUs())*time.Microsecond >= w.cfg.SlowLimit/2
	return s.GetDiskRefuses() == "" && !slow
}

// Yield transfers leadership to the best successor, and logs why. If the transfer fails, it tries to step down.
func (w *Watch) Yield(ctx context.Context, why string) error {
	to := w.bestSuccessor()
	if to == "" {
		return errNoSuccessor
	}
	w.cfg.Logger.WarnContext(ctx, "handing leadership over", slog.String("to", to), slog.String("why", why))
	stalled := w.cfg.Stalled() != "" // before the transfer: a stall that ends during it is no reason to step down
	limited, cancel := context.WithTimeout(ctx, yieldTimeout)
	defer cancel()
	if err := w.cfg.Transfer(limited, to); err != nil && (ctx.Err() != nil || !w.stepDown(why, stalled)) {
		return err
	}
	return nil
}

// stepDown counts on a voter whose status is missing, because the fault of this replica may keep that from arriving.
func (w *Watch) stepDown(why string, stalled bool) bool {
	done := w.cfg.StepDown(stalled, func(id string) bool {
		s, known := w.cfg.Peers.Recent(id)
		return !known || w.hasGoodDisk(s)
	})
	if done {
		w.cfg.Logger.Error("this leader steps down, and leaves the election to the others", slog.String("why", why))
	}
	return done
}

// compact takes a snapshot once the log has reached half of its budget. It keeps as many of the latest entries as fit
// into a quarter of the budget, but at least minTrailing.
func (w *Watch) compact(d storage.Disk, now time.Time) {
	if w.cfg.Disk == nil || d.Log < d.LogBudget/2 || now.Sub(w.compacted) < compactPause {
		return
	}
	if !w.compacting.CompareAndSwap(false, true) {
		return // Raft's configuration has the short tail until that snapshot is done
	}
	w.compacted = now
	r := w.cfg.Raft
	usual := r.ReloadableConfig()
	short := usual
	short.TrailingLogs = min(usual.TrailingLogs, max(minTrailing, w.cfg.Disk.EntriesWithin(d.LogBudget/4)))
	if err := r.ReloadConfig(short); err != nil {
		w.compacting.Store(false)
		w.cfg.Logger.Error("the log's length was not changed", slog.Any("error", err))
		return
	}
	w.cfg.Logger.Info("the log is compacted to its budget",
		slog.Uint64("log_bytes", d.Log), slog.Uint64("trailing_entries", short.TrailingLogs))
	future := r.Snapshot()
	w.cfg.Tasks.Go(func() {
		defer w.compacting.Store(false)
		_, err := w.cfg.Tasks.Await(w.cfg.Tasks.Context(), future)
		if errors.Is(err, raft.ErrNothingNewToSnapshot) {
			err = nil
		}
		restored := r.ReloadableConfig() // its timeouts may have changed meanwhile
		restored.TrailingLogs = usual.TrailingLogs
		if err = errors.Join(err, r.ReloadConfig(restored)); err != nil && !w.cfg.Tasks.Closing() {
			w.cfg.Logger.Error("the log was not compacted to its budget", slog.Any("error", err))
		}
	})
}
