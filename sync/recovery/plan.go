package recovery

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster/storage"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// Planning reads L1's events, manifests and headers. It reads no payload and no state, except the evidence that the caller names.
// Plan.Check reads those.

// Errors of recoveries.
var (
	// ErrUnanchored: the rebuilt state is not the one that L1 anchors.
	ErrUnanchored = errors.New("recovery: not the state that L1 anchors")
	// ErrBelowL1: L1 holds batches above the target, so a cluster cannot go on from the target.
	ErrBelowL1 = errors.New("recovery: L1 holds batches above the target")
	// ErrMoved: L1 has changed since the plan was made, so a new plan is needed.
	ErrMoved = errors.New("recovery: L1 has moved on since the plan was made")
	// ErrNothing: L1 holds no batch up to the target, and no book that the history began with.
	ErrNothing = errors.New("recovery: nothing is anchored")
	// ErrNoBook: the history began with a book, and the archive does not hold it.
	ErrNoBook = errors.New("recovery: the archive does not hold the book that this history began with")
)

// Config configures a recovery.
type Config struct {
	// Contract and Client reach L1; nil if it is down.
	Contract *layer1.Contract
	Client   *layer1.Client
	Set      *da.Set
	Machine  fsm.Config
	// Directory is the data directory to make. Work is the directory for the progress of an interrupted run; if it is
	// empty, it is Directory with ".recovery" appended.
	Directory, Work string
	// Cluster has the new cluster's name, log store and voters.
	Cluster storage.SeedConfig
	// Genesis has the chain, the contract and the limits of the new lineage. The other fields come from the recovered state.
	Genesis command.Genesis
	// TakeOver, if not nil, is the guardian's signer, which hands the contract to the new lineage.
	TakeOver layer1.Signer
	// Unfinal writes the state before the take-over is final. A reorganization may then still take that back.
	Unfinal bool
	// Evidence is an old node's data directory, which shows exactly what is lost; empty for none.
	Evidence string
	// SaveEvery is how often the replay saves its state in case it is interrupted; 0 means 30 s.
	SaveEvery time.Duration
	// Poll is how often the recovery asks L1 while it waits for the take-over's finality; 0 means 2 s.
	Poll     time.Duration
	Progress func(Progress)
	Logger   *slog.Logger
}

func (c Config) withDefaults() Config {
	if c.Work == "" {
		c.Work = filepath.Clean(c.Directory) + ".recovery"
	}
	c.SaveEvery, c.Poll = cmp.Or(c.SaveEvery, 30*time.Second), cmp.Or(c.Poll, 2*time.Second)
	if c.Progress == nil {
		c.Progress = func(Progress) {}
	}
	if c.Logger == nil {
		c.Logger = slog.New(slog.DiscardHandler)
	}
	return c
}

// Plan is a planned recovery. Run carries it out.
type Plan struct {
	Report Report

	config  Config
	history layer1.History // zero without an L1
	wanted  []Wanted       // batches unknown+1 to the target's
	unknown uint64         // batches whose headers are lost; only without an L1
	starts  []start        // to be tried in order
	genesis [32]byte       // root that batch 1 follows: zero, or a book's
	keep    uint64         // from this batch on, the state keeps every batch's version
	lineage [16]byte       // lineage that wrote the newest batch
	warned  sync.Once
}

// newPlan returns a plan whose report has only its way and its target. Its lists are empty and not nil, as JSON shows them.
func newPlan(c Config, way, target string) *Plan {
	return &Plan{config: c.withDefaults(), Report: Report{
		Way: way, Target: target, Directory: c.Directory, Sources: []string{}, Refused: []Refusal{}, Next: []string{},
	}}
}

// want makes L1's batch n the target.
func (p *Plan) want(n uint64) {
	e := layer1.CommitEvent{PostRoot: p.genesis} // batch 0 has no commit
	for _, e = range p.history.Commits[:n] {
		p.wanted = append(p.wanted, Wanted{Number: e.Number, HeaderHash: e.HeaderHash, Ref: e.Ref, TxHash: e.TxHash})
	}
	p.Report.Batch, p.Report.HeaderHash, p.Report.Root = n, hexOf(e.HeaderHash[:]), hexOf(e.PostRoot[:])
}

// last returns the number of the target's batch.
func (p *Plan) last() uint64 { return p.unknown + uint64(len(p.wanted)) }

// after returns the wanted batches above batch n, which is not below p.unknown.
func (p *Plan) after(n uint64) []Wanted { return p.wanted[n-p.unknown:] }

