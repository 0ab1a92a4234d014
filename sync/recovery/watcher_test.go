package recovery_test

import (
	"bytes"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/archive"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/contract"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
	"github.com/holdfast-rollup/holdfast/sync/replay"
	"github.com/holdfast-rollup/holdfast/sync/watcher"
)

// following is a follower of a world, with its log.
type following struct {
	*watcher.Watcher
	w   *world
	log *bytes.Buffer
}

// follow opens a follower whose archive is in dir. It reads the archive in source too, unless that is "".
func (w *world) follow(dir, source string, edit ...func(*watcher.Config)) *following {
	w.t.Helper()
	f := &following{w: w, log: &bytes.Buffer{}}
	c := watcher.Config{
		Client: w.client, Contract: w.contract, Logger: slog.New(slog.NewTextHandler(f.log, nil)),
		DA: da.Config{Primary: da.ProviderArchive, Codec: da.CodecZstd, ArchiveURL: "file://" + dir},
	}
	var err error
	if source != "" {
		c.Source, err = da.OpenArchive(w.t.Context(), "file://"+source, da.ArchiveOptions{})
		w.check(err)
		w.t.Cleanup(func() { w.check(c.Source.Close()) })
	}
	for _, e := range edit {
		e(&c)
	}
	f.Watcher, err = watcher.Open(w.t.Context(), c)
	w.check(err)
	w.t.Cleanup(func() { w.check(f.Close()) })
	return f
}

// until steps until the follower has read a block of now or later, has nothing to execute, and done holds.
func (f *following) until(done func(cursor.Heads) bool) {
	f.w.t.Helper()
	now := f.w.chain.Head().Number
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(5 * time.Millisecond) { // blocks come on the real clock
		behind, err := f.Step(f.w.t.Context())
		c := f.Machine().Cursor()
		if err == nil && !behind && c.Follow().Latest.Number >= now && done(c.Heads()) {
			return
		}
		if time.Now().After(deadline) {
			f.w.t.Fatalf("heads %+v, verdicts %+v, error %v", c.Heads(), c.Verdicts(), err)
		}
	}
}

// reaches checks that the follower ends at batch n of the world, and has the state of the verified batch.
func (f *following) reaches(n, verified uint64) {
	f.w.t.Helper()
	f.until(func(cursor.Heads) bool { return true })
	if h := f.Machine().Status().Heads; h.Sealed != n || h.Proven != verified {
		f.w.t.Fatalf("heads %+v, want %d and %d; verdicts %+v", h, n, verified, f.Machine().Cursor().Verdicts())
	}
	for _, number := range []uint64{n, verified} {
		view, err := f.Machine().View(number)
		f.w.check(err)
		if b, failed := f.w.m.SealedHeader(number); number > 0 && (failed != nil || view.Root() != b.Header.PostRoot) {
			f.w.t.Errorf("batch %d has root %x: %v", number, view.Root(), failed)
		}
		view.Close()
	}
}

// finds checks the follower's verdict about a pair.
func (f *following) finds(pair cursor.Pair, finding cursor.Finding, n uint64, says string) {
	f.w.t.Helper()
	if v, _ := f.Machine().Cursor().LastVerdict(pair); v.Finding != finding || v.Batch != n ||
		!strings.Contains(v.Detail, says) {
		f.w.t.Errorf("verdict %+v, want %s at batch %d, saying %q", v, finding, n, says)
	}
}

func (w *world) batches(n int) {
	w.t.Helper()
	for range n {
		w.batch(20)
	}
}

// rollBack takes the sequencer back to batch n.
func (w *world) rollBack(n uint64) {
	w.t.Helper()
	w.must(command.TypeRollback, command.Rollback{ToBatch: n, Reason: "test", TimeMs: w.now()}.Append(nil))
	w.anchored = n
}

// revert has the guardian revert the batches above n.
func (w *world) revert(n uint64) {
	w.t.Helper()
	parent, err := w.m.SealedHeader(n)
	w.check(err)
	_, err = w.contract.Send(w.t.Context(), w.signer(guardian), w.contract.RevertOrder(n+1, parent.Header.Append(nil)))
	w.check(err)
}

func TestWatcherFollowsRevertsAndReorgs(t *testing.T) {
	t.Parallel()
	w := newWorld(t, da.ProviderCalldata, batch.PayloadTransitions)
	f := w.follow(t.TempDir(), "")
	f.reaches(0, 0)
	w.batches(50) // more than a replica keeps without thinning them out
	w.anchor(50)
	f.reaches(50, 0)
	for _, verified := range [][2]uint64{{1, 3}, {4, 7}} {
		w.verify(verified[0], verified[1])
		f.reaches(50, verified[1])
	}
	f.until(func(h cursor.Heads) bool { return h.Finalized == 7 })

	w.revert(9)
	w.rollBack(9)
	w.batches(3)
	w.anchor(12)
	f.reaches(12, 7)

	w.chain.Stall(true)
	w.batches(1)
	w.whileMining(func() { w.anchor(13) })
	f.reaches(13, 7)
	_, err := w.chain.Reorg(1, 2)
	w.check(err)
	f.reaches(12, 7)
	f.finds(cursor.LocalL1, cursor.Consistent, 12, "")
	if rollbacks := f.Machine().Cursor().Rollbacks(); len(rollbacks) != 2 {
		t.Errorf("rollbacks %+v", rollbacks)
	}
}

