package server

import (
	"cmp"
	"context"
	"encoding/hex"
	"fmt"
	"strings"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// An administrative call runs only after it is in the replicated audit trail. The replica that the caller is connected
// to has the leader record it. A call that another replica passed on is already recorded. The same replica has the outcome
// recorded before it answers. If that fails, the answer stays the same, and the trail has no outcome.

// audit serves the audit trail.
type audit struct {
	pb.UnimplementedAuditServiceServer
	*Server
}

// record puts a call into the audit trail, and returns the index of its entry. The index is 0 for a call that another replica
// has recorded and passed on.
func (s *Server) record(ctx context.Context, c caller, method string, req any) (index uint64, err error) {
	if c.via != "" {
		return 0, nil
	}
	action := cursor.OperatorAction{Who: c.who, Method: strings.TrimPrefix(method, "/holdfast.v1."), Subject: subjectOf(req)}
	if s.cfg.Cluster.IsLeader() {
		return s.recordHere(ctx, action)
	}
	conn, err := s.leaderConn("")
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
	concludeAgain = 50 * time.Millisecond
)

// conclude puts the outcome of a recorded call into the audit trail. ended is the status that the caller gets.
func (s *Server) conclude(ctx context.Context, index uint64, ended error) {
	if index == 0 || s.cfg.Machine.Status().MinVersion < fsm.Settings {
		return
	}
	began, limit := time.Now(), max(concludeLimit, homeward(ctx, s.cfg.CallTimeout))
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), limit)
	defer cancel()
	tick := time.NewTicker(concludeAgain)
	defer tick.Stop()
	req := &pb.RecordOutcomeRequest{Index: index, Outcome: outcomeOf(ended)}
	for ; ; <-tick.C {
		err := s.recordOutcome(ctx, req)
		if err == nil {
			return
		}
		if time.Since(began) >= concludeLimit {
			s.log.InfoContext(ctx, "the outcome of a call is not in the audit trail", "index", index, "outcome", req.GetOutcome(), "error", err)
			return
		}
	}
}

func (s *Server) recordOutcome(ctx context.Context, req *pb.RecordOutcomeRequest) error {
	if s.cfg.Cluster.IsLeader() {
		_, err := (&audit{Server: s}).RecordOutcome(ctx, req)
		return err
	}
	conn, err := s.leaderConn("")
	if err == nil {
		_, err = pb.NewAuditServiceClient(conn).RecordOutcome(ctx, req)
	}
	return err
}

// outcomeOf describes the end of a call. A call that was cut off may still take effect.
func outcomeOf(ended error) string {
	if ended == nil {
		return "done"
	}
	st, word := status.Convert(ended), "failed: "
	if st.Code() == codes.Canceled || st.Code() == codes.DeadlineExceeded || wire.ErrorDetails(ended).Reason == wire.ReasonUnknownOutcome {
		word = "unknown: "
	}
	return cursor.Clip(word+strings.ToValidUTF8(st.Message(), "?"), cursor.MaxSubject)
}

// recordHere records a call or its outcome at the present time. An event carries no time of its own: it gets the time of the log. So
// an entry without submissions first brings the log's time up to date.
func (s *Server) recordHere(ctx context.Context, ev cursor.Event) (uint64, error) {
	now := batch.EncodeEntry(nil, &command.Entry{TimeMs: s.cfg.Cluster.TimeMs()})
	if _, err := s.propose(ctx, command.TypeEntry, now); err != nil {
		return 0, fmt.Errorf("record the call's time in the audit trail: %w", err)
	}
	r, err := s.propose(ctx, command.TypeCursor, cursor.Append(nil, ev))
	if err != nil {
		return 0, fmt.Errorf("record the call in the audit trail: %w", err)
	}
	return r.Index, nil
}

// RecordAction records a call that another replica received.
func (a *audit) RecordAction(ctx context.Context, req *pb.RecordActionRequest) (*pb.RecordActionResponse, error) {
	if err := cmp.Or(
		checkLength("who", req.GetWho(), 1, cursor.MaxWho),
		checkLength("method", req.GetMethod(), 1, cursor.MaxMethod),
		checkLength("subject", req.GetSubject(), 0, cursor.MaxSubject),
	); err != nil {
		return nil, err
	}
	index, err := a.recordHere(ctx, cursor.OperatorAction{Who: req.GetWho(), Method: req.GetMethod(), Subject: req.GetSubject()})
	if err != nil {
		return nil, err
	}
	return &pb.RecordActionResponse{Index: index}, nil
}

// RecordOutcome records how a call ended.
func (a *audit) RecordOutcome(ctx context.Context, req *pb.RecordOutcomeRequest) (*pb.RecordOutcomeResponse, error) {
	if err := checkLength("outcome", req.GetOutcome(), 1, cursor.MaxSubject); err != nil {
		return nil, err
	}
	if v := a.cfg.Machine.Status().MinVersion; v < fsm.Settings {
		return nil, fail(wire.ReasonRefused, "outcomes are recorded from the minimum version %d on, and the cluster's is %d", fsm.Settings, v)
	}
	if _, err := a.recordHere(ctx, cursor.Concluded{Index: req.GetIndex(), Outcome: req.GetOutcome()}); err != nil {
		return nil, err
	}
	return &pb.RecordOutcomeResponse{}, nil
}

func (a *audit) Audit(_ context.Context, req *pb.AuditRequest) (*pb.AuditResponse, error) {
	entries, count, digest := a.cfg.Machine.Cursor().Audit()
	resp := &pb.AuditResponse{Count: count, Digest: hashBytes(digest)}
	if len(entries) > 0 {
		resp.Oldest = entries[0].Number
	}
	for i := range entries {
		e := &entries[i]
		if e.Number <= req.GetAfter() {
			continue
		}
		if limit := req.GetLimit(); limit > 0 && len(resp.GetEntries()) >= int(limit) {
			break
		}
		resp.Entries = append(resp.Entries, &pb.AuditEntry{
			Number: e.Number, Index: e.Index, TimeMs: e.TimeMs, Kind: e.Kind.String(), Batch: e.Batch, Subject: e.Subject, Detail: e.Detail,
		})
	}
	return resp, nil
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
