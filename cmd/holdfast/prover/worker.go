package prover

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// A worker holds one lease at most. It continues to prove a job, and submits a finished proof, as long as the job needs
// one.

// Queue is the cluster's prover queue, such as a *client.Client. Each call lasts until there is an answer or ctx ends.
type Queue interface {
	LeaseJob(ctx context.Context, req *pb.LeaseJobRequest) (*pb.LeaseJobResponse, error)
	ExtendLease(ctx context.Context, lease *pb.ProofLease) (*pb.ExtendLeaseResponse, error)
	ReleaseLease(ctx context.Context, lease *pb.ProofLease) error
	SubmitProof(ctx context.Context, lease *pb.ProofLease, proof []byte) (*pb.SubmitProofResponse, error)
	FetchInput(ctx context.Context, batch uint64, headerHash []byte, limit int) ([]byte, error)
}

// FailureQueue is a Queue that counts the failures of provers, as that of a *client.Client does.
type FailureQueue interface {
	Queue
	FailLease(ctx context.Context, lease *pb.ProofLease, reason string) error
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
	First  uint64 `json:"first_batch,omitempty"` // of a range, whose last batch is Batch
}

func event(kind string, j *pb.ProofJob, detail string) Event {
	return Event{Event: kind, Batch: j.GetBatch(), First: j.GetFirstBatch(), System: j.GetSystem(), Detail: detail}
}

// Config configures the workers.
type Config struct {
	Name     string // name of the prover
	Parallel int    // jobs at a time
	Jobs     int    // number of proofs to make; 0 for no limit
	Prover   Prover
	DryRun   bool        // end after one job, which is given back without a submission
	Report   func(Event) // may be nil; called by one goroutine at a time

	Ranges     bool          // whether Prover takes ranges; see Job.Range
	JobTimeout time.Duration // after which a Prover is stopped, and has failed; 0 for DefaultJobTimeout
}

// DefaultJobTimeout leaves enough time for a proof on a small machine.
const DefaultJobTimeout = 12 * time.Hour

