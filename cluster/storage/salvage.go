package storage

import (
	"errors"
	"fmt"
	"hash/crc32"
	"maps"
	"math/bits"
	"slices"

	"github.com/hashicorp/raft"
	raftwal "github.com/hashicorp/raft-wal"
	walfs "github.com/hashicorp/raft-wal/fs"
	"github.com/hashicorp/raft-wal/segment"
	"github.com/hashicorp/raft-wal/types"
)

// A recovery may have nothing but a damaged directory, so it reads more of it than a replica would trust.

// readSegments reads the segments in a directory into memory, without their list and with a last write that raft-wal
// would drop. It reads them in the order of their creation, because a truncation may leave files behind.
func readSegments(dir string) (raft.LogStore, error) {
	log, files := raft.NewInmemStore(), segment.NewFiler(dir, walfs.New())
	bases, err := files.List()
	for _, id := range slices.Sorted(maps.Keys(bases)) {
		err = errors.Join(err, readSegment(files, id, bases[id], log))
	}
	if err != nil {
		return nil, fmt.Errorf("%w: read the segments: %w", ErrDamagedLog, err)
	}
	return log, nil
}

// readSegment replaces the log's entries from the segment's base on. It does so even if the segment is empty, because
// it was begun when those entries were deleted.
func readSegment(files *segment.Filer, id, base uint64, log raft.LogStore) error {
	first, last, err := rangeOf(log)
	if err == nil && base <= last {
		err = log.DeleteRange(max(first, base), last)
	}
	if err != nil {
		return err
	}
	return files.DumpSegment(base, id, 0, 0, func(_ types.SegmentInfo, e types.LogEntry) (bool, error) {
		entry := &raft.Log{}
		if new(raftwal.BinaryCodec).Decode(e.Data, entry) != nil {
			entry = &raft.Log{} // it has no checksum, and so counts as damaged
		}
		entry.Index = e.Index
		return true, log.StoreLog(entry)
	})
}

// Salvage is Record, but corrects one flipped bit. A replica never does that, because the checksum is short: it takes
// other damage to a record of n bits for one flipped bit with a probability of n in 2^32.
func (o *Offline) Salvage(index uint64) (*raft.Log, error) {
	record, err := o.Record(index)
	bad, mismatch := errors.AsType[*RecordError](err)
	if !mismatch {
		return record, err
	}
	record = &raft.Log{}
	if o.log.LogStore.GetLog(index, record) != nil || !correctRecord(record, bad.Want^bad.Got) {
		return nil, err
	}
	return record, nil
}

// correctRecord flips the bit that explains the difference between a record's checksum and the stored one. A CRC is
// linear, so that difference depends only on the bit's distance from the end.
func correctRecord(e *raft.Log, difference uint32) bool {
	if bits.OnesCount32(difference) == 1 {
		return true // it is in the checksum
	}
	effect := uint32(1)
	for bit := 8*len(e.Data) - 1; bit >= -8-64; bit-- { // back through data, type and term
		if effect = effect>>1 ^ effect&1*crc32.Castagnoli; effect != difference {
			continue
		}
		switch at, mask := bit>>3, byte(1)<<(bit&7); {
		case at >= 0:
			e.Data[at] ^= mask
		case at == -1:
			e.Type ^= raft.LogType(mask)
		default:
			e.Term ^= uint64(mask) << (8 * (-2 - at))
		}
		return true
	}
	return false
}
