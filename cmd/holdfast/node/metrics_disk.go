package node

import (
	"sync/atomic"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/cluster/storage"
)

// disk reports the free space and the size of the store, and whether the replica refuses transitions for lack of room.
func (w writer) disk(s *cluster.Status) {
	d := &s.Disk
	w.gauge("disk_free_bytes", "Bytes that the replica may still write: the free space of the data directory's file system, or the rest of disk.budget_bytes if that is less.", float64(d.Free))
	w.gauge("disk_total_bytes", "Size of the data directory's file system.", float64(d.Total))
	w.gauge("disk_reserve_bytes", "Free space below which the replica refuses transitions.", float64(d.Reserve))
	w.gauge("raft_store_bytes", "Size of the log, the stable store and the snapshots on the disk.", float64(d.Used))
	w.gauge("raft_log_bytes", "Size of the entries in the log.", float64(d.Log))
	w.gauge("raft_log_budget_bytes", "Limit of raft_log_bytes.", float64(d.LogBudget))
	w.gauge("raft_log_write_slowest_seconds", "Slowest of the latest synced writes to the log.", d.SlowestWrite.Seconds())
	w.gauge("raft_commit_stalled_seconds", "How long this leader has committed none of the waiting entries; 0 when none waits.", s.Stalled.Seconds())
	w.flag("disk_refusing", "Whether this replica refuses transitions because its disk, or on a leader the disks of too many voters, lack free space.", s.NoRoom != "")
}

// archiveSpace caches the free space of the archive's file system. That is often a network file system, which may hang for
// hours, and a scrape must not wait for it. So a scrape gets the last answer, and starts the next query.
type archiveSpace struct {
	dir     string // empty for a bucket, whose room is unknown
	stat    func(dir string) (storage.FileSystem, error)
	pending atomic.Bool
	last    atomic.Pointer[storage.FileSystem] // nil before the first answer
}

func newArchiveSpace(dir string, stat func(dir string) (storage.FileSystem, error)) *archiveSpace {
	a := &archiveSpace{dir: dir, stat: stat}
	a.latest()
	return a
}

// latest returns the last answer. At most one query is under way. Its goroutine has no owner that waits for it, because
// nothing can interrupt the system call.
func (a *archiveSpace) latest() *storage.FileSystem {
	if a.dir != "" && a.pending.CompareAndSwap(false, true) {
		go func() {
			defer a.pending.Store(false)
			if on, err := a.stat(a.dir); err == nil { // the duty publish reports an archive that fails
				a.last.Store(&on)
			}
		}()
	}
	return a.last.Load()
}

func (w writer) archive(a *archiveSpace) {
	if on := a.latest(); on != nil {
		w.gauge("archive_free_bytes", "Free space of the archive's file system at the scrape before; absent for a bucket.", float64(on.Free))
		if on.Inodes > 0 {
			w.gauge("archive_free_inodes",
				"Files that the archive's file system can still take; absent if it has no fixed number.",
				float64(on.FreeInodes))
			w.gauge("archive_inodes",
				"Files that the archive's file system can hold; absent if it has no fixed number.",
				float64(on.Inodes))
		}
	}
}
