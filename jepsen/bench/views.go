package main

// Both measurements run in one process, in a fixed order: first the state alone, then the same state with all data that
// replicas keep for unfinalized batches.

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"runtime"
	"slices"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/figures"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/tree"
	"github.com/holdfast-rollup/holdfast/jepsen/workload"
)

// ViewsOptions are the options of Views.
type ViewsOptions struct {
	Batches     int // unfinalized batches
	Transitions int // per batch
	Accounts    int
	Markets     int
	Recent      int // versions in the tree (versions.recent); older ones are folded
	Seed        uint64
}

// DefaultViews returns the options of `bench views` without flags. Its state has about a million leaves.
func DefaultViews() ViewsOptions {
	return ViewsOptions{Batches: 64, Transitions: 20_000, Accounts: 165_000, Markets: 4, Recent: 8, Seed: 1}
}

// Validate reports every option that is out of range.
func (o ViewsOptions) Validate() error {
	return errors.Join(
		figures.Within("batches", o.Batches, 1, 1000), figures.Within("transitions", o.Transitions, 1, 1_000_000),
		figures.Within("accounts", o.Accounts, 1, 1_000_000), figures.Within("markets", o.Markets, 1, 1000), figures.Within("recent", o.Recent, 1, 1000),
	)
}

// ViewsReport has the memory of unfinalized batches beside that of the state.
type ViewsReport struct {
	Leaves      uint64  `json:"leaves"`
	Batches     int     `json:"batches"`
	Transitions int     `json:"transitions_per_batch"`
	OneState    uint64  `json:"one_state_bytes"` // native store and one version of the tree
	AllViews    uint64  `json:"all_views_bytes"` // the same with the version, payload and record of every batch
	Payloads    uint64  `json:"payload_bytes"`
	Versions    int     `json:"versions"`     // kept versions; others are derived from payloads
	Folded      uint64  `json:"folded_bytes"` // size of the versions that are kept as differences
	Ratio       float64 `json:"all_views_by_one_state"`
}

// WriteTable writes the report for people.
func (r *ViewsReport) WriteTable(w io.Writer) {
	mib := func(n uint64) string { return fmt.Sprintf("%.1f MiB", float64(n)/(1<<20)) }
	figures.Line(w, "leaves", fmt.Sprint(r.Leaves))
	figures.Line(w, "one state", mib(r.OneState))
	figures.Line(w, "all layers' views", mib(r.AllViews), fmt.Sprintf("%d batches of %d transitions", r.Batches, r.Transitions))
	figures.Line(w, "of that payloads", mib(r.Payloads))
	figures.Line(w, "and folded versions", mib(r.Folded))
	figures.Line(w, "versions kept", fmt.Sprint(r.Versions))
	figures.Line(w, "all views/one state", fmt.Sprintf("%.2f", r.Ratio))
}

// view has the data that a replica keeps for one unfinalized batch, beside the version in the tree.
type view struct {
	payload []byte
	record  cursor.Batch
}

// Views measures the memory of one state. Then it measures the same state at the same batch, with the versions, payloads
// and records of unfinalized batches. These serve the local layer, the zkVM's input, DA and L1 at the same time.
func Views(ctx context.Context, o ViewsOptions, progress figures.Progress) (*ViewsReport, error) {
	if err := o.Validate(); err != nil {
		return nil, err
	}
	r := &ViewsReport{Batches: o.Batches, Transitions: o.Transitions}
	progress("one state")
	if err := r.measure(ctx, o, false); err != nil {
		return nil, err
	}
	progress("the same state with all views")
	if err := r.measure(ctx, o, true); err != nil {
		return nil, err
	}
	r.Ratio = float64(r.AllViews) / float64(r.OneState)
	return r, nil
}

// measure executes everything anew. It keeps only one version, or, if all is set, everything that a replica keeps.
func (r *ViewsReport) measure(ctx context.Context, o ViewsOptions, all bool) error {
	before := heapSize()
	flow, err := workload.Generator(o.Seed, workload.Options{Accounts: o.Accounts, Markets: o.Markets})
	if err != nil {
		return err
	}
	b := figures.NewStore("native", o.Seed)
	if err := figures.InBatches(ctx, []*figures.Store{b}, flow.Setup(), o.Transitions, (*figures.Store).Apply); err != nil {
		return err
	}
	kept := &versions{tree: b.Tree, recent: o.Recent, live: []tree.Version{figures.Newest(b.Tree).Version}}
	var views []view
	var encoder batch.Encoder
	for n := uint64(1); n <= uint64(o.Batches); n++ {
		if err := ctx.Err(); err != nil {
			return err
		}
		accepted, err := b.Accept(figures.Take(flow, o.Transitions))
		if err != nil {
			return err
		}
		if !all {
			if _, err := b.Seal(); err != nil {
				return err
			}
			continue
		}
		if err := b.Flush(); err != nil {
			return err
		}
		version, root := b.Tree.Seal()
		if err := kept.seal(version); err != nil {
			return err
		}
		v := view{payload: slices.Clip(encoder.Payload(nil, accepted)), record: cursor.Batch{Number: n, Root: root, HeaderHash: sha256.Sum256(root[:])}}
		r.Payloads += uint64(len(v.payload))
		views = append(views, v)
	}
	flow = nil
	took := heapSize() - before
	if all {
		r.AllViews, r.Versions = took, len(kept.live)+len(kept.kept)
		for _, f := range kept.folds {
			r.Folded += f.Bytes()
		}
	} else {
		r.OneState, r.Leaves = took, b.Tree.Stats().Leaves
	}
	runtime.KeepAlive(b)
	runtime.KeepAlive(views)
	runtime.KeepAlive(kept)
	return nil
}

// versions are the versions that a replica keeps (fsm). The newest few are in the tree. Older ones of unfinalized batches
// are folded, and the older they are, the fewer stay.
type versions struct {
	tree   *tree.Tree
	recent int
	live   []tree.Version // the newest
	kept   []uint64       // folded batches, ascending
	folds  []*tree.Fold   // the difference of each folded batch to the next kept one
	first  uint64         // batch of live[0]
}

// seal adds the version of a new batch.
func (v *versions) seal(version tree.Version) error {
	v.live = append(v.live, version)
	if len(v.live) <= v.recent {
		return nil
	}
	newer, err := v.tree.View(v.live[1])
	if err != nil {
		return err
	}
	defer newer.Close()
	older, err := v.tree.View(v.live[0])
	if err != nil {
		return err
	}
	fold, err := tree.NewFold(newer, older)
	older.Close()
	if err != nil {
		return err
	}
	v.kept, v.folds = append(v.kept, v.first), append(v.folds, fold)
	oldest := func(n uint64) bool { return n == 0 }
	for _, n := range tree.Retain(slices.Clone(v.kept), v.first+uint64(v.recent), oldest, max(v.recent, 32)) {
		i := slices.Index(v.kept, n)
		v.folds[i-1] = tree.Join(v.folds[i], v.folds[i-1])
		v.kept, v.folds = slices.Delete(v.kept, i, i+1), slices.Delete(v.folds, i, i+1)
	}
	err = v.tree.Release(v.live[0])
	v.live, v.first = slices.Delete(v.live, 0, 1), v.first+1
	return err
}

// heapSize returns the size of the heap after a collection. The tree's tables are part of it.
func heapSize() uint64 {
	runtime.GC()
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return m.HeapAlloc
}
