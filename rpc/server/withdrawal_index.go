package server

import (
	"context"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"log/slog"
	"os"
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/effects"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

// The state keeps every withdrawal for ever, but neither its batch nor the account that it debited. Replicas release
// batches soon after they are final. So each replica notes both in a file while it still has the batch. The file is
// only a cache: for a withdrawal that it lacks, as after a snapshot or a recovery, the replica reads the archive.
//
// The note of withdrawal i is at byte i * noteBytes:
//
//	batch u64 | account u64 | rollbacks so far << 1 | 1 if it debited that account, u32 | CRC-32
//
// The checksum also covers the state's record, so a note never fits another withdrawal that took the index.
const noteBytes = 24

// withdrawalSource says where a withdrawal came from.
type withdrawalSource struct {
	batch   uint64
	account *uint64 // nil if it is unknown, and for a returned deposit
	whole   bool    // the batch's payload has been read, so a nil account means a returned deposit
}

// withdrawalIndex is the file. Its methods may be called concurrently.
type withdrawalIndex struct {
	file *os.File // nil if nothing is noted
}

// openWithdrawalIndex opens or makes the file. With an empty path nothing is noted.
func openWithdrawalIndex(path string) (*withdrawalIndex, error) {
	if path == "" {
		return &withdrawalIndex{}, nil
	}
	f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, fmt.Errorf("open the record of withdrawals' batches: %w", err)
	}
	return &withdrawalIndex{file: f}, nil
}

// run notes the batches that the machine seals, until ctx ends.
func (w *withdrawalIndex) run(ctx context.Context, m Machine, log *slog.Logger) error {
	if w.file == nil {
		return nil
	}
	note := func(n uint64) (kept bool) {
		rollbacks := len(m.Cursor().Rollbacks()) // first, so that a rollback in between voids the notes
		b, err := m.SealedHeader(n)
		if kept = err == nil; !kept || b.Payload == nil || b.Header.WithdrawalsRoot == batch.WithdrawalsRoot(nil) {
			return kept
		}
		all, err := withdrawalsIn(b.Payload, b.FirstWithdrawal)
		if err == nil {
			err = w.note(n, rollbacks, all)
		}
		if err != nil {
			log.WarnContext(ctx, "batches of withdrawals are not noted", "error", err)
		}
		return true
	}
	noteRetained := func() {
		for n := m.Position().Batch; n > 0 && note(n); {
			n--
		}
	}
	return follow(ctx, m, noteRetained, func(ev fsm.Event) {
		switch e := ev.(type) {
		case fsm.Sealed:
			note(e.Batch)
		case fsm.Restored:
			noteRetained()
		}
	})
}

// withdrawalsIn lists those of a payload, whose first one has an index.
func withdrawalsIn(payload []byte, first uint64) (all []effects.Withdrawal, _ error) {
	ts, err := batch.DecodePayload(payload, batch.DefaultLimits())
	for i := range ts {
		if ts[i].Withdraws() {
			all = append(all, effects.WithdrawalOf(&ts[i], first+uint64(len(all))))
		}
	}
	return all, err
}

func sourceOf(n uint64, w *effects.Withdrawal) withdrawalSource {
	s := withdrawalSource{batch: n, whole: true}
	if w.Reason != effects.ReasonReturn {
		s.account = &w.Account
	}
	return s
}

// note records the withdrawals of batch n, as it was after so many rollbacks.
func (w *withdrawalIndex) note(n uint64, rollbacks int, all []effects.Withdrawal) error {
	if w.file == nil || len(all) == 0 {
		return nil
	}
	notes := make([]byte, 0, len(all)*noteBytes)
	for i := range all {
		marks := uint32(rollbacks) << 1
		if sourceOf(n, &all[i]).account != nil {
			marks |= 1
		}
		b := binary.BigEndian.AppendUint64(notes[len(notes):], n)
		b = binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint64(b, all[i].Account), marks)
		notes = append(notes, binary.BigEndian.AppendUint32(b, noteChecksum(b, all[i].Withdrawal))...)
	}
	if _, err := w.file.WriteAt(notes, int64(all[0].Index)*noteBytes); err != nil {
		return fmt.Errorf("write the record of withdrawals' batches: %w", err)
	}
	return nil
}

func noteChecksum(note []byte, w state.Withdrawal) uint32 {
	b := binary.BigEndian.AppendUint64(append(make([]byte, 0, 64), note...), w.Index)
	b = binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint32(b, w.Asset), w.Amount)
	return crc32.ChecksumIEEE(append(b, w.Address[:]...))
}

// find returns the source of a withdrawal of the state; zero if it has no note. A note does not count if a later
// rollback has removed its batch, because the replica may have missed the batch that took the number.
func (w *withdrawalIndex) find(record state.Withdrawal, rollbacks []cursor.RollbackRecord) withdrawalSource {
	var b [noteBytes]byte
	if w.file == nil {
		return withdrawalSource{}
	}
	_, err := w.file.ReadAt(b[:], int64(record.Index)*noteBytes)
	if err != nil || noteChecksum(b[:20], record) != binary.BigEndian.Uint32(b[20:]) {
		return withdrawalSource{}
	}
	s, marks := withdrawalSource{batch: binary.BigEndian.Uint64(b[:]), whole: true}, binary.BigEndian.Uint32(b[16:])
	later := rollbacks[min(int(marks>>1), len(rollbacks)):]
	if slices.ContainsFunc(later, func(r cursor.RollbackRecord) bool { return r.To < s.batch }) {
		return withdrawalSource{}
	}
	if marks&1 == 1 {
		s.account = new(binary.BigEndian.Uint64(b[8:]))
	}
	return s
}

func (w *withdrawalIndex) close() error {
	if w.file == nil {
		return nil
	}
	return w.file.Close()
}
