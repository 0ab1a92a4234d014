package cluster

import (
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/holdfast-rollup/holdfast/cluster/storage"
	"github.com/holdfast-rollup/holdfast/fsm/command"
)

// A snapshot that cannot be restored is set aside (kept, named, counted), and the next is tried.
func TestDamagedSnapshotIsSetAside(t *testing.T) {
	t.Parallel()
	g, r := newSingleReplica(t, storage.StoreBoltDB)
	var ids []string
	for i := range 2 {
		meta, content, err := r.node.Checkpoint(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		ids = append(ids, meta.ID)
		if err = content.Close(); err != nil {
			t.Fatal(err)
		}
		for k := range 20 {
			sub := submission(1, uint64(50+20*i+k+1))
			if _, _, err = r.node.Submit(t.Context(), []command.Submission{sub}, nil); err != nil {
				t.Fatal(err)
			}
		}
	}
	position := r.ledger.Position()
	g.crash(r)
	path := filepath.Join(r.cfg.DataDir, snapshotsDir, ids[1], "state.bin")
	raw, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	raw[len(raw)/2] ^= 1
	if err = os.WriteFile(path, raw, 0o600); err != nil {
		t.Fatal(err)
	}
	if err = g.tryOpen(r); err != nil {
		t.Fatal(err)
	}
	aside := filepath.Join(r.cfg.DataDir, damagedDir, ids[1])
	if got := r.node.Damaged(); len(got) != 1 || got[0] != aside {
		t.Errorf("set aside %q, want %q", got, aside)
	}
	if kept, rerr := os.ReadFile(filepath.Join(aside, "state.bin")); rerr != nil || !bytes.Equal(kept, raw) {
		t.Errorf("what was set aside is not kept: %v", rerr)
	}
	if err = poll(t, func() bool { return r.ledger.Position().Index >= position.Index }); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(filepath.Join(r.cfg.DataDir, snapshotsDir, ids[1])); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("the damaged snapshot is still among the others: %v", err)
	}
}

// Invariant 9: Seed refuses a directory that holds a node's state. It begins an interrupted seed again, and an incomplete
// directory does not open.
func TestSeed(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "data")
	broken := errors.New("interrupted")
	c := storage.SeedConfig{Cluster: "holdfast", LogStore: storage.StoreWAL, Lineage: [16]byte{5}, Index: 3, Term: 2, Peers: []Peer{{ID: "a", Addr: "127.0.0.1:1"}}}
	if err := storage.Seed(dir, c, func(io.Writer) error { return broken }); !errors.Is(err, broken) {
		t.Fatal(err)
	}
	if _, err := storage.OpenOffline(dir); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("half a directory opens: %v", err)
	}
	if err := storage.Vacant(dir); err != nil { // a recovery asks this before it begins again
		t.Errorf("after an interrupted seed: %v", err)
	}
	if err := storage.Seed(dir, c, func(w io.Writer) error { _, err := w.Write([]byte("state")); return err }); err != nil {
		t.Fatal(err)
	}
	o, err := storage.OpenOffline(dir)
	if err != nil {
		t.Fatal(err)
	}
	list, err := o.Snapshots()
	if err != nil || len(list) != 1 || list[0].Index != 3 || list[0].Term != 2 || o.Lineage != c.Lineage || o.Vote().Term != 2 || o.NodeID != "" {
		t.Errorf("%+v %+v, %v", o, list, err)
	}
	if _, err = storage.OpenOffline(dir); !errors.Is(err, storage.ErrLocked) {
		t.Errorf("opened twice: %v", err)
	}
	if err = o.Close(); err != nil {
		t.Fatal(err)
	}
	if err := storage.Seed(dir, c, func(io.Writer) error { return nil }); !errors.Is(err, storage.ErrNotEmpty) {
		t.Errorf("over what there is: %v", err)
	}
}
