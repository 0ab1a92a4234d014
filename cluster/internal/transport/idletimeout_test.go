package transport

import (
	"errors"
	"io"
	"net"
	"os"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

const testIdleLimit = 30 * time.Second

// A transfer ends within the idle limit if the peer reads nothing, however long Raft would wait. It continues if the
// peer reads a byte now and then.
func TestTransferThatDoesNotMoveEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		near, far := net.Pipe()
		defer func() { _ = errors.Join(near.Close(), far.Close()) }()
		c := &outgoingConn{Conn: near, limit: testIdleLimit}
		if err := c.SetDeadline(time.Now().Add(2 * time.Hour)); err != nil {
			t.Fatal(err)
		}
		go func() {
			for range 10 { // slow, and it moves
				time.Sleep(testIdleLimit * 9 / 10)
				_, _ = far.Read(make([]byte, 1))
			}
		}()
		began := time.Now()
		for range 10 {
			if _, err := c.Write([]byte{1}); err != nil {
				t.Fatalf("a slow transfer ended: %v", err)
			}
		}
		if _, err := c.Write([]byte{1}); !errors.Is(err, os.ErrDeadlineExceeded) {
			t.Fatalf("nothing moves: %v", err)
		}
		if took := time.Since(began); took > 10*testIdleLimit {
			t.Errorf("ended after %v", took)
		}
		if err := c.SetWriteDeadline(time.Now().Add(time.Second)); err != nil { // as Raft does for entries
			t.Fatal(err)
		}
		began = time.Now()
		if _, err := c.Write([]byte{1}); !errors.Is(err, os.ErrDeadlineExceeded) || time.Since(began) > time.Second {
			t.Errorf("Raft's own deadline is not kept: %v after %v", err, time.Since(began))
		}
	})
}

// A leader that stops in the middle of a message does not block the receiver. A leader keeps its connection while it is
// silent between messages, or waits for an answer.
func TestReceiverWaitsForNoHalfMessage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		near, far := net.Pipe()
		defer func() { _ = errors.Join(near.Close(), far.Close()) }()
		c := &incomingConn{
			Conn: near, limit: testIdleLimit, heartbeat: time.Hour,
			peer: new(caller), callers: new(sync.Map), trickle: new(trickle),
		}
		message := make([]byte, 4)
		for range 3 {
			go func() {
				time.Sleep(time.Hour)
				_, _ = far.Write(message)
				_, _ = far.Read(make([]byte, 1))
			}()
			if _, err := io.ReadFull(c, message); err != nil {
				t.Fatalf("silent between messages: %v", err)
			}
			time.Sleep(time.Hour) // the request takes long to serve
			if _, err := c.Write([]byte{1}); err != nil {
				t.Fatal(err)
			}
			synctest.Wait()
		}
		go func() { _, _ = far.Write(message[:2]) }()
		began := time.Now()
		if _, err := io.ReadFull(c, message); !errors.Is(err, os.ErrDeadlineExceeded) {
			t.Fatalf("half a message: %v", err)
		}
		if took := time.Since(began); took != testIdleLimit {
			t.Errorf("waited %v", took)
		}
	})
}

// A receiver gives up half a message early only if another peer has called since the sender's heartbeats stopped.
func TestReceiverGivesWayToACandidate(t *testing.T) {
	const beat, stop = time.Second, 10 * time.Second
	for calls, want := range map[time.Duration]time.Duration{stop / 2: testIdleLimit, stop + beat*3/2: stop + 2*beat} {
		synctest.Test(t, func(t *testing.T) {
			near, far := net.Pipe()
			defer func() { _ = far.Close() }()
			c, other := &incomingConn{
				Conn: near, limit: testIdleLimit, heartbeat: beat,
				peer: new(caller), callers: new(sync.Map), trickle: new(trickle),
			}, new(caller)
			c.callers.Store("other", other)
			began := time.Now()
			time.AfterFunc(calls, func() { other.reads.Add(1) })
			for at := stop - beat/10; at > 0; at -= beat / 5 {
				time.AfterFunc(at, func() { c.peer.answered.Store(new(time.Now())) })
			}
			go func() { _, _ = far.Write(make([]byte, 2)) }()
			_, err := io.ReadFull(c, make([]byte, 4))
			if took := time.Since(began); !errors.Is(err, os.ErrDeadlineExceeded) || took != want {
				t.Errorf("a call after %v: %v after %v", calls, err, took)
			}
		})
	}
}
