package storage_test

import (
	"fmt"
	"io"
	"os"

	"github.com/holdfast-rollup/holdfast/cluster/storage"
)

// Seed makes a data directory with one snapshot, and OpenOffline reads it without a node.
func Example() {
	dir, err := os.MkdirTemp("", "example")
	if err != nil {
		panic(err)
	}
	defer func() { _ = os.RemoveAll(dir) }()
	writeState := func(w io.Writer) error { _, failed := io.WriteString(w, "state"); return failed }
	if err = storage.Seed(dir, storage.SeedConfig{Cluster: "holdfast", Index: 7, Term: 2}, writeState); err != nil {
		panic(err)
	}
	offline, err := storage.OpenOffline(dir)
	if err != nil {
		panic(err)
	}
	snapshots, err := offline.Snapshots()
	fmt.Println(offline.LogStore, snapshots[0].Index, err, offline.Close())
	// Output: wal 7 <nil> <nil>
}
