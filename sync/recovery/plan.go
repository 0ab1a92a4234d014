package recovery

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"strconv"
	"sync"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster/storage"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/sync/archive"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/replay"
)

// Planning reads L1's events, manifests and headers. It reads no payload and no state, except the evidence that the caller names.
// Plan.Check reads those.

// Errors of recoveries.
var (
	// ErrBelowL1: L1 holds batches above the target, so a cluster cannot go on from the target.
	ErrBelowL1 = errors.New("recovery: L1 holds batches above the target")
	// ErrMoved: L1 has changed since the plan was made, so a new plan is needed.
	ErrMoved = errors.New("recovery: L1 has moved on since the plan was made")
	// ErrNothing: L1 holds no batch up to the target, and no book that the history began with.
	ErrNothing = errors.New("recovery: nothing is anchored")
	// ErrQuarantined: a named directory has a state that the other replicas did not share.
	ErrQuarantined = errors.New("it is quarantined, because its replica computed another root than the majority")
	// ErrBusy: another run uses the work directory.
	ErrBusy = errors.New("recovery: another recovery is running")
)

// Config configures a recovery.
type Config struct {
	// Contract and Client reach L1; nil if it is down.
	Contract *layer1.Contract
	Client   *layer1.Client
	Set      *da.Set
	Machine  fsm.Config
	// Directory is the data directory to make. If it is empty, [PlanNewest] offers the state through the archive
	// ([Joiner]). Work is the directory for the progress of an interrupted run; if it is empty, it is Directory with
	// ".recovery" appended.
	Directory, Work string
	// Cluster has the new cluster's name, log store and voters.
	Cluster storage.SeedConfig
	// Genesis has the chain, the contract and the limits of the new lineage. The other fields come from the recovered state.
	Genesis command.Genesis
	// TakeOver, if not nil, is the guardian's signer, which hands the contract to the new lineage.
	TakeOver layer1.Signer
	// Submitter signs an offered state if TakeOver is nil.
	Submitter layer1.Signer
	// Unfinal writes the state before the take-over is final. A reorganization may then still take that back.
	Unfinal bool
	// Evidence is an old node's data directory, by which the loss is counted; empty for none.
	Evidence string
	// Own is the data directory of the replica on the caller's host, which is a source without being named; empty for
	// none.
	Own string
	// Running are the voters that the caller has found running.
	Running []Replica
	// Force overrides the guards, except that it never hands the contract over while the old cluster runs.
	Force bool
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

	config     Config
	work       workDir
	request    Request
	refusal    *RefusedError
	span       bool           // it reads a span of time, so it inherits nothing, and archives nothing
	history    layer1.History // zero without an L1
	finalBlock uint64         // L1's finalized block, when the history was read
	chain      replay.Chain
	starts     []start  // to be tried in order
	hidden     error    // an outage that may hide a further start
	keep       uint64   // from this batch on, the state keeps every batch's version
	lineage    [16]byte // lineage that the history has come to
	// holders have had the contract since its last commit, the present one first; nil until readHolders. If nothing was
	// ever committed, the last one is zero, and stands for the first cluster.
	holders [][16]byte
	warned  sync.Once

	published  *replay.Published // nil unless the replay may begin at a checkpoint on L1
	unanchored []batch.Header    // the end of the chain that L1 lacks
	sequence   uint64            // the newest transition that is recovered; 0 if only the replay will show it
	corrected  [][16]byte        // the later holders, whose recoveries the plan corrects
	learned    *learned
	earlier    *learned // what the cluster of lineage had decided, if a successor has the newest decisions
	inherits   fsm.Inheritance

	candidates      []*candidate
	recoveredStates map[[16]byte]*archive.Manifest // that earlier recoveries have left
	whole           *candidate                     // that continues without a replay; nil for none
	loaded          *candidate                     // whose state machine has
	machine         *fsm.Machine
}

// newPlan returns a plan whose report has only its way and its target. Its lists are empty and not nil, as JSON shows them.
func newPlan(c Config, r Request) *Plan {
	c = c.withDefaults()
	way, target := r.names()
	return &Plan{config: c, request: r, work: workDir(c.Work), Report: Report{
		Way: way, Target: target, Directory: c.Directory, Sources: []string{}, Refused: []Refusal{}, Next: []string{},
	}}
}

// want makes L1's batch n the target. The history must reach it.
func (p *Plan) want(n uint64) {
	e := layer1.CommitEvent{PostRoot: p.chain.Genesis} // batch 0 has no commit
	p.chain.Unknown = p.history.After
	for _, e = range p.history.Commits[:n-p.history.After] {
		p.chain.Wanted = append(p.chain.Wanted, replay.WantedOf(e))
	}
	p.Report.Batch, p.Report.HeaderHash, p.Report.Root = n, hexOf(e.HeaderHash[:]), hexOf(e.PostRoot[:])
}

// planAnchored plans the replay up to a target on L1.
func (p *Plan) planAnchored(ctx context.Context) error {
	c, target, from := p.config, p.request.Target, p.request.From
	p.config.Progress(Progress{Stage: StageAnchors})
	final, err := p.readAnchors(ctx)
	if err != nil {
		return err
	}
	if err = c.Contract.CheckNotFrozen(ctx); err != nil {
		return fmt.Errorf("recovery: %w", err)
	}
	if target.Kind == ToBlock || target.Kind == ToRoot { // any batch may be meant
		err = p.reach(ctx, 0)
	}
	if err != nil {
		return err
	}
	n, err := target.choose(p.history, final)
	if err == nil {
		err = p.reach(ctx, n)
	}
	if err != nil {
		return err
	}
	if n == 0 && p.chain.Genesis == ([32]byte{}) {
		return fmt.Errorf("%w up to %s: begin a new cluster instead", ErrNothing, target)
	}
	p.want(n)
	p.keep, p.lineage = max(min(p.Report.Finalized, n), 1), p.history.State.Lineage
	if p.history.State.Epoch == 0 { // otherwise the present holder has committed, so it ran
		if err := p.readHolders(ctx); err != nil {
			return fmt.Errorf("recovery: %w", err)
		}
	}
	if from == "" {
		p.published = replay.NewPublished(c.Contract, c.Set.Beacon())
	}
	if err := p.chooseStarts(ctx, from); err != nil {
		return err
	}
	p.describe(ctx)
	return nil
}

// describe puts into the report what the recovery will read from the first start on, the loss, and the next steps.
func (p *Plan) describe(ctx context.Context) {
	p.measure(p.starts[0])
	p.estimateLoss(ctx)
	if r := &p.Report; p.config.Contract != nil && r.Batch < r.L1Last {
		r.Next = append(r.Next, r.belowL1(r.Batch))
	}
}

// measure puts into the report what the recovery reads from a start on.
func (p *Plan) measure(s start) {
	r := &p.Report
	r.From, r.FromBatch = s.name, s.batch
	r.Batches = p.chain.Last() - s.batch
	r.Bytes, r.Sources = 0, nil
	for _, w := range p.chain.After(s.batch) {
		r.Bytes += int64(w.Ref.Bytes)
	}
	payloads := r.Bytes
	if s.manifest != nil {
		r.Bytes += s.manifest.Bytes
		r.Sources = append(r.Sources, "checkpoint of "+strconv.FormatInt(s.manifest.Bytes, 10)+" bytes in the archive")
	}
	r.Expected = expected(r.Bytes-payloads, uint64(payloads/transitionBytes), time.Duration(r.Bytes/bytesPerSecond)*time.Second).String()
	r.Sources = append(r.Sources, "payloads from the archive, else from where L1 names them")
}
