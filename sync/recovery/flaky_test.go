package recovery_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"gocloud.dev/blob/driver"
	"gocloud.dev/gcerrors"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/sync/archive"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/da/altserver"
	"github.com/holdfast-rollup/holdfast/sync/internal/membucket"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/recovery"
	"github.com/holdfast-rollup/holdfast/sync/replay"
	"github.com/holdfast-rollup/holdfast/sync/watcher"
)

// flaky is a bucket that drops the connections of some reads in a row.
type flaky struct {
	*membucket.Bucket
	left  atomic.Int64 // reads up to and including the first of those
	burst atomic.Int64 // how many fail
	// bumpy also fails every second read of each whole batch, and counts those reads by name.
	bumpy *sync.Map
	// withholds fails every read of a whole batch.
	withholds bool
	always    error             // if set, every read fails with it
	onRead    func(name string) // if set, it is called before each read
}

func (f *flaky) NewRangeReader(
	ctx context.Context, name string, from, n int64, o *driver.ReaderOptions,
) (driver.Reader, error) {
	if f.onRead != nil {
		f.onRead(name)
	}
	if f.always != nil {
		return nil, f.always
	}
	whole := n < 0 && f.Objects[name] != nil && strings.HasSuffix(name, ".batch")
	fails := whole && f.withholds
	if whole && f.bumpy != nil {
		reads, _ := f.bumpy.LoadOrStore(name, new(atomic.Int64))
		fails = reads.(*atomic.Int64).Add(1)%2 == 1
	}
	if left := f.left.Add(-1); fails || left <= 0 && -left < f.burst.Load() {
		return nil, &url.Error{Op: "Get", URL: name, Err: io.EOF}
	}
	return f.Bucket.NewRangeReader(ctx, name, from, n, o)
}

func (*flaky) ErrorCode(err error) gcerrors.ErrorCode {
	if errors.Is(err, membucket.ErrNone) {
		return gcerrors.NotFound
	}
	return gcerrors.Unknown
}

// flakyCopy returns a copy of the archive, whose reads do not fail yet.
func (w *world) flakyCopy(edits ...func(*da.Config)) (*flaky, *da.Set) {
	w.t.Helper()
	bucket, files := &flaky{Bucket: &membucket.Bucket{Objects: map[string][]byte{}}}, os.DirFS(w.archive)
	w.check(fs.WalkDir(files, ".", func(name string, e fs.DirEntry, err error) error {
		if err == nil && !e.IsDir() {
			bucket.Objects[name], err = fs.ReadFile(files, name)
		}
		return err
	}))
	host := fmt.Sprintf("%p", bucket)
	agedBuckets().Store(host, bucket)
	w.t.Cleanup(func() { agedBuckets().Delete(host) })
	config := da.Config{Primary: da.ProviderArchive, ArchiveURL: "aged://" + host}
	for _, edit := range edits {
		edit(&config)
	}
	set, err := da.Open(w.t.Context(), config, nil, nil)
	w.check(err)
	w.t.Cleanup(func() { w.check(set.Close()) })
	return bucket, set
}

// failEachRead runs an operation on a copy of the archive, and again for each of its reads, which then fails alone,
// with the next two, or with more than a repeated read outlasts. The result must be the same, or else an error that blames the store and not the data.
func (w *world) failEachRead(operation func(*da.Set) (string, error)) {
	w.t.Helper()
	bucket, set := w.flakyCopy()
	want, err := operation(set)
	w.check(err)
	reads := -bucket.left.Load()
	if reads == 0 {
		w.t.Fatal("the operation reads nothing")
	}
	lasting := []error{da.ErrAbsent, archive.ErrDamaged, replay.ErrNoBook, archive.ErrNoCheckpoint}
	for i := range 3 * reads {
		n, burst := 1+i/3, []int64{1, 3, 1000}[i%3]
		bucket.left.Store(n)
		bucket.burst.Store(burst)
		got, failed := operation(set)
		blamesData := slices.ContainsFunc(lasting, func(e error) bool { return errors.Is(failed, e) })
		if failed == nil && got != want || blamesData {
			w.t.Errorf("%d reads fail from number %d on: %v\n got %s\nwant %s", burst, n, failed, got, want)
		}
	}
}

