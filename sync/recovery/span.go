package recovery

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"sort"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster/durable"
	"github.com/holdfast-rollup/holdfast/cluster/storage"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/exactjson"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/sync/archive"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/replay"
)

// A span of time is read and proved without touching a cluster. Beside the span's batches, only those between the nearest
// checkpoint and the span are read, because they give the state at its beginning.

// ErrEmptySpan means that L1 holds no batch of the span.
var ErrEmptySpan = errors.New("recovery: no anchored batch lies in this span of time")

// SpanReport describes a span's content and the data that was read for it.
type SpanReport struct {
	Report

	FromMs     int64  `json:"from_ms"`
	ToMs       int64  `json:"to_ms"`
	First      uint64 `json:"first_batch"`
	Last       uint64 `json:"last_batch"`
	Receipts   uint64 `json:"receipts"`     // 0 if payloads are net differences, which hold no transitions
	HeaderRead int64  `json:"header_bytes"` // read to find the batches by their times
}

// SpanPlan is a span whose batches are known. Run reads them.
type SpanPlan struct {
	Report SpanReport
	// Describe, if set, returns a transition's line in history.jsonl, as a value for exactjson. It must not keep r.
	Describe func(h *batch.Header, t *command.Transition, r *state.Receipt) (any, error)

	plan   *Plan
	out    string
	blocks map[uint64]layer1.Block
}

// PlanSpan finds the batches whose transitions were accepted, or sealed, from one time of the log to another, both in
// milliseconds since the Unix epoch and inclusive. Files go into the directory out, which must be new or empty.
func PlanSpan(ctx context.Context, c Config, fromMs, toMs int64, out string) (*SpanPlan, error) {
	c.Directory = out
	p := newPlan(c, Request{Goal: AnchoredState})
	p.span, p.Report.Way = true, "range"
	s := &SpanPlan{plan: p, out: out, blocks: map[uint64]layer1.Block{}}
	if _, err := p.readAnchors(ctx); err != nil {
		return nil, err
	}
	if err := p.reach(ctx, 0); err != nil {
		return nil, err
	}
	last := len(p.history.Commits)
	var failed error
	header := func(i int) batch.Header { // of batch i+1
		h, err := p.reader().Header(ctx, p.history.Commits[i])
		s.Report.HeaderRead += batch.HeaderSize
		failed = errors.Join(failed, err)
		return h
	}
	first := sort.Search(last, func(i int) bool { return failed != nil || header(i).SealTimeMs >= fromMs })
	end := sort.Search(last, func(i int) bool { return failed != nil || header(i).FirstTimeMs > toMs })
	if failed != nil {
		return nil, failed
	}
	if first >= end {
		return nil, fmt.Errorf("%w: from %d to %d", ErrEmptySpan, fromMs, toMs)
	}
	p.want(uint64(end))
	p.Report.Target = fmt.Sprintf("batches %d to %d", first+1, end)
	p.Report.Lost = Loss{Basis: "evidence", Text: "nothing: L1 anchors the whole span"}
	s.Report = SpanReport{FromMs: fromMs, ToMs: toMs, First: uint64(first) + 1, Last: uint64(end), HeaderRead: s.Report.HeaderRead}
	return s, s.start(ctx)
}

// start finds the nearest checkpoint at or below the batch before the span.
func (s *SpanPlan) start(ctx context.Context) error {
	p := s.plan
	whole := p.chain.Wanted
	p.chain.Wanted = whole[:s.Report.First-1]
	err := p.chooseStarts(ctx, "")
	p.chain.Wanted = whole
	if err != nil {
		return err
	}
	p.measure(p.starts[0])
	s.Report.Report = p.Report
	return nil
}

// Check is [Plan.Check] for a span.
func (s *SpanPlan) Check(ctx context.Context) error {
	err := s.plan.Check(ctx)
	s.Report.Report = s.plan.Report
	return err
}

// DryRun returns the plan's report.
func (s *SpanPlan) DryRun() *SpanReport {
	r := s.Report
	r.DryRun = true
	return &r
}

