package archive_test

import (
	"bytes"
	"errors"
	"io"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"gocloud.dev/blob"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/sync/archive"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/internal/membucket"
)

// openCheckpoints opens the archive in a directory for itself, as another process would: the locks of two processes and of two
// openers are the same.
func openCheckpoints(t *testing.T, dir string) *archive.Checkpoints {
	t.Helper()
	store, err := da.OpenArchive(t.Context(), "file://"+filepath.ToSlash(dir), da.ArchiveOptions{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := store.Close(); err != nil {
			t.Error(err)
		}
	})
	return archive.NewCheckpoints(store)
}

// snapshots returns snapshots of growing states, so that each shares chunks with the next.
func snapshots(t *testing.T, n int) (out [][]byte) {
	t.Helper()
	for i := range n {
		out = append(out, imported(t, 10_000+5_000*i, func(k int) uint64 { return uint64(k) + 1 }))
	}
	return out
}

// prune removes all checkpoints but the newest, and every chunk that this one does not name, however new.
func prune(t *testing.T, c *archive.Checkpoints) (archive.Pruned, error) {
	t.Helper()
	return c.Prune(t.Context(), archive.Retention{Keep: 1}, time.Now().Add(time.Hour), false)
}

// One process prunes nothing while another one reads or writes a checkpoint.
func TestWhatIsInUseIsNotPruned(t *testing.T) {
	dir := t.TempDir()
	ours, theirs := openCheckpoints(t, dir), openCheckpoints(t, dir)
	all := snapshots(t, 2)
	old, _ := create(t, ours, all[0], 1)
	create(t, ours, all[1], 2)
	refused := func(when string) {
		t.Helper()
		if p, err := prune(t, theirs); !errors.Is(err, da.ErrInUse) {
			t.Errorf("%s: %+v, %v", when, p, err)
		}
		if _, err := theirs.Prune(t.Context(), archive.Retention{Keep: 1}, time.Now(), true); err != nil {
			t.Errorf("%s: a dry run: %v", when, err)
		}
	}

	content, err := ours.Open(t.Context(), old)
	if err != nil {
		t.Fatal(err)
	}
	head := make([]byte, 100)
	if _, err = io.ReadFull(content, head); err != nil {
		t.Fatal(err)
	}
	refused("while one is read")
	rest, err := io.ReadAll(content)
	if err != nil || !bytes.Equal(append(head, rest...), all[0]) {
		t.Errorf("%d bytes, %v", len(rest), err)
	}
	if err = errors.Join(content.Close(), content.Close()); err != nil {
		t.Fatal(err)
	}

	// All its chunks are there already, old enough to go, and named by a checkpoint that is beyond the retention.
	looked := 0
	_, _, err = ours.Create(t.Context(), archive.Source{
		Snapshot: bytes.NewReader(all[0]), Term: 1, Node: "a", NowMs: 3,
		Progress: func(int64) { looked++; refused("while one is written") },
		Anchor:   func(uint64, [32]byte) *archive.Anchor { looked++; refused("before its manifest"); return nil },
	})
	if err != nil || looked < 2 {
		t.Fatalf("%d looks, %v", looked, err)
	}
	if _, err = ours.Verify(t.Context(), old, fsm.Config{}); err != nil {
		t.Error(err)
	}

	if p, perr := prune(t, theirs); perr != nil || len(p.Checkpoints) != 1 || p.Checkpoints[0] != old.Name() {
		t.Errorf("%+v, %v", p, perr)
	}
	if _, err = ours.Verify(t.Context(), old, fsm.Config{}); !errors.Is(err, archive.ErrNoCheckpoint) || errors.Is(err, archive.ErrDamaged) {
		t.Errorf("one that was pruned: %v", err)
	}
	if _, err = ours.Export(t.Context(), old, filepath.Join(t.TempDir(), "out")); !errors.Is(err, archive.ErrNoCheckpoint) {
		t.Errorf("one that was pruned: %v", err)
	}
}

