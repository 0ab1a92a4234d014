package devnet

import (
	"errors"
	"os"

	"golang.org/x/sys/unix"
)

const unlimited = unix.RLIM_INFINITY

// limitFiles limits the size to which a process can write files: prlimit(2), soft limit of RLIMIT_FSIZE.
func limitFiles(pid int, bytes uint64) error {
	err := unix.Prlimit(pid, unix.RLIMIT_FSIZE, &unix.Rlimit{Cur: bytes, Max: unlimited}, nil)
	if errors.Is(err, unix.ESRCH) {
		return os.ErrProcessDone
	}
	return err
}