// whileMining runs send on a stalled chain, and mines exactly one block when its transaction has arrived.
func (w *world) whileMining(send func()) {
	w.t.Helper()
	before, err := w.client.Nonce(w.t.Context(), embedded.DevAddress(submitter), "pending")
	w.check(err)
	mined := make(chan error, 1)
	go func() {
		now, failed := before, error(nil)
		for ; now == before && failed == nil; time.Sleep(time.Millisecond) {
			now, failed = w.client.Nonce(w.t.Context(), embedded.DevAddress(submitter), "pending")
		}
		_, unmined := w.chain.Mine(1)
		mined <- errors.Join(failed, unmined)
	}()
	send()
	w.check(<-mined)
}

// A follower continues from its checkpoint, or from an older state if L1 has dropped that. Its archive is enough for
// another follower when the operator's is gone.
func TestWatcherRestartsAndFeedsOthers(t *testing.T) {
	t.Parallel()
	w := newWorld(t, da.ProviderArchive, batch.PayloadTransitions)
	dir := t.TempDir()
	w.batches(30)
	w.anchor(30)
	w.verify(1, 2)
	first := w.follow(dir, w.archive)
	first.reaches(30, 2)
	w.check(first.Save(t.Context()))
	w.batches(2)
	w.anchor(32)
	first.reaches(32, 2) // and then it is killed
	w.verify(3, 5)

	second := w.follow(dir, "")
	second.reaches(32, 5)
	if executed := second.Machine().Stats().Accepted; executed > 40 ||
		!strings.Contains(second.log.String(), "from=\"checkpoint") {
		t.Errorf("it executed %d transitions again:\n%s", executed, second.log)
	}
	w.check(second.Save(t.Context()))
	w.revert(20)
	third := w.follow(dir, "")
	third.reaches(20, 5)
	w.check(third.Save(t.Context()))
	if list, err := archive.NewCheckpoints(third.Archive()).List(t.Context()); err != nil || len(list) != 1 ||
		list[0].Manifest.Batch != 20 {
		t.Errorf("checkpoints %+v: %v", list, err)
	}
	w.follow(t.TempDir(), dir).reaches(20, 5)
}

// A recovery continues the history under another lineage, and the follower with it.
func TestWatcherFollowsATakeOver(t *testing.T) {
	t.Parallel()
	w := newWorld(t, da.ProviderCalldata, batch.PayloadTransitions)
	w.batches(2)
	w.anchor(2)
	f := w.follow(t.TempDir(), "")
	f.reaches(2, 0)
	_, dir, err := w.run("latest", "", nil)
	w.check(err)
	w.m, w.sequence = w.recovered(dir), 0
	w.ms, w.index = w.m.Status().ClockMs, w.m.AppliedIndex()
	w.resumed().openSession()
	w.batches(1)
	w.anchor(3)
	f.reaches(3, 0)
	if got := f.Machine().Position().Lineage; got == firstLineage || got != w.m.Position().Lineage {
		t.Errorf("lineage %x, want %x", got, w.m.Position().Lineage)
	}
}

func TestWatcherReportsMissingDataAndOutages(t *testing.T) {
	t.Parallel()
	w := newWorld(t, da.ProviderArchive, batch.PayloadTransitions)
	w.batches(4)
	w.checkpoint()
	w.batches(1)
	w.anchor(5)
	w.verify(1, 1)
	object := func(dir string, n uint64) string {
		b, err := w.m.SealedHeader(n)
		w.check(err)
		return batchFile(dir, b.Hash)
	}
	w.check(os.Rename(object(w.archive, 2), object(w.archive, 2)+".away"))
	dir := t.TempDir()
	f := w.follow(dir, w.archive)
	f.reaches(1, 1) // the checkpoint is of no use while its batch is not finalized
	f.finds(cursor.L1DA, cursor.Missing, 2, "--archive")
	if _, err := os.Stat(object(dir, 5)); err != nil || !f.Current() {
		t.Errorf("current %v; the payloads after a missing one are not kept: %v", f.Current(), err)
	}
	if log := f.log.String(); !strings.Contains(log, "follows_l1=false") {
		t.Errorf("a payload is missing, and the log says:\n%s", log)
	}

	w.chain.SetFault(embedded.FaultRefuse)
	if _, err := f.Step(t.Context()); err == nil {
		t.Error("L1 is down, and a step succeeds")
	}
	f.finds(cursor.LocalL1, cursor.Unknown, 1, "")
	w.chain.SetFault(embedded.FaultNone)

	w.verify(2, 4)
	skipping := w.follow(t.TempDir(), w.archive)
	skipping.until(func(h cursor.Heads) bool { return h.Sealed == 5 })
	skipping.reaches(5, 4)

	w.check(os.Rename(object(w.archive, 2)+".away", object(w.archive, 2)))
	f.reaches(5, 4)
	f.finds(cursor.L1DA, cursor.Consistent, 5, "")
	if strings.Contains(f.log.String(), "continues at a checkpoint") {
		t.Errorf("it skipped batches whose payloads it has:\n%s", f.log)
	}
}

