package recovery_test

import (
	"bytes"
	"context"
	"errors"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/archive"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/internal/published"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/kzg"
	"github.com/holdfast-rollup/holdfast/sync/recovery"
	"github.com/holdfast-rollup/holdfast/sync/replay"
	"github.com/holdfast-rollup/holdfast/sync/watcher"
)

const stranger = 5

// finalize seals so many batches, and waits until L1 has finalized their verification.
func (w *world) finalize(batches int) {
	w.t.Helper()
	first := w.anchored + 1
	w.batches(batches)
	w.anchor(w.m.Position().Batch)
	w.verify(first, w.anchored)
	_, err := w.chain.Mine(5)
	w.check(err)
}

func (w *world) pack() *layer1.Posting {
	w.t.Helper()
	p, unprovable, err := recovery.PackFinalized(w.t.Context(), w.config(""))
	if w.check(err); len(unprovable) > 0 {
		w.t.Fatalf("unprovable withdrawals %d", unprovable)
	}
	return p
}

func (w *world) post(p *layer1.Posting) {
	w.t.Helper()
	w.check(w.contract.Post(w.t.Context(), w.signer(stranger), p, func(int, layer1.Receipt) {}))
}

func (w *world) emptyArchive() {
	w.archive = w.t.TempDir()
	w.open()
}

func (w *world) needs() replay.Needs {
	w.t.Helper()
	needs, err := replay.NewPublished(w.contract, w.set.Beacon()).Needs(w.t.Context())
	w.check(err)
	return needs
}

// provesAll checks that every withdrawal up to batch n is found in its own batch.
func (w *world) provesAll(claims *archive.Claims, m *fsm.Machine, n uint64) {
	w.t.Helper()
	view, err := m.View(m.Position().Batch)
	w.check(err)
	defer view.Close()
	for ; n > 0; n-- {
		b, failed := w.m.Sealed(n)
		w.check(failed)
		want, failed := b.Withdrawals()
		for w.check(failed); len(want) > 0; want = want[1:] {
			header, ws, unlisted := claims.Listed(w.t.Context(), view, want[0].Index)
			if unlisted != nil || header != b.Header || batch.WithdrawalsRoot(ws) != b.Header.WithdrawalsRoot {
				w.t.Fatalf("withdrawal %d of batch %d: batch %d, %v", want[0].Index, n, header.Number, unlisted)
			}
		}
	}
}

// The book and the payloads were only in the archive, and that is lost.
func TestPublishedCheckpointReplacesTheArchive(t *testing.T) {
	t.Parallel()
	w, _ := newBookWorld(t, da.ProviderArchive, batch.PayloadTransitions)
	w.finalize(2)
	w.checkpoint() // the publisher finds earlier withdrawals in the archive, and later ones by its replay
	w.finalize(2)
	if needs := w.needs(); !needs.Book || needs.Left() != 0 {
		t.Errorf("before: %+v", needs)
	}
	w.post(w.pack())
	if needs := w.needs(); needs.From != 4 || needs.Left() != replay.Forever {
		t.Errorf("after: %+v", needs)
	}
	w.primary = da.ProviderCalldata
	w.emptyArchive()
	w.finalize(1)
	w.emptyArchive()

	dir := t.TempDir()
	for _, from := range []string{"published checkpoint of batch 4", "checkpoint "} {
		f := w.follow(dir, "")
		f.reaches(5, 5)
		if w.provesAll(f.Claims(), f.Machine(), 4); !strings.Contains(f.log.String(), `from="`+from) {
			t.Errorf("the follower did not begin at a %s:\n%s", from, f.log)
		}
	}
	if again := w.pack(); again.Batch != 5 { // from L1 alone, with the first checkpoint's withdrawals
		t.Errorf("a stranger packs batch %d", again.Batch)
	}

	report, data, err := w.run("latest", "", nil)
	w.check(err)
	m := w.recovered(data)
	if report.FromBatch != 4 || m.Status().Root != w.m.Status().Root {
		t.Errorf("recovered from %s to root %x", report.From, m.Status().Root)
	}
	w.provesAll(archive.NewClaims(w.contract, w.set.Archive()), m, 4)
	if marks, failed := archive.PruneMarks(t.Context(), w.set.Archive()); len(marks) != 1 || marks[0].Number != 4 {
		t.Errorf("marks of the lost payloads: %v, %v", marks, failed)
	}
}

