package cluster

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	raftwal "github.com/hashicorp/raft-wal"
	"github.com/hashicorp/raft-wal/metadb"

	"github.com/holdfast-rollup/holdfast/cluster/storage"
	"github.com/holdfast-rollup/holdfast/fsm/command"
)

// newSingleReplica opens one replica on a real disk. It returns when the replica leads and has committed 50 transitions.
func newSingleReplica(t *testing.T, store string) (*group, *replica) {
	t.Helper()
	g := newTCP(t, 1, func(c *Config) { c.LogStore = store })
	r := g.leader()
	waitLineage(t, r)
	for i := range 50 {
		if _, _, err := r.node.Submit(t.Context(), []command.Submission{submission(1, uint64(i+1))}, nil); err != nil {
			t.Fatal(err)
		}
	}
	return g, r
}

// mustFail opens a replica and returns the error.
func mustFail(t *testing.T, g *group, r *replica) error {
	t.Helper()
	err := g.tryOpen(r)
	if err == nil {
		t.Fatal("open succeeded")
	}
	t.Log(err)
	return err
}

// waitLineage waits until a replica has applied the genesis, and noted its lineage in the directory.
func waitLineage(t *testing.T, r *replica) {
	t.Helper()
	eventually(t, r.id+" to note its lineage", func() bool {
		l := r.node.dir.Lineage()
		return l != [16]byte{} && l == r.ledger.Position().Lineage
	})
}

// Bad input: a truncated log is a clear error, never SIGBUS, never a fresh
// start.
func TestDamagedStores(t *testing.T) {
	t.Parallel()
	damage := map[string]func(t *testing.T, dir string){
		"boltdb cut in half": func(t *testing.T, dir string) { t.Helper(); cutFile(t, filepath.Join(dir, stableFile), 2) },
		"boltdb empty":       func(t *testing.T, dir string) { t.Helper(); cutFile(t, filepath.Join(dir, stableFile), 0) },
		"boltdb gone":        func(t *testing.T, dir string) { t.Helper(); remove(t, filepath.Join(dir, stableFile)) },
		"boltdb no meta": func(t *testing.T, dir string) {
			t.Helper()
			raw, err := os.ReadFile(filepath.Join(dir, stableFile))
			if err != nil {
				t.Fatal(err)
			}
			clear(raw[:8192])
			if err := os.WriteFile(filepath.Join(dir, stableFile), raw, 0o600); err != nil {
				t.Fatal(err)
			}
		},
		"boltdb no version": func(t *testing.T, dir string) { t.Helper(); remove(t, filepath.Join(dir, versionFile)) },
		"wal end lost": func(t *testing.T, dir string) {
			t.Helper()
			for _, f := range glob(t, filepath.Join(dir, walDir, "*.wal")) {
				cutFile(t, f, 16384) // of 64 MiB: the first entries stay
			}
		},
		"wal meta cut in half": func(t *testing.T, dir string) {
			t.Helper()
			cutFile(t, filepath.Join(dir, walDir, metadb.FileName), 2)
		},
		"wal meta empty": func(t *testing.T, dir string) {
			t.Helper()
			cutFile(t, filepath.Join(dir, walDir, metadb.FileName), 0)
		},
		"wal meta gone": func(t *testing.T, dir string) { t.Helper(); remove(t, filepath.Join(dir, walDir, metadb.FileName)) },
		"wal gone":      func(t *testing.T, dir string) { t.Helper(); remove(t, filepath.Join(dir, walDir)) },
		"wal empty": func(t *testing.T, dir string) {
			t.Helper()
			for _, f := range glob(t, filepath.Join(dir, walDir, "*.wal")) {
				cutFile(t, f, 0)
			}
		},
		"wal segments gone": func(t *testing.T, dir string) {
			t.Helper()
			for _, f := range glob(t, filepath.Join(dir, walDir, "*.wal")) {
				remove(t, f)
			}
		},
	}
	for _, store := range []string{storage.StoreBoltDB, storage.StoreWAL} {
		g, r := newSingleReplica(t, store)
		mark := func() bool {
			v, err := r.node.stores.Stable.GetUint64(logMarkKey)
			return err == nil && v >= 50
		}
		if err := poll(t, mark); err != nil {
			t.Fatal(err)
		}
		g.crash(r)
		whole := filepath.Join(t.TempDir(), store)
		if err := os.Rename(r.cfg.DataDir, whole); err != nil {
			t.Fatal(err)
		}
		for name, breakIt := range damage {
			if !strings.HasPrefix(name, store+" ") {
				continue
			}
			t.Run(name, func(t *testing.T) {
				remove(t, r.cfg.DataDir)
				if err := os.CopyFS(r.cfg.DataDir, os.DirFS(whole)); err != nil {
					t.Fatal(err)
				}
				breakIt(t, r.cfg.DataDir)
				if err := mustFail(t, g, r); !errors.Is(err, storage.ErrDamagedLog) {
					t.Fatalf("want ErrDamagedLog, got %v", err)
				}
			})
		}
	}
}

