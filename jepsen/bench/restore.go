package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"time"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/figures"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/floor"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/jepsen/workload"
	"github.com/holdfast-rollup/holdfast/sync/zkvm"
)

// A restore reads its snapshot from the disk, not from the cache. Its result is compared with the state that was written.
// Memory figures are the system's figures for this process, less the amount that the process had before there was a state.

// RestoreOptions are the options of Restore.
type RestoreOptions struct {
	Rounds      int
	Accounts    int
	Batches     int // batches sealed after the import of the accounts; none of them is final
	Transitions int // in each batch, and in the log behind the snapshot
	Dir         string
	Seed        uint64
}

// DefaultRestore returns the options of `bench restore` without flags. Its state has about a million
// leaves.
func DefaultRestore() RestoreOptions {
	return RestoreOptions{Rounds: 5, Accounts: 165_000, Batches: 8, Transitions: 20_000, Seed: 1}
}

// Validate reports every option that is out of range.
func (o RestoreOptions) Validate() error {
	return errors.Join(
		figures.Within("rounds", o.Rounds, 1, 1000), figures.Within("accounts", o.Accounts, 1, 1_000_000),
		figures.Within("batches", o.Batches, 1, 1000), figures.Within("transitions", o.Transitions, 1, 200_000),
	)
}

// RestoreReport has the cost of a replica's own snapshot, and the downtime of a replica that restarts. Memory figures are 0
// if the system does not report them.
type RestoreReport struct {
	Rounds        int     `json:"rounds"`
	Leaves        uint64  `json:"leaves"`
	SnapshotBytes int64   `json:"snapshot_bytes"`
	DiskRate      float64 `json:"disk_bytes_per_second"`     // written with O_DIRECT and fsync in the same run
	WriteRate     float64 `json:"write_bytes_per_second"`    // of a snapshot, up to its fsync
	RestoreRate   float64 `json:"restore_bytes_per_second"`  // read, verified and in use
	RestoreLeaves float64 `json:"restore_leaves_per_second"` // as above
	RestartMs     float64 `json:"restart_ms"`                // from the start to the first linearizable read
	Replayed      int     `json:"replayed_transitions"`      // transitions in the log behind the snapshot
	StateBytes    uint64  `json:"state_bytes"`
	WritePeak     float64 `json:"write_peak_by_state"`
	RestorePeak   float64 `json:"restore_peak_by_state"` // while the old state is still in memory
}

// WriteTable writes the report for people.
func (r *RestoreReport) WriteTable(w io.Writer) {
	mb := func(n float64) string { return fmt.Sprintf("%.0f MB/s", n/1e6) }
	figures.Line(w, "leaves", fmt.Sprint(r.Leaves), fmt.Sprintf("snapshot of %.1f MB", float64(r.SnapshotBytes)/1e6))
	figures.Line(w, "disk", mb(r.DiskRate), "O_DIRECT and fsync")
	figures.Line(w, "snapshot written", mb(r.WriteRate), fmt.Sprintf("%.2f of the disk", r.WriteRate/r.DiskRate))
	figures.Line(w, "restored, verified", mb(r.RestoreRate), fmt.Sprintf("%.2f of the disk", r.RestoreRate/r.DiskRate), fmt.Sprintf("%.2f million leaves/s", r.RestoreLeaves/1e6))
	figures.Line(w, "restarted", fmt.Sprintf("%.2f s", r.RestartMs/1e3), fmt.Sprintf("to the first linearizable read, %d transitions replayed", r.Replayed))
	figures.Line(w, "state in memory", fmt.Sprintf("%.0f MB", float64(r.StateBytes)/1e6))
	figures.Line(w, "peak, snapshot", fmt.Sprintf("%.2f of it", r.WritePeak))
	figures.Line(w, "peak, restore", fmt.Sprintf("%.2f of it", r.RestorePeak), "in addition to the state that it replaces")
}

// restoreRun is one run of Restore.
type restoreRun struct {
	figures.SingleReplica
	o      RestoreOptions
	flow   *workload.Market
	caller *figures.Caller

	disk, write, restore, restart, writePeak, restorePeak []float64
	report                                                RestoreReport
}

// Restore measures the cost of a replica's snapshot, the downtime of a replica that restarts with it, and the peak memory
// of both.
func Restore(ctx context.Context, o RestoreOptions, progress figures.Progress) (report *RestoreReport, err error) {
	if err = o.Validate(); err != nil {
		return nil, err
	}
	r := &restoreRun{o: o, report: RestoreReport{Rounds: o.Rounds, Replayed: o.Transitions}}
	if err = r.Prepare(o.Dir); err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, r.Close()) }()
	progress("filling a state with %d accounts", o.Accounts)
	if err = r.fill(ctx); err != nil {
		return nil, err
	}
	if err = rounds(ctx, o.Rounds, progress, func(int) error { return r.round(ctx) }); err != nil {
		return nil, err
	}
	out := &r.report
	out.DiskRate, out.WriteRate, out.RestoreRate = figures.Median(r.disk), figures.Median(r.write), figures.Median(r.restore)
	out.RestoreLeaves = out.RestoreRate / float64(out.SnapshotBytes) * float64(out.Leaves)
	out.RestartMs, out.WritePeak, out.RestorePeak = figures.Median(r.restart), figures.Median(r.writePeak), figures.Median(r.restorePeak)
	return out, nil
}

