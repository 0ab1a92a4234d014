package storage

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	"go.etcd.io/bbolt"
)

// An offline directory is read under its lock, so that no node writes beside it, and
// nothing in it is changed.

// Offline is the data directory of a node that does not run. One goroutine uses it.
type Offline struct {
	Path string
	// Content of the VERSION file.
	NodeID, Cluster, LogStore string
	Lineage                   [16]byte // zero while it is not known

	in     *inspection
	log    *checksumLog
	stable raft.StableStore
	files  *snapshotFiles
	closers
}

// OpenOffline opens the directory of a node that does not run. Errors: fs.ErrNotExist (there is no
// such directory, or it is no node's), ErrLocked, ErrDamagedLog if the log cannot be read at all; Damage
// reports the rest. It reads raft-wal's log from a copy, because opening the log repairs its tail.
func OpenOffline(path string) (_ *Offline, err error) {
	o := &Offline{Path: path, in: &inspection{dir: path, readOnly: true}}
	raw, err := readVersionFile(path)
	if err != nil {
		return nil, err
	}
	record, err := decodeVersion(raw)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	if record.Layout != layoutVersion {
		return nil, &LayoutError{Dir: path, Found: record.Layout, Known: layoutVersion}
	}
	o.NodeID, o.Cluster, o.LogStore, o.Lineage = record.NodeID, record.Cluster, record.LogStore, record.lineage()
	held, err := lock(path)
	if err != nil {
		return nil, err
	}
	o.closers = append(o.closers, held.Unlock)
	defer func() {
		if err != nil {
			err = errors.Join(err, o.Close())
		}
	}()
	o.in.files()
	if err = o.openStores(); err != nil {
		return nil, err
	}
	return o, nil
}

func (o *Offline) openStores() error {
	err := o.openBolt()
	if o.LogStore == StoreWAL {
		if errors.Is(err, ErrDamagedLog) { // the log is in other files
			o.in.found, o.stable, err = append(o.in.found, err.Error()), raft.NewInmemStore(), nil
		}
		if err == nil {
			err = o.openLog()
		}
	}
	if err != nil {
		return err
	}
	if _, err = os.Stat(filepath.Join(o.Path, snapshotsDir)); err != nil {
		return nil //nolint:nilerr // none was ever taken, and none is made
	}
	o.files, err = openSnapshotFiles(o.Path, math.MaxInt, hclog.NewNullLogger())
	return err
}

func (o *Offline) openBolt() error {
	if err := o.in.stable(true); err != nil {
		return err
	}
	bolt, err := raftboltdb.New(raftboltdb.Options{
		Path: filepath.Join(o.Path, stableFile), MsgpackUseNewTimeFormat: true,
		BoltOptions: &bbolt.Options{Timeout: time.Second, ReadOnly: true},
	})
	if err != nil {
		return fmt.Errorf("%w: open Raft store: %w", ErrDamagedLog, err)
	}
	o.closers = append(o.closers, bolt.Close)
	o.stable, o.log = checksumStable{store: bolt}, &checksumLog{bolt}
	return nil
}

// openLog opens raft-wal's log. If raft-wal refuses it or drops committed entries, it reads the segments by themselves.
func (o *Offline) openLog() error {
	var last uint64
	damage := o.openWAL()
	if damage == nil {
		_, last, damage = o.Range()
	}
	if damage != nil && !errors.Is(damage, ErrDamagedLog) {
		return damage
	}
	if mark, _ := o.stable.GetUint64(logMarkKey); damage == nil && last >= mark {
		return nil
	}
	log, err := readSegments(filepath.Join(o.Path, walDir))
	if err != nil {
		return errors.Join(damage, err)
	}
	if end, _ := log.LastIndex(); end <= last { // a snapshot may reach the mark; Damage tells
		return damage
	}
	damage = cmp.Or(damage, fmt.Errorf("%w: the write after entry %d: %w", ErrDamagedLog, last, ErrChecksum))
	o.in.found, o.log = append(o.in.found, damage.Error()), &checksumLog{log}
	return nil
}

