package manager

// What must hold here: a proof is recorded only after it was verified against a statement that this replica made itself,
// and sent to L1 only after this leader has verified it.

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/zkvm"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/inputs"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/proof"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/queue"
)

// Verifier verifies proofs: *proof.Registry.
type Verifier interface {
	Verify(system proof.System, s proof.Statement, p []byte) error
}

// ProofsConfig configures the proofs that finality needs in addition to an execution.
type ProofsConfig struct {
	System cursor.ProofSystem
	// Programs are the keys of the program versions: verifying keys' hashes or image ids.
	Programs map[uint32][32]byte
	Verifier Verifier
	// Rehearsal keeps the proofs from L1, whose contract takes batches without them. Batches still wait for their proofs.
	Rehearsal bool
	// Ranges says which batches share a proof.
	Ranges RangePolicy
	// Inputs keeps the inputs of batches that wait for provers.
	Inputs *inputs.Store
	// Lease is how long a prover keeps a job without extending its lease; 0 for a minute.
	Lease time.Duration
	// Proved is called with the time from a job's lease to its recorded proof; nil for none. It must not block.
	Proved func(took time.Duration)
	// Grace and Overdue are those of queue.Config.
	Grace, Overdue time.Duration
}

// maxVerifications is how many proofs are verified at a time: a flood of them takes no more of the machine.
const maxVerifications = 2

// maxDistrusted bounds how many bad proofs are remembered; a forgotten one is verified anew.
const maxDistrusted = 1 << 12

// Prover leases batches to provers, verifies their proofs, and keeps the inputs that they need. Where finality needs no proofs
// it is nil, and its exported methods say so.
type Prover struct {
	*replica
	proofs ProofsConfig
	queue  *queue.Queue
	slots  chan struct{} // a token for each verification under way
	room   chan struct{} // notified when the inputs have room again
	// inputsTo is the batch up to which this replica has kept the inputs, or has failed to. Other replicas may have those.
	inputsTo atomic.Uint64
	scratch  scratch // of keepInputs alone

	mu        sync.Mutex            // guards the fields below
	wrong     map[[32]byte][32]byte // digests of recorded proofs that do not hold, by header hash
	selectors map[uint32][][4]byte  // by program version: the first bytes of proofs that the contract takes
}

func newProver(r *replica, config ProofsConfig) *Prover {
	p := &Prover{
		replica: r, proofs: config, slots: make(chan struct{}, maxVerifications), room: make(chan struct{}, 1),
		selectors: map[uint32][][4]byte{}, wrong: map[[32]byte][32]byte{},
	}
	p.queue = queue.New(queue.Config{
		Waiting: p.unproved, Lease: config.Lease, Grace: config.Grace, Overdue: config.Overdue, MaxLeases: queue.MaxParallel,
	})
	return p
}

// unproved returns the executed ranges without a proof that the contract would accept, oldest first. One is ready to be
// handed out once it is committed on L1, and its inputs no longer wait for space.
func (p *Prover) unproved() []queue.Job {
	cur := p.parts.Machine.Cursor()
	heads := cur.Heads()
	end, ready := heads.Executed, min(heads.Committed, p.inputsTo.Load())
	if p.closesRanges(cur) {
		end = min(end, cur.NextRange()-1)
	}
	var jobs []queue.Job
	for r := cur.RangeOf(heads.Proven + 1); r.Last <= end; r = cur.RangeOf(r.Last + 1) {
		record, ok := cur.Batch(r.Last)
		if !ok || record.Verify != nil || record.Proof != nil && p.accepted(record) && p.replaces(record) == (cursor.Hash{}) {
			continue
		}
		job := jobOf(cur, r)
		job.Ready, job.Divisible = r.Last <= ready, r.First < r.Last && record.Proof == nil
		jobs = append(jobs, job)
	}
	return jobs
}

