package server

import (
	"net"
	"net/http"
	"sync"
	"time"

	"github.com/holdfast-rollup/holdfast/rpc/internal/meter"
)

// A caller over HTTP has the same limits of time and connections as one over gRPC. An Exchange limits the time of the
// API's requests and answers. A stream may last for ever, as long as the caller reads each part in time.

const (
	// HeaderPatience is the longest time for the headers of an HTTP request. For the first request it includes the TLS
	// handshake.
	HeaderPatience = 5 * time.Second
	// IdlePatience is how long an HTTP connection stays open without a request.
	IdlePatience = 2 * time.Minute

	// For requests outside the API: metrics, health, the console, and profiles, which take long.
	pageRequest = 10 * time.Second
	pageAnswer  = 90 * time.Second
)

// HTTPServer makes a server for h with these limits.
func HTTPServer(h http.Handler) *http.Server {
	return &http.Server{
		Handler: h, ReadHeaderTimeout: HeaderPatience, ReadTimeout: pageRequest, WriteTimeout: pageAnswer,
		IdleTimeout: IdlePatience, MaxHeaderBytes: maxHeaderBytes,
	}
}

// MaxScrapes is how often a replica gathers its metrics in a second. Further scrapes wait.
const MaxScrapes = 20

// LimitScrapes makes the hosts that ask for metrics take turns.
func (s *Server) LimitScrapes(metrics http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if err := s.scrapes.Turn(r.Context(), callerByHTTP(r), time.Second/MaxScrapes); err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
			return
		}
		metrics.ServeHTTP(w, r)
	})
}

// LimitConnections returns a listener that closes a new connection at once if MaxConnections are open, or
// CallerConnections from its host. So one host cannot take the connections of all others.
func LimitConnections(l net.Listener) net.Listener {
	return &limitedListener{Listener: l, hosts: map[string]int{}}
}

// limitedListener counts the connections that a listener has accepted.
type limitedListener struct {
	net.Listener

	mu    sync.Mutex // guards the fields below
	open  int
	hosts map[string]int
}

// Accept implements net.Listener.
func (c *limitedListener) Accept() (net.Conn, error) {
	for {
		conn, err := c.Listener.Accept()
		if err != nil {
			return nil, err
		}
		if host := meter.Host(conn.RemoteAddr()); c.enter(host) {
			return &limitedConn{Conn: conn, leave: sync.OnceFunc(func() { c.leave(host) })}, nil
		}
		_ = conn.Close()
	}
}

func (c *limitedListener) enter(host string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.open == MaxConnections || c.hosts[host] == CallerConnections {
		return false
	}
	c.open++
	c.hosts[host]++
	return true
}

func (c *limitedListener) leave(host string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.open--
	if c.hosts[host]--; c.hosts[host] == 0 {
		delete(c.hosts, host)
	}
}

// limitedConn is a connection that is counted until it is closed.
type limitedConn struct {
	net.Conn
	leave func()
}

// Close implements net.Conn.
func (m *limitedConn) Close() error {
	m.leave()
	return m.Conn.Close()
}
