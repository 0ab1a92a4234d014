package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/bench"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/jepsen/harness"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// startGenerator is NewGenerator for a new cluster: it also connects the clients and imports the setup.
func startGenerator(ctx context.Context, env bench.Env, o bench.LoadOptions) (*bench.Generator, error) {
	g, setup, err := bench.NewGenerator(ctx, env, o)
	if err != nil {
		return nil, err
	}
	if err = g.Prepare(ctx, setup, true); err != nil {
		return nil, errors.Join(err, g.Rig.Failure(), g.Close())
	}
	return g, nil
}

// settle waits until every transition is sealed and every sealed batch is final. A batch may have to reach its
// maximum age before it is sealed.
func settle(ctx context.Context, g *bench.Generator, limit time.Duration) error {
	ctx, cancel := context.WithTimeoutCause(ctx, limit, fmt.Errorf("not everything was final after %v (--settle)", limit))
	defer cancel()
	age := config.Default().Batches.MaxAge
	harness.Sleep(ctx, 2*age)
	for {
		heads, err := headsOf(ctx, g)
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		if err != nil {
			return errors.Join(err, g.Rig.Failure())
		}
		if heads.GetSealed() > 0 && heads.GetFinalized() == heads.GetSealed() {
			return nil
		}
		harness.Sleep(ctx, age)
	}
}

func headsOf(ctx context.Context, g *bench.Generator) (*pb.Heads, error) {
	resp, err := client.Ask(ctx, g.Conns[0], pb.NewAdminServiceClient, pb.AdminServiceClient.Status, &pb.StatusRequest{})
	return resp.GetHeads(), err
}
