package server

import (
	"context"
	"errors"
	"fmt"
	"time"

	"google.golang.org/grpc"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/inputs"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/queue"
)

// The leader keeps the queue. Every replica keeps the same inputs. They are too large to pass on, so each replica
// serves its own.

// Prover hands out batches to be proved and takes proofs; *manager.Prover implements it. On a replica that does
// not lead, every method but ProofInput returns a *cluster.NotLeaderError.
type Prover interface {
	LeaseProof(prover string, worker queue.Worker, resume uint64) (queue.Assignment, error)
	ExtendProofLease(id queue.ID) (queue.Lease, error)
	ReleaseProofLease(id queue.ID) error
	SubmitProof(ctx context.Context, id queue.ID, proof []byte) (batch uint64, duplicate bool, err error)
	ProofInput(k inputs.Key) (input []byte, digest [32]byte, err error)
	ProofQueue() (state queue.State, proofs bool)
}

// JobProver is a Prover whose jobs may be ranges, and that counts failures; *manager.Prover implements it.
type JobProver interface {
	Prover
	AssignProof(r queue.Request) (queue.Assignment, error)
	FailProofLease(id queue.ID, reason string) error
	RevokeProofLeases(batch uint64) (provers []string, err error)
}

// batchProver makes a JobProver of a Prover that has only jobs of one batch.
type batchProver struct{ Prover }

func (b batchProver) AssignProof(r queue.Request) (queue.Assignment, error) {
	return b.LeaseProof(r.Prover, r.Worker, r.Resume)
}

func (b batchProver) FailProofLease(id queue.ID, _ string) error { return b.ReleaseProofLease(id) }

func (batchProver) RevokeProofLeases(uint64) ([]string, error) {
	return nil, refused(errors.New("this server's prover queue cannot revoke leases"))
}

const (
	maxRunning    = 365 * 24 * time.Hour // a longer time that a worker reports is cut to this
	maxFetches    = 4                    // inputs that are sent at the same time
	fetchLimit    = 10 * time.Minute     // to wait for a turn, and again to send an input
	slowestFetch  = 32 << 10             // bytes per second; the time to send the input at this rate is added
	inputChunk    = 256 << 10
	maxShownQueue = 1024
	busyDelay     = 200 * time.Millisecond
)

type proverService struct {
	pb.UnimplementedProverServiceServer
	*Server
}

// requireProver returns this replica's Prover, or refuses if it has none.
func (p *proverService) requireProver() (JobProver, error) {
	if p.cfg.Prover == nil {
		return nil, refused(queue.ErrNoProofs)
	}
	if jobs, ok := p.cfg.Prover.(JobProver); ok {
		return jobs, nil
	}
	return batchProver{p.cfg.Prover}, nil
}

// proverError translates the errors of the proof queue for the caller.
func proverError(err error) error {
	if lost, ok := errors.AsType[*queue.LeaseError](err); ok {
		return &failure{reason: wire.ReasonLeaseLost, message: err.Error(), meta: map[string]string{wire.MetaEnd: lost.End.String()}}
	}
	if no, ok := errors.AsType[*queue.RefusedError](err); ok {
		kind := "malformed"
		if no.Outcome == queue.Invalid {
			kind = "invalid"
		}
		return &failure{reason: wire.ReasonProofRefused, message: err.Error(), meta: map[string]string{wire.MetaProof: kind}}
	}
	switch {
	case errors.Is(err, queue.ErrBusy):
		return &cluster.OverloadError{RetryAfter: busyDelay}
	case errors.Is(err, queue.ErrName):
		return &wire.FieldError{Field: "prover", Problem: err.Error()}
	case errors.Is(err, queue.ErrRecorded), errors.Is(err, queue.ErrNoJob):
		return &failure{reason: wire.ReasonLeaseLost, message: err.Error(), meta: map[string]string{wire.MetaEnd: queue.Gone.String()}}
	case errors.Is(err, queue.ErrNoProofs), errors.Is(err, queue.ErrProgramUnknown):
		return refused(err)
	case errors.Is(err, inputs.ErrAbsent), errors.Is(err, inputs.ErrDamaged):
		return fail(wire.ReasonNotFound, "%v", err)
	case errors.Is(err, cursor.ErrHeaderMismatch), errors.Is(err, cursor.ErrUnknownBatch), errors.Is(err, cursor.ErrNotARange):
		return refused(err)
	default:
		return err
	}
}

