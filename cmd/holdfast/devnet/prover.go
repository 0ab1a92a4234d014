package devnet

// The prover is an ordinary client, which uses only the cluster's API.

import (
	"context"
	"fmt"
	"log/slog"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/prover"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/zkvm"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/proof/develop"
)

// startProver starts the prover of a run with development proofs. It runs until the caller calls stop.
func startProver(ctx context.Context, c *client.Client, log *slog.Logger) (stop func() error) {
	ctx, cancel := context.WithCancel(ctx)
	ended := make(chan error, 1)
	go func() {
		_, err := prover.Run(ctx, c, prover.Config{
			Name: "devnet", Parallel: 2, Prover: prover.Development{}, Ranges: true,
			Report: func(e prover.Event) {
				log.Debug("prover", slog.String("event", e.Event), slog.Uint64("batch", e.Batch), slog.String("detail", e.Detail))
			},
		})
		ended <- err
	}()
	return func() error {
		cancel()
		if err := <-ended; err != nil {
			return fmt.Errorf("the prover ended: %w", err)
		}
		return nil
	}
}

// developmentVerifier deploys the L1 verifier of development proofs for the guest, and returns its address.
func developmentVerifier(ctx context.Context, c *layer1.Client, signer layer1.Signer, version uint32) ([20]byte, error) {
	id, err := zkvm.ID(version)
	if err != nil {
		return [20]byte{}, err
	}
	return layer1.DeployDevelopmentVerifier(ctx, c, signer, develop.Program(id))
}
