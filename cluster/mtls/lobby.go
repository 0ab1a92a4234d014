package mtls

import (
	"container/list"
	"net"
	"sync"
)

// At most limit connections wait at any time.

// Lobby holds connections that have not proven their identity. When it is full, it closes the oldest one: a client
// that is slow on purpose makes room for an honest one.
type Lobby struct {
	limit int

	mu      sync.Mutex // guards waiting
	waiting *list.List // of net.Conn, the oldest first
}

// NewLobby makes a lobby for limit connections.
func NewLobby(limit int) *Lobby { return &Lobby{limit: limit, waiting: list.New()} }

// Enter puts a connection in; leave takes it out again and must be called.
func (l *Lobby) Enter(c net.Conn) (leave func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.waiting.Len() >= l.limit {
		oldest := l.waiting.Front()
		_ = l.waiting.Remove(oldest).(net.Conn).Close()
	}
	e := l.waiting.PushBack(c)
	return func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.waiting.Remove(e) // nothing if it was evicted
	}
}
