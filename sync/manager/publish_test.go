package manager

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
	_ "gocloud.dev/blob/memblob" // mem://

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/da/altserver"
)

// loneLeader is a cluster of one without Raft.
type loneLeader struct {
	Cluster
	*snapshotSource

	mu        sync.Mutex // serializes commands
	aheadMs   int64      // of the log's time
	snapshots int
}

func newLoneLeader(t *testing.T, config Config, providers da.Config) (*loneLeader, *Manager) {
	t.Helper()
	set, err := da.Open(t.Context(), providers, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = set.Close() })
	l := &loneLeader{snapshotSource: &snapshotSource{t: t, m: fsm.New(fsm.Config{})}}
	t.Cleanup(l.m.Close)
	l.apply(command.TypeGenesis, command.Genesis{
		Lineage: [16]byte{1}, ChainID: 1337, ProgramVersion: 1, PayloadKind: 1, Limits: command.DefaultLimits(),
		TimeMs: 1, MinVersion: fsm.Version,
	}.Append(nil))
	return l, managerOf(t, config, Parts{Machine: l.m, Cluster: l, DA: set, Snapshots: l})
}

func (l *loneLeader) Propose(_ context.Context, kind command.Type, body []byte) (*fsm.Result, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.apply(kind, body), nil
}

func (l *loneLeader) MajorityRoot(n uint64) (cluster.Root, bool) {
	b, ok := l.m.Cursor().Batch(n)
	return cluster.Root{Root: b.Root, HeaderHash: b.HeaderHash}, ok
}

func (l *loneLeader) TimeMs() int64 { return time.Now().UnixMilli() + l.aheadMs }

func (l *loneLeader) Checkpoint(ctx context.Context) (*raft.SnapshotMeta, io.ReadCloser, error) {
	l.snapshots++
	return l.snapshotSource.Checkpoint(ctx)
}

func (l *loneLeader) NewestSnapshot() (*raft.SnapshotMeta, io.ReadCloser, error) {
	return l.snapshotSource.Checkpoint(context.Background())
}

// slowAltDA is a generic alt-DA server whose puts take a minute, and whose reads fail until a given time.
type slowAltDA struct {
	server   *altserver.Server
	readable time.Time
	puts     atomic.Int64
}

func (s *slowAltDA) RoundTrip(r *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	switch {
	case r.Method == http.MethodPost:
		s.puts.Add(1)
		select {
		case <-time.After(time.Minute + time.Second):
		case <-r.Context().Done():
			return nil, r.Context().Err()
		}
		s.server.ServeHTTP(w, r)
	case time.Now().Before(s.readable):
		w.WriteHeader(http.StatusNotFound)
	default:
		s.server.ServeHTTP(w, r)
	}
	return w.Result(), nil
}

// With a batch a second and puts of a minute, the alt-DA server stays one put behind and the archive does not wait for
// it. Each batch is paid for once, although the first reads fail.
func TestSlowAltDAKeepsUpAndIsPaidOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := &slowAltDA{
			server: altserver.New(altserver.Options{Generic: true}), readable: time.Now().Add(70 * time.Second),
		}
		providers := da.Config{Primary: da.ProviderAltDA, ArchiveURL: "mem://", AltDA: da.AltDAConfig{
			URL: "http://127.0.0.1", Generic: true, Web: da.WebOptions{Client: &http.Client{Transport: server}},
		}}
		l, m := newLoneLeader(t, Config{}, providers)
		ctx, cancel := context.WithCancel(t.Context())
		var duties sync.WaitGroup
		defer duties.Wait()
		defer cancel()
		for _, d := range m.publisher.publishDuties(m.continuity) {
			duties.Go(func() { m.runner.Run(ctx, d) })
		}
		const batches = 100
		for n := uint64(1); n <= batches; n++ {
			l.mu.Lock()
			l.seal(n)
			l.mu.Unlock()
			time.Sleep(time.Second)
			if published := l.m.Cursor().Heads().Published; published != n {
				t.Fatalf("%d of %d batches are archived", published, n)
			}
			for _, s := range m.Status() {
				if s.Err != nil {
					t.Fatalf("duty %s fails: %v", s.Name, s.Err)
				}
			}
		}
		time.Sleep(time.Minute + time.Second)
		uploaded := frontier{provider: da.ProviderAltDA}
		if next, puts := uploaded.next(l.m.Cursor()), server.puts.Load(); next != batches+1 || puts != batches {
			t.Errorf("the server lacks batch %d after %d puts", next, puts)
		}
	})
}

// The frontier continues where it stopped, but not in a history that has replaced the one it saw.
func TestFrontierNoticesAnotherHistory(t *testing.T) {
	history := func(id byte, published uint64) *cursor.Cursor {
		cur := cursor.New()
		err := cur.Genesis([16]byte{1}, cursor.Context{})
		for n := uint64(1); n <= 5; n++ {
			hash := cursor.Hash{id, byte(n)}
			cur.Seal(cursor.Batch{Number: n, HeaderHash: hash, FirstSequence: n, LastSequence: n})
			if n <= published {
				ref := cursor.Ref{Provider: uint8(da.ProviderArchive)}
				err = errors.Join(err, cur.Apply(cursor.Published{Batch: n, Sealed: hash, Ref: ref}, cursor.Context{}))
			}
		}
		if err != nil {
			t.Fatal(err)
		}
		return cur
	}
	f := frontier{provider: da.ProviderArchive}
	// The second cursor shows that batches behind the frontier are not looked at again.
	got := [3]uint64{f.next(history(1, 4)), f.next(history(1, 0)), f.next(history(2, 1))}
	if want := [3]uint64{5, 5, 2}; got != want {
		t.Errorf("got %v, want %v", got, want)
	}
}

// Checkpoints fall due by the log's time. While the archive fails, the retries use one snapshot.
func TestCheckpointScheduleAndOutage(t *testing.T) {
	dir := t.TempDir()
	l, m := newLoneLeader(t, Config{Checkpoints: CheckpointPolicy{Interval: time.Hour}},
		da.Config{Primary: da.ProviderArchive, ArchiveURL: "file://" + dir})
	step := func(fails bool, snapshots int) {
		t.Helper()
		if _, err := m.Keeper.checkpointStep(t.Context()); (err != nil) != fails || l.snapshots != snapshots {
			t.Fatalf("%d snapshots, want %d: %v", l.snapshots, snapshots, err)
		}
	}
	l.seal(1)
	step(false, 1)
	l.seal(2)
	step(false, 1)
	l.aheadMs = time.Hour.Milliseconds()
	if err := os.Rename(dir, dir+".away"); err != nil {
		t.Fatal(err)
	}
	for range 3 {
		step(true, 2)
	}
	if err := os.Rename(dir+".away", dir); err != nil {
		t.Fatal(err)
	}
	step(false, 2)
	l.seal(3)
	step(false, 2)
	l.aheadMs = 0 // the newest checkpoint is dated in the future
	step(false, 3)
}