// hashOf returns the header hash of a wanted batch.
func (p *Plan) hashOf(n uint64) [32]byte { return p.after(n - 1)[0].HeaderHash }

// start is where a replay can begin.
type start struct {
	name     string
	batch    uint64
	manifest *Manifest // nil for a saved state and for the empty one
	path     string    // file of a saved state
}

// PlanL1 plans the recovery of a state that L1 anchors. from is "" for the nearest start, "genesis" for the state at
// batch 0 (empty, or a book's in the archive), or the name of the only checkpoint to use.
func PlanL1(ctx context.Context, c Config, target Target, from string) (*Plan, error) {
	p := newPlan(c, "l1", target.String())
	if from != "" && from != "genesis" {
		p.Report.Way = "checkpoint"
	}
	p.config.Progress(Progress{Stage: StageAnchors})
	final, err := p.readAnchors(ctx)
	if err != nil {
		return nil, err
	}
	n, err := target.choose(p.history, final)
	if err != nil {
		return nil, err
	}
	if n == 0 && p.genesis == ([32]byte{}) {
		return nil, fmt.Errorf("%w up to %s: begin a new cluster instead", ErrNothing, target)
	}
	p.want(n)
	p.keep, p.lineage = max(min(p.Report.Finalized, n), 1), p.history.State.Lineage
	if before, ours := p.drawn(); ours {
		p.lineage = before
	}
	p.Report.OldLineage = hexOf(p.lineage[:])
	if err := p.chooseStarts(ctx, from); err != nil {
		return nil, err
	}
	p.describe(ctx)
	return p, nil
}

// chooseStarts lists the states at which the replay may begin, the nearest first.
func (p *Plan) chooseStarts(ctx context.Context, from string) error {
	book, named := p.genesis != ([32]byte{}), from != "" && from != "genesis"
	if from == "" {
		if s, ok := p.saved(); ok {
			p.starts = append(p.starts, s)
		}
	}
	if from != "genesis" || book {
		list, err := NewCheckpoints(p.config.Set.Archive()).List(ctx)
		if err != nil {
			p.Report.refuse("checkpoints", err)
		}
		for _, l := range list {
			if named && l.Name != from || from == "genesis" && (l.Manifest == nil || l.Manifest.Batch != 0) {
				continue
			}
			if err := p.fitting(l); err != nil {
				p.Report.refuse("checkpoint "+l.Name, err)
				continue
			}
			p.starts = append(p.starts, start{name: "checkpoint " + l.Name, batch: l.Manifest.Batch, manifest: l.Manifest})
		}
	}
	if !named && !book {
		p.starts = append(p.starts, start{name: "genesis"})
	}
	slices.SortStableFunc(p.starts, func(a, b start) int { return cmp.Compare(b.batch, a.batch) }) // a checkpoint may be nearer than the saved state
	switch {
	case len(p.starts) > 0:
		return nil
	case named:
		return fmt.Errorf("%w: %s", ErrNoCheckpoint, from)
	default:
		return fmt.Errorf("%w, of root %x: if you have its file, put it there with `holdfast book archive FILE --config CONFIG`", ErrNoBook, p.genesis)
	}
}

// fitting returns an error if the replay cannot begin at a checkpoint: its batch must be one that L1 holds, at or below the
// target.
func (p *Plan) fitting(l Listed) error {
	switch m := l.Manifest; {
	case m == nil:
		return l.Err
	case m.Batch == 0 && p.genesis == ([32]byte{}):
		return fmt.Errorf("it holds no batch")
	case m.Batch == 0 && m.Root != p.genesis:
		return fmt.Errorf("%w: it holds the book of root %x, the history began with %x", ErrUnanchored, m.Root, p.genesis)
	case m.Batch == 0:
		return nil
	case m.Batch > p.last():
		return fmt.Errorf("its batch %d is above the target", m.Batch)
	case m.Batch <= p.unknown:
		return fmt.Errorf("the archive lacks batch %d, which comes after its batch %d", p.unknown+1, m.Batch)
	case p.hashOf(m.Batch) != m.HeaderHash:
		return fmt.Errorf("%w: batch %d has header %x, L1 holds %x", ErrUnanchored, m.Batch, m.HeaderHash, p.hashOf(m.Batch))
	}
	return nil
}

// describe puts into the report what the recovery will read from the first start on, the loss, and the next steps.
func (p *Plan) describe(ctx context.Context) {
	p.measure(p.starts[0])
	p.loss(ctx)
	if r := &p.Report; p.config.Contract != nil && r.Batch < r.L1Last {
		r.Next = append(r.Next, p.belowL1(r.Batch))
	}
}

