package manager_test

import (
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/ethereum/go-ethereum/crypto"

	"github.com/holdfast-rollup/holdfast/cluster/storage"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/session"
	"github.com/holdfast-rollup/holdfast/sync/consistency"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/quirk"
	"github.com/holdfast-rollup/holdfast/sync/manager"
	"github.com/holdfast-rollup/holdfast/sync/reconcile"
	"github.com/holdfast-rollup/holdfast/sync/recovery"
	"github.com/holdfast-rollup/holdfast/sync/remedy"
)

// Invariant 9: the whole cluster is lost under load, with every directory. L1 and DA bring it back at the anchored root. The
// nodes start normally, and trade, execute and anchor under the new lineage.
func TestWholeClusterLost(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	r.submit(400)
	r.eventually("batches on L1", func() bool { return r.heads().Committed >= 1 })

	r.eventually("more batches under load", func() bool {
		r.submit(500)
		return r.heads().Committed >= 3
	})
	// L1 may keep up with the load. With the submitter down, whatever is accepted from here on is certain to be lost.
	r.submitter.down.Store(true)
	doomed := r.heads().Applied + 1
	load := r.underLoad()
	r.eventually("a transition that cannot reach L1", func() bool {
		return r.replicas[0].machine.Cursor().Heads().Applied >= doomed
	})
	survivor := filepath.Join(t.TempDir(), "old")
	for i, x := range r.replicas {
		r.close(x)
		if i == 0 { // evidence, and the cluster of the old lineage
			r.check(os.Rename(x.dir, survivor))
		}
		r.check(os.RemoveAll(x.dir))
	}
	load.Wait()
	r.submitter.down.Store(false)

	report := r.recoverFromL1(recovery.Target{Kind: recovery.ToLatest}, survivor, r.signer(guardianKey))
	contract := r.l1Contract()
	held, err := contract.Inspect(t.Context(), report.Batch, layer1.Finalized)
	r.check(err)
	if lost := report.Lost; held.State.LastCommitted != report.Batch || lost.Basis != "evidence" ||
		lost.FirstSequence != report.Sequence+1 || lost.LastSequence < doomed {
		t.Fatalf("report %+v, L1 %+v", report, held.State)
	}
	for _, x := range r.replicas {
		p := x.machine.Position()
		if p.Batch < report.Batch {
			t.Fatalf("%s begins at %+v", x.id, p)
		}
		if b, herr := x.machine.SealedHeader(report.Batch); herr != nil || b.Header.PostRoot != held.State.LastRoot {
			t.Fatalf("%s: batch %d, %v; L1's root is %x", x.id, report.Batch, herr, held.State.LastRoot)
		}
	}
	r.submit(300)
	r.eventually("anchored under the new lineage", func() bool {
		return r.heads().Committed > report.Batch
	})
	r.awaitFinalAndConsistent()

	// The same happens to this one: the contract is handed on, and it finds itself superseded within its term.
	head := r.heads().Sealed
	last, err := contract.Inspect(t.Context(), head, layer1.Latest)
	r.check(err)
	_, err = contract.Send(t.Context(), r.signer(guardianKey), contract.TakeOverOrder([16]byte{0xee}, head, last.HeaderHash))
	r.check(err)
	r.awaitHalt(command.ScopeIntake | command.ScopeAnchoring)
	for _, h := range remedy.Causes(r.cursor()) {
		if !strings.Contains(h.Reason, "superseded") || !strings.Contains(h.Exit, "stop this cluster") {
			t.Errorf("%+v", h)
		}
	}
	// It refuses transitions, because they could never reach L1.
	late := command.Submission{Session: r.session, Sequence: r.sequence + 1, Transition: command.Transition{Kind: command.CancelAll, Account: 1}}
	receipts, _, err := r.leader().node.Submit(t.Context(), []command.Submission{late}, nil)
	if err != nil || receipts[0].Status != session.Halted {
		t.Errorf("a transition for a superseded cluster: %+v, %v", receipts, err)
	}
}