func (p *proverService) LeaseJob(ctx context.Context, req *pb.LeaseJobRequest) (*pb.LeaseJobResponse, error) {
	if len(req.GetWorker()) != len(queue.Worker{}) {
		return nil, &wire.FieldError{Field: "worker", Problem: fmt.Sprintf("has %d bytes; must be 16 random bytes", len(req.GetWorker()))}
	}
	provers, err := p.requireProver()
	if err != nil {
		return nil, err
	}
	if !p.cfg.Cluster.IsLeader() {
		return forward(ctx, p.forwarder, pb.NewProverServiceClient, pb.ProverServiceClient.LeaseJob, req)
	}
	name := req.GetProver()
	if c := callerOf(ctx); c.proven {
		name = c.who
	}
	a, err := provers.AssignProof(queue.Request{
		Prover: name, Worker: queue.Worker(req.GetWorker()), Ranges: req.GetRanges(),
		Resume: req.GetResumeBatch(), ResumeOnly: req.GetResumeOnly(),
		Running: time.Duration(min(req.GetRunningMs(), ceilMs(maxRunning))) * time.Millisecond,
	})
	if wait, ok := errors.AsType[*queue.WaitError](err); ok {
		return &pb.LeaseJobResponse{RetryAfterMs: ceilMs(wait.After)}, nil
	}
	if err != nil {
		return nil, proverError(err)
	}
	return &pb.LeaseJobResponse{
		Job: &pb.ProofJob{
			Batch: a.Job.Batch, HeaderHash: hashBytes(a.Job.HeaderHash), System: a.System.String(), Program: hashBytes(a.Program),
			ProgramVersion: a.ProgramVersion, PublicValues: a.Public, MaxProofBytes: cursor.MaxProof, FirstBatch: firstOfRange(a.Job),
		},
		Lease: proofLeaseProto(a.ID), ExpiresMs: ceilMs(time.Until(a.Expires)),
	}, nil
}

// firstOfRange returns the first batch of a job, or 0 if the job has only one.
func firstOfRange(j queue.Job) uint64 {
	if j.Batches() == 1 {
		return 0
	}
	return j.First
}

// ceilMs converts a duration to whole milliseconds, rounded up, so that a remaining time is never 0.
func ceilMs(d time.Duration) uint64 { return uint64(max(0, d+time.Millisecond-1) / time.Millisecond) }

func proofLeaseProto(id queue.ID) *pb.ProofLease {
	return &pb.ProofLease{Term: id.Term, Number: id.Number, Worker: id.Worker[:]}
}

func leaseOf(l *pb.ProofLease) (queue.ID, error) {
	if l.GetTerm() == 0 || l.GetNumber() == 0 || len(l.GetWorker()) != len(queue.Worker{}) {
		return queue.ID{}, &wire.FieldError{Field: "lease", Problem: "must be one that LeaseJob gave"}
	}
	return queue.ID{Term: l.GetTerm(), Number: l.GetNumber(), Worker: queue.Worker(l.GetWorker())}, nil
}

// leased runs a call about a lease on the leader, which keeps the queue.
func leased[Req interface{ GetLease() *pb.ProofLease }, Resp any](
	ctx context.Context, p *proverService, req Req,
	there clientMethod[pb.ProverServiceClient, Req, *Resp],
	here func(JobProver, queue.ID) (*Resp, error),
) (*Resp, error) {
	id, err := leaseOf(req.GetLease())
	if err != nil {
		return nil, err
	}
	provers, err := p.requireProver()
	if err != nil {
		return nil, err
	}
	if !p.cfg.Cluster.IsLeader() {
		return forward(ctx, p.forwarder, pb.NewProverServiceClient, there, req)
	}
	resp, err := here(provers, id)
	if err != nil {
		return nil, proverError(err)
	}
	return resp, nil
}

func (p *proverService) ExtendLease(ctx context.Context, req *pb.ExtendLeaseRequest) (*pb.ExtendLeaseResponse, error) {
	return leased(ctx, p, req, pb.ProverServiceClient.ExtendLease, func(provers JobProver, id queue.ID) (*pb.ExtendLeaseResponse, error) {
		lease, err := provers.ExtendProofLease(id)
		return &pb.ExtendLeaseResponse{ExpiresMs: ceilMs(time.Until(lease.Expires))}, err
	})
}

func (p *proverService) ReleaseLease(ctx context.Context, req *pb.ReleaseLeaseRequest) (*pb.ReleaseLeaseResponse, error) {
	return leased(ctx, p, req, pb.ProverServiceClient.ReleaseLease, func(provers JobProver, id queue.ID) (*pb.ReleaseLeaseResponse, error) {
		if req.GetFailure() != "" {
			return &pb.ReleaseLeaseResponse{}, provers.FailProofLease(id, req.GetFailure())
		}
		return &pb.ReleaseLeaseResponse{}, provers.ReleaseProofLease(id)
	})
}

func (p *proverService) SubmitProof(ctx context.Context, req *pb.SubmitProofRequest) (*pb.SubmitProofResponse, error) {
	return leased(ctx, p, req, pb.ProverServiceClient.SubmitProof, func(provers JobProver, id queue.ID) (*pb.SubmitProofResponse, error) {
		batch, duplicate, err := provers.SubmitProof(ctx, id, req.GetProof())
		return &pb.SubmitProofResponse{Batch: batch, Duplicate: duplicate}, err
	})
}

func (p *proverService) RevokeLeases(ctx context.Context, req *pb.RevokeLeasesRequest) (*pb.RevokeLeasesResponse, error) {
	provers, err := p.requireProver()
	if err != nil {
		return nil, err
	}
	if !p.cfg.Cluster.IsLeader() {
		return forward(ctx, p.forwarder, pb.NewProverServiceClient, pb.ProverServiceClient.RevokeLeases, req)
	}
	names, err := provers.RevokeProofLeases(req.GetBatch())
	if errors.Is(err, queue.ErrNoJob) {
		return nil, fail(wire.ReasonNotFound, "%v", err)
	}
	return &pb.RevokeLeasesResponse{Provers: names}, proverError(err)
}

