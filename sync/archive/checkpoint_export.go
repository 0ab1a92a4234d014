package archive

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"

	"github.com/holdfast-rollup/holdfast/cluster/durable"
)

// Export writes a checkpoint's snapshot into a new file; if the file exists, the error is fs.ErrExist. It goes on from the file
// that an interrupted export left: it checks the chunks in it, and reads only the others from the archive.
func (c *Checkpoints) Export(ctx context.Context, m *Manifest, path string) (t Transfer, err error) {
	release, err := c.hold(ctx, m)
	if err != nil {
		return t, err
	}
	defer func() { err = errors.Join(err, release()) }()
	if _, err = os.Lstat(path); !errors.Is(err, fs.ErrNotExist) {
		return t, errors.Join(fmt.Errorf("archive: export: %w: %s; name another file", fs.ErrExist, path), err)
	}
	part := path + ".part"
	f, err := os.OpenFile(part, os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return t, fmt.Errorf("archive: export: %w", err)
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	have, chunks, err := m.intact(f)
	if err != nil {
		return t, fmt.Errorf("archive: export: %w", err)
	}
	if err = f.Truncate(have); err == nil {
		_, err = f.Seek(have, io.SeekStart)
	}
	if err != nil {
		return t, fmt.Errorf("archive: export: %w", err)
	}
	t = Transfer{Bytes: m.Bytes, Moved: m.Bytes - have, Chunks: len(m.Chunks), Fresh: len(m.Chunks) - chunks}
	for i := chunks; i < len(m.Chunks); i++ {
		b, rerr := readChunk(ctx, c.archive, m, i)
		if rerr == nil {
			_, rerr = f.Write(b)
		}
		if rerr != nil {
			return t, rerr
		}
	}
	if err = f.Sync(); err != nil {
		return t, fmt.Errorf("archive: export: %w", err)
	}
	if err = durable.Rename(part, path); err != nil {
		return t, fmt.Errorf("archive: export: %w", err)
	}
	return t, nil
}

// intact returns how many bytes at the beginning of a file are intact chunks of the checkpoint, and how many chunks these are.
func (m *Manifest) intact(f io.Reader) (bytes int64, chunks int, err error) {
	for _, c := range m.Chunks {
		b := make([]byte, c.Bytes)
		if _, err := io.ReadFull(f, b); errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) || err == nil && sha256.Sum256(b) != c.SHA256 {
			return bytes, chunks, nil
		} else if err != nil {
			return bytes, chunks, err
		}
		bytes += c.Bytes
		chunks++
	}
	return bytes, chunks, nil
}