// Without the guardian's key the contract stays the lost cluster's, whose last anchors may still land. The recovered cluster
// accepts nothing until the guardian follows the halt's exit and hands the contract over. Then it goes on by itself.
func TestARecoveredClusterWaitsForTheContract(t *testing.T) {
	t.Parallel()
	r := newReconcilingRig(t, true)
	r.submitAndCommit(200)
	r.submitAndCommit(200)
	head := r.heads().Sealed
	parent := r.sealedHeader(head - 1)
	r.loseAllReplicas()
	r.recoverFromL1(recovery.Target{Kind: recovery.ToBatch, Number: head - 1}, "", nil)
	r.awaitHalt(command.ScopeIntake | command.ScopeAnchoring)
	exit := remedy.Causes(r.cursor())[0].Exit
	if !strings.Contains(exit, fmt.Sprintf("revert --from %d`", head)) {
		t.Errorf("L1 holds batch %d, exit %q", head, exit)
	}
	r.guardianReverts(head, &parent.Header)
	r.check(r.takeOverAs(exit))
	r.eventually("nothing halted", func() bool { return len(r.cursor().Halts()) == 0 })
	r.submit(100)
	r.proveAll()
	r.awaitFinalAndConsistent()
}

// A recovered cluster claims no epoch while it is halted or stopped. If a second recovery replaces it in that time, its
// remedy must not turn against the successor.
func TestAClusterReplacedBeforeItsFirstEpochIsToldToStop(t *testing.T) {
	t.Parallel()
	r := newReconcilingRig(t, true)
	r.submitAndCommit(200)
	r.loseAllReplicas()
	head := r.recoverDirectories(recovery.Target{Kind: recovery.ToLatest}, "", r.signer(guardianKey)).Batch
	c, both := r.l1Contract(), command.ScopeIntake|command.ScopeAnchoring
	_, err := c.Send(t.Context(), r.signer(guardianKey), c.TakeOverOrder([16]byte{0xee}, head, r.onL1(head).HeaderHash))
	r.check(err)
	r.openAll()
	wantStop := func(when string) {
		r.awaitHalt(both)
		r.eventually("a refusal", func() bool {
			_, err = r.leader().manager.Reconcile(t.Context(), reconcile.Order{Who: "test"}, true, nil)
			return errors.Is(err, manager.ErrSuperseded)
		})
		cur := r.cursor()
		for _, advice := range []string{err.Error(), remedy.Exit(cur, cur.Halts()[0])} {
			if !strings.Contains(advice, "stop this cluster") || strings.Contains(advice, "`") {
				t.Errorf("%s, the advice is: %s", when, advice)
			}
		}
	}
	wantStop("at the start")
	r.resume(both)
	wantStop("after a resume")
}

// The question to L1 that refines the remedy must not delay the halt.
func TestASupersededClusterHaltsWithoutItsDetails(t *testing.T) {
	t.Parallel()
	r := &rig{t: t, strategy: consistency.L1Wins, proofs: true}
	e := r.startBehindOneEndpoint()
	r.submitAndCommit(200)
	r.loseAllReplicas()
	call := fmt.Sprintf("0x%x", crypto.Keccak256([]byte("lineageUsed(bytes16)"))[:4])
	e.With(quirk.Instead(func(q quirk.Request) *quirk.Answer {
		if strings.Contains(q.Param(0), call) {
			return quirk.Error(-32000, "missing trie node")
		}
		return nil
	}))
	r.recoverFromL1(recovery.Target{Kind: recovery.ToLatest}, "", nil)
	r.awaitHalt(command.ScopeIntake | command.ScopeAnchoring)
}

