//go:build !linux

package zkvm

import "runtime/debug"

func reserve(size uint64) ([]byte, error) { return make([]byte, size), nil }

func commit([]byte) error { return nil }

func release([]byte) error { return nil }

// limitMemory limits the Go heap, which holds the guest's memory on this system.
func limitMemory(limit, _ int) error {
	debug.SetMemoryLimit(int64(limit))
	return nil
}
