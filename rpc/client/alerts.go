package client

import (
	"cmp"
	"context"
	"fmt"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/holdfast-rollup/holdfast/rpc/internal/alert"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// AlertsAt returns the alerts that the replica at addr reports. A replica of release 0.2.0 reports none itself, so its
// status, members and layers are evaluated here, by the rules of newer replicas.
func (c *Client) AlertsAt(ctx context.Context, addr string) ([]*pb.Alert, error) {
	resp, err := AskAt(ctx, c, addr,
		pb.NewAlertServiceClient, pb.AlertServiceClient.ListAlerts, &pb.ListAlertsRequest{})
	if status.Code(err) != codes.Unimplemented {
		return resp.GetAlerts(), err
	}
	var f alert.Facts
	var statusErr, layersErr, verdictsErr error
	f.Status, statusErr = AskAt(ctx, c, addr,
		pb.NewAdminServiceClient, pb.AdminServiceClient.Status, &pb.StatusRequest{})
	f.Layers, layersErr = AskAt(ctx, c, addr,
		pb.NewVerifyServiceClient, pb.VerifyServiceClient.Layers, &pb.LayersRequest{})
	f.Consistency, verdictsErr = AskAt(ctx, c, addr,
		pb.NewVerifyServiceClient, pb.VerifyServiceClient.Consistency, &pb.ConsistencyRequest{})
	if err = cmp.Or(statusErr, layersErr, verdictsErr); err != nil {
		return nil, fmt.Errorf("read the state of an older replica: %w", err)
	}
	f.Members, err = AskAt(ctx, c, addr,
		pb.NewMembersServiceClient, pb.MembersServiceClient.ListMembers, &pb.ListMembersRequest{})
	if err != nil { // the replica has just answered, so the leader to which it forwards this call has not
		f.Members = &pb.ListMembersResponse{}
	}
	return alert.Evaluate(&f), nil
}
