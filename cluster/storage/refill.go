package storage

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/holdfast-rollup/holdfast/cluster/durable"
)

// Damaged stores are set aside, never deleted. A crash on the way leaves a record from which the next start goes on.

const (
	refillFile   = "REFILL"
	refillPrefix = "refill-"
	// maxRefills is how many times the stores are set aside before an operator has to look at the disk.
	maxRefills = 3
)

// RefillRecord is the content of the REFILL file. The file exists from before the stores are set aside, or from the
// invitation, until the replica is filled and has back the vote that it had.
type RefillRecord struct {
	Reason string `json:"reason"`
	Aside  string `json:"aside,omitempty"` // where the stores are kept, within the directory
	Moved  bool   `json:"moved"`           // all stores are there
	Voter  bool   `json:"voter"`           // a leader has said that this replica's name has a vote
	// Since is an index that was committed when the leader invited the replica. Configurations below it may be from
	// before the vote was taken.
	Since uint64 `json:"since,omitempty"`
	// Forgot says that the stores are whole, but older than the replica's promises (admission/verify.go). It ends once the log
	// holds the entries that were committed at Since.
	Forgot bool `json:"forgot,omitempty"`
	// Held is where the quarantined log ended, if the replica has kept its term and its vote (keepvote.go). The file
	// then has Forgot as well, so that an earlier release waits for an invitation.
	Held *LogPoint `json:"held,omitempty"`
	// Lost is the former Held of a replica that has lost a promise since. It ends at the invitation.
	Lost *LogPoint `json:"lost,omitempty"`
}

// WantsVote reports whether the leader is to give a vote back.
func (r *RefillRecord) WantsVote() bool { return r != nil && r.Voter }

// Refill reads the record of a refill, nil if there is none. It completes a move of the stores that a crash interrupted. If the
// file is damaged, the stores may be incomplete, and are set aside.
func (d *Directory) Refill() (*RefillRecord, error) {
	raw, err := ReadChecked(filepath.Join(d.Path, refillFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if causedByHost(err) {
		return nil, fmt.Errorf("cluster: read %s: %w", refillFile, err)
	}
	r := &RefillRecord{}
	if err == nil {
		err = json.Unmarshal(raw, r)
	}
	if err != nil {
		return d.SetAside(fmt.Errorf("%s cannot be read: %w", refillFile, err), nil)
	}
	if r.Forgot = r.Forgot && r.Held == nil; !r.Moved {
		return r, d.moveStores(r)
	}
	return r, nil
}

// WriteRefill replaces the record of a refill.
func (d *Directory) WriteRefill(r *RefillRecord) error {
	stored := *r
	stored.Forgot = r.Forgot || r.Held != nil
	if err := WriteChecked(filepath.Join(d.Path, refillFile), stored); err != nil {
		return fmt.Errorf("cluster: write %s: %w", refillFile, err)
	}
	return nil
}

// EndRefill removes the file.
func (d *Directory) EndRefill() error {
	if err := errors.Join(os.Remove(filepath.Join(d.Path, refillFile)), durable.SyncDirectory(d.Path)); err != nil {
		return fmt.Errorf("cluster: remove %s: %w", refillFile, err)
	}
	return nil
}

// SetAside moves the stores to the damaged ones and keeps them there. After a crash on the way, the next start completes
// the move. running is the record of a refill that the damage interrupts, or nil. The new record keeps its claim to a
// vote, and the end of the log that was lost before.
func (d *Directory) SetAside(reason error, running *RefillRecord) (*RefillRecord, error) {
	kept := filepath.Join(d.Path, damagedDir)
	entries, err := os.ReadDir(kept)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("cluster: quarantine the stores: %w", err)
	}
	entries = slices.DeleteFunc(entries, func(e os.DirEntry) bool { return !strings.HasPrefix(e.Name(), refillPrefix) })
	if len(entries) >= maxRefills {
		return nil, fmt.Errorf("%w; the stores were quarantined %d times before: look at the disk, remove %s, and start again",
			reason, len(entries), filepath.Join(kept, refillPrefix+"*"))
	}
	n := 1 // the first number that is free: an operator may have removed some
	for slices.ContainsFunc(entries, func(e os.DirEntry) bool { return e.Name() == fmt.Sprint(refillPrefix, n) }) {
		n++
	}
	r := &RefillRecord{Reason: reason.Error(), Aside: filepath.Join(damagedDir, fmt.Sprint(refillPrefix, n))}
	if running != nil {
		r.Voter, r.Lost = running.Voter, cmp.Or(running.Held, running.Lost)
	}
	if err = d.WriteRefill(r); err != nil {
		return nil, err
	}
	return r, d.moveStores(r)
}

func (d *Directory) moveStores(r *RefillRecord) error {
	to := filepath.Join(d.Path, r.Aside)
	err := os.MkdirAll(to, 0o750)
	for _, name := range storeFiles {
		if err == nil {
			if err = os.Rename(filepath.Join(d.Path, name), filepath.Join(to, name)); errors.Is(err, fs.ErrNotExist) {
				err = nil
			}
		}
	}
	if err = errors.Join(err, durable.SyncDirectory(to), durable.SyncDirectory(d.Path)); err != nil {
		return fmt.Errorf("cluster: quarantine the stores: %w", err)
	}
	if err = d.forgetStores(); err != nil {
		return err
	}
	r.Moved = true
	return d.WriteRefill(r)
}

// forgetStores notes that the directory is expected to hold no stores. It still belongs to its node and its lineage.
func (d *Directory) forgetStores() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.record.Initialized, d.record.Number, d.record.Began = false, 0, nil
	return d.write()
}
