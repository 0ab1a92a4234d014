package archive

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-rollup/holdfast/sync/da"
)

// The state that a recovery offers is stored like a checkpoint, but apart from those, because its cluster may never run.

const recoveredPrefix = "recovered/"

// RecoveredStates returns the states that lineages began with.
func RecoveredStates(archive *da.Archive) *Checkpoints {
	return &Checkpoints{archive: archive, prefix: recoveredPrefix}
}

// awaitedChunks returns the names of the chunks of each recovered state whose lineage has no checkpoint yet. Its voters
// may still have to take it, and a second recovery may need it. Pruning removes the chunks of the other states.
func awaitedChunks(ctx context.Context, archive *da.Archive, checkpoints []Listed) (map[string]bool, error) {
	states, err := NewestManifests(ctx, RecoveredStates(archive))
	names := map[string]bool{}
	for _, m := range states {
		if !slices.ContainsFunc(checkpoints, func(l Listed) bool { return strings.HasPrefix(l.Name, m.Lineage) }) {
			for _, chunk := range m.Chunks {
				names[chunkName(chunk.SHA256)] = true
			}
		}
	}
	return names, err
}

// NewestManifests returns the manifest of each lineage that was made last.
func NewestManifests(ctx context.Context, in *Checkpoints) (map[[16]byte]*Manifest, error) {
	list, err := in.List(ctx)
	newest := map[[16]byte]*Manifest{}
	for _, l := range list {
		n, _ := ParseName(l.Name)
		if was := newest[n.Lineage]; l.Manifest != nil && (was == nil || l.Manifest.MadeMs > was.MadeMs) {
			newest[n.Lineage] = l.Manifest
		}
		if errors.Is(l.Err, da.ErrUnreachable) {
			err = l.Err
		}
	}
	if err != nil {
		return nil, fmt.Errorf("archive: list the checkpoints: %w", err)
	}
	return newest, nil
}
