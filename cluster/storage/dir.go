package storage

import (
	"bytes"
	"cmp"
	"crypto/rand"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"syscall"

	"github.com/gofrs/flock"

	"github.com/holdfast-rollup/holdfast/cluster/durable"
)

// A directory is used by one process, belongs to one node of one cluster, and
// to one lineage from the moment it is known. Its VERSION file is replaced
// whole, never edited.

const (
	layoutVersion  = 1
	lockFile       = "LOCK"
	versionFile    = "VERSION"
	quarantineFile = "QUARANTINED"
	stableFile     = "raft.db"
	walDir         = "wal"
	snapshotsDir   = "snapshots"
	damagedDir     = "damaged"
)

type versionRecord struct {
	Layout   int    `json:"layout"`
	NodeID   string `json:"node_id"`
	Cluster  string `json:"cluster"`
	Lineage  string `json:"lineage,omitempty"` // hex, once known
	LogStore string `json:"log_store"`
	// Initialized is set after the first bootstrap: from then on the stores
	// must exist.
	Initialized bool `json:"initialized"`
	// Number identifies the directory, once it was drawn. Began has the numbers of the directories that were empty
	// together when this one's history began.
	Number uint64   `json:"number,omitempty"`
	Began  []uint64 `json:"began,omitempty"`
}

func (r versionRecord) lineage() (l [16]byte) {
	_, _ = hex.Decode(l[:], []byte(r.Lineage)) // decodeVersion has checked it
	return l
}

// Directory is the locked data directory. A nil directory keeps nothing.
type Directory struct {
	Path     string
	lock     *flock.Flock
	Swept    []string               // files that an earlier process left unfinished, and that were removed
	Repaired []string               // damage that did not stop the start
	opened   map[string]os.FileInfo // by path, see dirwatch.go; never changed after open

	mu     sync.Mutex // guards record and the VERSION file
	record versionRecord
}

// OpenDirectory locks and checks the directory. On error nothing stays locked.
func OpenDirectory(cfg Config) (_ *Directory, err error) {
	if err = os.MkdirAll(cfg.DataDir, 0o750); err != nil {
		return nil, fmt.Errorf("cluster: create data directory: %w", err)
	}
	d := &Directory{Path: cfg.DataDir}
	if d.lock, err = lock(d.Path); err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, d.lock.Unlock())
		}
	}()
	if err := d.checkQuarantine(); err != nil {
		return nil, err
	}
	if err := d.checkVersion(cfg); err != nil {
		return nil, err
	}
	if err := d.sweep(); err != nil {
		return nil, err
	}
	in := &inspection{dir: d.Path}
	in.files()
	d.Repaired = in.found
	// The text names this process to another one that finds the lock held. A failure is ignored: the node has to start on
	// a full disk too.
	_ = os.WriteFile(d.lock.Path(), fmt.Appendf(nil, lockText, os.Getpid()), 0o600)
	return d, nil
}

func lock(dir string) (*flock.Flock, error) {
	l := flock.New(filepath.Join(dir, lockFile))
	held, err := l.TryLock()
	if err != nil {
		return nil, fmt.Errorf("cluster: lock data directory: %w", err)
	}
	if !held {
		return nil, fmt.Errorf("%w: %s%s", ErrLocked, dir, holder(l.Path()))
	}
	return l, nil
}

// LockStopped locks the directory of a stopped replica, and reads nothing in it.
func LockStopped(path string) (d *Directory, err error) {
	if _, err = os.Stat(filepath.Join(path, versionFile)); err != nil {
		return nil, fmt.Errorf("cluster: %s is no replica's data directory: %w", path, err)
	}
	d = &Directory{Path: path}
	if d.lock, err = lock(path); errors.Is(err, ErrLocked) {
		err = fmt.Errorf("%w: stop the replica first", err)
	}
	return d, err
}

// LogStore returns the name of the store that holds the log.
func (d *Directory) LogStore() string { return d.record.LogStore }

// StableIdentity tells the file of the stable store from its copies. It is empty where the system cannot.
func (d *Directory) StableIdentity() string { return fileIdentity(filepath.Join(d.Path, stableFile)) }

