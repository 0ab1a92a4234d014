package client

import (
	"context"

	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// AlertsAt returns the alerts that the replica at addr reports.
func (c *Client) AlertsAt(ctx context.Context, addr string) ([]*pb.Alert, error) {
	resp, err := AskAt(ctx, c, addr,
		pb.NewAlertServiceClient, pb.AlertServiceClient.ListAlerts, &pb.ListAlertsRequest{})
	return resp.GetAlerts(), err
}
