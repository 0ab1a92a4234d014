package recovery_test

import (
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/ethereum/go-ethereum/core/types"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/session"
	"github.com/holdfast-rollup/holdfast/sync/archive"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/recovery"
)

// checkAnchoringGoesOn seals a batch under the recovered lineage and anchors it. The contract takes it only after the take-over,
// and only if it follows L1's last batch.
func (w *world) checkAnchoringGoesOn(m *fsm.Machine) {
	w.t.Helper()
	lineage := m.Position().Lineage
	w.m, w.index, w.anchored = m, m.Position().Index, m.Position().Batch
	w.ms = m.Status().ClockMs
	if r := m.Cursor().Epoch(); r.Lineage != lineage || r.Counter != 0 {
		w.t.Fatalf("epoch %+v", r)
	}
	// Invariant 8: no session of the old lineage is re-created, and none of its ids is given again.
	sub := command.Submission{Session: w.session, Sequence: w.sequence + 1, Transition: command.Transition{Kind: command.CancelAll, Account: 1}}
	r := w.must(command.TypeEntry, batch.EncodeEntry(nil, &command.Entry{TimeMs: w.now(), Submissions: []command.Submission{sub}}))
	if r.Receipts[0].Status != session.Expired {
		w.t.Fatalf("the old session answers %s", r.Receipts[0].Status)
	}
	w.session = w.must(command.TypeSessionOpen, command.SessionOpen{Nonce: [16]byte{2}, Owner: "s", TimeMs: w.now()}.Append(nil)).Session
	w.sequence = 0
	b := w.resumed().batch(20)
	if b.Header.Lineage != lineage || b.Header.Lineage == firstLineage {
		w.t.Fatalf("lineage %x", b.Header.Lineage)
	}
	w.anchor(b.Header.Number)
}

// Invariant 9: after the loss of the whole cluster the recovered root is the anchored one, and anchoring goes on under the new
// lineage.
func TestRecoverFromL1(t *testing.T) {
	t.Parallel()
	for _, kind := range []batch.PayloadKind{batch.PayloadTransitions, batch.PayloadDiff} {
		t.Run(kind.String(), func(t *testing.T) {
			w := newWorld(t, da.ProviderArchive, kind)
			w.batch(0)
			for range 5 {
				w.batch(30)
			}
			w.anchor(3)
			w.anchor(6)
			w.verify(1, 4)
			want := w.m.Position()
			w.trade(7) // accepted, never sealed: lost
			sealed, err := w.m.Sealed(6)
			w.check(err)
			r, dir, err := w.run("root 0x"+hex.EncodeToString(want.Root[:]), "", nil)
			w.check(err)
			m := w.recovered(dir)
			if p := m.Position(); p.Root != want.Root || p.Batch != 6 || p.Lineage == want.Lineage {
				t.Fatalf("recovered %+v, want %+v", p, want)
			}
			if h := m.Cursor().Heads(); h.Committed != 6 || h.Proven != 4 || h.Finalized != 4 || h.Sealed != 6 || h.Applied != sealed.Header.LastSequence {
				t.Errorf("heads %+v", h)
			}
			if r.TakeOver == "" || r.From != "genesis" || r.Batches != 6 || r.Lost.Basis != "none" {
				t.Errorf("report %+v", r)
			}
			w.checkAnchoringGoesOn(m)
			w.verify(5, 7)
		})
	}
}

