package peers

import (
	"context"
	"errors"
	"net"
	"syscall"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster/internal/task"
)

const (
	refusalTimeout = 250 * time.Millisecond
	refusalRetry   = 3 * time.Millisecond
)

// RefusesConnections reports whether the host at an address refuses TCP connections, which shows that no process
// listens there. Silence shows nothing. The kernel of a dying process may close its connections before its listener,
// and accepts new ones until then, so a successful connection is retried for a while.
func RefusesConnections(ctx context.Context, addr string) bool {
	ctx, cancel := context.WithTimeout(ctx, refusalTimeout)
	defer cancel()
	for ctx.Err() == nil {
		conn, err := (&net.Dialer{}).DialContext(ctx, "tcp", addr)
		if errors.Is(err, syscall.ECONNREFUSED) {
			return true
		}
		if err == nil {
			_ = conn.Close()
		}
		task.Sleep(ctx, refusalRetry)
	}
	return false
}
