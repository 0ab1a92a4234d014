package tables

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"os"
)

// ErrEdited says that a file no longer has what an earlier run has written.
var ErrEdited = errors.New("tables: it was changed since the last export, so export into a new directory")

// End is where a part has ended in a file that grows.
type End struct {
	Bytes int64  `json:"bytes"`
	Tail  uint32 `json:"tail_crc"` // of the last tailBytes, which a spreadsheet moves when it saves the file
}

// Ends are those of an export's files, by name.
type Ends map[string]End

const tailBytes = 4096

// growingFile is a text file that each part appends to.
type growingFile struct {
	file *os.File
	out  *bufio.Writer
	end  End // at which it was opened; after close, the new one
	err  error
}

// openGrowing opens a file for writing at an end, and cuts off what follows that.
func openGrowing(path string, end End) (*growingFile, error) {
	file, err := os.OpenFile(path, os.O_CREATE|os.O_RDWR, fileMode)
	if err != nil {
		return nil, fmt.Errorf("tables: %w", err)
	}
	found, err := endAt(file, end.Bytes)
	if errors.Is(err, io.EOF) || err == nil && found != end {
		err = ErrEdited
	}
	if err == nil {
		err = file.Truncate(end.Bytes)
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("%s: %w", path, err), file.Close())
	}
	return &growingFile{file: file, out: bufio.NewWriterSize(io.NewOffsetWriter(file, end.Bytes), 1<<18), end: end}, nil
}

func endAt(file *os.File, size int64) (End, error) {
	tail := make([]byte, min(size, tailBytes))
	_, err := file.ReadAt(tail, size-int64(len(tail)))
	return End{Bytes: size, Tail: crc32.ChecksumIEEE(tail)}, err
}

func (f *growingFile) write(b []byte) {
	_, f.err = f.out.Write(b) // a bufio.Writer keeps its first error
}

func (f *growingFile) failed() error { return f.err }

func (f *growingFile) close() error {
	err := cmp.Or(f.out.Flush(), f.file.Sync())
	info, unknown := f.file.Stat()
	if err = cmp.Or(err, unknown); err == nil {
		f.end, err = endAt(f.file, info.Size())
	}
	if err = errors.Join(err, f.file.Close()); err != nil {
		return fmt.Errorf("tables: write %s: %w", f.file.Name(), err)
	}
	return nil
}
