package server

import (
	"cmp"
	"context"
	"fmt"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/session"
	"github.com/holdfast-rollup/holdfast/fsm/textfile"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// maxOwner is the longest name of a session's owner, in bytes.
const maxOwner = 64

// isText reports whether a name fits into one line of a log or a table.
func isText(name string) bool { return textfile.Printable(name) == name }

// checkName refuses a name that is too long, or is not text.
func checkName(field, name string, most int) error {
	if len(name) > most {
		return &wire.FieldError{Field: field, Problem: fmt.Sprintf("has %d bytes; at most %d", len(name), most)}
	}
	if !isText(name) {
		return &wire.FieldError{Field: field, Problem: fmt.Sprintf("is %q; must be one line of printable text", name)}
	}
	return nil
}

// sequencerService has its sessions here, its submissions in submit*.go and its watches in watch_*.go. Submit, SubmitOne and
// SubmitShared are not methods of it: serviceDesc installs their handlers.
type sequencerService struct {
	pb.UnimplementedSequencerServiceServer
	*Server
}

func (q *sequencerService) OpenSession(ctx context.Context, req *pb.OpenSessionRequest) (*pb.OpenSessionResponse, error) {
	if err := checkNonce(req.GetNonce()); err != nil {
		return nil, err
	}
	if err := cmp.Or(checkName("owner", req.GetOwner(), maxOwner), checkRefusal(req.GetRefuseUsedIdsMs())); err != nil {
		return nil, err
	}
	if !q.cfg.Cluster.IsLeader() {
		return forward(ctx, q.forwarder, pb.NewSequencerServiceClient, pb.SequencerServiceClient.OpenSession, req)
	}
	owner := req.GetOwner()
	if c := callerOf(ctx); c.proven {
		owner = c.who // the certificate's identity overrides the request's
	}
	open := command.SessionOpen{Nonce: [16]byte(req.GetNonce()), Owner: owner, TimeMs: q.cfg.Cluster.TimeMs()}
	if err := checkStopOptions(req); err != nil {
		return nil, err
	}
	body := fsm.RefuseUsed(open.Append(nil), req.GetRefuseUsedIdsMs())
	if req.GetOwner() == wire.CommandLine && q.mayHaveSpare(ctx, &open) {
		body = fsm.Spare(body)
	} else if err := q.roomForSession(ctx, &open); err != nil {
		return nil, err
	}
	r, err := propose(ctx, q.cfg.Cluster, command.TypeSessionOpen, body)
	if err != nil {
		return nil, err
	}
	info, _, err := q.sessionInfo(r.Session)
	if err != nil {
		return nil, err
	}
	resp := &pb.OpenSessionResponse{
		Session: info.ID, Reference: r.Session, Position: positionProto(r.Position), NextSequence: info.Next,
		MaxInFlight: q.cfg.Machine.Status().Limits.SessionInFlight, Leader: q.cfg.NodeID,
		RefuseUsedIdsMs: req.GetRefuseUsedIdsMs(), StopOnRollback: req.GetStopOnRollback(),
	}
	if info.Resumed { // a repeated call, after another program has taken the session over
		resp.Fenced = true
		return resp, nil
	}
	return resp, q.stopOnRollback(ctx, r.Session, req)
}

// stopOptions are the fields of a request that opens or resumes a session.
type stopOptions interface {
	GetStopOnRollback() bool
	GetContinueAfterRollback() bool
}

func checkStopOptions(req stopOptions) error {
	if req.GetStopOnRollback() && req.GetContinueAfterRollback() {
		return &wire.FieldError{Field: "continue_after_rollback", Problem: "must not be set with stop_on_rollback"}
	}
	return nil
}

// stopOnRollback makes a session stop at rollbacks, unless its client declines that.
func (q *sequencerService) stopOnRollback(ctx context.Context, reference uint64, req stopOptions) error {
	if req.GetContinueAfterRollback() {
		return nil
	}
	if info, _, err := q.sessionInfo(reference); err != nil || info.Stops {
		return err
	}
	_, err := q.proposeRollbackRule(ctx, command.SessionRollback{Session: reference, Stop: true})
	return err
}

// sessionInfo reads a session, and the position of the state that was read.
func (s *Server) sessionInfo(reference uint64) (info session.Info, at fsm.Position, err error) {
	id, _ := session.Split(reference)
	err = s.cfg.Machine.Read(func(r *fsm.Reader) error {
		var open bool
		if info, open = r.Session(id); !open {
			return fmt.Errorf("session %d: %w", id, session.ErrUnknown)
		}
		at = r.Position()
		return nil
	})
	return info, at, err
}

func (q *sequencerService) proposeRollbackRule(ctx context.Context, c command.SessionRollback) (*fsm.Result, error) {
	c.TimeMs = q.cfg.Cluster.TimeMs()
	return propose(ctx, q.cfg.Cluster, command.TypeSessionRollback, c.Append(nil))
}

func checkNonce(nonce []byte) error {
	if len(nonce) != 16 {
		problem := fmt.Sprintf("has %d bytes; must be 16 random bytes", len(nonce))
		return &wire.FieldError{Field: "nonce", Problem: problem}
	}
	return nil
}

func checkRefusal(ms int64) error {
	if ms < 0 || ms > session.MaxRefuseMs {
		return &wire.FieldError{Field: "refuse_used_ids_ms", Problem: fmt.Sprintf("is %d; must be 0 to %d, a day", ms, session.MaxRefuseMs)}
	}
	return nil
}

func (q *sequencerService) ResumeSession(ctx context.Context, req *pb.ResumeSessionRequest) (*pb.ResumeSessionResponse, error) {
	if req.GetSession() == 0 {
		return nil, &wire.FieldError{Field: "session", Problem: "must not be 0"}
	}
	if err := checkRefusal(req.GetRefuseUsedIdsMs()); err != nil {
		return nil, err
	}
	if !q.cfg.Cluster.IsLeader() {
		return forward(ctx, q.forwarder, pb.NewSequencerServiceClient, pb.SequencerServiceClient.ResumeSession, req)
	}
	if err := cmp.Or(q.checkOwner(ctx, req.GetSession()), checkStopOptions(req), q.checkNextSequence(req)); err != nil {
		return nil, err
	}
	reference, err := q.takeOver(ctx, req)
	if err != nil {
		return nil, err
	}
	info, at, err := q.sessionInfo(reference)
	if err != nil {
		return nil, err
	}
	return &pb.ResumeSessionResponse{
		Reference: reference, Leader: q.cfg.NodeID, RefuseUsedIdsMs: req.GetRefuseUsedIdsMs(),
		NextSequence: info.Next, Acknowledged: info.Low, MaxInFlight: q.cfg.Machine.Status().Limits.SessionInFlight,
		Position: positionProto(at), StopOnRollback: info.Stops, StoppedByRollback: info.StoppedBy,
	}, nil
}

// checkNextSequence refuses a caller with stale state before it fences the session's owner. The acknowledged sequence
// only rises, so a refusal is right even if this replica is behind.
func (q *sequencerService) checkNextSequence(req *pb.ResumeSessionRequest) error {
	info, _, _ := q.sessionInfo(req.GetSession()) // an unknown session is refused later
	if next := req.GetNextSequence(); next != 0 && next <= info.Low {
		return fail(wire.ReasonStaleSequence, "session %d has acknowledged sequence %d; its next sequence is %d",
			info.ID, next, info.Next)
	}
	return nil
}

// takeOver makes the caller the session's owner, with the options of its request, and returns its reference.
func (q *sequencerService) takeOver(ctx context.Context, req *pb.ResumeSessionRequest) (uint64, error) {
	resume := command.SessionResume{Session: req.GetSession(), TimeMs: q.cfg.Cluster.TimeMs()}
	r, err := propose(ctx, q.cfg.Cluster, command.TypeSessionResume, fsm.RefuseUsed(resume.Append(nil), req.GetRefuseUsedIdsMs()))
	if err != nil {
		return 0, err
	}
	return r.Session, q.stopOnRollback(ctx, r.Session, req)
}

func (q *sequencerService) CloseSession(ctx context.Context, req *pb.CloseSessionRequest) (*pb.CloseSessionResponse, error) {
	if req.GetSession() == 0 {
		return nil, &wire.FieldError{Field: "session", Problem: "must not be 0"}
	}
	if !q.cfg.Cluster.IsLeader() {
		return forward(ctx, q.forwarder, pb.NewSequencerServiceClient, pb.SequencerServiceClient.CloseSession, req)
	}
	if err := q.checkOwner(ctx, req.GetSession()); err != nil {
		return nil, err
	}
	cl := command.SessionClose{Session: req.GetSession(), TimeMs: q.cfg.Cluster.TimeMs()}
	r, err := propose(ctx, q.cfg.Cluster, command.TypeSessionClose, cl.Append(nil))
	if err != nil {
		return nil, err
	}
	return &pb.CloseSessionResponse{Position: positionProto(r.Position), Leader: q.cfg.NodeID}, nil
}

// checkOwner refuses a session of another identity. Otherwise the caller could use up the session's sequence numbers, or close
// it. An unknown session passes, because the state machine refuses it.
func (s *Server) checkOwner(ctx context.Context, reference uint64) error {
	c := callerOf(ctx)
	if !c.proven {
		return nil
	}
	id, _ := session.Split(reference)
	return s.cfg.Machine.Read(func(r *fsm.Reader) error {
		if info, ok := r.Session(id); ok && info.Owner != c.who {
			return fail(wire.ReasonDenied, "session %d does not belong to %s", id, c.who)
		}
		return nil
	})
}
