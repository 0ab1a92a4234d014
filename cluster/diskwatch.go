package cluster

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/holdfast-rollup/holdfast/cluster/internal/peers"
	"github.com/holdfast-rollup/holdfast/cluster/storage"
)

// A leader hands leadership over when its disk is full or slow, or when it commits nothing, and another voter is
// better placed. It stays if no other voter is, so that two voters do not pass leadership back and forth.

const (
	diskInterval = 500 * time.Millisecond
	// slowPolls is the number of polls in a row with a slow write after which a disk counts as slow.
	slowPolls = 4
	// shortPolls is the number of polls in a row without room after which a leader hands over. By then it has heard
	// whether the others have room.
	shortPolls = 4
	// peakWindow is the number of polls for which the slowest write is remembered.
	peakWindow = 10
	// yieldPause is the pause after an attempt to hand leadership over.
	yieldPause = 10 * time.Second
	yieldLimit = 3 * time.Second
	// trimPause is the pause after a snapshot that was taken because of the log's size.
	trimPause   = 10 * time.Second
	minTrailing = 128
	diskRetry   = time.Second
)

// diskWatch polls the disk in a loop. Other goroutines use only its atomic fields.
type diskWatch struct {
	node       *Node
	noRoom     atomic.Pointer[DiskError] // why transitions are refused for want of room, if they are
	slowestUs  atomic.Uint64             // of the latest writes to the log
	stalledFor atomic.Int64              // how long this leader has committed none of the waiting entries, in nanoseconds

	peaks   []time.Duration // slowest writes, of the newest polls
	slow    int             // polls in a row at which the disk was slow
	short   int             // polls in a row at which there was no room
	yielded time.Time       // when the newest attempt to hand over was made
	trimmed time.Time       // when a snapshot was last taken because of the log's size
	cutting atomic.Bool     // a snapshot is being taken that keeps fewer entries behind it
	refused bool            // whether the newest log message said that transitions are refused
	stalled stall
}

// run polls the disk until the node closes.
func (w *diskWatch) run() {
	tick := time.NewTicker(diskInterval)
	defer tick.Stop()
	for {
		w.poll(time.Now())
		select {
		case <-tick.C:
		case <-w.node.tasks.Done():
			return
		}
	}
}

func (w *diskWatch) poll(now time.Time) {
	n := w.node
	d := n.disk.Look()
	if w.short++; d.Refuses == "" {
		w.short = 0
	}
	if refuses := d.Refuses != ""; refuses != w.refused { // the text itself has figures that change all the time
		if w.refused = refuses; refuses {
			n.logger.Error("no transitions are taken for want of room", slog.String("why", d.Refuses))
		} else {
			n.logger.Info("there is room for transitions again", slog.Uint64("free_bytes", d.Free))
		}
	}
	w.measure()
	w.trimLog(d, now)
	w.noRoom.Store(w.judgeRoom(d.Refuses))
	if why := w.whyYield(d, now); why != "" && now.Sub(w.yielded) >= yieldPause {
		err := n.Yield(n.tasks.Context(), why)
		if !errors.Is(err, errNoSuccessor) {
			w.yielded = now
			if err != nil {
				n.logger.Warn("leadership was not handed over", slog.String("why", why), slog.Any("error", err))
			}
		}
	}
}

// measure takes the slowest write since the last poll.
func (w *diskWatch) measure() {
	n := w.node
	ended := n.stores.Writes.Peak()
	peak := max(ended, n.stores.Writes.Running())
	switch {
	case ended >= n.cfg.DiskSlowLimit:
		w.slow++
	case ended > 0: // a write that still runs does not count: Raft cannot hand over before it ends
		w.slow = 0
	}
	w.peaks = append(w.peaks, peak)
	if len(w.peaks) > peakWindow {
		w.peaks = slices.Delete(w.peaks, 0, 1)
	}
	w.slowestUs.Store(uint64(slices.Max(w.peaks).Microseconds()))
}

// whyYield says why this leader should hand over; empty if it should not, or if this replica does not lead.
func (w *diskWatch) whyYield(d storage.Disk, now time.Time) string {
	n := w.node
	if n.raft.State() != raft.Leader {
		w.stalled = stall{}
		w.stalledFor.Store(0)
		return ""
	}
	idle := w.stalled.look(n.raft.CurrentTerm(), n.raft.CommitIndex(), n.raft.LastIndex(), now)
	w.stalledFor.Store(int64(idle))
	switch {
	case w.short >= shortPolls:
		return d.Refuses
	case w.slow >= slowPolls:
		return fmt.Sprintf("writes to its log take %v", slices.Max(w.peaks))
	case idle >= n.cfg.StallLimit:
		return fmt.Sprintf("nothing was committed for %v", idle)
	}
	return ""
}

// stall measures for how long a leader has held entries without committing any of them.
type stall struct {
	term, commit uint64
	since        time.Time // zero if no entry waits
}

