package prover

// A lease that ends with its leader, or expires, does not stop the prover. Only the leader's word does: that the job no
// longer waits, or that an operator has revoked the lease.

import (
	"bytes"
	"context"
	"strings"
	"sync/atomic"
	"time"

	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// maxReason is how many bytes of the reason for a failure are sent to the leader.
const maxReason = 200

// currentLease is the lease of a job. A new lease replaces it if the leader changes.
type currentLease = atomic.Pointer[pb.ProofLease]

// leaseEnd is the reason why a lease ended during its job.
type leaseEnd struct{ how string }

func (e *leaseEnd) Error() string { return "the lease ended: " + e.how }

// lease asks for the job that the worker has been proving, or for any job if resume is nil.
func (w *worker) lease(ctx context.Context, resume *pb.ProofJob, running time.Duration) (*pb.LeaseJobResponse, error) {
	return w.queue.LeaseJob(ctx, &pb.LeaseJobRequest{
		Prover: w.config.Name, Worker: w.id[:], Ranges: w.config.Ranges,
		ResumeBatch: resume.GetBatch(), ResumeOnly: resume != nil, RunningMs: uint64(running.Milliseconds()),
	})
}

// idle waits after a request that brought no job.
func (w *worker) idle(ctx context.Context, resp *pb.LeaseJobResponse, err error) {
	if err != nil {
		w.report(Event{Event: Trouble, Detail: err.Error()})
		sleep(ctx, firstPause)
		return
	}
	sleep(ctx, max(time.Duration(resp.GetRetryAfterMs())*time.Millisecond, 10*time.Millisecond))
}

// sameJob reports whether one proof serves both jobs.
func sameJob(a, b *pb.ProofJob) bool {
	return a.GetFirstBatch() == b.GetFirstBatch() && bytes.Equal(a.GetHeaderHash(), b.GetHeaderHash()) &&
		bytes.Equal(a.GetProgram(), b.GetProgram())
}

// keep keeps a job leased until ctx ends. It returns a *leaseEnd if the work must stop before that.
func (w *worker) keep(ctx context.Context, given *pb.LeaseJobResponse, lease *currentLease) error {
	began, leftMs := time.Now(), given.GetExpiresMs()
	for {
		if sleep(ctx, time.Duration(leftMs)*time.Millisecond/3); ctx.Err() != nil {
			return context.Cause(ctx)
		}
		extended, err := w.queue.ExtendLease(ctx, lease.Load())
		switch how := client.LeaseEnded(err); how {
		case "":
			if err == nil {
				leftMs = extended.GetExpiresMs()
			}
		case "stale", "expired", "unknown":
			again, end := w.resume(ctx, given.GetJob(), began)
			if end != nil {
				return end
			}
			lease.Store(again.GetLease())
			leftMs = again.GetExpiresMs()
		default:
			return &leaseEnd{how}
		}
	}
}

// resume leases a running job again. It tries until ctx ends, or the job no longer waits.
func (w *worker) resume(ctx context.Context, j *pb.ProofJob, began time.Time) (*pb.LeaseJobResponse, error) {
	for {
		resp, err := w.lease(ctx, j, time.Since(began))
		switch {
		case ctx.Err() != nil:
			return nil, context.Cause(ctx)
		case client.LeaseEnded(err) != "" || permanent(err):
			return nil, &leaseEnd{"gone"}
		case err != nil || resp.GetJob() == nil:
			w.idle(ctx, resp, err)
		case sameJob(resp.GetJob(), j):
			return resp, nil
		default: // the batch was rolled back, or the range was halved
			w.release(ctx, resp.GetLease(), nil)
			return nil, &leaseEnd{"gone"}
		}
	}
}

// release gives a job back, even after ctx has ended. f is nil unless the prover has failed.
func (w *worker) release(ctx context.Context, lease *pb.ProofLease, f *failure) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), releaseLimit)
	defer cancel()
	var err error
	if q, ok := w.queue.(FailureQueue); ok && f != nil {
		reason := f.Error()
		err = q.FailLease(ctx, lease, strings.ToValidUTF8(reason[:min(len(reason), maxReason)], "?"))
	} else {
		err = w.queue.ReleaseLease(ctx, lease)
	}
	if err != nil && client.LeaseEnded(err) == "" {
		w.report(Event{Event: Trouble, Detail: err.Error()})
	}
}
