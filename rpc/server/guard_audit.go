package server

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// An administrative call runs only after it is in the replicated audit trail. The replica that the caller is connected to asks
// the leader to record the call, so a forwarded call is already recorded. Before it answers, the same replica asks the leader
// to record the outcome. If that fails, the answer stays the same, and the trail has no outcome.

// auditTrail records administrative calls and their outcomes.
type auditTrail struct {
	cluster     Cluster
	machine     Machine
	forwarder   *forwarder
	callTimeout time.Duration
	log         *slog.Logger
}

// record puts a call into the audit trail, and returns the index of its entry. The index is 0 for a call that another replica
// has recorded and passed on.
func (t *auditTrail) record(ctx context.Context, c caller, method string, req any) (index uint64, err error) {
	if c.via != "" {
		return 0, nil
	}
	action := cursor.OperatorAction{Who: c.who, Method: strings.TrimPrefix(method, "/holdfast.v1."), Subject: subjectOf(req)}
	if t.cluster.IsLeader() {
		return t.recordHere(ctx, action)
	}
	conn, err := t.forwarder.leaderConn("")
	if err != nil {
		return 0, err
	}
	// This replica calls in its own name, without the headers of a call that is passed on.
	resp, err := pb.NewAuditServiceClient(conn).RecordAction(ctx, &pb.RecordActionRequest{Who: action.Who, Method: action.Method, Subject: action.Subject})
	return resp.GetIndex(), forwardError(err)
}

// The call may have ended the leader's term, so conclude tries again for as long as an election takes. A slow commit may take
// longer, if the caller waits that long.
const (
	concludeLimit = 2 * time.Second
	concludeRetry = 50 * time.Millisecond
)

// conclude puts the outcome of a recorded call into the audit trail. The caller gets answer, or the status ended.
func (t *auditTrail) conclude(ctx context.Context, index uint64, answer any, ended error) {
	if index == 0 || !t.machine.Status().Allows(cursor.Concluded{}) {
		return
	}
	began, limit := time.Now(), max(concludeLimit, beforeDeadline(ctx, t.callTimeout))
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), limit)
	defer cancel()
	tick := time.NewTicker(concludeRetry)
	defer tick.Stop()
	req := &pb.RecordOutcomeRequest{Index: index, Outcome: outcomeOf(answer, ended)}
	for ; ; <-tick.C {
		err := t.recordOutcome(ctx, req)
		if err == nil {
			return
		}
		if time.Since(began) >= concludeLimit {
			t.log.InfoContext(ctx, "the outcome of a call is not in the audit trail", "index", index, "outcome", req.GetOutcome(), "error", err)
			return
		}
	}
}

func (t *auditTrail) recordOutcome(ctx context.Context, req *pb.RecordOutcomeRequest) error {
	if t.cluster.IsLeader() {
		return t.recordOutcomeHere(ctx, req)
	}
	conn, err := t.forwarder.leaderConn("")
	if err == nil {
		_, err = pb.NewAuditServiceClient(conn).RecordOutcome(ctx, req)
	}
	return err
}

// recordOutcomeHere is recordOutcome on the leader.
func (t *auditTrail) recordOutcomeHere(ctx context.Context, req *pb.RecordOutcomeRequest) error {
	if err := checkLength("outcome", req.GetOutcome(), 1, cursor.MaxSubject); err != nil {
		return err
	}
	_, err := t.recordHere(ctx, cursor.Concluded{Index: req.GetIndex(), Outcome: req.GetOutcome()})
	return err
}

// outcomeOf describes the end of a call. A call that was cut off may still take effect.
func outcomeOf(answer any, ended error) string {
	if ended = cmp.Or(ended, refusalIn(answer)); ended == nil {
		return "done"
	}
	st, word := status.Convert(ended), "failed: "
	if st.Code() == codes.Canceled || st.Code() == codes.DeadlineExceeded || wire.ErrorDetails(ended).Reason == wire.ReasonUnknownOutcome {
		word = "unknown: "
	}
	return cursor.Clip(word+strings.ToValidUTF8(st.Message(), "?"), cursor.MaxSubject)
}

// refusalIn returns why a call has done nothing, if its answer says so in place of an error.
func refusalIn(answer any) error {
	switch m := answer.(type) {
	case *pb.ResumeResponse:
		if m.GetPayout() != nil && !m.GetResumed() {
			return errors.New("it lacks the consent to what the doubtful batches pay out")
		}
	case *pb.ReplayResponse:
		if r := m.GetResult(); r.GetPayout() != nil && !r.GetDone() {
			return errors.New("it has only shown the withdrawals that would come back")
		}
	case *pb.ReconcileResponse:
		if v := m.GetResult().GetVerb(); v == pb.ReconcileVerb_RECONCILE_VERB_STOP || v == pb.ReconcileVerb_RECONCILE_VERB_WAIT {
			return errors.New(m.GetResult().GetReason())
		}
	}
	return nil
}

// recordHere records a call or its outcome at the present time. An event carries no time of its own: it gets the time of the log. So
// an entry without submissions first brings the log's time up to date.
func (t *auditTrail) recordHere(ctx context.Context, ev cursor.Event) (uint64, error) {
	now := batch.EncodeEntry(nil, &command.Entry{TimeMs: t.cluster.TimeMs()})
	if _, err := propose(ctx, t.cluster, command.TypeEntry, now); err != nil {
		return 0, fmt.Errorf("record the call's time in the audit trail: %w", err)
	}
	r, err := record(ctx, t.cluster, t.machine, ev)
	if err != nil {
		return 0, fmt.Errorf("record the call in the audit trail: %w", err)
	}
	return r.Index, nil
}

// subjectOf describes a request as "field=value field=value", in the order of its fields. It masks secret fields and
// shortens long ones.
func subjectOf(req any) string {
	m, ok := req.(proto.Message)
	if !ok {
		return ""
	}
	r := m.ProtoReflect()
	var parts []string
	fields := r.Descriptor().Fields()
	for i := range fields.Len() {
		f := fields.Get(i)
		if !r.Has(f) {
			continue
		}
		parts = append(parts, string(f.Name())+"="+valueText(f, r.Get(f)))
	}
	text := strings.Join(parts, " ")
	if len(text) > cursor.MaxSubject {
		text = cursor.Clip(text, cursor.MaxSubject-3) + "..."
	}
	return text
}

// maxAuditedBytes is how many bytes of a byte field are shown.
const maxAuditedBytes = 32

func valueText(f protoreflect.FieldDescriptor, v protoreflect.Value) string {
	if o, ok := f.Options().(*descriptorpb.FieldOptions); ok && o.GetDebugRedact() {
		return "****"
	}
	switch {
	case f.IsList():
		return fmt.Sprintf("(%d)", v.List().Len())
	case f.IsMap():
		return fmt.Sprintf("(%d)", v.Map().Len())
	}
	switch f.Kind() {
	case protoreflect.MessageKind, protoreflect.GroupKind:
		return "(" + subjectOf(v.Message().Interface()) + ")"
	case protoreflect.BytesKind:
		if b := v.Bytes(); len(b) > maxAuditedBytes {
			return fmt.Sprintf("%s...(%d bytes)", hex.EncodeToString(b[:maxAuditedBytes]), len(b))
		}
		return hex.EncodeToString(v.Bytes())
	case protoreflect.StringKind:
		return fmt.Sprintf("%q", v.String())
	case protoreflect.EnumKind:
		if d := f.Enum().Values().ByNumber(v.Enum()); d != nil {
			return string(d.Name())
		}
		return fmt.Sprint(v.Enum())
	default:
		return fmt.Sprint(v.Interface())
	}
}
