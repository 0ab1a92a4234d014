package client_test

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/server"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/inputs"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/queue"
)

// fakeProofQueue is one queue for all replicas. A proof holds if it is the word "good".
type fakeProofQueue struct {
	*queue.Queue

	mu     sync.Mutex // guards the fields below
	jobs   []queue.Job
	asked  map[string]int // about leases, by replica
	inputs map[string]map[inputs.Key][]byte
}

func newProofQueue(batches ...uint64) *fakeProofQueue {
	p := &fakeProofQueue{asked: map[string]int{}, inputs: map[string]map[inputs.Key][]byte{}}
	for _, n := range batches {
		p.jobs = append(p.jobs, queue.Job{Batch: n, HeaderHash: [32]byte{byte(n)}, Ready: true})
	}
	// A backoff outlasts the test, which looks at it several calls later.
	p.Queue = queue.New(queue.Config{FirstBackoff: queue.DefaultMaxBackoff, Waiting: func() []queue.Job {
		p.mu.Lock()
		defer p.mu.Unlock()
		return p.jobs
	}})
	return p
}

func (p *fakeProofQueue) keep(node string, n uint64, input []byte) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.inputs[node] == nil {
		p.inputs[node] = map[inputs.Key][]byte{}
	}
	p.inputs[node][inputs.Key{Batch: n, HeaderHash: [32]byte{byte(n)}}] = input
}

// replicaProver is one replica's view of the queue.
type replicaProver struct {
	*fakeProofQueue
	node string
}

func (p replicaProver) note() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.asked[p.node]++
}

func (p replicaProver) LeaseProof(name string, w queue.Worker, resume uint64) (queue.Assignment, error) {
	p.note()
	l, err := p.Assign(queue.Request{Prover: name, Worker: w, Resume: resume})
	return queue.Assignment{Lease: l, System: cursor.ProofSP1, Program: [32]byte{9}, ProgramVersion: 2, Public: []byte("public")}, err
}

func (p replicaProver) ExtendProofLease(id queue.ID) (queue.Lease, error) {
	p.note()
	return p.Extend(id)
}

func (p replicaProver) ReleaseProofLease(id queue.ID) error { p.note(); return p.Release(id) }

func (p replicaProver) ProofQueue() (queue.State, bool) { p.note(); return p.State(), true }

func (p replicaProver) SubmitProof(_ context.Context, id queue.ID, proof []byte) (uint64, bool, error) {
	p.note()
	l, err := p.Claim(id)
	if errors.Is(err, queue.ErrRecorded) {
		return l.Job.Batch, true, nil
	}
	if err != nil {
		return 0, false, err
	}
	outcome := queue.Recorded
	switch string(proof) {
	case "good":
	case "junk":
		outcome = queue.Malformed
	default:
		outcome = queue.Invalid
	}
	if outcome == queue.Recorded {
		p.mu.Lock()
		p.jobs = slices.DeleteFunc(slices.Clone(p.jobs), func(j queue.Job) bool { return j.HeaderHash == l.Job.HeaderHash })
		p.mu.Unlock()
	}
	p.Finish(l, outcome)
	if outcome != queue.Recorded {
		return 0, false, &queue.RefusedError{Outcome: outcome, Err: errors.New("no")}
	}
	return l.Job.Batch, false, nil
}

func (p replicaProver) ProofInput(k inputs.Key) (input []byte, digest [32]byte, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	input, ok := p.inputs[p.node][k]
	if !ok {
		return nil, digest, fmt.Errorf("batch %d: %w", k.Batch, inputs.ErrAbsent)
	}
	return input, sha256.Sum256(input), nil
}

func (p *fakeProofQueue) group(t *testing.T, replicas int) *group {
	t.Helper()
	g := startGroup(t, options{replicas: replicas, server: func(c *server.Config) {
		c.Prover, c.ProofPolicy = replicaProver{p, c.NodeID}, "sp1"
	}})
	p.Begin(5)
	return g
}

func mustLease(t *testing.T, c *client.Client, name string, worker byte) *pb.LeaseJobResponse {
	t.Helper()
	resp, err := c.LeaseJob(t.Context(), &pb.LeaseJobRequest{Prover: name, Worker: bytes.Repeat([]byte{worker}, 16)})
	if err != nil {
		t.Fatal(err)
	}
	return resp
}