// measure puts into the report what the recovery reads from a start on.
func (p *Plan) measure(s start) {
	r := &p.Report
	r.From, r.FromBatch = s.name, s.batch
	r.Batches = p.last() - s.batch
	r.Bytes, r.Sources = 0, nil
	for _, w := range p.after(s.batch) {
		r.Bytes += int64(w.Ref.Bytes)
	}
	r.Expected = expected(r.Bytes).String()
	if s.manifest != nil {
		r.Bytes += s.manifest.Bytes
		r.Sources = append(r.Sources, "checkpoint of "+strconv.FormatInt(s.manifest.Bytes, 10)+" bytes in the archive")
	}
	r.Sources = append(r.Sources, "payloads from the archive, else from where L1 names them")
}

// belowL1 tells an operator what to do when the recovered batch n is below L1's last one.
func (p *Plan) belowL1(n uint64) string {
	r := p.Report
	if n < r.Verified {
		return fmt.Sprintf("L1 has verified batch %d, so no cluster can go on from batch %d: recover to batch %d or later, or use the recovered state only for reading",
			r.Verified, n, r.Verified)
	}
	return fmt.Sprintf("have the guardian take back L1's batches from %d on: `holdfast contract revert --from %d`", n+1, n+1)
}

// loss states what the old cluster had accepted beyond the target: by evidence or by a mark, whichever is further ahead.
func (p *Plan) loss(ctx context.Context) {
	r := &p.Report
	above := uint64(len(p.history.Commits)) - min(r.Batch, uint64(len(p.history.Commits)))
	r.Lost = Loss{Basis: "none", Batches: above, Text: fmt.Sprintf("unknown: there is no evidence and no high-water mark; L1 holds %d batches above", above)}
	if p.config.Evidence != "" {
		held, err := ReadEvidence(ctx, p.config.Evidence, p.config.Machine)
		if anchored := p.history.State.Lineage != ([16]byte{}); err == nil && anchored && held.Lineage != p.lineage {
			err = fmt.Errorf("it is of lineage %x, and the recovered state of %x", held.Lineage, p.lineage)
		}
		if err != nil {
			r.refuse("evidence "+p.config.Evidence, err)
		} else {
			r.Lost = Loss{Basis: "evidence", Batches: held.Batch - min(held.Batch, r.Batch), LastSequence: held.Sequence, AsOfMs: held.ClockMs}
		}
	}
	by := Authority{ChainID: p.config.Genesis.ChainID, Contract: p.config.Genesis.Contract}
	marks, err := ReadMarks(ctx, p.config.Set.Archive(), p.lineage, by, p.history.State.Submitter)
	if err != nil {
		r.refuse("high-water marks", err)
		return
	}
	for name, why := range marks.Refused {
		r.Refused = append(r.Refused, Refusal{What: name, Why: why})
	}
	if m := marks.Newest; m.Sequence > r.Lost.LastSequence { // the mark is further ahead than the evidence
		r.Lost = Loss{Basis: "mark", Batches: m.Batch - min(m.Batch, r.Batch), LastSequence: m.Sequence, AsOfMs: m.TimeMs, By: hexOf(marks.By[:])}
	}
}

// settleLoss counts the loss once the recovered state's newest transition is known.
func (r *Report) settleLoss(sequence uint64) {
	r.Sequence = sequence
	l := &r.Lost
	if l.Basis == "none" {
		return
	}
	if l.LastSequence > sequence {
		l.FirstSequence, l.Transitions = sequence+1, l.LastSequence-sequence
	} else {
		l.LastSequence = 0
	}
	at := time.UnixMilli(l.AsOfMs).UTC().Format(time.RFC3339Nano)
	if l.Basis == "evidence" {
		l.Text = fmt.Sprintf("%d transitions, sequences %d to %d, and %d sealed batches, exactly, as far as that node had come (%s)", l.Transitions, l.FirstSequence, l.LastSequence, l.Batches, at)
		if l.Transitions == 0 {
			l.Text = "nothing that the node of the evidence held (" + at + ")"
		}
		return
	}
	by := "the leader's signed mark"
	if r.Way == "da" { // without an L1
		by = "a mark signed by " + l.By + " (without L1, nothing shows that this is the submitter)"
	}
	l.Text = fmt.Sprintf("%d transitions up to sequence %d and %d sealed batches as of %s by %s, and the transitions that were accepted in the second after it",
		l.Transitions, max(l.LastSequence, sequence), l.Batches, at, by)
}