// A rollback that is refused for the missing take-over names the remedy of that halt, which ends no other halt.
func TestARefusedRollbackNamesTheTakeOver(t *testing.T) {
	t.Parallel()
	r := newReconcilingRig(t, true)
	r.submitAndCommit(200)
	keep, both := r.heads().Sealed, command.ScopeIntake|command.ScopeAnchoring
	r.loseAllReplicas()
	r.recoverFromL1(recovery.Target{Kind: recovery.ToLatest}, "", nil)
	r.awaitHalt(both)
	remedy := remedy.Causes(r.cursor())[0].Exit
	r.propose(command.TypeHalt, command.Halt{Scope: both, Reason: "operator: test", TimeMs: now()}.Append(nil))
	awaitRefusal := func(other string) (text string) {
		r.eventually("a refusal", func() bool {
			_, err := r.leader().manager.Reconcile(t.Context(), reconcile.Order{Who: "test", To: &keep}, false, nil)
			text = fmt.Sprint(err)
			return errors.Is(err, manager.ErrSuperseded) && text != other
		})
		return text
	}
	refusal := awaitRefusal("")
	if r.cursor().HaltedFor(cursor.HaltSuperseded) != both || !strings.HasSuffix(refusal, "; exit: "+remedy) {
		t.Fatalf("the halts are %+v, and the refusal is %q", r.cursor().Halts(), refusal)
	}
	r.chain.Stall(true)
	r.mineAlone(guardianKey, func() error { return r.takeOverAs(refusal) })
	if refusal = awaitRefusal(refusal); !strings.Contains(refusal, "; exit: wait") {
		t.Errorf("before the take-over is at depth, the refusal is %q", refusal)
	}
	r.chain.Stall(false)
	r.eventually("a reconciliation", func() bool {
		_, err := r.leader().manager.Reconcile(t.Context(), reconcile.Order{Who: "test"}, false, nil)
		return err == nil
	})
	if r.cursor().HaltedFor(cursor.HaltOperator) != both {
		t.Errorf("the remedy has ended another halt: %+v", r.cursor().Halts())
	}
}

// The guardian hands the contract over without the last recovered batch, which cannot be sent again. The halts must then
// stop asking for the take-over, and name the rollback.
func TestATakeOverBelowTheRecoveredHead(t *testing.T) {
	t.Parallel()
	r := newReconcilingRig(t, true)
	r.submitAndCommit(200)
	r.submitAndCommit(200)
	keep := r.heads().Sealed - 1
	parent := r.sealedHeader(keep)
	r.loseAllReplicas()
	r.recoverFromL1(recovery.Target{Kind: recovery.ToLatest}, "", nil)
	r.awaitHalt(command.ScopeIntake | command.ScopeAnchoring)
	r.guardianReverts(keep+1, &parent.Header)
	c := r.l1Contract()
	_, err := c.Send(t.Context(), r.signer(guardianKey), c.TakeOverOrder(r.cursor().Epoch().Lineage, keep, parent.Hash))
	r.check(err)
	r.eventually("only the rollback as a remedy, for both scopes", func() bool {
		halts, rollBack := remedy.Causes(r.cursor()), fmt.Sprintf("`holdfast recover reconcile --batch %d --reason WHY`", keep)
		return len(halts) == 2 && halts[0].Exit == rollBack && halts[1].Exit == rollBack
	})
	r.mustReconcile(reconcile.Order{To: &keep})
	r.submitAndCommit(100)
}

// A reorg removes a recovered batch, and the contract is handed over without it before the cluster starts. Nothing is
// superseded or reverted, but the batch cannot be sent again, so anchoring must halt and name the rollback.
func TestAReorgRemovesARecoveredBatchForGood(t *testing.T) {
	t.Parallel()
	r := startRig(&rig{t: t, strategy: consistency.L1Wins, finalized: 60})
	r.submitAndCommit(200)
	keep := r.heads().Sealed
	parent := r.sealedHeader(keep)
	r.submitAndCommit(200)
	r.chain.Stall(true)
	removed, _ := r.cursor().Batch(keep + 1)
	r.loseAllReplicas()
	lineage, err := hex.DecodeString(r.recoverDirectories(recovery.Target{Kind: recovery.ToLatest}, "", nil).Lineage)
	r.check(err)
	r.reorgAndStall(removed.Commit.Block.Number)
	r.chain.DropPending()
	r.mineAlone(guardianKey, func() error {
		c := r.l1Contract()
		_, err := c.Send(t.Context(), r.signer(guardianKey), c.TakeOverOrder([16]byte(lineage), keep, parent.Hash))
		return err
	})
	r.chain.Stall(false)
	r.openAll()
	r.eventually("a halt that names the rollback", func() bool {
		halts := remedy.Causes(r.cursor())
		return len(halts) == 1 && halts[0].Exit == fmt.Sprintf("`holdfast recover reconcile --batch %d --reason WHY`", keep)
	})
	r.mustReconcile(reconcile.Order{To: &keep})
	r.submitAndCommit(100)
}

