package main

// Commands that read batches without a replica open L1 and the DA providers themselves.

import (
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/node"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/kzg"
)

// daReader reads batches from the L1 and the DA providers of a configuration.
type daReader struct {
	client   *layer1.Client
	contract *layer1.Contract
	set      *da.Set
	final    uint64 // L1's finalized block
}

// openDAReader opens L1 and the DA providers. It creates nothing.
func openDAReader(ctx context.Context, a *app, file string) (*daReader, error) {
	if file == "" {
		return nil, usage("--config must name a replica's configuration: its sections l1 and da name the L1 and the DA providers")
	}
	cfg, err := (&chainFlags{config: file}).load(a, true)
	if err != nil {
		return nil, err
	}
	if err = checkArchiveExists(ctx, cfg); err != nil {
		return nil, err
	}
	return newDAReader(ctx, cfg)
}

// newDAReader is openDAReader for a configuration that is loaded.
func newDAReader(ctx context.Context, cfg *config.Config) (h *daReader, err error) {
	h = &daReader{}
	if h.client, h.contract, err = openChain(ctx, cfg); err != nil {
		return nil, err
	}
	final, err := h.client.Block(ctx, layer1.Finalized)
	h.final = final.Number
	var providers da.Config
	if err == nil || errors.Is(err, layer1.ErrNoFinality) {
		providers, err = node.DAConfig(cfg)
	}
	if err == nil {
		h.set, err = da.Open(ctx, providers, h.contract, kzg.NewProver().Hash)
	}
	if err != nil {
		h.client.Close()
		return nil, err
	}
	h.contract = h.contract.Hinted(h.set.Archive().SealTime)
	return h, nil
}

// checkArchiveExists refuses an archive directory that does not exist, because opening the archive would create it.
func checkArchiveExists(ctx context.Context, cfg *config.Config) error {
	dir := cfg.ArchiveDirectory()
	if dir == "" {
		return nil
	}
	if _, err := da.InDirectory(ctx, dir, os.Stat); err != nil {
		if !errors.Is(err, os.ErrNotExist) {
			return fmt.Errorf("da.archive: %s: %w", dir, err)
		}
		return notFound("da.archive: %w; mount it, or if it is lost, make an empty directory: payloads then come from the providers that L1 names", err)
	}
	return nil
}

func (h *daReader) close() error {
	h.client.Close()
	return h.set.Close()
}

// committed returns the header of a batch and its commit on L1.
func (h *daReader) committed(ctx context.Context, n uint64) (batch.Header, layer1.CommitEvent, error) {
	seen, err := h.contract.Inspect(ctx, n, layer1.Latest)
	if err != nil {
		return batch.Header{}, layer1.CommitEvent{}, err
	}
	if !seen.Committed() {
		return batch.Header{}, layer1.CommitEvent{}, notFound("L1 holds no batch %d: its last is %d", n, seen.State.LastCommitted)
	}
	event, err := h.contract.CommitOf(ctx, seen)
	if err != nil {
		return batch.Header{}, event, err
	}
	object, err := h.set.Archive().Load(ctx, seen.HeaderHash)
	if err == nil {
		return object.Header, event, nil
	}
	header, l1Err := h.contract.HeaderOf(ctx, n)
	if l1Err != nil {
		return header, event, fmt.Errorf("the header of batch %d is neither in the archive (%w) nor on L1: %w", n, err, l1Err)
	}
	return header, event, nil
}

// headOnL1 returns the furthest head that a committed batch has reached.
func (h *daReader) headOnL1(ctx context.Context, n uint64, verified bool) (pb.Head, error) {
	if !verified {
		return pb.Head_HEAD_COMMITTED, nil
	}
	final, err := h.contract.Inspect(ctx, n, layer1.Finalized)
	switch {
	case err == nil && final.Verified():
		return pb.Head_HEAD_FINALIZED, nil
	case err == nil, errors.Is(err, layer1.ErrNoFinality), errors.Is(err, layer1.ErrNoContract):
		return pb.Head_HEAD_PROVEN, nil
	default:
		return 0, err
	}
}

// refsOf returns the archive's reference to a payload, and the one on L1 if it names another provider.
func refsOf(header batch.Header, event layer1.CommitEvent) []cursor.Ref {
	refs := []cursor.Ref{da.ArchiveRef(header)}
	if da.ProviderID(event.Ref.Provider) != da.ProviderArchive {
		refs = append(refs, event.Ref)
	}
	return refs
}

// openArchive opens the archive alone, without an L1.
func openArchive(ctx context.Context, cfg *config.Config) (*da.Set, error) {
	if err := checkArchiveExists(ctx, cfg); err != nil {
		return nil, err
	}
	providers, err := node.DAConfig(cfg)
	if err != nil {
		return nil, err
	}
	providers.Primary, providers.Beacon, providers.AltDA = da.ProviderArchive, da.BeaconConfig{}, da.AltDAConfig{}
	return da.Open(ctx, providers, nil, nil)
}
