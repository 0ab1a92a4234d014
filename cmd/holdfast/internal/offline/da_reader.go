// Package offline opens batches, checkpoints and state machines without a running replica.
//
//	reader, err := offline.OpenDAReader(ctx, a, configFile)
//	defer reader.Close()
package offline

// Commands that read batches without a replica open L1 and the DA providers themselves.

import (
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/onchain"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/node"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/kzg"
	"github.com/holdfast-rollup/holdfast/sync/replay"
)

// DAReader reads batches from the L1 and the DA providers of a configuration.
type DAReader struct {
	replay.BatchReader
	Client *layer1.Client
	Final  uint64 // L1's finalized block
}

// OpenDAReader opens L1 and the DA providers. It creates nothing.
func OpenDAReader(ctx context.Context, a *app.App, file string) (*DAReader, error) {
	if file == "" {
		return nil, exitcode.Usagef(
			"--config must name a replica's configuration: its sections l1 and da name the L1 and the DA providers")
	}
	cfg, err := (&onchain.Flags{Config: file}).Load(a, true)
	if err != nil {
		return nil, err
	}
	if err = CheckArchiveExists(ctx, cfg); err != nil {
		return nil, err
	}
	return NewDAReader(ctx, cfg)
}

// NewDAReader is OpenDAReader for a configuration that is loaded.
func NewDAReader(ctx context.Context, cfg *config.Config) (*DAReader, error) {
	return newDAReader(ctx, cfg, false)
}

// NewLazyDAReader is NewDAReader for a caller that can do without the archive. It succeeds while the archive does not
// answer, but refuses a missing directory, which may only not be mounted.
func NewLazyDAReader(ctx context.Context, cfg *config.Config) (*DAReader, error) {
	if err := CheckArchiveExists(ctx, cfg); errors.Is(err, os.ErrNotExist) {
		return nil, err
	}
	return newDAReader(ctx, cfg, true)
}

func newDAReader(ctx context.Context, cfg *config.Config, lazyArchive bool) (h *DAReader, err error) {
	h = &DAReader{}
	if h.Client, h.Contract, err = onchain.Open(ctx, cfg); err != nil {
		return nil, err
	}
	final, err := h.Client.Block(ctx, layer1.Finalized)
	h.Final = final.Number
	var providers da.Config
	if err == nil || errors.Is(err, layer1.ErrNoFinality) {
		providers, err = node.DAConfig(cfg)
	}
	if providers.LazyArchive = lazyArchive; err == nil {
		h.Set, err = da.Open(ctx, providers, h.Contract, kzg.NewProver().Hash)
	}
	if err != nil {
		h.Client.Close()
		return nil, err
	}
	h.Contract = h.Contract.Hinted(h.Set.Archive().SealTime)
	return h, nil
}

// CheckArchiveExists refuses an archive directory that does not exist, also the default one, which opening
// would create.
func CheckArchiveExists(ctx context.Context, cfg *config.Config) error {
	dir := cfg.ArchiveDirectory()
	if dir == "" {
		return nil
	}
	if _, err := da.InDirectory(ctx, dir, os.Stat); err != nil {
		if !errors.Is(err, os.ErrNotExist) {
			return fmt.Errorf("da.archive: %s: %w", dir, err)
		}
		return exitcode.NotFoundf("da.archive: %w; mount it, or if it is lost, make an empty directory: payloads then come from the providers that L1 names", err)
	}
	return nil
}

// Close closes the connections to L1 and the DA providers.
func (h *DAReader) Close() error {
	h.Client.Close()
	return h.Set.Close()
}

// Committed returns the header of a batch and its commit on L1.
func (h *DAReader) Committed(ctx context.Context, n uint64) (batch.Header, layer1.CommitEvent, error) {
	seen, err := h.Contract.Inspect(ctx, n, layer1.Latest)
	if err != nil {
		return batch.Header{}, layer1.CommitEvent{}, err
	}
	if !seen.Committed() {
		return batch.Header{}, layer1.CommitEvent{}, exitcode.NotFoundf("L1 holds no batch %d: its last is %d",
			n, seen.State.LastCommitted)
	}
	event, err := h.Contract.CommitOf(ctx, seen)
	if err != nil {
		return batch.Header{}, event, err
	}
	header, err := h.Header(ctx, event)
	if err == nil {
		return header, event, nil
	}
	// The exit status needs layer1.ErrNoHeader, which only this call returns.
	header, l1Err := h.Contract.HeaderOf(ctx, n)
	if l1Err != nil {
		return header, event, fmt.Errorf("neither the archive nor L1 gives batch %d: %w; %w", n, err, l1Err)
	}
	return header, event, nil
}

// HeadOnL1 returns the furthest head that a committed batch has reached.
func (h *DAReader) HeadOnL1(ctx context.Context, n uint64, verified bool) (pb.Head, error) {
	if !verified {
		return pb.Head_HEAD_COMMITTED, nil
	}
	final, err := h.Contract.Inspect(ctx, n, layer1.Finalized)
	switch {
	case err == nil && final.Verified():
		return pb.Head_HEAD_FINALIZED, nil
	case err == nil, errors.Is(err, layer1.ErrNoFinality), errors.Is(err, layer1.ErrNoContract):
		return pb.Head_HEAD_PROVEN, nil
	default:
		return 0, err
	}
}

// OpenArchive opens the archive alone, without an L1.
func OpenArchive(ctx context.Context, cfg *config.Config) (*da.Set, error) {
	if err := CheckArchiveExists(ctx, cfg); err != nil {
		return nil, err
	}
	providers, err := node.DAConfig(cfg)
	if err != nil {
		return nil, err
	}
	providers.Primary, providers.Beacon, providers.AltDA = da.ProviderArchive, da.BeaconConfig{}, da.AltDAConfig{}
	return da.Open(ctx, providers, nil, nil)
}
