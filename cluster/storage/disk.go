package storage

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	raftwal "github.com/hashicorp/raft-wal"

	"github.com/holdfast-rollup/holdfast/cluster/durable"
)

// A replica refuses transitions long before its disk is full, and a little later the log and snapshots stop growing. So
// there is always room for a term and a vote, the small commands of the duties go on after transitions have stopped, and no
// write of the cluster fills the disk. Each limit lifts by itself once there is room again.
//
// There are three limits, in free bytes. Below the reserve the replica takes no transitions. It takes them again once the
// free space exceeds the reserve by a resumeShare of it. Below the floor the log and snapshots take nothing more.

const (
	// floorShare divides the reserve: the floor is the quotient and one segment of raft-wal.
	floorShare = 4
	// resumeShare divides the reserve: the quotient must be free beyond the reserve before transitions are taken again.
	resumeShare = 4
	// lookBytes is the number of bytes after which the guard looks at the disk again.
	lookBytes = 8 << 20
	// trialBytes is the size of the file that tests whether writes succeed again after one failed.
	trialBytes = 64 << 10
	trialFile  = "trial" + durable.Suffix
)

// ErrDiskFull says that the log or a snapshot takes nothing more, shortly before the disk is full. The refused data was not
// written.
var ErrDiskFull = errors.New("cluster: too little free space on the disk")

// Disk describes the file system of the data directory and the room that the Raft store takes there, in bytes.
type Disk struct {
	Path    string // empty without a data directory
	Free    uint64 // on the file system, or within the budget if that is less
	Total   uint64
	Reserve uint64 // free space below which no transitions are taken
	Used    uint64 // by the log, the stable store, snapshots and damaged ones
	Budget  uint64 // limit of Used; 0 for none
	Log     uint64 // size of the entries in the log
	// LogBudget is the limit of Log.
	LogBudget uint64
	Refuses   string // why no transitions are taken; empty while they are
	// SlowestWrite is how long the slowest of the latest writes to the log took.
	SlowestWrite time.Duration

	Full bool // the log and snapshots take nothing more
}

// FileSystem describes the file system that holds a directory.
type FileSystem struct {
	Free, Total        uint64 // bytes; Free is the room for a process without privileges
	Unfit              string // why a log should not be kept there; empty if nothing is known against it
	FreeInodes, Inodes uint64 // both 0 if the file system has no fixed number of them
}

// DiskGuard knows how much room there is. A nil guard sets no limits.
type DiskGuard struct {
	dir       string
	reserve   uint64
	budget    uint64
	logBudget uint64
	segment   uint64 // size of the next file of raft-wal, which takes all of it at once; 0 for boltdb
	space     func() (free, total uint64, err error)
	log       *logSizes

	seen   atomic.Pointer[Disk]   // the newest look, never nil
	spent  atomic.Int64           // bytes written since
	broken atomic.Pointer[string] // why the last write failed, until a trial succeeds

	mu sync.Mutex // one look at a time
}

// NewDiskGuard takes a first look at the disk. It returns nil for a node in memory.
func NewDiskGuard(cfg Config) *DiskGuard {
	space := cfg.Seams.Space
	if space == nil {
		if cfg.DataDir == "" {
			return nil
		}
		space = func() (uint64, uint64, error) {
			on, err := FileSystemOf(cfg.DataDir)
			return on.Free, on.Total, err
		}
	}
	g := &DiskGuard{
		dir: cfg.DataDir, reserve: cfg.DiskReserve, budget: cfg.DiskBudget, logBudget: cfg.LogBudget, space: space, log: &logSizes{},
	}
	if cfg.LogStore == StoreWAL {
		g.segment = uint64(raftwal.DefaultSegmentSize)
	}
	g.seen.Store(&Disk{})
	g.Look()
	return g
}

// Status returns the result of the newest look.
func (g *DiskGuard) Status() Disk {
	if g == nil {
		return Disk{}
	}
	return *g.seen.Load()
}

// Refuses says why transitions are refused; empty if they are not.
func (g *DiskGuard) Refuses() string {
	if g == nil {
		return ""
	}
	return g.seen.Load().Refuses
}

