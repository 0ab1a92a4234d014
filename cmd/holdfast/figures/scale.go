package figures

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/cluster/storage"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/floor"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/fsm/tree"
	"github.com/holdfast-rollup/holdfast/sync/zkvm"
)

// One replica runs a large exchange: it begins with an imported book, opens sessions, trades, takes a
// snapshot and restarts. Only one state is in memory at a time.

// ScaleOptions are the options of Scale.
type ScaleOptions struct {
	Records int
	Batches int // to seal; none becomes final, so all are kept
	Changes int // records that each batch touches
	Dir     string
	Seed    uint64
}

// DefaultScale returns the options of `holdfast debug bench scale` without flags.
func DefaultScale() ScaleOptions {
	return ScaleOptions{Records: 1_000_000, Batches: 16, Changes: 20_000, Seed: 1}
}

// Validate reports every option that is out of range.
func (o ScaleOptions) Validate() error {
	return errors.Join(
		Within("records", o.Records, 1000, 1_000_000_000), Within("batches", o.Batches, 1, 1000), Within("changes", o.Changes, 1, 40_000),
	)
}

// ScaleReport has the costs of one size of state. The figures of batches and proofs are medians.
type ScaleReport struct {
	Records  uint64 `json:"records"`
	Accounts int    `json:"accounts"`
	Orders   int    `json:"resting_orders"`
	Markets  int    `json:"markets"`
	Sessions int    `json:"sessions"`
	Batches  int    `json:"batches_kept"`

	ImportSeconds   float64 `json:"import_seconds"`
	TransitionNanos float64 `json:"transition_ns"` // in groups of 256, with the write to the log
	CutMs           float64 `json:"cut_ms"`        // intake waits while the machine applies the cut, and the seal
	SealMs          float64 `json:"seal_ms"`
	SealingMs       float64 `json:"sealing_ms"` // hashing between the two, while intake goes on
	ProveNanos      float64 `json:"prove_ns"`
	ProofBytes      float64 `json:"proof_bytes"`
	StateBytes      uint64  `json:"state_bytes"` // resident after a collection
	TreeBytes       uint64  `json:"tree_bytes"`
	PeakBytes       uint64  `json:"peak_bytes"` // of the whole run
	GCMs            float64 `json:"gc_ms"`      // one whole collection
	GCPauseMs       float64 `json:"gc_pause_ms"`
	SnapshotBytes   int64   `json:"snapshot_bytes"`
	SnapshotSeconds float64 `json:"snapshot_seconds"` // up to its fsync
	RestartSeconds  float64 `json:"restart_seconds"`  // read, verified, and up to the first linearizable read
	DiskRate        float64 `json:"disk_bytes_per_second"`
}

// WriteTable writes the report for people.
func (r *ScaleReport) WriteTable(w io.Writer) {
	n := float64(r.Records)
	whole := func(seconds float64) string { return fmt.Sprintf("%.1f s\t%.0f ns a record", seconds, seconds*1e9/n) }
	disk := func(seconds float64) string {
		return fmt.Sprintf("%.2f of the disk", float64(r.SnapshotBytes)/seconds/r.DiskRate)
	}
	Line(w, "records", fmt.Sprint(r.Records), fmt.Sprintf("%d accounts, %d resting orders, %d markets; %d sessions, %d batches kept", r.Accounts, r.Orders, r.Markets, r.Sessions, r.Batches))
	Line(w, "book imported", whole(r.ImportSeconds))
	Line(w, "transition", fmt.Sprintf("%.1f us", r.TransitionNanos/1e3))
	Line(w, "intake stalls", fmt.Sprintf("%.2f + %.2f ms", r.CutMs, r.SealMs), fmt.Sprintf("at cut and seal; %.0f ms of concurrent hashing", r.SealingMs))
	Line(w, "proof", fmt.Sprintf("%.1f us", r.ProveNanos/1e3), fmt.Sprintf("%.0f bytes", r.ProofBytes))
	Line(w, "memory", fmt.Sprintf("%d MB", r.StateBytes/1e6), fmt.Sprintf("%.0f bytes a record, %.0f of them the tree; peak %d MB", float64(r.StateBytes)/n, float64(r.TreeBytes)/n, r.PeakBytes/1e6))
	Line(w, "garbage collection", fmt.Sprintf("%.0f ms", r.GCMs), fmt.Sprintf("with a pause of %.2f ms", r.GCPauseMs))
	Line(w, "snapshot", whole(r.SnapshotSeconds), disk(r.SnapshotSeconds), fmt.Sprintf("%d MB", r.SnapshotBytes/1e6))
	Line(w, "restart", whole(r.RestartSeconds), disk(r.RestartSeconds))
}

