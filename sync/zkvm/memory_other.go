//go:build !linux

package zkvm

import (
	"io/fs"
	"runtime/debug"
)

func reserve(size uint64) ([]byte, error) { return make([]byte, size), nil }

func commit([]byte) error { return nil }

func release([]byte) error { return nil }

// limitMemory limits the Go heap, which holds the guest's memory on this system.
func limitMemory(limit, _ int) error {
	debug.SetMemoryLimit(int64(limit))
	return nil
}

// freeMemory finds no limit: this system has no cgroups.
func freeMemory(fs.FS) (free int, limited bool) { return 0, false }

func limitGrowth(_, _, _ int) error { return nil }
