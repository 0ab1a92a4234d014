package app

// How commands get and show a replica's verdict about the contract's money.

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/pflag"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/doctor"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// SolvencyName is the verdict's name among those about pairs of layers.
const SolvencyName = "solvency"

// SolvencyTimeout is how long a command that also works without replicas waits for one.
const SolvencyTimeout = 3 * time.Second

var errNoReplicaNamed = errors.New("no replica is named (--endpoints)")

// AskSolvency returns the first up-to-date report about a contract from the replicas that the user has named: those of
// --endpoints, or else that of the configuration.
func AskSolvency(ctx context.Context, flags *pflag.FlagSet, a *App, file string, chain uint64, contract [20]byte) (
	found *pb.Solvency, err error,
) {
	rem := a.Within(a.Timeout)
	rem.Asked = new(bool) // a later failure is not that of these endpoints
	contextNamesL1 := a.Context != nil && (file == "" || file == a.Context.Config)
	if !flags.Changed("endpoints") && a.Getenv("HOLDFAST_ENDPOINTS") == "" && !contextNamesL1 {
		if file == "" {
			return nil, errNoReplicaNamed
		}
		cfg, _, failed := a.ReadConfig(file, nil)
		if failed != nil {
			return nil, failed
		}
		rem.Endpoints = []string{doctor.Reachable(cfg.RPC.Bind)}
	}
	err = rem.WithClient(ctx, func(ctx context.Context, c *client.Client) (failed error) {
		for _, endpoint := range rem.Endpoints {
			if found, failed = solvencyAt(ctx, c, endpoint, chain, contract); failed == nil {
				a.Learn(ctx, c)
				return nil
			}
			failed = fmt.Errorf("%s: %w", endpoint, failed)
		}
		return failed
	})
	return found, err
}

func solvencyAt(
	ctx context.Context, c *client.Client, endpoint string, chain uint64, contract [20]byte,
) (*pb.Solvency, error) {
	ctx, cancel := context.WithTimeout(ctx, SolvencyTimeout)
	defer cancel()
	resp, err := client.AskAt(ctx, c, endpoint, pb.NewVerifyServiceClient, pb.VerifyServiceClient.Consistency,
		&pb.ConsistencyRequest{})
	switch s := resp.GetSolvency(); {
	case status.Code(err) == codes.Unavailable && wire.ErrorDetails(err).Reason == "": // gRPC's own message
		return nil, errors.New("it does not answer; `holdfast status` says why")
	case err != nil:
		return nil, err
	case s == nil:
		return nil, errors.New("it has no L1")
	case s.GetChainId() != chain || !bytes.Equal(s.GetContract(), contract[:]):
		return nil, errors.New("it belongs to another contract")
	case s.GetError() != "":
		return nil, errors.New(s.GetError())
	default:
		return s, nil
	}
}
