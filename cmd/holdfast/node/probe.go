package node

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// A failed probe only logs. A replica must start and vote whatever the verifier does, because the cluster is needed to
// get out of that state.

const (
	probeInterval = time.Hour
	probeRetry    = 5 * time.Minute // after a probe without a result
)

// watchVerifiers probes the contract's verifiers at once, and then at intervals until ctx ends.
func (l *layers) watchVerifiers(ctx context.Context, log *slog.Logger) {
	if l.l1 == nil || l.proofs == nil {
		return
	}
	contract := layer1.NewContract(l.l1.Client, l.l1.Contract)
	for {
		wait := probeInterval
		for version := range l.proofs.Programs {
			if err := probeVersion(ctx, contract, version, log); err != nil && ctx.Err() == nil {
				log.Warn("the verifiers of a program version could not be probed", "version", version, "error", err)
				wait = probeRetry
			}
		}
		select {
		case <-ctx.Done():
			return
		case <-time.After(wait):
		}
	}
}

// probeVersion logs each unusable verifier of a program version. It returns the errors of probes without a result.
func probeVersion(ctx context.Context, contract *layer1.Contract, version uint32, log *slog.Logger) error {
	adapters, _, err := contract.Adapters(ctx, version)
	for _, adapter := range adapters {
		if failed := contract.Probe(ctx, adapter); errors.Is(failed, layer1.ErrUnusableVerifier) {
			log.Error("a verifier on L1 is unusable", "version", version, "error", failed)
		} else {
			err = errors.Join(err, failed)
		}
	}
	return err
}
