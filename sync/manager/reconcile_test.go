package manager_test

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/tree"
	"github.com/holdfast-rollup/holdfast/jepsen/seeds"
	"github.com/holdfast-rollup/holdfast/sync/consistency"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/contract"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
	"github.com/holdfast-rollup/holdfast/sync/layer1/quirk"
	"github.com/holdfast-rollup/holdfast/sync/manager"
	"github.com/holdfast-rollup/holdfast/sync/reconcile"
)

// newReconcilingRig is a rig whose leader acts by the default strategy.
func newReconcilingRig(t *testing.T, proofs bool) *rig {
	t.Helper()
	return startRig(&rig{t: t, strategy: consistency.L1Wins, proofs: proofs})
}

// submitAndCommit submits and waits until all of it is on L1 at depth.
func (r *rig) submitAndCommit(n int) {
	r.t.Helper()
	r.submit(n)
	r.awaitSettled()
}

// sealUnanchored takes the signer down and seals batches that the cluster cannot anchor. It returns the last batch before them.
func (r *rig) sealUnanchored(n int) uint64 {
	r.t.Helper()
	r.submitter.down.Store(true)
	before := r.heads().Sealed
	r.submit(n)
	r.eventually("sealed and not anchored", func() bool {
		status := r.leader().machine.Status()
		return status.AllSealed() && status.Heads.Sealed > before && status.Heads.Executed == status.Heads.Sealed
	})
	return before
}

// order has the leader reconcile, or say how it would.
func (r *rig) order(o reconcile.Order, dryRun bool) (got manager.Reconciled) {
	r.t.Helper()
	o.Who = "test"
	r.eventually("a leader that takes orders", func() bool {
		var err error
		if dryRun {
			got, err = r.leader().manager.Reconcile(r.t.Context(), o, true, nil)
		} else {
			got, err = consentTo(r.t.Context(), r.leader().manager, o)
		}
		if errors.Is(err, manager.ErrNotLeading) {
			return false
		}
		r.check(err)
		return true
	})
	if !dryRun && got.Record.Outcome == cursor.Done && got.Decision.Plan.Action == cursor.ActionRollBack {
		r.resumeAfter(cursor.ClosedByRollback(0, r.leader().machine.Status().MinVersion).Kind)
	}
	return got
}

// mustReconcile gives the leader an order, whose plan must be carried out to its end.
func (r *rig) mustReconcile(o reconcile.Order) {
	r.t.Helper()
	if got := r.order(o, false); got.Record.Outcome != cursor.Done {
		r.t.Fatalf("%+v", got)
	}
}

// haltByForeignCommit commits a rival's batches on L1, and waits until the cluster has halted intake and anchoring.
func (r *rig) haltByForeignCommit(batches ...*fsm.SealedBatch) {
	r.t.Helper()
	r.commit(batches...)
	r.awaitHalt(command.ScopeIntake | command.ScopeAnchoring)
}

// awaitAdopted waits until the leader's batch n has this header hash.
func (r *rig) awaitAdopted(n uint64, hash [32]byte) {
	r.t.Helper()
	r.eventually("the batch of L1 is adopted", func() bool {
		mine, err := r.leader().machine.SealedHeader(n)
		return err == nil && mine.Hash == hash
	})
}

// adoptsUntil orders the leader to adopt L1's batches, and makes its steps fail at a place. done gets the order's result.
func (r *rig) adoptsUntil(place string) (leader *replica, done <-chan error) {
	r.t.Helper()
	r.failing.Store(new(place + manager.Unrecorded))
	return r.leader(), r.orderAside(reconcile.Order{AcceptForeign: true})
}

