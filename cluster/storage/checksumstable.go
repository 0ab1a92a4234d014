package storage

import (
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/hashicorp/raft"
	"go.etcd.io/bbolt"
)

// Each value of the stable store has a checksum over its key and itself. The checksum is part of the value, so a vote
// takes no additional write.

const stableBucket = "conf" // raft-boltdb's

// stableKeys has the keys that need special treatment. Any other value is bytes that the replica cannot do without.
var stableKeys = map[string]struct {
	number bool
	// expendable values only help to detect other faults, and the replica begins them anew. It then has lost no vote or
	// entry, though the others may remember runs that it does not, and resync it.
	expendable bool
	// A bare value has no checksum, because earlier releases compare it whole.
	bare bool
}{
	string(keyTerm):     {number: true},
	string(keyVoteTerm): {number: true},
	string(logMarkKey):  {number: true, expendable: true},
	"HoldfastMemory":    {expendable: true},
	"HoldfastFile":      {bare: true}, // if it is damaged, the directory counts as a copy, which is safe
}

// withChecksum returns a value as it is stored.
func withChecksum(key, value []byte) []byte {
	if stableKeys[string(key)].bare {
		return value
	}
	return valueTrailer.add(slices.Concat(key, value))[len(key):]
}

// checkValue returns a key and its value as they were written.
func checkValue(storedKey, stored []byte) (key, value []byte, found condition) {
	both, found := valueTrailer.check(slices.Concat(storedKey, stored))
	if len(both) < len(storedKey) {
		return storedKey, nil, ruined
	}
	key, value = both[:len(storedKey)], both[len(storedKey):]
	switch kind := stableKeys[string(key)]; {
	case kind.number && len(value) != 8:
		return key, nil, ruined
	case kind.bare && found == unchecked:
		found = intact
	}
	return key, value, found
}

// checksumStable writes and checks the checksums of the stable store.
type checksumStable struct {
	store raft.StableStore
	fatal func(error) // gets damage, because Raft would only withhold its vote from then on; may be nil
}

// Set implements raft.StableStore.
func (s checksumStable) Set(key, value []byte) error {
	return s.store.Set(key, withChecksum(key, value))
}

// SetUint64 implements raft.StableStore.
func (s checksumStable) SetUint64(key []byte, value uint64) error {
	return s.Set(key, binary.BigEndian.AppendUint64(nil, value))
}

// Get implements raft.StableStore.
func (s checksumStable) Get(key []byte) ([]byte, error) {
	stored, err := s.store.Get(key)
	if err != nil {
		return nil, err
	}
	_, value, found := checkValue(key, stored)
	if found != ruined {
		return value, nil
	}
	err = damagedValue(key)
	if s.fatal != nil {
		s.fatal(err)
	}
	return nil, err
}

// GetUint64 implements raft.StableStore.
func (s checksumStable) GetUint64(key []byte) (uint64, error) {
	value, err := s.Get(key)
	if err != nil {
		return 0, err
	}
	var number uint64
	_, err = binary.Decode(value, binary.BigEndian, &number)
	return number, err
}

func damagedValue(key []byte) error {
	return fmt.Errorf("%w: %q in %s: %w", ErrDamagedLog, key, stableFile, ErrChecksum)
}

// stable checks the file of the stable store. It must exist once the directory is initialized.
func (in *inspection) stable(initialized bool) error {
	path := filepath.Join(in.dir, stableFile)
	if err := in.metaPages(stableFile); err != nil {
		return err
	}
	if err := checkStable(path, initialized); err != nil {
		return err
	}
	if info, _ := os.Stat(path); info == nil || info.Size() == 0 { // it is new
		return nil
	}
	return in.values(path, initialized)
}

// values checks every value of the stable store. It rewrites those that it corrected or that have no checksum yet, and
// removes damaged ones that are expendable.
func (in *inspection) values(path string, initialized bool) error {
	changes, known := map[string][]byte{}, len(in.found) // by key; nil removes it
	hasTerm := false
	var lost error
	err := useBolt(path, true, func(tx *bbolt.Tx) error {
		bucket := tx.Bucket([]byte(stableBucket))
		if bucket == nil {
			return nil
		}
		return bucket.ForEach(func(storedKey, stored []byte) error {
			key, value, found := checkValue(storedKey, stored)
			hasTerm = hasTerm || slices.Equal(key, keyTerm)
			switch {
			case found == intact:
			case found != ruined:
				if found == corrected {
					in.note(stableFile, fmt.Sprintf("%s in %q", oneBit, key), slices.Concat(storedKey, stored))
				}
				changes[string(storedKey)] = nil
				changes[string(key)] = withChecksum(key, value)
			case stableKeys[string(key)].expendable:
				in.note(stableFile, fmt.Sprintf("%q: %v", key, ErrChecksum), slices.Concat(storedKey, stored))
				changes[string(key)] = nil
			default:
				lost = damagedValue(key)
			}
			return nil
		})
	})
	if lost == nil && initialized && !hasTerm {
		lost = fmt.Errorf("%w: %s has no term", ErrDamagedLog, path)
	}
	if lost != nil && in.readOnly { // a recovery reads the log of such a directory
		in.found, lost = append(in.found, lost.Error()), nil
	}
	if err != nil || lost != nil || in.readOnly || len(changes) == 0 {
		return errors.Join(err, lost)
	}
	if err = rewriteStable(path, changes); len(in.found) == known && NoRoom(err) {
		return nil // only checksums were to be added
	}
	return err
}

func rewriteStable(path string, changes map[string][]byte) error {
	return useBolt(path, false, func(tx *bbolt.Tx) (err error) {
		bucket := tx.Bucket([]byte(stableBucket))
		for key, stored := range changes {
			if stored == nil {
				err = errors.Join(err, bucket.Delete([]byte(key)))
			} else {
				err = errors.Join(err, bucket.Put([]byte(key), stored))
			}
		}
		return err
	})
}

// useBolt runs one transaction on a file that nothing else has open.
func useBolt(path string, readOnly bool, use func(*bbolt.Tx) error) error {
	db, err := bbolt.Open(path, 0o600, &bbolt.Options{Timeout: time.Second, ReadOnly: readOnly, NoFreelistSync: true})
	if err != nil {
		return fmt.Errorf("%w: %s: %w", ErrDamagedLog, path, err)
	}
	if readOnly {
		err = db.View(use)
	} else {
		err = db.Update(use)
	}
	return errors.Join(err, db.Close())
}
