package manager_test

import (
	"bytes"
	"cmp"
	"errors"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/manager"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/guest"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/inputs"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/proof"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/proof/develop"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/queue"
)

// developmentProgram is the program key of the contract and the replicas in a rig with proofs.
var developmentProgram = develop.Program([32]byte{0xee, 1}) //nolint:gochecknoglobals // a constant

// otherSelector begins proofs of a second version, which the replicas know and the contract's verifier does not. That happens
// with RISC Zero, whose key serves several versions.
var otherSelector = []byte{0xee, 0, 0, 2} //nolint:gochecknoglobals // a constant

// twoVersions verifies proofs of both.
type twoVersions struct{ manager.Verifier }

func (v twoVersions) Verify(system proof.System, s proof.Statement, p []byte) error {
	if rest, other := bytes.CutPrefix(p, otherSelector); other {
		first := develop.Selector()
		p = append(first[:], rest...)
	}
	return v.Verifier.Verify(system, s, p)
}

func (r *rig) proofsConfig(x *replica) *manager.ProofsConfig {
	r.t.Helper()
	if !r.proofs {
		return nil
	}
	registry, err := proof.NewRegistry(r.chain.ChainID(), develop.Key())
	r.check(err)
	store, err := inputs.Open(filepath.Join(x.dir, "inputs"), r.inputs)
	r.check(err)
	return &manager.ProofsConfig{
		System: cursor.ProofDevelopment, Programs: map[uint32][32]byte{1: developmentProgram, 2: developmentProgram},
		Verifier: twoVersions{registry}, Inputs: store, Lease: cmp.Or(r.leaseTime, time.Hour), Ranges: r.ranges,
	}
}

// commitAtLeast submits until at least n batches are committed on L1, and nothing is open.
func (r *rig) commitAtLeast(n uint64) {
	r.t.Helper()
	for r.heads().Sealed < n {
		r.submit(200)
		r.awaitSealed()
	}
	r.eventually("committed", func() bool {
		h := r.heads()
		return h.Committed >= n && h.Committed == h.Sealed
	})
}

// lease takes a job of the leader's queue.
func (r *rig) lease(name string, worker byte) (x *replica, a queue.Assignment) {
	r.t.Helper()
	r.eventually("a job for "+name, func() bool {
		x = r.leader()
		var err error
		a, err = x.manager.Prover.AssignProof(queue.Request{Prover: name, Worker: queue.Worker{worker}, Ranges: true})
		return err == nil
	})
	return x, a
}

// makeProof makes the proof of a job as a prover does: from the input alone, as any replica gives it out.
func (r *rig) makeProof(a queue.Assignment) []byte {
	r.t.Helper()
	var input []byte
	r.eventually("the input of a batch that wants a proof", func() (ok bool) {
		input, ok = r.input(a)
		return ok
	})
	return r.proveInput(a, input)
}

// input returns the input of a job, if a replica has it.
func (r *rig) input(a queue.Assignment) (input []byte, ok bool) {
	if a.Job.Batches() == 1 {
		return r.batchInput(inputs.Key{Batch: a.Job.Batch, HeaderHash: a.Job.HeaderHash})
	}
	input = guest.AppendRangePrefix(nil, uint32(a.Job.Batches()))
	for n := a.Job.First; n <= a.Job.Batch; n++ {
		var part []byte
		if part, ok = r.batchInput(inputs.Key{Batch: n, HeaderHash: r.sealedHeader(n).Hash}); !ok {
			return nil, false
		}
		input = guest.AppendRangeBatch(input, part)
	}
	return input, true
}

func (r *rig) batchInput(k inputs.Key) (input []byte, ok bool) {
	ok = slices.ContainsFunc(r.replicas, func(x *replica) bool {
		if x.node == nil {
			return false
		}
		var err error
		input, _, err = x.manager.Prover.ProofInput(k)
		return err == nil
	})
	return input, ok
}

func (r *rig) proveInput(a queue.Assignment, input []byte) []byte {
	r.t.Helper()
	output, err := guest.Run(input, guest.Host{})
	r.check(err)
	p, err := develop.Prove(proof.Statement{Program: a.Program, Public: output[:len(a.Public)]})
	r.check(err)
	return p
}

// proveAll proves batches until every sealed one is proven.
func (r *rig) proveAll() {
	r.t.Helper()
	r.eventually("everything proved", func() bool {
		x := r.leader()
		request := queue.Request{Prover: "honest", Worker: queue.Worker{1}, Ranges: true}
		if a, err := x.manager.Prover.AssignProof(request); err == nil {
			_, _, err = x.manager.Prover.SubmitProof(r.t.Context(), a.ID, r.makeProof(a))
			if !r.late(err) {
				r.check(err)
			}
		}
		status := x.machine.Status()
		return status.AllSealed() && status.Heads.Proven > 0 && status.Heads.Proven == status.Heads.Sealed
	})
}

// late says whether a prover's call failed only because it came late: the leader has changed, or the rig's short lease has
// expired, as it may on a busy machine.
func (r *rig) late(err error) bool {
	if _, unknown := errors.AsType[*cluster.UnknownOutcomeError](err); unknown {
		return true
	}
	lost, ok := errors.AsType[*queue.LeaseError](err)
	return isNotLeader(err) || ok && (lost.End == queue.Stale || lost.End == queue.Expired && r.leaseTime > 0)
}

