package simulation

import (
	"io"
	"reflect"
	"time"

	"github.com/hashicorp/raft"

	"github.com/holdfast-rollup/holdfast/cluster"
)

// lossNoticed is how long a caller waits for a message that is lost.
const lossNoticed = 30 * time.Millisecond

// transport is a layer around Raft's transport, which sees the requests that TLS hides from the network. It loses and
// repeats some, and lets a scene choose among them. It implements cluster.Wire.
type transport struct {
	cluster.Wire
	process *process
}

// isHeartbeat is raft.NetworkTransport's rule.
func isHeartbeat(request any) bool {
	q, ok := request.(*raft.AppendEntriesRequest)
	return ok && q.Term != 0 && len(q.Addr) > 0 && q.PrevLogEntry == 0 && q.PrevLogTerm == 0 &&
		len(q.Entries) == 0 && q.LeaderCommitIndex == 0
}

// call makes one call of Raft's.
func (t transport) call(addr raft.ServerAddress, request any, send func() error) error {
	from, n := t.process, t.process.sim.net
	from.sim.trace.step("call", from.replica.id, addr, reflect.TypeOf(request))
	from.step()
	var passes filter
	n.with(func() { passes = n.filter })
	to := n.at(string(addr))
	if (to == nil || passes == nil || passes(from.replica, to.replica, request)) && !n.random.faultOneIn(50) {
		_, streams := request.(*raft.InstallSnapshotRequest)
		if !streams && n.random.faultOneIn(33) {
			_ = send() // it arrives twice
		}
		err := send()
		for tries := 0; err != nil && !streams && n.at(string(addr)) != to && tries < 8; tries++ {
			time.Sleep(retransmission) // the filter has held the request over a restart, which broke the pooled connections
			err = send()
		}
		if !n.random.faultOneIn(50) && !from.isOff() {
			from.step()
			return err
		}
	}
	time.Sleep(lossNoticed)
	return errLost
}

func (t transport) AppendEntries(
	id raft.ServerID, a raft.ServerAddress, q *raft.AppendEntriesRequest, p *raft.AppendEntriesResponse,
) error {
	raise(&t.process.led, q.Term)
	return t.call(a, q, func() error { return t.Wire.AppendEntries(id, a, q, p) })
}

func (t transport) RequestVote(
	id raft.ServerID, a raft.ServerAddress, q *raft.RequestVoteRequest, p *raft.RequestVoteResponse,
) error {
	return t.call(a, q, func() error {
		voter := t.process.sim.net.at(string(a))
		wasAhead := voter != nil && voter.isAheadOf(q)
		err := t.Wire.RequestVote(id, a, q, p)
		if err == nil && p.Granted {
			t.process.sim.net.at(string(a)).granted(q, wasAhead)
		}
		return err
	})
}

func (t transport) RequestPreVote(
	id raft.ServerID, a raft.ServerAddress, q *raft.RequestPreVoteRequest, p *raft.RequestPreVoteResponse,
) error {
	return t.call(a, q, func() error { return t.Wire.RequestPreVote(id, a, q, p) })
}

func (t transport) TimeoutNow(
	id raft.ServerID, a raft.ServerAddress, q *raft.TimeoutNowRequest, p *raft.TimeoutNowResponse,
) error {
	return t.call(a, q, func() error { return t.Wire.TimeoutNow(id, a, q, p) })
}

func (t transport) InstallSnapshot(
	id raft.ServerID, a raft.ServerAddress, q *raft.InstallSnapshotRequest, p *raft.InstallSnapshotResponse,
	r io.Reader,
) error {
	t.process.sim.trace.reach("path", "snapshot from a peer")
	return t.call(a, q, func() error { return t.Wire.InstallSnapshot(id, a, q, p, r) })
}