func (r *restoreRun) fill(ctx context.Context) (err error) {
	if err = r.Open(ctx); err != nil {
		return err
	}
	if r.flow, err = workload.Generator(r.o.Seed, workload.Options{Accounts: r.o.Accounts, Markets: 4}); err != nil {
		return err
	}
	if r.caller, err = figures.OpenSession(ctx, r.Group.Leader, 0, 0); err != nil {
		return err
	}
	if err = r.submit(ctx, r.flow.Setup()); err != nil {
		return err
	}
	for range r.o.Batches {
		if err = r.submit(ctx, figures.Take(r.flow, r.o.Transitions)); err != nil {
			return err
		}
		if err = r.seal(ctx); err != nil {
			return err
		}
	}
	return nil
}

// submit submits transitions in one session, and seals a batch when it gets long.
func (r *restoreRun) submit(ctx context.Context, ts []command.Transition) error {
	for part := range slices.Chunk(ts, 1024) {
		if err := r.caller.Submit(ctx, r.Group.Leader, part, false); err != nil {
			return err
		}
		if r.Machine().Status().Open.Transitions > 100_000 {
			if err := r.seal(ctx); err != nil {
				return err
			}
		}
	}
	return nil
}

func (r *restoreRun) seal(ctx context.Context) error {
	c := command.Seal{Number: r.Machine().Status().Open.Number, TimeMs: time.Now().UnixMilli(), ProgramVersion: zkvm.ProgramVersion}
	_, err := figures.Propose(ctx, r.Group.Leader, command.TypeSeal, c.Append(nil))
	return err
}

// round takes each measurement once. In each round the state grows by the transitions of one batch.
func (r *restoreRun) round(ctx context.Context) error {
	debug.FreeOSMemory()
	now := figures.Resident("VmRSS")
	r.report.StateBytes = now - min(r.Base, now)
	r.report.Leaves = r.Machine().Stats().Tree.Leaves
	content := filepath.Join(r.Dir, "content")
	if err := r.measureWrite(ctx, content); err != nil {
		return err
	}
	want := r.Machine().Position()
	if err := r.submit(ctx, figures.Take(r.flow, r.o.Transitions)); err != nil {
		return err
	}
	if err := r.Stop(); err != nil {
		return err
	}
	if err := r.measureRestore(content, want); err != nil {
		return err
	}
	rate, err := floor.Stream(r.Dir, r.report.SnapshotBytes)
	if err != nil {
		return err
	}
	r.disk = append(r.disk, rate)
	debug.FreeOSMemory()
	took, err := figures.TimeEach(1, func() error { return r.Open(ctx) })
	r.restart = append(r.restart, took/1e6)
	return err
}

// measureWrite makes the replica take a snapshot, and copies it to a file.
func (r *restoreRun) measureWrite(ctx context.Context, to string) error {
	figures.ResetPeak()
	start := time.Now()
	meta, content, err := r.Group.Leader.Checkpoint(ctx)
	took := time.Since(start)
	if err != nil {
		return err
	}
	r.writePeak = append(r.writePeak, r.peak())
	r.report.SnapshotBytes = meta.Size
	r.write = append(r.write, float64(meta.Size)/took.Seconds())
	file, err := os.Create(to)
	if err != nil {
		return errors.Join(err, content.Close())
	}
	_, err = io.Copy(file, content)
	return errors.Join(err, file.Sync(), file.Close(), content.Close())
}

// measureRestore restores a file twice. The first time it does so like a replica that starts. The second time it does so
// like a follower that gets a snapshot from the leader, while the old state is still in memory.
func (r *restoreRun) measureRestore(name string, want fsm.Position) error {
	machine := fsm.New(figures.MachineConfig(0))
	defer machine.Close()
	for i := range 2 {
		file, err := floor.Uncached(name)
		if err != nil {
			return err
		}
		debug.FreeOSMemory()
		figures.ResetPeak()
		start := time.Now()
		if err := machine.Restore(file); err != nil {
			return err
		}
		if i == 0 {
			r.restore = append(r.restore, float64(r.report.SnapshotBytes)/time.Since(start).Seconds())
		}
	}
	r.restorePeak = append(r.restorePeak, r.peak())
	if got := machine.Position(); got.Batch != want.Batch || got.Root != want.Root {
		return fmt.Errorf("restored to %+v, written at %+v", got, want)
	}
	return nil
}

// peak returns the peak memory since resetPeak, as a ratio to the size of the state.
func (r *restoreRun) peak() float64 {
	if most := figures.Resident("VmHWM"); most > r.Base && r.report.StateBytes > 0 {
		return float64(most-r.Base) / float64(r.report.StateBytes)
	}
	return 0
}