func (r *rig) proof(n uint64) *cursor.Proof {
	b, _ := r.cursor().Batch(n)
	return b.Proof
}

// refusedAs checks how a proof was refused.
func refusedAs(t *testing.T, err error, want queue.Outcome) {
	t.Helper()
	if no, ok := errors.AsType[*queue.RefusedError](err); !ok || no.Outcome != want {
		t.Fatalf("%v, want outcome %d", err, want)
	}
}

// A batch is proved, verified in Go, verified on L1 and finalized. Without a proof no batch is proven. A wrong proof costs only
// its prover's lease, and the next prover gets the batch.
func TestProofsCarryBatchesToFinality(t *testing.T) {
	t.Parallel()
	r := startRig(&rig{t: t, proofs: true})
	r.commitAtLeast(2)
	x, a := r.lease("liar", 1)
	if a.Job.Batch != 1 || a.System != cursor.ProofDevelopment || a.Program != developmentProgram {
		t.Fatalf("leased %+v", a)
	}
	good := r.makeProof(a)

	// A valid proof of something else is no proof of this batch.
	other := slices.Clone(a.Public)
	other[0] ^= 1
	wrong, err := develop.Prove(proof.Statement{Program: a.Program, Public: other})
	r.check(err)
	lied := time.Now()
	_, _, err = x.manager.Prover.SubmitProof(t.Context(), a.ID, wrong)
	refusedAs(t, err, queue.Invalid)
	// The lease is lost with it, and the prover waits, while another one gets the batch at once.
	_, _, err = x.manager.Prover.SubmitProof(t.Context(), a.ID, good)
	if lost, ok := errors.AsType[*queue.LeaseError](err); !ok || lost.End != queue.Refused {
		t.Errorf("a second try on the lost lease: %v", err)
	}
	r.backsOff(x, "liar", 1, lied)
	for i, junk := range [][]byte{nil, {1, 2, 3}, bytes.Repeat([]byte{0xff}, 260), make([]byte, cursor.MaxProof+1), append(slices.Clone(good), 0)} {
		x, a = r.lease("junk"+string(rune('0'+i)), byte(2+i))
		if a.Job.Batch != 1 {
			t.Fatalf("the batch of a refused proof is not the next job: %+v", a.Job)
		}
		_, _, err = x.manager.Prover.SubmitProof(t.Context(), a.ID, junk)
		refusedAs(t, err, queue.Malformed)
	}
	if r.proof(1) != nil || r.heads().Proven != 0 {
		t.Fatal("a batch is proven without a proof that holds")
	}

	// The queue is the leader's; the input is the same on every replica.
	x, a = r.lease("honest", 1)
	k := inputs.Key{Batch: a.Job.Batch, HeaderHash: a.Job.HeaderHash}
	want, _ := r.input(a) // the leader may not have it yet
	for _, y := range r.replicas {
		var got []byte
		r.eventually("the input on "+y.id, func() bool {
			got, _, err = y.manager.Prover.ProofInput(k)
			return err == nil
		})
		if !bytes.Equal(got, want) {
			t.Errorf("%s keeps another input", y.id)
		}
		if _, err = y.manager.Prover.ExtendProofLease(a.ID); (err == nil) != (y == x) {
			t.Errorf("%s answers %v about a lease", y.id, err)
		} else if y != x && !isNotLeader(err) {
			t.Errorf("%s answers %v", y.id, err)
		}
	}
	if batch, duplicate, serr := x.manager.Prover.SubmitProof(t.Context(), a.ID, good); serr != nil || batch != 1 || duplicate {
		t.Fatalf("batch %d, %v, %v", batch, duplicate, serr)
	}
	if _, duplicate, serr := x.manager.Prover.SubmitProof(t.Context(), a.ID, good); serr != nil || !duplicate {
		t.Errorf("the same proof again: %v, %v", duplicate, serr)
	}
	if p := r.proof(1); p == nil || p.Prover != "honest" || !bytes.Equal(p.Proof, good) {
		t.Errorf("recorded %+v", p)
	}
	state, _ := x.manager.Prover.ProofQueue()
	if state.Totals.Invalid != 1 || state.Totals.Malformed != 5 || state.Totals.Proved != 1 {
		t.Errorf("%+v", state.Totals)
	}
	r.proveAll()
	r.awaitFinalAndConsistent()
	r.checkEstimates()
	for _, y := range r.replicas { // no prover needs these inputs any more
		r.eventually("inputs removed on "+y.id, func() bool {
			_, _, err = y.manager.Prover.ProofInput(k)
			return errors.Is(err, inputs.ErrAbsent)
		})
	}
}

