package doctor

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"

	"github.com/holdfast-rollup/holdfast/cluster/storage"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/floor"
)

const dataDir = "node.data_dir"

// syncTries is the number of synced writes for the median.
const syncTries = 15

// disk checks the data directory and its file system.
func (x *examination) disk(context.Context) []Finding {
	dir := x.cfg.Node.DataDir
	if x.directory.err != nil {
		return []Finding{wrong(dataDir, x.nextForDirectory(), "%s cannot be used: %v", dir, x.directory.err)}
	}
	there, exists := nearestExisting(dir)
	out := []Finding{x.checkWritable(dir, there, exists)}
	on, err := storage.FileSystemOf(there)
	if err != nil {
		return append(out, wrong("file system", "check the mount of "+dir, "%v", err))
	}
	if on.Unfit != "" {
		out = append(out, wrong("file system", "move node.data_dir to a local disk", "%s %s", dir, on.Unfit))
	}
	return append(out, x.checkFreeSpace("disk.reserve_bytes", dir, on.Free))
}

func (x *examination) nextForDirectory() string {
	var (
		foreign    *storage.ForeignError
		quarantine *storage.QuarantinedError
		layout     *storage.LayoutError
	)
	switch {
	case errors.As(x.directory.err, &foreign):
		return "correct node.id, node.cluster or node.data_dir: the directory is another replica's"
	case errors.As(x.directory.err, &quarantine), errors.As(x.directory.err, &layout):
		return "do what the message says, then run this again"
	case errors.Is(x.directory.err, storage.ErrDamagedLog), errors.Is(x.directory.err, storage.ErrVersionFile):
		return "move the directory away and start with an empty one: the other replicas fill it"
	}
	return "set node.data_dir to a directory that this user may write"
}

// nearestExisting returns dir, or its nearest parent that exists.
func nearestExisting(dir string) (there string, exists bool) {
	for at := dir; ; at = filepath.Dir(at) {
		if _, err := os.Stat(at); !errors.Is(err, fs.ErrNotExist) || at == filepath.Dir(at) {
			return at, at == dir
		}
	}
}

// checkWritable checks whether this user can write to the directory. If a replica uses the directory, it does not try.
func (x *examination) checkWritable(dir, there string, exists bool) Finding {
	const next = "give this user the right to write there, or set node.data_dir to another directory"
	if x.directory.Running {
		return good(dataDir, "%s is in use%s", dir, x.directory.Holder)
	}
	if !exists {
		if err := unix.Access(there, unix.W_OK|unix.X_OK); err != nil {
			return wrong(dataDir, next, "%s does not exist, and cannot be created in %s: %v", dir, there, err)
		}
		return good(dataDir, "%s does not exist yet; the first start creates it", dir)
	}
	ms, err := floor.FdatasyncOf(dir, syncTries)
	if err != nil {
		return wrong(dataDir, next, "%s cannot be written: %v", dir, err)
	}
	took := time.Duration(ms * float64(time.Millisecond)).Round(10 * time.Microsecond)
	if took >= x.cfg.Disk.SlowLimit {
		return wrong(dataDir, "use a faster disk: a leader hands over when its writes take longer than disk.slow_limit",
			"a synced write to %s takes %s", dir, took)
	}
	return good(dataDir, "%s is writable; a synced write takes %s", dir, took)
}

// checkFreeSpace compares the free space with the space that a replica keeps free.
func (x *examination) checkFreeSpace(check, dir string, free uint64) Finding {
	if reserve := x.cfg.Disk.ReserveBytes; free < reserve {
		return wrong(check, "free some space: below disk.reserve_bytes a replica refuses transitions",
			"%d MiB are free for %s, and %d MiB must stay free", free>>20, dir, reserve>>20)
	}
	return good(check, "%d MiB are free for %s", free>>20, dir)
}
