package decide

import (
	"cmp"
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// markLagMs is how much later than a batch's seal a mark certainly counts the batch's transitions.
const markLagMs = 5000

// Point is how far a history had come at a time.
type Point struct {
	Sequence, Batch uint64
	TimeMs          int64
}

// RestoreFacts is what a backup, the archive and L1 say about a history.
type RestoreFacts struct {
	Backup        Point
	BackupLineage [16]byte
	BackupHash    [32]byte // of its newest sealed batch
	OtherBook     bool     // it has no batch, and not the root that the history began with
	HadContract   bool     // its lineage has the contract, or once had it

	Lineage   [16]byte                // whose batches continue the history; see [Continued]
	Mark      Point                   // the last that a leader wrote; zero if there is none
	Rollbacks []cursor.RollbackRecord // those after the backup

	EndHash [32]byte       // of L1's last batch; without an L1, of the backup's
	Later   []batch.Header // the intact batches above that one
}

// Superseded says that the history continues with a successor of the backup's cluster. A replaced cluster can run on,
// so the backup's time and sequence then say nothing about that history.
func (f RestoreFacts) Superseded() bool { return f.HadContract && f.Lineage != f.BackupLineage }

// Refusal is the reason for which a batch, or a backup's whole state, is not restored.
type Refusal string

// The refusals.
const (
	OtherContract Refusal = "it is of another contract"
	OtherChain    Refusal = "it is of another chain"
	OtherLineage  Refusal = "it is of another lineage"
	BeforeBackup  Refusal = "it was rolled back before the backup"
	BehindMark    Refusal = "a later mark does not count it"
	RolledBack    Refusal = "a recorded rollback removed it"
	OtherHistory  Refusal = "the history ends with another batch"

	NoState          Refusal = "no source has a whole state"
	Unsealed         Refusal = "only sealed batches are wanted"
	LacksUnverified  Refusal = "it lacks batches that L1 has not verified"
	OrphanedDeposits Refusal = "it credits deposits that L1 does not have"
)

// Restored is the history that a restore continues with.
type Restored struct {
	Path []batch.Header // the batches after that of EndHash
	// Replay says why the state is rebuilt from batches. If it is empty, the backup's whole state continues.
	Replay   Refusal
	Forks    []Fork
	Stranded *batch.Header // the batch that was sealed last of all, if a missing one separates it from Path
}

// Fork is two batches with one parent. No mark tells whether a rollback made it, or replicas that ran on older copies.
type Fork struct{ Chosen, Other batch.Header }

// Foreign says why a backup does not belong to the configured contract; it is empty if it does.
func Foreign(backup, configured command.Genesis) Refusal {
	if backup.Contract != configured.Contract {
		return OtherContract
	}
	if configured.Contract != (command.Address{}) && backup.ChainID != configured.ChainID {
		return OtherChain
	}
	return ""
}

// Restore continues the history up to the batch that was sealed last. A rollback leaves its batches in the archive, but
// their replacements are sealed later.
func Restore(f RestoreFacts) (r Restored) {
	headers := slices.DeleteFunc(slices.Clone(f.Later), func(h batch.Header) bool { return f.refuseBatch(h) != "" })
	slices.SortStableFunc(headers, func(a, b batch.Header) int {
		return cmp.Or(cmp.Compare(b.SealTimeMs, a.SealTimeMs), cmp.Compare(b.Number, a.Number))
	})
	r.Path = f.path(headers)
	if len(headers) > 0 && !slices.Contains(r.Path, headers[0]) {
		r.Stranded = &headers[0]
	}
	chosen := map[[32]byte]batch.Header{} // by parent
	for _, h := range r.Path {
		chosen[h.ParentHash] = h
	}
	for _, h := range headers {
		c, ok := chosen[h.ParentHash]
		if confirmed := f.Mark.TimeMs > c.SealTimeMs && f.Mark.Batch >= c.Number; ok && c != h && !confirmed {
			r.Forks = append(r.Forks, Fork{Chosen: c, Other: h})
		}
	}
	r.Replay = f.refuseWhole(r.Path)
	return r
}

// path returns the batches from EndHash to the first of the headers that continues it. It may lead through batches of a
// predecessor, which L1 held at a recovery, and has lost since by a revert or a reorg.
func (f RestoreFacts) path(headers []batch.Header) []batch.Header {
	unvisited := map[[32]byte]batch.Header{}
	for _, h := range f.Later {
		if why := f.refuseBatch(h); why == "" || why == OtherLineage {
			unvisited[h.Hash()] = h
		}
	}
	for _, tip := range headers {
		var path []batch.Header
		for h, ok := tip, true; ok; h, ok = unvisited[h.ParentHash] {
			delete(unvisited, h.Hash())
			if path = append(path, h); h.ParentHash == f.EndHash {
				slices.Reverse(path)
				return path
			}
		}
	}
	return nil
}

func (f RestoreFacts) refuseBatch(h batch.Header) Refusal {
	if inherited := h.Hash() == f.BackupHash && f.BackupLineage == f.Lineage; h.Lineage != f.Lineage && !inherited {
		return OtherLineage
	}
	if !f.Superseded() && h.SealTimeMs < f.Backup.TimeMs && h.LastSequence > f.Backup.Sequence {
		return BeforeBackup
	}
	if removed(f.Rollbacks, h.Hash()) {
		return RolledBack
	}
	return f.refuseByMark(Point{Sequence: h.LastSequence, Batch: h.Number, TimeMs: h.SealTimeMs})
}

func (f RestoreFacts) refuseWhole(path []batch.Header) Refusal {
	if f.Lineage != f.BackupLineage {
		return OtherLineage
	}
	if slices.ContainsFunc(f.Rollbacks, func(r cursor.RollbackRecord) bool { return r.AppliedTo < f.Backup.Sequence }) {
		return RolledBack
	}
	// Batches after the backup's newest add nothing if they only seal transitions that it has.
	reached := f.EndHash == f.BackupHash
	for _, h := range path {
		reached = (reached || h.Hash() == f.BackupHash) && h.LastSequence <= f.Backup.Sequence
	}
	if !reached || f.OtherBook {
		return OtherHistory
	}
	return f.refuseByMark(f.Backup)
}

// refuseByMark refuses a point that had been rolled back when the last mark was written.
func (f RestoreFacts) refuseByMark(p Point) Refusal {
	if f.Mark.TimeMs > p.TimeMs+markLagMs && (f.Mark.Sequence < p.Sequence || f.Mark.Batch < p.Batch) {
		return BehindMark
	}
	return ""
}

func removed(rollbacks []cursor.RollbackRecord, hash [32]byte) bool {
	return slices.ContainsFunc(rollbacks, func(r cursor.RollbackRecord) bool {
		return slices.Contains(r.RemovedHashes, hash)
	})
}