// backsOff checks that a prover gets no job within the first backoff after a proof that it submitted at a time.
func (r *rig) backsOff(x *replica, name string, worker byte, submitted time.Time) {
	r.t.Helper()
	a, err := x.manager.Prover.LeaseProof(name, queue.Worker{worker}, 0)
	if err == nil && time.Since(submitted) >= queue.DefaultFirstBackoff { // a busy machine made it wait
		r.check(x.manager.Prover.ReleaseProofLease(a.ID))
	} else if _, waits := errors.AsType[*queue.WaitError](err); !waits {
		r.t.Errorf("%s gets the next job at once: %v", name, err)
	}
}

// A recorded proof survives its leader: the next one needs no prover for it. A lease does not survive: it is refused as stale,
// and the prover gets its batch again by naming it.
func TestProofsSurviveTheirLeader(t *testing.T) {
	t.Parallel()
	r := startRig(&rig{t: t, proofs: true})
	r.commitAtLeast(3)
	halt := command.Halt{Scope: command.ScopeAnchoring, Reason: "test", Exit: "resume", TimeMs: time.Now().UnixMilli()}
	r.propose(command.TypeHalt, halt.Append(nil))
	x, first := r.lease("a", 1)
	_, second := r.lease("b", 2)
	_, third := r.lease("c", 3)
	_, _, err := x.manager.Prover.SubmitProof(t.Context(), first.ID, r.makeProof(first))
	r.check(err)
	late := r.makeProof(third)
	r.close(x)

	r.eventually("a leader that answers about leases", func() bool {
		y := r.leader()
		_, _, err = y.manager.Prover.SubmitProof(t.Context(), third.ID, late)
		return !isNotLeader(err)
	})
	if lost, ok := errors.AsType[*queue.LeaseError](err); !ok || lost.End != queue.Stale {
		t.Fatalf("a lease of the last leader: %v", err)
	}
	y := r.leader()
	if p := r.proof(first.Job.Batch); p == nil || p.Prover != "a" {
		t.Fatalf("the recorded proof is lost: %+v", p)
	}
	again, err := y.manager.Prover.LeaseProof("c", queue.Worker{3}, third.Job.Batch)
	r.check(err)
	if again.Job != third.Job || again.ID.Term == third.ID.Term {
		t.Errorf("the prover that names batch %d got %+v", third.Job.Batch, again.Lease)
	}
	_, _, err = y.manager.Prover.SubmitProof(t.Context(), again.ID, late)
	r.check(err)
	if p := r.proof(second.Job.Batch); p != nil {
		t.Errorf("batch %d has a proof that nobody made: %+v", second.Job.Batch, p)
	}
	// If a leader recorded an invalid proof, its successor spends no gas on it and asks for another one.
	wrong := cursor.Proved{
		Batch: second.Job.Batch, HeaderHash: second.Job.HeaderHash, System: second.System, Program: second.Program,
		Prover: "unverified", Proof: late,
	}
	r.propose(command.TypeCursor, cursor.Append(nil, wrong))

	resume := command.Resume{Scope: command.ScopeAnchoring, Reason: "test", TimeMs: time.Now().UnixMilli()}
	r.propose(command.TypeResume, resume.Append(nil))
	r.eventually("the recorded proof is verified without a prover", func() bool {
		return r.heads().Proven >= first.Job.Batch
	})
	if h := r.heads(); h.Proven >= second.Job.Batch {
		t.Errorf("proven %d without a proof of batch %d", h.Proven, second.Job.Batch)
	}
	r.open(x)
	r.proveAll()
	r.awaitFinalAndConsistent()
	if cur := r.cursor(); cur.Illegal() != 0 {
		t.Errorf("%d events were refused", cur.Illegal())
	}
}

// The contract's schedule of programs must agree with the configuration.
func TestProgramsMustMatch(t *testing.T) {
	key := [32]byte{1}
	for _, c := range []struct {
		name      string
		scheduled layer1.Program
		system    cursor.ProofSystem
		ok        bool
	}{
		{"sp1", layer1.Program{Kind: layer1.AdapterSP1, Key: key}, cursor.ProofSP1, true},
		{"ziren has SP1's interface", layer1.Program{Kind: layer1.AdapterSP1, Key: key}, cursor.ProofZiren, true},
		{"so have development proofs", layer1.Program{Kind: layer1.AdapterSP1, Key: key}, cursor.ProofDevelopment, true},
		{"risc0", layer1.Program{Kind: layer1.AdapterRiscZero, Key: key}, cursor.ProofRiscZero, true},
		{"another system", layer1.Program{Kind: layer1.AdapterRiscZero, Key: key}, cursor.ProofSP1, false},
		{"another program", layer1.Program{Kind: layer1.AdapterSP1, Key: [32]byte{2}}, cursor.ProofSP1, false},
		{"execution only", layer1.Program{Kind: layer1.AdapterExecution}, cursor.ProofSP1, false},
		{"not scheduled", layer1.Program{Kind: layer1.AdapterNone}, cursor.ProofSP1, false},
	} {
		config := manager.ProofsConfig{System: c.system, Programs: map[uint32][32]byte{c.scheduled.Version: key}}
		err := config.Check(c.scheduled)
		if _, mismatch := errors.AsType[*manager.ProgramMismatchError](err); mismatch == c.ok || (err == nil) != c.ok {
			t.Errorf("%s: %v", c.name, err)
		}
	}
}
