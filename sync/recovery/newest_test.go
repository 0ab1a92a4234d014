package recovery_test

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster/storage"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/archive"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/recovery"
)

func (w *world) applied() uint64 { return w.m.Status().Heads.Applied }

// newest recovers into a directory, and checks that the plan is what happens.
func (w *world) newest(from recovery.Sources, guardian layer1.Signer) (*fsm.Machine, *recovery.Report) {
	w.t.Helper()
	ctx, c := w.t.Context(), w.config(filepath.Join(w.t.TempDir(), "data"))
	c.TakeOver, c.Unfinal = guardian, true
	plan, err := recovery.PlanNewest(ctx, c, from)
	w.check(err)
	defer plan.Close()
	w.check(plan.Check(ctx))
	dry := plan.DryRun()
	report, err := plan.Run(ctx)
	w.check(err)
	m := w.recovered(c.Directory)
	if s := m.Status(); s.Heads.Applied != dry.Sequence || fmt.Sprintf("%x", s.Root) != dry.Root ||
		report.Lost != dry.Lost || dry.Decisions.Halted != (len(m.Cursor().Halts()) > 2) {
		w.t.Fatalf("planned %+v\nreported %+v\nrecovered %+v", dry, report, s)
	}
	return m, report
}

// continueOn makes a recovered machine the world's.
func (w *world) continueOn(m *fsm.Machine) {
	w.m, w.index, w.ms, w.sequence = m, m.AppliedIndex(), m.Status().ClockMs, 0
	w.resumed().openSession()
}

func (c copies) sources(mask int) (s recovery.Sources) {
	if mask&1 != 0 {
		s.Directories = []string{c.survivor}
	}
	if mask&2 != 0 {
		s.Backups = []*archive.Backup{c.backup}
	}
	return s
}

// In random histories, the recovery reaches what its best source has, counts the rest, and keeps every known halt.
func TestAnotherSourceNeverRecoversLess(t *testing.T) {
	t.Parallel()
	for seed := range uint64(8) {
		w, r := newDecidingWorld(t, fsm.Version), rand.New(rand.NewPCG(seed, 0))
		var from copies
		var holds [2]uint64
		var halted [2]bool
		reached, whole, at := w.applied(), true, [2]int{r.IntN(6), r.IntN(6)}
		for step := range 6 {
			b := w.batch(3)
			if r.IntN(4) == 0 {
				w.check(os.Remove(w.objectOf(b)))
				whole = false
			}
			if whole {
				if reached = w.applied(); r.IntN(3) == 0 {
					w.anchor(b.Header.Number)
				}
			}
			if w.trade(2); r.IntN(5) == 0 {
				w.halt(command.ScopeAnchoring)
			}
			for i := range at {
				if at[i] != step {
					continue
				}
				holds[i], halted[i] = w.applied(), w.m.Cursor().Halted(command.ScopeAnchoring)
				if c := w.copies(); i == 0 {
					from.survivor = c.survivor
				} else {
					from.backup = c.backup
				}
			}
		}
		w.mark()
		var got [4]uint64
		for mask := range got {
			w.check(os.RemoveAll(filepath.Join(w.archive, "checkpoints")))
			m, report := w.newest(from.sources(mask), nil)
			got[mask] = report.Sequence
			for i := range holds {
				if mask>>i&1 == 1 && (got[mask] < max(holds[i], got[mask&^(1<<i)]) ||
					halted[i] && m.Cursor().HaltedFor(cursor.HaltOperator) == 0) {
					t.Errorf("seed %d, sources %b: recovered %v of %v, halts %v", seed, mask, got, holds, m.Cursor().Halts())
				}
			}
			if got[mask] < reached || got[mask]+report.Lost.Transitions != w.applied() {
				t.Errorf("seed %d, sources %b: %d of %d archived, lost %+v", seed, mask, got[mask], reached, report.Lost)
			}
		}
	}
}

