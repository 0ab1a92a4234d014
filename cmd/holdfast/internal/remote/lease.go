package remote

import (
	"context"

	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// CheckedHolder returns who holds the lease in checked mode, which any transition of a command ends, or "".
func CheckedHolder(ctx context.Context, c *client.Client) (string, error) {
	now, err := c.GetLease(ctx)
	l := now.GetLease()
	if l.GetState() != pb.LeaseState_LEASE_STATE_HELD || l.GetMode() != pb.CoreMode_CORE_MODE_CHECKED {
		return "", err
	}
	return l.GetHolder(), nil
}
