package recovery_test

import (
	"context"
	"encoding/csv"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"math/big"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/parquet-go/parquet-go"

	"github.com/holdfast-rollup/holdfast/cluster/storage"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/sync/archive"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1/quirk"
	"github.com/holdfast-rollup/holdfast/sync/recovery"
	"github.com/holdfast-rollup/holdfast/sync/tables"
)

func at(ms int64) recovery.Bound { return recovery.Bound{TimeMs: ms} }

func after(n uint64) recovery.Bound {
	return recovery.Bound{Target: recovery.Target{Kind: recovery.ToBatch, Number: n}}
}

var latest = recovery.Bound{Target: recovery.Target{Kind: recovery.ToLatest}}

func spanOf(from, to recovery.Bound, dir string) recovery.Span {
	formats := []tables.Format{tables.CSV, tables.Parquet}
	return recovery.Span{From: from, To: to, Export: tables.Export{Directory: dir, Formats: formats}}
}

var eventTables = []string{"orders", "fills", "postings", "withdrawals", "rejections", "batches", "l1_transactions"}

// tradingWorld has batches that each hold several times, with orders that cannot rest, and rejections.
func tradingWorld(t *testing.T, minVersion uint32, batches int) *world {
	t.Helper()
	w := beginWorld(t, da.ProviderCalldata, batch.PayloadTransitions, minVersion)
	w.submit(setup()...)
	w.tradeBatches(batches)
	return w
}

func (w *world) tradeBatches(n int) {
	for range n {
		for range 3 {
			w.submit(command.Transition{Kind: command.Cancel, Account: 1, ClientID: w.sequence + 1})
			w.trade(6)
			w.submit(command.Transition{
				Kind: command.Place, Market: 1, Account: 2, TIF: command.IOC, Price: 2000, Size: 10, ClientID: w.sequence + 1,
			})
		}
		w.batch(0)
	}
}

func (w *world) tryExport(c recovery.Config, span recovery.Span) (*recovery.SpanReport, error) {
	plan, err := recovery.PlanSpan(w.t.Context(), c, span)
	if err != nil {
		return nil, err
	}
	return plan.Run(w.t.Context())
}

// export returns the directory of a new export.
func (w *world) export(from, to recovery.Bound) (string, *recovery.SpanReport) {
	w.t.Helper()
	dir := filepath.Join(w.t.TempDir(), "export")
	r, err := w.tryExport(w.config(""), spanOf(from, to, dir))
	w.check(err)
	return dir, r
}

type row = map[string]string

// rows reads a table's CSV file, and checks that its Parquet files have as many rows.
func (w *world) rows(dir, table string) (rows []row) {
	w.t.Helper()
	text, err := os.ReadFile(filepath.Join(dir, table+".csv"))
	w.check(err)
	records, err := csv.NewReader(strings.NewReader(string(text))).ReadAll()
	w.check(err)
	for _, record := range records[1:] {
		r := row{}
		for i, name := range records[0] {
			r[name] = record[i]
		}
		rows = append(rows, r)
	}
	parts, _ := filepath.Glob(filepath.Join(dir, table, "*"))
	if parts == nil {
		parts = []string{filepath.Join(dir, table+".parquet")}
	}
	count := 0
	for _, part := range parts {
		raw, failed := os.ReadFile(part)
		w.check(failed)
		file, failed := parquet.OpenFile(strings.NewReader(string(raw)), int64(len(raw)))
		w.check(failed)
		count += int(file.NumRows())
	}
	if count != len(rows) {
		w.t.Errorf("%s has %d rows in CSV, and %d in %v", table, len(rows), count, parts)
	}
	return rows
}

func (w *world) sameRows(what string, got, want []row) {
	w.t.Helper()
	if diff := cmp.Diff(want, got); diff != "" {
		w.t.Fatalf("%s:\n%s", what, diff)
	}
}