func TestNewestUsesTheOpenBatchOfACheckpoint(t *testing.T) {
	t.Parallel()
	w := newDecidingWorld(t, fsm.Version)
	sealed := w.batch(3).Header.LastSequence
	w.trade(3)
	w.checkpoint()
	for only, want := range map[bool]uint64{false: w.applied(), true: sealed} {
		if _, r := w.newest(recovery.Sources{OnlySealed: only}, nil); r.Sequence != want {
			t.Errorf("only sealed %t: transition %d, want %d", only, r.Sequence, want)
		}
	}
}

// A deposed leader's log can be longer than the history that clients were told of.
func TestUncommittedEntriesDoNotReplaceArchivedOnes(t *testing.T) {
	t.Parallel()
	w := newDecidingWorld(t, fsm.Version)
	deposed := w.survivor(30)
	w.sequence -= 30
	w.ms = time.Now().Add(time.Second).UnixMilli()
	want := w.batch(3).Header.PostRoot
	if m, _ := w.newest(recovery.Sources{Directories: []string{deposed}}, nil); m.Status().Root != want {
		t.Errorf("recovered %+v", m.Status())
	}
}

func TestSecondRecoveryKeepsWhatTheFirstInherited(t *testing.T) {
	t.Parallel()
	w := newDecidingWorld(t, fsm.Version)
	w.check(os.Remove(w.objectOf(w.batch(3))))
	w.trade(3)
	from, want := w.copies().sources(1), w.applied()
	w.check(os.RemoveAll(filepath.Join(w.archive, "checkpoints")))
	m, _ := w.newest(from, w.signer(guardian))
	w.continueOn(m)
	w.trade(1)
	w.mark()
	if _, r := w.newest(recovery.Sources{}, nil); r.Sequence != want || r.Lost.Transitions != w.applied()-want {
		t.Errorf("transition %d, want %d; lost %+v", r.Sequence, want, r.Lost)
	}
}

func TestWrongFirstRecoveryIsCorrected(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ traded, disputed bool }{
		"idle": {}, "it took an order": {traded: true}, "the batch was disputed": {disputed: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newDecidingWorld(t, fsm.Version)
			onL1, want := w.applied(), w.batch(5).Header.LastSequence
			if c.disputed {
				w.decide(cursor.Halting{
					Scope: cursor.ScopeAnchoring, Kind: cursor.HaltExecution, Batch: 2,
				})
			}
			w.record(submitter)
			w.mark()
			if w.replaceCluster(w.signer(guardian)); c.traded {
				w.withdraw("")
				want = onL1
			}
			w.record(submitter)
			w.mark()
			m, r := w.newest(recovery.Sources{}, nil)
			if held := m.Cursor().HaltedFor(cursor.HaltHeldBack) != 0; r.Sequence != want || held != c.disputed {
				t.Errorf("transition %d, want %d; halts %v", r.Sequence, want, m.Cursor().Halts())
			}
		})
	}
}

func TestSurvivorBehindTheMarkCountsItsLoss(t *testing.T) {
	t.Parallel()
	w := newDecidingWorld(t, fsm.Version)
	from := w.copies()
	w.batches(2)
	w.mark()
	if _, r := w.recoverBy("quorum", from); r.Lost.Transitions == 0 || r.Sequence+r.Lost.Transitions != w.applied() {
		t.Errorf("transition %d of %d; lost %+v", r.Sequence, w.applied(), r.Lost)
	}
}

// Objects may have any time after a copy.
func TestOldFileTimesHideNoBatch(t *testing.T) {
	t.Parallel()
	w := newDecidingWorld(t, fsm.Version)
	w.ms += 2 * time.Hour.Milliseconds()
	for range 2 {
		w.check(os.Chtimes(w.objectOf(w.batch(3)), time.Unix(1, 0), time.Unix(1, 0)))
	}
	w.anchor(2)
	if _, r := w.newest(recovery.Sources{}, nil); r.Sequence != w.applied() {
		t.Errorf("transition %d, want %d", r.Sequence, w.applied())
	}
}