// inputKey returns the key of the input that a request names.
func (p *proverService) inputKey(req *pb.FetchInputRequest) (inputs.Key, error) {
	k := inputs.Key{Batch: req.GetBatch()}
	switch n := len(req.GetHeaderHash()); n {
	case len(k.HeaderHash):
		k.HeaderHash = [32]byte(req.GetHeaderHash())
	case 0:
		b, ok := p.cfg.Machine.Cursor().Batch(k.Batch)
		if !ok {
			return k, fail(wire.ReasonNotFound, "batch %d: %v", k.Batch, inputs.ErrAbsent)
		}
		k.HeaderHash = b.HeaderHash
	default:
		return k, &wire.FieldError{Field: "header_hash", Problem: fmt.Sprintf("has %d bytes; must have 32", n)}
	}
	return k, nil
}

func (p *proverService) FetchInput(req *pb.FetchInputRequest, stream grpc.ServerStreamingServer[pb.FetchInputResponse]) error {
	key, err := p.inputKey(req)
	if err != nil {
		return err
	}
	provers, err := p.requireProver()
	if err != nil {
		return err
	}
	select {
	case p.fetches <- struct{}{}:
		defer func() { <-p.fetches }()
	case <-stream.Context().Done():
		return stream.Context().Err()
	case <-time.After(fetchLimit):
		return context.DeadlineExceeded
	}
	input, digest, err := provers.ProofInput(key)
	if err != nil {
		return proverError(err)
	}
	ctx, cancel := context.WithTimeout(stream.Context(), fetchLimit+time.Duration(len(input)/slowestFetch)*time.Second)
	defer cancel()
	first := &pb.FetchInputResponse{Size: uint64(len(input)), Sha256: digest[:]}
	step := min(inputChunk, p.cfg.MaxMessageBytes/2)
	for more := true; more; more = len(input) > 0 {
		n := min(step, len(input))
		first.Chunk, input = input[:n], input[n:]
		if err := stream.Send(first); err != nil {
			return err
		}
		first = &pb.FetchInputResponse{}
		if ctx.Err() != nil {
			return ctx.Err()
		}
	}
	return nil
}

func (p *proverService) ProofQueue(ctx context.Context, req *pb.ProofQueueRequest) (*pb.ProofQueueResponse, error) {
	if !p.cfg.Cluster.IsLeader() {
		return forward(ctx, p.forwarder, pb.NewProverServiceClient, pb.ProverServiceClient.ProofQueue, req)
	}
	own := p.cfg.Cluster.Status()
	resp := &pb.ProofQueueResponse{ProofPolicy: p.cfg.ProofPolicy, Leader: p.cfg.NodeID, Term: own.Term}
	if p.cfg.Prover == nil {
		return resp, nil
	}
	s, proofs := p.cfg.Prover.ProofQueue()
	if !proofs {
		return resp, nil
	}
	now, agreedMs := time.Now(), agreedTimeMs(own.Clock)
	resp.GraceMs = ceilMs(s.Grace)
	for _, w := range s.Waiting {
		resp.WaitingTotal += w.Batches()
	}
	holders := map[uint64][]string{} // by the last batch of their job
	for _, l := range s.Leases {
		holders[l.Job.Batch] = append(holders[l.Job.Batch], l.Prover)
	}
	for _, w := range s.Waiting[:min(len(s.Waiting), maxShownQueue)] {
		m := &pb.QueuedProof{
			Batch: w.Batch, HeaderHash: hashBytes(w.HeaderHash), AgeMs: uint64(max(0, agreedMs-w.SealedMs)), Failures: w.Failures,
			FirstBatch: firstOfRange(w.Job), Overdue: w.Overdue, LastFailure: w.LastFailure,
		}
		if names := holders[w.Batch]; len(names) > 1 {
			m.OtherProvers = names[1:]
		}
		if l := w.Lease; l != nil {
			m.Prover, m.HeldMs, m.ExpiresMs = l.Prover, ceilMs(now.Sub(l.Began)), ceilMs(l.Expires.Sub(now))
		}
		resp.Waiting = append(resp.Waiting, m)
	}
	cur := p.cfg.Machine.Cursor()
	for n := cur.Heads().Proven + 1; n <= cur.Heads().Executed; n++ {
		if _, recorded := cur.ProofOf(n); recorded != nil {
			resp.Proved++
		}
	}
	for _, x := range s.Provers {
		resp.Provers = append(resp.Provers, &pb.ProverRecord{
			Prover: x.Name, Leases: uint32(x.Leases), Proved: x.Proved, RefusedInvalid: x.Invalid, RefusedMalformed: x.Malformed,
			Expired: x.Expired, BackoffMs: ceilMs(x.Backoff), Failed: x.Failed,
		})
	}
	return resp, nil
}
