package recovery_test

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	"gocloud.dev/blob"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/cluster/storage"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/jepsen/inprocess"
	"github.com/holdfast-rollup/holdfast/sync/archive"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/internal/membucket"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/recovery"
	"github.com/holdfast-rollup/holdfast/sync/remedy"
	"github.com/holdfast-rollup/holdfast/sync/replay"
)

// With L1 down, the archive's headers are walked by parent hash, and the cluster stays read-only until L1
// confirms.
func TestRecoverFromTheArchiveAlone(t *testing.T) {
	t.Parallel()
	w := newWorld(t, da.ProviderArchive, batch.PayloadTransitions)
	w.batch(0)
	for range 3 {
		w.batch(20)
	}
	b, err := w.m.Sealed(3)
	w.check(err)
	// Any writer of the archive can add a header that claims the root. Without a history behind it, it is refused.
	forged := b.Header
	forged.Number = 1 << 60
	object, err := da.EncodeObject(nil, forged, da.CodecRange, b.Payload)
	w.check(err)
	w.check(os.WriteFile(filepath.Join(w.archive, da.ObjectName(forged.Hash())), object, 0o600))

	c := w.config(filepath.Join(t.TempDir(), "data"))
	plan, err := recovery.PlanDA(t.Context(), c, b.Header.PostRoot)
	w.check(err)
	if plan.Report.Batch != 3 || len(plan.Report.Refused) == 0 {
		t.Errorf("plan beside a forged header: %+v", plan.Report)
	}
	r, err := plan.Run(t.Context())
	w.check(err)
	m := w.recovered(c.Directory)
	if p := m.Position(); p.Root != b.Header.PostRoot || p.Batch != 3 || !m.Status().IntakeHalted || !m.Cursor().Halted(command.ScopeAnchoring) {
		t.Errorf("recovered %+v, halts %+v", p, m.Cursor().Halts())
	}
	if h := m.Status().Heads; h.Sealed != 3 || h.Committed != 0 || h.Proven != 0 || h.Finalized != 0 {
		t.Errorf("nobody has asked L1, and clients are told the heads %+v", h)
	}
	if !strings.Contains(remedy.Causes(m.Cursor())[0].Exit, "holdfast recover") || len(r.Next) == 0 {
		t.Errorf("halt %+v, next %q", m.Cursor().Halts()[0], r.Next)
	}
	if _, err = recovery.PlanDA(t.Context(), c, [32]byte{1}); !errors.Is(err, recovery.ErrNoRoot) {
		t.Errorf("a root of nobody's: %v", err)
	}
	parent, err := w.m.Sealed(2)
	w.check(err)
	w.check(os.Remove(batchFile(w.archive, parent.Hash)))
	if _, err = recovery.PlanDA(t.Context(), c, b.Header.PostRoot); !errors.Is(err, da.ErrAbsent) || !strings.Contains(err.Error(), "batch 2") {
		t.Errorf("a missing link: %v", err)
	}
}

// A cluster that was recovered from the archive alone counts its batches as final, so its checkpoints keep few of them. A later
// recovery from L1 needs the batches that L1 has not verified, and so does not begin at such a checkpoint.
func TestRecoverFromL1AfterTheArchiveAlone(t *testing.T) {
	t.Parallel()
	w := newWorld(t, da.ProviderArchive, batch.PayloadTransitions)
	w.batch(0)
	for range 11 {
		w.batch(3)
	}
	w.anchor(12)
	w.verify(1, 2)
	root, dir := w.m.Position().Root, filepath.Join(t.TempDir(), "data")
	c := w.config(dir)
	c.Genesis.Limits.RecentVersions = 4
	plan, err := recovery.PlanDA(t.Context(), c, root)
	w.check(err)
	_, err = plan.Run(t.Context())
	w.check(err)
	w.m = w.recovered(dir)
	w.checkpoint()
	r, dir, err := w.run("latest", "", nil)
	w.check(err)
	if r.From != "genesis" || len(r.Refused) != 1 || w.recovered(dir).Position().Root != root {
		t.Errorf("from %s, refused %+v", r.From, r.Refused)
	}
}

// distant is a slow bucket with the URL distant://.
var distant = sync.OnceValue(func() *membucket.Bucket { //nolint:gochecknoglobals // registered once
	s := &membucket.Bucket{Objects: map[string][]byte{}, Takes: 30 * time.Millisecond}
	blob.DefaultURLMux().RegisterBucket("distant", s)
	return s
})