// checkPostings adds an export's postings to its opening balances.
func (w *world) checkPostings(dir string) {
	w.t.Helper()
	sums := map[string]*big.Rat{}
	for _, x := range []struct {
		table, column string
		sign          int64
	}{{"opening_balances", "total", 1}, {"postings", "amount", 1}, {"closing_balances", "total", -1}} {
		for _, r := range w.rows(dir, x.table) {
			key := r["account"] + "/" + r["asset"]
			v, _ := new(big.Rat).SetString(r[x.column])
			if v.Mul(v, big.NewRat(x.sign, 1)); sums[key] != nil {
				v.Add(v, sums[key])
			}
			sums[key] = v
		}
	}
	if maps.DeleteFunc(sums, func(_ string, v *big.Rat) bool { return v.Sign() == 0 }); len(sums) > 0 {
		w.t.Errorf("the postings leave these balances unexplained: %v", sums)
	}
}

// Wherever bounds divide a history, the periods together have the rows of the whole, and each begins with the state
// at which the one before has ended.
func TestAdjoiningPeriodsMakeTheWhole(t *testing.T) {
	t.Parallel()
	for _, minVersion := range []uint32{fsm.Annexes - 1, fsm.Annexes} {
		w := tradingWorld(t, minVersion, 3)
		first := w.ms - 2900
		if minVersion < fsm.Annexes { // a period that ends before the first seal is empty, and refused
			first = w.sealed(1).Header.SealTimeMs + 100
		}
		w.checkpoint()
		w.anchor(2)
		firstBlock := w.chain.Head().Number
		w.tradeBatches(2)
		w.anchor(5)
		w.verify(1, 5)
		w.awaitFinalized(5)
		whole, report := w.export(after(0), latest)
		if known := minVersion == fsm.Annexes; known != (report.Rejections > 14) || known != (report.WithoutAnnex == 0) {
			t.Fatalf("at version %d: %+v", minVersion, report.SpanCounts)
		}
		random := rand.New(rand.NewPCG(1, 2))
		divisions := [][]recovery.Bound{{after(1), {Target: recovery.Target{Kind: recovery.ToBlock, Number: firstBlock}}, after(4)}}
		for range 3 { // most times are those of entries, and some periods lie within a batch
			begin := first + 100*random.Int64N(25)
			divisions = append(divisions, []recovery.Bound{at(begin), at(begin + 50*random.Int64N(8)), at(begin + 1500)})
		}
		for _, bounds := range divisions {
			bounds = slices.Concat([]recovery.Bound{after(0)}, bounds, []recovery.Bound{latest})
			joined, previous := map[string][]row{}, ""
			for i := range len(bounds) - 1 {
				dir, r := w.export(bounds[i], bounds[i+1])
				if w.checkPostings(dir); !r.Complete {
					t.Errorf("%v is not complete: %s", bounds[i:i+2], r.Why)
				}
				for _, table := range eventTables {
					rows := w.rows(dir, table)
					joined[table] = append(joined[table], rows...)
					for _, x := range rows {
						when, _ := time.Parse(time.RFC3339, x["time"])
						if ms := when.UnixMilli(); table != "l1_transactions" && !when.IsZero() &&
							(ms < bounds[i].TimeMs || ms >= bounds[i+1].TimeMs && bounds[i+1].TimeMs > 0) {
							t.Fatalf("%v has the row %v", bounds[i:i+2], x)
						}
					}
				}
				for _, table := range []string{"_balances", "_orders"} {
					if previous != "" {
						w.sameRows(fmt.Sprint(bounds[i], table), w.rows(dir, "opening"+table), w.rows(previous, "closing"+table))
					}
				}
				previous = dir
			}
			for _, table := range eventTables {
				w.sameRows(fmt.Sprint(bounds, table), joined[table], w.rows(whole, table))
			}
		}
		transactions, fills := w.rows(whole, "l1_transactions"), w.rows(whole, "fills")
		if len(transactions) != 3 || transactions[0]["fee"] == "" || transactions[1]["kind"] != "verify" {
			t.Errorf("two commits and a verification are listed as %v", transactions)
		}
		named := slices.ContainsFunc(fills, func(r row) bool { return r["taker_client_id"] != "" && r["time"] != "" })
		if named != (minVersion == fsm.Annexes) {
			t.Errorf("at version %d the fills are %v", minVersion, fills)
		}
	}
}