// Two processes make checkpoints of the same states while two others prune. A reader finds a listed checkpoint whole or gone,
// and the newest one stays.
func TestPruneAndCreateAtTheSameTime(t *testing.T) {
	dir := t.TempDir()
	all := snapshots(t, 3)
	made := make(chan struct{}, 100)
	var makers, others sync.WaitGroup
	for range 2 {
		c := openCheckpoints(t, dir)
		makers.Go(func() {
			for i := range 6 {
				if _, _, err := c.Create(t.Context(), archive.Source{Snapshot: bytes.NewReader(all[i%len(all)]), Term: 1, Node: "a"}); err != nil {
					t.Error(err)
				}
				made <- struct{}{}
				made <- struct{}{}
			}
		})
	}
	go func() { makers.Wait(); close(made) }()
	for range 2 {
		c := openCheckpoints(t, dir)
		others.Go(func() {
			for range made {
				if _, err := prune(t, c); err != nil && !errors.Is(err, da.ErrInUse) {
					t.Error(err)
				}
				readListed(t, c)
			}
		})
	}
	others.Wait()
	c := openCheckpoints(t, dir)
	if _, err := prune(t, c); err != nil {
		t.Fatal(err)
	}
	list, err := c.List(t.Context())
	if err != nil || len(list) != 1 {
		t.Fatalf("%+v, %v", list, err)
	}
	if got, err := readAll(t, c, list[0].Manifest); err != nil || !bytes.Equal(got, all[2]) {
		t.Errorf("the newest: %d bytes, %v", len(got), err)
	}
}

// readListed reads every checkpoint that is listed.
func readListed(t *testing.T, c *archive.Checkpoints) {
	t.Helper()
	list, err := c.List(t.Context())
	if err != nil {
		t.Error(err)
	}
	for _, l := range list {
		if l.Err != nil {
			t.Errorf("%s: %v", l.Name, l.Err)
			continue
		}
		if _, err := readAll(t, c, l.Manifest); err != nil && !errors.Is(err, archive.ErrNoCheckpoint) {
			t.Errorf("%s: %v", l.Name, err)
		}
	}
}

// An object store has no locks. However making and pruning interleave there, no checkpoint is listed that lacks a chunk.
func TestPruneAndCreateWithoutLocks(t *testing.T) {
	all := snapshots(t, 2)
	bucket := &membucket.Bucket{Objects: map[string][]byte{}}
	store := da.NewArchive(blob.NewBucket(bucket), da.ArchiveOptions{})
	t.Cleanup(func() { _ = store.Close() })
	ours, theirs := archive.NewCheckpoints(store), archive.NewCheckpoints(store)
	whole := func(when string, want int) {
		t.Helper()
		list, err := ours.List(t.Context())
		if err != nil || len(list) != want {
			t.Errorf("%s: %d checkpoints, %v", when, len(list), err)
		}
		for _, l := range list {
			if _, err := readAll(t, ours, l.Manifest); err != nil {
				t.Errorf("%s: %s: %v", when, l.Name, err)
			}
		}
	}
	create(t, ours, all[0], 1)
	create(t, ours, all[1], 2)

	// The pruner has chosen its chunks when the writer makes a checkpoint of them, and finds them all in place.
	bucket.Removes = func(name string) {
		if strings.HasPrefix(name, "chunks/") {
			bucket.Removes = nil
			create(t, ours, all[0], 3)
		}
	}
	if _, err := prune(t, theirs); err != nil {
		t.Fatal(err)
	}
	whole("made while the chunks go", 1)

	// The writer takes longer than the grace of the chunks that it has written already.
	_, _, err := ours.Create(t.Context(), archive.Source{
		Snapshot: bytes.NewReader(all[0]), Term: 1, Node: "a", NowMs: 4,
		Anchor: func(uint64, [32]byte) *archive.Anchor {
			if _, err := prune(t, theirs); err != nil {
				t.Error(err)
			}
			return nil
		},
	})
	if !errors.Is(err, archive.ErrDamaged) {
		t.Errorf("a checkpoint whose new chunks were pruned: %v", err)
	}
	whole("pruned before the manifest", 1)
}