// An object store takes as long for one header as for many at a time: 300,000 batches are found in minutes, not in hours.
func TestHeadersAreReadSideBySide(t *testing.T) {
	const batches = 2000
	s := distant()
	h := batch.Header{Lineage: firstLineage, PayloadKind: batch.PayloadTransitions, PayloadHash: sha256.Sum256(nil), Transitions: 1, ProgramVersion: 1}
	for n := uint64(1); n <= batches; n++ {
		if n > 1 {
			h.ParentHash = h.Hash()
		}
		h.Number, h.FirstSequence, h.LastSequence, h.PreRoot, h.PostRoot = n, n, n, h.PostRoot, [32]byte{byte(n), byte(n >> 8), 1}
		object, err := da.EncodeObject(nil, h, da.CodecRaw, nil)
		if err != nil {
			t.Fatal(err)
		}
		s.Objects[da.ObjectName(h.Hash())] = object
	}
	synctest.Test(t, func(t *testing.T) {
		set, err := da.Open(t.Context(), da.Config{Primary: da.ProviderArchive, Codec: da.CodecRaw, ArchiveURL: "distant://"}, nil, nil)
		if err != nil {
			t.Fatal(err)
		}
		defer set.Close() //nolint:errcheck // memory
		began := time.Now()
		plan, err := recovery.PlanDA(t.Context(), recovery.Config{Set: set, Directory: t.TempDir()}, h.PostRoot)
		if err != nil || plan.Report.Batches != batches {
			t.Fatalf("%+v, %v", plan, err)
		}
		t.Logf("%d headers in %s", batches, time.Since(began))
		if took := time.Since(began); took > batches*s.Takes/10 {
			t.Errorf("%d headers took %s, each takes %s", batches, took, s.Takes)
		}
	})
}

// survivor writes the directory of a stopped node: the world's snapshot, and tail more orders in its log.
func (w *world) survivor(tail int) string {
	w.t.Helper()
	dir := filepath.Join(w.t.TempDir(), "survivor")
	snapshot := w.snapshot()
	w.check(storage.Seed(dir, storage.SeedConfig{
		Cluster: "holdfast", LogStore: storage.StoreBoltDB, Lineage: firstLineage, Index: w.index, Term: 5,
		Peers: []cluster.Peer{{ID: "a", Addr: "127.0.0.1:1"}},
	}, func(out io.Writer) error {
		_, err := out.Write(snapshot)
		return err
	}))
	if tail == 0 {
		return dir
	}
	// A node runs alone for a moment to write the log after the snapshot, with its checksums.
	alone, err := startOn(dir)
	w.check(err)
	leader, err := alone.Leader(w.t.Context())
	w.check(err)
	var subs []command.Submission
	for range tail {
		w.sequence++
		subs = append(subs, command.Submission{Session: w.session, Sequence: w.sequence, Transition: command.Transition{
			Kind: command.Place, Market: 1, Account: 1, Side: command.Bid, TIF: command.GTC, Price: 1000, Size: 10,
		}})
	}
	_, _, err = leader.Node.Submit(w.t.Context(), subs, nil)
	w.check(err)
	w.check(alone.Close())
	return dir
}

// startOn starts the only member of a survivor's directory.
func startOn(dir string) (*inprocess.Cluster, error) {
	return inprocess.Start(inprocess.Options{IDs: []string{"a"}, Configure: func(c *cluster.Config) {
		c.DataDir, c.Peers = dir, []cluster.Peer{{ID: "a", Addr: "127.0.0.1:1"}}
	}})
}

