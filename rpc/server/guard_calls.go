package server

import (
	"context"
	"time"

	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/tap"
)

// A gRPC call counts from its first frame to its last. The bytes of a request count from their arrival until a stream's
// handler takes them, or until a unary call ends. The bytes of an answer count until they are written to the connection.

const (
	// RequestPatience is the longest time that the server waits for the rest of a request.
	RequestPatience = 30 * time.Second
	// AnswerPatience is the longest time that an answer may wait while the caller takes none of it.
	AnswerPatience = 30 * time.Second

	// guaranteedCalls is how many calls a connection may always have, even beyond the limits of the budget.
	guaranteedCalls = 4
	// messageHead is the bytes before each message: compressed u8 | length u32. The server knows no compression.
	messageHead = 5
)

// meteredCall is one stream of a connection. A call over HTTP has a nil *meteredCall, whose methods do nothing (guard_calls_http.go
// counts it).
type meteredCall struct {
	conn *meteredConn

	// The connection's mu guards the fields below.
	requests, kept, answers int   // bytes that wait for the handler, in the handler, and for the caller
	counted                 int64 // bytes in the holder's usage
	receiving               bool  // the handler waits for a request
	mayIdle                 bool  // the caller need not send one
	ended                   bool
	requestWait, answerWait time.Duration
}

type callKey struct{}

func callOf(ctx context.Context) *meteredCall {
	c, _ := ctx.Value(callKey{}).(*meteredCall)
	return c
}

// beginCall admits a call before gRPC reads its request or starts its handler.
func beginCall(ctx context.Context, _ *tap.Info) (context.Context, error) {
	p, _ := peer.FromContext(ctx)
	conn := p.LocalAddr.(meteredAddr).conn
	conn.mu.Lock()
	defer conn.mu.Unlock()
	if len(conn.calls) >= guaranteedCalls {
		if err := conn.holder.roomForCall(); err != nil {
			return ctx, statusError(err)
		}
	}
	c := &meteredCall{conn: conn, receiving: true}
	conn.calls[conn.newest] = c
	conn.holder.count(1, 0)
	return context.WithValue(ctx, callKey{}, c), nil
}

// change runs f under the connection's lock, and counts the call anew.
func (c *meteredCall) change(f func()) {
	if c == nil {
		return
	}
	c.conn.mu.Lock()
	defer c.conn.mu.Unlock()
	f()
	c.recount()
}

// recount brings the holder's usage up to date. The caller holds the connection's mu.
func (c *meteredCall) recount() {
	if now := int64(c.requests + c.kept + min(c.answers, largestAnswer)); now != c.counted && !c.ended {
		c.conn.holder.count(0, now-c.counted)
		c.counted = now
	}
}

// awaitRequest notes that the handler waits for a request.
func (c *meteredCall) awaitRequest(mayIdle bool) {
	c.change(func() { c.receiving, c.mayIdle = true, mayIdle })
}

// gotRequest notes that the handler has taken a request, and stops counting so many of its bytes.
func (c *meteredCall) gotRequest(bytes int) {
	c.change(func() { c.receiving, c.requestWait, c.requests = false, 0, c.requests-bytes })
}

// addKept changes the bytes that the handler keeps for the caller.
func (c *meteredCall) addKept(bytes int) { c.change(func() { c.kept += bytes }) }

// addAnswer notes a message of so many bytes, before it goes to gRPC.
func (c *meteredCall) addAnswer(bytes int) { c.change(func() { c.answers += messageHead + bytes }) }

// received counts a frame from the caller.
func (c *meteredConn) received(f frameHead) {
	c.newest = f.stream
	switch f.kind {
	case frameData:
		c.onCall(f.stream, func(call *meteredCall) { call.requests += f.data })
	case frameReset:
		c.endCall(f.stream)
	}
}

// sent counts a frame to the caller.
func (c *meteredConn) sent(f frameHead) {
	switch {
	case f.kind == frameData:
		c.onCall(f.stream, func(call *meteredCall) { call.answers, call.answerWait = call.answers-f.data, 0 })
	case f.kind == frameReset, f.kind == frameHeaders && f.flags&flagEnd != 0:
		c.endCall(f.stream)
	}
}

func (c *meteredConn) endCall(stream uint32) {
	c.onCall(stream, func(call *meteredCall) {
		call.ended = true
		delete(c.calls, stream)
		c.holder.count(-1, -call.counted)
	})
}

// onCall changes the call of a stream, if it has one.
func (c *meteredConn) onCall(stream uint32, change func(*meteredCall)) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if call := c.calls[stream]; call != nil {
		change(call)
		call.recount()
	}
}

// tick adds a second to the waits of all calls, and ends the connection if one has waited too long.
func (c *meteredConn) tick() {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, call := range c.calls {
		if call.receiving && (call.requests > 0 || !call.mayIdle) {
			call.requestWait += time.Second
		}
		if call.answers > 0 {
			call.answerWait += time.Second
		}
		switch {
		case call.requestWait > RequestPatience:
			c.holder.evict("a request was not complete in time")
		case call.answerWait > AnswerPatience:
			c.holder.evict("an answer was not read in time")
		}
	}
}
