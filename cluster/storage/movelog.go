package storage

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

// A move copies this many entries at a time, or fewer if they are large.
const (
	movedEntries = 1024
	movedBytes   = 4 << 20
)

// MoveLog moves the log of a stopped node into another store, StoreBoltDB or StoreWAL. The VERSION file names the new store once
// that holds every entry, and only then the old one is emptied: a move that was interrupted is begun again.
func MoveLog(path, to string) (err error) {
	if to != StoreBoltDB && to != StoreWAL {
		return fmt.Errorf("cluster: log store %q is neither %q nor %q", to, StoreBoltDB, StoreWAL)
	}
	o, err := OpenOffline(path) // refuses a directory that is in use
	if err != nil {
		return err
	}
	owner := Config{DataDir: path, NodeID: o.NodeID, Cluster: o.Cluster}
	if err = o.Close(); err != nil || o.LogStore == to {
		return err
	}
	if len(o.in.found) > 0 {
		return fmt.Errorf("%w: %s; start the replica first, which repairs what it can", ErrDamagedLog, o.in.found[0])
	}
	d, err := OpenDirectory(owner)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, d.Close()) }()
	if to == StoreWAL { // an interrupted move may have left files there
		if err = os.RemoveAll(filepath.Join(path, walDir)); err != nil {
			return fmt.Errorf("cluster: move the log: %w", err)
		}
	}
	bolt, err := openBolt(filepath.Join(path, stableFile))
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, bolt.Close()) }()
	wal, err := openWAL(filepath.Join(path, walDir), &inspection{dir: path}, hclog.NewNullLogger())
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, wal.Close()) }()

	var from, into raft.LogStore = bolt, wal
	if to == StoreBoltDB {
		from, into = wal, bolt
	}
	if err = emptyLog(into); err == nil {
		err = copyLog(into, from)
	}
	if err != nil {
		return fmt.Errorf("cluster: move the log to %s: %w", to, err)
	}
	d.record.LogStore = to
	if err = d.write(); err != nil {
		return err
	}
	if err = emptyLog(from); err != nil {
		return fmt.Errorf("cluster: the log is in %s now; empty the old one: %w", to, err)
	}
	return nil
}

// rangeOf returns the first and the last index of a log, both 0 if it is empty.
func rangeOf(log raft.LogStore) (first, last uint64, err error) {
	if first, err = log.FirstIndex(); err == nil {
		last, err = log.LastIndex()
	}
	return first, last, err
}

func emptyLog(log raft.LogStore) error {
	first, last, err := rangeOf(log)
	if err != nil || first == 0 {
		return err
	}
	return log.DeleteRange(first, last)
}

// copyLog copies all entries, and compares the checksum of each.
func copyLog(into, from raft.LogStore) error {
	first, last, err := rangeOf(from)
	if err != nil || first == 0 {
		return err
	}
	into, from = &checksumLog{into}, &checksumLog{from}
	var entries []*raft.Log
	bytes := 0
	for index := first; index <= last; index++ {
		entry := new(raft.Log)
		if err = from.GetLog(index, entry); err != nil {
			return err
		}
		entries, bytes = append(entries, entry), bytes+len(entry.Data)
		if len(entries) == movedEntries || bytes >= movedBytes || index == last {
			if err = into.StoreLogs(entries); err != nil {
				return err
			}
			entries, bytes = nil, 0
		}
	}
	return nil
}
