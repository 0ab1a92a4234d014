// Package ownership gives what root creates in another user's directory to that user. A replica runs as a user of its
// own, and on the worst day its operator types sudo: without this, the replica could not use the recovered files.
//
//	tree := ownership.Of(dataDir) // before the first write
//	...
//	err := tree.GiveNew()
//
// For any other user than root, and in root's own directories, the package does nothing.
//
// The other user controls the directory meanwhile. So no link is followed out of it, and a file with a second name, which
// may be anywhere, keeps its owner.
package ownership

import (
	"errors"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"syscall"
	"time"
)

// clockSlack is by how much a file system's timestamps may trail this machine's clock.
const clockSlack = 2 * time.Second

// Tree is a file or a directory that need not exist yet. The zero Tree changes nothing.
type Tree struct {
	base  string // the nearest directory that existed, whose owner gets the files
	top   string // the tree's first name below base, or "."
	heir  owner
	since time.Time
}

// owner says whose a file is, and how many names it has.
type owner struct {
	user, group int
	links       uint64
}

// Of notes who owns a directory, or else the nearest one above it.
func Of(name string) Tree {
	base, err := filepath.Abs(name)
	if err != nil || name == "" || os.Geteuid() != 0 {
		return Tree{}
	}
	for top := "."; ; base, top = filepath.Dir(base), filepath.Base(base) {
		info, err := os.Stat(base)
		if err != nil || !info.IsDir() {
			continue // it ends at the root directory
		}
		heir := ownerOf(info)
		// Only the named directory itself says that a group is the service's. One above it may be /usr/local.
		if shared := top == "." && heir.group != 0 && info.Mode()&0o020 != 0; heir.user == 0 && !shared {
			return Tree{}
		}
		return Tree{base: base, top: top, heir: heir, since: time.Now().Add(-clockSlack)}
	}
}

// Give hands over one file of the tree, and the directories above it.
func (t Tree) Give(file string) error {
	return t.within(func(root *os.Root) error {
		name, err := t.relative(file)
		for ; err == nil && name != "."; name = path.Dir(name) {
			err = t.give(root, name)
		}
		return err
	})
}

// GiveNew hands over what has been written since [Of], and everything in root's directories among that. Root's other
// files may be meant for root alone. It leaves out the excepted directories, unless root has made them.
func (t Tree) GiveNew(except ...string) error {
	return t.within(func(root *os.Root) error {
		var skipped []string
		for _, dir := range except {
			if name, err := t.relative(dir); err == nil {
				skipped = append(skipped, name)
			}
		}
		given := map[string]bool{}
		return fs.WalkDir(root.FS(), t.top, func(name string, _ fs.DirEntry, err error) error {
			var info fs.FileInfo
			if err == nil {
				info, err = root.Lstat(name)
			}
			switch {
			case err != nil:
				return ignorable(err)
			case name == ".", ownerOf(info).user != 0:
			case given[path.Dir(name)], info.ModTime().After(t.since):
				given[name], err = info.IsDir(), t.give(root, name)
			}
			if err == nil && info.IsDir() && !given[name] && slices.Contains(skipped, name) {
				return fs.SkipDir
			}
			return err
		})
	})
}

// Keep gives a new file the owner and the group of the one that it will replace, and returns the group's right to read.
func Keep(f *os.File, replaced string) (fs.FileMode, error) {
	if os.Geteuid() != 0 {
		return 0, nil
	}
	info, err := os.Lstat(replaced)
	if err != nil || !info.Mode().IsRegular() {
		return 0, ignorable(err)
	}
	was := ownerOf(info)
	if err = f.Chown(was.user, was.group); err != nil || was.group == 0 {
		return 0, ignorable(err)
	}
	return info.Mode() & 0o040, nil
}

func (t Tree) within(fn func(*os.Root) error) error {
	if t.base == "" {
		return nil
	}
	root, err := os.OpenRoot(t.base)
	if err != nil {
		return ignorable(err)
	}
	return errors.Join(fn(root), root.Close())
}

func (t Tree) relative(file string) (name string, err error) {
	if name, err = filepath.Abs(file); err == nil {
		name, err = filepath.Rel(t.base, name)
	}
	return filepath.ToSlash(name), err
}

// give changes an open file, so that the other user cannot swap it after the check. If the directory is root's, the
// service writes to it as a member of its group, and so the group gets the owner's rights.
func (t Tree) give(root *os.Root, name string) error {
	named, err := root.Lstat(name)
	if err != nil || !named.IsDir() && !named.Mode().IsRegular() {
		return ignorable(err)
	}
	f, err := root.OpenFile(name, os.O_RDONLY|syscall.O_NONBLOCK, 0) // a pipe in its place must not block
	if err != nil {
		return ignorable(err)
	}
	defer f.Close() //nolint:errcheck // not written to
	info, err := f.Stat()
	if err != nil {
		return err
	}
	if was := ownerOf(info); !os.SameFile(named, info) || was.user != 0 || was.links > 1 && !info.IsDir() {
		return nil
	}
	if err = f.Chown(t.heir.user, t.heir.group); err == nil && t.heir.user == 0 {
		err = f.Chmod(info.Mode() | info.Mode()&0o700>>3)
	}
	return ignorable(err)
}

// ignorable drops the error of a file that is gone, and of a root who may not change owners, as on a network mount.
func ignorable(err error) error {
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission) || errors.Is(err, errors.ErrUnsupported) ||
		errors.Is(err, syscall.EINVAL) { // a user that the container does not know
		return nil
	}
	return err
}