func jobOf(cur *cursor.Cursor, r cursor.Range) queue.Job {
	first, _ := cur.Batch(r.First)
	last, _ := cur.Batch(r.Last)
	return queue.Job{First: r.First, Batch: r.Last, HeaderHash: last.HeaderHash, SealedMs: first.SealedMs}
}

// replaces returns the digest of a batch's recorded proof if that proof does not hold; zero otherwise.
func (p *Prover) replaces(record cursor.Batch) cursor.Hash {
	p.mu.Lock()
	defer p.mu.Unlock()
	if wrong, known := p.wrong[record.HeaderHash]; known && record.Proof != nil && record.Proof.Digest() == wrong {
		return wrong
	}
	return cursor.Hash{}
}

// accepted says whether a batch's recorded proof is of the system and one of the programs that are configured.
func (p *Prover) accepted(record cursor.Batch) bool {
	for _, program := range p.proofs.Programs {
		if record.Proof.Of(p.proofs.System, program) {
			return true
		}
	}
	return false
}

// LeaseProof is AssignProof for a worker that proves single batches only.
func (p *Prover) LeaseProof(name string, worker queue.Worker, resume uint64) (queue.Assignment, error) {
	return p.AssignProof(queue.Request{Prover: name, Worker: worker, Resume: resume})
}

// AssignProof hands out a job to be proved; see queue.Queue.Assign for its errors. A follower answers
// *cluster.NotLeaderError, here and below.
func (p *Prover) AssignProof(r queue.Request) (queue.Assignment, error) {
	if p == nil {
		return queue.Assignment{}, queue.ErrNoProofs
	}
	lease, err := p.queue.Assign(r)
	if err != nil {
		return queue.Assignment{}, asClusterError(err)
	}
	s, version, err := p.statement(lease.Job)
	if err != nil {
		return queue.Assignment{}, errors.Join(fmt.Errorf("batch %d: %w", lease.Job.Batch, err), p.queue.Release(lease.ID))
	}
	return queue.Assignment{
		Lease: lease, System: p.proofs.System, Program: s.Program, ProgramVersion: version, Public: s.Public,
	}, nil
}

// asClusterError turns the queue's error for a follower into the cluster's.
func asClusterError(err error) error {
	if errors.Is(err, queue.ErrNotLeading) {
		return &cluster.NotLeaderError{}
	}
	return err
}

// ExtendProofLease says that a prover is alive.
func (p *Prover) ExtendProofLease(id queue.ID) (queue.Lease, error) {
	if p == nil {
		return queue.Lease{}, queue.ErrNoProofs
	}
	lease, err := p.queue.Extend(id)
	return lease, asClusterError(err)
}

// ReleaseProofLease gives a job back.
func (p *Prover) ReleaseProofLease(id queue.ID) error {
	if p == nil {
		return queue.ErrNoProofs
	}
	return asClusterError(p.queue.Release(id))
}

// FailProofLease gives a job back that its prover failed to prove.
func (p *Prover) FailProofLease(id queue.ID, reason string) error {
	if p == nil {
		return queue.ErrNoProofs
	}
	return asClusterError(p.queue.Fail(id, reason))
}

// RevokeProofLeases ends the leases on the job that contains a batch, and returns their provers.
func (p *Prover) RevokeProofLeases(batch uint64) ([]string, error) {
	if p == nil {
		return nil, queue.ErrNoProofs
	}
	provers, err := p.queue.Revoke(batch)
	return provers, asClusterError(err)
}

// ProofQueue shows the queue; false where finality needs no proofs.
func (p *Prover) ProofQueue() (queue.State, bool) {
	if p == nil {
		return queue.State{}, false
	}
	return p.queue.State(), true
}

