package remote

import (
	"context"
	"slices"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/units"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// CheckAsset has a replica compare an asset with its token, the contract and the other assets. A check that cannot be
// made is a problem too.
func CheckAsset(ctx context.Context, rem *Cluster, x units.Asset) *pb.CheckAssetResponse {
	req := &pb.CheckAssetRequest{Asset: x.ID, Token: x.Token[:], Decimals: uint32(x.TokenDigits())}
	// The client would retry while L1 is down, and a registration needs no L1. So each replica is asked once.
	var resp *pb.CheckAssetResponse
	err := rem.WithClient(ctx, func(ctx context.Context, c *client.Client) (failed error) {
		for _, endpoint := range rem.Endpoints {
			resp, failed = client.AskAt(ctx, c, endpoint,
				pb.NewVerifyServiceClient, pb.VerifyServiceClient.CheckAsset, req)
			if failed == nil {
				break
			}
		}
		return failed
	})
	switch {
	case status.Code(err) == codes.InvalidArgument, x.Decimals > state.MaxDecimals:
		return &pb.CheckAssetResponse{} // the registration is refused for the same reason
	case err != nil:
		why := "the asset could not be checked: " + status.Convert(err).Message()
		resp = &pb.CheckAssetResponse{Problems: []string{why}}
	}
	// A replica that cannot see the token, or an older one, does not judge the decimals.
	if why := x.Cramped(); why != "" && resp.TokenDecimals == nil && !slices.Contains(resp.GetProblems(), why) {
		resp.Problems = append(resp.Problems, why)
	}
	return resp
}
