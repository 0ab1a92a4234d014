//go:build linux

package main

// A disk is an ext4 file system in a sparse file in memory. cut drops the data that a program has not synced, as a power
// failure does.

import (
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

const diskBytes = 1 << 30

type disk struct{ image, dir string }

// execute runs a program. If it fails, the error has its output.
func execute(name string, args ...string) error {
	out, err := exec.Command(name, args...).CombinedOutput()
	if err != nil {
		return fmt.Errorf("%s: %w: %s", name, err, strings.TrimSpace(string(out)))
	}
	return nil
}

func newDisk(name string) (*disk, error) {
	// Loop devices belong to the whole machine, and mount may take one whose file has the same path for its own.
	d := &disk{image: filepath.Join(home, name+"-"+rand.Text()+".ext4"), dir: filepath.Join(home, name)}
	if err := os.MkdirAll(d.dir, 0o700); err != nil {
		return nil, err
	}
	if err := os.WriteFile(d.image, nil, 0o600); err != nil {
		return nil, err
	}
	if err := os.Truncate(d.image, diskBytes); err != nil {
		return nil, err
	}
	if err := execute("mkfs.ext4", "-q", "-m", "0", "-E", "lazy_itable_init=0,lazy_journal_init=0", d.image); err != nil {
		return nil, err
	}
	return d, d.mount()
}

func (d *disk) mount() error {
	return execute("mount", "-o", "loop,discard,errors=remount-ro", d.image, d.dir)
}

// remount mounts the disk again: it has the data in its journal, and takes writes.
func (d *disk) remount() error {
	if err := d.unmount(); err != nil {
		return err
	}
	return d.mount()
}

func (d *disk) unmount() error {
	for deadline := time.Now().Add(stretched(recoveryLimit)); ; time.Sleep(20 * time.Millisecond) {
		err := unix.Unmount(d.dir, 0)
		if err == nil {
			return nil
		}
		if !errors.Is(err, syscall.EBUSY) || time.Now().After(deadline) { // programs of a replica that was killed are still ending
			return fmt.Errorf("unmount %s: %w", d.dir, err)
		}
	}
}

// The requests are those of linux/fs.h and fs/ext4/ext4.h.
const (
	requestFreeze   = 0xc0045877
	requestThaw     = 0xc0045878
	requestShutdown = 0x8004587d
	withoutJournal  = 2
)

func control(dir string, request uint, value int) error {
	f, err := os.Open(dir)
	if err != nil {
		return err
	}
	defer f.Close() //nolint:errcheck // a directory
	return unix.IoctlSetPointerInt(int(f.Fd()), request, value)
}

// freeze lets every write wait until thaw.
func (d *disk) freeze() error { return control(d.dir, requestFreeze, 0) }

func thaw(dir string) error { return control(dir, requestThaw, 0) }

// cut ends the file system at once. Data that was not synced never reaches the disk; remount brings back the rest.
func (d *disk) cut() error { return control(d.dir, requestShutdown, withoutJournal) }

// fail has the kernel find an error in the file system, after which it is read-only until remount.
func (d *disk) fail() error {
	device, err := exec.Command("findmnt", "-n", "-o", "SOURCE", d.dir).Output()
	if err != nil {
		return fmt.Errorf("find the device of %s: %w", d.dir, err)
	}
	name := filepath.Base(strings.TrimSpace(string(device)))
	return os.WriteFile(filepath.Join("/sys/fs/ext4", name, "trigger_fs_error"), []byte("jepsen"), 0)
}

// fill writes a file that takes every free block.
func (d *disk) fill() error {
	f, err := os.Create(d.ballast())
	if err != nil {
		return err
	}
	defer f.Close() //nolint:errcheck // it holds nothing
	end := int64(0)
	for size := int64(diskBytes); size >= 4096; {
		if unix.Fallocate(int(f.Fd()), 0, end, size) == nil {
			end += size
		} else {
			size /= 2
		}
	}
	return nil
}

// clear gives the space back for good: without the sync, the next power loss would fill the disk again.
func (d *disk) clear() error { return errors.Join(os.Remove(d.ballast()), execute("sync", d.dir)) }

func (d *disk) ballast() string { return filepath.Join(d.dir, "ballast") }
