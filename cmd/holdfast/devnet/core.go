package devnet

// The devnet's core takes no lease, so every session may trade. The cluster requires it: no batch is anchored before an
// engine that shares no code with the replicas has reached the same checksums.

import (
	"context"

	"github.com/holdfast-rollup/holdfast/jepsen/engine"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// coreName is the value of core.name.
const coreName = "devnet"

// startCore runs the independent trading core in attested mode, until stop is called.
func (r *run) startCore(ctx context.Context) (stop func() error) {
	ctx, cancel := context.WithCancel(ctx)
	done := make(chan struct{})
	go func() {
		defer close(done)
		if err := r.client.RunCore(ctx, engine.New(), client.CoreConfig{Name: coreName}); ctx.Err() == nil {
			r.replicas.fail(err)
		}
	}()
	return func() error { cancel(); <-done; return nil }
}

// cores returns what the cluster knows of its trading cores.
func (r *run) cores(ctx context.Context) (*pb.Cores, error) {
	resp, err := client.Ask(ctx, r.client, pb.NewVerifyServiceClient, pb.VerifyServiceClient.Layers, &pb.LayersRequest{})
	return resp.GetCores(), err
}