// SubmitProof verifies a proof and records it. duplicate says that one was recorded before. Besides those of
// queue.Queue.Claim, errors are *queue.RefusedError, which ended the lease, and errors that leave it: the same proof may be
// submitted again.
func (p *Prover) SubmitProof(ctx context.Context, id queue.ID, submitted []byte) (batch uint64, duplicate bool, err error) {
	if p == nil {
		return 0, false, queue.ErrNoProofs
	}
	q := p.queue
	lease, err := q.Claim(id)
	if errors.Is(err, queue.ErrRecorded) {
		return lease.Job.Batch, true, nil
	}
	if err != nil {
		return 0, false, asClusterError(err)
	}
	outcome := queue.Failed
	defer func() { q.Finish(lease, outcome) }()
	select {
	case p.slots <- struct{}{}:
		defer func() { <-p.slots }()
	case <-ctx.Done():
		return 0, false, ctx.Err()
	}
	began := time.Now()
	s, err := p.check(ctx, lease.Job, submitted)
	if refused, ok := errors.AsType[*queue.RefusedError](err); ok {
		outcome = refused.Outcome
		p.log.WarnContext(ctx, "a proof is refused", slog.Uint64("batch", lease.Job.Batch), slog.String("prover", lease.Prover),
			slog.String("lease", id.String()), slog.Any("error", refused.Err))
	}
	if err != nil {
		return 0, false, err
	}
	took := time.Since(began)
	before, _ := p.parts.Machine.Cursor().Batch(lease.Job.Batch)
	err = p.record(ctx, cursor.ProofEvent(lease.Job.First, cursor.Proved{
		Batch: lease.Job.Batch, HeaderHash: lease.Job.HeaderHash, System: p.proofs.System, Program: s.Program,
		Prover: lease.Prover, Proof: submitted, Replaces: p.replaces(before),
	}))
	if err != nil {
		return 0, false, fmt.Errorf("record the proof of batch %d: %w", lease.Job.Batch, err)
	}
	outcome = queue.Recorded
	if p.proofs.Proved != nil {
		p.proofs.Proved(time.Since(lease.Began))
	}
	p.log.InfoContext(ctx, "a batch is proved", slog.Uint64("batch", lease.Job.Batch), slog.String("prover", lease.Prover),
		slog.Uint64("first_batch", lease.Job.First),
		slog.String("system", p.proofs.System.String()), slog.Duration("verification", took))
	return lease.Job.Batch, false, nil
}

// check verifies a proof of a job. The error is a *queue.RefusedError if the proof is at fault. A key that this replica
// lacks is not the proof's fault.
func (p *Prover) check(ctx context.Context, job queue.Job, submitted []byte) (proof.Statement, error) {
	if len(submitted) > cursor.MaxProof {
		return proof.Statement{}, &queue.RefusedError{Outcome: queue.Malformed, Err: fmt.Errorf("%d bytes, no proof has more than %d", len(submitted), cursor.MaxProof)}
	}
	s, version, err := p.statement(job)
	if err != nil {
		return s, err
	}
	err = p.proofs.Verifier.Verify(proof.System(p.proofs.System.String()), s, submitted)
	if _, invalid := errors.AsType[*proof.InvalidError](err); invalid && !errors.Is(err, proof.ErrNoKey) {
		return s, &queue.RefusedError{Outcome: queue.Invalid, Err: err}
	}
	if _, malformed := errors.AsType[*proof.MalformedError](err); malformed {
		return s, &queue.RefusedError{Outcome: queue.Malformed, Err: err}
	}
	if err != nil {
		return s, err
	}
	return s, p.checkSelector(ctx, version, submitted)
}

// statement returns the statement that a proof of a job must prove, and the batch's program version. The statement is: the
// program that is configured for that version wrote the journal that the contract rebuilds from its own records.
func (p *Prover) statement(job queue.Job) (s proof.Statement, version uint32, err error) {
	sealed, err := p.parts.Machine.SealedHeader(job.Batch)
	if err != nil {
		return s, 0, err
	}
	if sealed.Hash != job.HeaderHash {
		return s, 0, fmt.Errorf("batch %d was rolled back: %w", job.Batch, cursor.ErrHeaderMismatch)
	}
	version = sealed.Header.ProgramVersion
	program, ok := p.proofs.Programs[version]
	if !ok {
		return s, 0, fmt.Errorf("version %d: %w", version, queue.ErrProgramUnknown)
	}
	if job.Batches() == 1 {
		journal := zkvm.Expected(sealed.Header, p.deployment())
		return proof.Statement{Program: program, Public: journal.Append(nil)}, version, nil
	}
	first, err := p.parts.Machine.SealedHeader(job.First)
	if err != nil {
		return s, 0, err
	}
	journal := zkvm.ExpectedRange(first.Header, sealed.Header, p.deployment())
	return proof.Statement{Program: program, Public: journal.Append(nil)}, version, nil
}