// An unverified foreign batch stops intake and anchoring. On an operator's order the cluster adopts it from DA and checks every
// root. The batches that it had sealed instead go to the Reverted stream.
func TestForeignBatchesAreAdoptedOnAnOrder(t *testing.T) {
	t.Parallel()
	r := newReconcilingRig(t, false)
	r.submitAndCommit(300)
	n := r.sealUnanchored(250)
	v := r.rival(n)
	foreign := []*fsm.SealedBatch{v.seal(150), v.seal(90), v.seal(40)}
	r.haltByForeignCommit(foreign...)
	if got := r.order(reconcile.Order{}, true); got.Decision.Verb != reconcile.Stop || !strings.Contains(got.Decision.Exit, "--accept-foreign") {
		t.Fatalf("without a word: %+v", got.Decision)
	}
	before := r.leader().machine.Position()
	plan := r.order(reconcile.Order{AcceptForeign: true}, true)
	if plan.Decision.Verb != reconcile.Act || plan.Decision.First != n+1 || len(plan.Decision.Plan.Adopts) != 3 || plan.Difference == nil || plan.Difference.Total == 0 {
		t.Fatalf("dry run: %+v, difference %+v", plan.Decision, plan.Difference)
	}
	if after := r.leader().machine.Position(); after.Root != before.Root || len(r.cursor().Rollbacks()) != 0 {
		t.Fatal("a dry run changed something")
	}
	r.mustReconcile(reconcile.Order{AcceptForeign: true})
	r.submitter.down.Store(false)
	r.awaitSettled()
	for _, b := range foreign {
		if mine, err := r.leader().machine.SealedHeader(b.Header.Number); err != nil || mine.Hash != b.Hash {
			t.Errorf("batch %d is %+v, %v", b.Header.Number, mine, err)
		}
	}
	for _, x := range r.replicas {
		removed, err := x.machine.Reverted(1)
		if err != nil || len(removed.Batches) == 0 || removed.Record.To != n {
			t.Errorf("%s: the Reverted stream has %+v, %v", x.id, removed.Record, err)
		}
	}
	r.accepted = 0 // some of it was rolled back
	r.submit(200)
	r.awaitFinalAndConsistent()
}

// A foreign batch that L1 verified by a proof, from an allow-listed submitter, is adopted without an operator.
func TestVerifiedForeignBatchIsAdoptedByTheStrategy(t *testing.T) {
	t.Parallel()
	r := newReconcilingRig(t, true)
	r.submitAndCommit(200)
	n := r.sealUnanchored(100)
	v := r.rival(n)
	b := v.seal(120)
	r.haltByForeignCommit(b) // not verified yet
	v.verify(1)
	r.failover()
	r.awaitAdopted(n+1, b.Hash)
	r.submitter.down.Store(false)
	r.eventually("intake goes on", func() bool { return !r.cursor().Halted(command.ScopeIntake) })
	r.submit(50)
	r.awaitSettled()
	if heads := r.heads(); heads.Proven < n+1 {
		t.Errorf("L1 verified batch %d, heads %+v", n+1, heads)
	}
	record, _ := r.cursor().Reconciliation()
	if record.Plan.Who != "strategy l1_wins" || record.Outcome != cursor.Done {
		t.Errorf("%+v", record)
	}
}

// An L1 payload whose execution does not give the anchored root is never adopted, not even on an order. When the guardian has
// taken it back, the cluster goes on by itself.
func TestWrongPayloadIsNeverAdopted(t *testing.T) {
	t.Run("another root", func(t *testing.T) {
		testNeverAdopted(t, "post-root", func(_ *rival, forged *fsm.SealedBatch) { forged.Header.PostRoot[5] ^= 1 })
	})
	// The contract takes this payload kind, and this lineage cannot. No rollback may begin for it.
	t.Run("net diffs", func(t *testing.T) {
		testNeverAdopted(t, "payload kind", func(v *rival, forged *fsm.SealedBatch) {
			n := forged.Header.Number
			before, err := v.m.View(n - 1)
			v.r.check(err)
			defer before.Close()
			after, err := v.m.View(n)
			v.r.check(err)
			defer after.Close()
			var changes []tree.Change
			v.r.check(tree.Diff(before, after, func(key, _, value []byte) error {
				changes = append(changes, tree.Change{Key: slices.Clone(key), Value: slices.Clone(value), Delete: value == nil})
				return nil
			}))
			forged.Payload = batch.EncodeDiff(nil, changes)
			forged.Header.PayloadKind, forged.Header.PayloadHash = batch.PayloadDiff, sha256.Sum256(forged.Payload)
		})
	})
}

