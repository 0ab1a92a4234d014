package recovery

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/sync/archive"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/replay"
)

// A payload leaves the archive only if no recovery of the newest state and no claim needs it. Its batch is final, holds no
// withdrawal, and lies before two checkpoints that L1 anchors, that were loaded just now, and that are pinned.

// ErrFewCheckpoints says that too few checkpoints can stand in for old payloads.
var ErrFewCheckpoints = errors.New("recovery: the archive needs two intact checkpoints of finalized batches")

// standIns is how many checkpoints stand in for the payloads before them. One may be damaged later.
const standIns = 2

// PrunedPayloads states what PrunePayloads removed.
type PrunedPayloads struct {
	Batches     int      `json:"batches"`
	Bytes       int64    `json:"bytes"`
	Last        uint64   `json:"last_batch"`            // the newest that was removed, 0 for none
	Withdrawing int      `json:"kept_with_withdrawals"` // old enough, but claims need them
	Checkpoints []string `json:"pinned_checkpoints"`
}

// PrunePayloads removes from the archive the payloads of batches that were sealed before a time, as far as checkpoints stand in
// for them. It leaves objects of other histories alone. A dry run changes nothing. c needs Contract, Set and Machine.
func PrunePayloads(ctx context.Context, c Config, before time.Time, dryRun bool) (out PrunedPayloads, err error) {
	store := c.Set.Archive()
	release, err := store.Hold(ctx) // no checkpoint is pruned before it is pinned
	if err != nil {
		return out, err
	}
	defer func() { err = errors.Join(err, release()) }()
	p := newPlan(c, Request{Goal: AnchoredState, Target: Target{Kind: ToLatest}})
	if err = p.planAnchored(ctx); err == nil {
		err = p.reach(ctx, 0)
	}
	if err != nil {
		return out, err
	}
	bases, err := p.bases(ctx)
	if err != nil {
		return out, err
	}
	for _, s := range bases {
		out.Checkpoints = append(out.Checkpoints, s.manifest.Name())
	}
	oldest := bases[standIns-1].batch
	names, err := oldPayloads(ctx, store, p.chain.Wanted[:oldest-1], before, &out)
	if err != nil || dryRun || len(names) == 0 {
		return out, err
	}
	checkpoints := archive.NewCheckpoints(store)
	for _, name := range out.Checkpoints {
		if err = checkpoints.Pin(ctx, name, "earlier payloads are pruned"); err == nil {
			_, err = checkpoints.Load(ctx, name) // an object store has no hold
		}
		if err != nil {
			return out, fmt.Errorf("recovery: pin checkpoint %s: %w", name, err)
		}
	}
	// The mark comes first, so that no replica takes a pruned payload for a lost one.
	if err = archive.MarkPruned(ctx, store, out.Last, p.chain.HashOf); err != nil {
		return out, err
	}
	if err = store.RemoveBatches(ctx, names...); err != nil {
		return out, err
	}
	var unpinned []string
	for _, s := range p.starts {
		if s.manifest != nil && s.batch < oldest && p.chain.CheckStart(archive.Listed{Manifest: s.manifest}) == nil { // not another history's
			unpinned = append(unpinned, s.manifest.Name())
		}
	}
	return out, checkpoints.Unpin(ctx, unpinned)
}

// bases returns the newest checkpoints of finalized batches whose states can be loaded, the newest first.
func (p *Plan) bases(ctx context.Context) (found []start, err error) {
	for _, s := range p.starts {
		if s.manifest == nil || s.batch == 0 || s.batch > p.Report.Finalized {
			continue
		}
		if _, err = p.loadStart(ctx, s); err != nil {
			p.config.Logger.WarnContext(ctx, "a checkpoint cannot stand in for payloads, the next one is tried", "checkpoint", s.name, "error", err)
			continue
		}
		if found = append(found, s); len(found) == standIns {
			return found, nil
		}
	}
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	return nil, fmt.Errorf("%w, and has %d: make one with `holdfast backup checkpoint create`, "+
		"and wait until its batch is finalized", ErrFewCheckpoints, len(found))
}

// oldPayloads returns the names of those objects of some batches that may be removed, and counts them in out.
func oldPayloads(ctx context.Context, store *da.Archive, of []replay.Wanted, before time.Time, out *PrunedPayloads) ([]string, error) {
	all, _, err := archive.Headers(ctx, store, nil) // an object that cannot be read stays
	if err != nil {
		return nil, err
	}
	old, none := map[string]bool{}, batch.WithdrawalsRoot(nil)
	for _, w := range of {
		switch h, there := all[w.HeaderHash]; {
		case !there || h.SealTimeMs >= before.UnixMilli():
		case h.WithdrawalsRoot != none:
			out.Withdrawing++
		default:
			old[hexOf(w.HeaderHash[:])], old[archive.AnnexName(&h)] = true, true
			out.Batches, out.Last = out.Batches+1, w.Number
		}
	}
	var names []string
	err = store.Entries(ctx, "", func(e da.Entry) error {
		if hash, _, _ := strings.Cut(e.Name, "."); old[e.Name] || old[hash] && da.IsBatch(e.Name) {
			names, out.Bytes = append(names, e.Name), out.Bytes+e.Bytes
		}
		return nil
	})
	return names, err
}