// A follower forwards a prover's calls to the leader. Each way in which a lease ends has its own refusal.
func TestProverCallsThroughAFollower(t *testing.T) {
	p := newProofQueue(3, 4)
	g := p.group(t, 3)
	c := g.client(nil, g.follower().rpc)

	got := mustLease(t, c, "a", 1)
	j := got.GetJob()
	if j.GetBatch() != 3 || j.GetSystem() != "sp1" || string(j.GetPublicValues()) != "public" || j.GetProgramVersion() != 2 ||
		j.GetMaxProofBytes() != cursor.MaxProof || got.GetExpiresMs() == 0 || got.GetLease().GetTerm() != 5 {
		t.Fatalf("got %v", got)
	}
	if again := mustLease(t, c, "a", 1); again.GetLease().GetNumber() != got.GetLease().GetNumber() {
		t.Errorf("asked again, a worker got %v", again)
	}
	if r, err := c.ExtendLease(t.Context(), got.GetLease()); err != nil || r.GetExpiresMs() == 0 {
		t.Errorf("extend: %v, %v", r, err)
	}
	_, err := c.SubmitProof(t.Context(), got.GetLease(), []byte("bad"))
	if client.LeaseEnded(err) != "invalid" || status.Code(err) != codes.FailedPrecondition {
		t.Errorf("a wrong proof: %v", err)
	}
	if _, err = c.ExtendLease(t.Context(), got.GetLease()); client.LeaseEnded(err) != "refused" {
		t.Errorf("the lease of a refused proof: %v", err)
	}
	if waits := mustLease(t, c, "a", 1); waits.GetJob() != nil || waits.GetRetryAfterMs() == 0 {
		t.Errorf("the prover of a wrong proof got %v", waits)
	}
	next := mustLease(t, c, "b", 2)
	if _, err = c.SubmitProof(t.Context(), next.GetLease(), []byte("junk")); client.LeaseEnded(err) != "malformed" {
		t.Errorf("junk: %v", err)
	}
	next = mustLease(t, c, "c", 3)
	for _, duplicate := range []bool{false, true} {
		if r, serr := c.SubmitProof(t.Context(), next.GetLease(), []byte("good")); serr != nil || r.GetBatch() != 3 || r.GetDuplicate() != duplicate {
			t.Errorf("a proof that holds: %v, %v", r, serr)
		}
	}
	stale := &pb.ProofLease{Term: 4, Number: 1, Worker: make([]byte, 16)}
	if _, err = c.ExtendLease(t.Context(), stale); client.LeaseEnded(err) != "stale" {
		t.Errorf("a lease of another term: %v", err)
	}
	if err = c.ReleaseLease(t.Context(), mustLease(t, c, "d", 4).GetLease()); err != nil {
		t.Error(err)
	}

	q, err := c.ProofQueue(t.Context())
	if err != nil || q.GetProofPolicy() != "sp1" || q.GetLeader() != g.leader().id || q.GetWaitingTotal() != 1 || len(q.GetProvers()) != 4 {
		t.Fatalf("%v, %v", q, err)
	}
	if a := q.GetProvers()[0]; a.GetProver() != "a" || a.GetRefusedInvalid() != 1 || a.GetBackoffMs() == 0 {
		t.Errorf("%v", a)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.asked) != 1 || p.asked[g.leader().id] == 0 {
		t.Errorf("asked were %v, the leader is %s", p.asked, g.leader().id)
	}
}

// jobProver is a replica's view of a queue that has ranges.
type jobProver struct{ replicaProver }

func (p jobProver) AssignProof(r queue.Request) (queue.Assignment, error) {
	l, err := p.Assign(r)
	return queue.Assignment{Lease: l}, err
}

func (p jobProver) FailProofLease(id queue.ID, reason string) error { return p.Fail(id, reason) }

func (p jobProver) RevokeProofLeases(batch uint64) ([]string, error) { return p.Revoke(batch) }