// verifiedProof returns the proof of a range as it goes to L1; nil if there is none that the contract would accept.
func (p *Prover) verifiedProof(ctx context.Context, cur *cursor.Cursor, r cursor.Range) ([]byte, error) {
	sealed, err := p.parts.Machine.SealedHeader(r.Last)
	if err != nil {
		return nil, fmt.Errorf("batch %d: %w", r.Last, err)
	}
	version := sealed.Header.ProgramVersion
	_, kept := cur.ProofOf(r.Last)
	program, known := p.proofs.Programs[version]
	if !known || !kept.Of(p.proofs.System, program) {
		return nil, nil
	}
	if record, _ := cur.Batch(r.Last); p.replaces(record) != (cursor.Hash{}) {
		return nil, nil // checking it again would ask L1 at every step
	}
	if p.knownSelectors(version) == nil {
		if _, err = p.readSelectors(ctx, version); err != nil {
			return nil, err
		}
	}
	job := jobOf(cur, r)
	_, err = p.check(ctx, job, kept.Proof)
	if refused, ok := errors.AsType[*queue.RefusedError](err); ok {
		p.distrust(job.HeaderHash, kept.Digest())
		p.log.ErrorContext(ctx, "a recorded proof does not hold; its batch waits for another one",
			slog.Uint64("batch", r.Last), slog.String("prover", kept.Prover), slog.Any("error", refused.Err))
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("the recorded proof of batch %d: %w", r.Last, err)
	}
	return kept.Proof, nil
}

// distrust notes a recorded proof that does not hold.
func (p *Prover) distrust(headerHash, digest [32]byte) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.wrong) >= maxDistrusted {
		clear(p.wrong)
	}
	p.wrong[headerHash] = digest
}

// ProgramMismatchError says that the contract verifies the proofs of a program version otherwise than configured.
type ProgramMismatchError struct {
	Scheduled layer1.Program
	System    cursor.ProofSystem
	Key       [32]byte
}

func (e *ProgramMismatchError) Error() string {
	if e.Scheduled.Kind == layer1.AdapterNone {
		return fmt.Sprintf("the contract has no verifier for program version %d: schedule one for %s with key %x (`holdfast contract program`)",
			e.Scheduled.Version, e.System, e.Key)
	}
	return fmt.Sprintf("the contract verifies program version %d as %s with key %x (adapter %x), the configuration says %s with key %x: "+
		"correct zkvm.proofs and zkvm.program, or schedule another version", e.Scheduled.Version, e.Scheduled.Kind, e.Scheduled.Key,
		e.Scheduled.Adapter, e.System, e.Key)
}

// Check compares the contract's schedule for a program version with the configuration. A rehearsal sends no proofs to L1,
// so it needs the adapter that takes none.
func (c *ProofsConfig) Check(scheduled layer1.Program) error {
	key, want := c.Programs[scheduled.Version], layer1.AdapterSP1
	if c.System == cursor.ProofRiscZero {
		want = layer1.AdapterRiscZero
	}
	mismatch := &ProgramMismatchError{Scheduled: scheduled, System: c.System, Key: key}
	switch {
	case c.Rehearsal && scheduled.Kind != layer1.AdapterExecution:
		return fmt.Errorf("zkvm.rehearsal is only for a contract that takes batches without proofs: %w", mismatch)
	case !c.Rehearsal && (scheduled.Kind != want || scheduled.Key != key):
		return mismatch
	}
	return nil
}