// The majority is lost. The recovered state has everything from the survivor's log. Batches that L1 lacks go out under the new
// lineage, and the sessions go on.
func TestRecoverQuorum(t *testing.T) {
	t.Parallel()
	w := newWorld(t, da.ProviderArchive, batch.PayloadTransitions)
	w.batch(0)
	w.batch(20)
	w.anchor(2)
	w.batch(20) // sealed, not on L1
	w.trade(5)  // open
	dir := w.survivor(7)
	before := w.m.Status()

	c := w.config(filepath.Join(t.TempDir(), "data"))
	plan, err := recovery.NewPlan(t.Context(), c, stateOf(dir))
	w.check(err)
	defer plan.Close()
	if plan.Report.Lost.Basis != "none" || plan.Report.Batch != 3 {
		t.Errorf("plan %+v", plan.Report)
	}
	r, err := plan.Run(t.Context())
	w.check(err)
	m := w.recovered(c.Directory)
	s := m.Status()
	if s.Root != before.Root || s.Heads.Applied != before.Heads.Applied+7 || s.Open.Transitions != before.Open.Transitions+7 ||
		s.Lineage == before.Lineage || s.Heads.Committed != 2 || s.Heads.Executed != 2 {
		t.Fatalf("recovered %+v, had %+v, report %+v", s, before, r)
	}
	old, err := w.m.Sealed(3)
	w.check(err)
	renewed, err := m.Sealed(3)
	w.check(err)
	if renewed.Header.Lineage != s.Lineage || renewed.Header.PostRoot != old.Header.PostRoot || !bytes.Equal(renewed.Payload, old.Payload) ||
		renewed.Header.ParentHash != old.Header.ParentHash {
		t.Errorf("batch 3 is %+v", renewed.Header)
	}
	// The lost nodes may have opened sessions with ids after w.session. No new session gets one of those.
	opened := m.Apply(&raft.Log{Index: m.Position().Index + 1, Term: 9, Type: raft.LogCommand, Data: command.EncodeFrame(nil, command.TypeSessionOpen,
		command.SessionOpen{Nonce: [16]byte{2}, Owner: "s", TimeMs: s.ClockMs}.Append(nil))}).(*fsm.Result)
	if opened.Err != nil || opened.Session < w.session+1<<30 {
		t.Errorf("a new session has id %d: %v; the lost nodes may have given it", opened.Session, opened.Err)
	}
	// The session goes on where it was, and the contract takes the renewed batch and those after it.
	w.m, w.index, w.ms = m, m.Position().Index, s.ClockMs
	w.trade(3)
	w.refs[3], err = w.set.Archive().Publish(t.Context(), renewed.Header, renewed.Payload)
	w.check(err)
	w.batch(0)
	w.anchor(4)

	// A survivor behind L1 is no source.
	_, err = recovery.NewPlan(t.Context(), w.config(t.TempDir()), stateOf(dir))
	if !errors.Is(err, replay.ErrUnanchored) {
		t.Errorf("a survivor behind L1: %v", err)
	}
}

// The new lineage executes again the batches that L1 lacks, each on the version before it. That works even if the old lineage
// had released some of those versions.
func TestRecoverQuorumFarAheadOfL1(t *testing.T) {
	t.Parallel()
	w := newWorld(t, da.ProviderArchive, batch.PayloadTransitions)
	w.batch(0)
	w.batch(2)
	w.anchor(2)
	const newest = 100
	for n := uint64(1); n <= newest; n++ {
		if n > 2 {
			w.batch(1)
		}
		b, err := w.m.SealedHeader(n)
		w.check(err)
		w.must(command.TypeCursor, cursor.Append(nil, cursor.Executed{
			Batch: n, Sealed: b.Hash, Root: b.Header.PostRoot, HeaderHash: b.Hash, Node: "a",
		}))
	}
	if kept := len(w.m.Status().Versions); kept > newest {
		t.Fatalf("%d versions are kept: none was let go", kept)
	}
	c := w.config(filepath.Join(t.TempDir(), "data"))
	plan, err := recovery.NewPlan(t.Context(), c, stateOf(w.survivor(0)))
	w.check(err)
	defer plan.Close()
	_, err = plan.Run(t.Context())
	w.check(err)
	m := w.recovered(c.Directory)
	for n := m.Status().Heads.Executed; n <= newest; n++ {
		view, err := m.View(n)
		if err != nil {
			t.Fatalf("batch %d cannot be executed: %v", n+1, err)
		}
		view.Close()
	}
}

// A commit of the old cluster that is still on its way reverts after the take-over, the very first one too: it
// would give the contract to the old lineage.
func TestRecoverQuorumBeforeTheFirstCommit(t *testing.T) {
	t.Parallel()
	w := newWorld(t, da.ProviderArchive, batch.PayloadTransitions)
	w.batch(0)
	c := w.config(filepath.Join(t.TempDir(), "data"))
	plan, err := recovery.NewPlan(t.Context(), c, stateOf(w.survivor(0)))
	w.check(err)
	defer plan.Close()
	r, err := plan.Run(t.Context())
	w.check(err)
	m := w.recovered(c.Directory)
	if seen, ierr := w.contract.Inspect(t.Context(), 0, layer1.Finalized); ierr != nil || seen.State.Lineage != m.Position().Lineage || r.TakeOver == "" {
		t.Errorf("L1 is of lineage %x, %v; recovered %x, take-over %q", seen.State.Lineage, ierr, m.Position().Lineage, r.TakeOver)
	}
}