func TestPublishedBookInBlobs(t *testing.T) {
	t.Parallel()
	w, _ := newBookWorld(t, da.ProviderCalldata, batch.PayloadTransitions)
	p := w.pack()
	p.Blobs = true
	w.post(p)
	w.finalize(2)
	w.emptyArchive()
	const retention = 4096 * 32 * 12 * time.Second
	if needs := w.needs(); needs.Book || needs.Left() > retention || needs.Left() < retention-time.Hour {
		t.Errorf("%+v", needs)
	}
	withBeacon := func(c *watcher.Config) {
		c.DA.Beacon.Endpoints, c.Hash = []string{w.chain.BeaconURL()}, kzg.NewProver().Hash
	}
	w.follow(t.TempDir(), "", withBeacon).reaches(2, 2)
	if _, err := w.follow(t.TempDir(), "").Step(t.Context()); !errors.Is(err, replay.ErrNoBook) ||
		!strings.Contains(err.Error(), "--beacon") {
		t.Errorf("without a consensus client: %v", err)
	}
	if says := replay.NewPublished(w.contract, nil).Describe(t.Context()); !strings.Contains(says, "--beacon") {
		t.Errorf("without a consensus client, a rebuild needs %s", says)
	}
	w.check(w.chain.ExpireBlobs(w.chain.Head().Number))
	if needs := w.needs(); !needs.Book {
		t.Errorf("after its blobs are gone: %+v", needs)
	}
}

// Newer checkpoints that are false, or hide withdrawals, do not keep a reader from the true one.
func TestFalsePublishedCheckpointsAreSkipped(t *testing.T) {
	t.Parallel()
	w := newWorld(t, da.ProviderCalldata, batch.PayloadTransitions)
	w.finalize(2)
	w.post(w.pack())
	w.finalize(1)
	b, err := w.m.Sealed(3)
	w.check(err)
	forged := func(of uint64, header batch.Header) *layer1.Posting {
		view, failed := w.m.View(of)
		w.check(failed)
		defer view.Close()
		data, failed := published.Pack(published.Head{Header: header}, view)
		w.check(failed)
		return &layer1.Posting{Batch: header.Number, Data: data}
	}
	earlier, err := w.m.Sealed(2)
	w.check(err)
	other := b.Header
	other.PostRoot = earlier.Header.PostRoot
	w.post(forged(2, other))    // true records under a false header
	w.post(forged(2, b.Header)) // false records under a true header
	w.post(forged(3, b.Header)) // without the withdrawals
	w.post(&layer1.Posting{Batch: 3, Data: []byte("noise")})
	w.post(&layer1.Posting{Batch: 1 << 60, Data: []byte("noise")})

	f := w.follow(t.TempDir(), "")
	f.reaches(3, 3)
	for _, want := range []string{`from="published checkpoint of batch 2`, "another header", "have the root", "begins with"} {
		if !strings.Contains(f.log.String(), want) {
			t.Errorf("no %q in the log:\n%s", want, f.log)
		}
	}
}

// A follower that is stuck at a missing payload, and a recovery from an older checkpoint, continue at a published one.
func TestPublishedCheckpointBridgesAGap(t *testing.T) {
	t.Parallel()
	w := newWorld(t, da.ProviderArchive, batch.PayloadTransitions)
	w.finalize(1)
	w.checkpoint()
	w.finalize(2)
	f := w.follow(t.TempDir(), "")
	f.until(func(h cursor.Heads) bool { return true })
	f.finds(cursor.L1DA, cursor.Missing, 1, "archive")
	if needs := w.needs(); needs.OffChain != 1 {
		t.Errorf("%+v", needs)
	}
	w.post(w.pack())
	f.reaches(3, 3)

	lost, err := w.m.Sealed(2)
	w.check(err)
	w.check(w.set.Archive().RemoveBatches(t.Context(), da.ObjectName(lost.Hash)))
	c := w.config(filepath.Join(t.TempDir(), "data"))
	plan, err := recovery.PlanL1(t.Context(), c, recovery.Target{Kind: recovery.ToLatest}, "")
	w.check(err)
	if w.check(plan.Check(t.Context())); plan.Report.FromBatch != 3 || len(plan.Report.Missing) > 0 {
		t.Errorf("the dry run: %+v", plan.Report)
	}
	_, data, err := w.run("latest", "", nil)
	if w.check(err); w.recovered(data).Status().Root != w.m.Status().Root {
		t.Error("another root was recovered")
	}
}

// An interrupted publication is invisible, and continues where it stopped.
func TestPartialPublicationIsNotListed(t *testing.T) {
	t.Parallel()
	w := newContract(t, da.ProviderArchive, [32]byte{})
	p := &layer1.Posting{Batch: 7, Data: make([]byte, 250_000)}
	_, _ = rand.NewChaCha8([32]byte{}).Read(p.Data)
	var sent []int
	post := func(stopAfter int) []layer1.Notice {
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		_ = w.contract.Post(ctx, w.signer(stranger), p, func(part int, _ layer1.Receipt) { // the notices show the outcome
			if sent = append(sent, part); part == stopAfter {
				cancel()
			}
		})
		head, err := w.client.Block(t.Context(), layer1.Latest)
		w.check(err)
		notices, err := w.contract.Notices(t.Context(), head)
		w.check(err)
		return notices
	}
	if notices := post(2); len(notices) != 0 {
		t.Fatalf("after two of three parts: %+v", notices)
	}
	notices := post(0)
	if len(notices) != 1 || !slices.Equal(sent, []int{1, 2, 3}) {
		t.Fatalf("%+v after the parts %d", notices, sent)
	}
	head, err := w.client.Block(t.Context(), layer1.Latest)
	w.check(err)
	var read []byte
	for part, failed := range w.contract.Parts(t.Context(), notices[0], head) {
		w.check(failed)
		read = append(read, part.Input...)
	}
	if !bytes.Equal(read, p.Data) {
		t.Errorf("%d other bytes were read", len(read))
	}
}

