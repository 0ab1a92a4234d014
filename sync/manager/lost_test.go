package manager_test

import (
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/holdfast-rollup/holdfast/cluster/storage"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/session"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/reconcile"
	"github.com/holdfast-rollup/holdfast/sync/recovery"
)

// The whole cluster lost, under load, with every directory. L1 and DA bring it back at the anchored root;
// the nodes start normally; trading, executing and anchoring go on under the new lineage.
func TestWholeClusterLost(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	r.submit(400)
	r.eventually("batches on L1", func() bool { return r.leader().machine.Cursor().Heads().Committed >= 1 })

	load := r.underLoad()
	r.eventually("more batches under load", func() bool { return r.leader().machine.Cursor().Heads().Committed >= 3 })
	survivor := filepath.Join(t.TempDir(), "old")
	for i, x := range r.replicas {
		r.close(x)
		if i == 0 { // evidence, and the cluster of the old lineage
			r.check(os.Rename(x.dir, survivor))
		}
		r.check(os.RemoveAll(x.dir))
	}
	load.Wait()

	report := r.recovered(recovery.Target{Kind: recovery.ToLatest}, survivor, r.signer(3))
	contract := layer1.NewContract(r.client, r.contract)
	held, err := contract.Inspect(t.Context(), report.Batch, layer1.Finalized)
	r.check(err)
	if held.State.LastCommitted != report.Batch || report.Lost.Basis != "evidence" || report.Lost.LastSequence < report.Sequence {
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
		return r.leader().machine.Cursor().Heads().Committed > report.Batch
	})
	r.drain()
	r.consistent()

	// The same happens to this one: the contract is handed on, and it finds itself superseded within its term.
	head := r.leader().machine.Cursor().Heads().Sealed
	last, err := contract.Inspect(t.Context(), head, layer1.Latest)
	r.check(err)
	_, err = contract.Send(t.Context(), r.signer(3), contract.TakeOverOrder([16]byte{0xee}, head, last.HeaderHash))
	r.check(err)
	r.halted(command.ScopeIntake | command.ScopeAnchoring)
	for _, h := range r.leader().machine.Cursor().Halts() {
		if !strings.Contains(h.Reason, "superseded") || !strings.Contains(h.Exit, "stop this cluster") {
			t.Errorf("%+v", h)
		}
	}
	// What it accepted now would be lost.
	late := command.Submission{Session: r.session, Sequence: r.sequence + 1, Transition: command.Transition{Kind: command.CancelAll, Account: 1}}
	receipts, _, err := r.leader().node.Submit(t.Context(), []command.Submission{late}, nil)
	if err != nil || receipts[0].Status != session.Halted {
		t.Errorf("a transition for a superseded cluster: %+v, %v", receipts, err)
	}
}

// Without the guardian's key the contract stays the lost cluster's, whose last anchors may still land. Nothing
// is accepted before it is handed over as the halts' exit says; then everything goes on by itself.
func TestARecoveredClusterWaitsForTheContract(t *testing.T) {
	t.Parallel()
	r := newReconcilingRig(t, true)
	r.committed(200)
	r.committed(200)
	head := r.leader().machine.Cursor().Heads().Sealed
	parent, err := r.leader().machine.SealedHeader(head - 1)
	r.check(err)
	for _, x := range r.replicas {
		r.close(x)
		r.check(os.RemoveAll(x.dir))
	}
	r.recovered(recovery.Target{Kind: recovery.ToBatch, Number: head - 1}, "", nil)
	r.halted(command.ScopeIntake | command.ScopeAnchoring)
	exit := r.leader().machine.Cursor().Halts()[0].Exit
	if !strings.Contains(exit, fmt.Sprintf("revert --from %d`", head)) {
		t.Errorf("L1 holds batch %d, exit %q", head, exit)
	}
	r.guardianReverts(head, &parent.Header)
	var lineage, hash []byte
	var last uint64
	_, order, _ := strings.Cut(exit, "`holdfast contract take-over ")
	if _, err = fmt.Sscanf(order, "--lineage %x --last %d --header-hash %x`", &lineage, &last, &hash); err != nil {
		t.Fatalf("exit %q: %v", exit, err)
	}
	contract := layer1.NewContract(r.client, r.contract)
	_, err = contract.Send(t.Context(), r.signer(3), contract.TakeOverOrder([16]byte(lineage), last, [32]byte(hash)))
	r.check(err)
	r.eventually("nothing halted", func() bool { return len(r.leader().machine.Cursor().Halts()) == 0 })
	r.submit(100)
	r.proveAll()
	r.drain()
	r.consistent()
}

