package simulation

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"

	raftwal "github.com/hashicorp/raft-wal"

	"github.com/holdfast-rollup/holdfast/jepsen/simtime"
	"github.com/holdfast-rollup/holdfast/jepsen/simulation/internal/volume"
)

// A disk outlives the process that writes to it, as an image. Each process gets the image in a new directory, so that
// what its predecessor wrote after the power cut is gone.

// disks are the data directories of a run.
type disks struct {
	made    atomic.Int64
	mounted sync.Map // a *volume.Volume by directory
}

// followSyncs tells the volumes of each sync. On the real clock syncs cannot be seen, and no write is lost.
func (s *simulation) followSyncs() error {
	root, err := filepath.Abs(s.root)
	if err == nil {
		root, err = filepath.EvalSymlinks(root)
	}
	if err != nil || !simtime.Active() {
		return err
	}
	raftwal.DefaultSegmentSize = 32 << 10 // so that the log rotates, and a sync has little to read
	simtime.OnSync(func(fd int) {
		open := fmt.Sprint("/proc/self/fd/", fd)
		path, err := os.Readlink(open)
		dir, _, _ := strings.Cut(strings.TrimPrefix(path, root+"/"), "/")
		if v, ok := s.disks.mounted.Load(dir); ok {
			err = v.(*volume.Volume).Synced(open)
		}
		s.must(err)
	})
	return nil
}

// path returns the path of a file of the run.
func (s *simulation) path(name string) string { return filepath.Join(s.root, name) }

// place writes an image into a new directory. Without an image, the directory does not exist yet.
func (s *simulation) place(disk volume.Image) (dir string) {
	dir = s.path(fmt.Sprint("disk", s.disks.made.Add(1)))
	s.must(disk.Restore(dir))
	return dir
}

func (s *simulation) mountVolume(dir string) *volume.Volume {
	v, err := volume.Mount(dir, s.path("attic"))
	s.must(err)
	s.disks.mounted.Store(filepath.Base(dir), v)
	return v
}

// imageOf returns the content of a directory that no process uses.
func (s *simulation) imageOf(dir string) volume.Image { return s.cut(s.mountVolume(dir), 100) }

// cut returns a volume's image, in which each unsynced change has a chance of percent to survive.
func (s *simulation) cut(v *volume.Volume, percent int) volume.Image {
	// The draws have their own source, because their number depends on the identities of files, which a replica stores.
	d := newRandom(uint64(s.random.below(1 << 30)))
	disk, err := v.Cut(func() bool { return d.r.IntN(100) < percent || !simtime.Active() })
	s.must(err)
	return disk
}
