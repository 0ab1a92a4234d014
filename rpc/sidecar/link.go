package sidecar

// The reader never waits for anything but the engine. Otherwise orders that the cluster cannot take yet would hold up
// the answer behind them, for which the cluster waits.

import (
	"bufio"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/protobuf/proto"

	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

const (
	headerBytes = 4
	maxMessage  = 16 << 20 // bytes
	maxPending  = 1 << 16  // transitions of the engine's orders that have no receipts yet
	shownBytes  = 40       // of output that is no message
	readBuffer  = 64 << 10 // what a pipe holds
)

var errClosed = errors.New("the engine was closed")

// link carries the messages to and from an engine, until its first failure.
type link struct {
	conn    io.ReadWriteCloser
	timeout time.Duration
	alive   context.Context //nolint:containedctx // its cause is the first failure
	end     context.CancelCauseFunc
	closed  chan struct{} // closed after conn

	asked   atomic.Bool // a call waits for its answer
	answers chan answer
	pending atomic.Int64 // transitions of orders without receipts
	orders  chan *group

	writing sync.Mutex // guards frame, and is held during a write
	frame   []byte
}

func newLink(conn io.ReadWriteCloser, timeout time.Duration) *link {
	l := &link{
		conn: conn, timeout: timeout, closed: make(chan struct{}),
		answers: make(chan answer, 1), orders: make(chan *group, maxPending),
	}
	l.alive, l.end = context.WithCancelCause(context.Background())
	context.AfterFunc(l.alive, func() {
		_ = conn.Close() // nothing more is written
		close(l.closed)
	})
	go l.read()
	return l
}

// Close disconnects the engine, and waits until its program has exited.
func (l *link) Close() {
	l.end(errClosed)
	<-l.closed
}

// fail ends the link, and returns its first failure.
func (l *link) fail(err error) error {
	l.end(err)
	return context.Cause(l.alive)
}

func (l *link) failf(format string, args ...any) error {
	return l.fail(fmt.Errorf("the engine "+format, args...))
}

func (l *link) lost(err error) error {
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return l.failf("has closed its connection")
	}
	return l.failf("has ended: %w", err)
}

func (l *link) read() {
	in := bufio.NewReaderSize(l.conn, readBuffer)
	var body []byte
	for err := error(nil); err == nil; {
		if body, err = l.readFrame(in, body); err == nil {
			err = l.take(body)
		}
	}
}

func (l *link) readFrame(in *bufio.Reader, buffer []byte) ([]byte, error) {
	header, err := in.Peek(headerBytes)
	if err != nil {
		return nil, l.lost(err)
	}
	size := int(min(binary.BigEndian.Uint32(header), maxMessage+1))
	if size > maxMessage {
		seen, _ := in.Peek(min(in.Buffered(), shownBytes)) // they are buffered
		return nil, l.failf("has sent %q instead of a length of at most %d bytes; its logs belong on standard error",
			seen, maxMessage)
	}
	_, _ = in.Discard(headerBytes) // they are buffered
	buffer = slices.Grow(buffer[:0], size)[:size]
	if _, err = io.ReadFull(in, buffer); err != nil {
		return nil, l.lost(err)
	}
	return buffer, nil
}

func (l *link) take(body []byte) error {
	switch a, g := decode(body); {
	case a != nil:
		return l.takeAnswer(a)
	case g == nil:
		return l.failf("has sent %d bytes that are no FromEngine: %q", len(body), body[:min(len(body), shownBytes)])
	case len(g.transitions) == 0 || len(g.transitions) > wire.MaxGroup:
		return l.failf("has sent a group of %d orders; a group has 1 to %d", len(g.transitions), wire.MaxGroup)
	case l.pending.Add(int64(len(g.transitions))) > maxPending:
		return l.failf("has sent more than %d orders without waiting for their receipts", maxPending)
	default:
		l.orders <- g
		return nil
	}
}

func (l *link) takeAnswer(a *answer) error {
	if a.GetError() != "" {
		return l.failf("has failed: %.500q", a.GetError())
	}
	if !l.asked.Swap(false) {
		return l.failf("has sent an answer without a call")
	}
	l.answers <- *a
	return nil
}

// encoder appends a ToEngine.
type encoder func(dst []byte) ([]byte, error)

func encode(m *pb.ToEngine) encoder {
	return func(dst []byte) ([]byte, error) { return proto.MarshalOptions{}.MarshalAppend(dst, m) }
}

// watch ends the link unless the result is stopped in time.
func (l *link) watch(what string) *time.Timer {
	return time.AfterFunc(l.timeout, func() { _ = l.failf("hangs: it has not %s within %v", what, l.timeout) })
}

// notify sends a message that has no answer. A failure shows in the next call.
func (l *link) notify(m *pb.ToEngine) {
	defer l.watch("read its input").Stop()
	_ = l.write(encode(m))
}

// call sends a message and waits for its answer. Only one call may be pending.
func (l *link) call(name string, message encoder) (answer, error) {
	defer l.watch("answered " + name).Stop()
	l.asked.Store(true)
	if err := l.write(message); err != nil {
		return answer{}, err
	}
	select {
	case a := <-l.answers:
		return a, nil
	case <-l.alive.Done():
		return answer{}, context.Cause(l.alive)
	}
}

func (l *link) write(message encoder) (err error) {
	l.writing.Lock()
	defer l.writing.Unlock()
	if l.alive.Err() != nil {
		return context.Cause(l.alive)
	}
	if l.frame, err = message(append(l.frame[:0], make([]byte, headerBytes)...)); err != nil {
		return l.fail(fmt.Errorf("encode a message to the engine: %w", err))
	}
	binary.BigEndian.PutUint32(l.frame, uint32(len(l.frame)-headerBytes))
	if _, err = l.conn.Write(l.frame); err != nil {
		return l.lost(err)
	}
	return nil
}