// proof has the facts that bind a batch of the span to L1.
type proof struct {
	Batch       uint64         `json:"batch"`
	Header      string         `json:"header"` // 274 bytes in hexadecimal; the contract holds their SHA-256
	HeaderHash  archive.Digest `json:"header_hash"`
	PreRoot     archive.Digest `json:"pre_root"`
	PostRoot    archive.Digest `json:"post_root"`
	PayloadHash archive.Digest `json:"payload_hash"`
	Transaction archive.Digest `json:"transaction"` // commit on L1
	Block       uint64         `json:"block"`
	BlockHash   archive.Digest `json:"block_hash"`
	BlockTimeMs int64          `json:"block_time_ms"`
}

// Run reads and proves the span and writes
//
//	<n>.payload        each batch's payload
//	proofs.jsonl       for each batch the facts that bind it to L1
//	transitions.jsonl  every transition, with its receipt
//	history.jsonl      the same as Describe gives it
//	<n>.state          the states at both ends, as tree.Load reads them
//	recovery.json/.txt the report
func (s *SpanPlan) Run(ctx context.Context) (*SpanReport, error) {
	p := s.plan
	began := time.Now()
	out := s.out
	if entries, err := os.ReadDir(out); err == nil && len(entries) > 0 {
		return nil, fmt.Errorf("recovery: %w: %s", storage.ErrNotEmpty, out)
	}
	if err := os.Remove(out); err != nil && !errors.Is(err, fs.ErrNotExist) { // fails now, and not at the final rename
		return nil, fmt.Errorf("recovery: put a new directory in place of %s: %w", out, err)
	}
	s.out = p.work.path(spanDir) // files of an interrupted run are written anew
	defer func() { s.out = out }()
	unlock, busy := p.work.open()
	if busy != nil {
		return nil, busy
	}
	defer unlock()
	if err := errors.Join(os.RemoveAll(s.out), os.Mkdir(s.out, 0o750)); err != nil {
		return nil, fmt.Errorf("recovery: %w", err)
	}
	whole := p.chain.Wanted
	p.chain.Wanted = whole[:s.Report.First-1]
	p.Report.Bytes = 0
	before, err := p.rebuild(ctx)
	if err != nil {
		return nil, err
	}
	p.chain.Wanted = whole
	read := p.Report.Bytes
	if err = s.write(ctx, before); err != nil {
		return nil, err
	}
	p.Report.Bytes += read
	if _, err = p.chain.CheckEnd(before); err != nil {
		return nil, err
	}
	for _, st := range p.starts {
		if st.manifest != nil && st.name == p.Report.From {
			p.Report.Bytes += st.manifest.Bytes
		}
	}
	p.Report.Took = time.Since(began).Round(time.Millisecond).String()
	s.Report.Report = p.Report
	if err := saveReport(s.out, &s.Report, s.Report.Text); err != nil {
		return nil, err
	}
	if err := durable.Rename(s.out, out); err != nil {
		return nil, fmt.Errorf("recovery: %w", err)
	}
	return &s.Report, p.work.remove()
}

// spanDir is the directory in the work directory into which a span is written. It gets its own name when it is whole and proved.
const spanDir = "range"

// write executes the span's batches and writes their files.
func (s *SpanPlan) write(ctx context.Context, rebuilt *fsm.Replayer) (err error) {
	p := s.plan
	if err = s.state(rebuilt); err != nil {
		return err
	}
	w := &spanWriter{span: s, open: map[string]*bufio.Writer{}}
	defer func() { err = errors.Join(err, w.close()) }()
	view, err := rebuilt.View()
	if err != nil {
		return fmt.Errorf("recovery: %w", err)
	}
	w.store, err = state.LoadNative(p.config.Machine.Seed, view)
	view.Close()
	if err != nil {
		return fmt.Errorf("recovery: %w", err)
	}
	if err = p.execute(ctx, rebuilt, s.Report.First-1, func(got replay.Fetched) error { return w.batch(ctx, got) }); err != nil {
		return fmt.Errorf("recovery: read the span: %w", err)
	}
	return s.state(rebuilt)
}

// state writes the newest state of the replay.
func (s *SpanPlan) state(replay *fsm.Replayer) error {
	number, _ := replay.Newest()
	view, err := replay.View()
	if err != nil {
		return fmt.Errorf("recovery: %w", err)
	}
	defer view.Close()
	err = durable.Write(filepath.Join(s.out, fmt.Sprintf("%d.state", number)), 0o600, func(w io.Writer) error {
		_, werr := view.WriteTo(w)
		return werr
	})
	if err != nil {
		return fmt.Errorf("recovery: write the state at batch %d: %w", number, err)
	}
	return nil
}

