package storage

import (
	"fmt"

	"golang.org/x/sys/unix"
)

// FileSystemOf describes the file system that holds a directory.
func FileSystemOf(dir string) (FileSystem, error) {
	var s unix.Statfs_t
	if err := unix.Statfs(dir, &s); err != nil {
		return FileSystem{}, fmt.Errorf("cluster: ask for free space: %w", err)
	}
	size := uint64(max(s.Bsize, 0))
	out := FileSystem{Free: s.Bavail * size, Total: s.Blocks * size, FreeInodes: s.Ffree, Inodes: s.Files}
	switch uint32(s.Type) { // some are negative where the field has 32 bits
	case unix.TMPFS_MAGIC, unix.RAMFS_MAGIC:
		out.Unfit = "is in memory: a restart of the host loses it"
	case unix.NFS_SUPER_MAGIC, unix.SMB_SUPER_MAGIC, unix.SMB2_SUPER_MAGIC, unix.CIFS_SUPER_MAGIC, unix.V9FS_MAGIC, unix.AFS_SUPER_MAGIC, unix.CEPH_SUPER_MAGIC:
		out.Unfit = "is on a network file system: its locks and syncs cannot be relied on"
	}
	return out, nil
}

// fileIdentity returns a text that differs for a copy of the file; empty if it cannot be read. It has the time of birth, where
// the file system keeps one, because a new file often gets the inode of one that was just deleted.
func fileIdentity(path string) string {
	var s unix.Statx_t
	if unix.Statx(unix.AT_FDCWD, path, 0, unix.STATX_INO|unix.STATX_BTIME, &s) != nil {
		return ""
	}
	if s.Mask&unix.STATX_BTIME == 0 {
		s.Btime = unix.StatxTimestamp{}
	}
	return fmt.Sprint(s.Ino, s.Btime.Sec, s.Btime.Nsec)
}
