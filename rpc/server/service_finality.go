package server

// A head counts as reached only by data of the present history. A submission, transition or batch that a rollback removed is
// reported as reverted (invariant 6), to waiting callers and to later ones. A number that is in use again names the new
// transition or batch for later callers, and the answer counts its removals.

import (
	"cmp"
	"context"
	"math"
	"slices"
	"sort"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/session"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

type finalityService struct {
	pb.UnimplementedFinalityServiceServer
	*Server
}

// subject is the thing that a caller asks about: a submission (session is not 0), an accepted transition, or a batch.
type subject struct {
	session, sequence uint64
	rejected          bool // according to the caller's receipt of the submission
	accepted          uint64
	batch             uint64           // for a submission, once found: the replica may drop the batch during the wait
	removals          uint32           // when the wait began, for a subject that is known by its number alone
	receipt           *session.Receipt // of a submission, if known: the session table may forget it during the wait
}

// The answer needs time to reach the caller: one tenth (returnShare) of the remaining time, and at most returnLimit.
const (
	returnShare = 10
	returnLimit = 250 * time.Millisecond
)

func (f *finalityService) Finality(ctx context.Context, req *pb.FinalityRequest) (*pb.FinalityResponse, error) {
	s, err := finalitySubject(req)
	if err != nil {
		return nil, err
	}
	head := req.GetWaitFor()
	switch {
	case pb.Head_name[int32(head)] == "":
		return nil, &wire.FieldError{Field: "wait_for", Problem: "must be a known head"}
	case req.GetWaitMs() < 0:
		return nil, &wire.FieldError{Field: "wait_ms", Problem: "must not be negative"}
	case head == pb.Head_HEAD_UNSPECIFIED:
		head = pb.Head_HEAD_APPLIED
	}
	if i := req.GetMinIndex(); i > 0 {
		if err = f.cfg.Machine.WaitApplied(ctx, i); err != nil {
			return nil, err
		}
	}
	resp := &pb.FinalityResponse{}
	if err = f.awaitHead(ctx, s, head, fromMs(req.GetWaitMs()), resp); err != nil {
		return nil, err
	}
	if resp.GetFinality().GetOutcome() == pb.FinalityOutcome_FINALITY_OUTCOME_UNKNOWN && req.GetMinIndex() == 0 {
		// This replica may be behind the one that answered the submission.
		if err = f.confirmCurrent(ctx); err != nil {
			return nil, err
		}
		if err = f.awaitHead(ctx, s, head, fromMs(req.GetWaitMs()), resp); err != nil {
			return nil, err
		}
	}
	if req.GetWaitMs() > 0 && resp.GetFinality().GetOutcome() == pb.FinalityOutcome_FINALITY_OUTCOME_PENDING && f.contact.isCutOff() {
		return nil, errCutOff // another replica may know more
	}
	f.reader.completeFinal(ctx, resp.GetFinality())
	return resp, nil
}

// confirmTimeout is longer than an election takes.
const confirmTimeout = 2 * time.Second

// confirmCurrent returns when this replica has applied everything that was acknowledged before the call.
func (f *finalityService) confirmCurrent(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, beforeDeadline(ctx, confirmTimeout))
	defer cancel()
	if _, err := f.cfg.Cluster.ReadBarrier(ctx); err != nil {
		return fail(wire.ReasonStale, "cannot tell now: no leader confirms that this replica is current: %v", err)
	}
	return nil
}

