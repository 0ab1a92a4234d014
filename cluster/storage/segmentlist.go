package storage

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	walfs "github.com/hashicorp/raft-wal/fs"
	"github.com/hashicorp/raft-wal/metadb"
	"github.com/hashicorp/raft-wal/segment"
	"github.com/hashicorp/raft-wal/types"
	"go.etcd.io/bbolt"

	"github.com/holdfast-rollup/holdfast/cluster/durable"
)

// segmentList is raft-wal's list of segments in its own format, with a checksum. raft-wal deletes every segment that
// the list does not name, so one wrong bit there could delete the log.
type segmentList struct {
	in     *inspection
	db     *bbolt.DB
	loaded types.PersistentState
	tail   types.SegmentInfo // the last segment of the newest commit
}

var segmentListName = filepath.Join(walDir, metadb.FileName)

// wal checks the file that holds the list. It must exist once the directory is initialized.
func (in *inspection) wal(initialized bool) error {
	if err := in.metaPages(segmentListName); err != nil {
		return err
	}
	return checkWAL(filepath.Join(in.dir, walDir), initialized)
}

// Load implements types.MetaStore.
func (l *segmentList) Load(dir string) (state types.PersistentState, err error) {
	path := filepath.Join(dir, metadb.FileName)
	if _, err = os.Stat(path); errors.Is(err, fs.ErrNotExist) {
		var own metadb.BoltMetaDB // creates the file atomically
		_, err = own.Load(dir)
		if err = errors.Join(err, own.Close()); err != nil {
			return state, fmt.Errorf("create %s: %w", path, err)
		}
	}
	if l.db, err = bbolt.Open(path, 0o600, &bbolt.Options{Timeout: time.Second}); err != nil {
		return state, fmt.Errorf("open %s: %w", path, err)
	}
	var stored []byte
	err = l.db.View(func(tx *bbolt.Tx) error {
		stored = bytes.Clone(tx.Bucket([]byte(metadb.MetaBucket)).Get([]byte(metadb.MetaKey)))
		return nil
	})
	content, found := jsonTrailer.check(stored)
	if found == ruined {
		err = ErrChecksum
	} else if err == nil && stored != nil {
		strict := json.NewDecoder(bytes.NewReader(content))
		strict.DisallowUnknownFields()
		err = strict.Decode(&state)
	}
	if err == nil {
		err = l.keepUnlisted(dir, state, found != unchecked)
	}
	if err == nil { // a killed process may not have synced the list, and raft-wal now creates and deletes files by it
		err = l.db.Sync()
	}
	if err != nil {
		return state, fmt.Errorf("%s: %w", segmentListName, err)
	}
	if found == corrected {
		l.in.note(segmentListName, oneBit, stored)
	}
	if found != intact && stored != nil {
		_ = l.CommitState(state) // a replica starts on a full disk too
	}
	l.loaded = state
	return state, nil
}

// keepUnlisted quarantines the segments that raft-wal would delete, unless a checked list shows that they were
// compacted: it once had them, and has them no more.
func (l *segmentList) keepUnlisted(dir string, state types.PersistentState, checked bool) error {
	files, err := segment.NewFiler(dir, walfs.New()).List()
	if err != nil {
		return err
	}
	if len(files) > 0 && len(state.Segments) == 0 {
		return errors.New("it lists none of the segments")
	}
	// raft-wal lists a segment before it creates the file, so a file with an unused id shows that the list has lost a
	// commit. Nothing is moved: the next start would continue without that file's entries, and a recovery needs them.
	if len(files) > 0 && slices.Max(slices.Collect(maps.Keys(files))) >= state.NextSegmentID {
		return errors.New("it is older than the segments")
	}
	for id, base := range files {
		listed := slices.ContainsFunc(state.Segments, func(s types.SegmentInfo) bool { return s.ID == id })
		if listed || checked {
			continue
		}
		name := segment.FileName(types.SegmentInfo{ID: id, BaseIndex: base})
		l.in.found = append(l.in.found, segmentListName+": it does not list "+name)
		if l.in.readOnly { // dir is a copy
			continue
		}
		kept := filepath.Join(l.in.dir, damagedDir)
		if err = os.MkdirAll(kept, 0o750); err == nil {
			kept, err = os.MkdirTemp(kept, "segment-")
		}
		if err == nil {
			err = durable.Rename(filepath.Join(dir, name), filepath.Join(kept, name))
		}
		if err != nil {
			return fmt.Errorf("quarantine %s: %w", name, err)
		}
	}
	return nil
}

// CommitState implements types.MetaStore.
func (l *segmentList) CommitState(state types.PersistentState) error {
	// raft-wal forgets a segment whose file it could not preallocate. The file stays, so its id must remain used.
	var tail types.SegmentInfo
	if n := len(state.Segments); n > 0 {
		tail = state.Segments[n-1]
	}
	if l.tail.BaseIndex != 0 && tail.ID <= l.tail.ID && segment.FileName(tail) != segment.FileName(l.tail) {
		return fmt.Errorf("the segment %s could not be created", segment.FileName(l.tail))
	}
	raw, err := json.Marshal(state)
	if err != nil {
		return err
	}
	return l.db.Update(func(tx *bbolt.Tx) error {
		tx.OnCommit(func() { l.tail = tail })
		return tx.Bucket([]byte(metadb.MetaBucket)).Put([]byte(metadb.MetaKey), jsonTrailer.add(raw))
	})
}

// GetStable implements types.MetaStore. The stable store is another file.
func (*segmentList) GetStable([]byte) ([]byte, error) { return nil, errors.ErrUnsupported }

// SetStable implements types.MetaStore.
func (*segmentList) SetStable(_, _ []byte) error { return errors.ErrUnsupported }

// Close implements types.MetaStore.
func (l *segmentList) Close() error {
	if l.db == nil {
		return nil
	}
	return l.db.Close()
}
