package server

import (
	"cmp"
	"context"
	"encoding/hex"
	"fmt"
	"time"

	"google.golang.org/grpc/metadata"
	"google.golang.org/protobuf/proto"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/session"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
	"github.com/holdfast-rollup/holdfast/sync/remedy"
)

// SubmitOnce submits one transition with a key instead of a session (fsm/session/keys.go), in the same log entry as
// other callers' transitions. A repeated call gets the first receipt (invariant 8).

// maxKey is the longest key of a transition, in bytes.
const maxKey = 64

func (q *sequencerService) SubmitOnce(
	ctx context.Context, req *pb.SubmitOnceRequest,
) (resp *pb.SubmitOnceResponse, err error) {
	if err = checkName("key", req.GetKey(), maxKey); err != nil {
		return nil, err
	}
	t, err := wire.Transition(req.GetTransition())
	if err != nil {
		return nil, err
	}
	one := wire.Request{Submissions: []command.Submission{{Sequence: 1, Transition: t}}}
	if err = cmp.Or(one.SetWait(req.GetWaitFor(), req.GetWaitMs()), checkSubmissions(one)); err != nil {
		return nil, err
	}
	if q.cfg.Cluster.IsLeader() {
		resp, err = q.onceOnLeader(ctx, req.GetKey(), req.GetLineage(), one)
	} else {
		led, cancel := q.forwarder.whileLeads(ctx)
		defer cancel()
		if head := req.GetWaitFor(); head != pb.Head_HEAD_UNSPECIFIED && head != pb.Head_HEAD_APPLIED {
			led = ctx // a former leader finishes that wait, and a caller over HTTP may not repeat it
		}
		resp, err = forward(led, q.forwarder, pb.NewSequencerServiceClient, pb.SequencerServiceClient.SubmitOnce, req)
	}
	if resp.GetReceipt().GetStatus() == pb.ReceiptStatus_RECEIPT_STATUS_CONFLICT &&
		len(metadata.ValueFromIncomingContext(ctx, wire.HeaderRefuseReusedKey)) > 0 {
		return nil, fail(wire.ReasonKeyReused,
			"the key %q was used for another transition, so this one was not executed; use a new key", req.GetKey())
	}
	return resp, err
}

// onceOnLeader submits the one transition of a checked request.
func (q *sequencerService) onceOnLeader(
	ctx context.Context, key string, lineage []byte, one wire.Request,
) (*pb.SubmitOnceResponse, error) {
	s, status := &one.Submissions[0], q.cfg.Machine.Status()
	t := s.Transition
	if err := cmp.Or(q.cfg.authorizeKind(callerOf(ctx), t.Kind), checkActive(&status, t.Kind)); err != nil {
		return nil, err
	}
	if err := q.checkFirstLineage(lineage, status.Lineage); err != nil {
		return nil, err
	}
	s.Key = session.NewKey(keyOwner(ctx), key)
	raw, err := q.submitGroup(ctx, &group{
		count: 1, subs: one.Submissions, outcome: make(chan cluster.Outcome, 1), waitFor: one.WaitFor, waitMs: one.WaitMs,
		key: s.Key.ID,
	})
	if err != nil {
		return nil, err
	}
	resp := &pb.SubmitOnceResponse{}
	if err := proto.Unmarshal(*raw, resp); err != nil {
		return nil, fmt.Errorf("read the answer to a single transition: %w", err)
	}
	if err := q.refusalOfOnce(resp.GetReceipt().GetStatus()); err != nil {
		return nil, err
	}
	resp.Advice = q.advise(ctx, t, resp.GetReceipt())
	return resp, nil
}

// checkFirstLineage refuses a request that was first sent to another lineage. Its transition may be part of the
// recovered history although its key was lost.
func (q *sequencerService) checkFirstLineage(named []byte, own [16]byte) error {
	switch {
	case len(named) == 0:
		return nil
	case len(named) != len(own):
		return &wire.FieldError{Field: "lineage", Problem: "must have 16 bytes, or be empty"}
	case own == [16]byte{}:
		return fail(wire.ReasonNotApplied, "the leader has not applied its genesis yet")
	case [16]byte(named) == own:
		return nil
	}
	return &failure{
		reason: wire.ReasonLineageChanged, meta: map[string]string{wire.MetaLineage: hex.EncodeToString(own[:])},
		message: fmt.Sprintf("the request is for lineage %x, and the cluster has %x; "+
			"if it was sent before, look at the account to see whether it was executed", named, own),
	}
}

// keyCheckGap is the time between two checks of a waiting call's key.
const keyCheckGap = time.Second

// awaitWhileKeyKept is awaitHead for a transition with a key. A caller whose call fails sends it again, which is safe
// only while the key is kept. So the wait ends, and the caller gets its receipt, after four fifths of the key's time.
func (q *sequencerService) awaitWhileKeyKept(
	ctx context.Context, g *group, what *subject, limit time.Duration, into *pb.FinalityResponse,
) error {
	limit = beforeDeadline(ctx, limit)
	for began := time.Now(); ; {
		var kept time.Duration
		if err := q.cfg.Machine.Read(func(r *fsm.Reader) error {
			kept = fromMs(r.KeyRetentionMs(g.key))
			return nil
		}); err != nil {
			return err
		}
		left := min(limit-time.Since(began), kept/5*4-time.Since(g.started))
		err := q.awaitHead(ctx, what, g.waitFor, min(left, keyCheckGap), into)
		pending := into.GetFinality().GetOutcome() == pb.FinalityOutcome_FINALITY_OUTCOME_PENDING
		if err != nil || !pending || left <= keyCheckGap || q.contact.isCutOff() {
			return err
		}
	}
}

// refusalOfOnce returns the error that stands for the status of a single transition's receipt, if there is one.
func (q *sequencerService) refusalOfOnce(status pb.ReceiptStatus) error {
	switch status {
	case pb.ReceiptStatus_RECEIPT_STATUS_WINDOW_FULL:
		return fail(wire.ReasonSessionLimit, "the cluster keeps too many idempotency keys, and forgets none early; "+
			"try again later, or open a session and submit there")
	case pb.ReceiptStatus_RECEIPT_STATUS_HALTED:
		return q.intakeHaltError()
	default:
		return nil
	}
}

// keyOwner returns the name in whose scope the caller's keys are. Callers without an identity share one.
func keyOwner(ctx context.Context) string {
	if c := callerOf(ctx); c.proven {
		return c.who
	}
	return "once"
}

// intakeHaltError returns the error for a transition that a halt of intake kept out, with the halt's reason and exit; nil if
// intake is open.
func (q *sequencerService) intakeHaltError() error {
	for _, h := range remedy.Causes(q.cfg.Machine.Cursor()) {
		if h.Scope&command.ScopeIntake != 0 {
			return fail(wire.ReasonRefused, "%s", haltText(&h))
		}
	}
	return nil
}