// Only the span's payloads are read, and those between it and the nearest checkpoint.
func TestASpanReadsNoOtherPayload(t *testing.T) {
	t.Parallel()
	w := beginWorld(t, da.ProviderArchive, batch.PayloadTransitions, fsm.Annexes)
	w.submit(setup()...)
	w.tradeBatches(4)
	checkpoint := w.checkpoint()
	w.tradeBatches(6)
	w.anchor(10)
	var want int64
	var headers [11]batch.Header
	for n := uint64(1); n <= 10; n++ {
		b, err := w.m.Sealed(n)
		w.check(err)
		path := batchFile(w.archive, b.Hash)
		raw, err := os.ReadFile(path)
		if headers[n] = b.Header; n >= 5 && n <= 8 {
			want += int64(len(raw))
		} else { // the header stays, to find times by
			w.check(errors.Join(err, os.WriteFile(path, raw[:da.ObjectHead], 0o600)))
		}
	}
	span := spanOf(at(headers[5].SealTimeMs+1), at(headers[8].SealTimeMs+1), t.TempDir())
	plan, err := recovery.PlanSpan(t.Context(), w.config(""), span)
	w.check(err)
	w.check(plan.Check(t.Context()))
	if r := plan.DryRun(); r.First != 6 || r.Last != 8 || r.From != "checkpoint "+checkpoint.Name() || r.Batches != 4 {
		t.Fatalf("plan %+v", r)
	}
	r, err := w.tryExport(w.config(""), span)
	w.check(err)
	if got := r.Bytes - checkpoint.Bytes; got != want || r.Receipts != headers[8].LastSequence-headers[5].LastSequence {
		t.Errorf("%d bytes were read for %d transitions; the span and the way to it have %d", got, r.Receipts, want)
	}
}

