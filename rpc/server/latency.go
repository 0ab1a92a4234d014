package server

import (
	"context"

	"google.golang.org/grpc"

	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// SubmitLatency implements pb.AdminServiceServer. Only the leader measures submissions, so a follower asks it.
func (a *admin) SubmitLatency(ctx context.Context, req *pb.SubmitLatencyRequest) (*pb.SubmitLatencyResponse, error) {
	if !a.cfg.Cluster.IsLeader() {
		return forward(ctx, a.Server, func(ctx context.Context, c grpc.ClientConnInterface) (*pb.SubmitLatencyResponse, error) {
			return pb.NewAdminServiceClient(c).SubmitLatency(ctx, req)
		})
	}
	resp := &pb.SubmitLatencyResponse{Leader: a.cfg.NodeID}
	if a.cfg.SubmitLatency != nil {
		resp.Count, resp.Buckets = a.cfg.SubmitLatency()
	}
	return resp, nil
}
