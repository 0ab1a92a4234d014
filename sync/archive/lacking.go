package archive

import (
	"context"
	"errors"

	"github.com/holdfast-rollup/holdfast/sync/da"
)

// Lacking says which of a leader's objects the archive does not have. A store that fails lacks nothing.
type Lacking struct{ Mark, Decisions, Checkpoint bool }

// FindLacking looks for the mark and the decisions of a term, and for a checkpoint, which may be nil. Of that it reads
// one byte of the manifest and of the last chunk, which no other checkpoint shares.
func FindLacking(ctx context.Context, archive *da.Archive, lineage [16]byte, term uint64, m *Manifest) Lacking {
	lacks := func(name string) bool {
		_, err := archive.Head(ctx, name, 1)
		return errors.Is(err, da.ErrAbsent)
	}
	l := Lacking{Mark: lacks(markName(lineage, term)), Decisions: lacks(decisionsName(lineage, term))}
	if m != nil && len(m.Chunks) > 0 {
		l.Checkpoint = lacks(NewCheckpoints(archive).manifestName(m.Name())) ||
			lacks(chunkName(m.Chunks[len(m.Chunks)-1].SHA256))
	}
	return l
}
