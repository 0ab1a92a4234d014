package storage

import (
	"bytes"
	"errors"
	"fmt"
	"path/filepath"

	"github.com/hashicorp/raft"
	"go.etcd.io/bbolt"

	"github.com/holdfast-rollup/holdfast/cluster/durable"
)

// Damage within the log or the snapshots leaves term and vote intact, and often the log's end too. A replica that knows
// all three has forgotten no promise, and keeps its vote while it is resynced (admission/damaged.go).

// IntactEnd returns the last entry of stores that failed their check, or nil if the damage hides it.
func (s *Stores) IntactEnd() *LogPoint {
	_, last, err := rangeOf(s.records)
	if err != nil {
		return nil
	}
	end := s.SnapshotEnd()
	if last > end.Index {
		var entry raft.Log
		if s.records.GetLog(last, &entry) != nil {
			return nil
		}
		end = LogPoint{Index: last, Term: entry.Term}
	}
	if mark, _ := s.Stable.GetUint64(logMarkKey); end.Index < max(mark, 1) {
		return nil
	}
	return &end
}

// RestoreVote copies the stable store that SetAside has quarantined into a new one, without the log and its mark. The
// stores must be closed.
func (d *Directory) RestoreVote(r *RefillRecord) error {
	from, to := filepath.Join(d.Path, r.Aside, stableFile), filepath.Join(d.Path, stableFile)
	values, identity := map[string][]byte{}, fileIdentity(from)
	err := useBolt(from, true, func(tx *bbolt.Tx) error {
		return tx.Bucket([]byte(stableBucket)).ForEach(func(key, stored []byte) error {
			// The old file's identity would make the new one a copy. Any other identity says that it is one.
			if !bytes.Equal(key, logMarkKey) && string(stored) != identity {
				values[string(key)] = bytes.Clone(stored)
			}
			return nil
		})
	})
	if err != nil {
		return err
	}
	bolt, err := openBolt(to)
	if err != nil {
		return err
	}
	if err = errors.Join(bolt.Close(), rewriteStable(to, values), durable.SyncDirectory(d.Path)); err != nil {
		return fmt.Errorf("cluster: restore the vote: %w", err)
	}
	return nil
}