func TestTargets(t *testing.T) {
	t.Parallel()
	w := newWorld(t, da.ProviderArchive, batch.PayloadTransitions)
	w.batch(0)
	for range 3 {
		w.batch(10)
	}
	w.anchor(2)
	seen, err := w.contract.Inspect(t.Context(), 2, layer1.Latest)
	w.check(err)
	w.anchor(4)
	for target, want := range map[string]uint64{
		"latest": 4, "batch 3": 3, "block:" + fmt.Sprint(seen.Block.Number): 2,
		"root " + rootOf(w, 1): 1, "root 0x" + rootOf(w, 4): 4,
	} {
		to, err := recovery.ParseTarget(target)
		w.check(err)
		plan, err := recovery.PlanL1(t.Context(), w.config(t.TempDir()), to, "")
		if err != nil || plan.Report.Batch != want {
			t.Errorf("%s: batch %d, %v; want %d", target, plan.Report.Batch, err, want)
		}
	}
	for _, bad := range []string{"batch 9", "root 0x" + strings.Repeat("ab", 32), "block 99999999"} {
		to, err := recovery.ParseTarget(bad)
		w.check(err)
		if _, err := recovery.PlanL1(t.Context(), w.config(t.TempDir()), to, ""); !errors.Is(err, recovery.ErrNotOnL1) {
			t.Errorf("%s: %v", bad, err)
		}
	}
	for _, bad := range []string{"", "latest 3", "batch", "batch -1", "root 0x12", "yesterday"} {
		if _, err := recovery.ParseTarget(bad); !errors.Is(err, recovery.ErrTarget) {
			t.Errorf("%q: %v", bad, err)
		}
	}
	// A take-over below L1's last batch is refused.
	if _, _, err := w.run("batch 3", "", nil); !errors.Is(err, recovery.ErrBelowL1) {
		t.Errorf("a take-over below L1's last batch: %v", err)
	}
}

// overtakenSigner is a guardian's signer that lets an anchor be mined before it signs.
type overtakenSigner struct {
	layer1.Signer

	anchor func()
}

func (b overtakenSigner) Sign(ctx context.Context, tx *types.Transaction, chainID uint64) (*types.Transaction, error) {
	b.anchor()
	return b.Signer.Sign(ctx, tx, chainID)
}

// An anchor of the lost cluster that is mined right before the take-over makes the run fail. The next run has its batch too.
func TestAnAnchorWasOnItsWay(t *testing.T) {
	t.Parallel()
	w := newWorld(t, da.ProviderArchive, batch.PayloadTransitions)
	w.batch(0)
	w.batch(30)
	w.batch(30)
	w.anchor(2)
	c := w.config(filepath.Join(t.TempDir(), "data"))
	c.TakeOver = overtakenSigner{c.TakeOver, func() { w.anchor(3) }}
	for _, want := range []error{recovery.ErrMoved, nil} {
		plan, err := recovery.PlanL1(t.Context(), c, recovery.Target{Kind: recovery.ToLatest}, "")
		w.check(err)
		if _, err = plan.Run(t.Context()); !errors.Is(err, want) {
			t.Fatalf("%v, want %v", err, want)
		}
		if want != nil && !strings.Contains(err.Error(), "recover again") {
			t.Errorf("no word of what to do next: %v", err)
		}
		c.TakeOver = w.signer(guardian)
	}
	if p := w.recovered(c.Directory).Position(); p != (fsm.Position{Lineage: p.Lineage, Index: p.Index, Batch: 3, Root: w.m.Position().Root}) {
		t.Errorf("recovered %+v, want %+v", p, w.m.Position())
	}
}

// If a run is interrupted after the take-over, the next one keeps the new lineage, and still reports on the old one. This test
// and the next are not parallel: they act in the few blocks before the take-over is final.
func TestInterruptedAfterTheTakeOver(t *testing.T) {
	t.Run("this release", func(t *testing.T) { resumeAfterTheTakeOver(t, false) })
	t.Run("0.3.0", func(t *testing.T) { resumeAfterTheTakeOver(t, true) })
}