func (s *stall) look(term, commit, last uint64, now time.Time) time.Duration {
	if last <= commit {
		*s = stall{term: term, commit: commit}
		return 0
	}
	if s.since.IsZero() || s.term != term || s.commit != commit {
		*s = stall{term: term, commit: commit, since: now}
	}
	return now.Sub(s.since)
}

// judgeRoom returns why transitions are refused here for want of room; nil if they are not. own is the reason of
// this replica's own disk, if any. A leader also refuses transitions if some voters report no room and the voters
// with room are no majority: its new entries would stand in their logs without being committed. Silent voters
// count neither as having room nor as lacking it.
func (w *diskWatch) judgeRoom(own string) *DiskError {
	n := w.node
	if own != "" {
		return &DiskError{Node: n.cfg.NodeID, Reason: own, RetryAfter: diskRetry}
	}
	if n.raft.State() != raft.Leader {
		return nil
	}
	voters, roomy, short := n.raft.Voters(), 0, ""
	for _, id := range voters {
		if id == n.cfg.NodeID {
			roomy++
		} else if h, ok := n.peers.Recent(id); ok && h.GetDiskRefuses() == "" {
			roomy++
		} else if ok {
			short = fmt.Sprintf("%s has none: %s", id, h.GetDiskRefuses())
		}
	}
	if short == "" || roomy >= peers.Quorum(len(voters)) {
		return nil
	}
	return &DiskError{
		Node: n.cfg.NodeID, RetryAfter: diskRetry,
		Reason: fmt.Sprintf("%d of %d voters have room on their disks; %s", roomy, len(voters), short),
	}
}

// room returns why transitions are refused for want of room; nil if they are not. It asks the guard first, because
// the disk may have filled since the last poll.
func (w *diskWatch) room() *DiskError {
	if own := w.node.disk.Refuses(); own != "" {
		return w.judgeRoom(own)
	}
	return w.noRoom.Load()
}

// bestSuccessor returns the voter with the longest log among those that have room, a disk that is not slow, and no
// snapshot to install. It is empty if there is none. It is also empty if too few of the other voters have room,
// because their leader would refuse transitions as well.
func (w *diskWatch) bestSuccessor() (best string) {
	n := w.node
	voters := n.raft.Voters()
	fit, longest := 0, uint64(0)
	for _, id := range voters {
		h, ok := n.peers.Recent(id)
		if id == n.cfg.NodeID || !ok || h.GetDiskRefuses() != "" {
			continue
		}
		fit++
		slow := time.Duration(h.GetSlowestWriteUs())*time.Microsecond >= n.cfg.DiskSlowLimit/2
		if !slow && !h.GetInstalling() && h.GetLastIndex() >= longest {
			best, longest = id, h.GetLastIndex()
		}
	}
	if fit < peers.Quorum(len(voters)) {
		return ""
	}
	return best
}

// errNoSuccessor says that this leader found no voter to hand over to.
var errNoSuccessor = errors.New("cluster: no other voter reports a disk that has room and is not slow")

// Yield hands leadership to the voter that is best placed, and logs why.
func (n *Node) Yield(ctx context.Context, why string) error {
	to := n.diskWatch.bestSuccessor()
	if to == "" {
		return errNoSuccessor
	}
	n.logger.WarnContext(ctx, "handing leadership over", slog.String("to", to), slog.String("why", why))
	ctx, cancel := context.WithTimeout(ctx, yieldLimit)
	defer cancel()
	return n.TransferLeadership(ctx, to)
}

// trimLog takes a snapshot once the log has reached half of its budget. Behind the snapshot it keeps as many of
// the newest entries as fit into a quarter of the budget, but at least minTrailing.
func (w *diskWatch) trimLog(d storage.Disk, now time.Time) {
	n := w.node
	if d.Log < d.LogBudget/2 || now.Sub(w.trimmed) < trimPause || n.disk == nil {
		return
	}
	if !w.cutting.CompareAndSwap(false, true) {
		return // Raft's configuration is the short one until that snapshot is taken
	}
	w.trimmed = now
	usual := n.raft.ReloadableConfig()
	short := usual
	short.TrailingLogs = min(n.cfg.TrailingLogs, max(minTrailing, n.disk.EntriesWithin(d.LogBudget/4)))
	if err := n.raft.ReloadConfig(short); err != nil {
		w.cutting.Store(false)
		n.logger.Error("the log's length was not changed", slog.Any("error", err))
		return
	}
	n.logger.Info("the log is cut to its budget", slog.Uint64("log_bytes", d.Log), slog.Uint64("trailing_entries", short.TrailingLogs))
	future := n.raft.Snapshot()
	go func() { // never waited for: Raft drops futures when it shuts down
		defer w.cutting.Store(false)
		err := future.Error()
		if errors.Is(err, raft.ErrNothingNewToSnapshot) {
			err = nil
		}
		now := n.raft.ReloadableConfig() // its timeouts may have changed meanwhile
		now.TrailingLogs = usual.TrailingLogs
		if err = errors.Join(err, n.raft.ReloadConfig(now)); err != nil && !n.tasks.Closing() {
			n.logger.Error("the log was not cut to its budget", slog.Any("error", err))
		}
	}()
}
