package fsm

import (
	"fmt"
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm/annex"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

// From the minimum version Annexes on, the machine notes what a payload lacks in the batch's annex. The annex is a
// function of the log, so any later leader can archive it. It is released together with the payload.

// keepsAnnex reports whether the open batch has an annex, given how many transitions it had before the present one. A
// batch that had transitions at the activation gets none, because it would lack their times.
func (r *replica) keepsAnnex(position int) bool {
	return r.minVersion >= Annexes && (position == 0 || r.open.annex.Len() > 0)
}

// noteAccepted notes the transitions of the open batch from a position on, which t has led to.
func (r *replica) noteAccepted(position int, t *command.Transition) {
	if !r.keepsAnnex(position) {
		return
	}
	omitted := uint64(0)
	if t.Kind == command.Place && r.open.transitions[position].ClientID == 0 {
		omitted = t.ClientID
	}
	r.open.annex.Accepted(position, r.clockMs, omitted)
}

func (r *replica) noteRejected(t *command.Transition, code state.Code) {
	if position := len(r.open.transitions); r.keepsAnnex(position) {
		r.open.annex.Rejected(position, r.clockMs, code, t)
	}
}

// writeAnnexes writes those of the retained, the cut and the open batches.
func (c *capture) writeAnnexes(w *frameWriter) error {
	if c.trailer.minVersion < Annexes { // a replay may have begun at a state of a higher version
		return nil
	}
	write := func(number uint64, encoded []byte) {
		if len(encoded) > 0 {
			body := command.Writer{}
			body.Uvarint(number)
			body.Bytes(encoded, annex.MaxBytes)
			_ = w.frame(frameAnnex, body.Buf) // w keeps the error
		}
	}
	for _, b := range c.sealed {
		write(b.Header.Number, b.Annex)
	}
	for _, s := range c.cuts {
		write(s.number, s.open.annex.Encode())
	}
	write(c.versions[len(c.versions)-1].batch+uint64(len(c.cuts))+1, c.open.annex.Encode())
	return w.err
}

// annexes gives the batches their annexes.
func (l *loader) annexes() error {
	r := l.r
	return l.in.each(frameAnnex, func(body []byte) (err error) {
		in := command.NewReader(body)
		number, encoded := in.Uvarint(), in.Bytes(annex.MaxBytes)
		if err = in.Done(); err != nil {
			return err
		}
		switch sealed, released := r.sealed.find(number); {
		case r.minVersion < Annexes, number > r.openNumber(), released != nil && number <= r.newestBatch():
			return fmt.Errorf("annex of batch %d: %w", number, errInconsistent)
		case released == nil:
			sealed.Annex = slices.Clone(encoded)
		case number == r.openNumber():
			r.open.annex, err = annex.Resume(encoded)
		default:
			r.cuts[number-r.newestBatch()-1].open.annex, err = annex.Resume(encoded)
		}
		return err
	})
}
