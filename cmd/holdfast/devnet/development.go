package devnet

import (
	"context"
	"fmt"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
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
	if chain := status.GetChainId(); chain != 0 {
		return checkDevelopmentChain(chain)
	}
	// Replicas up to release 0.2.0 do not report their chain, but they allow these two policies on no other.
	if policy := status.GetProofPolicy(); policy != config.ProofsExecution && policy != config.ProofsDevelopment {
		return fmt.Errorf("the cluster does not report its chain, and needs %s proofs: it may hold real money", policy)
	}
	return nil
}

func checkDevelopmentChain(chain uint64) error {
	if !layer1.IsDevelopmentChain(chain) {
		return fmt.Errorf("chain %d is not a development chain (1337 or 31337), and may hold real money", chain)
	}
	return nil
}
