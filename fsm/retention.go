package fsm

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/tree"
)

// Which versions are kept is a function of the log. The machine keeps the versions of the batches from the newest finalized one
// on, and of the genesis's RecentVersions newest ones. Of those far behind the newest it keeps fewer and fewer (tree.Retain).
//
// Recent versions, and those above the executed head, are in the tree. The next sealing folds older ones (tree.Fold): a fold
// leads from the next kept version to its own. A folded version takes a tenth of the memory, but Machine.View has to unfold
// it first, and then compares its root.

// foldsRecent is how many of the newest versions are all kept, folded or not. Of older ones only some are kept.
const foldsRecent = 32

// keptVersion is a batch whose version is kept, either in the tree or folded onto the next kept one.
type keptVersion struct {
	batch   uint64
	version tree.Version // 0 if it is folded
	root    tree.Hash
	folds   []*tree.Fold // for tree.Join; replaced, never written
}

func (v keptVersion) folded() bool { return v.version == 0 }

// versionSet has the kept versions of a replica. Folded versions come before those in the tree, and the newest version is always
// in the tree.
type versionSet struct {
	kept        []keptVersion  // ascending; the last one is that of the newest sealed batch
	foldedBelow uint64         // every replica has folded the versions below this batch; a restored one also later ones
	releases    []tree.Version // the next writer of the tree releases them
}

// newest returns the version of the newest sealed batch.
func (s *versionSet) newest() keptVersion { return s.kept[len(s.kept)-1] }

// index returns the place of the version of batch n, and whether it is kept.
func (s *versionSet) index(n uint64) (int, bool) {
	return slices.BinarySearchFunc(s.kept, n, func(v keptVersion, n uint64) int { return cmp.Compare(v.batch, n) })
}

// keepsFrom reports whether the versions of batch n and of all later batches are kept.
func (s *versionSet) keepsFrom(n uint64) bool {
	i, kept := s.index(n)
	return kept && uint64(len(s.kept)-i) == s.newest().batch-n+1
}

// atOrBelow returns the newest kept version at or below a batch.
func (s *versionSet) atOrBelow(n uint64) (keptVersion, bool) {
	i, exact := s.index(n)
	if exact {
		return s.kept[i], true
	}
	if i == 0 {
		return keptVersion{}, false
	}
	return s.kept[i-1], true
}

// retain releases versions and payloads that nothing needs any more. It runs at fixed points of the log, so that every replica
// keeps the same ones.
func (r *replica) retain() {
	heads := r.cursor.Heads()
	base := r.versions.thin(heads, uint64(r.genesis.Limits.RecentVersions))
	r.sealed = r.sealed.retained(base, heads.Committed, r.genesis.Limits)
	r.releaseReverted()
}

// thin removes the versions below base, and more and more of those far behind the newest. base is the batch at whose version a
// rollback to the finalized batch begins.
func (s *versionSet) thin(heads cursor.Heads, recent uint64) (base uint64) {
	newest := s.newest().batch
	batches, base := make([]uint64, len(s.kept)), heads.Finalized
	for i, v := range s.kept {
		batches[i] = v.batch
		if v.batch <= heads.Finalized {
			base = v.batch
		}
	}
	needed := func(n uint64) bool { return n >= min(heads.Executed, s.foldedBelow) || n == base }
	thinned := tree.Retain(batches, newest, needed, int(max(recent, foldsRecent)))
	s.kept = slices.Clone(s.kept)
	for _, n := range batches {
		if old := n < base && n+recent <= newest && !needed(n); old || slices.Contains(thinned, n) {
			s.forget(n)
		}
	}
	return base
}

// forget removes a folded version from s.kept. The caller owns that slice.
func (s *versionSet) forget(n uint64) {
	i, _ := s.index(n)
	v := s.kept[i]
	if !v.folded() {
		panic(fmt.Sprintf("fsm: version of batch %d is let go and not folded", n))
	}
	if i > 0 {
		before := &s.kept[i-1]
		before.folds = slices.Concat(v.folds, before.folds)
	}
	s.kept = slices.Delete(s.kept, i, i+1)
}

// dropBefore removes the versions that a replay from batch n on does not need, and reports whether there were any.
func (s *versionSet) dropBefore(n uint64) bool {
	older := 0
	for older+1 < len(s.kept) && s.kept[older+1].batch <= n {
		older++
	}
	if older == 0 {
		return false
	}
	for _, v := range s.kept[:older] {
		if !v.folded() {
			s.releases = append(s.releases, v.version)
		}
	}
	s.kept = slices.Clone(s.kept[older:])
	return true
}

// folding is a sealing's work on one older version: it folds the version, or joins its folds.
type folding struct {
	batch         uint64
	version, next tree.Version // to be folded, onto next
	chain         []*tree.Fold // to be joined
	fold          *tree.Fold   // the outcome
}

// foldBelow returns the next value of versionSet.foldedBelow, for the seal of batch n, which is cut now. A snapshot has the
// value, because a replica that restores the cut batch may have other heads by then.
func (r *replica) foldBelow(n uint64) uint64 {
	recent := uint64(r.genesis.Limits.RecentVersions)
	return max(r.versions.foldedBelow, min(r.cursor.Heads().Executed, n-min(recent, n)))
}

