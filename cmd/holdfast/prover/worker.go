package prover

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/guest"
)

// A worker holds one lease at most, and stops working for a job when it learns that the lease has ended. It submits a
// finished proof as long as the batch needs one.

// Queue is the cluster's prover queue, such as a *client.Client. Each call lasts until there is an answer or ctx ends.
type Queue interface {
	LeaseJob(ctx context.Context, req *pb.LeaseJobRequest) (*pb.LeaseJobResponse, error)
	ExtendLease(ctx context.Context, lease *pb.ProofLease) (*pb.ExtendLeaseResponse, error)
	ReleaseLease(ctx context.Context, lease *pb.ProofLease) error
	SubmitProof(ctx context.Context, lease *pb.ProofLease, proof []byte) (*pb.SubmitProofResponse, error)
	FetchInput(ctx context.Context, batch uint64, headerHash []byte, limit int) ([]byte, error)
}

// Kinds of events.
const (
	Leased  = "leased"
	Proved  = "proved"  // the proof is recorded
	Refused = "refused" // the cluster refused the proof
	Lost    = "lost"    // the lease ended; Detail has the reason
	Failed  = "failed"  // the prover made no proof
	Gave    = "released"
	Trouble = "trouble" // the cluster did not answer
)

// Event is an event of a job.
type Event struct {
	Event  string `json:"event"`
	Batch  uint64 `json:"batch,omitempty"`
	System string `json:"system,omitempty"`
	TookMs int64  `json:"took_ms,omitempty"` // for Proved: the time from the lease to the recorded proof
	Detail string `json:"detail,omitempty"`
}

// Config configures the workers.
type Config struct {
	Name     string // name of the prover
	Parallel int    // jobs at a time
	Jobs     int    // number of proofs to make; 0 for no limit
	Prover   Prover
	DryRun   bool        // end after one job, which is given back without a submission
	Report   func(Event) // may be nil; called by one goroutine at a time
}

const (
	maxInputBytes = 256 << 20
	releaseLimit  = 5 * time.Second
	firstPause    = time.Second // after a failed job; it doubles with each further failure
	maxPause      = time.Minute
)

// errEnough ends the workers once they have made the wanted number of proofs.
var errEnough = errors.New("all jobs are done")

// Run proves batches until ctx ends or Jobs proofs are recorded. It then gives its jobs back and returns nil. Any other
// error is one that a retry cannot fix. Run also returns the number of recorded proofs.
func Run(ctx context.Context, q Queue, c Config) (proved int, err error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	r := &run{config: c, queue: q, cancel: cancel}
	var group sync.WaitGroup
	for range max(1, c.Parallel) {
		group.Go(func() {
			w := &worker{run: r}
			_, _ = rand.Read(w.id[:]) // never fails
			if failed := w.loop(ctx); failed != nil {
				cancel(failed)
			}
		})
	}
	group.Wait()
	if cause := context.Cause(ctx); cause != nil && !errors.Is(cause, errEnough) && !errors.Is(cause, context.Canceled) && !errors.Is(cause, context.DeadlineExceeded) {
		err = cause
	}
	return int(r.proved.Load()), err
}

type run struct {
	config Config
	queue  Queue
	cancel context.CancelCauseFunc
	proved atomic.Int64

	mu sync.Mutex // held during Report
}

func (r *run) report(e Event) {
	if r.config.Report == nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.config.Report(e)
}

// worker does one job at a time.
type worker struct {
	*run
	id    [16]byte
	kept  finishedProof // a proof whose lease ended before the worker submitted it
	pause time.Duration // the delay after the next failure
}

// finishedProof is a finished proof with the batch and the program that it belongs to.
type finishedProof struct {
	batch      uint64
	headerHash string
	program    string
	proof      []byte
}

