package devnet

import (
	"context"
	"fmt"
	"time"

	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// CheckDevelopment returns an error unless a running cluster belongs to a development chain. Drills and benchmarks call
// it before they write to a cluster. A new cluster has no chain before its first election, so it waits until ctx ends.
func CheckDevelopment(ctx context.Context, c *client.Client) error {
	for unknown := false; ; unknown = true {
		status, err := client.Ask(ctx, c, pb.NewAdminServiceClient, pb.AdminServiceClient.Status, &pb.StatusRequest{})
		switch {
		case err != nil && unknown:
			return fmt.Errorf("the replica does not know its chain yet, so the cluster may hold real money: %w", err)
		case err != nil:
			return err
		case status.GetChainId() != 0:
			return checkDevelopmentChain(status.GetChainId())
		}
		time.Sleep(50 * time.Millisecond)
	}
}

func checkDevelopmentChain(chain uint64) error {
	if !layer1.IsDevelopmentChain(chain) {
		return fmt.Errorf("chain %d is not a development chain (1337 or 31337), and may hold real money", chain)
	}
	return nil
}