// offer recovers without a directory, and returns the new lineage.
func (w *world) offer(guardian layer1.Signer) string {
	w.t.Helper()
	c := w.config("")
	c.Work, c.TakeOver, c.Submitter, c.Unfinal = w.t.TempDir(), guardian, w.signer(submitter), true
	plan, err := recovery.PlanNewest(w.t.Context(), c, recovery.Sources{})
	w.check(err)
	defer plan.Close()
	report, err := plan.Run(w.t.Context())
	w.check(err)
	return report.Lineage
}

// cancelOnWarning ends the wait of a replica as soon as it is logged.
type cancelOnWarning func()

func (cancel cancelOnWarning) Write(line []byte) (int, error) {
	if strings.Contains(string(line), "waits for L1") {
		cancel()
	}
	return len(line), nil
}

// join starts a voter, and says what its directory holds then: a lineage, "empty", or "waits".
func (w *world) join(id, address, dir string) string {
	w.t.Helper()
	ctx, cancel := context.WithCancel(w.t.Context())
	defer cancel()
	own := storage.Config{NodeID: id, Cluster: "holdfast", DataDir: dir, LogStore: storage.StoreBoltDB}
	err := recovery.Joiner{
		Storage: own, Address: address, Contract: w.contract, Archive: w.set.Archive(),
		Logger: slog.New(slog.NewTextHandler(cancelOnWarning(cancel), nil)),
	}.Join(ctx)
	if errors.Is(err, context.Canceled) {
		return "waits"
	}
	x, failed := storage.Examine(own)
	if w.check(errors.Join(err, failed)); x.Empty {
		return "empty"
	}
	return fmt.Sprintf("%x", x.Lineage)
}

// Each answer of L1 is in time, but together they take longer than a replica waits for an L1 that is down.
func TestAVoterTakesAnOfferOverASlowL1(t *testing.T) {
	t.Parallel()
	w := newDecidingWorld(t, fsm.Version)
	w.batches(1)
	lineage := w.offer(w.signer(guardian))
	client, err := layer1.NewClient(layer1.ClientConfig{
		Endpoints: []string{w.chain.URL()}, ChainID: w.chain.ChainID(), Timeout: time.Minute, Transport: farL1{},
	})
	w.check(err)
	defer client.Close()
	w.contract = layer1.NewContract(client, w.contract.Address())
	if got := w.join("a", "127.0.0.1:1", t.TempDir()); got != lineage {
		t.Errorf("the voter %s", got)
	}
}

type farL1 struct{}

func (farL1) RoundTrip(r *http.Request) (*http.Response, error) {
	time.Sleep(1100 * time.Millisecond)
	return http.DefaultTransport.RoundTrip(r)
}

func TestVotersTakeAnOfferOnce(t *testing.T) {
	t.Parallel()
	w := newDecidingWorld(t, fsm.Version)
	w.batches(2)
	old, first, interrupted := w.survivor(0), t.TempDir(), t.TempDir()
	w.check(os.WriteFile(filepath.Join(interrupted, "SEEDING"), nil, 0o600))
	if w.offer(nil); w.join("a", "127.0.0.1:1", first) != "waits" {
		t.Error("a voter does not wait for the guardian")
	}
	lineage := w.offer(w.signer(guardian))
	_, later := w.recoverBy("l1", copies{})
	for _, step := range []struct{ what, id, address, dir, want string }{
		{"a replica of another site", "a", "127.0.0.1:9", t.TempDir(), "empty"},
		{"an empty voter", "a", "127.0.0.1:1", first, lineage},
		{"its restart", "a", "127.0.0.1:1", first, lineage},
		{"the same voter with a new disk", "a", "127.0.0.1:1", t.TempDir(), "empty"},
		{"a start that was interrupted after the note", "a", "127.0.0.1:1", interrupted, lineage},
		{"a directory of a later recovery", "b", "127.0.0.1:2", later.Directory, later.Lineage},
		{"a survivor", "b", "127.0.0.1:2", old, lineage},
	} {
		if got := w.join(step.id, step.address, step.dir); got != step.want {
			t.Errorf("%s: %s, want %s", step.what, got, step.want)
		}
	}
	held, err := recovery.ReadEvidence(t.Context(), filepath.Join(old, "before-"+lineage), fsm.Config{})
	if got := w.recovered(old).Status().Heads.Applied; err != nil || held.Lineage != firstLineage || got != w.applied() {
		t.Errorf("set aside %+v, %v; took transition %d of %d", held, err, got, w.applied())
	}
}