// A contract that has lost its first commit has no lineage, and takes the recovered batches again. They need no rollback.
func TestAReorgRemovesEveryRecoveredBatch(t *testing.T) {
	t.Parallel()
	r := startRig(&rig{t: t, strategy: consistency.L1Wins, finalized: 60})
	r.submitAndCommit(200)
	r.chain.Stall(true)
	first, _ := r.cursor().Batch(1)
	r.loseAllReplicas()
	r.recoverDirectories(recovery.Target{Kind: recovery.ToLatest}, "", nil)
	r.reorgAndStall(first.Commit.Block.Number)
	r.chain.DropPending()
	r.chain.Stall(false)
	r.submitter.down.Store(true)
	r.openAll()
	r.eventually("the reorg followed", func() bool { return r.heads().Committed == 0 })
	r.eventually("L1 found to agree", func() bool { return r.order(reconcile.Order{}, true).Decision.L1Agrees })
	r.submitter.down.Store(false)
	r.eventually("the first batch on L1 again", func() bool { return r.onL1(1).Committed() })
}

// takeOverAs has the guardian send the take-over that a halt's exit names.
func (r *rig) takeOverAs(exit string) error {
	var lineage, hash []byte
	var last uint64
	_, order, _ := strings.Cut(exit, "`holdfast contract take-over ")
	if _, err := fmt.Sscanf(order, "--lineage %x --last %d --header-hash %x`", &lineage, &last, &hash); err != nil {
		return fmt.Errorf("exit %q: %w", exit, err)
	}
	c := r.l1Contract()
	_, err := c.Send(r.t.Context(), r.signer(guardianKey), c.TakeOverOrder([16]byte(lineage), last, [32]byte(hash)))
	return err
}

// A reorg between a recovery and the first start of its cluster moves the lost cluster's anchors to other blocks.
// The new cluster finds them there. A second reorg removes the take-over, and the halt asks for that again.
func TestReorgsAroundARecovery(t *testing.T) {
	t.Parallel()
	r := startRig(&rig{t: t, strategy: consistency.L1Wins, finalized: 60})
	r.submit(200)
	r.awaitSealed()
	head := r.heads().Sealed
	r.eventually("all batches proven", func() bool { return r.heads().Proven == head })
	r.chain.Stall(true)
	before, _ := r.cursor().Batch(head)
	r.loseAllReplicas()
	r.recoverDirectories(recovery.Target{Kind: recovery.ToLatest}, "", nil)
	r.reorgFrom(before.Commit.Block.Number)
	r.eventually("the commit in another block", func() bool { return r.onL1(head).Committed() })
	r.chain.Stall(true) // or a long election lets that block become final
	r.openAll()
	r.leader()
	r.chain.Stall(false)
	r.awaitHalt(command.ScopeIntake | command.ScopeAnchoring)
	r.eventually("the commit recorded in its new block", func() bool {
		now, _ := r.cursor().Batch(head)
		if r.heads().Finalized == head {
			t.Fatalf("batch %d is finalized in the blocks of another branch: %+v", head, now.Commit)
		}
		return now.Commit != nil && now.Commit.Block.Number > before.Commit.Block.Number
	})

	exit := remedy.Causes(r.cursor())[0].Exit
	r.mineAlone(guardianKey, func() error { return r.takeOverAs(exit) })
	takenOver := r.chain.Head().Number
	_, err := r.chain.Mine(2)
	r.check(err)
	r.eventually("an epoch", func() bool { return r.cursor().Epoch().Counter > 0 })
	r.reorgAndStall(takenOver)
	r.awaitHalt(command.ScopeIntake | command.ScopeAnchoring)
	if again := remedy.Causes(r.cursor())[0].Exit; again != exit {
		t.Errorf("without the take-over the exit is %q, want %q", again, exit)
	}
	r.chain.Stall(false) // the guardian's transaction is back in the pool
	r.eventually("nothing halted", func() bool { return len(r.cursor().Halts()) == 0 })
	r.submit(100)
	r.awaitFinalAndConsistent()
}