// block reads an L1 block, and remembers it.
func (s *SpanPlan) block(ctx context.Context, number uint64) (layer1.Block, error) {
	if b, ok := s.blocks[number]; ok {
		return b, nil
	}
	b, err := s.plan.config.Client.Block(ctx, layer1.AtNumber(number))
	if err == nil {
		s.blocks[number] = b
	}
	return b, err
}

// spanWriter writes a span's files.
type spanWriter struct {
	span  *SpanPlan
	store *state.Native
	files []*os.File
	open  map[string]*bufio.Writer
}

func (w *spanWriter) file(name string) (*bufio.Writer, error) {
	if b, ok := w.open[name]; ok {
		return b, nil
	}
	f, err := os.OpenFile(filepath.Join(w.span.out, name), os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	if err != nil {
		return nil, fmt.Errorf("recovery: %w", err)
	}
	w.files = append(w.files, f)
	w.open[name] = bufio.NewWriterSize(f, 1<<20)
	return w.open[name], nil
}

func (w *spanWriter) close() error {
	var errs []error
	for _, b := range w.open {
		errs = append(errs, b.Flush())
	}
	for _, f := range w.files {
		errs = append(errs, f.Sync(), f.Close())
	}
	return errors.Join(errs...)
}

func (w *spanWriter) line(name string, v any) error {
	out, err := w.file(name)
	if err != nil {
		return err
	}
	raw, err := exactjson.Marshal(v)
	if err != nil {
		return fmt.Errorf("recovery: encode %s: %w", name, err)
	}
	_, err = out.Write(append(raw, '\n'))
	return err
}

func (w *spanWriter) batch(ctx context.Context, got replay.Fetched) error {
	h := got.Header
	e := w.span.plan.history.Commits[h.Number-1]
	block, err := w.span.block(ctx, e.Block)
	if err != nil {
		return err
	}
	err = w.line("proofs.jsonl", proof{
		Batch: h.Number, Header: hexOf(h.Append(nil)), HeaderHash: e.HeaderHash, PreRoot: archive.Digest(h.PreRoot), PostRoot: archive.Digest(h.PostRoot),
		PayloadHash: archive.Digest(h.PayloadHash), Transaction: e.TxHash, Block: e.Block, BlockHash: block.Hash, BlockTimeMs: block.TimeMs,
	})
	if err != nil {
		return err
	}
	path := filepath.Join(w.span.out, fmt.Sprintf("%d.payload", h.Number))
	if err = durable.WriteFile(path, got.Content, 0o600); err != nil {
		return fmt.Errorf("recovery: write the payload of batch %d: %w", h.Number, err)
	}
	if h.PayloadKind != batch.PayloadTransitions {
		return nil // without transitions there are no receipts
	}
	return w.transitions(h, got.Content)
}

// executed is one transition of the span with its receipt.
type executed struct {
	Batch      uint64             `json:"batch"`
	Kind       string             `json:"kind"`
	Transition command.Transition `json:"transition"`
	Receipt    state.Receipt      `json:"receipt"`
}

// transitions executes a payload a second time, for its receipts.
func (w *spanWriter) transitions(h batch.Header, payload []byte) error {
	ts, err := batch.DecodePayload(payload, batch.DefaultLimits())
	if err != nil {
		return fmt.Errorf("recovery: payload of batch %d: %w", h.Number, err)
	}
	var failed error
	err = state.Rules(h.ProgramVersion).ReplayEach(w.store, ts, func(i int, r *state.Receipt) {
		w.span.Report.Receipts++
		failed = cmp.Or(failed, w.line("transitions.jsonl", executed{Batch: h.Number, Kind: ts[i].Kind.String(), Transition: ts[i], Receipt: *r}))
		if w.span.Describe != nil && failed == nil {
			var line any
			if line, failed = w.span.Describe(&h, &ts[i], r); failed == nil {
				failed = w.line("history.jsonl", line)
			}
		}
	})
	if err != nil {
		return fmt.Errorf("%w: batch %d: %w", replay.ErrUnanchored, h.Number, err)
	}
	return failed
}
