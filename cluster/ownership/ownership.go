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
	base     string      // the nearest directory that existed, whose owner gets the files
	baseInfo fs.FileInfo // identifies it, because its name may lead elsewhere later
	top      string      // the tree's first name below base, or "."
	since    time.Time
	skipped  []string
	roots    []fs.FileInfo // root's directories that existed
}

// owner says whose a file is, and how many names it has.
type owner struct {
	user, group int
	links       uint64
}

// Of notes who owns a directory, or else the nearest one above it, and which directories in it are root's. It leaves
// the excepted directories out, unless root makes them.
func Of(name string, except ...string) Tree {
	t := treeOf(name)
	for _, dir := range except {
		if name, err := t.relative(dir); err == nil {
			t.skipped = append(t.skipped, name)
		}
	}
	err := t.eachOfRoot(func(_ *os.Root, _ string, info fs.FileInfo) (bool, error) {
		if info.IsDir() {
			t.roots = append(t.roots, info)
		}
		return false, nil
	})
	if err != nil {
		return Tree{}
	}
	return t
}

// OfSecrets is [Of] for private keys. They never go to a group, whose members may be more than the service.
func OfSecrets(name string) Tree {
	if t := Of(name); t.base != "" && ownerOf(t.baseInfo).user != 0 {
		return t
	}
	return Tree{}
}

func treeOf(name string) Tree {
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
		return Tree{base: base, baseInfo: info, top: top, since: time.Now().Add(-clockSlack)}
	}
}

// Give hands one new file to the owner of a directory above it, with the directories between the two.
func Give(dir, file string) error {
	t := treeOf(dir)
	return t.within(func(root *os.Root) error {
		name, err := t.relative(file)
		for ; err == nil && name != "."; name = path.Dir(name) {
			err = t.give(root, name)
		}
		return err
	})
}

// GiveNew hands over what root has written since [Of]. Root's older files, and its older directories with all that is
// in them, may be meant for root alone.
func (t Tree) GiveNew() error {
	return t.eachOfRoot(func(root *os.Root, name string, info fs.FileInfo) (bool, error) {
		existed := slices.ContainsFunc(t.roots, func(old fs.FileInfo) bool { return os.SameFile(old, info) })
		if existed || info.ModTime().Before(t.since) {
			return false, nil
		}
		return true, t.give(root, name)
	})
}

// eachOfRoot calls fn for root's files and directories in the tree. It enters such a directory if fn says so.
func (t Tree) eachOfRoot(fn func(root *os.Root, name string, info fs.FileInfo) (enter bool, _ error)) error {
	return t.within(func(root *os.Root) error {
		return fs.WalkDir(root.FS(), t.top, func(name string, entry fs.DirEntry, err error) error {
			var info fs.FileInfo
			if err == nil {
				info, err = root.Lstat(name)
			}
			if err != nil {
				return ignorable(err)
			}
			enter := !slices.Contains(t.skipped, name)
			if name != "." && t.isRoots(info) {
				enter, err = fn(root, name, info)
			}
			if err == nil && entry.IsDir() && !enter {
				return fs.SkipDir
			}
			return err
		})
	})
}

// isRoots reports whether a file belongs to root, and not yet to the tree's group if the tree is root's too.
func (t Tree) isRoots(info fs.FileInfo) bool {
	file, heir := ownerOf(info), ownerOf(t.baseInfo)
	return file.user == 0 && (heir.user != 0 || file.group != heir.group || info.Mode()&0o020 == 0)
}

// Keep gives a new file the owner and the group of the one that it will replace, and returns the group's right to read.
// It ignores a file that belongs neither to root nor to the directory's owner: in /tmp, anybody could have put it there.
func Keep(f *os.File, replaced string) (fs.FileMode, error) {
	if os.Geteuid() != 0 {
		return 0, nil
	}
	info, err := os.Lstat(replaced)
	if err != nil || !info.Mode().IsRegular() {
		return 0, ignorable(err)
	}
	dir, err := os.Stat(filepath.Dir(replaced))
	was := ownerOf(info)
	if err != nil || was.user != 0 && was.user != ownerOf(dir).user {
		return 0, err
	}
	if err = f.Chown(was.user, was.group); err != nil || was.group == 0 {
		return 0, ignorable(err)
	}
	return info.Mode() & 0o040, nil
}

// within opens the base, if its name still leads to the same directory.
func (t Tree) within(fn func(*os.Root) error) error {
	if t.base == "" {
		return nil
	}
	root, err := os.OpenRoot(t.base)
	if err != nil {
		return ignorable(err)
	}
	info, err := root.Stat(".")
	if err == nil && os.SameFile(info, t.baseInfo) {
		err = fn(root)
	}
	return errors.Join(err, root.Close())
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
	if !os.SameFile(named, info) || !t.isRoots(info) || ownerOf(info).links > 1 && !info.IsDir() {
		return nil
	}
	heir := ownerOf(t.baseInfo)
	if err = f.Chown(heir.user, heir.group); err == nil && heir.user == 0 {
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
