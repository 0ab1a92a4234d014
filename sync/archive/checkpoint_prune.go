package archive

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/holdfast-rollup/holdfast/sync/da"
)

// Retention says which checkpoints stay.
type Retention struct {
	Keep int // how many of the newest ones of each lineage; at least 1
	// Grace is how old a chunk that no manifest names must be before it is removed. A transfer writes its chunks before its
	// manifest, so young ones may belong to a checkpoint in the making.
	Grace time.Duration
	// Lineage, in hex, limits the removal of checkpoints to those of one lineage; empty for all.
	Lineage string
}

// Pruned states what Prune removed.
type Pruned struct {
	Checkpoints []string `json:"checkpoints"`
	Chunks      int      `json:"chunks"`
	Bytes       int64    `json:"bytes"`
}

// Prune removes the checkpoints beyond the retention, and the chunks that no remaining checkpoint names. The order book that a
// history began with always stays, and so does a pinned checkpoint.
// If a manifest cannot be read, it stays, and so do all chunks, because it may name any of them.
// While any process makes or reads a checkpoint, Prune removes nothing and returns da.ErrInUse. A dry run removes nothing.
func (c *Checkpoints) Prune(ctx context.Context, r Retention, now time.Time, dryRun bool) (p Pruned, err error) {
	if !dryRun {
		var release func() error
		if release, err = c.archive.HoldAlone(ctx); err != nil {
			return p, fmt.Errorf("prune checkpoints: %w; try again when that is done", err)
		}
		defer func() { err = errors.Join(err, release()) }()
	}
	list, err := c.List(ctx)
	if err != nil {
		return p, err
	}
	pinned, err := c.pinned(ctx)
	named, unlisted := awaitedChunks(ctx, c.archive, list)
	if err = errors.Join(err, unlisted); err != nil {
		return p, err
	}
	p.Checkpoints = []string{}
	kept, stays, unreadable := map[string]int{}, map[string]bool{}, false
	var manifests, chunks []string
	for _, l := range list {
		if l.Manifest == nil {
			unreadable = true
			continue
		}
		// A book always stays, because no payload holds it.
		if !l.Manifest.IsBook() && (r.Lineage == "" || r.Lineage == l.Manifest.Lineage) {
			kept[l.Manifest.Lineage]++
		}
		if !l.Manifest.IsBook() && !pinned[l.Name] && kept[l.Manifest.Lineage] > max(r.Keep, 1) {
			p.Checkpoints = append(p.Checkpoints, l.Name)
			manifests = append(manifests, c.manifestName(l.Name))
			continue
		}
		stays[c.manifestName(l.Name)] = true
		for _, chunk := range l.Manifest.Chunks {
			named[chunkName(chunk.SHA256)] = true
		}
	}
	if !unreadable {
		err = c.archive.Entries(ctx, chunkPrefix, func(e da.Entry) error {
			if !named[e.Name] && now.Sub(e.Modified) >= r.Grace {
				chunks = append(chunks, e.Name)
				p.Chunks++
				p.Bytes += e.Bytes
			}
			return nil
		})
	}
	if err != nil || dryRun {
		return p, err
	}
	if err = c.archive.Remove(ctx, manifests...); err == nil {
		err = c.archive.Remove(ctx, chunks...)
	}
	if err == nil && len(chunks) > 0 {
		err = c.removeOthersIfIncomplete(ctx, stays)
	}
	return p, err
}

// removeOthersIfIncomplete removes checkpoints that were made while Prune removed chunks, if they lack one. known has the
// manifests that name none of the removed chunks.
func (c *Checkpoints) removeOthersIfIncomplete(ctx context.Context, known map[string]bool) error {
	return c.archive.Entries(ctx, c.prefix, func(e da.Entry) error {
		name, ok := strings.CutSuffix(strings.TrimPrefix(e.Name, c.prefix), manifestSuffix)
		if known[e.Name] || !ok {
			return nil
		}
		m, err := c.Load(ctx, name)
		if err == nil {
			err = c.removeIfIncomplete(ctx, m)
		}
		if errors.Is(err, ErrNoCheckpoint) || errors.Is(err, errPruned) {
			return nil // the older checkpoints serve until the next one is made
		}
		return err
	})
}

// pinned returns the names of the checkpoints that stand in for payloads.
func (c *Checkpoints) pinned(ctx context.Context) (map[string]bool, error) {
	names := map[string]bool{}
	err := c.archive.Entries(ctx, pinPrefix, func(e da.Entry) error {
		names[strings.TrimPrefix(e.Name, pinPrefix)] = true
		return nil
	})
	return names, err
}

// Pin keeps a checkpoint from being pruned, because the archive lacks the payloads before it. The note is for
// people who look into the archive.
func (c *Checkpoints) Pin(ctx context.Context, name, note string) error {
	return c.archive.Put(ctx, pinPrefix+name, []byte(note+"\n"))
}

// Unpin lets checkpoints be pruned again.
func (c *Checkpoints) Unpin(ctx context.Context, names []string) error {
	pins := make([]string, len(names))
	for i, name := range names {
		pins[i] = pinPrefix + name
	}
	return c.archive.Remove(ctx, pins...)
}

// Remove removes a checkpoint's manifest, and leaves its chunks to [Checkpoints.Prune].
func (c *Checkpoints) Remove(ctx context.Context, name string) error {
	return c.archive.Remove(ctx, c.manifestName(name))
}