func resumeAfterTheTakeOver(t *testing.T, oldWorkFile bool) {
	t.Helper()
	w := newWorld(t, da.ProviderArchive, batch.PayloadTransitions)
	w.batch(0)
	w.batch(30)
	w.anchor(2)
	old := w.m.Position().Lineage
	c := w.config(filepath.Join(t.TempDir(), "data"))
	ctx, interrupt := context.WithCancel(t.Context())
	c.Progress = func(p recovery.Progress) {
		if p.Stage == recovery.StageTakeOver && p.Total > 0 {
			interrupt()
		}
	}
	var lineages []string
	for _, ctx := range []context.Context{ctx, t.Context()} {
		plan, err := recovery.PlanL1(t.Context(), c, recovery.Target{Kind: recovery.ToLatest}, "")
		w.check(err)
		if plan.Report.OldLineage != hex.EncodeToString(old[:]) {
			t.Errorf("recovers lineage %s, was %x", plan.Report.OldLineage, old)
		}
		if _, err = plan.Run(ctx); !errors.Is(err, ctx.Err()) {
			t.Fatal(err)
		}
		lineages = append(lineages, plan.Report.Lineage)
		if c.Progress = nil; err != nil && oldWorkFile {
			text := fmt.Appendf(nil, " %x", old)
			path := filepath.Join(c.Directory+".recovery", "lineage")
			drawn, failed := os.ReadFile(path)
			w.check(errors.Join(failed, os.WriteFile(path, append(drawn, text...), 0o600)))
		}
	}
	if lineages[0] != lineages[1] {
		t.Errorf("lineages %v", lineages)
	}
}

// The take-over is final before the state is written. If a reorganization takes it back, the run sends it again. If that is
// impossible, the run fails with the reason and does not wait for ever.
func TestTheTakeOverIsTakenBack(t *testing.T) {
	w := newWorld(t, da.ProviderArchive, batch.PayloadTransitions)
	w.batch(0)
	w.batch(30)
	w.batch(30)
	w.anchor(2)
	reorg := func(block uint64) {
		w.chain.Stall(true)
		_, err := w.chain.Reorg(w.chain.Head().Number-block+1, 1)
		w.check(err)
		w.chain.DropPending()
		w.chain.Stall(false)
	}
	run := func(meanwhile func(block uint64)) (*fsm.Machine, error) {
		_, dir, err := w.run("latest", "", func(c *recovery.Config) {
			c.Progress = func(p recovery.Progress) { // the first time that the take-over stands in a block
				if then := meanwhile; p.Stage == recovery.StageTakeOver && p.Total > 0 && then != nil {
					meanwhile = nil
					then(p.Total)
				}
			}
		})
		if err != nil {
			return nil, err
		}
		return w.recovered(dir), nil
	}
	m, err := run(reorg)
	w.check(err)
	if seen, ierr := w.contract.Inspect(t.Context(), 0, layer1.Latest); ierr != nil || seen.State.Lineage != m.Position().Lineage {
		t.Errorf("L1 is of lineage %x, %v; recovered %x", seen.State.Lineage, ierr, m.Position().Lineage)
	}
	for name, meanwhile := range map[string]func(uint64){
		"somebody else takes over": func(uint64) { w.abandonTakeOver([16]byte{0xee}) },
		"the guardian takes batches back": func(block uint64) {
			reorg(block)
			first, serr := w.m.SealedHeader(1)
			w.check(serr)
			_, serr = w.contract.Send(t.Context(), w.signer(guardian), w.contract.RevertOrder(2, first.Header.Append(nil)))
			w.check(serr)
		},
	} {
		if _, err = run(meanwhile); !errors.Is(err, recovery.ErrMoved) || !strings.Contains(err.Error(), "recover again") {
			t.Errorf("%s: %v", name, err)
		}
		if _, err = run(nil); err != nil {
			t.Errorf("again, after that %s: %v", name, err)
		}
	}
}

func rootOf(w *world, n uint64) string {
	b, err := w.m.SealedHeader(n)
	w.check(err)
	return hex.EncodeToString(b.Header.PostRoot[:])
}

