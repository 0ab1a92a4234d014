package main

// The records are the same as in the comparison with other trees (workload.Leaves).

import (
	"context"
	"errors"
	"fmt"
	"io"
	"runtime"
	"runtime/debug"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/figures"
	"github.com/holdfast-rollup/holdfast/fsm/tree"
	"github.com/holdfast-rollup/holdfast/fsm/tree/fast"
	"github.com/holdfast-rollup/holdfast/jepsen/workload"
)

// TreeOptions are the options of Tree.
type TreeOptions struct {
	Rounds   int
	Leaves   int
	Changes  int // per batch
	Versions int // number of kept versions
	Seed     uint64
}

// DefaultTree returns the options of `bench tree` without flags.
func DefaultTree() TreeOptions {
	return TreeOptions{Rounds: 21, Leaves: 1_000_000, Changes: 10_000, Versions: 8, Seed: 3}
}

// Validate reports every option that is out of range.
func (o TreeOptions) Validate() error {
	return errors.Join(
		figures.Within("rounds", o.Rounds, 1, 1000), figures.Within("leaves", o.Leaves, 1, 1_000_000_000),
		figures.Within("changes", o.Changes, 1, max(o.Leaves, 1)), figures.Within("versions", o.Versions, 2, 1000),
	)
}

// TreeReport has the cost of a batch, an undo and a proof.
type TreeReport struct {
	Rounds       int     `json:"rounds"`
	Leaves       int     `json:"leaves"`
	Changes      int     `json:"changes_per_batch"`
	Versions     int     `json:"versions_kept"`
	BuildSeconds float64 `json:"build_seconds"`
	Updates      float64 `json:"changes_per_second"` // apply, seal and release
	ApplyNanos   float64 `json:"apply_ns_per_change"`
	SealNanos    float64 `json:"seal_ns_per_change"`
	ReleaseNanos float64 `json:"release_ns_per_change"`
	UndoMs       float64 `json:"undo_ms_per_batch"`
	ProveNanos   float64 `json:"prove_ns"`
	VerifyNanos  float64 `json:"verify_ns"`
	ProofBytes   float64 `json:"proof_bytes"`
	BytesPerLeaf float64 `json:"bytes_per_leaf"`
	GCPauseMaxMs float64 `json:"gc_pause_max_ms"`
	Collections  int64   `json:"collections"` // number of collections behind the maximum
}

// treeRun is one run of Tree.
type treeRun struct {
	options                    TreeOptions
	leaves                     *workload.Leaves
	tree                       *tree.Tree
	memory                     fast.Memory // of the tree
	apply, seal, release, undo []float64   // nanoseconds
	prove, verify, size        []float64
}

// Tree measures batches of changes with their root, the undo of a batch, and proofs of one record.
func Tree(ctx context.Context, o TreeOptions, progress figures.Progress) (*TreeReport, error) {
	if err := o.Validate(); err != nil {
		return nil, err
	}
	progress("building a tree of %d leaves", o.Leaves)
	r := &treeRun{options: o, leaves: workload.NewLeaves(o.Seed, o.Leaves)}
	r.tree = tree.New(tree.Options{Hasher: fast.Hash, Parallel: fast.Parallel, Memory: r.memory.Take})
	build, err := figures.TimeEach(1, func() error { return r.build(ctx) })
	if err != nil {
		return nil, err
	}
	var before, after debug.GCStats
	debug.ReadGCStats(&before)
	if err := rounds(ctx, o.Rounds, progress, r.round); err != nil {
		return nil, err
	}
	runtime.GC() // at least one collection, with the whole tree in memory
	debug.ReadGCStats(&after)
	all := make([]float64, len(r.apply))
	for i := range all {
		all[i] = r.apply[i] + r.seal[i] + r.release[i]
	}
	n := float64(o.Changes)
	report := &TreeReport{
		Rounds: o.Rounds, Leaves: o.Leaves, Changes: o.Changes, Versions: o.Versions, BuildSeconds: build / 1e9,
		Updates: n / (figures.Median(all) / 1e9), ApplyNanos: figures.Median(r.apply) / n, SealNanos: figures.Median(r.seal) / n, ReleaseNanos: figures.Median(r.release) / n,
		UndoMs: figures.Median(r.undo) / 1e6, ProveNanos: figures.Median(r.prove), VerifyNanos: figures.Median(r.verify), ProofBytes: figures.Median(r.size),
		BytesPerLeaf: float64(r.tree.Stats().Bytes+uint64(r.memory.Spare())) / float64(o.Leaves), Collections: after.NumGC - before.NumGC,
	}
	for _, pause := range after.Pause[:min(int64(len(after.Pause)), report.Collections)] {
		report.GCPauseMaxMs = max(report.GCPauseMaxMs, float64(pause.Nanoseconds())/1e6)
	}
	return report, nil
}