func testNeverAdopted(t *testing.T, why string, forge func(v *rival, forged *fsm.SealedBatch)) {
	t.Helper()
	t.Parallel()
	r := newReconcilingRig(t, false)
	r.submitAndCommit(200)
	r.awaitFinal()
	heads := r.heads()
	parent := r.sealedHeader(heads.Sealed)
	v := r.rival(heads.Sealed)
	forged := *v.seal(50)
	forge(v, &forged)
	_, err := r.da.Archive().Publish(t.Context(), forged.Header, forged.Payload)
	r.check(err)
	r.haltByForeignCommit(&forged)
	r.failover()
	got := r.order(reconcile.Order{AcceptForeign: true}, false)
	if got.Decision.Verb != reconcile.Stop || !strings.Contains(got.Decision.Exit, "revert") || !strings.Contains(got.Decision.Reason, why) {
		t.Fatalf("%+v", got)
	}
	if now := r.leader().machine.Position(); now.Root != parent.Header.PostRoot || len(r.cursor().Rollbacks()) != 0 {
		t.Errorf("something was taken back for it: %+v", now)
	}
	r.guardianReverts(heads.Sealed+1, &parent.Header)
	r.awaitSettled() // the cause is gone: the halts end by themselves
	r.submit(100)
	r.awaitFinalAndConsistent()
}

// The contract takes headers that no cluster can seal. Such a header stops intake and anchoring too, and the halt names its
// exits.
func TestForeignHeaderOfNoBatch(t *testing.T) {
	t.Parallel()
	r := newReconcilingRig(t, false)
	r.submitAndCommit(200)
	parent := r.sealedHeader(r.heads().Sealed)
	forged := r.rival(parent.Header.Number).seal(50).Header
	forged.Transitions = 0
	c, ref := r.l1Contract(), da.ArchiveRef(forged)
	_, err := c.Send(t.Context(), r.signer(submitterKey), layer1.Order{Name: "commit", Data: contract.NewHoldfast().PackCommitBatches(
		r.cursor().Epoch().Counter, [][]byte{forged.Append(nil)},
		[]contract.DaRef{{Provider: ref.Provider, Codec: ref.Codec, Commitment: ref.Commitment, Size: ref.Bytes, Extra: ref.Extra}},
	)})
	r.check(err)
	r.awaitHalt(command.ScopeIntake | command.ScopeAnchoring)
	r.guardianReverts(forged.Number, &parent.Header)
	r.awaitSettled()
}

// The duties never undo a guardian's revert. Both of the operator's exits work.
func TestGuardianRevertsAreNotUndoneByDuties(t *testing.T) {
	t.Parallel()
	r := newReconcilingRig(t, true)
	r.submitAndCommit(200)
	for range 3 {
		r.submitAndCommit(120)
	}
	heads := r.heads()
	keep := heads.Sealed - 2
	parent := r.sealedHeader(keep)

	r.guardianReverts(keep+1, &parent.Header)
	r.awaitHalt(command.ScopeAnchoring)
	r.followSomeBlocks()
	if last := r.onL1(0).State.LastCommitted; last != keep {
		t.Fatalf("a duty sent again what the guardian took back: L1 is at %d", last)
	}
	r.eventually("answers leave the reverted batches out", func() bool {
		return r.leader().machine.Status().Heads.Committed == keep
	})
	if _, err := r.leader().manager.Synchronize(t.Context(), manager.HeadCommitted, nil); err == nil {
		t.Error("reverted batches count as synchronized")
	}
	r.failover()
	if got := r.order(reconcile.Order{}, false); got.Decision.Verb != reconcile.Stop || !strings.Contains(got.Decision.Exit, "--re-anchor") {
		t.Fatalf("%+v", got)
	}
	r.mustReconcile(reconcile.Order{Reanchor: true})
	r.awaitSettled()
	if now := r.heads(); now.Sealed != heads.Sealed || len(r.cursor().Rollbacks()) != 0 {
		t.Errorf("re-anchored as it is: heads %+v", now)
	}

	r.guardianReverts(keep+1, &parent.Header)
	r.awaitHalt(command.ScopeAnchoring)
	r.mustReconcile(reconcile.Order{To: &keep})
	r.awaitSettled()
	r.wantRemovedAbove(keep)
	r.submitAndCommit(100)
}

