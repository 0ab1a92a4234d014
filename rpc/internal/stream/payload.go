package stream

import (
	"context"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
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
