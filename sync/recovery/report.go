package recovery

import (
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster/durable"
	"github.com/holdfast-rollup/holdfast/fsm/textfile"
)

// A report states what a recovery did, from which sources, and what is lost. A dry run gives the same report of the plan.

// Stage is a part of a recovery.
type Stage string

// Stages, in their order.
const (
	StageLeader     Stage = "leader"     // looking for one that still writes to the archive
	StageAnchors    Stage = "anchors"    // reading L1's events
	StageCheckpoint Stage = "checkpoint" // loading the state that the replay begins at
	StagePayloads   Stage = "payloads"   // a check reads them, in place of the later stages; a restore copies them
	StageReplay     Stage = "replay"
	StageTables     Stage = "tables"    // of an export, in place of the later stages
	StageTakeOver   Stage = "take_over" // and its finality
	StageWrite      Stage = "write"     // the new data directory
	StageDone       Stage = "done"
)

// Progress is how far a recovery is.
type Progress struct {
	Stage       Stage  `json:"stage"`
	Done        uint64 `json:"done"`  // batches of the replay, blocks of the take-over, else bytes
	Total       uint64 `json:"total"` // 0 if it is not known
	Bytes       int64  `json:"bytes"` // read so far
	Transitions uint64 `json:"transitions"`
}

// Refusal is a source that was not used, with the reason.
type Refusal struct {
	What string `json:"what"`
	Why  string `json:"why"`
}

// Gap is a run of batches whose payloads no source gives.
type Gap struct {
	First uint64 `json:"first_batch"`
	Last  uint64 `json:"last_batch"`
	Why   string `json:"why"` // of the first one

	err error
}

func (g Gap) String() string {
	if g.First == g.Last {
		return fmt.Sprintf("batch %d", g.First)
	}
	return fmt.Sprintf("batches %d to %d", g.First, g.Last)
}

// shownGaps is how many gaps a text names.
const shownGaps = 10

// Report of a plan or of a recovery.
type Report struct {
	Way       string `json:"way"` // "newest", "l1", "da", "checkpoint", "quorum", "restore" or "range"
	DryRun    bool   `json:"dry_run"`
	Target    string `json:"target"`
	Directory string `json:"directory,omitempty"`

	Batch        uint64 `json:"batch"`
	HeaderHash   string `json:"header_hash"`
	Root         string `json:"root"`
	Sequence     uint64 `json:"sequence,omitempty"` // newest transition of the recovered state
	Unsealed     uint64 `json:"unsealed,omitempty"` // how many of its transitions come after Batch
	L1Block      uint64 `json:"l1_block,omitempty"`
	L1Warning    string `json:"l1_warning,omitempty"` // if that block is old
	L1Last       uint64 `json:"l1_last_batch"`
	L1HeaderHash string `json:"l1_header_hash,omitempty"` // of L1's last batch
	Verified     uint64 `json:"l1_verified"`
	Finalized    uint64 `json:"l1_finalized"`

	From        string   `json:"from"` // "genesis", "state N" of an interrupted run, or a checkpoint's name
	FromBatch   uint64   `json:"from_batch"`
	Batches     uint64   `json:"batches"` // to replay
	Bytes       int64    `json:"bytes"`   // to read, or read so far
	Transitions uint64   `json:"transitions,omitempty"`
	Expected    string   `json:"expected_time,omitempty"`
	Took        string   `json:"took,omitempty"`
	Sources     []string `json:"sources"`

	OldLineage string    `json:"old_lineage,omitempty"`
	Lineage    string    `json:"lineage,omitempty"`
	TakeOver   string    `json:"take_over,omitempty"` // transaction hash
	Lost       Loss      `json:"lost"`
	Refused    []Refusal `json:"refused"`
	Missing    []Gap     `json:"missing,omitempty"` // found by a check; then the recovery cannot be done
	Next       []string  `json:"next"`              // what the operator does next

	Decisions *DecisionsReport `json:"decisions,omitempty"` // nil until a check or a run has read them

	Found    []Finding `json:"found,omitempty"`
	Warnings []string  `json:"warnings,omitempty"`
	Blocked  string    `json:"blocked,omitempty"` // why a guard refuses to run the plan
}

// The ways whose reports have lines of their own.
const (
	wayNewest = "newest"
	wayDA     = "da"
)

// Finding says what a source holds.
type Finding struct {
	Source string `json:"source"`
	Holds  string `json:"holds"`
}

func (r *Report) finish(began time.Time, next string) {
	r.Took, r.Next = time.Since(began).Round(time.Millisecond).String(), append(r.Next, next)
}

func (r *Report) refuse(what string, err error) {
	if x := (Refusal{What: what, Why: err.Error()}); !slices.Contains(r.Refused, x) {
		r.Refused = append(r.Refused, x)
	}
}