func TestWatcherReportsAWrongRoot(t *testing.T) {
	t.Parallel()
	w := newWorld(t, da.ProviderArchive, batch.PayloadTransitions)
	w.batches(2)
	w.anchor(2)
	w.verify(1, 2)
	wrong := *w.batch(20)
	wrong.Header.PostRoot[31]++
	ref, err := w.set.Archive().Publish(t.Context(), wrong.Header, wrong.Payload)
	w.check(err)
	to, refs := w.contract.Address(), []contract.DaRef{{Provider: ref.Provider, Commitment: ref.Commitment}}
	_, err = layer1.Transact(t.Context(), w.client, w.signer(submitter), &to, nil,
		contract.NewHoldfast().PackCommitBatches(w.epoch, [][]byte{wrong.Header.Append(nil)}, refs))
	w.check(err)

	f := w.follow(t.TempDir(), w.archive)
	f.reaches(2, 2)
	w.chain.SetFault(embedded.FaultRefuse)
	if _, err = f.Step(t.Context()); err == nil {
		t.Error("L1 is down, and a step succeeds")
	}
	f.finds(cursor.LocalL1, cursor.Divergent, 3, "post-root")
	w.chain.SetFault(embedded.FaultNone)

	w.revert(2)
	w.anchor(3)
	f.reaches(3, 2)
	f.finds(cursor.LocalL1, cursor.Consistent, 3, "")
}

func TestWatcherBeginsWithABook(t *testing.T) {
	t.Parallel()
	book := func(amount string) func(*watcher.Config) {
		text := "holdfast book 1\nasset,1,0,0x0100000000000000000000000000000000000000," + amount +
			"\naccount,1,0x0200000000000000000000000000000000000000\nbalance,1,1," + amount + "\nend,3\n"
		return func(c *watcher.Config) {
			c.Book = func() (*fsm.Replayer, error) {
				state, _, err := fsm.ImportBook(fsm.Config{}, strings.NewReader(text))
				return state, err
			}
		}
	}
	var right watcher.Config
	book("7")(&right)
	state, err := right.Book()
	if err != nil {
		t.Fatal(err)
	}
	_, root := state.Newest()
	w := newContract(t, da.ProviderCalldata, root)
	dir := t.TempDir()
	for says, f := range map[string]*following{
		"--book": w.follow(dir, ""), "another book": w.follow(dir, "", book("8")),
	} {
		if err = f.Run(t.Context(), time.Millisecond); !errors.Is(err, replay.ErrNoBook) ||
			!strings.Contains(err.Error(), says) {
			t.Errorf("want %q: %v", says, err)
		}
	}
	for _, f := range []*following{w.follow(dir, "", book("7")), w.follow(dir, ""), w.follow(t.TempDir(), dir)} {
		if f.reaches(0, 0); f.Machine().Position().Root != root {
			t.Errorf("root %x, want %x", f.Machine().Position().Root, root)
		}
	}
}

// The source is a mirror that has got a checkpoint's manifest before its parts.
func TestWatcherTriesACheckpointAgain(t *testing.T) {
	t.Parallel()
	w := newWorld(t, da.ProviderArchive, batch.PayloadTransitions)
	w.batches(2)
	m := w.checkpoint()
	w.anchor(2)
	w.verify(1, 2)
	w.check(os.Remove(batchFile(w.archive, [32]byte(m.HeaderHash))))
	parts, err := filepath.Glob(filepath.Join(w.archive, "chunks", "*"))
	if w.check(err); len(parts) == 0 {
		t.Fatal("the checkpoint has no parts")
	}
	away := filepath.Join(t.TempDir(), "part")
	w.check(os.Rename(parts[0], away))
	f := w.follow(t.TempDir(), w.archive, func(c *watcher.Config) { c.RetryAfter = time.Millisecond })
	f.until(func(h cursor.Heads) bool { return h.Sealed == 1 })
	f.finds(cursor.L1DA, cursor.Missing, 2, "")
	w.check(os.Rename(away, parts[0]))
	f.until(func(h cursor.Heads) bool { return h.Sealed == 2 })
}
