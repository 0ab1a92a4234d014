package memnet

import (
	"bytes"
	"io"
	"net"
	"net/netip"
	"os"
	"slices"
	"sync"
	"syscall"
	"time"
)

// window is how many bytes a writer may be ahead of the reader.
const window = 1 << 20

// segment is the data of one write. The last one of a stream has none.
type segment struct {
	data    []byte
	arrives time.Time
}

// end is the reader's or the writer's side of a stream.
type end struct {
	deadline time.Time
	closed   bool
}

// err returns why no call may proceed on this side, or nil.
func (e *end) err() error {
	switch {
	case e.closed:
		return net.ErrClosed
	case !e.deadline.IsZero() && !time.Now().Before(e.deadline):
		return os.ErrDeadlineExceeded
	}
	return nil
}

// stream is one direction of a connection.
type stream struct {
	writing sync.Mutex // keeps concurrent writes whole

	mu             sync.Mutex // guards the fields below
	changed        sync.Cond
	segments       []segment
	unread         int
	reader, writer end
	wasReset       bool // the reader gets ECONNRESET in place of the end of the data
	// refused is when the writer learns that the reader has closed, which is not before its own reads do. Otherwise
	// gRPC, which repeats a call at once until its reader fails, would stop the clock.
	refused time.Time
}

func newStream() *stream {
	s := &stream{}
	s.changed.L = &s.mu
	return s
}

// update changes the stream, and wakes whoever waits for it.
func (s *stream) update(change func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	change()
	s.changed.Broadcast()
}

func (s *stream) reset() { s.update(func() { s.wasReset = true }) }

// wait returns after the next change, or at until if that is not zero. mu is held.
func (s *stream) wait(until time.Time) {
	if !until.IsZero() {
		defer time.AfterFunc(time.Until(until), func() { s.update(func() {}) }).Stop()
	}
	s.changed.Wait()
}

// arrived reports whether the reader can have the first segment. mu is held.
func (s *stream) arrived() bool {
	return len(s.segments) > 0 && !time.Now().Before(s.segments[0].arrives)
}

// send appends a segment. mu is held.
func (s *stream) send(data []byte) {
	s.segments = append(s.segments, segment{bytes.Clone(data), time.Now().Add(latency())})
	s.unread += len(data)
	s.changed.Broadcast()
}

func (s *stream) read(p []byte) (n int, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for s.reader.err() == nil && len(p) > 0 && !s.arrived() {
		until := s.reader.deadline
		if len(s.segments) > 0 && (until.IsZero() || s.segments[0].arrives.Before(until)) {
			until = s.segments[0].arrives
		}
		s.wait(until)
	}
	if err = s.reader.err(); err != nil || len(p) == 0 {
		return 0, err
	}
	for n < len(p) && s.arrived() && s.segments[0].data != nil {
		first := &s.segments[0]
		copied := copy(p[n:], first.data)
		if n, first.data = n+copied, first.data[copied:]; len(first.data) == 0 {
			first.data, s.segments = nil, s.segments[1:]
		}
	}
	switch {
	case n > 0:
		s.unread -= n
		s.changed.Broadcast()
		return n, nil
	case s.wasReset:
		return 0, syscall.ECONNRESET
	}
	return 0, io.EOF
}

func (s *stream) refuses() bool { return !s.refused.IsZero() && !time.Now().Before(s.refused) }

func (s *stream) write(p []byte) (n int, err error) {
	s.writing.Lock()
	defer s.writing.Unlock()
	s.mu.Lock()
	defer s.mu.Unlock()
	for {
		switch err = s.writer.err(); {
		case err != nil || n == len(p):
			return n, err
		case s.refuses() && s.unread > 0: // so the first write after an orderly close still succeeds
			return n, syscall.EPIPE
		case s.unread == window && !s.refused.IsZero():
			s.wait(s.refused)
		case s.unread == window:
			s.wait(s.writer.deadline)
		default:
			size := min(len(p)-n, window-s.unread)
			s.send(p[n : n+size])
			if n += size; n == len(p) {
				return n, nil
			}
		}
	}
}

// conn is one side of a connection.
type conn struct {
	in, out       *stream
	local, remote netip.AddrPort
}

func connect(from, to netip.AddrPort) (client, server *conn) {
	there, back := newStream(), newStream()
	return &conn{back, there, from, to}, &conn{there, back, to, from}
}

func (c *conn) Read(p []byte) (int, error) {
	n, err := c.in.read(p)
	if err != nil && err != io.EOF { //nolint:errorlint // callers compare it too
		err = failure("read", c.remote, err)
	}
	return n, err
}

func (c *conn) Write(p []byte) (int, error) {
	n, err := c.out.write(p)
	if err != nil {
		err = failure("write", c.remote, err)
	}
	return n, err
}

// Close resets the connection if it leaves data unread.
func (c *conn) Close() error {
	var again, unread bool
	c.in.update(func() {
		again, unread, c.in.reader.closed = c.in.reader.closed, c.in.unread > 0 && c.in.arrived(), true
	})
	if again {
		return failure("close", c.remote, net.ErrClosed)
	}
	if unread {
		c.out.reset()
	}
	var known time.Time
	c.out.update(func() {
		c.out.writer.closed = true
		c.out.send(nil)
		known = slices.MaxFunc(c.out.segments, func(a, b segment) int { return a.arrives.Compare(b.arrives) }).arrives
	})
	c.in.update(func() { c.in.refused = known })
	return nil
}

func (c *conn) LocalAddr() net.Addr { return net.TCPAddrFromAddrPort(c.local) }

func (c *conn) RemoteAddr() net.Addr { return net.TCPAddrFromAddrPort(c.remote) }

func (c *conn) SetDeadline(t time.Time) error {
	_ = c.SetReadDeadline(t)
	return c.SetWriteDeadline(t)
}

func (c *conn) SetReadDeadline(t time.Time) error {
	c.in.update(func() { c.in.reader.deadline = t })
	return nil
}

func (c *conn) SetWriteDeadline(t time.Time) error {
	c.out.update(func() { c.out.writer.deadline = t })
	return nil
}