func cutFile(t *testing.T, path string, divisor int64) {
	t.Helper()
	info, err := os.Stat(path)
	if err != nil {
		t.Fatal(err)
	}
	var size int64
	if divisor > 0 {
		size = info.Size() / divisor
	}
	if err := os.Truncate(path, size); err != nil {
		t.Fatal(err)
	}
}

func remove(t *testing.T, path string) {
	t.Helper()
	if err := os.RemoveAll(path); err != nil {
		t.Fatal(err)
	}
}

func glob(t *testing.T, pattern string) []string {
	t.Helper()
	files, err := filepath.Glob(pattern)
	if err != nil || len(files) == 0 {
		t.Fatalf("%s: %v %v", pattern, files, err)
	}
	return files
}

// Bad input: a directory of another lineage, cluster, node or store is refused,
// and untouched by the refusal.
func TestForeignDirectories(t *testing.T) {
	t.Parallel()
	g, r := newSingleReplica(t, storage.StoreBoltDB)
	g.crash(r)
	version := filepath.Join(r.cfg.DataDir, versionFile)
	before, err := os.ReadFile(version)
	if err != nil {
		t.Fatal(err)
	}
	good := r.cfg
	for what, change := range map[string]func(*Config){
		"cluster": func(c *Config) { c.Cluster = "another" },
		"node id": func(c *Config) { c.NodeID = "z"; c.Peers = []Peer{{ID: "z", Addr: c.Bind}} },
	} {
		r.cfg = good
		change(&r.cfg)
		var foreign *storage.ForeignError
		if err = mustFail(t, g, r); !errors.As(err, &foreign) || foreign.What != what {
			t.Errorf("%s: %v", what, err)
		}
	}
	r.cfg = good
	r.cfg.LogStore = storage.StoreWAL
	_ = mustFail(t, g, r)
	after, err := os.ReadFile(version)
	if err != nil || !bytes.Equal(before, after) {
		t.Fatalf("VERSION changed: %s %v", after, err)
	}
	r.cfg = good
	g.open(r)
	g.leader()
}

// Bad input: a directory of another lineage among healthy members. Its Raft state never mixes with theirs, and only the
// foreign replica stops.
func TestForeignReplicaIsKeptOut(t *testing.T) {
	t.Parallel()
	g := newTCP(t, 3, steady)
	l := g.leader()
	for _, r := range g.replicas {
		waitLineage(t, r)
	}
	victim := g.followers(l)[0]
	g.crash(victim)
	// The same node of another history, with a higher term.
	version := filepath.Join(victim.cfg.DataDir, versionFile)
	other := newTCP(t, 3, steady)
	for range 3 {
		other.handOver(other.followers(other.leader())[0])
	}
	var donor *replica
	for _, r := range other.replicas {
		if r.id == victim.id {
			donor = r
		}
		waitLineage(t, r)
	}
	other.crash(donor)
	raw, err := os.ReadFile(filepath.Join(donor.cfg.DataDir, versionFile))
	if err != nil {
		t.Fatal(err)
	}
	state, err := os.ReadFile(filepath.Join(donor.cfg.DataDir, stableFile))
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(os.WriteFile(version, raw, 0o600), os.WriteFile(filepath.Join(victim.cfg.DataDir, stableFile), state, 0o600)); err != nil {
		t.Fatal(err)
	}
	term := g.leader().node.Term()
	// Its stored members are the other cluster's; point it at ours.
	for _, r := range other.replicas {
		other.crash(r)
	}
	g.restartBusy(victim)
	var foreign *storage.ForeignError
	select {
	case err := <-victim.fatals:
		if !errors.As(err, &foreign) || foreign.What != "lineage" {
			t.Fatalf("fatal: %v", err)
		}
	case <-time.After(time.Minute):
		t.Fatal("the stranger goes on")
	}
	for _, r := range g.followers(victim) {
		select {
		case err := <-r.fatals:
			t.Fatalf("%s: %v", r.id, err)
		default:
		}
	}
	if now := g.leader().node.Term(); now != term {
		t.Fatalf("the stranger raised the term from %d to %d", term, now)
	}
}