func finalitySubject(req *pb.FinalityRequest) (*subject, error) {
	switch x := req.GetSubject().(type) {
	case *pb.FinalityRequest_Submission:
		if x.Submission.GetSession() == 0 || x.Submission.GetSequence() == 0 {
			return nil, &wire.FieldError{Field: "submission", Problem: "session and sequence must not be 0"}
		}
		return &subject{
			session: x.Submission.GetSession(), sequence: x.Submission.GetSequence(), rejected: req.GetRejected(),
		}, nil
	case *pb.FinalityRequest_AcceptedSequence:
		if x.AcceptedSequence == 0 {
			return nil, &wire.FieldError{Field: "accepted_sequence", Problem: "must not be 0"}
		}
		return &subject{accepted: x.AcceptedSequence}, nil
	case *pb.FinalityRequest_Batch:
		if x.Batch == 0 {
			return nil, &wire.FieldError{Field: "batch", Problem: "must not be 0"}
		}
		return &subject{batch: x.Batch}, nil
	default:
		return nil, &wire.FieldError{Field: "subject", Problem: "must be a submission, an accepted sequence or a batch"}
	}
}

// awaitHead answers when the head is reached, when it cannot be reached any more, when this replica is cut off, after limit, or
// shortly before the deadline of ctx. It fails only if this replica cannot be read.
func (s *Server) awaitHead(
	ctx context.Context, what *subject, head pb.Head, limit time.Duration, into *pb.FinalityResponse,
) error {
	limit = beforeDeadline(ctx, limit)
	timer := time.NewTimer(limit)
	defer timer.Stop()
	for first, last := true, limit <= 0; ; first = false {
		moved := s.heads.changed() // before the read, so that no change is missed
		err := s.cfg.Machine.Read(func(r *fsm.Reader) error {
			into.Finality = finalityOf(r, what, head, first)
			into.Heads, into.Position = headsProto(r.Status().Heads), positionProto(r.Position())
			return nil
		})
		if err != nil {
			return err
		}
		if last || into.GetFinality().GetOutcome() != pb.FinalityOutcome_FINALITY_OUTCOME_PENDING {
			return nil
		}
		select {
		case <-moved:
		case <-timer.C:
			last = true // the applied head wakes no waiter, so one more read follows
		case <-s.contact.cutOff():
			last = true
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// fromMs converts a caller's milliseconds. A value that is too large becomes the longest Duration.
func fromMs(ms int64) time.Duration {
	return time.Duration(min(ms, int64(math.MaxInt64/time.Millisecond))) * time.Millisecond
}

// beforeDeadline shortens limit, so that the answer still reaches the caller before its deadline.
func beforeDeadline(ctx context.Context, limit time.Duration) time.Duration {
	end, ok := ctx.Deadline()
	if !ok {
		return limit
	}
	left := time.Until(end)
	return min(limit, left-min(left/returnShare, returnLimit))
}

// finalityOf returns how far the subject has come.
func finalityOf(r *fsm.Reader, what *subject, head pb.Head, first bool) *pb.Finality {
	var f *pb.Finality
	switch {
	case what.session != 0:
		f = submissionFinality(r, what)
	case what.accepted != 0:
		f = transitionFinality(r, what.accepted)
	default:
		f = batchFinality(r, what.batch)
	}
	if first {
		what.removals = f.GetRemovals()
	} else if what.session == 0 && f.GetRemovals() > what.removals {
		f = &pb.Finality{Outcome: pb.FinalityOutcome_FINALITY_OUTCOME_REVERTED, Removals: f.GetRemovals()}
	}
	if f.GetOutcome() != pb.FinalityOutcome_FINALITY_OUTCOME_PENDING {
		return f
	}
	c := r.Cursor()
	if rec, ok := c.Batch(f.GetBatch()); ok {
		f.HeaderHash = hashBytes(rec.HeaderHash)
	}
	if reached(c.ValidHeads(), head, f) {
		f.Outcome = pb.FinalityOutcome_FINALITY_OUTCOME_REACHED
	}
	return f
}

// submissionFinality looks a submission up by its receipt. If the session no longer has the receipt, it asks the batches, which
// record the submissions that they hold; this record goes back to the newest finalized batch. Only the session can say that
// a submission was reverted, and it says so for ever. So the subject may remember what was found.
func submissionFinality(r *fsm.Reader, what *subject) *pb.Finality {
	receipt := r.Receipt(what.session, what.sequence)
	if receipt.Status == session.Expired && what.receipt != nil {
		receipt = *what.receipt
	}
	if what.rejected && receipt.Status != session.Reverted {
		return &pb.Finality{Outcome: pb.FinalityOutcome_FINALITY_OUTCOME_REJECTED}
	}
	switch receipt.Status {
	case session.Reverted:
		return &pb.Finality{Outcome: pb.FinalityOutcome_FINALITY_OUTCOME_REVERTED}
	case session.Duplicate, session.Executed:
		if receipt.Code != state.Accepted {
			return &pb.Finality{Outcome: pb.FinalityOutcome_FINALITY_OUTCOME_REJECTED}
		}
		what.receipt = &receipt
		return finalityInBatch(r, receipt.Batch, receipt.Receipt.Sequence)
	case session.Acknowledged, session.Expired:
		if n, found := r.BatchOf(what.session, what.sequence); found {
			what.batch = n
		}
		if what.batch != 0 {
			return finalityInBatch(r, what.batch, 0)
		}
		if receipt.Status == session.Acknowledged { // it took effect, and no batch that is not final holds it
			head := furthestHead(r.Status().Heads, r.Cursor().Heads().Finalized) // unless L1 has contradicted that
			return &pb.Finality{Outcome: pb.FinalityOutcome_FINALITY_OUTCOME_PENDING, Head: head}
		}
	case session.UnknownSession, session.Gap, session.Halted, session.WindowFull, session.Fenced, session.Conflict: // it had no effect
	}
	return &pb.Finality{Outcome: pb.FinalityOutcome_FINALITY_OUTCOME_UNKNOWN}
}

// finalityInBatch describes batch n, or a transition in it. The batch is part of the history, sealed or not.
func finalityInBatch(r *fsm.Reader, n, accepted uint64) *pb.Finality {
	head := cmp.Or(furthestHead(r.Status().Heads, n), pb.Head_HEAD_APPLIED)
	return &pb.Finality{Outcome: pb.FinalityOutcome_FINALITY_OUTCOME_PENDING, Head: head, Batch: n, AcceptedSequence: accepted}
}

// transitionFinality looks an accepted transition up by its number.
func transitionFinality(r *fsm.Reader, accepted uint64) *pb.Finality {
	c := r.Cursor()
	heads := c.Heads()
	removals := countRollbacks(c, func(x *cursor.RollbackRecord) bool {
		return x.AppliedTo < accepted && accepted <= x.AppliedFrom
	})
	if accepted > heads.Applied {
		f := &pb.Finality{Outcome: pb.FinalityOutcome_FINALITY_OUTCOME_PENDING, AcceptedSequence: accepted, Removals: removals}
		if removals > 0 {
			f.Outcome = pb.FinalityOutcome_FINALITY_OUTCOME_REVERTED
		}
		return f
	}
	f := finalityInBatch(r, heads.Sealed+1, accepted) // unless a batch's record says otherwise
	if r.Status().Cut.Number != 0 {
		f.Batch = 0 // in the batch that was cut, or in the open one
	}
	oldest := max(heads.Finalized, 1)
	n := oldest + uint64(sort.Search(int(heads.Sealed+1-oldest), func(i int) bool {
		rec, _ := c.Batch(oldest + uint64(i))
		return accepted <= rec.LastSequence
	}))
	if rec, ok := c.Batch(n); ok {
		f = finalityInBatch(r, n, accepted)
		if accepted < rec.FirstSequence && n == heads.Finalized { // in an older batch, whose number is not kept
			f.Batch = 0
		}
	}
	f.Removals = removals
	return f
}

// batchFinality looks a batch up by its number.
func batchFinality(r *fsm.Reader, n uint64) *pb.Finality {
	c := r.Cursor()
	f := finalityInBatch(r, n, 0)
	f.Removals = removalsOf(c, n)
	if n > c.Heads().Sealed {
		f.Head = pb.Head_HEAD_UNSPECIFIED
		if f.GetRemovals() > 0 {
			f.Outcome = pb.FinalityOutcome_FINALITY_OUTCOME_REVERTED
		}
	}
	return f
}

// removalsOf returns how many rollbacks have removed a batch with the number n.
func removalsOf(c *cursor.Cursor, n uint64) uint32 {
	return countRollbacks(c, func(x *cursor.RollbackRecord) bool { return x.To < n && n <= x.From })
}

func countRollbacks(c *cursor.Cursor, hit func(*cursor.RollbackRecord) bool) (n uint32) {
	for _, x := range c.Rollbacks() {
		if hit(&x) {
			n++
		}
	}
	return n
}

// furthestHead is the furthest head that has reached batch n, UNSPECIFIED if none has.
func furthestHead(h cursor.Heads, n uint64) pb.Head {
	for head := pb.Head_HEAD_FINALIZED; head >= pb.Head_HEAD_SEALED; head-- {
		if at, _ := headBatch(h, head); at >= n {
			return head
		}
	}
	return pb.Head_HEAD_UNSPECIFIED
}

// reached reports whether the subject of f has reached a head. A transition in a finalized batch of unknown number has
// reached all but the attested head, which may be behind the finalized one.
func reached(h cursor.Heads, head pb.Head, f *pb.Finality) bool {
	if head == pb.Head_HEAD_ATTESTED && f.GetHead() == pb.Head_HEAD_FINALIZED {
		return h.Attested >= cmp.Or(f.GetBatch(), h.Finalized, 1)
	}
	if head == pb.Head_HEAD_APPLIED || f.GetHead() == pb.Head_HEAD_FINALIZED {
		return f.GetHead() != pb.Head_HEAD_UNSPECIFIED
	}
	at, _ := headBatch(h, head)
	return f.GetBatch() != 0 && at >= f.GetBatch()
}

// waitForGroup waits for the head that the caller asked for with a group of submissions, and encodes the answer as a field
// of the response. A rollback removes the newest transitions first, so the last accepted one stands for all.
func (q *sequencerService) waitForGroup(ctx context.Context, g *group, receipts []session.Receipt) ([]byte, error) {
	answer := &pb.FinalityResponse{Finality: finalityWithoutBatch(receipts)}
	for i := range slices.Backward(receipts) {
		r := &receipts[i]
		if (r.Status != session.Executed && r.Status != session.Duplicate) || r.Code != state.Accepted {
			continue
		}
		what := &subject{session: r.Session, sequence: r.Sequence, receipt: r}
		var err error
		if limit := cmp.Or(fromMs(g.waitMs), unlimitedWait); g.key != [16]byte{} {
			err = q.awaitWhileKeyKept(ctx, g, what, limit, answer)
		} else {
			err = q.awaitHead(ctx, what, g.waitFor, limit, answer)
		}
		if err != nil {
			return nil, err
		}
		break
	}
	return proto.Marshal(answer.GetFinality())
}

// unlimitedWait is longer than any call.
const unlimitedWait = 24 * time.Hour

// finalityWithoutBatch is the answer for a group without an accepted transition.
func finalityWithoutBatch(receipts []session.Receipt) *pb.Finality {
	f := &pb.Finality{Outcome: pb.FinalityOutcome_FINALITY_OUTCOME_REJECTED}
	for i := range receipts {
		switch receipts[i].Status {
		case session.Executed, session.Duplicate:
		case session.Reverted:
			return &pb.Finality{Outcome: pb.FinalityOutcome_FINALITY_OUTCOME_REVERTED}
		default:
			f.Outcome = pb.FinalityOutcome_FINALITY_OUTCOME_UNKNOWN
		}
	}
	return f
}