// The guardian reverts a batch that never counted as committed here, because its payload could not be read back. That batch too
// is sent again only on an order.
func TestTheGuardianTakesBackWhatWasNotReadBack(t *testing.T) {
	t.Parallel()
	r := startRig(&rig{t: t, primary: da.ProviderBlob, strategy: consistency.L1Wins, anchorDepth: 3})
	r.submitAndCommit(100)
	last := r.heads().Sealed
	parent := r.sealedHeader(last)
	r.chain.SetBeaconFault(embedded.FaultRefuse)
	r.submit(50)
	r.eventually("a commit in a block", func() bool {
		b, _ := r.cursor().Batch(last + 1)
		return b.Commit != nil
	})
	r.guardianReverts(last+1, &parent.Header)
	r.awaitHalt(command.ScopeAnchoring)
	r.chain.SetBeaconFault(embedded.FaultNone)
	r.mustReconcile(reconcile.Order{Reanchor: true})
	r.awaitFinalAndConsistent()
}

// Under l1_wins the cluster needs no order to adopt its own batch, which it rolled back itself and L1 holds.
func TestOwnContentOnL1IsAdoptedAgain(t *testing.T) {
	t.Parallel()
	r := newReconcilingRig(t, true)
	r.submitAndCommit(200)
	r.submitAndCommit(150)
	heads := r.heads()
	b := r.sealedHeader(heads.Sealed)
	r.rollBackTo(heads.Sealed - 1)
	r.failover()
	r.awaitAdopted(heads.Sealed, b.Hash)
	r.awaitSettled()
	r.submitAndCommit(100)
}

// An adopted batch has no anchor of this cluster. If a reorganization takes it back and its transaction lands again, only the
// contract shows that. Anchoring goes on behind it.
func TestAdoptedBatchesAreFoundAgainAfterAReorg(t *testing.T) {
	t.Parallel()
	r := startRig(&rig{t: t, strategy: consistency.L1Wins, finalized: 1000})
	r.submitAndCommit(200)
	n := r.sealUnanchored(100)
	foreign := r.rival(n).seal(100)
	r.haltByForeignCommit(foreign)
	r.mustReconcile(reconcile.Order{AcceptForeign: true})
	adopted, _ := r.cursor().Batch(n + 1)
	if adopted.HeaderHash != foreign.Hash || adopted.Commit == nil {
		t.Fatalf("%+v", adopted)
	}
	r.submitter.down.Store(false)
	r.reorgFrom(adopted.Commit.Block.Number)
	r.eventually("committed elsewhere", func() bool {
		again, _ := r.cursor().Batch(n + 1)
		return again.Commit != nil && again.Commit.Block != adopted.Commit.Block
	})
	r.awaitSettled()
	r.submitAndCommit(60)
}

// rollBackTo rolls back as the cluster does by itself, when a reorg has removed a deposit.
func (r *rig) rollBackTo(n uint64) {
	r.t.Helper()
	back := command.Rollback{ToBatch: n, Reason: "test", Evidence: cursor.Append(nil, cursor.L1Reorg{}), TimeMs: now()}
	r.propose(command.TypeRollback, back.Append(nil))
}

