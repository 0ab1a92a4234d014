package archive_test

import "bytes"

var firstLineage = [16]byte{7, 7, 7}

// buffer is a raft.SnapshotSink.
type buffer struct{ bytes.Buffer }

func (*buffer) ID() string    { return "" }
func (*buffer) Cancel() error { return nil }
func (*buffer) Close() error  { return nil }

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}
