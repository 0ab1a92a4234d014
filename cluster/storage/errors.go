package storage

import (
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"syscall"
	"time"
)

// Errors of directories and stores.
var (
	// ErrLocked says that another process holds the data directory.
	ErrLocked = errors.New("cluster: data directory is in use by another process")
	// ErrVersionFile says that a data directory's VERSION file is damaged.
	ErrVersionFile = errors.New("cluster: the VERSION file is damaged")
	// ErrDamagedSnapshot says that no snapshot that the log continues can be restored.
	ErrDamagedSnapshot = errors.New("cluster: the snapshot is damaged")
	// ErrDamagedLog says that the log or the stable store is damaged or incomplete.
	ErrDamagedLog = errors.New("cluster: the Raft log is damaged")
	// ErrNotEmpty says that a directory that should be new holds something.
	ErrNotEmpty = errors.New("cluster: the directory is not empty")
)

// IsDamage reports whether an error shows that the log or a snapshot is damaged. ErrDamagedLog and ErrDamagedSnapshot
// alone do not: they also wrap the errors of a disk that is full, or that this process may not use.
func IsDamage(err error) bool {
	return (errors.Is(err, ErrDamagedLog) || errors.Is(err, ErrDamagedSnapshot)) && !causedByHost(err)
}

// causedByHost reports whether an error says nothing about a file's content, so that nothing may be quarantined for it.
func causedByHost(err error) bool {
	return slices.ContainsFunc([]error{
		syscall.ENOSPC, syscall.EDQUOT, syscall.EMFILE, syscall.ENFILE, syscall.ENOMEM, syscall.EROFS, fs.ErrPermission,
	}, func(cause error) bool { return errors.Is(err, cause) })
}

// ForeignError says that a directory or a peer belongs to another history or
// another node.
type ForeignError struct {
	Where        string // directory or peer
	What         string // "lineage", "cluster" or "node id"
	Ours, Theirs string
}

func (e *ForeignError) Error() string {
	return fmt.Sprintf("cluster: %s belongs to another %s: %s there, %s here", e.Where, e.What, e.Theirs, e.Ours)
}

// OtherLineage returns the error about a directory or a peer of another history.
func OtherLineage(where string, ours, theirs [16]byte) *ForeignError {
	return &ForeignError{Where: where, What: "lineage", Ours: hex.EncodeToString(ours[:]), Theirs: hex.EncodeToString(theirs[:])}
}

// QuarantinedError says that this replica's state differs from the majority's. Its text names the only way out.
type QuarantinedError struct {
	Dir      string
	Batch    uint64
	Root     string
	Majority string
}

func (e *QuarantinedError) Error() string {
	return fmt.Sprintf("cluster: replica is quarantined, at batch %d it had root %s and the majority %s; "+
		"exit: stop it, move %s away; %s", e.Batch, e.Root, e.Majority, e.Dir, refillExit)
}

// refillExit says how a replica with a useless directory comes back. It must not vote before it holds again the
// entries that it had acknowledged: with an empty log and its old vote, it could elect a leader that lacks committed
// entries.
const refillExit = "start it with an empty data directory: the other replicas take its vote, fill it, and give its vote back"

// LayoutError says that a data directory was written by another version of this program.
type LayoutError struct {
	Dir          string
	Found, Known int
}

func (e *LayoutError) Error() string {
	return fmt.Sprintf("cluster: %s has layout version %d, this program knows %d: run the program that wrote it", e.Dir, e.Found, e.Known)
}

// DiskHungError says that a write to the log has not returned for too long.
type DiskHungError struct {
	Since time.Duration
}

func (e *DiskHungError) Error() string {
	return fmt.Sprintf("cluster: a write to the Raft log has not returned for %v", e.Since)
}
