package fsm

import "io"

// pipeBuffers is how many writes a pipe's reader may be behind. That is some hundreds of kilobytes, so that neither side waits
// for the other at every record.
const pipeBuffers = 16

// pipe passes the bytes that one goroutine writes to another one that reads. The buffers are reused. The writer calls end,
// and the reader must read to the end.
type pipe struct {
	full, free chan []byte
	buf, rest  []byte // of the reader: the buffer that it has taken, and its unread part
}

func newPipe() *pipe {
	return &pipe{full: make(chan []byte, pipeBuffers), free: make(chan []byte, pipeBuffers+2)} // one more for each side
}

func (q *pipe) Write(p []byte) (int, error) {
	var buf []byte
	select {
	case buf = <-q.free:
	default:
	}
	q.full <- append(buf[:0], p...)
	return len(p), nil
}

func (q *pipe) end() { close(q.full) }

func (q *pipe) Read(p []byte) (int, error) {
	if len(q.rest) == 0 {
		if q.buf != nil {
			q.free <- q.buf
		}
		var more bool
		if q.buf, more = <-q.full; !more {
			return 0, io.EOF
		}
		q.rest = q.buf
	}
	n := copy(p, q.rest)
	q.rest = q.rest[n:]
	return n, nil
}