// Look measures the room, and decides whether transitions are refused.
func (g *DiskGuard) Look() Disk {
	if g == nil {
		return Disk{}
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	before := g.seen.Load()
	g.spent.Store(0)
	d := &Disk{Path: g.dir, Reserve: g.reserve, Budget: g.budget, LogBudget: g.logBudget, Log: g.log.bytes()}
	var err error
	if d.Free, d.Total, err = g.space(); err == nil {
		d.Used, err = usedBy(g.dir)
	}
	where := g.dir
	if left := g.budget - min(g.budget, d.Used); g.budget > 0 && left < d.Free {
		d.Free, where = left, "disk.budget_bytes"
	}
	d.Full = err != nil || d.Free < g.floor()
	d.Refuses = g.refuses(d, before, where, err)
	g.seen.Store(d)
	return *d
}

// refuses says why transitions are refused after a look; empty if they are not. mu is held.
func (g *DiskGuard) refuses(d, before *Disk, where string, err error) string {
	kept := max(g.reserve, g.floor())
	line, back := kept, kept+g.reserve/resumeShare
	if before.Refuses != "" {
		line = back
	}
	broken := g.broken.Load()
	if broken != nil && err == nil && g.trialWrite() == nil {
		g.broken.CompareAndSwap(broken, nil)
		broken = nil
	}
	switch {
	case err != nil:
		return fmt.Sprintf("the free space of the disk cannot be read: %v", err)
	case broken != nil:
		return fmt.Sprintf("a write failed (%s); it resumes by itself once a trial in %s succeeds", *broken, g.dir)
	case d.Free < line:
		return fmt.Sprintf("%d MiB are free of %s and %d MiB are kept; it resumes by itself once %d MiB are free",
			d.Free>>20, where, kept>>20, back>>20)
	case d.Log >= g.logBudget:
		return fmt.Sprintf("the log holds %d MiB of the %d MiB of disk.log_budget_bytes; it resumes by itself once a snapshot was taken",
			d.Log>>20, g.logBudget>>20)
	}
	return ""
}

// floor is the free space below which the log and snapshots take nothing. It has room for one more segment, because
// raft-wal never writes again once it found no room for one.
func (g *DiskGuard) floor() uint64 { return g.reserve/floorShare + g.segment }

// take counts bytes that are about to be written, or refuses them below the floor.
func (g *DiskGuard) take(bytes int) error {
	if g == nil {
		return nil
	}
	if g.spent.Add(int64(bytes)) >= lookBytes || g.seen.Load().Full {
		g.Look()
	}
	if d := g.seen.Load(); d.Full {
		return fmt.Errorf("%w: %d MiB are free on %s, the last %d MiB are kept for votes", ErrDiskFull, d.Free>>20, g.dir, g.floor()>>20)
	}
	return nil
}

// fits refuses a snapshot of a size that would leave less free space than the floor.
func (g *DiskGuard) fits(size uint64) error {
	if g == nil {
		return nil
	}
	if d := g.Look(); d.Free < g.floor()+size {
		return fmt.Errorf("%w: a snapshot of about %d MiB, %d MiB are free on %s", ErrDiskFull, size>>20, d.Free>>20, g.dir)
	}
	return nil
}

// failed takes the error of a write that did not succeed. Transitions are then refused until a trial succeeds, because a
// quota or a read-only mount may forbid a write for which the file system reports room.
func (g *DiskGuard) failed(err error) {
	if g == nil || g.dir == "" {
		return
	}
	why := err.Error()
	g.broken.Store(&why)
	g.Look()
}

// trialWrite writes a small file, syncs it, and removes it.
func (g *DiskGuard) trialWrite() (err error) {
	f, err := os.OpenFile(filepath.Join(g.dir, trialFile), os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, f.Close(), os.Remove(f.Name())) }()
	if _, err = f.Write(make([]byte, trialBytes)); err != nil {
		return err
	}
	return f.Sync()
}

// usedBy sums up the sizes of the files that Raft keeps in a data directory.
func usedBy(dir string) (sum uint64, err error) {
	if dir == "" {
		return 0, nil
	}
	for _, name := range []string{stableFile, walDir, snapshotsDir, damagedDir} {
		err := filepath.WalkDir(filepath.Join(dir, name), func(_ string, e fs.DirEntry, err error) error {
			if err == nil && e.Type().IsRegular() {
				var info fs.FileInfo
				if info, err = e.Info(); err == nil {
					sum += uint64(max(info.Size(), 0))
				}
			}
			if errors.Is(err, fs.ErrNotExist) {
				return nil // the file was removed meanwhile
			}
			return err
		})
		if err != nil {
			return sum, fmt.Errorf("cluster: sum up %s: %w", name, err)
		}
	}
	return sum, nil
}

// countEntry counts an entry that is in the log already.
func (g *DiskGuard) countEntry(index uint64, bytes int) {
	if g != nil {
		g.log.add(index, bytes)
	}
}

// deleted forgets entries that were deleted from the log.
func (g *DiskGuard) deleted(first, last uint64) {
	if g != nil {
		g.log.cut(first, last)
	}
}

// EntriesWithin returns how many of the newest entries of the log take at most the given number of bytes.
func (g *DiskGuard) EntriesWithin(bytes uint64) uint64 { return g.log.fit(bytes) }

// logHasRoom reports whether the disk has room and the log holds less than half of its budget.
func (g *DiskGuard) logHasRoom() bool {
	return g == nil || g.Refuses() == "" && g.log.bytes() < g.logBudget/2
}

// logSizes knows the sizes of the entries in the log.
type logSizes struct {
	mu    sync.Mutex // guards the fields below
	rows  []logSize  // by index, with gaps
	total uint64
}

type logSize struct {
	index uint64
	bytes uint32
}

func (l *logSizes) add(index uint64, bytes int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.rows = append(l.rows, logSize{index, uint32(bytes)})
	l.total += uint64(bytes)
}

// cut forgets entries from first to last.
func (l *logSizes) cut(first, last uint64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	kept := l.rows[:0]
	for _, r := range l.rows {
		if r.index < first || r.index > last {
			kept = append(kept, r)
		} else {
			l.total -= uint64(r.bytes)
		}
	}
	l.rows = kept
}

func (l *logSizes) bytes() uint64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.total
}

// fit returns how many of the newest entries take at most the given number of bytes together.
func (l *logSizes) fit(bytes uint64) (entries uint64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for i := len(l.rows) - 1; i >= 0 && uint64(l.rows[i].bytes) <= bytes; i-- {
		bytes -= uint64(l.rows[i].bytes)
		entries++
	}
	return entries
}
