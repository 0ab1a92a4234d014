package server

import (
	"context"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"io"
	"log/slog"
	"os"
	"sort"
	"sync"

	"github.com/holdfast-rollup/holdfast/fsm"
)

// The state keeps every withdrawal for ever, but not its batch, which a claim needs. Replicas release batches soon after they
// are final. So each replica notes in a file which withdrawals a batch holds, while it still has the batch. The file is
// only a cache: for a batch that it lacks, as after a snapshot or a recovery, the replica searches the archive.

// withdrawalsOfBatch is one record of the file: 8 bytes batch, 8 bytes first index, 4 bytes count, CRC-32 of those.
type withdrawalsOfBatch struct {
	batch, first uint64
	count        uint32
}

const indexRecordBytes = 24

func (w withdrawalsOfBatch) append(b []byte) []byte {
	begin := len(b)
	b = binary.BigEndian.AppendUint64(b, w.batch)
	b = binary.BigEndian.AppendUint64(b, w.first)
	b = binary.BigEndian.AppendUint32(b, w.count)
	return binary.BigEndian.AppendUint32(b, crc32.ChecksumIEEE(b[begin:]))
}

// withdrawalIndex is the file, whose records are sorted by batch and by index alike.
type withdrawalIndex struct {
	mu    sync.Mutex // guards the fields below
	file  *os.File   // nil if no batches are noted
	count int        // of records
	next  uint64     // batch after the newest one that was seen
	first uint64     // index of the newest batch's first withdrawal, or of the next withdrawal if the batch has none
}

// openWithdrawalIndex opens or makes the file. With an empty path no batches are noted.
func openWithdrawalIndex(path string) (*withdrawalIndex, error) {
	if path == "" {
		return &withdrawalIndex{}, nil
	}
	f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, fmt.Errorf("open the record of withdrawals' batches: %w", err)
	}
	size, err := f.Seek(0, io.SeekEnd)
	if err != nil {
		_ = f.Close()
		return nil, fmt.Errorf("read the record of withdrawals' batches: %w", err)
	}
	return &withdrawalIndex{file: f, count: int(size / indexRecordBytes)}, nil
}

// run notes the batches that the machine seals, until ctx ends.
func (w *withdrawalIndex) run(ctx context.Context, m Machine, log *slog.Logger) error {
	if w.file == nil {
		return nil
	}
	told := func(err error) {
		if err != nil {
			log.WarnContext(ctx, "batches of withdrawals are not noted", "error", err)
		}
	}
	return follow(ctx, m, func() { told(w.rescan(m)) }, func(ev fsm.Event) {
		switch e := ev.(type) {
		case fsm.Sealed:
			if b, err := m.SealedHeader(e.Batch); err == nil { // otherwise a rollback's event follows
				told(w.addBatch(b.Header.Number, b.FirstWithdrawal))
			}
		case fsm.RolledBack, fsm.Restored:
			told(w.rescan(m))
		}
	})
}

// rescan looks at all batches that the machine keeps: they may be new, or sealed again after a rollback.
func (w *withdrawalIndex) rescan(m Machine) error {
	oldest := m.Position().Batch + 1
	for oldest > 1 {
		if _, err := m.SealedHeader(oldest - 1); err != nil {
			break
		}
		oldest--
	}
	w.mu.Lock()
	w.next = 0 // the oldest batch may be that of a published checkpoint, which says nothing of the batch before it
	w.mu.Unlock()
	for n := oldest; ; n++ {
		b, err := m.SealedHeader(n)
		if err != nil {
			return nil //nolint:nilerr // batch n is not sealed yet: its event follows
		}
		if err = w.addBatch(n, b.FirstWithdrawal); err != nil {
			return err
		}
	}
}

// addBatch takes the newest batch. The index of its first withdrawal says how many withdrawals the batch before it holds.
// While a replica replays its log, it meets the same records again, and they stay. A different record of the same batch comes
// from a history that was rolled back: addBatch removes it and all records after it.
func (w *withdrawalIndex) addBatch(batch, first uint64) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	known := batch == w.next && first >= w.first
	before := withdrawalsOfBatch{batch: batch - 1, first: w.first, count: uint32(first - w.first)}
	w.next, w.first = batch+1, first
	if !known {
		return nil
	}
	i := sort.Search(w.count, func(i int) bool {
		r, _ := w.at(i)
		return r.batch >= before.batch
	})
	if i < w.count {
		if r, ok := w.at(i); ok && (r == before || before.count == 0 && r.batch > before.batch) {
			return nil
		}
		if err := w.file.Truncate(int64(i) * indexRecordBytes); err != nil {
			return fmt.Errorf("shorten the record of withdrawals' batches: %w", err)
		}
		w.count = i
	}
	if before.count == 0 {
		return nil
	}
	if _, err := w.file.WriteAt(before.append(nil), int64(i)*indexRecordBytes); err != nil {
		return fmt.Errorf("write the record of withdrawals' batches: %w", err)
	}
	w.count = i + 1
	return nil
}

// at reads record i, and reports whether its checksum is right.
func (w *withdrawalIndex) at(i int) (withdrawalsOfBatch, bool) {
	var b [indexRecordBytes]byte
	if _, err := w.file.ReadAt(b[:], int64(i)*indexRecordBytes); err != nil {
		return withdrawalsOfBatch{}, false
	}
	r := withdrawalsOfBatch{batch: binary.BigEndian.Uint64(b[:]), first: binary.BigEndian.Uint64(b[8:]), count: binary.BigEndian.Uint32(b[16:])}
	return r, crc32.ChecksumIEEE(b[:20]) == binary.BigEndian.Uint32(b[20:])
}

// batchOf returns the batch that holds a withdrawal, 0 if the file does not have it.
func (w *withdrawalIndex) batchOf(index uint64) uint64 {
	w.mu.Lock()
	defer w.mu.Unlock()
	i := sort.Search(w.count, func(i int) bool {
		r, _ := w.at(i)
		return r.first+uint64(r.count) > index
	})
	if i == w.count {
		return 0
	}
	r, ok := w.at(i)
	if !ok || r.first > index {
		return 0
	}
	return r.batch
}

func (w *withdrawalIndex) close() error {
	if w.file == nil {
		return nil
	}
	return w.file.Close()
}
