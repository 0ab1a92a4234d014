package usercache

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/gofrs/flock"

	"github.com/holdfast-rollup/holdfast/cluster/durable"
)

// ErrNoteInUse is the error of OpenNote while another run has the note open.
var ErrNoteInUse = errors.New("another run of the same command has not ended yet")

// Note is a locked file in which a command records what it sends, for the next run in case this one is killed. A nil
// Note is empty, and records nothing.
type Note struct {
	path string
	lock *flock.Flock
}

// OpenNote locks the note with a name in the cache directory.
func OpenNote(dir, name string) (*Note, error) {
	if err := Make(dir); err != nil {
		return nil, err
	}
	n := &Note{path: filepath.Join(dir, name)}
	n.lock = flock.New(n.path + ".lock")
	switch locked, err := n.lock.TryLock(); {
	case err != nil:
		return nil, fmt.Errorf("lock the note: %w", err)
	case !locked:
		return nil, ErrNoteInUse
	}
	return n, nil
}

// Read returns the content, which is empty if the note is missing or unreadable.
func (n *Note) Read() []byte {
	if n == nil {
		return nil
	}
	content, _ := os.ReadFile(n.path)
	return content
}

// Write replaces the content durably. It ignores errors, because a full disk must not keep a guardian from acting. So
// a caller needs a second defence, as it does against a run on another machine.
func (n *Note) Write(content []byte) {
	if n != nil {
		_ = durable.WriteFile(n.path, content, 0o600)
	}
}

// Close unlocks the note, and deletes it unless keep is set.
func (n *Note) Close(keep bool) {
	if n == nil {
		return
	}
	if !keep {
		_, _ = os.Remove(n.path), os.Remove(n.lock.Path())
	}
	_ = n.lock.Close()
}
