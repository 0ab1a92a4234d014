package devnet

// The devnet's core takes no lease, so every session may trade. The cluster requires it: no batch is anchored before an
// engine that shares no code with the replicas has reached the same checksums.

import (
	"context"
	"fmt"
	"os"
	"time"

	"github.com/holdfast-rollup/holdfast/jepsen/engine"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/sidecar"
)

// coreName is the value of core.name.
const coreName = "devnet"

// engineTimeout is generous, because an engine shares the machine with a whole cluster.
const engineTimeout = time.Minute

func checkEngine(name string) error {
	if err := sidecar.Check(name); name != "" && err != nil {
		return fmt.Errorf("--engine: %w", err)
	}
	return nil
}

// openCore returns a new core: the user's engine, or if its name is empty the devnet's own.
func openCore(ctx context.Context, name string) (core client.GroupCore, closeCore func(), err error) {
	if name == "" {
		return client.InGroups(engine.New()), func() {}, nil
	}
	e, err := sidecar.Start(ctx, name, sidecar.Options{Timeout: engineTimeout, Stderr: os.Stderr})
	if err != nil {
		return nil, nil, err
	}
	return e, e.Close, nil
}

// startCore runs the trading core in attested mode, until the run ends.
func (r *run) startCore(ctx context.Context) error {
	core, closeCore, err := openCore(ctx, r.o.Engine)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	done := make(chan struct{})
	go func() {
		defer close(done)
		defer closeCore()
		if failed := r.client.RunGroupCore(ctx, core, client.CoreConfig{Name: coreName}); ctx.Err() == nil {
			r.replicas.fail(failed)
		}
	}()
	r.atClose(func() error { cancel(); <-done; return nil })
	return nil
}

// cores returns what the cluster knows of its trading cores.
func (r *run) cores(ctx context.Context) (*pb.Cores, error) {
	resp, err := client.Ask(ctx, r.client, pb.NewVerifyServiceClient, pb.VerifyServiceClient.Layers, &pb.LayersRequest{})
	return resp.GetCores(), err
}