func (o *Offline) openWAL() error {
	from := filepath.Join(o.Path, walDir)
	if err := o.in.wal(true); err != nil {
		return err
	}
	scratch, err := os.MkdirTemp("", "holdfast-log-")
	if err != nil {
		return fmt.Errorf("cluster: copy the log: %w", err)
	}
	o.closers = append(o.closers, func() error { return os.RemoveAll(scratch) })
	if err = os.CopyFS(scratch, os.DirFS(from)); err != nil {
		return fmt.Errorf("cluster: copy the log: %w", err)
	}
	log, err := openWAL(scratch, o.in, hclog.NewNullLogger())
	if err != nil {
		return err
	}
	o.closers = append(o.closers, log.Close)
	o.log = &checksumLog{log}
	return nil
}

// Damage describes the damage outside the log's records: in the directory's small files, the stable store, the list of
// segments, the snapshots, and at the log's two ends. It reads every snapshot.
func (o *Offline) Damage() ([]string, error) {
	found := slices.Clone(o.in.found)
	list, err := o.Snapshots()
	if err != nil {
		return nil, err
	}
	var newest uint64
	for _, meta := range list {
		_, content, failed := o.Open(meta.ID)
		if newest = max(newest, meta.Index); failed != nil {
			found = append(found, failed.Error())
		} else if err = content.Close(); err != nil {
			return nil, err
		}
	}
	if o.files != nil {
		ids, failed := o.files.damaged()
		if failed != nil {
			return nil, failed
		}
		for _, id := range ids {
			if !slices.ContainsFunc(list, func(m *raft.SnapshotMeta) bool { return m.ID == id }) {
				found = append(found, fmt.Sprintf("%v: %s: its meta.json is unusable", ErrDamagedSnapshot, id))
			}
		}
	}
	first, last, err := o.Range()
	if err != nil {
		return nil, err
	}
	if err = checkRange(first, last, newest, o.Vote().Committed); err != nil {
		found = append(found, err.Error())
	}
	return found, nil
}

// Vote is the content of the stable store.
type Vote struct {
	Term      uint64 // Raft's current term
	Committed uint64 // index that was known to be committed
}

// Vote reads the stable store.
func (o *Offline) Vote() Vote {
	var v Vote
	if v.Term, _ = o.stable.GetUint64(keyTerm); v.Term == 0 { // it is damaged: take the newest term that has an entry
		if list, _ := o.Snapshots(); len(list) > 0 {
			v.Term = list[0].Term
		}
		_, last, _ := o.Range()
		if record, failed := o.Record(last); failed == nil {
			v.Term = max(v.Term, record.Term)
		}
	}
	v.Committed, _ = o.stable.GetUint64(logMarkKey)
	return v
}

// Range returns the first and the last index of the log, both 0 if it is empty.
func (o *Offline) Range() (first, last uint64, err error) {
	if first, last, err = rangeOf(o.log); err != nil {
		return 0, 0, fmt.Errorf("%w: %w", ErrDamagedLog, err)
	}
	return first, last, nil
}

// Record reads and checks one record of the log. If the record does not match its checksum, the
// error is a [*RecordError].
func (o *Offline) Record(index uint64) (*raft.Log, error) {
	var l raft.Log
	if err := o.log.GetLog(index, &l); err != nil {
		if errors.Is(err, ErrDamagedLog) {
			return nil, err
		}
		return nil, fmt.Errorf("%w: record %d: %w", ErrDamagedLog, index, err)
	}
	return &l, nil
}

// Snapshots lists the snapshots, newest first.
func (o *Offline) Snapshots() ([]*raft.SnapshotMeta, error) {
	if o.files == nil {
		return nil, nil
	}
	list, err := o.files.List()
	if err != nil {
		return nil, fmt.Errorf("cluster: list snapshots: %w", err)
	}
	return list, nil
}

// Open compares a snapshot of the list with its checksum and opens it. The error matches
// ErrDamagedSnapshot if they differ. The caller closes the content.
func (o *Offline) Open(id string) (*raft.SnapshotMeta, io.ReadCloser, error) {
	if o.files == nil {
		return nil, nil, fmt.Errorf("cluster: snapshot %s: %w", id, os.ErrNotExist)
	}
	meta, content, err := o.files.Open(id)
	if err != nil {
		return nil, nil, fmt.Errorf("cluster: open snapshot %s: %w", id, err)
	}
	return meta, content, nil
}