// Every halt has an exit that is one. After a recovery the contract takes no header of the lineage before, so
// that what the guardian takes back of it cannot go out again as it is. The deposits that it had credited are credited
// again.
func TestGuardianRevertsWhatWasRecovered(t *testing.T) {
	t.Parallel()
	b := newBridgeOn(newReconcilingRig(t, true))
	b.settled()
	index, _ := b.deposit(aliceKey, ether, 5*gwei)
	b.credited(index)
	b.settled()
	for _, x := range b.replicas {
		b.close(x)
		b.check(os.RemoveAll(x.dir))
	}
	head := b.recovered(recovery.Target{Kind: recovery.ToLatest}, "", b.signer(3)).Batch
	parent, err := b.leader().machine.SealedHeader(head - 1)
	b.check(err)
	b.guardianReverts(head, &parent.Header)
	b.halted(command.ScopeAnchoring)
	got := b.order(reconcile.Order{Reanchor: true}, false).Decision
	var to uint64
	if _, err = fmt.Sscanf(got.Exit, "`holdfast reconcile --to %d --reason WHY`", &to); err != nil || got.Verb != reconcile.Stop {
		t.Fatalf("%+v", got)
	}
	if got := b.order(reconcile.Order{To: &to}, false); got.Record.Outcome != cursor.Done {
		t.Fatalf("%+v", got.Record)
	}
	b.credited(index)
	if have := b.balance(aliceKey); have != 5*gwei {
		t.Errorf("alice has %d, deposited %d", have, 5*gwei)
	}
	b.proveAll()
	b.drain()
	b.conserved()
	b.consistent()
}

// recovered brings the state back from L1 into a directory for each replica, and starts them. Without a guardian the
// contract is not taken over.
func (r *rig) recovered(to recovery.Target, evidence string, guardian layer1.Signer) (report *recovery.Report) {
	r.t.Helper()
	seed := filepath.Join(r.t.TempDir(), "seed")
	genesis := command.Genesis{ChainID: r.chain.ChainID(), Contract: r.contract, Limits: command.DefaultLimits(), DepositDepth: r.depth}
	err := recovery.ErrMoved
	for errors.Is(err, recovery.ErrMoved) { // as long as anchors of the lost cluster are mined
		plan, perr := recovery.PlanL1(r.t.Context(), recovery.Config{
			Contract: layer1.NewContract(r.client, r.contract), Client: r.client, Set: r.da, Machine: fsm.Config{NodeID: "recovery"}, Directory: seed,
			Cluster: storage.SeedConfig{Cluster: "holdfast", LogStore: storage.StoreBoltDB, Peers: r.peers},
			Genesis: genesis, TakeOver: guardian, Evidence: evidence, Poll: poll,
		}, to, "")
		r.check(perr)
		report, err = plan.Run(r.t.Context())
	}
	r.check(err)
	for _, x := range r.replicas {
		r.check(os.CopyFS(x.dir, os.DirFS(seed)))
		listener, lerr := net.Listen("tcp", r.peer(x.id).Addr)
		r.check(lerr)
		r.open(x, listener)
	}
	r.session, r.sequence, r.accepted = 0, 0, 0
	return report
}

// underLoad submits until the cluster is gone.
func (r *rig) underLoad() *sync.WaitGroup {
	r.submit(100)
	var transitions []command.Transition
	for range 20000 {
		var t command.Transition
		if r.flow.Next(&t) {
			transitions = append(transitions, t)
		}
	}
	leader, session, sequence := r.leader().node, r.session, r.sequence
	load := &sync.WaitGroup{}
	load.Go(func() {
		for len(transitions) > 0 {
			var subs []command.Submission
			for _, t := range transitions[:min(50, len(transitions))] {
				sequence++
				subs = append(subs, command.Submission{Session: session, Sequence: sequence, Transition: t})
			}
			transitions = transitions[len(subs):]
			if _, _, err := leader.Submit(r.t.Context(), subs, []command.Ack{{Session: session, Low: subs[0].Sequence - 1}}); err != nil {
				return
			}
		}
	})
	return load
}

// Invariant 7, across a recovery: what the lost cluster had credited beyond L1 is credited again, once; what it had
// withdrawn there is back on its account; what was paid is not paid again.
func TestARecoveryConservesValue(t *testing.T) {
	t.Parallel()
	b := newBridgeOn(newReconcilingRig(t, false))
	b.deposit(aliceKey, ether, 5_000_000_000)
	index, _ := b.deposit(bobKey, coin, 70_000_000)
	b.credited(index)
	b.trade(20_000, 1_000_000_000)
	paid := b.withdraw(bobKey, ether, 400_000_000)
	b.drain()
	b.claim(paid)
	alice, bob := b.balance(aliceKey), b.balance(bobKey)

	b.submitter.down.Store(true)
	index, _ = b.deposit(aliceKey, ether, 3_000_000_000)
	b.credited(index)
	lost := b.withdraw(bobKey, ether, 100_000_000)
	b.eventually("sealed and not anchored", func() bool { return b.leader().machine.Status().AllSealed() })
	for _, x := range b.replicas {
		b.close(x)
		b.check(os.RemoveAll(x.dir))
	}
	b.submitter.down.Store(false)
	b.recovered(recovery.Target{Kind: recovery.ToLatest}, "", b.signer(3))
	b.credited(index)
	if a, o := b.balance(aliceKey), b.balance(bobKey); a != alice+3_000_000_000 || o != bob {
		t.Errorf("alice has %d, had %d and deposited 3,000,000,000; bob has %d, had %d", a, alice, o, bob)
	}
	b.openSession()
	if again := b.withdraw(bobKey, ether, 200_000_000); again != lost {
		t.Errorf("withdrawal %d after the recovery, the lost one was %d", again, lost)
	}
	b.drain()
	b.conserved()
	b.claim(lost)
	b.conserved()
}
