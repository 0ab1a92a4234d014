package da_test

import (
	"bytes"
	"context"
	"errors"
	"net/url"
	"strings"
	"syscall"

	"gocloud.dev/blob/driver"
	"gocloud.dev/gcerrors"
)

// unreachableStore is a store that cannot be reached. It fails with the errors of Azure's driver.
type unreachableStore struct {
	driver.Bucket
	err error
}

func (d *unreachableStore) fail() error {
	return &url.Error{Op: "Get", URL: "https://store/x?sig=sesame", Err: d.err}
}

func (d *unreachableStore) NewTypedWriter(context.Context, string, string, *driver.WriterOptions) (driver.Writer, error) {
	return nil, d.fail()
}

func (d *unreachableStore) NewRangeReader(context.Context, string, int64, int64, *driver.ReaderOptions) (driver.Reader, error) {
	return nil, d.fail()
}

func (d *unreachableStore) ListPaged(context.Context, *driver.ListOptions) (*driver.ListPage, error) {
	return nil, d.fail()
}

func (d *unreachableStore) Delete(context.Context, string, *driver.DeleteOptions) error {
	return d.fail()
}
func (d *unreachableStore) Close() error { return nil }

func (d *unreachableStore) ErrorCode(err error) gcerrors.ErrorCode {
	if strings.Contains(err.Error(), "no such host") {
		return gcerrors.NotFound
	}
	return gcerrors.Unknown
}

// unsortedStore lists its names in their given order, one on a page, as Storj's gateway may.
type unsortedStore struct {
	driver.Bucket

	names []string
}

func (d *unsortedStore) ListPaged(_ context.Context, o *driver.ListOptions) (*driver.ListPage, error) {
	i := len(o.PageToken)
	page := &driver.ListPage{Objects: []*driver.ListObject{{Key: d.names[i]}}}
	if i+1 < len(d.names) {
		page.NextPageToken = make([]byte, i+1)
	}
	return page, nil
}

func (d *unsortedStore) Close() error { return nil }

// badSector is a store with one unreadable object among others. It implements only the methods that an archive calls.
type badSector struct {
	driver.Bucket

	bad    string
	stored map[string][]byte
}

var errNoObject, errTaken = errors.New("no such object"), errors.New("object exists")

func (d *badSector) NewTypedWriter(_ context.Context, name, _ string, _ *driver.WriterOptions) (driver.Writer, error) {
	return &badSectorWriter{disk: d, name: name}, nil
}

func (d *badSector) NewRangeReader(_ context.Context, name string, _, _ int64, _ *driver.ReaderOptions) (driver.Reader, error) {
	if name == d.bad {
		return nil, syscall.EIO
	}
	b, ok := d.stored[name]
	if !ok {
		return nil, errNoObject
	}
	return badSectorReader{bytes.NewReader(b)}, nil
}

func (d *badSector) ErrorCode(err error) gcerrors.ErrorCode {
	switch {
	case errors.Is(err, errNoObject):
		return gcerrors.NotFound
	case errors.Is(err, errTaken):
		return gcerrors.FailedPrecondition
	default:
		return gcerrors.Unknown
	}
}
func (d *badSector) ErrorAs(error, any) bool { return false }
func (d *badSector) Close() error            { return nil }

type badSectorReader struct{ *bytes.Reader }

func (r badSectorReader) Attributes() *driver.ReaderAttributes {
	return &driver.ReaderAttributes{Size: r.Size()}
}
func (r badSectorReader) As(any) bool  { return false }
func (r badSectorReader) Close() error { return nil }

type badSectorWriter struct {
	bytes.Buffer

	disk *badSector
	name string
}

func (w *badSectorWriter) Close() error {
	if _, ok := w.disk.stored[w.name]; ok || w.name == w.disk.bad {
		return errTaken
	}
	w.disk.stored[w.name] = bytes.Clone(w.Bytes())
	return nil
}

// fullDisk is a store without space: the named step of a write fails. It implements only the methods that a write calls.
type fullDisk struct {
	driver.Bucket

	step string
}

func (d *fullDisk) NewTypedWriter(context.Context, string, string, *driver.WriterOptions) (driver.Writer, error) {
	if d.step == "open" {
		return nil, syscall.ENOSPC
	}
	return fullDiskWriter{step: d.step}, nil
}

func (d *fullDisk) ErrorCode(error) gcerrors.ErrorCode { return gcerrors.Unknown }
func (d *fullDisk) ErrorAs(error, any) bool            { return false }
func (d *fullDisk) Close() error                       { return nil }

type fullDiskWriter struct{ step string }

func (w fullDiskWriter) Write(p []byte) (int, error) {
	if w.step == "write" {
		return len(p) / 2, syscall.ENOSPC
	}
	return len(p), nil
}

func (w fullDiskWriter) Close() error {
	if w.step == "close" {
		return syscall.ENOSPC
	}
	return nil
}

// hungStore never answers before its caller gives up. It implements only the methods that an archive calls.
type hungStore struct {
	driver.Bucket

	writes bool // only reads hang
}

func (d hungStore) NewTypedWriter(ctx context.Context, _, _ string, _ *driver.WriterOptions) (driver.Writer, error) {
	if d.writes {
		return fullDiskWriter{}, nil
	}
	<-ctx.Done()
	return nil, ctx.Err()
}

func (hungStore) NewRangeReader(ctx context.Context, _ string, _, _ int64, _ *driver.ReaderOptions) (driver.Reader, error) {
	<-ctx.Done()
	return nil, ctx.Err()
}

func (hungStore) ErrorCode(error) gcerrors.ErrorCode { return gcerrors.Unknown }
func (hungStore) ErrorAs(error, any) bool            { return false }
func (hungStore) Close() error                       { return nil }