// Evidence says exactly what is lost. A flipped bit in a record of the log is found and named.
func TestEvidenceAndDamagedRecord(t *testing.T) {
	t.Parallel()
	w := newWorld(t, da.ProviderArchive, batch.PayloadTransitions)
	w.batch(0)
	w.batch(20)
	w.anchor(2)
	w.trade(5)
	standing, err := w.m.SealedHeader(2)
	w.check(err)
	dir := w.survivor(6)
	r, _, err := w.run("latest", "", func(c *recovery.Config) { c.TakeOver, c.Evidence = nil, dir })
	w.check(err)
	held := w.m.Status().Heads.Applied + 6
	if l := r.Lost; l.Basis != "evidence" || l.FirstSequence != standing.Header.LastSequence+1 || l.LastSequence != held {
		t.Errorf("lost %+v, held up to %d", l, held)
	}
	// The evidence of a node that was behind does not show the later transitions. The mark does.
	by := archive.Authority{ChainID: w.chain.ChainID(), Contract: w.contract.Address()}
	mark := archive.Mark{Lineage: firstLineage, Term: 3, Sequence: held + 8, Batch: 2, TimeMs: w.ms, Node: "old"}
	w.check(archive.WriteMark(t.Context(), w.set.Archive(), w.signer(submitter), by, mark))
	r, _, err = w.run("latest", "", func(c *recovery.Config) { c.TakeOver, c.Evidence = nil, dir })
	w.check(err)
	if l := r.Lost; l.Basis != "mark" || l.LastSequence != mark.Sequence {
		t.Errorf("lost %+v, acknowledged up to %d", l, mark.Sequence)
	}

	o, err := storage.OpenOffline(dir)
	w.check(err)
	_, last, err := o.Range()
	w.check(err)
	var target uint64
	for i := last; target == 0; i-- {
		record, rerr := o.Record(i)
		w.check(rerr)
		if record.Type == raft.LogCommand && len(record.Data) > 30 {
			target = i
		}
	}
	w.check(o.Close())
	flipRecord(t, filepath.Join(dir, "raft.db"), target, 1)
	o, err = storage.OpenOffline(dir)
	w.check(err)
	var bad *storage.RecordError
	if _, err = o.Record(target); !errors.As(err, &bad) || bad.Index != target || !errors.Is(err, storage.ErrDamagedLog) {
		t.Errorf("record %d: %v", target, err)
	}
	w.check(o.Close())
	ended, end := context.WithCancel(t.Context())
	end()
	if _, err = recovery.ReadEvidence(ended, dir, fsm.Config{}); !errors.Is(err, context.Canceled) {
		t.Errorf("reading evidence after the end of its context: %v", err)
	}
	if held, failed := recovery.ReadEvidence(t.Context(), dir, fsm.Config{}); failed != nil || held.Index != last {
		t.Errorf("evidence with one flipped bit: %+v, %v", held, failed)
	}
	_, err = startOn(dir)
	if !errors.As(err, &bad) || bad.Index != target {
		t.Errorf("a node with a damaged record starts: %v", err)
	}
	flipRecord(t, filepath.Join(dir, "raft.db"), target, 2)
	if _, err = recovery.ReadEvidence(t.Context(), dir, fsm.Config{}); !errors.As(err, &bad) {
		t.Errorf("evidence with two: %v", err)
	}
}

// flipRecord flips a bit of a record's data on disk, below whatever checks it.
func flipRecord(t *testing.T, path string, index uint64, bit byte) {
	t.Helper()
	store, err := raftboltdb.New(raftboltdb.Options{Path: path, MsgpackUseNewTimeFormat: true})
	if err != nil {
		t.Fatal(err)
	}
	var record raft.Log
	if err = store.GetLog(index, &record); err != nil {
		t.Fatal(err)
	}
	record.Data[len(record.Data)/2] ^= bit
	if err = errors.Join(store.StoreLog(&record), store.Close()); err != nil {
		t.Fatal(err)
	}
}