// scaleRun is one run of Scale.
type scaleRun struct {
	ScaleReport
	SingleReplica
	options  ScaleOptions
	exchange exchange
	random   *rand.Rand
	callers  []*Caller
}

// Scale measures the costs that grow with the state, on one replica in this process.
func Scale(ctx context.Context, o ScaleOptions, progress Progress) (report *ScaleReport, err error) {
	if err = o.Validate(); err != nil {
		return nil, err
	}
	x := exchangeOf(o.Records)
	r := &scaleRun{
		Accounts: x.accounts, Orders: x.orders, Markets: x.markets, Sessions: x.sessions, Batches: o.Batches,
		options: o, exchange: x, random: rand.New(rand.NewPCG(o.Seed, 0)), //nolint:gosec // a seeded load
	}
	if err = r.Prepare(o.Dir); err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, r.Close()) }()
	ResetPeak()
	for _, step := range []struct {
		what string
		do   func(context.Context) error
	}{
		{"importing a book", r.seed},
		{"starting a replica", r.start},
		{"trading", r.batches},
		{"proving records", r.proofs},
		{"taking a snapshot", r.snapshot},
		{"restarting", r.restart},
	} {
		progress("%s", step.what)
		debug.FreeOSMemory()
		if err = errors.Join(ctx.Err(), step.do(ctx)); err != nil {
			return nil, fmt.Errorf("%s: %w", step.what, err)
		}
	}
	r.PeakBytes = Resident("VmHWM")
	r.DiskRate, err = floor.Stream(r.Dir, min(r.SnapshotBytes, 1<<30))
	report = new(r.ScaleReport)
	return report, err
}

// seed imports the exchange, and makes the directory that the replica begins with.
func (r *scaleRun) seed(ctx context.Context) error {
	text, writer := io.Pipe()
	defer text.Close() //nolint:errcheck // it never fails
	defer context.AfterFunc(ctx, func() { _ = writer.CloseWithError(ctx.Err()) })()
	go func() { _ = writer.CloseWithError(r.exchange.writeBook(writer, r.random)) }()
	start := time.Now()
	imported, _, err := fsm.ImportBook(MachineConfig(0), text)
	if err != nil {
		return err
	}
	r.ImportSeconds = time.Since(start).Seconds()
	genesis := command.Genesis{
		Lineage: [16]byte{1}, MinVersion: fsm.Version, ProgramVersion: zkvm.ProgramVersion, PayloadKind: uint8(batch.PayloadTransitions),
		Limits: command.DefaultLimits(), TimeMs: start.UnixMilli(),
	}
	genesis.Limits.Sessions = 1 << 16
	seed := storage.SeedConfig{Cluster: "holdfast", Lineage: genesis.Lineage, Peers: []cluster.Peer{{ID: "node1", Addr: r.addr}}, Index: 1, Term: 1}
	return storage.Seed(filepath.Join(r.Dir, "node1"), seed, func(w io.Writer) error { return imported.WriteGenesis(w, genesis) })
}

func (r *scaleRun) start(ctx context.Context) (err error) {
	if err = r.Open(ctx); err == nil {
		r.callers, err = r.Group.Sessions(ctx, r.exchange.sessions, 0)
	}
	return err
}