func (w *worker) loop(ctx context.Context) error {
	for {
		resp, err := w.queue.LeaseJob(ctx, &pb.LeaseJobRequest{Prover: w.config.Name, Worker: w.id[:], ResumeBatch: w.kept.batch})
		if ctx.Err() != nil {
			return nil //nolint:nilerr // the worker has to end; a lease that it got meanwhile expires
		}
		switch {
		case err != nil && permanent(err):
			return err
		case err != nil:
			w.report(Event{Event: Trouble, Detail: err.Error()})
			sleep(ctx, firstPause)
		case resp.GetJob() == nil:
			sleep(ctx, max(time.Duration(resp.GetRetryAfterMs())*time.Millisecond, 10*time.Millisecond))
		default:
			if err := w.job(ctx, resp); err != nil {
				return err
			}
		}
	}
}

// permanent reports whether a retry would get the same answer.
func permanent(err error) bool {
	reason := wire.ErrorDetails(err).Reason
	return reason == wire.ReasonInvalid || reason == wire.ReasonRefused
}

// leaseEnd is the reason why a lease ended during its job.
type leaseEnd struct{ how string }

func (e *leaseEnd) Error() string { return "the lease ended: " + e.how }

// job proves and submits one batch. It returns only errors that a retry cannot fix.
func (w *worker) job(ctx context.Context, resp *pb.LeaseJobResponse) error {
	j, lease := resp.GetJob(), new(currentLease)
	lease.Store(resp.GetLease())
	began := time.Now()
	w.report(Event{Event: Leased, Batch: j.GetBatch(), System: j.GetSystem()})

	work, stop := context.WithCancelCause(ctx)
	var extending sync.WaitGroup
	extending.Go(func() { w.extend(work, stop, j, lease, time.Duration(resp.GetExpiresMs())*time.Millisecond) })
	proof, err := w.prove(work, j)
	var submitted *pb.SubmitProofResponse
	if err == nil && !w.config.DryRun {
		submitted, err = w.queue.SubmitProof(work, lease.Load(), proof)
	}
	if cause := context.Cause(work); cause != nil && err != nil {
		err = errors.Join(cause, err)
	}
	stop(nil)
	extending.Wait()

	if w.config.DryRun {
		w.release(ctx, lease.Load())
		w.report(Event{Event: Gave, Batch: j.GetBatch(), System: j.GetSystem(), Detail: "dry run"})
		return cmp.Or(err, errEnough)
	}
	if err == nil {
		w.kept, w.pause = finishedProof{}, 0
		took := time.Since(began).Milliseconds()
		detail := ""
		if submitted.GetDuplicate() {
			detail = "it had been recorded before"
		}
		w.report(Event{Event: Proved, Batch: j.GetBatch(), System: j.GetSystem(), TookMs: took, Detail: detail})
		if n := w.proved.Add(1); w.config.Jobs > 0 && n >= int64(w.config.Jobs) {
			w.cancel(errEnough)
		}
		return nil
	}
	return w.failed(ctx, j, lease.Load(), err)
}

// failed handles a job without a recorded proof.
func (w *worker) failed(ctx context.Context, j *pb.ProofJob, lease *pb.ProofLease, err error) error {
	how := client.LeaseEnded(err)
	if end, ok := errors.AsType[*leaseEnd](err); ok {
		how = end.how
	}
	event := Event{Event: Failed, Batch: j.GetBatch(), System: j.GetSystem(), Detail: err.Error()}
	switch how {
	case "invalid", "malformed":
		event.Event = Refused
		w.kept = finishedProof{}
	case "gone":
		event.Event = Lost
		w.kept = finishedProof{}
	case "":
		w.release(ctx, lease)
		if ctx.Err() != nil {
			event.Event, event.Detail = Gave, ""
		}
	default:
		event.Event = Lost
	}
	w.report(event)
	if errors.Is(err, ErrWrongSystem) || errors.Is(err, ErrWrongProgram) {
		return err
	}
	if event.Event == Failed || event.Event == Refused {
		w.pause = min(max(2*w.pause, firstPause), maxPause)
		sleep(ctx, w.pause)
	}
	return nil
}

