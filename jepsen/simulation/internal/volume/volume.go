// Package volume makes a real directory lose its unsynced writes in a power cut.
//
//	v, err := volume.Mount(dir, attic)
//	err = v.Synced(path)         // after each sync of a file or a directory below dir
//	left, err := v.Cut(coin)     // the power goes
//	err = left.Restore(nextDir)  // after the program has ended
//
// It follows a journalling file system such as ext4. A sync makes the content of one file durable. The sync of a
// directory or of a new file also commits the journal, and so makes all names durable. A power cut keeps either the
// durable names or the newest ones. Each sector of a file keeps either its durable content or its newest.
//
// The program works on real files, so it may map and lock them. A restored file has the identity that it had before,
// which is how a replica tells a restart from a copy.
package volume

import (
	"bytes"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"syscall"
)

const sector = 512

// file is one inode, with its content at some time.
type file struct {
	link    string // a hard link in the attic, which keeps the inode alive; empty for a copy
	content []byte
}

// Image is the content of a directory, by relative path. A subdirectory has a nil entry.
type Image map[string]*file

// Volume knows what is durable in a directory.
type Volume struct {
	dir, attic string

	mu      sync.Mutex // guards the fields below
	files   map[uint64]*file
	durable Image
}

// Mount begins to follow dir, whose content counts as durable. attic is a directory on the same file system that lives
// as long as the images.
func Mount(dir, attic string) (*Volume, error) {
	v := &Volume{dir: dir, attic: attic, files: map[uint64]*file{}}
	err := errors.Join(os.MkdirAll(dir, 0o750), os.MkdirAll(attic, 0o750))
	if err == nil {
		v.durable, err = v.names()
	}
	for _, f := range v.durable {
		if f != nil && err == nil {
			f.content, err = os.ReadFile(f.link)
		}
	}
	return v, err
}

func inode(info fs.FileInfo) uint64 { return info.Sys().(*syscall.Stat_t).Ino }

// names returns the newest names, with the durable content of their files. It begins again if a file moves meanwhile.
func (v *Volume) names() (Image, error) {
	for {
		names := Image{}
		err := fs.WalkDir(os.DirFS(v.dir), ".", func(name string, e fs.DirEntry, err error) error {
			if names[name] = nil; err == nil && !e.IsDir() {
				names[name], err = v.fileAt(filepath.Join(v.dir, name))
			}
			return err
		})
		if !errors.Is(err, fs.ErrNotExist) {
			return names, err
		}
		if _, err = os.Stat(v.dir); errors.Is(err, fs.ErrNotExist) {
			return Image{}, nil
		}
	}
}

func (v *Volume) fileAt(path string) (*file, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	id := inode(info)
	if v.files[id] == nil {
		link := filepath.Join(v.attic, strconv.FormatUint(id, 10))
		if err = os.Link(path, link); err != nil && !errors.Is(err, fs.ErrExist) {
			return nil, err
		}
		v.files[id] = &file{link: link}
	}
	return v.files[id], nil
}

// Synced notes the sync of the file or directory at path.
func (v *Volume) Synced(path string) error {
	v.mu.Lock()
	defer v.mu.Unlock()
	info, err := os.Stat(path)
	if err != nil {
		return err
	}
	if f := v.files[inode(info)]; f == nil || f.content == nil {
		v.durable, err = v.names()
	}
	if f := v.files[inode(info)]; f != nil && err == nil {
		err = f.reread(info.Size())
	}
	return err
}

// reread reuses the content's memory, because a log is synced all the time.
func (f *file) reread(size int64) error {
	in, err := os.Open(f.link)
	if err != nil {
		return err
	}
	f.content = slices.Grow(f.content[:0], int(size))[:size]
	_, err = in.ReadAt(f.content, 0)
	return errors.Join(err, in.Close())
}

// Cut returns what a power cut leaves now. survives is asked for each change that is not durable. If it always says
// yes, the result is what a killed process leaves, or what a snapshot of the volume holds.
func (v *Volume) Cut(survives func() bool) (_ Image, err error) {
	v.mu.Lock()
	defer v.mu.Unlock()
	left := maps.Clone(v.durable)
	if survives() {
		left, err = v.names()
	}
	for _, name := range slices.Sorted(maps.Keys(left)) {
		if f := left[name]; f != nil {
			newest, failed := os.ReadFile(f.link)
			left[name], err = &file{f.link, torn(f.content, newest, survives)}, errors.Join(err, failed)
		}
	}
	return left, err
}

// torn mixes the sectors of a file's durable and newest content.
func torn(durable, newest []byte, survives func() bool) []byte {
	size := len(durable)
	if size != len(newest) && survives() {
		size = len(newest)
	}
	left := make([]byte, size)
	copy(left, durable)
	for at := 0; at < min(size, len(newest)); at += sector {
		if end := min(at+sector, size, len(newest)); !bytes.Equal(left[at:end], newest[at:end]) && survives() {
			copy(left[at:end], newest[at:end])
		}
	}
	return left
}

// Copied returns the image as cp would make it: the same content in other files.
func (i Image) Copied() Image {
	copied := maps.Clone(i)
	for name, f := range i {
		if f != nil {
			copied[name] = &file{content: f.content}
		}
	}
	return copied
}

// Restore writes the image into a new directory. Unless the image is a copy, nothing may use its files any more.
func (i Image) Restore(dir string) (err error) {
	for _, name := range slices.Sorted(maps.Keys(i)) {
		path, f := filepath.Join(dir, name), i[name]
		if f == nil {
			err = errors.Join(err, os.MkdirAll(path, 0o750))
			continue
		}
		if f.link != "" {
			err = errors.Join(err, os.Link(f.link, path))
		}
		err = errors.Join(err, os.WriteFile(path, f.content, 0o600))
	}
	return err
}
