package client

// An attestation is a log entry, and covers all earlier batches. The stream has Holdfast's checksums, so the client
// compares every batch itself. It sends the first statement that differs at once, and of those that agree only the
// newest, at intervals. So the cost of catching up does not grow with the number of batches.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// attestEvery is the least time between two attestations that agree.
const attestEvery = 250 * time.Millisecond

// statement is a core's checksums at the end of a batch.
type statement struct {
	sealed *pb.Sealed
	own    *pb.Checksums
}

// differsError is a statement that differs from Holdfast's checksums.
type differsError struct{ statement }

func (e *differsError) Error() string {
	return fmt.Sprintf("its checksums at batch %d are {%v} instead of {%v}",
		e.sealed.GetBatch(), e.own, e.sealed.GetChecksums())
}

// attester sends statements, so that the stream does not wait for the log.
type attester struct {
	client *Client
	name   string
	newest chan statement // capacity 1

	sending sync.Mutex // held during a call; guards sent
	sent    uint64     // the batch of the newest call
}

func newAttester(c *Client, name string) *attester {
	return &attester{client: c, name: name, newest: make(chan statement, 1)}
}

// post replaces the statement that waits. Only one goroutine calls it.
func (a *attester) post(s statement) {
	select {
	case <-a.newest:
	default:
	}
	a.newest <- s
}

// run sends the posted statements until ctx ends or the cluster refuses one.
func (a *attester) run(ctx context.Context) error {
	for {
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case s := <-a.newest:
			if err := a.attest(ctx, s); err != nil {
				return err
			}
		}
		select {
		case <-ctx.Done():
		case <-time.After(attestEvery):
		}
	}
}

func (a *attester) attest(ctx context.Context, s statement) error {
	return a.send(ctx, s.sealed.GetBatch(), &pb.AttestRequest{HeaderHash: s.sealed.GetHeaderHash(), Checksums: s.own})
}

// send sends a statement, unless one about a later batch has overtaken it. The cluster shows each core's last
// statement, so an older agreement would hide a difference there.
func (a *attester) send(ctx context.Context, batch uint64, req *pb.AttestRequest) error {
	a.sending.Lock()
	defer a.sending.Unlock()
	if batch < a.sent {
		return nil
	}
	a.sent, req.Core = batch, a.name
	_, err := ask(ctx, a.client.write, pb.NewCoreServiceClient, pb.CoreServiceClient.Attest, req)
	if err != nil && wire.ErrorDetails(err).Reason != wire.ReasonNotFound { // the batch is rolled back, or final and old
		return fmt.Errorf("attest batch %d: %w", batch, err)
	}
	return nil
}

// sealWait is how long a core that differs follows the stream after its round, for a seal to report that at.
const sealWait = 10 * time.Second

// reportWithinBatch tells the cluster at once that the core differs, which seals the batch. Until the usual seal, a
// restart or a later transition could hide the difference.
func (r *coreRound) reportWithinBatch(parent context.Context, at *pb.StreamMark, own *pb.Checksums) {
	if r.differs {
		return
	}
	r.differs = true
	ctx, stop := context.WithTimeout(context.WithoutCancel(parent), sealWait)
	defer stop()
	if err := r.attester.send(ctx, at.GetBatch()+1, &pb.AttestRequest{DiffersAt: at, Checksums: own}); err != nil {
		r.client.log.WarnContext(ctx, "trading core differs, and reports that at the next seal", "core", r.cfg.Name,
			"error", err)
	}
}

// reportAtSeal follows to the end of the batch in which the core has differed, attests it, and calls the hook. The
// cluster might never hear of the difference otherwise, because a reloaded core agrees again.
func (r *coreRound) reportAtSeal(parent context.Context) {
	ctx, stop := context.WithTimeout(parent, sealWait)
	defer stop()
	req, reported := &pb.FollowRequest{After: r.mark, WithReceipts: r.core.withReceipts}, false
	err := r.client.Follow(ctx, req, func(m *pb.FollowResponse) error {
		if m.GetRolledBack() != nil || m.GetRecords() != nil {
			return errors.New("the history has changed")
		}
		applied := func(a *pb.AcceptedTransition) bool { return a.GetSequence() <= r.sequence }
		if rest := slices.DeleteFunc(m.GetTransitions().GetAccepted(), applied); len(rest) > 0 {
			return r.core.Apply(rest)
		}
		if m.GetSealed() == nil || m.GetMark().GetSequence() < r.sequence {
			return nil
		}
		own, err := r.core.Checksums()
		if err != nil {
			return err
		}
		s := statement{m.GetSealed(), own}
		err = r.attester.attest(ctx, s)
		if !sameChecksums(s.own, s.sealed.GetChecksums()) {
			r.diverged(s.sealed)
		}
		reported = err == nil
		return cmp.Or(err, errReload)
	})
	if !reported {
		r.client.log.ErrorContext(parent, "trading core has differed, and could not report it", "core", r.cfg.Name,
			"error", err)
	}
}
