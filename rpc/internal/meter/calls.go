package meter

import (
	"context"
	"time"

	"google.golang.org/grpc/peer"
)

// A gRPC call counts from its first frame to its last. The bytes of a request count from their arrival until a stream's
// handler takes them, or until a unary call ends. The bytes of an answer count until they are written to the
// connection.

const (
	// RequestTimeout is the longest time that the server waits for the rest of a request.
	RequestTimeout = 30 * time.Second
	// AnswerTimeout is the longest time that an answer may wait while the caller takes none of it.
	AnswerTimeout = 30 * time.Second

	// guaranteedCalls is how many calls a connection may always have, even beyond the limits of the budget.
	guaranteedCalls = 4
	// MessageHead is the bytes before each message: compressed u8 | length u32. The server knows no compression.
	MessageHead = 5
)

// Call is one stream of a connection. A call over HTTP has a nil *Call, whose methods count nothing.
type Call struct {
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

// CallOf returns the call of a handler's context; nil if it did not come over a metered connection.
func CallOf(ctx context.Context) *Call {
	c, _ := ctx.Value(callKey{}).(*Call)
	return c
}

// BeginCall admits a call before gRPC reads its request or starts its handler.
func BeginCall(ctx context.Context) (context.Context, error) {
	p, _ := peer.FromContext(ctx)
	conn := p.LocalAddr.(meteredAddr).conn
	conn.mu.Lock()
	defer conn.mu.Unlock()
	if len(conn.calls) >= guaranteedCalls {
		if err := conn.holder.CheckCalls(); err != nil {
			return ctx, err
		}
	}
	c := &Call{conn: conn, receiving: true}
	conn.calls[conn.newest] = c
	conn.holder.Count(1, 0)
	return context.WithValue(ctx, callKey{}, c), nil
}

// Address returns the remote address of the call's connection. The call must not be nil.
func (c *Call) Address() string { return c.conn.holder.address }

// change runs f under the connection's lock, and counts the call anew.
func (c *Call) change(f func()) {
	if c == nil {
		return
	}
	c.conn.mu.Lock()
	defer c.conn.mu.Unlock()
	f()
	c.recount()
}

// recount brings the holder's usage up to date. The caller holds the connection's mu.
func (c *Call) recount() {
	if now := int64(c.requests + c.kept + min(c.answers, LargestAnswer)); now != c.counted && !c.ended {
		c.conn.holder.Count(0, now-c.counted)
		c.counted = now
	}
}

// AwaitRequest notes that the handler waits for a request.
func (c *Call) AwaitRequest(mayIdle bool) {
	c.change(func() { c.receiving, c.mayIdle = true, mayIdle })
}

// GotRequest notes that the handler has taken a request, and stops counting so many of its bytes.
func (c *Call) GotRequest(bytes int) {
	c.change(func() { c.receiving, c.requestWait, c.requests = false, 0, c.requests-bytes })
}

// AddKept changes the bytes that the handler keeps for the caller.
func (c *Call) AddKept(bytes int) { c.change(func() { c.kept += bytes }) }

// AddAnswer notes a message of so many bytes, before it goes to gRPC.
func (c *Call) AddAnswer(bytes int) { c.change(func() { c.answers += MessageHead + bytes }) }

// received counts a frame from the caller.
func (c *meteredConn) received(f frameHead) {
	c.newest = f.stream
	switch f.kind {
	case frameData:
		c.onCall(f.stream, func(call *Call) { call.requests += f.data })
	case frameReset:
		c.endCall(f.stream)
	}
}

// sent counts a frame to the caller.
func (c *meteredConn) sent(f frameHead) {
	switch {
	case f.kind == frameData:
		c.onCall(f.stream, func(call *Call) { call.answers, call.answerWait = call.answers-f.data, 0 })
	case f.kind == frameReset, f.kind == frameHeaders && f.flags&flagEnd != 0:
		c.endCall(f.stream)
	}
}

func (c *meteredConn) endCall(stream uint32) {
	c.onCall(stream, func(call *Call) {
		call.ended = true
		delete(c.calls, stream)
		c.holder.Count(-1, -call.counted)
	})
}

// onCall changes the call of a stream, if it has one.
func (c *meteredConn) onCall(stream uint32, change func(*Call)) {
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
		case call.requestWait > RequestTimeout:
			c.holder.evict("a request was not complete in time")
		case call.answerWait > AnswerTimeout:
			c.holder.evict("an answer was not read in time")
		}
	}
}