// build fills the tree and makes the kept versions.
func (r *treeRun) build(ctx context.Context) error {
	if err := r.tree.ApplyAny(r.changes(r.leaves.Keys)); err != nil {
		return err
	}
	r.tree.Seal()
	for range r.options.Versions {
		if err := errors.Join(ctx.Err(), r.tree.ApplyAny(r.changes(r.leaves.Pick(r.options.Changes)))); err != nil {
			return err
		}
		r.tree.Seal()
		if err := r.trim(); err != nil {
			return err
		}
	}
	return nil
}

func (r *treeRun) changes(keys [][]byte) []tree.Change {
	out := make([]tree.Change, len(keys))
	for i, k := range keys {
		out[i] = tree.Change{Key: k, Value: r.leaves.Value(k)}
	}
	return out
}

// trim releases the oldest version if there are too many.
func (r *treeRun) trim() error {
	if kept := r.tree.Versions(); len(kept) > r.options.Versions {
		return r.tree.Release(kept[0].Version)
	}
	return nil
}

// round makes a batch and proves some of its changes. Then it makes another batch and undoes that.
func (r *treeRun) round(int) error {
	keys := r.leaves.Pick(r.options.Changes)
	changes := r.changes(keys)
	times := make([]float64, 3)
	for i, step := range []func() error{
		func() error { return r.tree.ApplyAny(changes) },
		func() error { r.tree.Seal(); return nil },
		r.trim,
	} {
		var err error
		if times[i], err = figures.TimeEach(1, step); err != nil {
			return err
		}
	}
	r.apply, r.seal, r.release = append(r.apply, times[0]), append(r.seal, times[1]), append(r.release, times[2])
	if err := r.proofs(keys[:min(len(keys), 256)]); err != nil {
		return err
	}
	last := figures.Newest(r.tree)
	if err := r.tree.ApplyAny(r.changes(r.leaves.Pick(r.options.Changes))); err != nil {
		return err
	}
	r.tree.Seal()
	took, err := figures.TimeEach(1, func() error { return r.tree.Rollback(last.Version) })
	r.undo = append(r.undo, took)
	if err == nil && r.tree.Root() != last.Root {
		err = errors.New("the tree has another root after the undo")
	}
	return err
}

// proofs proves keys under the newest version, and verifies each proof.
func (r *treeRun) proofs(keys [][]byte) error {
	view, err := r.tree.View(figures.Newest(r.tree).Version)
	if err != nil {
		return err
	}
	defer view.Close()
	proofs := make([]tree.Proof, len(keys))
	prove, err := figures.TimeEach(len(keys), func() (err error) {
		for i, k := range keys {
			if proofs[i], err = view.Prove(k); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	verify, err := figures.TimeEach(len(keys), func() error {
		for i, k := range keys {
			if _, present, failed := tree.Verify(view.Root(), k, proofs[i]); failed != nil || !present {
				return fmt.Errorf("a proof of %x does not hold (present: %t): %w", k, present, failed)
			}
		}
		return nil
	})
	bytes := 0
	for _, p := range proofs {
		bytes += len(p.Marshal())
	}
	r.prove, r.verify, r.size = append(r.prove, prove), append(r.verify, verify), append(r.size, float64(bytes)/float64(len(keys)))
	return err
}

// WriteTable writes the report for people.
func (r *TreeReport) WriteTable(w io.Writer) {
	figures.Line(w, "leaves", fmt.Sprint(r.Leaves), fmt.Sprintf("%d versions kept, built in %.1f s", r.Versions, r.BuildSeconds))
	figures.Line(w, "root updates", fmt.Sprintf("%.0f/s", r.Updates), fmt.Sprintf("batches of %d: apply %.0f, seal %.0f, release %.0f ns/change", r.Changes, r.ApplyNanos, r.SealNanos, r.ReleaseNanos))
	figures.Line(w, "undo", fmt.Sprintf("%.2f ms", r.UndoMs), fmt.Sprintf("a batch of %d", r.Changes))
	figures.Line(w, "proof", fmt.Sprintf("%.1f us", r.ProveNanos/1000), fmt.Sprintf("%.0f bytes, verified in %.1f us", r.ProofBytes, r.VerifyNanos/1000))
	figures.Line(w, "memory", fmt.Sprintf("%.0f bytes/leaf", r.BytesPerLeaf), "all versions")
	figures.Line(w, "GC pause", fmt.Sprintf("%.3f ms", r.GCPauseMaxMs), fmt.Sprintf("longest of %d collections", r.Collections))
}