// Bad input: a directory in use, a port in use, plaintext beyond loopback.
func TestResourcesInUse(t *testing.T) {
	t.Parallel()
	g, r := newSingleReplica(t, storage.StoreBoltDB)
	second := &replica{id: r.id, cfg: r.cfg}
	second.cfg.Bind = "127.0.0.1:0"
	if err := mustFail(t, g, second); !errors.Is(err, storage.ErrLocked) || !strings.Contains(err.Error(), fmt.Sprintf("process %d", os.Getpid())) {
		t.Errorf("lock held: %v", err)
	}
	third := &replica{id: r.id, cfg: r.cfg}
	third.cfg.DataDir = t.TempDir()
	if err := mustFail(t, g, third); !errors.Is(err, syscall.EADDRINUSE) || !strings.Contains(err.Error(), r.cfg.Bind) {
		t.Errorf("port in use: %v", err)
	}
	// The failed open released its resources.
	third.cfg.Bind = "127.0.0.1:0"
	if err := g.tryOpen(third); err != nil {
		t.Errorf("open after a failed one: %v", err)
	}
	g.crash(third)
	r.cfg.Bind = "0.0.0.0:0"
	if _, err := Open(t.Context(), r.cfg, newLedger(), testLogger(t)); !errors.Is(err, ErrPlaintext) {
		t.Errorf("plaintext: %v", err)
	}
	r.cfg.Insecure = true
	if err := r.cfg.Validate(); err != nil {
		t.Errorf("plaintext allowed explicitly: %v", err)
	}
}

// Validate reports everything at once.
func TestValidateReportsEverything(t *testing.T) {
	err := Config{
		NodeID: "q", Bind: "nonsense", LogStore: "paper",
		Peers:            []Peer{{ID: "a", Addr: "x"}, {ID: "a", Addr: "x"}},
		HeartbeatTimeout: time.Second, ElectionTimeout: time.Millisecond, LeaderLeaseTimeout: 2 * time.Second,
		MaxEntryBytes: 1 << 30, MaxInFlight: 1,
	}.Validate()
	for _, part := range []string{
		"2 peers", "listed twice", "not among the peers", "data directory", "nonsense", "paper",
		"lease", "election timeout", "bytes", "in-flight", "OnFatal",
	} {
		if err == nil || !strings.Contains(err.Error(), part) {
			t.Errorf("%q is not reported: %v", part, err)
		}
	}
}

