package recovery_test

import (
	"bytes"
	"encoding/hex"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/book"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/sync/archive"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/recovery"
	"github.com/holdfast-rollup/holdfast/sync/replay"
)

// aBook returns a book with the records of setup and so many bids.
func aBook(t *testing.T, bids int) []byte {
	t.Helper()
	var out bytes.Buffer
	w := book.NewWriter(&out)
	write := func(r book.Record) {
		if err := w.Write(r); err != nil {
			t.Fatal(err)
		}
	}
	supplies := map[uint32]uint64{1: 4_000_000, 2: 4_000_000_000}
	ts := setup()
	for _, tr := range ts[:len(ts)-1] {
		write(book.Record{Transition: tr, Supply: supplies[tr.Asset]})
	}
	for i := range bids {
		write(book.Record{Transition: command.Transition{
			Kind: command.ImportOrder, Market: 1, Account: uint64(i)%4 + 1, Side: command.Bid, Price: uint64(500 + 10*(i%30)), Size: 10,
		}})
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

// newBookWorld is a world whose history began with a book, which the contract was created with.
func newBookWorld(t *testing.T, primary da.ProviderID, kind batch.PayloadKind) (*world, fsm.Imported) {
	t.Helper()
	return newWorldOf(t, aBook(t, 100), primary, kind)
}

func newWorldOf(t *testing.T, text []byte, primary da.ProviderID, kind batch.PayloadKind) (*world, fsm.Imported) {
	t.Helper()
	p, what, err := fsm.ImportBook(fsm.Config{}, bytes.NewReader(text))
	if err != nil {
		t.Fatal(err)
	}
	w := newContract(t, primary, what.Root)
	genesis := w.genesis()
	genesis.Lineage, genesis.PayloadKind, genesis.TimeMs = firstLineage, uint8(kind), w.now()
	var snapshot bytes.Buffer
	w.check(p.WriteGenesis(&snapshot, genesis))
	w.check(w.m.Restore(io.NopCloser(bytes.NewReader(snapshot.Bytes()))))
	w.index = 1
	w.openSession()
	_, _, err = archive.NewCheckpoints(w.set.Archive()).Create(t.Context(), archive.Source{Snapshot: &snapshot, Term: 1, Node: "init", NowMs: w.ms})
	w.check(err)
	return w, what
}

// A history begins with an imported order book, whose root the contract holds. Every recovery from batch 0 begins with the book
// in the archive: from L1 before and after the first anchor, from the archive alone, and for a span of time.
func TestRecoverWhatBeganWithABook(t *testing.T) {
	t.Parallel()
	for _, kind := range []batch.PayloadKind{batch.PayloadTransitions, batch.PayloadDiff} {
		t.Run(kind.String(), func(t *testing.T) {
			w, what := newBookWorld(t, da.ProviderArchive, kind)
			seen, err := w.contract.Inspect(t.Context(), 0, layer1.Latest)
			w.check(err)
			if seen.State.LastRoot != what.Root {
				t.Fatalf("the contract holds root %x, the book has %x", seen.State.LastRoot, what.Root)
			}
			r, dir, err := w.run("latest", "", func(c *recovery.Config) { c.TakeOver = nil })
			w.check(err)
			if r.Batch != 0 || r.Root != hex.EncodeToString(what.Root[:]) || r.Sequence != what.Records+1 || !strings.HasPrefix(r.From, "checkpoint ") {
				t.Errorf("before the first batch: %+v", r)
			}
			if p := w.recovered(dir).Position(); p.Batch != 0 || p.Root != what.Root {
				t.Errorf("before the first batch: %+v", p)
			}
			for range 3 {
				w.batch(30)
			}
			w.anchor(3)
			w.verify(1, 1)
			want := w.m.Position()
			r, dir, err = w.run("latest", "genesis", nil)
			w.check(err)
			if p := w.recovered(dir).Position(); p.Root != want.Root || p.Batch != 3 || r.FromBatch != 0 || r.Batches != 3 {
				t.Errorf("to the newest batch: %+v, %+v", p, r)
			}
			plan, err := recovery.PlanL1(t.Context(), w.config(t.TempDir()), recovery.Target{Kind: recovery.ToRoot, Root: what.Root}, "genesis")
			w.check(err)
			if plan.Report.Batch != 0 || plan.Report.L1Last != 3 {
				t.Errorf("to the book's root: %+v", plan.Report)
			}
			w.checkAnchoringGoesOn(w.recovered(dir))
			w.spanOfAll(kind)
		})
	}
}

// A cluster that is lost before its first batch comes back as the book, takes the contract over and goes on from it, under
// the kind of payload that the book's genesis has.
func TestRecoverBeforeTheFirstBatch(t *testing.T) {
	t.Parallel()
	for _, kind := range []batch.PayloadKind{batch.PayloadTransitions, batch.PayloadDiff} {
		t.Run(kind.String(), func(t *testing.T) {
			w, what := newBookWorld(t, da.ProviderArchive, kind)
			_, dir, err := w.run("latest", "", nil)
			w.check(err)
			seen, err := w.contract.Inspect(t.Context(), 0, layer1.Latest)
			w.check(err)
			m := w.recovered(dir)
			if s := m.Status(); s.Batch != 0 || s.Root != what.Root || seen.State.Lineage != s.Lineage || s.Genesis.PayloadKind != uint8(kind) || s.Genesis.ProgramVersion != 1 {
				t.Errorf("recovered %+v, L1 is of lineage %x", s, seen.State.Lineage)
			}
			w.checkAnchoringGoesOn(m)
		})
	}
}

// spanOfAll recovers every batch as a span of time, whose first state is the book.
func (w *world) spanOfAll(kind batch.PayloadKind) {
	w.t.Helper()
	out := filepath.Join(w.t.TempDir(), "range")
	span, err := recovery.PlanSpan(w.t.Context(), w.config(""), spanOf(at(1), at(time.Now().UnixMilli()+1_000_000), out))
	w.check(err)
	r, err := span.Run(w.t.Context())
	if kind != batch.PayloadDiff || !errors.Is(err, recovery.ErrIncomplete) { // net differences give only the states
		w.check(err)
	}
	if r.First != 1 || r.FromBatch != 0 {
		w.t.Errorf("span %+v", r)
	}
	if _, err = os.Stat(filepath.Join(out, "opening_balances.csv")); err != nil {
		w.t.Errorf("the book as the span's first state: %v", err)
	}
	plan, err := recovery.PlanDA(w.t.Context(), w.config(filepath.Join(w.t.TempDir(), "da")), w.m.Position().Root)
	w.check(err)
	alone, err := plan.Run(w.t.Context())
	w.check(err)
	if alone.Batch != r.Last || alone.FromBatch != 0 {
		w.t.Errorf("from the archive alone: %+v", alone)
	}
}

// Retention never removes the book. If it is lost, a recovery from batch 0 fails with an error that says what to do. Another
// book is not used in its place.
func TestTheBookIsNeeded(t *testing.T) {
	t.Parallel()
	w, what := newBookWorld(t, da.ProviderArchive, batch.PayloadTransitions)
	w.batch(20)
	w.anchor(1)
	c := archive.NewCheckpoints(w.set.Archive())
	w.checkpoint()
	w.batch(20)
	w.checkpoint()
	if _, err := c.Prune(t.Context(), archive.Retention{Keep: 1}, time.Now().Add(time.Hour), false); err != nil {
		t.Fatal(err)
	}
	list, err := c.List(t.Context())
	w.check(err)
	if len(list) != 2 || list[1].Manifest.Batch != 0 || list[1].Manifest.Root != archive.Digest(what.Root) {
		t.Fatalf("after pruning: %+v", list)
	}
	if _, err = c.Verify(t.Context(), list[1].Manifest, fsm.Config{}); err != nil {
		t.Errorf("the book after pruning: %v", err)
	}
	w.check(w.set.Archive().Remove(t.Context(), "checkpoints/"+list[1].Name+".json"))
	other, _, err := fsm.ImportBook(fsm.Config{}, bytes.NewReader(aBook(t, 99)))
	w.check(err)
	var snapshot bytes.Buffer
	genesis := w.genesis()
	genesis.Lineage, genesis.PayloadKind = [16]byte{5}, 1
	w.check(other.WriteGenesis(&snapshot, genesis))
	_, _, err = c.Create(t.Context(), archive.Source{Snapshot: &snapshot, Term: 1, Node: "init", NowMs: w.ms})
	w.check(err)
	_, _, err = w.run("latest", "genesis", nil)
	if !errors.Is(err, replay.ErrNoBook) || !strings.Contains(err.Error(), "holdfast market book archive") {
		t.Errorf("without the book: %v", err)
	}
}

// A history that began with the empty book has no imports. A recovery and a watcher need only L1 for it.
func TestTheEmptyBookNeedsNoCheckpoint(t *testing.T) {
	t.Parallel()
	w, _ := newWorldOf(t, []byte("holdfast book 1\nend,0\n"), da.ProviderCalldata, batch.PayloadTransitions)
	w.submit(setup()[:3]...) // the assets and the market
	sealed := w.batch(0)
	w.anchor(1)
	list, err := archive.NewCheckpoints(w.set.Archive()).List(t.Context())
	w.check(err)
	w.check(w.set.Archive().Remove(t.Context(), "checkpoints/"+list[0].Name+".json"))
	probed, err := recovery.Probe{
		Set: w.set, Last: 1, Genesis: sealed.Header.PreRoot,
		After: func(uint64) ([]replay.Wanted, error) { return []replay.Wanted{{Number: 1}}, nil },
	}.Check(t.Context(), nil)
	if err != nil || probed.Name != "genesis" || len(probed.Needed) != 1 {
		t.Errorf("a probe starts at %+v, %v", probed, err)
	}
	r, _, err := w.run("latest", "", func(c *recovery.Config) { c.TakeOver = nil })
	w.check(err)
	if r.From != "genesis" || r.Root != hex.EncodeToString(sealed.Header.PostRoot[:]) {
		t.Errorf("recovered: %+v", r)
	}
	f := w.follow(t.TempDir(), "")
	if f.reaches(1, 0); f.Machine().Position().Root != sealed.Header.PostRoot {
		t.Errorf("the watcher has root %x, want %x", f.Machine().Position().Root, sealed.Header.PostRoot)
	}
}