// The next leader goes on with a plan from wherever the one before died: here in the middle of the adoption.
func TestNextLeaderGoesOnWithAPlan(t *testing.T) {
	t.Parallel()
	r := newReconcilingRig(t, false)
	r.submitAndCommit(200)
	n := r.sealUnanchored(100)
	v := r.rival(n)
	foreign := []*fsm.SealedBatch{v.seal(60), v.seal(60), v.seal(60)}
	r.haltByForeignCommit(foreign...)
	old, done := r.adoptsUntil("adopt")
	r.eventually("rolled back", func() bool { return len(old.machine.Cursor().Rollbacks()) == 1 })
	r.depose(old)
	r.failing.Store(nil)
	r.awaitAdopted(n+3, foreign[2].Hash)
	t.Logf("the old leader's caller was told: %v", <-done)
	r.submitter.down.Store(false)
	r.awaitSettled()
	if got := len(r.cursor().Rollbacks()); got != 1 {
		t.Errorf("%d rollbacks", got)
	}
}

// A plan to adopt a batch that no provider has ends when the guardian reverts the batch, also under a leader that did not make
// the plan.
func TestNextLeaderLeavesWhatIsTakenBack(t *testing.T) {
	t.Parallel()
	r := newReconcilingRig(t, false)
	r.submitAndCommit(200)
	n := r.sealUnanchored(100)
	parent := r.sealedHeader(n)
	foreign := r.rival(n).seal(60)
	r.haltByForeignCommit(foreign)
	old, done := r.adoptsUntil("adopt")
	r.eventually("rolled back", func() bool { return len(old.machine.Cursor().Rollbacks()) == 1 })
	objects, err := filepath.Glob(filepath.Join(r.archiveDir, "*", fmt.Sprintf("%x*", foreign.Hash)))
	r.check(err)
	for _, o := range objects {
		r.check(os.Remove(o))
	}
	r.depose(old)
	r.failing.Store(nil)
	r.eventually("the next leader misses the payload", func() bool {
		x := r.leader()
		return x != old && slices.ContainsFunc(x.manager.Status(), func(d manager.DutyStatus) bool {
			return d.Name == "reconcile" && errors.Is(d.Err, da.ErrAbsent)
		})
	})
	r.guardianReverts(n+1, &parent.Header)
	r.eventually("the plan has ended", func() bool {
		_, running := r.cursor().Reconciling()
		return !running
	})
	t.Logf("the old leader's caller was told: %v", <-done)
	r.submitter.down.Store(false)
	r.eventually("intake goes on", func() bool { return !r.cursor().Halted(command.ScopeIntake) })
	r.submit(50)
	r.awaitSettled()
}

// After any sequence of reconciliations local, L1 and DA hold the same.
func TestAfterAnyReconciliationsTheLayersAgree(t *testing.T) {
	steps, _ := strconv.Atoi(os.Getenv("HOLDFAST_RECONCILIATIONS"))
	if steps == 0 {
		t.Skip("HOLDFAST_RECONCILIATIONS says how many; .ci/test-full sets it")
	}
	t.Parallel()
	r := newReconcilingRig(t, true)
	r.submitAndCommit(150)
	r.submitAndCommit(50) // two batches at least: one can be reverted and one stays
	seed, _, failed := seeds.Chosen(1)
	if failed != nil {
		t.Fatal(failed)
	}
	t.Logf("%s=%d", seeds.One, seed)
	random := rand.New(rand.NewPCG(seed, 0))
	var order []int
	for len(order) < steps {
		order = append(order, random.Perm(4)...) // every seed has every kind
	}
	for step, what := range order[:steps] {
		heads := r.heads()
		keep := heads.Sealed - min(heads.Sealed-heads.Finalized-1, uint64(random.IntN(2)))
		t.Logf("step %d: %d at batch %d", step, what, keep)
		switch what {
		case 0:
			n := r.sealUnanchored(60)
			v := r.rival(n)
			r.haltByForeignCommit(v.seal(50), v.seal(30))
			r.order(reconcile.Order{AcceptForeign: true}, false)
			r.submitter.down.Store(false)
		case 1, 2:
			if keep == heads.Sealed {
				keep--
			}
			parent := r.sealedHeader(keep)
			r.guardianReverts(keep+1, &parent.Header)
			r.awaitHalt(command.ScopeAnchoring)
			order := reconcile.Order{Reanchor: true}
			if what == 2 {
				order = reconcile.Order{To: &keep}
			}
			r.order(order, false)
		default:
			r.rollBackTo(keep)
		}
		r.awaitSettled()
		r.submitAndCommit(60)
	}
}

