package devnet

import (
	"context"
	"errors"
	"fmt"

	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// CheckDevelopment returns an error unless a running cluster belongs to a development chain. Drills and benchmarks call
// it before they write to a cluster.
func CheckDevelopment(ctx context.Context, c *client.Client) error {
	status, err := client.Ask(ctx, c, pb.NewAdminServiceClient, pb.AdminServiceClient.Status, &pb.StatusRequest{})
	if err != nil {
		return err
	}
	if status.GetChainId() == 0 {
		return errors.New("the replica does not know its chain yet, so the cluster may hold real money")
	}
	return checkDevelopmentChain(status.GetChainId())
}

func checkDevelopmentChain(chain uint64) error {
	if !layer1.IsDevelopmentChain(chain) {
		return fmt.Errorf("chain %d is not a development chain (1337 or 31337), and may hold real money", chain)
	}
	return nil
}
