package recovery_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/recovery"
)

// probe returns a probe of the batches that L1 holds now.
func (w *world) probe() recovery.Probe {
	w.t.Helper()
	history, err := w.contract.History(w.t.Context(), layer1.Latest)
	w.check(err)
	after := func(n uint64) (all []recovery.Wanted, _ error) {
		for _, e := range history.Commits[n:] {
			all = append(all, recovery.Wanted{Number: e.Number, HeaderHash: e.HeaderHash, Ref: e.Ref})
		}
		return all, nil
	}
	return recovery.Probe{Set: w.set, Contract: w.contract, Last: history.State.LastCommitted, After: after}
}

// The probe passes over a checkpoint that a recovery would refuse: one that lacks batches which L1 has not verified.
func TestProbeStartsWhereTheRecoveryDoes(t *testing.T) {
	t.Parallel()
	w := newDecidingWorld(t, fsm.Version)
	w.batches(29)
	w.anchor(30)
	probe := w.probe()
	thin, _ := w.recoverBy("da", copies{})
	for _, maker := range []*world{thin, w} {
		maker.checkpoint()
		start, err := probe.Start(t.Context())
		w.check(err)
		_, r := w.newest(recovery.Sources{}, nil)
		if start.Name != r.From || (r.From == "genesis") != (maker == thin) {
			t.Errorf("the probe starts at %s, the recovery at %s", start.Name, r.From)
		}
	}
}

// Whatever the archive has lost, the probe and a recovery begin at the same state, and miss the same batches.
func TestAProbesVerdictIsTheRecoverys(t *testing.T) {
	t.Parallel()
	w := newWorld(t, da.ProviderArchive, batch.PayloadTransitions)
	for n := range uint64(5) {
		w.batches(2)
		w.checkpoint()
		if n == 2 { // that checkpoint is of a branch which L1 never gets
			w.rollBack(w.anchored)
			w.batches(2)
		}
		if n < 4 { // and the last one is ahead of L1
			w.anchor(w.m.Position().Batch)
		}
	}
	var objects []string
	for _, pattern := range []string{"*.batch", "checkpoints/*.json", "chunks/*/*"} {
		found, err := filepath.Glob(filepath.Join(w.archive, pattern))
		w.check(err)
		objects = append(objects, found...)
	}
	probe, starts, incomplete := w.probe(), map[string]bool{}, 0
	for seed := range uint64(40) {
		restore := w.spoil(objects, rand.New(rand.NewPCG(seed, 0)))
		start, err := probe.Start(t.Context())
		w.check(err)
		var missing, gaps []uint64
		w.check(probe.Fetch(t.Context(), start.Needed, func(b recovery.Wanted, h *batch.Header) {
			if h == nil {
				missing = append(missing, b.Number)
			}
		}))
		plan, _, err := w.checked(filepath.Join(t.TempDir(), "data"), "")
		for _, gap := range plan.Report.Missing {
			for n := gap.First; n <= gap.Last; n++ {
				gaps = append(gaps, n)
			}
		}
		probed, planned := fmt.Sprint(start.Name, missing), fmt.Sprint(plan.Report.From, gaps)
		if probed != planned || (err == nil) != (missing == nil) {
			t.Errorf("seed %d: the probe has %s, the recovery %s (%v)", seed, probed, planned, err)
		}
		starts[start.Name], incomplete = true, incomplete+min(len(missing), 1)
		restore()
	}
	if len(starts) != 4 || incomplete == 0 || incomplete == 40 { // three checkpoints, and the genesis
		t.Errorf("the seeds began at %v, and %d lacked a batch", starts, incomplete)
	}
}

// spoil removes or damages a third of the files.
func (w *world) spoil(files []string, random *rand.Rand) (restore func()) {
	w.t.Helper()
	intact := map[string][]byte{}
	for _, file := range files {
		if random.IntN(3) > 0 {
			continue
		}
		content, err := os.ReadFile(file)
		w.check(err)
		if intact[file] = content; random.IntN(2) == 0 {
			damage(w.t, file)
		} else {
			w.check(os.Remove(file))
		}
	}
	return func() {
		for file, content := range intact {
			w.check(os.WriteFile(file, content, 0o600))
		}
	}
}
