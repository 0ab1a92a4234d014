package recovery_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/kzg"
	"github.com/holdfast-rollup/holdfast/sync/layer1/quirk"
	"github.com/holdfast-rollup/holdfast/sync/recovery"
	"github.com/holdfast-rollup/holdfast/sync/replay"
)

// probe returns a probe of the batches that L1 holds now.
func (w *world) probe() recovery.Probe {
	w.t.Helper()
	seen, err := w.contract.Inspect(w.t.Context(), 0, layer1.Latest)
	w.check(err)
	history, err := w.contract.HistoryAfter(w.t.Context(), seen, 0)
	w.check(err)
	after := func(n uint64) (all []replay.Wanted, _ error) {
		for _, e := range history.Commits[n:] {
			all = append(all, replay.Wanted{Number: e.Number, HeaderHash: e.HeaderHash, Ref: e.Ref})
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
		start, err := probe.Check(t.Context(), nil)
		w.check(err)
		_, r := w.newest(recovery.Sources{}, nil)
		if start.Name != r.From || (r.From == "genesis") != (maker == thin) {
			t.Errorf("the probe starts at %s, the recovery at %s", start.Name, r.From)
		}
	}
}

// Whatever the archive has lost, the probe and a recovery begin at the same state, and miss the same batches. A watcher
// that reads that archive gets to the end exactly if they do.
func TestAProbesVerdictIsTheRecoverys(t *testing.T) {
	t.Parallel()
	w := newWorld(t, da.ProviderArchive, batch.PayloadTransitions)
	var posting *layer1.Posting
	for n := range uint64(5) {
		w.batches(2)
		w.checkpoint()
		if n == 2 { // that checkpoint is of a branch which L1 never gets
			w.rollBack(w.anchored)
			w.batches(2)
		}
		if n < 4 { // and the last one is ahead of L1
			w.finalize(0)
		}
		if n == 2 {
			posting = w.pack()
		}
	}
	w.anchor(w.anchored + 1) // which is not verified
	var objects []string
	for _, pattern := range []string{"*/*.batch", "checkpoints/*.json", "chunks/*/*"} {
		found, err := filepath.Glob(filepath.Join(w.archive, pattern))
		w.check(err)
		objects = append(objects, found...)
	}
	const seeds = 60
	starts, incomplete, bridged := map[string]bool{}, 0, 0
	for seed := range uint64(seeds) {
		if seed == seeds/2 {
			w.post(posting)
		}
		restore := w.spoil(objects, rand.New(rand.NewPCG(seed, 0)))
		v := w.compareVerdicts(seed)
		starts[v.Name], incomplete = true, incomplete+min(len(v.Missing), 1)
		archiveOnly := w.probe()
		archiveOnly.Contract = nil
		first, err := archiveOnly.Check(t.Context(), nil)
		if w.check(err); strings.HasPrefix(first.Name, "checkpoint") && strings.HasPrefix(v.Name, "published") {
			bridged++
		}
		restore()
	}
	// The starts are three checkpoints, the published one, and the genesis.
	if len(starts) != 5 || incomplete == 0 || incomplete == seeds || bridged == 0 {
		t.Errorf("the seeds began at %v, %d lacked a batch, and %d passed over one", starts, incomplete, bridged)
	}
}

// compareVerdicts returns the probe's verdict, after it has compared it with a dry run and with a new watcher.
func (w *world) compareVerdicts(seed uint64) recovery.ProbeVerdict {
	t := w.t
	v, err := w.probe().Check(t.Context(), nil)
	w.check(err)
	plan, _, err := w.checked(filepath.Join(t.TempDir(), "data"), "")
	var gaps []uint64
	for _, gap := range plan.Report.Missing {
		for n := gap.First; n <= gap.Last; n++ {
			gaps = append(gaps, n)
		}
	}
	probed, planned := fmt.Sprint(v.Name, v.Missing), fmt.Sprint(plan.Report.From, gaps)
	if probed != planned || (err == nil) != (v.Missing == nil) {
		t.Errorf("seed %d: the probe has %s, the recovery %s (%v)", seed, probed, planned, err)
	}
	f := w.follow(t.TempDir(), w.archive)
	f.until(func(cursor.Heads) bool { return true })
	if reached := f.Machine().Position().Batch; (reached == w.anchored) != (v.Missing == nil) {
		t.Errorf("seed %d: the probe has %s, and a watcher gets to batch %d:\n%s", seed, probed, reached, f.log)
	}
	return v
}

// A payload is lost, and a checkpoint in blobs makes up for it. While the consensus client is down, nobody can tell.
func TestAProbeTakesNoOutageForALoss(t *testing.T) {
	t.Parallel()
	w := newWorld(t, da.ProviderArchive, batch.PayloadTransitions)
	w.finalize(2)
	posting := w.pack()
	posting.Blobs = true
	w.post(posting)
	before := w.archive
	w.emptyArchive()
	if v, err := w.probe().Check(t.Context(), nil); err != nil || !strings.HasPrefix(v.Name, "published") {
		t.Errorf("with the consensus client: %+v, %v", v, err)
	}
	down := httptest.NewServer(http.HandlerFunc(func(answer http.ResponseWriter, _ *http.Request) {
		answer.WriteHeader(http.StatusInternalServerError)
	}))
	defer down.Close()
	_, err := w.probeWithout(down.URL).Check(t.Context(), nil)
	if err == nil || !strings.Contains(err.Error(), "published checkpoint") {
		t.Errorf("without it: %v", err)
	}

	// That checkpoint cannot make up for a later batch, so its outage does not hide the loss.
	w.archive = before
	w.open()
	w.finalize(1)
	lost, err := w.m.Sealed(3)
	w.check(err)
	w.check(w.set.Archive().RemoveBatches(t.Context(), da.ObjectName(lost.Hash)))
	if v, err := w.probeWithout(down.URL).Check(t.Context(), nil); err != nil || !slices.Equal(v.Missing, []uint64{3}) {
		t.Errorf("after the checkpoint: %+v, %v", v, err)
	}
}

// probeWithout returns a probe whose consensus client is one that is down.
func (w *world) probeWithout(beacon string) recovery.Probe {
	config := da.Config{Primary: da.ProviderArchive, Codec: da.CodecZstd, ArchiveURL: "file://" + w.archive}
	config.Beacon.Endpoints = []string{beacon}
	probe := w.probe()
	set, err := da.Open(w.t.Context(), config, w.contract, kzg.NewProver().Hash)
	w.check(err)
	w.t.Cleanup(func() { w.check(set.Close()) })
	probe.Set = set
	return probe
}

// Only a checkpoint on L1 is left. If the endpoint refuses a read that a recovery from it needs, the probe, the dry run
// and the run all fail, and none of them reports a loss.
func TestAnEndpointHidesAPublishedCheckpoint(t *testing.T) {
	t.Parallel()
	for name, refused := range map[string]func(w *world, early uint64, q quirk.Request) bool{
		"old logs": func(_ *world, early uint64, q quirk.Request) bool {
			var filter struct{ FromBlock hexutil.Uint64 }
			return q.Method == "eth_getLogs" && json.Unmarshal(q.Params[0], &filter) == nil &&
				uint64(filter.FromBlock) <= early
		},
		"the list of checkpoints": func(w *world, _ uint64, q quirk.Request) bool {
			var call struct{ To common.Address }
			return q.Method == "eth_call" && json.Unmarshal(q.Params[0], &call) == nil &&
				call.To != common.Address(w.contract.Address())
		},
	} {
		w, _ := newBookWorld(t, da.ProviderArchive, batch.PayloadTransitions)
		book := w.m.Status().Root
		w.finalize(1)
		early := w.chain.Head().Number
		w.finalize(2)
		w.post(w.pack())
		w.emptyArchive()
		probe := w.probe()
		w.through(quirk.Instead(func(q quirk.Request) *quirk.Answer {
			if !refused(w, early, q) {
				return nil
			}
			return quirk.Error(4444, "pruned history unavailable")
		}))
		probe.Set, probe.Contract, probe.Genesis = w.set, w.contract, book
		_, probed := probe.Check(t.Context(), nil)
		config, latest := w.config(filepath.Join(t.TempDir(), "data")), recovery.Target{Kind: recovery.ToLatest}
		plan, checked := recovery.PlanL1(t.Context(), config, latest, "")
		ran := checked
		if checked == nil {
			checked = plan.Check(t.Context())
			_, ran = plan.Run(t.Context())
		}
		for _, err := range []error{probed, checked, ran} {
			if err == nil || errors.Is(err, replay.ErrNoBook) || !strings.Contains(err.Error(), "pruned history") {
				t.Errorf("%s: the probe says %v; the dry run %v; the run %v", name, probed, checked, ran)
				break
			}
		}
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
