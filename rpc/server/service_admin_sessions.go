package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync/atomic"

	"golang.org/x/sync/errgroup"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/session"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// An operator lists and ends clients' sessions. Neither needs a session, so a full session table does not stop an
// operator.

// Bounds of one list of sessions.
const (
	defaultSessions = 100
	maxSessions     = 1000
)

// closesAtOnce is how many sessions are closed at the same time. Their commands share entries of the log.
const closesAtOnce = 256

func checkFilter(f *pb.SessionFilter) error {
	if f.GetIdleMs() < 0 {
		return &wire.FieldError{Field: "filter.idle_ms", Problem: "must not be negative"}
	}
	return nil
}

// eachSession calls fn for each open session that matches the filter, beginning at a session id, until fn returns false.
func (a *adminService) eachSession(f *pb.SessionFilter, from uint64, fn func(s *pb.OpenSession) bool) error {
	now := a.cfg.Cluster.TimeMs()
	return a.cfg.Machine.Read(func(r *fsm.Reader) error {
		r.Sessions(max(from, f.GetSession()), func(i session.Info) bool {
			if f.GetSession() != 0 && i.ID != f.GetSession() {
				return false
			}
			idle := max(now-i.LastActiveMs, 0)
			if f.GetOwner() != "" && i.Owner != f.GetOwner() || idle < f.GetIdleMs() {
				return true
			}
			return fn(&pb.OpenSession{Session: i.ID, Owner: i.Owner, Next: i.Next, Receipts: i.Next - 1 - i.Low, IdleMs: idle})
		})
		return nil
	})
}

func (a *adminService) ListSessions(_ context.Context, req *pb.ListSessionsRequest) (*pb.ListSessionsResponse, error) {
	if err := checkFilter(req.GetFilter()); err != nil {
		return nil, err
	}
	if req.GetLimit() > maxSessions {
		return nil, &wire.FieldError{Field: "limit", Problem: fmt.Sprintf("is %d; at most %d", req.GetLimit(), maxSessions)}
	}
	limit := int(cmp.Or(req.GetLimit(), defaultSessions))
	st := a.cfg.Machine.Status()
	resp := &pb.ListSessionsResponse{Open: uint64(max(st.Sessions, 0)), Most: uint64(st.Limits.Sessions)}
	err := a.eachSession(req.GetFilter(), req.GetFirst(), func(s *pb.OpenSession) bool {
		resp.Sessions = append(resp.Sessions, s)
		return len(resp.GetSessions()) < limit
	})
	return resp, err
}

func (a *adminService) EndSessions(ctx context.Context, req *pb.EndSessionsRequest) (*pb.EndSessionsResponse, error) {
	f := req.GetFilter()
	if err := checkFilter(f); err != nil {
		return nil, err
	}
	if f.GetSession() == 0 && f.GetOwner() == "" && f.GetIdleMs() == 0 {
		return nil, &wire.FieldError{Field: "filter", Problem: "must name a session, an owner or an idle time"}
	}
	if !a.cfg.Cluster.IsLeader() {
		return forward(ctx, a.forwarder, pb.NewAdminServiceClient, pb.AdminServiceClient.EndSessions, req)
	}
	var meant []uint64
	if err := a.eachSession(f, 0, func(s *pb.OpenSession) bool {
		meant = append(meant, s.GetSession())
		return true
	}); err != nil {
		return nil, err
	}
	var ended atomic.Uint64
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(closesAtOnce)
	for _, id := range meant {
		g.Go(func() error {
			end := command.SessionClose{Session: id, TimeMs: a.cfg.Cluster.TimeMs()}
			r, err := a.cfg.Cluster.Propose(ctx, command.TypeSessionClose, end.Append(nil))
			switch {
			case err != nil:
				return fmt.Errorf("end session %d, after %d of %d: %w", id, ended.Load(), len(meant), err)
			case errors.Is(r.Err, session.ErrUnknown): // its client has closed it, or it has expired
				return nil
			case errors.Is(r.Err, session.ErrLeased) && f.GetSession() == 0: // the lease's commands end its session
				return nil
			case r.Err != nil:
				return refused(r.Err)
			}
			ended.Add(1)
			return nil
		})
	}
	if err := g.Wait(); err != nil {
		return nil, err
	}
	return &pb.EndSessionsResponse{Ended: ended.Load(), Position: positionProto(a.cfg.Machine.Position())}, nil
}
