package archive

import (
	"context"
	"fmt"

	"github.com/holdfast-rollup/holdfast/sync/da"
)

// prunedPrefix begins the names of the marks that recovery.PrunePayloads leaves. A mark's name says everything.
const prunedPrefix = "pruned/"

// PruneMark names the newest batch whose payload was pruned. Earlier payloads of its history may be missing on purpose.
// Histories may share an archive, and the hash tells them apart.
type PruneMark struct {
	Number     uint64
	HeaderHash [32]byte
}

func (m PruneMark) name() string {
	return fmt.Sprintf("%s%020d-%x", prunedPrefix, m.Number, m.HeaderHash)
}

// PruneMarks returns the marks of an archive, the lowest number first.
func PruneMarks(ctx context.Context, archive *da.Archive) (marks []PruneMark, err error) {
	err = archive.Entries(ctx, prunedPrefix, func(e da.Entry) error {
		var m PruneMark
		var hash []byte
		if n, _ := fmt.Sscanf(e.Name, prunedPrefix+"%d-%x", &m.Number, &hash); n == 2 && copy(m.HeaderHash[:], hash) > 0 && m.name() == e.Name {
			marks = append(marks, m)
		}
		return nil
	})
	return marks, err
}

// MarkPruned leaves a mark for a batch, and removes the lower marks of the same history. hashOf returns the
// header hash of each batch up to that one.
func MarkPruned(ctx context.Context, archive *da.Archive, number uint64, hashOf func(uint64) [32]byte) error {
	markOf := func(n uint64) PruneMark { return PruneMark{n, hashOf(n)} }
	if err := archive.Put(ctx, markOf(number).name(), []byte("payloads up to this batch may be pruned\n")); err != nil {
		return fmt.Errorf("archive: mark batch %d as pruned: %w", number, err)
	}
	marks, err := PruneMarks(ctx, archive)
	if err != nil {
		return err
	}
	var lower []string
	for _, m := range marks {
		if m.Number > 0 && m.Number < number && m == markOf(m.Number) {
			lower = append(lower, m.name())
		}
	}
	return archive.Remove(ctx, lower...)
}