const (
	releaseLimit = 5 * time.Second // for the last calls about a job after its end
	firstPause   = time.Second     // after a failed job; it doubles with each further failure
	maxPause     = time.Minute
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

// finishedProof is a finished proof with its job.
type finishedProof struct {
	job   *pb.ProofJob
	proof []byte
}

func (w *worker) loop(ctx context.Context) error {
	for {
		resp, err := w.lease(ctx, w.kept.job, 0)
		if ctx.Err() != nil {
			return nil //nolint:nilerr // the worker has to end; a lease that it got meanwhile expires
		}
		switch {
		case client.LeaseEnded(err) != "" && w.kept.job != nil:
			w.kept = finishedProof{}
		case err != nil && permanent(err):
			return err
		case err != nil || resp.GetJob() == nil:
			w.idle(ctx, resp, err)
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

// failure is an error that the cluster counts against the prover and the job.
type failure struct{ error }

func (f *failure) Unwrap() error { return f.error }

// job proves and submits one job. It returns only errors that a retry cannot fix.
func (w *worker) job(ctx context.Context, resp *pb.LeaseJobResponse) error {
	j, lease := resp.GetJob(), new(currentLease)
	lease.Store(resp.GetLease())
	began := time.Now()
	w.report(event(Leased, j, ""))

	work, stop := context.WithCancelCause(ctx)
	var extending sync.WaitGroup
	extending.Go(func() { stop(w.keep(work, resp, lease)) })
	proof, err := w.prove(work, j)
	var submitted *pb.SubmitProofResponse
	if err == nil && !w.config.DryRun {
		submitted, err = w.submit(work, lease.Load(), proof)
	}
	if cause := context.Cause(work); cause != nil && err != nil && !errors.Is(err, cause) {
		err = errors.Join(cause, err)
	}
	stop(nil)
	extending.Wait()

	if w.config.DryRun {
		w.release(ctx, lease.Load(), nil)
		w.report(event(Gave, j, "dry run"))
		return cmp.Or(err, errEnough)
	}
	if err != nil {
		return w.failed(ctx, j, lease.Load(), err)
	}
	w.kept, w.pause = finishedProof{}, 0
	proved := event(Proved, j, "")
	proved.TookMs = time.Since(began).Milliseconds()
	if submitted.GetDuplicate() {
		proved.Detail = "it had been recorded before"
	}
	w.report(proved)
	if n := w.proved.Add(1); w.config.Jobs > 0 && n >= int64(w.config.Jobs) {
		w.cancel(errEnough)
	}
	return nil
}

// submit submits a proof. The call outlasts ctx a little, so that an interrupted worker does not drop a finished proof.
func (w *worker) submit(ctx context.Context, lease *pb.ProofLease, proof []byte) (*pb.SubmitProofResponse, error) {
	call, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	defer context.AfterFunc(ctx, func() {
		sleep(call, releaseLimit)
		cancel()
	})()
	return w.queue.SubmitProof(call, lease, proof)
}

// failed handles a job without a recorded proof.
func (w *worker) failed(ctx context.Context, j *pb.ProofJob, lease *pb.ProofLease, err error) error {
	how := client.LeaseEnded(err)
	if end, ok := errors.AsType[*leaseEnd](err); ok {
		how = end.how
	}
	e := event(Failed, j, err.Error())
	switch how {
	case "invalid", "malformed":
		e.Event = Refused
		w.kept = finishedProof{}
	case "gone":
		e.Event = Lost
		w.kept = finishedProof{}
	case "":
		counted, _ := errors.AsType[*failure](err)
		w.release(ctx, lease, counted)
		if ctx.Err() != nil {
			e = event(Gave, j, "")
		}
	default:
		e.Event = Lost
	}
	w.report(e)
	if unfit(err) {
		return err
	}
	if e.Event == Failed || e.Event == Refused {
		w.pause = min(max(2*w.pause, firstPause), maxPause)
		sleep(ctx, w.pause)
	}
	return nil
}

// ErrUnavailable says that a prover cannot work now, whatever the job is. The worker gives the job back and pauses. The
// leader counts no failure, and so splits no range.
var ErrUnavailable = errors.New("the prover is unavailable")

// unfit reports whether a prover can prove no job of this cluster.
func unfit(err error) bool { return errors.Is(err, ErrWrongSystem) || errors.Is(err, ErrWrongProgram) }

// prove returns the proof that the worker has kept for this job. Without one it makes a proof and keeps it.
func (w *worker) prove(ctx context.Context, j *pb.ProofJob) (proof []byte, err error) {
	if w.kept.job != nil && sameJob(w.kept.job, j) {
		return w.kept.proof, nil
	}
	w.kept = finishedProof{}
	if len(j.GetHeaderHash()) != 32 || len(j.GetProgram()) != 32 {
		return nil, errors.New("the job's hashes do not have 32 bytes")
	}
	job := Job{
		Batch: j.GetBatch(), First: j.GetFirstBatch(), HeaderHash: [32]byte(j.GetHeaderHash()), System: j.GetSystem(),
		Program: [32]byte(j.GetProgram()), ProgramVersion: j.GetProgramVersion(), Public: j.GetPublicValues(),
		MaxProofBytes: int(j.GetMaxProofBytes()),
	}
	limit := cmp.Or(w.config.JobTimeout, DefaultJobTimeout)
	limited, cancel := context.WithTimeoutCause(ctx, limit, fmt.Errorf("no proof within the job timeout of %v", limit))
	defer cancel()
	if job.First == 0 {
		job.Input, err = w.fetchBatch(limited, job)
	} else {
		var f *os.File
		if f, err = tempFile(); err != nil {
			return nil, err
		}
		defer func() { _ = f.Close() }() // nothing in the file is needed afterwards
		job.Range, err = w.fetchRange(limited, job, f)
	}
	if err != nil {
		return nil, err
	}
	proof, err = w.config.Prover.Prove(limited, job)
	switch {
	case err == nil:
		w.kept = finishedProof{j, proof}
		return proof, nil
	case ctx.Err() != nil || unfit(err) || errors.Is(err, ErrUnavailable) && limited.Err() == nil:
		return nil, err
	default:
		return nil, &failure{cmp.Or(context.Cause(limited), err)}
	}
}

func sleep(ctx context.Context, d time.Duration) {
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
}
