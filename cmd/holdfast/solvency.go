package main

// How commands get and show a replica's verdict about the contract's money.

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/doctor"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// solvencyName is the verdict's name among those about pairs of layers.
const solvencyName = "solvency"

// solvencyTable prints the figures of each asset, after the table of verdicts.
func solvencyTable(ctx context.Context, w io.Writer, a *app, s *pb.Solvency) {
	if len(s.GetAssets()) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, solvencyTimeout) // a cluster without a leader gives no symbols
	defer cancel()
	names := a.shown(ctx)
	_, _ = fmt.Fprintln(w)
	row(w, "ASSET", "OWED", "WHEN VERIFIED", "PAYABLE", "MISSING", "VERDICT", "DETAIL")
	for _, x := range s.GetAssets() {
		asset, verified := names.Asset(x.GetAsset()), "-"
		if x.OwedVerified != nil {
			verified = asset.Format(x.GetOwedVerified())
		}
		row(w, asset, asset.Format(x.GetOwed()), verified, asset.Format(x.GetPayable()), asset.Format(x.GetMissing()),
			nameOf(x.GetKind()), x.GetDetail())
	}
}

// solvencyError returns the error with which a command ends on this verdict, or nil.
func solvencyError(s *pb.Solvency) error {
	switch s.GetKind() {
	case pb.SolvencyKind_SOLVENCY_KIND_SHORTFALL:
		return inconsistent("shortfall of %s; see deploy/runbooks/HoldfastShortfall.md", s.GetDetail())
	case pb.SolvencyKind_SOLVENCY_KIND_MISMATCH:
		return inconsistent("mismatch of %s; see deploy/runbooks/HoldfastAssetMismatch.md", s.GetDetail())
	default:
		return nil
	}
}

// solvencyTimeout is how long a command that also works without replicas waits for one.
const solvencyTimeout = 3 * time.Second

var errNoReplicaNamed = errors.New("no replica is named (--endpoints)")

// askSolvency returns the first up-to-date report about a contract from the replicas that the user has named: those of
// --endpoints, or else that of the configuration.
func askSolvency(ctx context.Context, cmd *cobra.Command, a *app, file string, chain uint64, contract [20]byte) (
	found *pb.Solvency, err error,
) {
	rem := a.within(a.timeout)
	rem.asked = new(bool) // a later failure is not that of these endpoints
	contextNamesL1 := a.context != nil && (file == "" || file == a.context.Config)
	if !cmd.Flags().Changed("endpoints") && a.getenv("HOLDFAST_ENDPOINTS") == "" && !contextNamesL1 {
		if file == "" {
			return nil, errNoReplicaNamed
		}
		cfg, _, failed := a.readConfig(file, nil)
		if failed != nil {
			return nil, failed
		}
		rem.endpoints = []string{doctor.Reachable(cfg.RPC.Bind)}
	}
	err = rem.withClient(ctx, func(ctx context.Context, c *client.Client) (failed error) {
		for _, endpoint := range rem.endpoints {
			if found, failed = solvencyAt(ctx, c, endpoint, chain, contract); failed == nil {
				a.learn(ctx, c)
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
	ctx, cancel := context.WithTimeout(ctx, solvencyTimeout)
	defer cancel()
	resp, err := client.AskAt(ctx, c, endpoint, pb.NewVerifyServiceClient, pb.VerifyServiceClient.Consistency,
		&pb.ConsistencyRequest{})
	switch s := resp.GetSolvency(); {
	case status.Code(err) == codes.Unavailable && wire.ErrorDetails(err).Reason == "": // gRPC's own message
		return nil, errors.New("it does not answer; `holdfast status` says why")
	case err != nil:
		return nil, err
	case s == nil:
		return nil, errors.New("it has no L1, or runs an older release")
	case s.GetChainId() != chain || !bytes.Equal(s.GetContract(), contract[:]):
		return nil, errors.New("it belongs to another contract")
	case s.GetError() != "":
		return nil, errors.New(s.GetError())
	default:
		return s, nil
	}
}