// lockText is the text that a lock's holder writes into the file.
const lockText = "process %d\n"

// holder names the process that holds a lock, if that process wrote its number. A command that only reads the
// directory writes nothing, so the number may still be that of a replica which has ended.
func holder(path string) string {
	raw, err := os.ReadFile(path)
	var pid int
	if n, _ := fmt.Sscanf(string(raw), lockText, &pid); err != nil || n != 1 || hasEnded(pid) {
		return ""
	}
	return fmt.Sprintf(", held by process %d", pid)
}

func hasEnded(pid int) bool {
	if pid == os.Getpid() { // also in simulated time, where that is no real process
		return false
	}
	p, err := os.FindProcess(pid)
	if err != nil {
		return true
	}
	defer p.Release() //nolint:errcheck // it only closes a handle
	return errors.Is(p.Signal(syscall.Signal(0)), os.ErrProcessDone)
}

// readVersionFile returns the JSON in a directory's VERSION file.
func readVersionFile(dir string) ([]byte, error) {
	raw, err := ReadChecked(filepath.Join(dir, versionFile))
	if errors.Is(err, ErrChecksum) {
		return nil, fmt.Errorf("%s: %w: %w", dir, ErrVersionFile, err)
	}
	if err != nil {
		return nil, fmt.Errorf("cluster: read version file: %w", err)
	}
	return raw, nil
}

// decodeVersion reads a VERSION file. Of another layout it returns only the layout's number.
func decodeVersion(raw []byte) (versionRecord, error) {
	var r versionRecord
	if err := json.Unmarshal(raw, &r); err != nil {
		return r, fmt.Errorf("%w: %w", ErrVersionFile, err)
	}
	if r.Layout != layoutVersion {
		return versionRecord{Layout: r.Layout}, nil
	}
	strict := json.NewDecoder(bytes.NewReader(raw))
	strict.DisallowUnknownFields()
	if err := strict.Decode(&r); err != nil {
		return r, fmt.Errorf("%w: %w", ErrVersionFile, err)
	}
	if lineage, err := hex.DecodeString(r.Lineage); err != nil || r.Lineage != "" && len(lineage) != 16 {
		return r, fmt.Errorf("%w: lineage %q is not 16 bytes of hex", ErrVersionFile, r.Lineage)
	}
	if r.LogStore != StoreBoltDB && r.LogStore != StoreWAL {
		return r, fmt.Errorf("%w: log store %q is neither %q nor %q", ErrVersionFile, r.LogStore, StoreBoltDB, StoreWAL)
	}
	return r, nil
}

func (d *Directory) checkVersion(cfg Config) error {
	named, err := d.readVersion(cfg)
	if err != nil || named {
		return err
	}
	d.record.NodeID = cfg.NodeID
	return d.write()
}

// readVersion compares the VERSION file with the configuration. named is false if there is no such file, or if the file
// names no node yet.
func (d *Directory) readVersion(cfg Config) (named bool, err error) {
	raw, err := readVersionFile(d.Path)
	if errors.Is(err, fs.ErrNotExist) {
		if _, err = os.Stat(filepath.Join(d.Path, stableFile)); err == nil {
			return false, fmt.Errorf("%w: %s holds a Raft store but no %s file", ErrDamagedLog, d.Path, versionFile)
		}
		d.record = versionRecord{Layout: layoutVersion, Cluster: cfg.Cluster, LogStore: cmp.Or(cfg.LogStore, StoreWAL)}
		return false, nil
	}
	if err != nil {
		return false, err
	}
	if d.record, err = decodeVersion(raw); err != nil {
		return false, fmt.Errorf("%s: %w", d.Path, err)
	}
	r := d.record
	switch {
	case r.Layout != layoutVersion:
		return false, &LayoutError{Dir: d.Path, Found: r.Layout, Known: layoutVersion}
	case r.NodeID != cfg.NodeID && r.NodeID != "": // a recovered directory belongs to no node yet
		return false, &ForeignError{Where: d.Path, What: "node id", Ours: cfg.NodeID, Theirs: r.NodeID}
	case r.Cluster != cfg.Cluster:
		return false, &ForeignError{Where: d.Path, What: "cluster", Ours: cfg.Cluster, Theirs: r.Cluster}
	case cfg.LogStore != "" && r.LogStore != cfg.LogStore:
		return false, fmt.Errorf("cluster: %s was written with log store %q, configured is %q", d.Path, r.LogStore, cfg.LogStore)
	}
	return r.NodeID != "", nil
}

