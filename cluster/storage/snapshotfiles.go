package storage

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/holdfast-rollup/holdfast/cluster/durable"
)

// A snapshot's meta.json says at which index, in which term and under which configuration the content was taken, and
// nothing in hashicorp/raft checks that. With one wrong bit in the index, a replica lacks an acknowledged write. So each
// snapshot carries a checksum of these claims beside them, and its directory's name repeats index and term. Snapshots of
// older releases lack the checksum: for them, the index in the content is compared. A snapshot that contradicts itself is
// never opened.

// claimsFile holds the checksum of a snapshot's claims as 8 hexadecimal digits. Snapshots of older releases lack it.
const claimsFile = "claims.crc32c"

// snapshotFiles are the snapshots in a data directory.
type snapshotFiles struct {
	*raft.FileSnapshotStore
	path string
	// indexOf reads the index from the beginning of a content; nil if the state machine is not at hand.
	indexOf func(content io.Reader) (uint64, error)
	log     raft.LogStore // the log that continues the snapshots; needed with indexOf
}

func openSnapshotFiles(dir string, retain int, logger hclog.Logger) (*snapshotFiles, error) {
	files, err := raft.NewFileSnapshotStoreWithLogger(dir, retain, logger)
	if err != nil {
		return nil, fmt.Errorf("cluster: open snapshots: %w", err)
	}
	return &snapshotFiles{FileSnapshotStore: files, path: filepath.Join(dir, snapshotsDir)}, nil
}

// Create implements raft.SnapshotStore.
func (s *snapshotFiles) Create(version raft.SnapshotVersion, index, term uint64, configuration raft.Configuration, configurationIndex uint64, trans raft.Transport) (raft.SnapshotSink, error) {
	sink, err := s.FileSnapshotStore.Create(version, index, term, configuration, configurationIndex, trans)
	if err != nil {
		return nil, err
	}
	meta := &raft.SnapshotMeta{
		Version: version, ID: sink.ID(), Index: index, Term: term, Configuration: configuration, ConfigurationIndex: configurationIndex,
	}
	// The file goes into the temporary directory that becomes the snapshot's by a rename. So a snapshot never lacks its
	// checksum.
	if err = durable.WriteFile(filepath.Join(s.path, sink.ID()+durable.Suffix, claimsFile), []byte(claimsSum(meta)), 0o600); err != nil {
		return nil, errors.Join(fmt.Errorf("cluster: write the checksum of snapshot %s: %w", sink.ID(), err), sink.Cancel())
	}
	return sink, nil
}

// claimsSum is the CRC-32C over version u8 | index u64 BE | term u64 BE | configuration index u64 BE | id | configuration.
func claimsSum(m *raft.SnapshotMeta) string {
	b := []byte{byte(m.Version)}
	for _, v := range []uint64{m.Index, m.Term, m.ConfigurationIndex} {
		b = binary.BigEndian.AppendUint64(b, v)
	}
	b = append(append(b, m.ID...), raft.EncodeConfiguration(m.Configuration)...)
	return fmt.Sprintf("%08x", crc32.Checksum(b, crc32.MakeTable(crc32.Castagnoli)))
}

// Open implements raft.SnapshotStore. It refuses a snapshot that contradicts itself with ErrDamagedSnapshot.
func (s *snapshotFiles) Open(id string) (*raft.SnapshotMeta, io.ReadCloser, error) {
	meta, content, err := s.FileSnapshotStore.Open(id) // compares the content with its checksum
	if err != nil {
		return nil, nil, fmt.Errorf("%w: %w", ErrDamagedSnapshot, err)
	}
	summed, err := s.check(id, meta)
	if err == nil && !summed && s.indexOf != nil {
		content, err = s.checkContent(meta, content)
	}
	if err != nil {
		return nil, nil, errors.Join(err, content.Close())
	}
	return meta, content, nil
}

// check compares the claims of the snapshot in a directory with the directory's name and with their checksum, if there is one.
func (s *snapshotFiles) check(id string, meta *raft.SnapshotMeta) (summed bool, err error) {
	if meta.ID != id || !strings.HasPrefix(id, fmt.Sprintf("%d-%d-", meta.Term, meta.Index)) {
		return false, fmt.Errorf("%w: %s says that it is %q, of term %d and index %d", ErrDamagedSnapshot, id, meta.ID, meta.Term, meta.Index)
	}
	state, err := os.Stat(filepath.Join(s.path, id, "state.bin"))
	if err != nil || state.Size() != meta.Size {
		return false, errors.Join(fmt.Errorf("%w: %s: its content has not the %d bytes that meta.json says", ErrDamagedSnapshot, id, meta.Size), err)
	}
	sum, err := os.ReadFile(filepath.Join(s.path, id, claimsFile))
	if errors.Is(err, os.ErrNotExist) {
		return false, nil
	}
	if causedByHost(err) {
		return false, err
	}
	if err != nil {
		return false, fmt.Errorf("%w: %w", ErrDamagedSnapshot, err)
	}
	if got := claimsSum(meta); got != string(sum) {
		return false, fmt.Errorf("%w: %s: meta.json has checksum %s, was written with %q", ErrDamagedSnapshot, id, got, sum)
	}
	return true, nil
}

// checkContent compares the index in the content with the claimed one. It returns the content from its beginning.
func (s *snapshotFiles) checkContent(meta *raft.SnapshotMeta, content io.ReadCloser) (io.ReadCloser, error) {
	var head bytes.Buffer
	index, err := s.indexOf(io.TeeReader(content, &head))
	if err == nil && index != meta.Index && !s.restored(meta.Index) {
		err = fmt.Errorf("its content is of index %d, meta.json says %d", index, meta.Index)
	}
	if err != nil {
		return content, fmt.Errorf("%w: %s: %w", ErrDamagedSnapshot, meta.ID, err)
	}
	return &rewound{Reader: io.MultiReader(&head, content), Closer: content}, nil
}

// restored reports whether Raft was given the snapshot to restore (raft.Restore) and did not take it itself. Such a
// snapshot has an index that the log skips, and its content comes from another history.
func (s *snapshotFiles) restored(index uint64) bool {
	has := func(index uint64) bool { return s.log.GetLog(index, &raft.Log{}) == nil }
	last, err := s.log.LastIndex()
	return err == nil && !has(index) && (last == 0 || has(index-1) || has(index+1))
}

// rewound reads a content again from its beginning.
type rewound struct {
	io.Reader
	io.Closer
}

// damaged lists the snapshots whose claims cannot be read or contradict each other.
func (s *snapshotFiles) damaged() (ids []string, err error) {
	entries, err := os.ReadDir(s.path)
	if err != nil {
		return nil, fmt.Errorf("cluster: list snapshots: %w", err)
	}
	for _, e := range entries {
		if !e.IsDir() || strings.HasSuffix(e.Name(), durable.Suffix) {
			continue
		}
		raw, err := os.ReadFile(filepath.Join(s.path, e.Name(), "meta.json"))
		if err != nil && !errors.Is(err, os.ErrNotExist) {
			return nil, fmt.Errorf("cluster: read a snapshot's claims: %w", err)
		}
		var meta raft.SnapshotMeta
		if err != nil || json.Unmarshal(raw, &meta) != nil {
			ids = append(ids, e.Name())
		} else if _, err = s.check(e.Name(), &meta); causedByHost(err) {
			return nil, fmt.Errorf("cluster: check snapshot %s: %w", e.Name(), err)
		} else if err != nil {
			ids = append(ids, e.Name())
		}
	}
	return ids, nil
}