func (r *Report) warn(format string, args ...any) {
	r.Warnings = append(r.Warnings, fmt.Sprintf(format, args...))
}

// Text writes the report for people.
func (r *Report) Text(w io.Writer) error {
	var text strings.Builder
	line := func(format string, args ...any) {
		text.WriteString(textfile.Printable(fmt.Sprintf(format, args...)) + "\n")
	}
	verb := "recovered"
	if r.DryRun {
		verb = "would recover"
	}
	if len(r.Missing) > 0 {
		verb = "cannot recover"
	}
	line("%s %s: batch %d, root %s", verb, r.Target, r.Batch, r.Root)
	for _, f := range r.Found {
		line("  found         %s: %s", f.Source, f.Holds)
	}
	if r.DryRun { // a plan counts the checkpoint too
		line("  from          %s, then %d batches: %d bytes in all", r.From, r.Batches, r.Bytes)
	} else {
		line("  from          %s, then %d batches of %d bytes", r.From, r.Batches, r.Bytes)
	}
	if r.L1Warning != "" {
		line("  warning       %s", r.L1Warning)
	}
	if r.L1Block > 0 {
		line("  L1            block %d, batches %d, verified %d, finalized %d", r.L1Block, r.L1Last, r.Verified, r.Finalized)
	}
	if r.Expected != "" {
		line("  expected time %s", r.Expected)
	}
	if r.Took != "" {
		line("  took          %s for %d transitions", r.Took, r.Transitions)
	}
	if r.Directory != "" {
		line("  directory     %s", r.Directory)
	}
	if r.Lineage != "" {
		line("  lineage       %s, after %s", r.Lineage, r.OldLineage)
	}
	if r.TakeOver != "" {
		line("  take-over     %s", r.TakeOver)
	}
	r.outcomeText(line)
	_, err := io.WriteString(w, text.String())
	return err
}

// outcomeText writes what comes back, what is lost, and what the operator must know and do.
func (r *Report) outcomeText(line func(format string, args ...any)) {
	if r.Way == wayNewest && r.Sequence > 0 {
		line("  comes back    all transitions up to %d", r.Sequence)
	}
	line("  lost          %s", r.Lost.Text)
	for _, x := range r.Refused {
		line("  not used      %s: %s", x.What, x.Why)
	}
	for _, g := range r.Missing[:min(len(r.Missing), shownGaps)] {
		line("  missing       %s: %s", g, g.Why)
	}
	if more := len(r.Missing) - shownGaps; more > 0 {
		line("  missing       %d more runs of batches, which -o json lists", more)
	}
	if r.Decisions != nil {
		r.Decisions.text(line, r.Way == wayNewest)
	}
	for _, w := range r.Warnings {
		line("  WARNING       %s", w)
	}
	if r.Blocked != "" {
		line("  refused       a run changes nothing, because %s", r.Blocked)
	}
	for _, n := range r.Next {
		line("  next          %s", n)
	}
}

// reportFile is the name of a report's files, without their extensions.
const reportFile = "recovery"

// saveReport writes a report into the recovered directory, as JSON and as text.
func saveReport(dir string, report any, text func(io.Writer) error) error {
	raw, err := json.MarshalIndent(report, "", "  ")
	if err == nil {
		err = durable.WriteFile(filepath.Join(dir, reportFile+".json"), append(raw, '\n'), 0o600)
	}
	if err == nil {
		err = durable.Write(filepath.Join(dir, reportFile+".txt"), 0o600, text)
	}
	if err != nil {
		return fmt.Errorf("recovery: write the report: %w", err)
	}
	return nil
}

// Costs for the expected time, on two cores (BenchmarkAge).
const (
	bytesPerSecond  = 20 << 20 // read from a store that was not measured
	transitionBytes = 5        // of an envelope for one transition
	perTransition   = 2 * time.Microsecond
	perStateByte    = 40 * time.Nanosecond // to load a state, and to write it
)

// expected estimates a recovery without its take-over. Reading the payloads overlaps with executing them.
func expected(stateBytes int64, transitions uint64, reading time.Duration) time.Duration {
	work := time.Duration(stateBytes)*perStateByte + max(reading, time.Duration(transitions)*perTransition)
	return work.Round(time.Second) + time.Second
}

func timeText(ms int64) string { return time.UnixMilli(ms).UTC().Format(time.RFC3339) }

func hexOf(b []byte) string { return hex.EncodeToString(b) }

// belowL1 tells an operator what to do when the recovered batch n is below L1's last one.
func (r *Report) belowL1(n uint64) string {
	if n < r.Verified {
		return fmt.Sprintf("L1 has verified batch %d, so no cluster can continue from batch %d: recover to batch %d or later, or use the recovered state only for reading",
			r.Verified, n, r.Verified)
	}
	return fmt.Sprintf("have the guardian revert L1's batches from %d on: `holdfast contract revert --from %d`", n+1, n+1)
}