// Lineage returns the recorded lineage, zero while it is not known.
func (d *Directory) Lineage() [16]byte {
	if d == nil {
		return [16]byte{}
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.record.lineage()
}

// SetLineage records the lineage, or refuses another one than the recorded.
func (d *Directory) SetLineage(l [16]byte) error {
	known := d.Lineage()
	if d == nil || known == l {
		return nil
	}
	if known != ([16]byte{}) {
		return OtherLineage(d.Path, l, known)
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.record.Lineage = hex.EncodeToString(l[:])
	return d.write()
}

// Initialized reports whether the directory must hold stores.
func (d *Directory) Initialized() bool {
	if d == nil {
		return false
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.record.Initialized
}

// SetInitialized notes that the directory holds stores from now on.
func (d *Directory) SetInitialized() error {
	if d == nil {
		return nil
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.record.Initialized {
		return nil
	}
	d.record.Initialized = true
	return d.write()
}

// write replaces the VERSION file; mu is held or the directory not shared yet.
func (d *Directory) write() error {
	if err := WriteChecked(filepath.Join(d.Path, versionFile), d.record); err != nil {
		return fmt.Errorf("cluster: write version file: %w", err)
	}
	return nil
}

// sweep removes the files that a crash or a full disk left unfinished: snapshots, and files that were to replace others.
func (d *Directory) sweep() error {
	for _, dir := range []string{d.Path, filepath.Join(d.Path, snapshotsDir)} {
		swept, err := durable.Sweep(dir)
		d.Swept = append(d.Swept, swept...)
		if err != nil {
			return fmt.Errorf("cluster: sweep: %w", err)
		}
	}
	return nil
}

type quarantineRecord struct {
	Batch    uint64 `json:"batch"`
	Root     string `json:"root"`
	Majority string `json:"majority"`
	Exit     string `json:"exit"`
}

func (d *Directory) checkQuarantine() error {
	raw, err := os.ReadFile(filepath.Join(d.Path, quarantineFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("cluster: read quarantine file: %w", err)
	}
	var r quarantineRecord
	if err := json.Unmarshal(raw, &r); err != nil {
		return errors.Join(&QuarantinedError{Dir: d.Path}, fmt.Errorf("cluster: quarantine file: %w", err))
	}
	return &QuarantinedError{Dir: d.Path, Batch: r.Batch, Root: r.Root, Majority: r.Majority}
}

// Quarantine makes every later open of the directory fail with q.
func (d *Directory) Quarantine(q *QuarantinedError) error {
	if d == nil {
		return nil
	}
	const exit = "stop the replica, move this directory away; " + refillExit
	r := quarantineRecord{Batch: q.Batch, Root: q.Root, Majority: q.Majority, Exit: exit}
	if err := durable.WriteJSON(filepath.Join(d.Path, quarantineFile), r); err != nil {
		return fmt.Errorf("cluster: write quarantine file: %w", err)
	}
	return nil
}

// Close unlocks the directory.
func (d *Directory) Close() error {
	if d == nil {
		return nil
	}
	return d.lock.Unlock()
}

// Number returns the number that identifies the directory, and draws it at the first
// call.
func (d *Directory) Number() (uint64, error) {
	var drawn [8]byte
	_, _ = rand.Read(drawn[:])                      // never fails
	number := binary.BigEndian.Uint64(drawn[:]) | 1 // 0 is for none
	if d == nil {
		return number, nil
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.record.Number == 0 {
		d.record.Number = number
		return number, d.write()
	}
	return d.record.Number, nil
}

// SetBegan notes which directories were empty when this one's history began.
func (d *Directory) SetBegan(numbers []uint64) error {
	if d == nil {
		return nil
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.record.Began = slices.Clone(numbers)
	return d.write()
}

// Began returns the numbers that SetBegan noted.
func (d *Directory) Began() []uint64 {
	if d == nil {
		return nil
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.record.Began
}