func TestAFailedReadCostsARestoreNothing(t *testing.T) {
	t.Parallel()
	w := newDecidingWorld(t, fsm.Version)
	w.withdraw("open")
	backup, _ := w.backUp(t.TempDir(), false)
	w.batch(5)
	w.batch(5)
	w.failEachRead(func(set *da.Set) (string, error) {
		config := w.config(filepath.Join(t.TempDir(), "data"))
		config.Set = set
		plan, err := recovery.NewPlan(t.Context(), config, restoreOf(backup))
		if err != nil {
			return "", err
		}
		defer plan.Close()
		if err = plan.Check(t.Context()); err != nil {
			return "", err
		}
		r := plan.DryRun()
		return fmt.Sprint(r.Batch, r.Sequence, r.Lost, r.Decisions.Parts), nil
	})
}

// If one failed read of a batch ended a recovery, a long history might never come back. The recovery knows no alt-DA
// server, so in both cases only the archive has the batches.
func TestARecoveryReadsABatchAgain(t *testing.T) {
	t.Parallel()
	for _, provider := range []da.ProviderID{da.ProviderArchive, da.ProviderAltDA} {
		w := newWorld(t, provider, batch.PayloadTransitions)
		w.finalize(2)
		w.batch(5)
		bucket, set := w.flakyCopy()
		bucket.bumpy = &sync.Map{}
		config := w.config(filepath.Join(t.TempDir(), "data"))
		config.Set = set
		plan, err := recovery.PlanNewest(t.Context(), config, recovery.Sources{})
		w.check(err)
		t.Cleanup(plan.Close)
		w.check(plan.Check(t.Context()))
		report, err := plan.Run(t.Context())
		if w.check(err); report.Batch != 3 {
			t.Errorf("%v: batch %d is recovered, want 3", provider, report.Batch)
		}
	}
}

// The alt-DA server has lost everything, so only the archive has the batches.
func TestAFailedReadLosesNoPayload(t *testing.T) {
	t.Parallel()
	w := newWorld(t, da.ProviderAltDA, batch.PayloadTransitions)
	w.finalize(2)
	w.post(w.pack())
	emptied := httptest.NewServer(altserver.New(altserver.Options{}))
	t.Cleanup(emptied.Close)
	bucket, set := w.flakyCopy(func(c *da.Config) { c.AltDA.URL = emptied.URL })
	useCopy := func(c *recovery.Config) { c.Set = set }
	bucket.withholds = true
	if _, _, err := w.run("latest", "", useCopy); err == nil || errors.Is(err, da.ErrAbsent) {
		t.Fatalf("a recovery that cannot read the archive's batches: %v", err)
	}

	bucket.withholds, bucket.bumpy = false, &sync.Map{}
	report, _, err := w.run("latest", "", useCopy)
	if w.check(err); !strings.HasPrefix(report.From, "published") {
		t.Fatalf("the recovery began at %s", report.From)
	}
	if marks, failed := archive.PruneMarks(t.Context(), set.Archive()); len(marks) != 0 || failed != nil {
		t.Errorf("marks of lost payloads: %v, %v", marks, failed)
	}

	bucket.withholds, bucket.bumpy = true, nil
	seen, err := w.contract.Inspect(t.Context(), 0, layer1.Latest)
	w.check(err)
	history, err := w.contract.HistoryAfter(t.Context(), seen, 0)
	w.check(err)
	first, probe := history.Commits[0], recovery.Probe{Set: set, Contract: w.contract}
	err = probe.Fetch(t.Context(), []replay.Wanted{{Number: 1, HeaderHash: first.HeaderHash, Ref: first.Ref, TxHash: first.TxHash}},
		func(replay.Wanted, *batch.Header) { t.Error("the probe gives a verdict") })
	if err == nil || errors.Is(err, da.ErrAbsent) {
		t.Errorf("a probe of an archive that is down: %v", err)
	}
}