// A start removes left-over temporary snapshots and files.
func TestTemporaryFilesAreSwept(t *testing.T) {
	t.Parallel()
	g, r := newSingleReplica(t, storage.StoreBoltDB)
	if err := r.node.raft.Snapshot().Error(); err != nil {
		t.Fatal(err)
	}
	g.crash(r)
	left := []string{filepath.Join(r.cfg.DataDir, snapshotsDir, "2-100-1.tmp", "state.bin")}
	for _, name := range []string{versionFile + ".1.tmp", quarantineFile + ".2.tmp", "recovered.3.tmp", trialFile} {
		left = append(left, filepath.Join(r.cfg.DataDir, name))
	}
	for _, path := range left {
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o750), os.WriteFile(path, []byte("half"), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	g.open(r)
	for _, path := range left {
		if _, err := os.Stat(path); !errors.Is(err, os.ErrNotExist) {
			t.Errorf("left over: %s: %v", path, err)
		}
	}
	g.leader()
	if r.ledger.count() != 50 {
		t.Fatalf("%d transitions after a restore", r.ledger.count())
	}
}

// Open reports a VERSION file of another layout, and refuses a damaged one.
func TestVersionFile(t *testing.T) {
	t.Parallel()
	g, r := newSingleReplica(t, storage.StoreBoltDB)
	g.crash(r)
	path := filepath.Join(r.cfg.DataDir, versionFile)
	whole, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	for what, raw := range map[string][]byte{
		"empty": nil, "cut": whole[:len(whole)/2], "another file": []byte("[]"),
		"unknown field": []byte(strings.Replace(string(whole), "{", `{"colour": "blue",`, 1)),
		"lineage":       []byte(strings.Replace(string(whole), `"lineage": "`, `"lineage": "0`, 1)),
		"log store":     []byte(strings.Replace(string(whole), storage.StoreBoltDB, "paper", 1)),
	} {
		if err := os.WriteFile(path, raw, 0o600); err != nil {
			t.Fatal(err)
		}
		if err := mustFail(t, g, r); !errors.Is(err, storage.ErrVersionFile) {
			t.Errorf("%s: %v", what, err)
		}
	}
	if err := os.WriteFile(path, []byte(`{"layout": 99, "colour": "blue"}`), 0o600); err != nil {
		t.Fatal(err)
	}
	if layout, ok := errors.AsType[*storage.LayoutError](mustFail(t, g, r)); !ok || layout.Found != 99 {
		t.Errorf("a later layout: %v", layout)
	}
	if err := os.WriteFile(path, whole, 0o600); err != nil {
		t.Fatal(err)
	}
	g.open(r)
}

// After MoveLog the node has all entries in the other store, in both directions, and also after an interrupted move.
func TestMoveLog(t *testing.T) {
	t.Parallel()
	g, r := newSingleReplica(t, storage.StoreBoltDB)
	r.cfg.LogStore = "" // the directory's store
	dir := r.cfg.DataDir
	for _, store := range []string{storage.StoreWAL, storage.StoreBoltDB, storage.StoreWAL} {
		g.crash(r)
		before := records(t, dir)
		half, err := openStore(dir, store)
		if err != nil {
			t.Fatal(err)
		}
		if err = errors.Join(half.StoreLog(&raft.Log{Index: 7, Data: []byte("interrupted")}), half.Close()); err != nil {
			t.Fatal(err)
		}
		if err = storage.MoveLog(dir, store); err != nil {
			t.Fatal(err)
		}
		if after := records(t, dir); !slices.EqualFunc(before, after, sameRecord) {
			t.Fatalf("moved to %s: %d records became %d", store, len(before), len(after))
		}
		g.open(r)
		if l := g.leader(); l.node.cfg.LogStore != store {
			t.Errorf("the log is in %s, want %s", l.node.cfg.LogStore, store)
		}
	}
	if err := storage.MoveLog(dir, storage.StoreBoltDB); !errors.Is(err, storage.ErrLocked) {
		t.Errorf("of a running node: %v", err)
	}
	if err := storage.MoveLog(dir, "sqlite"); err == nil {
		t.Error("moved to sqlite")
	}
}

func sameRecord(a, b *raft.Log) bool {
	return a.Index == b.Index && a.Term == b.Term && a.Type == b.Type && bytes.Equal(a.Data, b.Data) && a.AppendedAt.Equal(b.AppendedAt)
}

type closableLog interface {
	raft.LogStore
	io.Closer
}

func openStore(dir, store string) (closableLog, error) {
	if store == storage.StoreWAL {
		if err := os.MkdirAll(filepath.Join(dir, walDir), 0o750); err != nil {
			return nil, err
		}
		return raftwal.Open(filepath.Join(dir, walDir))
	}
	return raftboltdb.NewBoltStore(filepath.Join(dir, stableFile))
}

// records reads the whole log of a node that is down.
func records(t *testing.T, dir string) []*raft.Log {
	t.Helper()
	o, err := storage.OpenOffline(dir)
	if err != nil {
		t.Fatal(err)
	}
	first, last, err := o.Range()
	var out []*raft.Log
	for index := first; err == nil && index <= last; index++ {
		var record *raft.Log
		record, err = o.Record(index)
		out = append(out, record)
	}
	if err = errors.Join(err, o.Close()); err != nil || len(out) == 0 {
		t.Fatalf("%d records: %v", len(out), err)
	}
	return out
}
