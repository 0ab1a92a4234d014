package archive

import (
	"context"
	"errors"
	"strings"

	"github.com/holdfast-rollup/holdfast/sync/da"
)

// scrubShare says how many of its shared chunks a new checkpoint reads again, although nothing suggests damage: one in
// so many.
const scrubShare = 8

// stock knows which chunks a new checkpoint can share. Reading them all would download the whole state for each
// checkpoint. So a chunk counts as intact if the last checkpoint has it, and its size and time show no change since. A
// sample of these, which differs with each checkpoint, is read all the same, so that silent damage is repaired within a
// few checkpoints.
type stock struct {
	archive *da.Archive
	listed  map[string]da.Entry
	intact  map[Digest]bool
}

func (c *Checkpoints) takeStock(ctx context.Context) (*stock, error) {
	s := &stock{archive: c.archive, listed: map[string]da.Entry{}, intact: map[Digest]bool{}}
	var last da.Entry // the times of entries are all by the store's clock
	err := c.archive.Entries(ctx, c.prefix, func(e da.Entry) error {
		if strings.HasSuffix(e.Name, manifestSuffix) && !e.Modified.Before(last.Modified) {
			last = e
		}
		return nil
	})
	if err == nil {
		err = c.archive.Entries(ctx, chunkPrefix, func(e da.Entry) error { s.listed[e.Name] = e; return nil })
	}
	if err != nil || last.Name == "" {
		return s, err
	}
	m, err := c.Load(ctx, strings.TrimSuffix(strings.TrimPrefix(last.Name, c.prefix), manifestSuffix))
	if err != nil {
		return s, nil //nolint:nilerr // without that manifest, every chunk is read
	}
	for _, chunk := range m.Chunks {
		e, sampled := s.listed[chunkName(chunk.SHA256)], (chunk.SHA256[0]^m.SHA256[0])%scrubShare == 0
		s.intact[chunk.SHA256] = e.Bytes == chunk.Bytes && !e.Modified.After(last.Modified) && !sampled
	}
	return s, nil
}

// has reports whether the archive holds chunk i of m intact.
func (s *stock) has(ctx context.Context, m *Manifest, i int) (bool, error) {
	sum := m.Chunks[i].SHA256
	if _, listed := s.listed[chunkName(sum)]; !listed || s.intact[sum] {
		return s.intact[sum], nil
	}
	_, err := readChunk(ctx, s.archive, m, i)
	if _, damaged := errors.AsType[*ChunkError](err); damaged {
		return false, nil
	}
	return err == nil, err
}