// An order that comes before the cluster has seen a block of L1 waits for one.
func TestAnOrderBeforeL1IsFollowed(t *testing.T) {
	t.Parallel()
	r := &rig{t: t, strategy: consistency.L1Wins}
	r.failing.Store(new(cursor.Name(cursor.L1Observed{}) + manager.Unrecorded))
	startRig(r)
	if got := r.order(reconcile.Order{}, true).Decision; got.Verb != reconcile.Wait || got.Exit == "" {
		t.Errorf("%+v", got)
	}
	time.AfterFunc(4*poll, func() { r.failing.Store(nil) })
	if got := r.order(reconcile.Order{}, false).Decision; got.Verb != reconcile.Nothing {
		t.Errorf("%+v", got)
	}
}

// The four operations answer, and Synchronize names the halt that blocks it.
func TestOperations(t *testing.T) {
	t.Parallel()
	r := newReconcilingRig(t, false)
	r.submit(200)
	var told []string
	progress := func(stage string, _, _ uint64, text string) { told = append(told, stage+" "+text) }
	heads, err := r.leader().manager.Synchronize(t.Context(), manager.HeadFinalized, progress)
	r.check(err)
	if heads.Finalized == 0 || heads.Finalized != heads.Sealed || len(told) < 2 {
		t.Errorf("synchronized to %+v, told %q", heads, told)
	}
	report, err := r.leader().manager.Verify(t.Context(), progress)
	r.check(err)
	if len(report.Verdicts) < 4 || report.Worst().Finding.Stops() {
		t.Errorf("%+v", report)
	}
	status, err := r.leader().manager.RecoverStatus(t.Context(), progress)
	r.check(err)
	if status.Committed != heads.Committed || len(status.Missing) != 0 || status.Checked == 0 {
		t.Errorf("%+v", status)
	}
	halt := command.Halt{Scope: command.ScopeAnchoring, Reason: "maintenance", Exit: "the exit", TimeMs: now()}
	_, err = r.leader().node.Propose(t.Context(), command.TypeHalt, halt.Append(nil))
	r.check(err)
	r.submit(50)
	_, err = r.leader().manager.Synchronize(t.Context(), manager.HeadCommitted, nil)
	if err == nil || !strings.Contains(fmt.Sprint(err), "the exit") {
		t.Errorf("what stands in the way: %v", err)
	}
	if got := r.order(reconcile.Order{}, false); got.Decision.Verb != reconcile.Nothing {
		t.Errorf("%+v", got.Decision)
	}
	if !r.cursor().Halted(command.ScopeAnchoring) {
		t.Error("a reconciliation ended a halt that somebody made for another reason")
	}
}