// An export that is interrupted at any batch, and one that is repeated as L1 grows, end with the rows of a single run.
// The parts of final batches are not written again.
func TestAnExportContinues(t *testing.T) {
	t.Parallel()
	w := tradingWorld(t, fsm.Annexes, 6)
	w.anchor(6)
	w.verify(1, 4)
	w.awaitFinalized(4)
	from := at(w.ms - 5500) // within batch 1
	span, c := spanOf(from, latest, filepath.Join(t.TempDir(), "export")), w.config("")
	c.SaveEvery = 1
	for interrupted := 0; ; interrupted++ {
		ctx, cancel := context.WithCancel(t.Context())
		c.Progress = func(p recovery.Progress) {
			if p.Stage == recovery.StageTables && p.Done == 2 && interrupted < 3 {
				cancel()
			}
		}
		plan, err := recovery.PlanSpan(ctx, c, span)
		w.check(err)
		r, err := plan.Run(ctx)
		if cancel(); err == nil && interrupted > 1 && r.Complete && !r.Final && r.Written.Batch == 4 {
			break
		}
		text, _ := os.ReadFile(filepath.Join(span.Export.Directory, "recovery.json"))
		if !errors.Is(err, context.Canceled) || !strings.Contains(string(text), `"complete": false`) {
			t.Fatalf("run %d: %v\n%s", interrupted, err, text)
		}
	}
	part := filepath.Join(span.Export.Directory, "fills", "000000000001.parquet")
	before, err := os.Stat(part)
	w.check(err)
	w.tradeBatches(2)
	w.anchor(8)
	w.verify(5, 8)
	w.awaitFinalized(8)
	r, err := w.tryExport(w.config(""), span)
	w.check(err)
	whole, want := w.export(from, latest)
	if now, _ := os.Stat(part); !os.SameFile(before, now) || r.SpanCounts != want.SpanCounts || r.First != 1 {
		t.Errorf("the last run: %+v, want %+v", r, want.SpanCounts)
	}
	for _, table := range append(eventTables, "opening_balances", "opening_orders", "closing_balances", "closing_orders") {
		w.sameRows(table, w.rows(span.Export.Directory, table), w.rows(whole, table))
	}

	for name, edit := range map[string]func(*recovery.Span){
		"another beginning": func(s *recovery.Span) { s.From = after(1) },
		"an earlier end":    func(s *recovery.Span) { s.To = after(3) },
		"other accounts":    func(s *recovery.Span) { s.Export.Accounts = []uint64{1} },
		"other formats":     func(s *recovery.Span) { s.Export.Formats = s.Export.Formats[:1] },
	} {
		other := span
		edit(&other)
		if _, err = w.tryExport(w.config(""), other); !errors.Is(err, recovery.ErrSpan) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestAStatementShowsNobodyElse(t *testing.T) {
	t.Parallel()
	w := tradingWorld(t, fsm.Annexes, 3)
	w.anchor(3)
	whole, _ := w.export(after(1), latest)
	span := spanOf(after(1), latest, t.TempDir())
	span.Export.Accounts = []uint64{2}
	r, err := w.tryExport(w.config(""), span)
	if w.check(err); r.Receipts+r.Rejections > 0 {
		t.Errorf("the report counts the events of others: %+v", r.SpanCounts)
	}
	w.checkPostings(span.Export.Directory)
	for _, table := range []string{"orders", "postings", "withdrawals", "rejections", "accounts", "opening_orders", "closing_balances"} {
		own := slices.DeleteFunc(w.rows(whole, table), func(r row) bool { return r["account"] != "2" })
		w.sameRows(table, append([]row{}, w.rows(span.Export.Directory, table)...), append([]row{}, own...))
	}
	fills := slices.DeleteFunc(w.rows(whole, "fills"), func(r row) bool {
		for _, side := range []string{"maker_", "taker_"} {
			if r[side+"account"] != "2" {
				r[side+"account"], r[side+"order_id"], r[side+"client_id"], r[side+"fee"] = "", "", "", ""
			}
		}
		return r["maker_account"]+r["taker_account"] == ""
	})
	w.sameRows("fills", w.rows(span.Export.Directory, "fills"), fills)
	if _, err = os.Stat(filepath.Join(span.Export.Directory, "liabilities.csv")); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("the exchange's liabilities: %v", err)
	}
}

func TestAnExportSaysWhatItLacks(t *testing.T) {
	t.Parallel()
	w := tradingWorld(t, fsm.Annexes, 2)
	w.anchor(2)
	try := func(from, to recovery.Bound) (*recovery.SpanReport, error) {
		return w.tryExport(w.config(""), spanOf(from, to, t.TempDir()))
	}
	if r, err := try(after(0), at(w.ms+1)); err != nil || r.Complete || r.Final {
		t.Errorf("beyond the last seal: %+v, %v", r, err)
	}
	w.trade(5)
	status, g := w.m.Status(), w.genesis()
	mark := archive.Mark{Lineage: firstLineage, Term: 1, Sequence: status.Heads.Applied, TimeMs: w.ms}
	w.check(archive.WriteMark(t.Context(), w.set.Archive(), w.signer(submitter), archive.Authority{ChainID: g.ChainID, Contract: g.Contract}, mark))
	if r, err := try(after(0), at(w.ms+1)); !errors.Is(err, recovery.ErrIncomplete) || r.Complete || r.Receipts == 0 {
		t.Errorf("with transitions that L1 lacks: %+v, %v", r, err)
	}
	for want, bounds := range map[error][2]recovery.Bound{
		recovery.ErrEmptySpan: {at(1), at(2)}, recovery.ErrNotOnL1: {after(0), after(3)}, recovery.ErrSpan: {after(2), after(1)},
	} {
		if _, err := try(bounds[0], bounds[1]); !errors.Is(err, want) {
			t.Errorf("%v: %v, want %v", bounds, err, want)
		}
	}
	if _, err := w.tryExport(w.config(""), spanOf(after(0), latest, w.archive)); !errors.Is(err, storage.ErrNotEmpty) {
		t.Errorf("into a directory of other files: %v", err)
	}

	b, err := w.m.Sealed(2)
	w.check(err)
	annex := filepath.Join(w.archive, archive.AnnexName(&b.Header))
	damage(t, annex)
	if _, err = try(after(0), latest); !errors.Is(err, archive.ErrDamaged) {
		t.Errorf("with a damaged annex: %v", err)
	}
	w.check(os.Remove(annex))
	if r, failed := try(after(0), latest); failed != nil || r.WithoutAnnex != 1 {
		t.Errorf("without it: %+v, %v", r, failed)
	}
	if r, failed := try(at(b.Header.SealTimeMs), latest); failed != nil || !slices.Equal(r.Undivided, []uint64{2}) {
		t.Errorf("from a time within its batch: %+v, %v", r, failed)
	}

	diffs := newWorld(t, da.ProviderArchive, batch.PayloadDiff)
	diffs.batches(2)
	diffs.anchor(2)
	span := spanOf(after(1), latest, t.TempDir())
	if _, err = diffs.tryExport(diffs.config(""), span); !errors.Is(err, recovery.ErrIncomplete) ||
		len(diffs.rows(span.Export.Directory, "closing_balances")) == 0 {
		t.Errorf("of net differences: %v", err)
	}
}

// A backup has the annexes and the L1 transactions, so an export is the same after the archive and L1's receipts are
// lost. Without the backup the fees are absent.
func TestTheHistorySurvivesInABackup(t *testing.T) {
	t.Parallel()
	w := tradingWorld(t, fsm.Annexes, 3)
	w.anchor(3)
	w.verify(1, 3)
	w.awaitFinalized(3)
	all, err := w.contract.AnchoringsOf(t.Context(), 1, 3)
	w.check(errors.Join(err, w.contract.Price(t.Context(), all)))
	for _, a := range all {
		w.check(archive.KeepAnchorings(t.Context(), w.set.Archive(), a))
	}
	want, _ := w.export(after(0), latest)
	backup, err := da.OpenArchive(t.Context(), "file://"+t.TempDir(), da.ArchiveOptions{})
	w.check(err)
	defer func() { w.check(backup.Close()) }()
	_, _, err = archive.CopyObjects(t.Context(), w.set.Archive(), backup, false)
	w.check(err)

	w.loseArchive()
	w.through(quirk.Instead(func(q quirk.Request) *quirk.Answer {
		if q.Method != "eth_getTransactionReceipt" {
			return nil
		}
		return quirk.Result("null")
	}))
	bare, r := w.export(after(0), latest)
	if rows := w.rows(bare, "l1_transactions"); r.WithoutAnnex != 3 || len(rows) != 2 || rows[0]["fee"] != "" {
		t.Errorf("from L1 alone: %+v, %v", r.SpanCounts, rows)
	}
	_, _, err = archive.CopyObjects(t.Context(), backup, w.set.Archive(), false)
	w.check(err)
	got, _ := w.export(after(0), latest)
	for _, table := range eventTables {
		w.sameRows(table, w.rows(got, table), w.rows(want, table))
	}
}

// Batches that L1 lacks get other headers in a recovery, and the archive may never have got the last one.
func TestAnnexesSurviveARecovery(t *testing.T) {
	t.Parallel()
	w := tradingWorld(t, fsm.Annexes, 2)
	w.anchor(1)
	w.tradeBatches(1)
	w.checkpoint()
	last := w.sealed(3)
	w.check(os.Remove(filepath.Join(w.archive, archive.AnnexName(&last.Header))))
	w.check(os.Remove(batchFile(w.archive, last.Hash)))
	dir := filepath.Join(t.TempDir(), "data")
	plan, err := recovery.NewPlan(t.Context(), w.config(dir), recovery.Request{})
	w.check(err)
	defer plan.Close()
	_, err = plan.Run(t.Context())
	w.check(err)
	recovered := w.recovered(dir)
	for n := uint64(2); n <= 3; n++ {
		b, failed := recovered.Sealed(n)
		w.check(failed)
		got, failed := archive.ReadAnnex(t.Context(), w.set.Archive(), &b.Header)
		if old := w.sealed(n); failed != nil || b.Hash == old.Hash || !slices.Equal(got, old.Annex) {
			t.Errorf("batch %d has the annex %x, want %x: %v", n, got, old.Annex, failed)
		}
	}
}

func (w *world) sealed(n uint64) *fsm.SealedBatch {
	w.t.Helper()
	b, err := w.m.Sealed(n)
	w.check(err)
	return b
}
