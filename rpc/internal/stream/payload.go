package stream

import (
	"context"
	"errors"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/sync/archive"
)

// load is the reading of one payload from the archive.
type load struct {
	header batch.Header

	done    chan struct{} // closed when the fields below are set
	payload []byte
	err     error
}

// payload returns the encoded transitions of a sealed batch. If they come from the archive, it also starts to load the
// next batch: unpacking a payload takes about as long as sending it does within the readers' share.
func (r *reader) payload(ctx context.Context, h *batch.Header) ([]byte, error) {
	if b, err := r.retained(h.Number); err != nil {
		return nil, err
	} else if b != nil && b.Payload != nil {
		return b.Payload, nil
	}
	if h.PayloadKind != batch.PayloadTransitions {
		return nil, &missingError{batch: h.Number}
	}
	wanted := r.ahead
	if wanted == nil || wanted.header != *h {
		wanted = r.startLoad(ctx, *h)
	}
	<-wanted.done // it ends with ctx
	r.ahead = nil
	if next, known := r.segment[h.Number+1]; known && wanted.err == nil {
		r.ahead = r.startLoad(ctx, next)
	}
	return wanted.payload, wanted.err
}

func (s *Source) startLoad(ctx context.Context, h batch.Header) *load {
	l := &load{header: h, done: make(chan struct{})}
	go func() {
		defer close(l.done)
		l.err = s.fetch(ctx, h.Number, func() error {
			object, err := s.Archive.Load(ctx, h.Hash())
			l.payload = object.Payload
			return archiveError(h.Number, err)
		})
	}()
	return l
}

// annex returns the annex of a batch; nil if there is none. One that the archive holds damaged counts as none, because
// the stream must not end at it for ever.
func (r *reader) annex(ctx context.Context, b span) (notes []byte, _ error) {
	if b.header == nil {
		return r.history.Next.Annex, nil
	}
	if kept, err := r.retained(b.header.Number); err != nil {
		return nil, err
	} else if kept != nil && kept.Annex != nil {
		return kept.Annex, nil
	}
	if r.Archive == nil || r.history.MinVersion < fsm.Annexes {
		return nil, nil
	}
	err := r.Pace.Fetch(ctx, func() (failed error) {
		if notes, failed = archive.ReadAnnex(ctx, r.Archive, b.header); errors.Is(failed, archive.ErrDamaged) {
			return nil
		}
		return archiveError(b.header.Number, failed)
	})
	return notes, err
}
