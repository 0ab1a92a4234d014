package recovery

import (
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/gofrs/flock"

	"github.com/holdfast-rollup/holdfast/cluster/durable"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/sync/archive"
	"github.com/holdfast-rollup/holdfast/sync/replay"
)

// workDir is the directory in which a recovery keeps its progress, so that a second run can go on from there.
type workDir string

// Files of a work directory.
const (
	stateFile   = "state"
	lineageFile = "lineage"
	lockFile    = "lock"
)

func (w workDir) path(name string) string { return filepath.Join(string(w), name) }

func (w workDir) remove() error { return os.RemoveAll(string(w)) }

// open makes and locks the work directory, and removes incomplete files that an interrupted run left there. Without
// the lock, a second run would take the first for an interrupted one, and give its lineage another state.
func (w workDir) open() (unlock func(), err error) {
	if err = os.MkdirAll(string(w), 0o750); err != nil {
		return nil, fmt.Errorf("recovery: work directory: %w", err)
	}
	if unlock, err = w.lock(); err != nil {
		return nil, err
	}
	if _, err = durable.Sweep(string(w)); err != nil {
		unlock()
		return nil, fmt.Errorf("recovery: work directory: %w", err)
	}
	return unlock, nil
}

func (w workDir) lock() (unlock func(), _ error) {
	l := flock.New(w.path(lockFile))
	switch free, err := l.TryLock(); {
	case err != nil:
		return nil, fmt.Errorf("recovery: lock the work directory: %w", err)
	case !free:
		return nil, fmt.Errorf("%w in %s: wait for it, or interrupt it", ErrBusy, w)
	}
	return func() { _ = l.Unlock() }, nil // the lock ends with the process at the latest
}

// checkFree returns an error if a run holds the work directory. It creates nothing.
func (w workDir) checkFree() error {
	if _, err := os.Stat(w.path(lockFile)); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	unlock, err := w.lock()
	if err == nil {
		unlock()
	}
	return err
}

// save writes the replay's state into the work directory.
func (w workDir) save(state *fsm.Replayer, chain *replay.Chain) error {
	number, _ := state.Newest()
	path := w.path(stateFile)
	raw, err := json.Marshal(savedState{Batch: number, HeaderHash: chain.HashOf(number)})
	if err == nil {
		err = durable.Write(path+".new", 0o600, state.Save)
	}
	if err == nil {
		err = durable.WriteFile(path+".json", raw, 0o600)
	}
	if err == nil {
		err = durable.Rename(path+".new", path)
	}
	if err != nil {
		return fmt.Errorf("recovery: keep the state at batch %d: %w", number, err)
	}
	return nil
}

type savedState struct {
	Batch      uint64         `json:"batch"`
	HeaderHash archive.Digest `json:"header_hash"`
}

// saved finds the state that an interrupted run has saved, and the header hash of its batch. Plan.loadStart checks its
// content.
func (w workDir) saved() (_ start, hash [32]byte, ok bool) {
	path := w.path(stateFile)
	raw, err := os.ReadFile(path + ".json")
	var s savedState
	if err != nil || json.Unmarshal(raw, &s) != nil {
		return start{}, hash, false
	}
	return start{name: fmt.Sprintf("state %d", s.Batch), batch: s.Batch, path: path}, s.HeaderHash, true
}

// drawn says whether the last interrupted run drew a lineage.
func (w workDir) drawn(lineage [16]byte) bool {
	text, err := os.ReadFile(w.path(lineageFile))
	return err == nil && strings.HasPrefix(string(text), hexOf(lineage[:])) // older releases wrote more after it
}

// forgetLineage makes the next run draw a lineage of its own.
func (w workDir) forgetLineage() error {
	return errors.Join(os.Remove(w.path(lineageFile)), durable.SyncDirectory(string(w)))
}

// drawLineage draws the new lineage at random. If owner, which has the contract, is the lineage of an
// interrupted run, it returns that one: a lineage that loses the contract can never get it back.
func (w workDir) drawLineage(owner [16]byte) (l [16]byte, err error) {
	if w.drawn(owner) {
		return owner, nil
	}
	if _, err = rand.Read(l[:]); err == nil {
		err = durable.WriteFile(w.path(lineageFile), []byte(hexOf(l[:])), 0o600)
	}
	if err != nil {
		return l, fmt.Errorf("recovery: draw a lineage: %w", err)
	}
	return l, nil
}