// Ranges, resumed jobs, failures and revocations pass through a follower, and the queue's report shows them.
func TestProverJobsThroughAFollower(t *testing.T) {
	p := newProofQueue(5)
	p.jobs[0].First = 2
	g := startGroup(t, options{replicas: 3, server: func(c *server.Config) { c.Prover = jobProver{replicaProver{p, c.NodeID}} }})
	p.Begin(5)
	c := g.client(nil, g.follower().rpc)
	lease := func(name string, resume uint64) (*pb.LeaseJobResponse, error) {
		return c.LeaseJob(t.Context(), &pb.LeaseJobRequest{
			Prover: name, Worker: make([]byte, 16), Ranges: true, ResumeBatch: resume, ResumeOnly: resume > 0,
		})
	}
	if old := mustLease(t, c, "old", 1); old.GetJob() != nil {
		t.Errorf("a worker that knows no ranges got %v", old)
	}
	first, err := lease("a", 0)
	if err != nil || first.GetJob().GetFirstBatch() != 2 || first.GetJob().GetBatch() != 5 {
		t.Fatalf("%v, %v", first, err)
	}
	_, errB := lease("b", 5)
	_, errC := lease("c", 5)
	if err = errors.Join(errB, errC, c.FailLease(t.Context(), first.GetLease(), "out of memory")); err != nil {
		t.Fatal(err)
	}
	q, err := c.ProofQueue(t.Context())
	if err != nil || q.GetWaitingTotal() != 4 || q.GetProvers()[0].GetFailed() != 1 {
		t.Fatalf("%v, %v", q, err)
	}
	if w := q.GetWaiting()[0]; w.GetFirstBatch() != 2 || w.GetProver() != "b" || !slices.Equal(w.GetOtherProvers(), []string{"c"}) ||
		w.GetLastFailure() != "a: out of memory" {
		t.Errorf("%v", w)
	}
	if r, failed := c.RevokeLeases(t.Context(), 3); failed != nil || !slices.Equal(r.GetProvers(), []string{"b", "c"}) {
		t.Errorf("revoke: %v, %v", r, failed)
	}
	if _, err = c.RevokeLeases(t.Context(), 6); wire.ErrorDetails(err).Reason != wire.ReasonNotFound {
		t.Errorf("revoking a batch that does not wait: %v", err)
	}
	if _, err = lease("d", 6); client.LeaseEnded(err) != "gone" {
		t.Errorf("resuming a batch that does not wait: %v", err)
	}
}

// A malformed request of a prover is refused as INVALID.
func TestProverRequestsAreChecked(t *testing.T) {
	g := newProofQueue(1).group(t, 1)
	c := g.client(nil)
	conn := func(fn func(pb.ProverServiceClient) error) error {
		return c.Read(t.Context(), func(_ context.Context, conn grpc.ClientConnInterface) error {
			return fn(pb.NewProverServiceClient(conn))
		})
	}
	for name, call := range map[string]func(pb.ProverServiceClient) error{
		"a short worker": func(p pb.ProverServiceClient) error {
			_, err := p.LeaseJob(t.Context(), &pb.LeaseJobRequest{Prover: "a", Worker: make([]byte, 15)})
			return err
		},
		"no name": func(p pb.ProverServiceClient) error {
			_, err := p.LeaseJob(t.Context(), &pb.LeaseJobRequest{Worker: make([]byte, 16)})
			return err
		},
		"no lease": func(p pb.ProverServiceClient) error {
			_, err := p.SubmitProof(t.Context(), &pb.SubmitProofRequest{Proof: []byte{1}})
			return err
		},
		"a lease without its worker": func(p pb.ProverServiceClient) error {
			_, err := p.ExtendLease(t.Context(), &pb.ExtendLeaseRequest{Lease: &pb.ProofLease{Term: 5, Number: 1}})
			return err
		},
		"a short hash": func(p pb.ProverServiceClient) error {
			s, err := p.FetchInput(t.Context(), &pb.FetchInputRequest{Batch: 1, HeaderHash: make([]byte, 31)})
			if err == nil {
				_, err = s.Recv()
			}
			return err
		},
	} {
		if err := conn(call); wire.ErrorDetails(err).Reason != wire.ReasonInvalid {
			t.Errorf("%s: %v", name, err)
		}
	}
	// An oversized proof is refused by its size, before it is verified.
	huge := bytes.Repeat([]byte{1}, 5<<20)
	if _, err := c.SubmitProof(t.Context(), &pb.ProofLease{Term: 5, Number: 1, Worker: make([]byte, 16)}, huge); status.Code(err) != codes.ResourceExhausted {
		t.Errorf("a proof of 5 MiB: %v", err)
	}
}