// The duties never undo a guardian's revert, not even of a batch that they are just adopting.
func TestGuardianRevertsWhatIsAdopted(t *testing.T) {
	t.Parallel()
	r := newReconcilingRig(t, false)
	r.submitAndCommit(200)
	n := r.sealUnanchored(100)
	parent := r.sealedHeader(n)
	foreign := r.rival(n).seal(60)
	r.haltByForeignCommit(foreign)
	_, done := r.adoptsUntil("held")
	r.eventually("adopted", func() bool {
		record, ok := r.cursor().Reconciliation()
		return ok && record.Step == "adopted"
	})
	r.guardianReverts(n+1, &parent.Header)
	r.followSomeBlocks()
	r.submitter.down.Store(false)
	r.failing.Store(nil)
	r.check(<-done)
	r.awaitHalt(command.ScopeAnchoring)
	r.followSomeBlocks()
	if last := r.onL1(0).State.LastCommitted; last != n {
		t.Fatalf("a duty sent again what the guardian took back: L1 is at %d, was at %d", last, n)
	}
	r.mustReconcile(reconcile.Order{Reanchor: true})
	r.awaitSettled()
	if mine, err := r.leader().machine.SealedHeader(n + 1); err != nil || mine.Hash != foreign.Hash {
		t.Errorf("re-anchored %+v, %v", mine, err)
	}
}

// A halt stays although the block at depth, or an endpoint that is behind, does not show its cause yet.
func TestHaltsStandWhileTheirCauseDoes(t *testing.T) {
	t.Parallel()
	for name, cause := range map[string]func(r *rig, e *quirk.Endpoint, last, parent *fsm.SealedBatch){
		"handed on": func(r *rig, _ *quirk.Endpoint, last, _ *fsm.SealedBatch) {
			c := r.l1Contract()
			_, err := c.Send(t.Context(), r.signer(guardianKey), c.TakeOverOrder([16]byte{0xee}, last.Header.Number, last.Hash))
			r.check(err)
			r.awaitHalt(command.ScopeIntake | command.ScopeAnchoring)
		},
		"reverted, endpoint behind": func(r *rig, e *quirk.Endpoint, last, parent *fsm.SealedBatch) {
			before := frozen(r.chain, r.finalized)
			r.guardianReverts(last.Header.Number, &parent.Header)
			r.awaitHalt(command.ScopeAnchoring)
			defer e.With(before)()
			asked := e.Asked("eth_getBlockByNumber")
			r.eventually("many looks at an old chain", func() bool { return e.Asked("eth_getBlockByNumber") > asked+500 })
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := &rig{t: t, strategy: consistency.L1Wins, proofs: true, anchorDepth: 8, finalized: 40}
			e := r.startBehindOneEndpoint()
			r.submitAndCommit(200)
			r.submitAndCommit(100)
			_, err := r.chain.Mine(int(r.anchorDepth)) // the block at depth has the newest batch
			r.check(err)
			heads := r.heads()
			last, err := r.leader().machine.Sealed(heads.Sealed)
			r.check(err)
			parent, err := r.leader().machine.Sealed(heads.Sealed - 1)
			r.check(err)
			cause(r, e, last, parent)
			height := r.chain.Head().Number
			r.eventually("the cause is at depth", func() bool { return r.cursor().Follow().Latest.Number > height+r.anchorDepth })
			entries, _, _ := r.cursor().Audit()
			for _, entry := range entries {
				if entry.Kind == cursor.AuditResume {
					t.Errorf("%+v", entry)
				}
			}
		})
	}
}

// wantRemovedAbove checks that the history has no batch that a rollback to batch n has removed. It may have a new one,
// with the cancels that stay effective.
func (r *rig) wantRemovedAbove(n uint64) {
	r.t.Helper()
	rollbacks := r.cursor().Rollbacks()
	if len(rollbacks) == 0 || rollbacks[len(rollbacks)-1].To != n {
		r.t.Fatalf("no rollback to batch %d: %+v", n, rollbacks)
	}
	for _, record := range rollbacks {
		if r.heads().Sealed > n && slices.Contains(record.RemovedHashes, r.sealedHeader(n+1).Hash) {
			r.t.Errorf("batch %d is back after rollback %d", n+1, record.Number)
		}
	}
}
