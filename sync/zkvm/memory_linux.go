package zkvm

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"runtime/debug"

	"golang.org/x/sys/unix"
)

// reserve returns address space that takes no memory before commit.
func reserve(size uint64) ([]byte, error) {
	return unix.Mmap(-1, 0, int(size), unix.PROT_NONE, unix.MAP_PRIVATE|unix.MAP_ANON|unix.MAP_NORESERVE)
}

// commit makes address space usable. Its pages are zero, and take memory once they are written.
func commit(b []byte) error { return unix.Mprotect(b, unix.PROT_READ|unix.PROT_WRITE) }

// release gives address space and its memory back.
func release(b []byte) error { return unix.Munmap(b) }

// limitMemory limits the memory of an executor's process. The kernel refuses it more than limit bytes, and ends it before
// all other processes when the machine or the container runs out of memory.
func limitMemory(limit, heap int) error {
	err := os.WriteFile("/proc/self/oom_score_adj", []byte("1000"), 0)
	if err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, fs.ErrPermission) && !errors.Is(err, unix.EROFS) { // in a sandbox
		return fmt.Errorf("zkvm: let the kernel end this process first: %w", err)
	}
	var now unix.Rlimit
	if err := unix.Getrlimit(unix.RLIMIT_DATA, &now); err != nil {
		return fmt.Errorf("zkvm: read the memory limit: %w", err)
	}
	now.Cur = min(now.Max, uint64(limit))
	if err := unix.Setrlimit(unix.RLIMIT_DATA, &now); err != nil {
		return fmt.Errorf("zkvm: limit the memory to %d bytes: %w", limit, err)
	}
	debug.SetMemoryLimit(int64(heap))
	return nil
}
