package cluster

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster/internal/peers"
	"github.com/holdfast-rollup/holdfast/cluster/internal/task"
	"github.com/holdfast-rollup/holdfast/cluster/proto/holdfast/peer/v1"
)

// Replicas tell each other their status at a fixed interval (links.go), and whenever one needs a fresh answer. These
// exchanges also carry the promises that the two have recorded of each other (promises.go).

// statusExchange makes this replica's status, and passes the statuses of the others to the parts that act on them.
type statusExchange struct {
	node  *Node
	audit atomic.Pointer[Audit] // this replica's newest audit of the leader's record of L1
}

// own returns this replica's status.
func (sx *statusExchange) own() *peerv1.NodeStatus {
	n := sx.node
	position := n.machine.Position()
	return &peerv1.NodeStatus{
		Node:           n.cfg.NodeID,
		Lineage:        position.Lineage[:],
		Term:           n.raft.CurrentTerm(),
		LastIndex:      n.raft.LastIndex(),
		CommitIndex:    n.raft.CommitIndex(),
		AppliedIndex:   n.machine.AppliedIndex(),
		Leader:         n.IsLeader(),
		LastWriteUs:    n.stores.Writes.LastUs.Load(),
		Audit:          sx.audit.Load().proto(),
		RpcAddress:     n.self().RPCAddr,
		Installing:     n.stores.Config.Installing(),
		Version:        n.cfg.Seams.Version,
		Waiting:        n.gate.uninvited.Load(),
		Refill:         n.gate.refill.Load().WantsVote(),
		EmptyDirectory: n.gate.empty.Load(),
		BeganWith:      n.dir.Began(),
		DiskRefuses:    n.disk.Refuses(),
		SlowestWriteUs: n.diskWatch.slowestUs.Load(),
		WallClockMs:    n.clock.WallMs(),
		Process:        n.amnesia.process,
		Unproven:       n.amnesia.pending.Load(),
		Biography:      n.promises.runs(),
		MemoryProblem:  n.amnesia.problem(),
		History:        n.promises.history(),
	}
}

// receive takes a peer's status. If the peer leads and its version is more than one away from this replica's, this
// replica's process ends.
func (sx *statusExchange) receive(s *peerv1.NodeStatus) {
	n := sx.node
	if s.GetUnproven() { // the process may be another one than the member's
		return
	}
	n.promises.noteRuns(s.GetNode(), s.GetBiography())
	n.amnesia.compareHistory(s.GetNode(), s.GetHistory())
	n.peers.Record(s, n.machine.AppliedIndex())
	if err := checkVersion(s.GetNode(), n.cfg.Seams.Version, s.GetVersion()); err != nil && s.GetLeader() {
		n.fatal(err)
	}
}

// exchange exchanges statuses with another replica, and the promises that each has recorded of the other.
func (sx *statusExchange) exchange(ctx context.Context, id string, client *peers.Conn) (*peerv1.ExchangeResponse, error) {
	n := sx.node
	resp, err := client.Exchange(ctx, &peerv1.ExchangeRequest{Status: sx.own(), Remembered: n.promises.promise(id)})
	if err != nil {
		return nil, err //nolint:wrapcheck // its callers drop it or look at its code
	}
	sx.receive(resp.GetStatus())
	n.amnesia.comparePromises(id, resp.GetRemembered())
	return resp, nil
}

// ask exchanges the status with one replica; nil without an answer.
func (sx *statusExchange) ask(id string, limit time.Duration) *peerv1.ExchangeResponse {
	n := sx.node
	ctx, cancel := context.WithTimeout(n.tasks.Context(), limit)
	defer cancel()
	client, err := n.peers.Client(id)
	if err != nil {
		return nil
	}
	resp, err := sx.exchange(ctx, id, client)
	if err != nil {
		n.peers.Forget(id) // otherwise the client would go on dialling a peer that does not know this node yet
		return nil
	}
	return resp
}

// askAll exchanges the status with every replica that this one knows of, side by side. It returns the answers by id.
func (sx *statusExchange) askAll(limit time.Duration) map[string]*peerv1.ExchangeResponse {
	n := sx.node
	answers := map[string]*peerv1.ExchangeResponse{}
	var mu sync.Mutex // guards answers
	var asked sync.WaitGroup
	for _, id := range n.peers.Others() {
		asked.Go(func() {
			if resp := sx.ask(id, limit); resp != nil {
				mu.Lock()
				defer mu.Unlock()
				answers[id] = resp
			}
		})
	}
	asked.Wait()
	return answers
}

// Exchange serves the peer service.
func (s *peerServer) Exchange(ctx context.Context, req *peerv1.ExchangeRequest) (*peerv1.ExchangeResponse, error) {
	n, said := s.node, req.GetStatus()
	if said.GetNode() == n.cfg.NodeID {
		return n.amnesia.answerClone(said), nil
	}
	n.amnesia.comparePromises(said.GetNode(), req.GetRemembered())
	before, known := n.peers.Last(said.GetNode())
	if n.statuses.receive(said); !known || statusDiffers(before.Status, said) {
		// Only after a change: otherwise two waiting replicas would ask each other in turns without a pause.
		task.Signal(n.gate.statusChanged)
	}
	resp := &peerv1.ExchangeResponse{Remembered: n.promises.promise(said.GetNode())}
	resp.Invited, resp.Voter = n.reconfig.invites(said.GetNode())
	if resp.Invited && said.GetWaiting() { // a former leader may not know that the vote was given back since
		_, err := n.ConfirmLeadership(ctx)
		resp.Invited = err == nil
	}
	resp.Removed = !said.GetWaiting() && n.reconfig.removed(ctx, said.GetNode())
	resp.Status = n.statuses.own() // taken last, so that its commit index covers the change that took the vote
	return resp, nil
}

// statusDiffers reports whether a status changed in a field that a waiting replica acts on.
func statusDiffers(before, now *peerv1.NodeStatus) bool {
	return before.GetLeader() != now.GetLeader() || before.GetWaiting() != now.GetWaiting() ||
		before.GetEmptyDirectory() != now.GetEmptyDirectory() || !slices.Equal(before.GetBeganWith(), now.GetBeganWith())
}
