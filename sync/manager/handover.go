package manager

// A failing duty does not say whether the fault is this host's: the contract may be paused, or fees may be too high. So
// it only starts probes of what the duties depend on. A healthy cluster makes none.

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/holdfast-rollup/holdfast/sync/anchoring"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/manager/internal/duty"
)

const (
	defaultProbeInterval = 5 * time.Second
	probeTimeout         = 10 * time.Second
	// failedProbes is how many probes in a row must fail, so that a short outage moves no leadership.
	failedProbes = 3
	// troubleIntervals is for how many intervals a failed step counts as trouble, and a step may run before it does.
	troubleIntervals = 3
	// pauseIntervals follow a probe that passed, and a search for a successor that found none.
	pauseIntervals = 4
)

// Probe returns why this replica could not do a leader's duties, or nil. It reads L1, has both signers sign something
// unusable, and writes to the archive. It has the form that cluster.Node.ServeProbes wants.
func (m *Manager) Probe(ctx context.Context, l1Block uint64) error {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	if a := m.Anchorer; a != nil {
		seen, err := a.l1.contract.Inspect(ctx, 0, layer1.Latest)
		if err != nil {
			return fmt.Errorf("read L1: %w", err)
		}
		if seen.Block.Number < l1Block {
			return fmt.Errorf("its L1 endpoints are at block %d, and have not reached %d", seen.Block.Number, l1Block)
		}
		for _, sender := range []*anchoring.TxManager{a.commits, a.verifies} {
			if err = sender.Check(ctx); err != nil {
				return fmt.Errorf("prepare to anchor: %w", err)
			}
		}
	}
	archive, name := m.parts.DA.Archive(), fmt.Sprintf("probe-%x", m.config.NodeID)
	if err := archive.Put(ctx, name, []byte(m.config.NodeID)); err != nil {
		return fmt.Errorf("write to the archive: %w", err)
	}
	defer func() { _ = archive.Remove(ctx, name) }() // publishing needs no permission to remove
	if _, err := archive.Head(ctx, name, 1); err != nil {
		return fmt.Errorf("read the archive: %w", err)
	}
	return nil
}

// troubled reports whether a duty that needs L1, the archive or a signer has just failed, or hangs.
func (m *Manager) troubled() bool {
	window := troubleIntervals * m.probeInterval
	return slices.ContainsFunc(m.runner.Statuses(), func(s duty.Status) bool {
		hangs := !s.Step.IsZero() && time.Since(s.Step) > window
		return slices.Contains([]string{"follow", "anchor", "publish", "mark"}, s.Name) &&
			(hangs || time.Since(s.Failed) < window)
	})
}

// watchAbility hands leadership over when this replica keeps failing its probe. It runs until ctx ends.
func (m *Manager) watchAbility(ctx context.Context) {
	var failures int
	var l1Block uint64 // as of the first failure, so that a successor's endpoint may lag a little
	for ; ctx.Err() == nil; duty.Pause(ctx, m.probeInterval, nil) {
		stalled := m.Anchorer != nil && m.l1.follower.Status().Stalled
		if !stalled && !m.troubled() {
			failures = 0
			continue
		}
		followed := m.parts.Machine.Cursor().ReachedBlock()
		if stalled && !m.troubled() { // only a later block shows that the chain itself has not stalled
			l1Block = max(followed, m.l1.follower.Status().Latest.Number) + 1
		} else if failures == 0 || l1Block > followed {
			l1Block = followed
		}
		why := m.Probe(ctx, l1Block)
		if failures++; why == nil {
			failures = 0
		} else if failures < failedProbes {
			continue
		} else if err := m.parts.HandOver(ctx, l1Block); err != nil && ctx.Err() == nil && failures == failedProbes {
			m.log.WarnContext(ctx, "leadership was not handed over", slog.Any("why", why), slog.Any("error", err))
		}
		duty.Pause(ctx, pauseIntervals*m.probeInterval, nil)
	}
}
