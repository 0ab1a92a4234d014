package recovery

// The report in an export's directory is also the record from which a later run continues.

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-rollup/holdfast/cluster/durable"
	"github.com/holdfast-rollup/holdfast/cluster/storage"
	"github.com/holdfast-rollup/holdfast/sync/archive"
	"github.com/holdfast-rollup/holdfast/sync/tables"
)

// SpanReport describes an export, and the data that its last run has read.
type SpanReport struct {
	Report

	FromBound string          `json:"from_bound"`
	ToBound   string          `json:"to_bound"`
	FromMs    int64           `json:"from_ms"` // 0 unless the bound is a time
	ToMs      int64           `json:"to_ms"`
	Formats   []tables.Format `json:"formats"`
	Accounts  []string        `json:"only_accounts,omitempty"` // as text, which every reader of JSON keeps exact

	// First and Last are the batches of which the span has something. Last is below First if there are none.
	First uint64 `json:"first_batch"`
	Last  uint64 `json:"last_batch"`
	// Undivided are the batches that a time would divide if they had an annex.
	Undivided []uint64 `json:"undivided_batches,omitempty"`
	SpanCounts
	HeaderRead int64 `json:"header_bytes"` // read to find the batches

	Complete bool   `json:"complete"`             // no later batch can add to it
	Final    bool   `json:"final"`                // it is complete, and nothing in it can be reverted
	Why      string `json:"incomplete,omitempty"` // why it is not complete
	Lacks    string `json:"lacks,omitempty"`      // what it is known to lack

	Written Written `json:"written"`
}

// SpanCounts count what an export has.
type SpanCounts struct {
	Receipts   uint64 `json:"receipts"`
	Rejections uint64 `json:"rejections"`
	// Omitted are rejections that annexes only count.
	Omitted      uint64 `json:"omitted_rejections"`
	WithoutAnnex uint64 `json:"batches_without_annex"`
	// WithoutTransactions are the batches whose L1 transactions neither the archive nor the endpoints have.
	WithoutTransactions uint64 `json:"batches_without_l1_transactions"`
}

// Written is the part of an export that no later run changes: whole batches that are final.
type Written struct {
	From       point          `json:"from"`
	Batch      uint64         `json:"batch"` // its last one; without Ends, the one before the span
	HeaderHash archive.Digest `json:"header_hash"`
	Ends       tables.Ends    `json:"files"` // nil if nothing is written yet
	Diffs      bool           `json:"net_differences,omitzero"`
	SpanCounts
}

func newSpanReport(s Span) SpanReport {
	r := SpanReport{
		FromBound: s.From.String(), ToBound: s.To.String(), FromMs: s.From.TimeMs, ToMs: s.To.TimeMs,
		Formats: s.Export.Formats,
	}
	for _, account := range s.Export.Accounts {
		r.Accounts = append(r.Accounts, strconv.FormatUint(account, 10))
	}
	return r
}

// lacking returns the error of an export that is known to lack something.
func (r *SpanReport) lacking() error {
	if r.Lacks == "" {
		return nil
	}
	return fmt.Errorf("%w: %s", ErrIncomplete, r.Lacks)
}

// Text writes the report for people.
func (r *SpanReport) Text(w io.Writer) error {
	var text strings.Builder
	line := func(name, format string, args ...any) {
		fmt.Fprintf(&text, "  %-13s %s\n", name, fmt.Sprintf(format, args...))
	}
	line("period", "from %s to %s", r.FromBound, r.ToBound)
	if !r.DryRun && len(r.Accounts) == 0 {
		line("exported", "%d transitions and %d rejections", r.Receipts, r.Rejections)
	}
	if r.WithoutAnnex > 0 {
		line("unknown", "the exact times, rejections and some client ids of %d batches, which have no annex", r.WithoutAnnex)
	}
	for _, n := range r.Undivided {
		line("undivided", "batch %d lies across a bound, and has no annex: all of it counts as of the time of its seal", n)
	}
	if r.WithoutTransactions > 0 {
		line("unknown", "the L1 transactions and costs of %d batches, which the endpoints no longer have", r.WithoutTransactions)
	}
	if r.Omitted > 0 {
		line("unknown", "%d further rejections, which were only counted", r.Omitted)
	}
	switch {
	case r.Final:
		line("complete", "yes, and final")
	case r.Complete:
		line("complete", "yes, but not final: L1 may still revert a part, so run this again later")
	default:
		line("complete", "no: %s", cmp.Or(r.Lacks, r.Why))
	}
	if err := r.Report.Text(w); err != nil {
		return err
	}
	_, err := io.WriteString(w, text.String())
	return err
}

func (r *SpanReport) save(dir string) error { return saveReport(dir, r, r.Text) }

// readEarlier returns the report of an earlier run into the export's directory, or nil if that is new or empty.
func (s *SpanPlan) readEarlier() (*SpanReport, error) {
	dir, now := s.span.Export.Directory, &s.Report
	entries, err := os.ReadDir(dir)
	entries = slices.DeleteFunc(entries, func(e fs.DirEntry) bool { return strings.HasSuffix(e.Name(), durable.Suffix) })
	if dir == "" || errors.Is(err, fs.ErrNotExist) || err == nil && len(entries) == 0 {
		return nil, nil //nolint:nilnil // documented
	}
	if err != nil {
		return nil, fmt.Errorf("recovery: %w", err)
	}
	var then SpanReport
	raw, err := os.ReadFile(filepath.Join(dir, reportFile+".json"))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("recovery: %w", err)
	}
	if json.Unmarshal(raw, &then) != nil || then.FromBound == "" {
		return nil, fmt.Errorf("recovery: %w: %s holds no export to continue", storage.ErrNotEmpty, dir)
	}
	if then.FromBound != now.FromBound || !slices.Equal(then.Formats, now.Formats) || !slices.Equal(then.Accounts, now.Accounts) {
		return nil, fmt.Errorf("%w: %s holds an export from %s, as %v, of %s: repeat these, or name a new directory",
			ErrSpan, dir, then.FromBound, then.Formats, cmp.Or(strings.Join(then.Accounts, ", "), "all accounts"))
	}
	return &then, nil
}
