// Package tarstore keeps the objects of a bucket in one tar file, so that a backup in a file is read and written like
// one in an object store, and `tar x` turns it into an archive's directory.
//
//	err := tarstore.Write("backup.tar", func(b *blob.Bucket) error { return b.WriteAll(ctx, "name", content, nil) })
//	bucket, err := tarstore.Open("backup.tar")
//
// Objects are appended and never removed. Only their names and places are kept in memory.
package tarstore

import (
	"archive/tar"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path"
	"slices"
	"strings"
	"sync"
	"time"

	"gocloud.dev/blob"
	"gocloud.dev/blob/driver"
	"gocloud.dev/gcerrors"

	"github.com/holdfast-rollup/holdfast/cluster/durable"
)

// ErrMalformed says that a file is no tar file, or not a whole one.
var ErrMalformed = errors.New("not a whole tar file")

// Open opens a tar file for reading. Closing the bucket closes the file.
func Open(name string) (*blob.Bucket, error) {
	f, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	s := &store{file: f, objects: map[string]object{}}
	for in := tar.NewReader(f); ; { // it seeks past the contents
		h, failed := in.Next()
		if errors.Is(failed, io.EOF) {
			return blob.NewBucket(s), nil
		}
		if failed == nil && h.Typeflag == tar.TypeReg {
			failed = s.note(h)
		}
		if errors.Is(failed, tar.ErrHeader) || errors.Is(failed, io.ErrUnexpectedEOF) {
			failed = fmt.Errorf("%w: it is damaged, cut off or compressed: %w", ErrMalformed, failed)
		}
		if failed != nil {
			return nil, errors.Join(fmt.Errorf("%s: %w", name, failed), f.Close())
		}
	}
}

// Write makes a tar file of the objects that fill puts into the bucket. The file gets its name only when it is whole
// and synced, and replaces one of that name.
func Write(name string, fill func(*blob.Bucket) error) error {
	return durable.Write(name, 0o600, func(w io.Writer) error {
		f, ok := w.(*os.File)
		if !ok {
			return fmt.Errorf("%s cannot be read back: %w", name, errors.ErrUnsupported)
		}
		s := &store{file: f, out: tar.NewWriter(f), objects: map[string]object{}}
		if err := fill(blob.NewBucket(s)); err != nil {
			return err
		}
		return s.out.Close()
	})
}

// object is the place of an object's content in the file.
type object struct {
	offset, size int64
	modified     time.Time
}

// store implements driver.Bucket.
type store struct {
	file *os.File

	mu      sync.Mutex  // guards the fields below, and the file's position
	out     *tar.Writer // nil if the file is only read
	objects map[string]object
	sorted  []string // the names; nil after a write
}

// note records an object whose content begins at the file's position.
func (s *store) note(h *tar.Header) error {
	offset, err := s.file.Seek(0, io.SeekCurrent)
	s.objects[path.Clean(h.Name)], s.sorted = object{offset, h.Size, h.ModTime}, nil
	return err
}

func (s *store) put(name string, content []byte, onlyNew bool) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if _, exists := s.objects[name]; exists && onlyNew {
		return fs.ErrExist
	}
	h := &tar.Header{Name: name, Mode: 0o600, Size: int64(len(content)), ModTime: time.Now().Truncate(time.Second)}
	if err := s.out.WriteHeader(h); err != nil {
		return err
	}
	if err := s.note(h); err != nil {
		return err
	}
	_, err := s.out.Write(content)
	return err
}

// ListPaged lists without delimiters. A page's token is its first name.
func (s *store) ListPaged(_ context.Context, o *driver.ListOptions) (*driver.ListPage, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.sorted == nil {
		s.sorted = slices.Sorted(maps.Keys(s.objects))
	}
	page := &driver.ListPage{}
	first, _ := slices.BinarySearch(s.sorted, max(o.Prefix, string(o.PageToken)))
	for _, name := range s.sorted[first:] {
		if !strings.HasPrefix(name, o.Prefix) {
			break
		}
		if o.PageSize > 0 && len(page.Objects) == o.PageSize {
			page.NextPageToken = []byte(name)
			break
		}
		at := s.objects[name]
		page.Objects = append(page.Objects, &driver.ListObject{Key: name, Size: at.size, ModTime: at.modified})
	}
	return page, nil
}

func (s *store) NewRangeReader(
	_ context.Context, name string, offset, length int64, _ *driver.ReaderOptions,
) (driver.Reader, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	at, ok := s.objects[name]
	if !ok {
		return nil, fs.ErrNotExist
	}
	if rest := max(at.size-offset, 0); length < 0 || length > rest {
		length = rest
	}
	return reader{io.NewSectionReader(s.file, at.offset+offset, length), at}, nil
}

func (s *store) NewTypedWriter(ctx context.Context, name, _ string, o *driver.WriterOptions) (driver.Writer, error) {
	if s.out == nil {
		return nil, errors.ErrUnsupported
	}
	return &writer{commit: func(content []byte) error {
		if ctx.Err() != nil {
			return ctx.Err()
		}
		return s.put(name, content, o.IfNotExist)
	}}, nil
}

func (s *store) ErrorCode(err error) gcerrors.ErrorCode {
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return gcerrors.NotFound
	case errors.Is(err, fs.ErrExist):
		return gcerrors.FailedPrecondition
	case errors.Is(err, errors.ErrUnsupported):
		return gcerrors.Unimplemented
	}
	return gcerrors.Unknown
}

func (s *store) Close() error {
	if s.out != nil {
		return nil // Write closes the file
	}
	return s.file.Close()
}

func (*store) As(any) bool             { return false }
func (*store) ErrorAs(error, any) bool { return false }

func (*store) Delete(context.Context, string, *driver.DeleteOptions) error {
	return errors.ErrUnsupported
}

func (*store) Attributes(context.Context, string) (*driver.Attributes, error) {
	return nil, errors.ErrUnsupported
}

func (*store) Copy(context.Context, string, string, *driver.CopyOptions) error {
	return errors.ErrUnsupported
}

func (*store) SignedURL(context.Context, string, *driver.SignedURLOptions) (string, error) {
	return "", errors.ErrUnsupported
}

// reader implements driver.Reader.
type reader struct {
	io.Reader
	at object
}

func (reader) Close() error { return nil }
func (reader) As(any) bool  { return false }

func (r reader) Attributes() *driver.ReaderAttributes {
	return &driver.ReaderAttributes{Size: r.at.size, ModTime: r.at.modified}
}

// writer implements driver.Writer. It keeps the content until it is closed, because a tar header has the size.
type writer struct {
	bytes.Buffer
	commit func(content []byte) error
}

func (w *writer) Close() error { return w.commit(w.Bytes()) }