// release gives a job back, even after ctx has ended.
func (w *worker) release(ctx context.Context, lease *pb.ProofLease) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), releaseLimit)
	defer cancel()
	if err := w.queue.ReleaseLease(ctx, lease); err != nil && client.LeaseEnded(err) == "" {
		w.report(Event{Event: Trouble, Detail: err.Error()})
	}
}

// prove returns the proof that the worker has kept for this job. Without one it makes a proof and keeps it.
func (w *worker) prove(ctx context.Context, j *pb.ProofJob) ([]byte, error) {
	hash, program := string(j.GetHeaderHash()), string(j.GetProgram())
	if k := w.kept; k.proof != nil && k.headerHash == hash && k.program == program {
		return k.proof, nil
	}
	w.kept = finishedProof{}
	if len(hash) != 32 || len(program) != 32 {
		return nil, errors.New("the job's hashes do not have 32 bytes")
	}
	input, err := w.queue.FetchInput(ctx, j.GetBatch(), j.GetHeaderHash(), maxInputBytes)
	if err != nil {
		return nil, err
	}
	decoded, err := guest.DecodeInput(input)
	if err != nil {
		return nil, fmt.Errorf("the input of batch %d: %w", j.GetBatch(), err)
	}
	if sha256.Sum256(decoded.Header) != [32]byte(j.GetHeaderHash()) {
		return nil, fmt.Errorf("the input does not belong to batch %d", j.GetBatch())
	}
	proof, err := w.config.Prover.Prove(ctx, Job{
		Batch: j.GetBatch(), HeaderHash: [32]byte(j.GetHeaderHash()), System: j.GetSystem(), Program: [32]byte(j.GetProgram()),
		ProgramVersion: j.GetProgramVersion(), Public: j.GetPublicValues(), MaxProofBytes: int(j.GetMaxProofBytes()), Input: input,
	})
	if err != nil {
		return nil, err
	}
	w.kept = finishedProof{batch: j.GetBatch(), headerHash: hash, program: program, proof: proof}
	return proof, nil
}

// currentLease is the lease of a job. A new lease replaces it if the leader changes.
type currentLease = atomic.Pointer[pb.ProofLease]

// extend renews the lease until ctx ends. If the lease was lost with its leader, or has expired, it leases the batch again.
// If that fails, it stops the job.
func (w *worker) extend(ctx context.Context, stop context.CancelCauseFunc, j *pb.ProofJob, h *currentLease, left time.Duration) {
	for {
		sleep(ctx, left/3)
		if ctx.Err() != nil {
			return
		}
		resp, err := w.queue.ExtendLease(ctx, h.Load())
		how := client.LeaseEnded(err)
		if how == "stale" || how == "expired" {
			if again := w.leaseAgain(ctx, j); again != nil {
				h.Store(again.GetLease())
				left = time.Duration(again.GetExpiresMs()) * time.Millisecond
				continue
			}
		}
		switch {
		case ctx.Err() != nil:
			return
		case how != "":
			stop(&leaseEnd{how})
			return
		case err == nil:
			left = time.Duration(resp.GetExpiresMs()) * time.Millisecond
		}
	}
}

// leaseAgain leases the batch of a job once more. It returns nil if that is not possible.
func (w *worker) leaseAgain(ctx context.Context, j *pb.ProofJob) *pb.LeaseJobResponse {
	for {
		resp, err := w.queue.LeaseJob(ctx, &pb.LeaseJobRequest{Prover: w.config.Name, Worker: w.id[:], ResumeBatch: j.GetBatch()})
		switch {
		case err != nil || ctx.Err() != nil:
			return nil
		case resp.GetJob() == nil && resp.GetRetryAfterMs() > 0:
			sleep(ctx, time.Duration(resp.GetRetryAfterMs())*time.Millisecond)
		case bytes.Equal(resp.GetJob().GetHeaderHash(), j.GetHeaderHash()) && bytes.Equal(resp.GetJob().GetProgram(), j.GetProgram()):
			return resp
		default: // another batch, which loop leases again when the worker is free
			w.release(ctx, resp.GetLease())
			return nil
		}
	}
}

func sleep(ctx context.Context, d time.Duration) {
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
}