// After a recovery the contract takes no header of the old lineage. So if the guardian reverts a recovered batch, that batch
// cannot be anchored again, and the exit is a rollback. Its deposits are credited again (invariant 10).
func TestGuardianRevertsWhatWasRecovered(t *testing.T) {
	t.Parallel()
	b := newBridgeOn(newReconcilingRig(t, true))
	b.awaitSettled()
	index, _ := b.deposit(aliceKey, ether, 5*gwei)
	b.awaitCredited(index)
	b.awaitSettled()
	b.loseAllReplicas()
	head := b.recoverFromL1(recovery.Target{Kind: recovery.ToLatest}, "", b.signer(guardianKey)).Batch
	parent := b.sealedHeader(head - 1)
	b.guardianReverts(head, &parent.Header)
	b.awaitHalt(command.ScopeAnchoring)
	got := b.order(reconcile.Order{Reanchor: true}, false).Decision
	var to uint64
	if _, err := fmt.Sscanf(got.Exit, "`holdfast recover reconcile --batch %d --reason WHY`", &to); err != nil ||
		got.Verb != reconcile.Stop {
		t.Fatalf("%+v", got)
	}
	b.mustReconcile(reconcile.Order{To: &to})
	b.awaitCredited(index)
	if have := b.balance(aliceKey); have != 5*gwei {
		t.Errorf("alice has %d, deposited %d", have, 5*gwei)
	}
	b.proveAll()
	b.awaitFinal()
	b.checkConserved()
	b.awaitConsistent()
}

// loseAllReplicas stops every replica and removes its directory.
func (r *rig) loseAllReplicas() {
	r.t.Helper()
	for _, x := range r.replicas {
		r.close(x)
		r.check(os.RemoveAll(x.dir))
	}
}

// recoverFromL1 brings the state back from L1 into a directory for each replica, and starts them. Without a guardian the
// contract is not taken over.
func (r *rig) recoverFromL1(to recovery.Target, evidence string, guardian layer1.Signer) *recovery.Report {
	r.t.Helper()
	report := r.recoverDirectories(to, evidence, guardian)
	r.openAll()
	return report
}

// openAll starts the replicas of a recovered cluster, and ends the halt that it begins with.
func (r *rig) openAll() {
	r.t.Helper()
	for _, x := range r.replicas {
		r.open(x)
	}
	r.resumeAfter(cursor.HaltRecovered)
}

// resumeAfter opens a cluster that a recovery or a rollback has closed.
func (r *rig) resumeAfter(kind cursor.HaltKind) {
	r.t.Helper()
	r.eventually("the closed cluster is opened", func() bool {
		cur := r.leader().machine.Cursor()
		if cur.HaltedFor(kind) == 0 || cur.Contract().Frozen {
			return cur.Epoch().Lineage != [16]byte{}
		}
		for _, e := range resumeEvents(cur, kind) {
			_, _ = r.leader().node.Propose(r.t.Context(), command.TypeCursor, cursor.Append(nil, e)) // or at the next try
		}
		return false
	})
}