// A checkpoint is checked against the L1 anchor of its batch, then completed from DA; damaged ones are
// named, and the next source is tried.
func TestRecoverFromCheckpoint(t *testing.T) {
	t.Parallel()
	w := newWorld(t, da.ProviderArchive, batch.PayloadTransitions)
	w.batch(0)
	w.batch(30)
	older := w.checkpoint()
	w.batch(30)
	w.trade(5) // open in the checkpoint, so no anchor covers it
	newer := w.checkpoint()
	w.batch(0)
	w.batch(30)
	w.anchor(5)
	want := w.m.Position()

	r, dir, err := w.run("latest", "", func(c *recovery.Config) { c.TakeOver = nil })
	w.check(err)
	if r.From != "checkpoint "+newer.Name() || r.Batches != 2 || w.recovered(dir).Position().Root != want.Root {
		t.Fatalf("from %s, %d batches", r.From, r.Batches)
	}
	m := w.recovered(dir)
	for _, s := range m.Unfinalized() { // a later seal of the same number must have a higher index
		if s.Index > m.AppliedIndex() {
			t.Errorf("batch %d is stated as of index %d, the new log begins at %d", s.Batch, s.Index, m.AppliedIndex())
		}
	}

	// A manifest may lie. One that gives the newer state an earlier batch's number is skipped.
	b3, err := w.m.Sealed(3)
	w.check(err)
	b2, err := w.m.Sealed(2)
	w.check(err)
	w.check(os.Remove(filepath.Join(w.archive, "checkpoints", newer.Name()+".json")))
	if newer.HeaderHash != b3.Hash {
		t.Fatalf("the newer checkpoint is of batch %d", newer.Batch)
	}
	forged := *newer
	forged.Batch, forged.HeaderHash, forged.Index = 2, b2.Hash, newer.Index+1
	raw, err := json.Marshal(forged)
	w.check(err)
	name := filepath.Join(w.archive, "checkpoints", forged.Name()+".json")
	w.check(os.WriteFile(name, raw, 0o600))
	r, dir, err = w.run("latest", "", func(c *recovery.Config) { c.TakeOver = nil })
	w.check(err)
	if r.From != "checkpoint "+older.Name() || w.recovered(dir).Position().Root != want.Root || len(r.Refused) != 1 {
		t.Fatalf("from %s, refused %+v", r.From, r.Refused)
	}
	w.check(os.Remove(name))
	raw, err = json.Marshal(newer)
	w.check(err)
	w.check(os.WriteFile(filepath.Join(w.archive, "checkpoints", newer.Name()+".json"), raw, 0o600))

	path := filepath.Join(w.archive, "chunks")
	chunk := func(m *archive.Manifest) string {
		name := hex.EncodeToString(m.Chunks[0].SHA256[:])
		return filepath.Join(path, name[:2], name)
	}
	damage(t, chunk(newer))
	r, dir, err = w.run("latest", "", func(c *recovery.Config) { c.TakeOver = nil })
	w.check(err)
	if r.From != "checkpoint "+older.Name() || r.Batches != 3 || w.recovered(dir).Position().Root != want.Root {
		t.Fatalf("from %s, %d batches", r.From, r.Batches)
	}
	if len(r.Refused) != 1 || !strings.Contains(r.Refused[0].Why, "chunk 0") {
		t.Errorf("refused %+v", r.Refused)
	}

	w.check(os.Remove(chunk(older)))
	r, dir, err = w.run("latest", "", func(c *recovery.Config) { c.TakeOver = nil })
	w.check(err)
	if r.From != "genesis" || len(r.Refused) != 2 || w.recovered(dir).Position().Root != want.Root {
		t.Fatalf("from %s, refused %+v", r.From, r.Refused)
	}
	// If the caller names a checkpoint, no other start is tried.
	if _, _, err = w.run("latest", newer.Name(), nil); !errors.Is(err, archive.ErrDamaged) {
		t.Errorf("a damaged checkpoint by name: %v", err)
	}
	_, _, err = w.run("batch 1", newer.Name(), nil)
	if !errors.Is(err, archive.ErrNoCheckpoint) || !strings.Contains(err.Error(), "is above the target") {
		t.Errorf("a checkpoint that does not lead to the target: %v", err)
	}
}

