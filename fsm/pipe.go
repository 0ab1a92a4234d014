package fsm

import "io"

// A pipe's reader may be pipeBuffers buffers of frameChunk bytes behind, or 64 MiB. Accounts take the native store
// longer than the tree, and balances take the tree longer. With less room the two would take turns in waiting.
const pipeBuffers = 1024

// pipe passes the bytes that one goroutine writes to another one that reads. A buffer is allocated only if none is
// free. The writer calls end, and the reader must read to the end.
type pipe struct {
	full, free chan []byte
	filling    []byte // of the writer
	buf, rest  []byte // of the reader: the buffer that it has taken, and its unread part
}

func newPipe() *pipe {
	return &pipe{full: make(chan []byte, pipeBuffers), free: make(chan []byte, pipeBuffers+2)} // one more for each side
}

func (q *pipe) Write(p []byte) (int, error) {
	for rest := p; len(rest) > 0; {
		if q.filling == nil {
			select {
			case q.filling = <-q.free:
			default:
				q.filling = make([]byte, 0, frameChunk)
			}
		}
		n := min(len(rest), frameChunk-len(q.filling))
		q.filling, rest = append(q.filling, rest[:n]...), rest[n:]
		if len(q.filling) == frameChunk {
			q.full <- q.filling
			q.filling = nil
		}
	}
	return len(p), nil
}

func (q *pipe) end() {
	if q.filling != nil {
		q.full <- q.filling
	}
	close(q.full)
}

func (q *pipe) Read(p []byte) (int, error) {
	if len(q.rest) == 0 {
		if q.buf != nil {
			q.free <- q.buf[:0]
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