// recoverDirectories is recoverFromL1, but starts no replica.
func (r *rig) recoverDirectories(to recovery.Target, evidence string, guardian layer1.Signer) *recovery.Report {
	r.t.Helper()
	var report *recovery.Report
	seed := filepath.Join(r.t.TempDir(), "seed")
	genesis := command.Genesis{ChainID: r.chain.ChainID(), Contract: r.contract, Limits: command.DefaultLimits(), DepositDepth: r.depth}
	if r.exitDeadline > 0 {
		genesis.MinVersion = fsm.Version
	}
	err := recovery.ErrMoved
	for errors.Is(err, recovery.ErrMoved) { // as long as anchors of the lost cluster are mined
		plan, perr := recovery.PlanL1(r.t.Context(), recovery.Config{
			Contract: r.l1Contract(), Client: r.client, Set: r.da, Machine: fsm.Config{NodeID: "recovery"}, Directory: seed,
			Cluster: storage.SeedConfig{Cluster: "holdfast", LogStore: storage.StoreBoltDB, Peers: r.peers},
			Genesis: genesis, TakeOver: guardian, Evidence: evidence, Poll: poll, Force: true,
		}, to, "")
		r.check(perr)
		report, err = plan.Run(r.t.Context())
	}
	r.check(err)
	for _, x := range r.replicas {
		r.check(os.CopyFS(x.dir, os.DirFS(seed)))
	}
	r.session, r.sequence, r.accepted = 0, 0, 0
	return report
}

// underLoad submits until the cluster is gone. Until then, nothing else may use the flow.
func (r *rig) underLoad() *sync.WaitGroup {
	r.submit(100)
	leader, session, sequence := r.leader().node, r.session, r.sequence
	load := &sync.WaitGroup{}
	load.Go(func() {
		for {
			var subs []command.Submission
			for len(subs) < 50 {
				var t command.Transition
				if r.flow.Next(&t) {
					sequence++
					subs = append(subs, command.Submission{Session: session, Sequence: sequence, Transition: t})
				}
			}
			if _, _, err := leader.Submit(r.t.Context(), subs, []command.Ack{{Session: session, Low: subs[0].Sequence - 1}}); err != nil {
				return
			}
		}
	})
	return load
}

// Invariant 7, across a recovery. A deposit that the lost cluster credited beyond L1 is credited again, once. A withdrawal
// beyond L1 is back on its account. A paid withdrawal is not paid again.
func TestARecoveryConservesValue(t *testing.T) {
	t.Parallel()
	b := newBridgeOn(newReconcilingRig(t, false))
	b.deposit(aliceKey, ether, 5_000_000_000)
	index, _ := b.deposit(bobKey, coin, 70_000_000)
	b.awaitCredited(index)
	b.trade(20_000, 1_000_000_000)
	paid := b.withdraw(bobKey, ether, 400_000_000)
	b.awaitFinal()
	b.claim(paid)
	alice, bob := b.balance(aliceKey), b.balance(bobKey)

	b.submitter.down.Store(true)
	index, _ = b.deposit(aliceKey, ether, 3_000_000_000)
	b.awaitCredited(index)
	lost := b.withdraw(bobKey, ether, 100_000_000)
	b.awaitSealed()
	b.loseAllReplicas()
	b.submitter.down.Store(false)
	b.recoverFromL1(recovery.Target{Kind: recovery.ToLatest}, "", b.signer(guardianKey))
	b.awaitCredited(index)
	if a, o := b.balance(aliceKey), b.balance(bobKey); a != alice+3_000_000_000 || o != bob {
		t.Errorf("alice has %d, had %d and deposited 3,000,000,000; bob has %d, had %d", a, alice, o, bob)
	}
	b.openSession()
	if again := b.withdraw(bobKey, ether, 200_000_000); again != lost {
		t.Errorf("withdrawal %d after the recovery, the lost one was %d", again, lost)
	}
	b.awaitFinal()
	b.checkConserved()
	b.claim(lost)
	b.checkConserved()
}
