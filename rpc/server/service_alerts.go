package server

import (
	"context"
	"errors"
	"time"

	"github.com/holdfast-rollup/holdfast/rpc/internal/alert"
	"github.com/holdfast-rollup/holdfast/rpc/internal/journal"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// membersTimeout is how long ListAlerts waits for the leader's view of the members.
const membersTimeout = 2 * time.Second

// journalInterval is the time between two observations for the journal.
const journalInterval = 500 * time.Millisecond

type alertService struct {
	pb.UnimplementedAlertServiceServer
	*Server
}

// ListAlerts gathers the facts from the other services, so that an alert agrees with what they report.
func (a *alertService) ListAlerts(ctx context.Context, _ *pb.ListAlertsRequest) (*pb.ListAlertsResponse, error) {
	verify := &verifyService{Server: a.Server}
	layers, layersErr := verify.Layers(ctx, &pb.LayersRequest{})
	verdicts, verdictsErr := verify.Consistency(ctx, &pb.ConsistencyRequest{})
	status, statusErr := (&adminService{Server: a.Server}).Status(ctx, &pb.StatusRequest{})
	if err := errors.Join(layersErr, verdictsErr, statusErr); err != nil {
		return nil, err
	}
	facts := &alert.Facts{Status: status, Layers: layers, Consistency: verdicts}
	if a.cfg.Follower == nil { // a watcher has neither members nor limits
		facts.NowMs = a.cfg.Cluster.TimeMs()
		facts.Members, facts.Outflows = a.members(ctx), a.cfg.Machine.Cursor().Outflows(facts.NowMs)
	}
	return &pb.ListAlertsResponse{Alerts: alert.Evaluate(facts)}, nil
}

// members returns the leader's view of the members. A leader that does not answer is as good as none, and alerts matter
// most then, so the replica falls back on its own view.
func (a *alertService) members(ctx context.Context) *pb.ListMembersResponse {
	ctx, cancel := context.WithTimeout(ctx, beforeDeadline(ctx, membersTimeout))
	defer cancel()
	if list, err := (&membersService{Server: a.Server}).ListMembers(ctx, &pb.ListMembersRequest{}); err == nil {
		return list
	}
	own := a.cfg.Cluster.Membership()
	own.Leader = ""
	return membershipProto(own)
}

// GetJournal implements pb.AlertServiceServer.
func (a *alertService) GetJournal(context.Context, *pb.GetJournalRequest) (*pb.GetJournalResponse, error) {
	return a.journal.Read(), nil
}

// keepJournal feeds the journal until ctx ends. It asks no other replica, so it continues without a leader.
func (s *Server) keepJournal(ctx context.Context) error {
	tick := time.NewTicker(journalInterval)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-tick.C:
		}
		s.journal.Observe(&journal.Observation{
			Time: time.Now(), Current: s.Ready(ctx), Cluster: s.cfg.Cluster.Status(),
			Heads: s.cfg.Machine.Status().Heads, Verdicts: s.cfg.Machine.Cursor().Verdicts(),
		})
	}
}
