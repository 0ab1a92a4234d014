package transport

import (
	"context"
	"errors"
	"net"
	"os"
	"sync"
	"sync/atomic"
	"time"
)

// Raft gives the transfer of a snapshot a deadline that grows with its size: hours for a large one. The receiver gets
// no deadline, although its main loop waits for the bytes. So a Raft connection fails here if it stalls in the middle
// of a message. Between messages it may be idle for ever, and Raft's own deadline applies to a response.

// outgoingConn is a connection to a peer. A write that takes longer than limit fails.
type outgoingConn struct {
	net.Conn
	limit time.Duration

	mu       sync.Mutex // guards deadline
	deadline time.Time  // Raft's own for writes, zero for none
}

// SetDeadline implements net.Conn.
func (c *outgoingConn) SetDeadline(t time.Time) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.deadline = t
	return c.Conn.SetDeadline(t)
}

// SetWriteDeadline implements net.Conn.
func (c *outgoingConn) SetWriteDeadline(t time.Time) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.deadline = t
	return c.Conn.SetWriteDeadline(t)
}

// Write implements net.Conn.
func (c *outgoingConn) Write(p []byte) (int, error) {
	c.mu.Lock()
	at := time.Now().Add(c.limit)
	if !c.deadline.IsZero() && c.deadline.Before(at) {
		at = c.deadline
	}
	err := c.Conn.SetWriteDeadline(at)
	c.mu.Unlock()
	if err != nil {
		return 0, err
	}
	return c.Conn.Write(p)
}

// endingConn is a connection that endWith closes.
type endingConn struct {
	net.Conn
	stop func() bool
}

// endWith closes a connection when ctx is cancelled. Raft's shutdown waits for its calls, and a follower answers the
// call that installs a snapshot only when it has restored the snapshot.
func endWith(ctx context.Context, conn net.Conn) net.Conn {
	return &endingConn{Conn: conn, stop: context.AfterFunc(ctx, func() { _ = conn.Close() })}
}

// Close implements net.Conn.
func (c *endingConn) Close() error {
	c.stop()
	return c.Conn.Close()
}

// incomingConn is a connection from a peer. It waits for the beginning of a message without a limit, and for each
// further part for limit. Raft answers each message before it reads the next one, and sets no deadlines.
//
// While Raft waits for the rest of a snapshot, its replica does not vote. So the wait ends early if the message has
// stopped or trickles, the sender's heartbeats have stopped too, and another peer calls, which only a candidate or a
// new leader does.
type incomingConn struct {
	net.Conn
	limit, heartbeat time.Duration
	peer             *caller
	callers          *sync.Map   // *caller by node
	trickle          *trickle    // of all incoming connections
	begun            atomic.Bool // a part of a message has arrived that is not answered yet

	late   time.Duration // by how much that message is behind slowestRate
	others uint64        // the reads from other peers at its beginning, or at the sender's last heartbeat
}

// caller is what all Raft connections from one peer have seen.
type caller struct {
	reads    atomic.Uint64
	answered atomic.Pointer[time.Time] // its last whole message; nil before the first
}

const (
	// silentBeats is the number of heartbeat timeouts without a whole message after which a peer counts as gone. One may
	// pass while this process is paused.
	silentBeats = 2
	// A message trickles while it is trickleAfter behind slowestRate. That is in bytes a second, and a fifth of the
	// link that a replica needs to catch up.
	slowestRate  = 128 << 10
	trickleAfter = 2 * time.Second
)

// trickle has the time until which a message counts as trickling.
type trickle struct{ until atomic.Pointer[time.Time] }

func (t *trickle) lasts() bool {
	until := t.until.Load()
	return until != nil && time.Now().Before(*until)
}

// Read implements net.Conn.
func (c *incomingConn) Read(p []byte) (int, error) {
	if !c.begun.Load() {
		n, err := c.readUntil(p, time.Time{})
		c.late, c.others = 0, c.readsOfOthers()
		return n, err
	}
	for end := time.Now().Add(c.limit); ; {
		began := time.Now()
		n, err := c.readUntil(p, began.Add(min(c.heartbeat, time.Until(end))))
		c.countWait(n, min(time.Since(began), c.heartbeat)) // beyond that, this process was paused
		waits := n == 0 && errors.Is(err, os.ErrDeadlineExceeded)
		if c.isAbandoned() || waits && time.Until(end) <= 0 {
			return 0, c.giveUp()
		}
		if !waits {
			return n, err
		}
	}
}

// isAbandoned reports whether the message is late, its sender's heartbeats have stopped, and another peer has called since.
func (c *incomingConn) isAbandoned() bool {
	silence := c.limit
	if last := c.peer.answered.Load(); last != nil {
		silence = time.Since(*last)
	}
	if silence < c.heartbeat {
		c.others = c.readsOfOthers()
	}
	return min(c.late, silence) >= silentBeats*c.heartbeat && c.readsOfOthers() != c.others
}

func (c *incomingConn) readsOfOthers() (sum uint64) {
	for _, other := range c.callers.Range {
		if other != c.peer {
			sum += other.(*caller).reads.Load()
		}
	}
	return sum
}

// countWait counts a wait that has brought n bytes of a message.
func (c *incomingConn) countWait(n int, waited time.Duration) {
	if c.late = max(0, c.late+waited-time.Duration(n)*time.Second/slowestRate); c.late >= trickleAfter {
		c.trickle.until.Store(new(time.Now().Add(c.heartbeat + trickleAfter))) // the next message takes that long to tell
	}
}

// giveUp closes the connection, or Raft would wait for the rest of the message again, or take it for the next one.
func (c *incomingConn) giveUp() error {
	_ = c.Close() // the timeout is the error
	return os.ErrDeadlineExceeded
}

func (c *incomingConn) readUntil(p []byte, deadline time.Time) (int, error) {
	if err := c.SetReadDeadline(deadline); err != nil {
		return 0, err
	}
	n, err := c.Conn.Read(p)
	if n > 0 {
		c.begun.Store(true)
		c.peer.reads.Add(1)
	}
	return n, err
}

// Write implements net.Conn.
func (c *incomingConn) Write(p []byte) (int, error) {
	c.begun.Store(false)
	c.peer.answered.Store(new(time.Now()))
	if err := c.SetWriteDeadline(time.Now().Add(c.limit)); err != nil {
		return 0, err
	}
	return c.Conn.Write(p)
}