// DA that returns the wrong bytes is treated as absent and the next source is tried. Here the archive is
// damaged and half empty, and L1's call data has the payloads; the headers come from the commits.
func TestRecoverWithoutTheArchive(t *testing.T) {
	t.Parallel()
	w := newWorld(t, da.ProviderCalldata, batch.PayloadTransitions)
	w.batch(0)
	for range 3 {
		w.batch(20)
	}
	w.anchor(4)
	want := w.m.Position()
	for n := uint64(1); n <= 4; n++ {
		b, err := w.m.SealedHeader(n)
		w.check(err)
		path := batchFile(w.archive, b.Hash)
		if n%2 == 0 {
			damage(t, path)
		} else {
			w.check(os.Remove(path))
		}
	}
	r, dir, err := w.run("latest", "", nil)
	w.check(err)
	m := w.recovered(dir)
	if m.Position().Root != want.Root || !strings.Contains(strings.Join(r.Sources, ";"), da.ProviderCalldata.String()) {
		t.Errorf("root %x from %q", m.Position().Root, r.Sources)
	}
	w.checkAnchoringGoesOn(m)
}

// If the archive has lost a payload and L1 has only its hash, the recovery fails.
func TestLostPayloadEndsTheRecovery(t *testing.T) {
	t.Parallel()
	w := newWorld(t, da.ProviderArchive, batch.PayloadTransitions)
	w.batch(0)
	b := w.batch(10)
	w.batch(10)
	w.anchor(3)
	damage(t, batchFile(w.archive, b.Hash))
	_, dir, err := w.run("latest", "", nil)
	if !errors.Is(err, da.ErrAbsent) || !strings.Contains(err.Error(), "batch 2") || !strings.Contains(err.Error(), `--to "batch 1"`) {
		t.Fatalf("%v", err)
	}
	if _, serr := os.Stat(filepath.Join(dir, "VERSION")); !errors.Is(serr, os.ErrNotExist) {
		t.Errorf("a directory was made: %v", serr)
	}
	// The replayed state is saved, and a second run goes on from it once the payload is back.
	sealed, err := w.m.Sealed(2)
	w.check(err)
	_, err = w.set.Archive().Publish(t.Context(), sealed.Header, sealed.Payload)
	w.check(err)
	to, _ := recovery.ParseTarget("latest")
	plan, err := recovery.PlanL1(t.Context(), w.config(dir), to, "")
	w.check(err)
	if plan.Report.From != "state 1" || plan.Report.Batches != 2 {
		t.Fatalf("the second run begins at %s", plan.Report.From)
	}
	r, err := plan.Run(t.Context())
	w.check(err)
	if m := w.recovered(dir); m.Position().Root != w.m.Position().Root || r.From != "state 1" {
		t.Errorf("from %s, root %x", r.From, m.Position().Root)
	}
	if _, err := os.Stat(dir + ".recovery"); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("the work directory stays: %v", err)
	}
}

// Invariant 9: nothing is recovered over existing data.
func TestNothingIsOverwritten(t *testing.T) {
	t.Parallel()
	w := newWorld(t, da.ProviderArchive, batch.PayloadTransitions)
	w.batch(0)
	w.anchor(1)
	_, dir, err := w.run("latest", "", nil)
	w.check(err)
	to, _ := recovery.ParseTarget("latest")
	plan, err := recovery.PlanL1(t.Context(), w.config(dir), to, "")
	w.check(err)
	if _, err = plan.Run(t.Context()); err == nil || !strings.Contains(err.Error(), "not empty") {
		t.Fatalf("%v", err)
	}
}

