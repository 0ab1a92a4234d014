package manager_test

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/inputs"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/queue"
)

// ended checks why a lease is no more.
func ended(t *testing.T, err error, want queue.End) {
	t.Helper()
	if lost, ok := errors.AsType[*queue.LeaseError](err); !ok || lost.End != want {
		t.Fatalf("%v, want a lease that ended as %s", err, want)
	}
}

// verificationsSent is how many transactions the prover's account has sent.
func (r *rig) verificationsSent() uint64 {
	r.t.Helper()
	n, err := r.client.Nonce(r.t.Context(), embedded.DevAddress(proverKey), layer1.Latest)
	r.check(err)
	return n
}

// A prover that extends its lease keeps its batch, also under the next leader. The proofs of later batches wait and are not
// lost.
func TestASlowProverKeepsItsBatch(t *testing.T) {
	t.Parallel()
	r := startRig(&rig{t: t, proofs: true})
	r.commitAtLeast(3)
	x, slow := r.lease("slow", 1)
	late := r.makeProof(slow)
	for range 2 {
		_, a := r.lease("quick", 2)
		_, _, err := x.manager.Prover.SubmitProof(t.Context(), a.ID, r.makeProof(a))
		r.check(err)
	}
	if h := r.heads(); slow.Job.Batch != 1 || h.Proven != 0 || r.verificationsSent() != 0 {
		t.Fatalf("batch %d is slow, proven %d, %d transactions", slow.Job.Batch, h.Proven, r.verificationsSent())
	}
	_, err := x.manager.Prover.ExtendProofLease(slow.ID)
	r.check(err)
	r.failover()
	r.eventually("a leader that answers about the lease", func() bool {
		_, err = r.leader().manager.Prover.ExtendProofLease(slow.ID)
		return !isNotLeader(err)
	})
	ended(t, err, queue.Stale)
	r.eventually("its batch again, and its late proof taken", func() bool {
		y := r.leader()
		again, terr := y.manager.Prover.LeaseProof("slow", queue.Worker{1}, slow.Job.Batch)
		if terr != nil || again.Job != slow.Job {
			return false
		}
		_, _, terr = y.manager.Prover.SubmitProof(t.Context(), again.ID, late)
		return terr == nil
	})
	r.eventually("all three are proven by what was recorded", func() bool { return r.heads().Proven >= 3 })
	r.proveAll()
	r.awaitFinalAndConsistent()
}

// A silent prover loses its batch to the next one. Its late proof is refused before any verification.
func TestADeadProverHoldsNothingUp(t *testing.T) {
	t.Parallel()
	r := startRig(&rig{t: t, proofs: true, leaseTime: 2 * time.Second})
	r.commitAtLeast(2)
	x, dead := r.lease("dead", 1)
	late := r.makeProof(dead)
	var heir queue.Assignment
	r.eventually("its batch is somebody else's", func() bool {
		y := r.leader()
		a, err := y.manager.Prover.LeaseProof("heir", queue.Worker{2}, dead.Job.Batch)
		if err == nil && a.Job != dead.Job { // the wrong one: it is given back
			if rerr := y.manager.Prover.ReleaseProofLease(a.ID); !r.late(rerr) {
				r.check(rerr)
			}
		}
		x, heir = y, a
		return err == nil && a.Job == dead.Job
	})
	_, _, err := x.manager.Prover.SubmitProof(t.Context(), dead.ID, late)
	if lost, ok := errors.AsType[*queue.LeaseError](err); !ok || lost.End != queue.Expired && lost.End != queue.Stale {
		t.Errorf("a proof for a lease that expired: %v", err)
	}
	if state, _ := x.manager.Prover.ProofQueue(); heir.ID.Term == dead.ID.Term && state.Totals.Expired == 0 {
		t.Errorf("%+v", state.Totals)
	}
	if r.proof(dead.Job.Batch) != nil {
		t.Error("the proof of an expired lease is recorded")
	}
	r.failover() // all leases end with the leader
	r.proveAll()
	r.awaitFinalAndConsistent()
}

