package storage

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// The beat file shows that a backup was copied over the directory. cp and rsync --inplace write into the files that
// exist, so these keep their identity. But the beat file is renamed all the time, so the backup's has a name that no
// longer exists, and the copy has to create it. Its name includes its own identity, which a new file does not have.
//
// The file is empty and never synced. After a power loss it has an earlier name and the same identity, which is no sign
// of a copy. It has a directory of its own, so that a program that copies a running replica opens it right after it
// has read its name.

const (
	beatDir = "beat"
	// beatSeparator stands between a beat file's label and its identity.
	beatSeparator = "@"
)

func beatIdentity(path string) string { return strings.ReplaceAll(fileIdentity(path), " ", ".") }

// Beats returns the labels of the directory's beat files, and whether one of these files is a copy.
func (d *Directory) Beats() (labels []string, copied bool, err error) {
	entries, err := os.ReadDir(filepath.Join(d.Path, beatDir))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, false, fmt.Errorf("cluster: read the beat file: %w", err)
	}
	for _, e := range entries {
		if label, identity, ok := strings.Cut(e.Name(), beatSeparator); ok {
			labels = append(labels, label)
			copied = copied || identity != beatIdentity(filepath.Join(d.Path, beatDir, e.Name()))
		}
	}
	return labels, copied, nil
}

// BeatFile is the beat file of a running replica. One goroutine at a time may use it.
type BeatFile struct {
	dir            string
	path, identity string // empty until the file is created
}

// BeatFile returns the beat file of this run. It exists from its first label on.
func (d *Directory) BeatFile() *BeatFile { return &BeatFile{dir: filepath.Join(d.Path, beatDir)} }

// Label renames the file. The first call replaces the files of earlier runs.
func (b *BeatFile) Label(label string) error {
	if b.path == "" {
		path := filepath.Join(b.dir, "new")
		if err := errors.Join(os.RemoveAll(b.dir), os.Mkdir(b.dir, 0o750), os.WriteFile(path, nil, 0o600)); err != nil {
			return fmt.Errorf("cluster: create the beat file: %w", err)
		}
		b.path, b.identity = path, beatIdentity(path)
	}
	path := filepath.Join(b.dir, label+beatSeparator+b.identity)
	if err := os.Rename(b.path, path); err != nil {
		return fmt.Errorf("cluster: rename the beat file: %w", err)
	}
	b.path = path
	return nil
}