// The report states the loss by the leader's signed mark. A mark of another signer is refused.
func TestLossIsStated(t *testing.T) {
	t.Parallel()
	w := newWorld(t, da.ProviderArchive, batch.PayloadTransitions)
	w.batch(0)
	w.batch(10)
	w.anchor(2)
	standing := w.m.Status().Heads.Applied
	w.batch(25)
	w.trade(9)
	by := archive.Authority{ChainID: w.chain.ChainID(), Contract: w.contract.Address()}
	s := w.m.Status()
	mark := archive.Mark{Lineage: s.Lineage, Term: 3, Index: s.Index, Sequence: s.Heads.Applied, Batch: s.Batch, TimeMs: w.ms, Node: "old"}
	w.check(archive.WriteMark(t.Context(), w.set.Archive(), w.signer(submitter), by, mark))
	forged := mark
	forged.Term, forged.Sequence = 4, mark.Sequence*2
	w.check(archive.WriteMark(t.Context(), w.set.Archive(), w.signer(prover), by, forged))
	r, _, err := w.run("latest", "", func(c *recovery.Config) { c.TakeOver = nil })
	w.check(err)
	if l := r.Lost; l.Basis != "mark" || l.Batches != 1 || l.FirstSequence != standing+1 || l.LastSequence != mark.Sequence || l.Transitions != mark.Sequence-standing {
		t.Errorf("lost %+v; recovered to %d, mark at %d", l, standing, mark.Sequence)
	}
	if !strings.HasPrefix(r.Lost.Text, fmt.Sprintf("all that was accepted after sequence %d;", standing)) {
		t.Errorf("the text does not begin with where the loss does: %s", r.Lost.Text)
	}
	if len(r.Refused) != 1 || !strings.Contains(r.Refused[0].Why, "submitter") {
		t.Errorf("the forged mark: %+v", r.Refused)
	}
	// Without an L1 the submitter is unknown. The report names the signer, and does not call it the leader.
	three, err := w.m.Sealed(3)
	w.check(err)
	plan, err := recovery.PlanDA(t.Context(), w.config(filepath.Join(t.TempDir(), "data")), three.Header.PostRoot)
	w.check(err)
	r, err = plan.Run(t.Context())
	w.check(err)
	if l := r.Lost; l.By == "" || !strings.Contains(l.Text, l.By) || strings.Contains(l.Text, "leader's") {
		t.Errorf("lost, without an L1: %+v", l)
	}
}

// The plan reads L1 only from its newest checkpoint on. If that one is damaged, it goes back as far as it must.
func TestOlderStartsAreComparedWhenNeeded(t *testing.T) {
	t.Parallel()
	w := newWorld(t, da.ProviderArchive, batch.PayloadTransitions)
	var made []*archive.Manifest
	for range 4 {
		w.batch(30)
		w.batch(30)
		made = append(made, w.checkpoint())
	}
	w.batch(3)
	w.anchor(9)
	w.verify(1, 9)
	_, err := w.chain.Mine(8)
	w.check(err)
	for _, target := range []string{"batch 3", "root " + fmt.Sprintf("%x", made[1].Root[:])} {
		if r, _, failed := w.run(target, "", func(c *recovery.Config) { c.TakeOver = nil }); failed != nil || r.FromBatch != r.Batch/2*2 {
			t.Errorf("%s: %+v, %v", target, r, failed)
		}
	}
	for i := len(made); i >= 0; i-- {
		if i < len(made) {
			chunk := fmt.Sprintf("%x", made[i].Chunks[0].SHA256[:])
			damage(t, filepath.Join(w.archive, "chunks", chunk[:2], chunk))
		}
		r, dir, failed := w.run("latest", "", func(c *recovery.Config) { c.TakeOver = nil })
		if failed != nil || r.FromBatch != uint64(2*i) || w.recovered(dir).Position().Root != w.m.Position().Root {
			t.Fatalf("with %d intact checkpoints: %+v, %v", i, r, failed)
		}
	}
}