func TestChangedOfferIsNotTaken(t *testing.T) {
	t.Parallel()
	for _, pattern := range []string{"offers/*/offer", "recovered/*.json", "chunks/*/*"} {
		w := newDecidingWorld(t, fsm.Version)
		w.offer(w.signer(guardian))
		files, err := filepath.Glob(filepath.Join(w.archive, pattern))
		w.check(err)
		w.check(os.Truncate(files[0], 300))
		if got := w.join("a", "127.0.0.1:1", t.TempDir()); got != "empty" {
			t.Errorf("%s is damaged: %s", pattern, got)
		}
	}
}

// The archive has missed a decision, and only one of two recoveries is given the directory that has it.
func TestDecisionOfEitherRecoveryCounts(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		decide func(*world)
		first  int // the sources of the first recovery
	}{
		"a halt that the first one knew": {func(w *world) { w.halt(command.ScopeAnchoring) }, 1},
		"a halt that it missed":          {func(w *world) { w.halt(command.ScopeAnchoring) }, 0},
		"a rollback that it missed":      {func(w *world) { w.rollBack(1) }, 0},
	} {
		w := newDecidingWorld(t, fsm.Version)
		w.batch(3)
		w.record(submitter)
		c.decide(w)
		from := copies{survivor: w.survivor(0)}
		w.newest(from.sources(c.first), w.signer(guardian))
		if m, _ := w.newest(from.sources(1-c.first), nil); m.Cursor().HaltedFor(cursor.HaltHeldBack) == 0 {
			t.Errorf("%s: batch %d is not held back", name, m.Status().Batch)
		}
	}
}

func TestLateVoterStartsEmpty(t *testing.T) {
	t.Parallel()
	w, first := newDecidingWorld(t, fsm.Version), t.TempDir()
	old := w.survivor(0)
	w.offer(w.signer(guardian))
	w.join("a", "127.0.0.1:1", first)
	w.continueOn(w.recovered(first))
	w.record(submitter)
	if got := w.join("b", "127.0.0.1:2", old); got != "empty" {
		t.Errorf("a voter that may have voted gets %s", got)
	}
}

func TestPruningKeepsAnOfferedState(t *testing.T) {
	t.Parallel()
	w := newDecidingWorld(t, fsm.Version)
	lineage := w.offer(w.signer(guardian))
	_, err := archive.NewCheckpoints(w.set.Archive()).Prune(t.Context(), archive.Retention{}, time.Now().Add(time.Hour), false)
	if got := w.join("a", "127.0.0.1:1", t.TempDir()); err != nil || got != lineage {
		t.Errorf("the voter has %s, %v", got, err)
	}
}

func TestAStrangersOfferKeepsNoVoterWaiting(t *testing.T) {
	t.Parallel()
	for key, want := range map[int]string{guardian: "waits", prover: "empty"} {
		w := newDecidingWorld(t, fsm.Version)
		name := "offers/" + w.offer(w.signer(guardian)) + "/offer"
		raw, err := w.set.Archive().Get(t.Context(), name, 1<<20)
		w.check(err)
		offer := bytes.Replace(raw[bytes.Index(raw, []byte(`{"state"`)):], []byte(`"l1_block":`), []byte(`"l1_block":999`), 1)
		sum := sha256.Sum256(offer)
		signed, err := layer1.SignStatement(t.Context(), w.signer(key), w.chain.ChainID(), w.contract.Address(), append([]byte("HFOF"), sum[:]...))
		w.check(err)
		var out command.Writer
		out.Bytes(signed, len(signed))
		w.check(w.set.Archive().Put(t.Context(), name, append(out.Buf, offer...)))
		if got := w.join("a", "127.0.0.1:1", t.TempDir()); got != want {
			t.Errorf("signed by key %d: %s, want %s", key, got, want)
		}
	}
}