// An input comes from whichever replica has it, whole or not at all.
func TestInputFromAnyReplica(t *testing.T) {
	t.Parallel()
	p := newProofQueue(1, 2)
	g := p.group(t, 3)
	input := make([]byte, 900<<10) // several messages
	for i := range input {
		input[i] = byte(i * 7)
	}
	p.keep(g.follower().id, 1, input)
	p.keep(g.leader().id, 2, nil)
	c := g.client(nil)
	hash := func(n byte) []byte { return append([]byte{n}, make([]byte, 31)...) }
	got, err := c.FetchInput(t.Context(), 1, hash(1), 1<<20)
	if err != nil || !bytes.Equal(got, input) {
		t.Fatalf("%d bytes, %v", len(got), err)
	}
	if got, err = c.FetchInput(t.Context(), 2, hash(2), 1<<20); err != nil || len(got) != 0 {
		t.Errorf("an empty input: %d bytes, %v", len(got), err)
	}
	if _, err = c.FetchInput(t.Context(), 1, hash(1), len(input)-1); !errors.Is(err, client.ErrInputDamaged) {
		t.Errorf("an input above the limit: %v", err)
	}
	if _, err = c.FetchInput(t.Context(), 1, hash(2), 1<<20); err == nil {
		t.Error("an input under another header")
	}
}

// A cluster that needs no proofs leases no job, and its queue names the proof policy.
func TestNoProofsAreWanted(t *testing.T) {
	t.Parallel()
	g := startGroup(t, options{replicas: 1})
	c := g.client(nil)
	if _, err := c.LeaseJob(t.Context(), &pb.LeaseJobRequest{Prover: "a", Worker: make([]byte, 16)}); wire.ErrorDetails(err).Reason != wire.ReasonRefused {
		t.Error(err)
	}
	if q, err := c.ProofQueue(t.Context()); err != nil || q.GetProofPolicy() != "execution" || q.GetWaitingTotal() != 0 {
		t.Errorf("%v, %v", q, err)
	}
}

// GetBatch shows a recorded proof, with its proof system.
func TestBatchShowsItsProof(t *testing.T) {
	t.Parallel()
	g := startGroup(t, options{replicas: 1})
	c := g.client(nil)
	session, err := c.OpenSession(t.Context(), "test")
	if err != nil {
		t.Fatal(err)
	}
	for _, tr := range setup() {
		if _, err = session.Submit(t.Context(), tr); err != nil {
			t.Fatal(err)
		}
	}
	b := g.seal()
	for _, ev := range []cursor.Event{
		cursor.Executed{Batch: 1, Sealed: b.Hash, Root: b.Header.PostRoot, HeaderHash: b.Hash, Node: "n1"},
		cursor.Proved{Batch: 1, HeaderHash: b.Hash, System: cursor.ProofDevelopment, Program: [32]byte{7}, Prover: "p", Proof: []byte("proof")},
	} {
		r, perr := g.leader().node.Propose(t.Context(), command.TypeCursor, cursor.Append(nil, ev))
		if perr != nil || r.Err != nil {
			t.Fatalf("%T: %v, %v", ev, perr, r.Err)
		}
	}
	err = c.Read(t.Context(), func(ctx context.Context, conn grpc.ClientConnInterface) error {
		resp, rerr := pb.NewStateServiceClient(conn).GetBatch(ctx, &pb.GetBatchRequest{Number: 1})
		if p := resp.GetBatch().GetProof(); rerr == nil && (p.GetSystem() != "development" || p.GetProgram()[0] != 7 || p.GetProver() != "p" ||
			string(p.GetProof()) != "proof" || p.GetRecordedTimeMs() == 0) {
			t.Errorf("shown as %v", p)
		}
		return rerr
	})
	if err != nil {
		t.Fatal(err)
	}
}