// foldable lists the work after which all versions below a batch are folded, each with one fold.
func (s *versionSet) foldable(below uint64) (work []*folding) {
	for i, v := range s.kept {
		switch {
		case v.folded() && len(v.folds) > 1:
			work = append(work, &folding{batch: v.batch, chain: v.folds})
		case !v.folded() && v.batch < below:
			work = append(work, &folding{batch: v.batch, version: v.version, next: s.kept[i+1].version})
		}
	}
	return work
}

func (f *folding) run(t *tree.Tree) error {
	if f.chain != nil {
		f.fold = tree.Join(f.chain...)
		return nil
	}
	newer, err := t.View(f.next)
	if err != nil {
		return fmt.Errorf("fold the version of batch %d: %w", f.batch, err)
	}
	defer newer.Close()
	older, err := t.View(f.version)
	if err != nil {
		return fmt.Errorf("fold the version of batch %d: %w", f.batch, err)
	}
	defer older.Close()
	f.fold, err = tree.NewFold(newer, older)
	return err
}

// foldOlder folds all versions but the newest, because a long replay would fill the tree.
func (s *versionSet) foldOlder(t *tree.Tree) error {
	folds := s.foldable(s.newest().batch)
	for _, f := range folds {
		if err := f.run(t); err != nil {
			return err
		}
	}
	s.takeFolds(folds)
	return freeVersions(t, s.takeReleases())
}

// takeReleases returns the versions that the caller must now release from the tree.
func (s *versionSet) takeReleases() []tree.Version {
	releases := s.releases
	s.releases = nil
	return releases
}

// freeVersions releases versions that retention no longer keeps.
func freeVersions(t *tree.Tree, versions []tree.Version) error {
	for _, v := range versions {
		if err := t.Release(v); err != nil {
			return fmt.Errorf("release a version: %w", err)
		}
	}
	return nil
}

// takeFolds replaces versions by their folds.
func (s *versionSet) takeFolds(folds []*folding) {
	s.kept = slices.Clone(s.kept)
	for _, f := range folds {
		i, kept := s.index(f.batch)
		if !kept {
			continue
		}
		v := &s.kept[i]
		if !v.folded() {
			s.releases = append(s.releases, v.version)
			v.version, v.folds = 0, []*tree.Fold{f.fold}
			continue
		}
		more := v.folds[:len(v.folds)-len(f.chain)] // folds that were added in the meantime
		v.folds = append(slices.Clone(more), f.fold)
	}
}

// chainTo returns the oldest version in the tree at or above version i, and the folds that lead from there to version i.
func (s *versionSet) chainTo(i int) (live keptVersion, folds []*tree.Fold) {
	k := i
	for s.kept[k].folded() {
		k++
	}
	live = s.kept[k]
	for k--; k >= i; k-- {
		folds = append(folds, s.kept[k].folds...)
	}
	return live, folds
}

// rewind takes the tree back to a kept version, which is the newest one afterwards. If the version was not folded, undone has
// the changes that were undone.
func (s *versionSet) rewind(t *tree.Tree, from keptVersion) (undone []tree.Change, err error) {
	i, _ := s.index(from.batch)
	live, folds := s.chainTo(i)
	if undone, err = t.Undo(live.version); err != nil {
		return nil, err
	}
	at := live
	if from.folded() {
		if err = t.ApplyFold(tree.Join(folds...)); err != nil {
			return nil, err
		}
		version, root := t.Seal()
		if root != from.root {
			return nil, fmt.Errorf("unfold the version of batch %d: %w", from.batch, errWrongRoot)
		}
		at, undone = keptVersion{batch: from.batch, version: version, root: root}, nil
		if err = t.Release(live.version); err != nil {
			return nil, err
		}
	}
	s.kept = append(slices.Clone(s.kept[:i]), at)
	s.foldedBelow = min(s.foldedBelow, from.batch)
	return undone, nil
}

// View pins the version of batch n; 0 is the state that the history began with. Only one goroutine may use the view, and the
// caller closes it. The version of an older batch is unfolded first, which takes time and memory in proportion to the changes
// since then. Errors: ErrUnknownBatch, ErrVersionReleased.
func (m *Machine) View(n uint64) (*tree.View, error) {
	live, root, folds, err := m.viewOf(n)
	if err != nil || len(folds) == 0 {
		return live, err
	}
	view, err := live.Unfold(tree.Options{Hasher: m.config.Hasher}, root, folds...)
	if err != nil {
		return nil, fmt.Errorf("version of batch %d: %w", n, err)
	}
	return view, nil
}

func (m *Machine) viewOf(n uint64) (live *tree.View, root tree.Hash, folds []*tree.Fold, err error) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	r := m.r
	if n > r.newestBatch() {
		return nil, root, nil, fmt.Errorf("batch %d of %d: %w", n, r.newestBatch(), ErrUnknownBatch)
	}
	i, kept := r.versions.index(n)
	if !kept {
		return nil, root, nil, fmt.Errorf("version of batch %d: %w", n, ErrVersionReleased)
	}
	version, folds := r.versions.chainTo(i)
	live, err = r.tree.View(version.version)
	return live, r.versions.kept[i].root, folds, err
}