func TestNeedsInWords(t *testing.T) {
	const now = 1e12
	for says, needs := range map[string]replay.Needs{
		"the book that":                  {Book: true, NowMs: now},
		"an archive, because":            {OffChain: 1, NowMs: now},
		"only L1":                        {NowMs: now},
		"expires at 2001-09-27T06:41:04": {BlobsMs: now, NowMs: now},
		"a blob archive":                 {BlobsMs: now, NowMs: now + 19*24*3600_000},
	} {
		if !strings.Contains(needs.String(), says) || (needs.Left() > 0) != strings.HasPrefix(needs.String(), "only L1") {
			t.Errorf("%q with %v left; want %q", needs, needs.Left(), says)
		}
	}
}

// A saved state is used although the guardian has reverted its newest batch.
func TestSavedStateOutlastsARevert(t *testing.T) {
	t.Parallel()
	w := newWorld(t, da.ProviderCalldata, batch.PayloadTransitions)
	w.finalize(2)
	w.batches(1)
	w.anchor(3)
	dir := t.TempDir()
	f := w.follow(dir, "")
	f.reaches(3, 2)
	w.check(f.Save(t.Context()))
	w.revert(2)
	f = w.follow(dir, "")
	if f.reaches(2, 2); !strings.Contains(f.log.String(), `from="checkpoint `) {
		t.Errorf("the saved state is not used:\n%s", f.log)
	}
}

// A true checkpoint without the unclaimed withdrawals serves only a reader that has no other way.
func TestIncompletePublishedCheckpointIsTheLastResort(t *testing.T) {
	t.Parallel()
	w := newWorld(t, da.ProviderCalldata, batch.PayloadTransitions)
	hide := func(n uint64) {
		b, err := w.m.Sealed(n)
		w.check(err)
		view, err := w.m.View(n)
		w.check(err)
		defer view.Close()
		data, err := published.Pack(published.Head{Header: b.Header}, view)
		w.check(err)
		w.post(&layer1.Posting{Batch: n, Data: data})
	}
	begins := func(batches, from uint64) {
		t.Helper()
		w.emptyArchive()
		w.follow(t.TempDir(), "").reaches(batches, batches)
		c := w.config(filepath.Join(t.TempDir(), "data"))
		plan, err := recovery.PlanL1(t.Context(), c, recovery.Target{Kind: recovery.ToLatest}, "")
		w.check(err)
		if w.check(plan.Check(t.Context())); plan.Report.FromBatch != from {
			t.Errorf("a recovery begins at %s", plan.Report.From)
		}
	}
	w.finalize(2)
	hide(2)
	begins(2, 0)
	f := w.follow(t.TempDir(), "")
	if f.reaches(2, 2); !strings.Contains(f.log.String(), `from="the empty state"`) {
		t.Errorf("the follower did not execute the history:\n%s", f.log)
	}

	w.post(w.pack()) // a complete one, after which a payload is lost
	w.primary = da.ProviderArchive
	w.open()
	w.finalize(2)
	hide(4)
	begins(4, 4)
}

// A batch between two in call data is not overlooked.
func TestNeedsOfAMixedHistory(t *testing.T) {
	t.Parallel()
	w := newWorld(t, da.ProviderCalldata, batch.PayloadTransitions)
	reader := replay.NewPublished(w.contract, nil)
	for i, provider := range []da.ProviderID{da.ProviderCalldata, da.ProviderArchive, da.ProviderCalldata} {
		w.primary = provider
		w.open()
		w.finalize(1)
		_, err := w.chain.Mine(layer1.MaxReorg)
		w.check(err)
		needs, err := reader.Needs(t.Context())
		if w.check(err); needs.OffChain != []uint64{0, 2, 2}[i] || w.needs().OffChain != needs.OffChain {
			t.Errorf("after batch %d: %+v, and for a new reader %+v", i+1, needs, w.needs())
		}
	}
}

// Call data never expires, so it says nothing about the payloads after it.
func TestLostPayloadsOfAMixedHistoryAreMarked(t *testing.T) {
	t.Parallel()
	w := newWorld(t, da.ProviderCalldata, batch.PayloadTransitions)
	w.finalize(3)
	for _, w.primary = range []da.ProviderID{da.ProviderArchive, da.ProviderCalldata} {
		w.open()
		w.finalize(1)
	}
	w.post(w.pack())
	w.emptyArchive()
	_, _, err := w.run("latest", "", nil)
	w.check(err)
	if marks, failed := archive.PruneMarks(t.Context(), w.set.Archive()); len(marks) != 1 || marks[0].Number != 4 {
		t.Errorf("marks of the lost payloads: %v, %v", marks, failed)
	}
}