// A malicious prover cannot end or use another prover's lease, and a valid proof of another batch is refused. The prover must
// back off, the next leader refuses its proofs too, and none of them reaches L1.
func TestAMaliciousProverCostsNothing(t *testing.T) {
	t.Parallel()
	r := startRig(&rig{t: t, proofs: true})
	r.commitAtLeast(3)
	x, first := r.lease("honest", 1)
	good := r.makeProof(first)
	_, held := r.lease("thief", 9)
	forged := first.ID
	forged.Worker = held.ID.Worker // it guesses numbers, and does not know the worker's bytes
	ended(t, x.manager.Prover.ReleaseProofLease(forged), queue.Unknown)
	_, err := x.manager.Prover.ExtendProofLease(forged)
	ended(t, err, queue.Unknown)
	_, _, err = x.manager.Prover.SubmitProof(t.Context(), forged, good)
	ended(t, err, queue.Unknown)
	// It submits another prover's proof under its own lease.
	stolen := time.Now()
	_, _, err = x.manager.Prover.SubmitProof(t.Context(), held.ID, good)
	refusedAs(t, err, queue.Invalid)
	r.backsOff(x, "thief", 9, stolen)
	// There is no input for a header that was never sealed.
	if _, _, err = x.manager.Prover.ProofInput(inputs.Key{Batch: 1, HeaderHash: [32]byte{1}}); !errors.Is(err, inputs.ErrAbsent) {
		t.Errorf("an input under another header: %v", err)
	}
	if r.verificationsSent() != 0 || r.proof(first.Job.Batch) != nil || r.proof(held.Job.Batch) != nil {
		t.Error("something of it was recorded or sent")
	}
	r.failover()
	// The next leader does not know it, and is not taken in either.
	y, again := r.lease("thief", 9)
	_, _, err = y.manager.Prover.SubmitProof(t.Context(), again.ID, make([]byte, len(good)))
	refusedAs(t, err, queue.Malformed)
	if h := r.heads(); h.Proven != 0 || r.verificationsSent() != 0 {
		t.Errorf("proven %d, %d transactions", h.Proven, r.verificationsSent())
	}
	r.proveAll()
	r.awaitFinalAndConsistent()
	for n := uint64(1); n <= 3; n++ {
		if p := r.proof(n); p != nil && p.Prover != "honest" {
			t.Errorf("batch %d is proved by %s", n, p.Prover)
		}
	}
	cur := r.cursor()
	if cur.Illegal() != 0 || len(cur.Halts()) != 0 {
		t.Errorf("%d events were refused, halts %+v", cur.Illegal(), cur.Halts())
	}
	if got := r.verificationsSent(); got > cur.Heads().Proven {
		t.Errorf("%d transactions for %d batches", got, cur.Heads().Proven)
	}
}

// A valid proof is not enough: the contract's verifier must take it. A proof of another version costs no gas, and its batch goes
// to the next prover.
func TestAProofOfAnotherVersionIsNotKept(t *testing.T) {
	t.Parallel()
	r := startRig(&rig{t: t, proofs: true})
	r.commitAtLeast(2)
	x, first := r.lease("old", 1)
	other := append(slices.Clone(otherSelector), r.makeProof(first)[4:]...)
	_, _, err := x.manager.Prover.SubmitProof(t.Context(), first.ID, other) // the leader asks the contract only once it has a proof
	r.check(err)
	var again queue.Assignment
	r.eventually("its batch wants another proof", func() bool {
		x = r.leader()
		if again, err = x.manager.Prover.LeaseProof("old", queue.Worker{1}, first.Job.Batch); err == nil && again.Job != first.Job {
			r.check(x.manager.Prover.ReleaseProofLease(again.ID))
		}
		return err == nil && again.Job == first.Job
	})
	_, _, err = x.manager.Prover.SubmitProof(t.Context(), again.ID, other)
	refusedAs(t, err, queue.Invalid)
	if r.verificationsSent() != 0 {
		t.Errorf("%d transactions for what the contract refuses", r.verificationsSent())
	}
	r.proveAll()
	r.awaitFinalAndConsistent()
}

func isNotLeader(err error) bool {
	_, ok := errors.AsType[*cluster.NotLeaderError](err)
	return ok
}

// The inputs that wait for provers take bounded space on every replica, and batches are committed all the same. When
// provers come, the other inputs are rebuilt, a whole range at a time.
func TestInputsThatWaitForProversAreBounded(t *testing.T) {
	t.Parallel()
	r := rangeRig(t, 4)
	r.inputs = 1       // there is space for the oldest range,
	const most = 4 + 5 // and for inputs that are saved at the same time
	startRig(r)
	bounded := func() {
		t.Helper()
		for _, x := range r.replicas {
			if n, bytes := x.manager.Prover.ProofInputs(); n > most || (n == 0) != (bytes == 0) {
				t.Errorf("%s keeps %d inputs, %d bytes", x.id, n, bytes)
			}
		}
	}
	r.sealSingles(16)
	r.eventually("commits without a prover", func() bool { return r.heads().Committed == 16 })
	bounded()
	r.failover()
	r.leaseRange("honest", 1, 1, 4)
	request := queue.Request{Prover: "early", Worker: queue.Worker{2}, Ranges: true}
	if a, err := r.leader().manager.Prover.AssignProof(request); err == nil {
		t.Errorf("%+v is handed out without its inputs", a.Job)
	}
	r.proveAll()
	bounded()
	r.awaitFinalAndConsistent()
}