func TestAFailedReadLosesNoCheckpoint(t *testing.T) {
	t.Parallel()
	w, _ := newBookWorld(t, da.ProviderArchive, batch.PayloadTransitions)
	w.batch(5)
	w.anchor(1)
	newest, ctx := w.checkpoint(), t.Context()
	w.failEachRead(func(set *da.Set) (string, error) { // a backup has the book
		to := w.store(t.TempDir())
		if _, _, err := archive.MakeBackup(ctx, set.Archive(), to, newest, fsm.Config{}, nil, false); err != nil {
			return "", err
		}
		list, err := archive.NewCheckpoints(to).List(ctx)
		return fmt.Sprint(len(list), " checkpoints"), err
	})
	w.failEachRead(func(set *da.Set) (string, error) {
		v, err := archive.NewCheckpoints(set.Archive()).Verify(ctx, newest, fsm.Config{})
		return fmt.Sprint("damaged: ", v.Damaged), err
	})
	for _, from := range []string{"", "genesis", newest.Name()} {
		w.failEachRead(func(set *da.Set) (string, error) { // a recovery finds a start
			config := w.config(filepath.Join(t.TempDir(), "data"))
			config.Set = set
			plan, err := recovery.PlanL1(ctx, config, recovery.Target{Kind: recovery.ToLatest}, from)
			if err != nil {
				return "", err
			}
			defer plan.Close()
			return "", plan.Check(ctx)
		})
	}
	w.failEachRead(func(set *da.Set) (string, error) { // a watcher finds the book
		f, err := watcher.Open(ctx, watcher.Config{
			Client: w.client, Contract: w.contract, Source: set.Archive(),
			DA: da.Config{Primary: da.ProviderArchive, ArchiveURL: "file://" + t.TempDir()},
		})
		if err != nil {
			return "", err
		}
		_, err = f.Step(ctx)
		return "", errors.Join(err, f.Close())
	})
}

// Without L1, only the checkpoint makes up for the batch that the archive has lost.
func TestAFailedReadLosesNoCheckpointAfterAGap(t *testing.T) {
	t.Parallel()
	w, _ := newBookWorld(t, da.ProviderArchive, batch.PayloadTransitions)
	w.batch(5)
	w.anchor(1)
	before := w.checkpoint()
	w.batch(5)
	last, err := w.m.Sealed(2)
	w.check(err)
	w.check(os.Remove(batchFile(w.archive, [32]byte(before.HeaderHash))))
	w.failEachRead(func(set *da.Set) (string, error) {
		config := w.config(filepath.Join(t.TempDir(), "data"))
		config.Set = set
		plan, failed := recovery.PlanDA(t.Context(), config, last.Header.PostRoot)
		if failed != nil {
			return "", failed
		}
		defer plan.Close()
		return plan.Report.From, nil
	})
}

// A manifest that stays unreadable blocks neither a restore nor a watcher that can do without it.
func TestAnUnreadableManifestBlocksNoOtherWay(t *testing.T) {
	t.Parallel()
	w, _ := newBookWorld(t, da.ProviderArchive, batch.PayloadTransitions)
	w.batch(5)
	w.anchor(1)
	dir := t.TempDir()
	backup, _ := w.backUp(dir, false)
	for _, archive := range []string{w.archive, dir} {
		loop := filepath.Join(archive, "checkpoints", fmt.Sprintf("%032x-%016x-%016x.json", 1, 0, 1))
		w.check(os.Symlink(loop, loop))
	}
	w.follow(t.TempDir(), w.archive).reaches(1, 0)
	plan, err := recovery.NewPlan(t.Context(), w.config(filepath.Join(t.TempDir(), "data")), restoreOf(backup))
	w.check(err)
	defer plan.Close()
	report, err := plan.Run(t.Context())
	w.check(err)
	if !slices.ContainsFunc(report.Refused, func(r recovery.Refusal) bool { return r.What == "the backup's book" }) {
		t.Errorf("the report does not name the manifest: %+v", report.Refused)
	}
}

func TestAProbeCallsNoUnreadableManifestDamaged(t *testing.T) {
	t.Parallel()
	w := newWorld(t, da.ProviderArchive, batch.PayloadTransitions)
	w.finalize(2)
	dir := filepath.Join(w.archive, "checkpoints")
	name := func(index int) string { return fmt.Sprintf("%032x-%016x-%016x", 1, 1, index) }
	loop := filepath.Join(dir, name(1)+".json")
	w.check(os.MkdirAll(dir, 0o750))
	w.check(os.Symlink(loop, loop))
	w.check(os.WriteFile(filepath.Join(dir, name(2)+".json"), []byte("{"), 0o600))
	found, err := w.probe().Check(t.Context(), nil)
	w.check(err)
	if found.Name != "genesis" || len(found.Damaged) != 1 || !strings.HasPrefix(found.Damaged[0], name(2)) {
		t.Errorf("the probe starts at %q, and calls these damaged: %q", found.Name, found.Damaged)
	}
}
