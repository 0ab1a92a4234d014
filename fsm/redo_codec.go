package fsm

import (
	"bytes"
	"fmt"

	"github.com/holdfast-rollup/holdfast/fsm/command"
)

// The frames of a snapshot that the minimum version Redo has added. frames.go has their layout.

// writeOutcome writes a removed batch's receipts and fate; nothing if it has neither.
func writeOutcome(w *command.Writer, b *RevertedBatch) {
	if b.receipts == nil && b.fate == nil {
		return
	}
	w.Uvarint(b.Rollback)
	w.Uvarint(b.Number)
	w.Bytes(b.receipts, MaxRemovedBytes)
	if w.Bool(b.fate != nil); b.fate == nil {
		return
	}
	w.Uvarint(b.fate.rollbacks)
	w.Bool(b.fate.redone)
	w.Uvarint(uint64(len(b.fate.runs)))
	for _, run := range b.fate.runs {
		w.Uvarint(run.From)
		w.Uvarint(run.Count)
		w.Uvarint(run.As)
	}
}

// write writes the queue; nothing if it is empty.
func (q *redoQueue) write(w *command.Writer) {
	if len(q.batches) == 0 {
		return
	}
	w.Uvarint(uint64(len(q.batches)))
	for _, id := range q.batches {
		w.Uvarint(id.rollback)
		w.Uvarint(id.number)
	}
	w.Uvarint(uint64(len(q.statuses)))
	for _, s := range q.statuses {
		w.U32(s.market)
		w.U8(uint8(s.status))
	}
	if w.Bool(q.except != nil); q.except != nil {
		command.WriteExceptions(w, *q.except)
	}
}

func (c *capture) writeRedo(w *frameWriter) error {
	var body command.Writer
	flush := func(kind frameKind) {
		if len(body.Buf) > 0 {
			_ = w.frame(kind, body.Buf) // w keeps the error
		}
		body.Buf = body.Buf[:0]
	}
	for _, b := range c.reverted {
		writeOutcome(&body, b)
		flush(frameOutcome)
	}
	c.redo.write(&body)
	flush(frameRedo)
	return w.err
}

// redo reads the outcomes of the removed batches, and the queue.
func (l *loader) redo() error {
	if err := l.in.each(frameOutcome, l.outcome); err != nil {
		return err
	}
	return l.in.each(frameRedo, l.queue)
}

// revertedBatch reads the name of a removed batch that the snapshot has.
func (l *loader) revertedBatch(in *command.Reader) (*RevertedBatch, error) {
	id := revertedID{in.Uvarint(), in.Uvarint()}
	all := l.r.reverted
	if i := all.place(id); l.r.minVersion >= Redo && i < len(all) && (revertedID{all[i].Rollback, all[i].Number}) == id {
		return all[i], nil
	}
	return nil, fmt.Errorf("batch %d of rollback %d: %w", id.number, id.rollback, errInconsistent)
}

func (l *loader) outcome(body []byte) error {
	in := command.NewReader(body)
	b, err := l.revertedBatch(in)
	if err != nil {
		return err
	}
	if b.receipts = bytes.Clone(in.Bytes(MaxRemovedBytes)); in.Bool() {
		b.fate = &fate{rollbacks: in.Uvarint(), redone: in.Bool()}
		for range in.Count(maxFrame, 3) {
			b.fate.runs = append(b.fate.runs,
				Run{From: in.Uvarint(), Count: in.Uvarint(), As: in.Uvarint(), Rollbacks: b.fate.rollbacks})
		}
		if b.fate.rollbacks < b.Rollback {
			in.Fail(command.ErrValue)
		}
	}
	return in.Done()
}

func (l *loader) queue(body []byte) error {
	in, q := command.NewReader(body), &l.r.redo
	for range in.Count(maxFrame, 2) {
		b, err := l.revertedBatch(in)
		if err != nil {
			return err
		}
		q.batches = append(q.batches, revertedID{b.Rollback, b.Number})
	}
	for range in.Count(maxFrame, 5) {
		q.statuses = append(q.statuses, marketStatus{in.U32(), command.MarketStatus(in.U8())})
	}
	if in.Bool() {
		q.except = new(command.ReadExceptions(in))
	}
	return in.Done()
}