// batches trades in sixteen of the sessions, and seals each batch as a leader does.
func (r *scaleRun) batches(ctx context.Context) error {
	var transitions, cuts, sealings, seals []float64
	group := make([]command.Transition, min(256, r.options.Changes))
	for range r.options.Batches {
		for r.Machine().Status().Open.Records < r.options.Changes {
			for i := range group {
				group[i] = r.exchange.next(r.random)
			}
			c := r.callers[r.random.IntN(min(16, len(r.callers)))]
			took, err := TimeEach(len(group), func() error { return c.Submit(ctx, r.Group.Leader, group, false) })
			if err != nil {
				return err
			}
			transitions = append(transitions, took)
		}
		c := command.Cut{Number: r.Machine().Status().Open.Number, TimeMs: time.Now().UnixMilli(), ProgramVersion: zkvm.ProgramVersion}
		cut, err := r.applied(ctx, command.TypeCut, c.Append(nil))
		sealing, waited := TimeEach(1, func() error { return r.Machine().WaitSealing(ctx) })
		seal, sealed := r.applied(ctx, command.TypeSeal, command.Seal(c).Append(nil))
		if err = errors.Join(err, waited, sealed); err != nil {
			return err
		}
		cuts, sealings, seals = append(cuts, cut), append(sealings, sealing/1e6), append(seals, seal)
	}
	r.TransitionNanos, r.CutMs, r.SealingMs, r.SealMs = Median(transitions), Median(cuts), Median(sealings), Median(seals)

	took, _ := TimeEach(1, func() error { runtime.GC(); return nil })
	var gc debug.GCStats
	debug.ReadGCStats(&gc)
	debug.FreeOSMemory()
	now := Resident("VmRSS")
	r.GCMs, r.GCPauseMs, r.StateBytes = took/1e6, float64(gc.Pause[0].Microseconds())/1e3, now-min(now, r.Base)
	r.Records, r.TreeBytes = r.Machine().Status().Records, r.Machine().Stats().Tree.Bytes
	return nil
}

// applied commits a command, and returns the milliseconds for which the machine applied it.
func (r *scaleRun) applied(ctx context.Context, t command.Type, body []byte) (float64, error) {
	_, err := Propose(ctx, r.Group.Leader, t, body)
	return float64(r.Group.lastApply.Load()) / 1e6, err
}

func (r *scaleRun) proofs(context.Context) error {
	view, err := r.Machine().View(r.Machine().Position().Batch)
	if err != nil {
		return err
	}
	defer view.Close()
	var times, sizes []float64
	for range 1000 {
		key := state.AppendBalanceKey(nil, 1+r.random.Uint64N(uint64(r.exchange.accounts)), 1)
		var proof tree.Proof
		took, err := TimeEach(1, func() (err error) { proof, err = view.Prove(key); return err })
		if err == nil {
			_, _, err = tree.Verify(view.Root(), key, proof)
		}
		if err != nil {
			return err
		}
		times, sizes = append(times, took), append(sizes, float64(len(proof.Marshal())))
	}
	r.ProveNanos, r.ProofBytes = Median(times), Median(sizes)
	return nil
}

func (r *scaleRun) snapshot(ctx context.Context) error {
	start := time.Now()
	meta, content, err := r.Group.Leader.Checkpoint(ctx)
	if err != nil {
		return err
	}
	r.SnapshotBytes, r.SnapshotSeconds = meta.Size, time.Since(start).Seconds()
	return content.Close()
}

// restart restarts the replica from its snapshot.
func (r *scaleRun) restart(ctx context.Context) error {
	want := r.Machine().Position()
	if err := r.Stop(); err != nil {
		return err
	}
	debug.FreeOSMemory()
	start := time.Now()
	if err := r.Open(ctx); err != nil {
		return err
	}
	r.RestartSeconds = time.Since(start).Seconds()
	if got := r.Machine().Position(); got.Root != want.Root {
		return fmt.Errorf("restored to %+v, written at %+v", got, want)
	}
	return nil
}
