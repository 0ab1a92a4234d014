package admission

import (
	"context"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster/internal/peers"
	"github.com/holdfast-rollup/holdfast/cluster/internal/task"
	"github.com/holdfast-rollup/holdfast/cluster/proto/holdfast/peer/v1"
)

const (
	// copyTimeout is how long a possible copy waits for the first answer at its own address. It is long, so that a busy
	// original is not overlooked.
	copyTimeout = 5 * time.Second
	// clonePause is the time between two calls to a process that runs under this replica's id.
	clonePause = time.Second
	// cloneExpiry is how long a clone counts as running after its last call.
	cloneExpiry = 5 * clonePause
)

// cloneWatch detects a second process under this replica's id.
type cloneWatch struct {
	self      string
	process   uint64 // random id of this process
	peers     *peers.Set
	simulated bool
	logger    *slog.Logger

	addr     atomic.Pointer[string] // where the other process answers, while it does
	calledNs atomic.Int64           // when the other process last called this one, in Unix nanoseconds
}

// await blocks while another process answers at this member's address.
func (c *cloneWatch) await(ctx context.Context, mayBeCopy func() bool) {
	for ctx.Err() == nil {
		timeout := askTimeout
		if c.addr.Load() == nil && mayBeCopy() {
			timeout = copyTimeout
		}
		addr := c.find(ctx, timeout)
		if addr == "" {
			c.addr.Store(nil)
			return
		}
		if c.addr.Swap(&addr) == nil {
			c.logger.Error("another process runs under this replica's name: "+
				"this one takes no part until that one has exited; stop one of the two", slog.String("address", addr))
		}
		task.Sleep(ctx, clonePause)
	}
}

// find returns this member's address if another process answers there under the same id. A process that has answered
// once counts until its host refuses connections: a silent one may be busy or partitioned, and still votes.
func (c *cloneWatch) find(ctx context.Context, timeout time.Duration) string {
	call, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	self, _ := c.peers.Peer(c.self)
	client, err := c.peers.Client(c.self)
	if err != nil {
		return ""
	}
	resp, err := client.Exchange(call, &peerv1.ExchangeRequest{Status: c.identity()})
	if err != nil {
		c.peers.Forget(c.self)
		if c.addr.Load() != nil && (c.simulated || !peers.RefusesConnections(ctx, self.Addr)) {
			return self.Addr
		}
		return ""
	}
	if resp.GetStatus().GetNode() != c.self || resp.GetStatus().GetProcess() == c.process {
		return ""
	}
	return self.Addr
}

func (c *cloneWatch) identity() *peerv1.NodeStatus {
	return &peerv1.NodeStatus{Node: c.self, Process: c.process}
}

func (c *cloneWatch) calledRecently() bool {
	return time.Since(time.Unix(0, c.calledNs.Load())) < cloneExpiry
}

// AnswerOwnName answers a status exchange from a caller with this replica's id: this process itself, or a clone.
func (g *Gate) AnswerOwnName(caller *peerv1.NodeStatus) *peerv1.ExchangeResponse {
	c := g.clones
	if caller.GetProcess() != c.process {
		if last := c.calledNs.Swap(time.Now().UnixNano()); time.Since(time.Unix(0, last)) > cloneExpiry {
			c.logger.Error("another process runs under this replica's name, on a copy of its directory: stop it")
		}
	}
	return &peerv1.ExchangeResponse{Status: c.identity()}
}
