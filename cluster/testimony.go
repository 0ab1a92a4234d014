package cluster

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster/proto/holdfast/peer/v1"
	"github.com/holdfast-rollup/holdfast/cluster/storage"
)

// testimony says whether the other replicas can rely on this node's promises.
type testimony struct {
	memory   *memory
	process  uint64                         // random number of this process, drawn at open
	unproven atomic.Bool                    // the others have not been asked yet
	awaited  atomic.Pointer[string]         // the voters that this replica waits for, because it may be a copy
	double   atomic.Pointer[string]         // address at which another process answers under this replica's name, while it does
	doubled  atomic.Int64                   // when another process of this replica's name last called here, in Unix nanoseconds
	kept     atomic.Pointer[CommittedError] // committed entries that a leader wanted deleted
	forks    sync.Map                       // *CommittedError by id of a replica with another history
}

const (
	// proveLimit is how long a starting replica waits for another one that neither answers nor refuses the connection.
	proveLimit = 500 * time.Millisecond
	// doublePause is the time between two looks at a process that runs under this replica's name.
	doublePause = time.Second
)

var errUnproven = errors.New("cluster: this replica has not asked the others yet what they remember of it")

// bearWitness puts the layers that keep this replica's promises between Raft and its stores. It runs once the stores are
// known to be whole.
func (n *Node) bearWitness() (err error) {
	if n.memory, err = openMemory(n.stores.Stable); err != nil {
		return err
	}
	if n.dir == nil {
		n.refill.Store(n.memory.refill())
	}
	n.network.witness.Store(&witness{memory: n.memory, aside: n.standsAside, mayVote: n.mayVote, mayFollow: n.mayFollow})
	n.stores.Log = &keptLog{LogStore: n.stores.Log, node: n}
	return n.stores.Gate(n.dir, n.mayVote)
}

// standsAside reports whether this replica takes no Raft message.
func (n *Node) standsAside() bool { return n.uninvited.Load() || n.unproven.Load() }

// prove asks the others what they remember of this replica. From then on the replica takes part, unless another one
// remembers a promise that this one forgot.
func (n *Node) prove() {
	if !n.uninvited.Load() { // or else it has no promises to prove
		n.awaitAlone()
		n.askVoters()
	}
	if n.life.Err() != nil {
		return // a node that closes while it waits has proved nothing
	}
	if err := n.adoptFiles(); err != nil {
		n.fatal(err)
		return
	}
	n.unproven.Store(false)
}

// awaitAlone waits while another process answers at this member's address under this replica's name.
func (n *Node) awaitAlone() {
	for n.life.Err() == nil {
		addr := n.answersElsewhere()
		if addr == "" {
			n.double.Store(nil)
			return
		}
		if n.double.Swap(&addr) == nil {
			n.logger.Error("another process runs under this replica's name: this one takes no part until that one has ended; stop one of the two", slog.String("address", addr))
		}
		sleep(n.life, doublePause)
	}
}

// answersElsewhere returns this member's address if another process answers there under this replica's name. A process
// that has answered before counts until its host refuses connections: a silent one may be busy or cut off, and still votes.
func (n *Node) answersElsewhere() string {
	ctx, cancel := context.WithTimeout(n.life, proveLimit)
	defer cancel()
	self, _ := n.book.peer(n.cfg.NodeID)
	client, err := n.peers.client(n.cfg.NodeID)
	if err != nil {
		return ""
	}
	resp, err := client.Exchange(ctx, &peerv1.ExchangeRequest{Status: &peerv1.NodeStatus{Node: n.cfg.NodeID, Process: n.process}})
	if err != nil {
		n.peers.forget(n.cfg.NodeID)
		if n.double.Load() != nil && (n.mux == nil || !refused(n.life, self.Addr)) {
			return self.Addr
		}
		return ""
	}
	if resp.GetStatus().GetNode() != n.cfg.NodeID || resp.GetStatus().GetProcess() == n.process {
		return ""
	}
	return self.Addr
}

// meetDouble answers a caller that uses this replica's own name.
func (n *Node) meetDouble(said *peerv1.NodeStatus) *peerv1.ExchangeResponse {
	if said.GetProcess() != n.process {
		if last := n.doubled.Swap(time.Now().UnixNano()); time.Since(time.Unix(0, last)) > doubleNoted {
			n.logger.Error("another process runs under this replica's name, on a copy of its directory: stop it")
		}
	}
	return &peerv1.ExchangeResponse{Status: &peerv1.NodeStatus{Node: n.cfg.NodeID, Process: n.process}}
}

// doubleNoted is for how long after its last call another process counts as running.
const doubleNoted = 5 * doublePause

// exchangeWith exchanges statuses with another replica. Each of the two also tells what it remembers of the other.
func (n *Node) exchangeWith(ctx context.Context, id string, client peerv1.PeerServiceClient) (*peerv1.ExchangeResponse, error) {
	resp, err := client.Exchange(ctx, &peerv1.ExchangeRequest{Status: n.nodeStatus(), Remembered: n.memory.promise(id)})
	if err != nil {
		return nil, err //nolint:wrapcheck // its callers drop it or look at its code
	}
	n.hear(resp.GetStatus())
	n.recall(id, resp.GetRemembered())
	return resp, nil
}

// recall takes the promises that another replica remembers of this one. If this replica forgot one of them, it takes no
// part any more.
func (n *Node) recall(by string, p *peerv1.Promise) {
	if p == nil || n.uninvited.Load() {
		return
	}
	if forgotten := n.forgotten(p); forgotten != "" {
		n.disown(by + " remembers " + forgotten)
	}
}

// forgotten names a promise in p that this replica does not know of; empty if it knows them all.
func (n *Node) forgotten(p *peerv1.Promise) string {
	own := n.memory.biography()
	switch {
	case p.GetInvited() < own.GetInvited():
		return "" // its promises from before the invitation were annulled
	case p.GetInvited() > own.GetInvited():
		return fmt.Sprintf("that this replica was filled when entry %d was committed, but its directory is from before that", p.GetInvited())
	case !contains(own, p):
		return fmt.Sprintf("run %d of this replica up to record %d, but its directory does not: it is an older copy, or another process runs on a copy", p.GetRuns(), p.GetRun().GetBeats())
	}
	for {
		term, last, voted := n.raft.CurrentTerm(), n.raft.LastIndex(), n.stores.VotedIn()
		switch {
		case n.raft.CurrentTerm() != term:
			continue
		case p.GetTerm() > term:
			return fmt.Sprintf("that this replica held entry %d in term %d, but its disk is at term %d with entry %d", p.GetIndex(), p.GetTerm(), term, last)
		case p.GetTerm() == term && p.GetIndex() > last:
			return fmt.Sprintf("that this replica held entry %d in term %d, but its log ends at entry %d", p.GetIndex(), term, last)
		case p.GetVoted() > voted:
			return fmt.Sprintf("a vote of this replica in term %d, but the last one on its disk is of term %d", p.GetVoted(), voted)
		}
		return ""
	}
}

// disown ends this replica's part in the group until a leader has taken its vote and filled it.
func (n *Node) disown(reason string) {
	if !n.uninvited.CompareAndSwap(false, true) {
		return
	}
	r := storage.RefillRecord{}
	if known := n.refill.Load(); known != nil {
		r = *known
	}
	r.Reason, r.Moved, r.Forgot, r.Since = reason, true, true, 0
	n.refill.Store(&r)
	n.logger.Error("this replica has forgotten something that it promised: it gives no vote and acknowledges nothing until the others have filled it; "+
		"if no leader is elected, put back the newest copies of the data directories, or see deploy/runbooks/HoldfastReplicaForgot.md", slog.String("reason", reason))
	if err := n.noteRefill(&r); err != nil { // the next start finds the same again
		n.logger.Warn("the reason for the refill was not noted", slog.Any("error", err))
	}
	n.spawn(n.awaitInvitation)
}

// memoryProblem says what is wrong with the promises of this replica or of another; empty if nothing is.
func (n *Node) memoryProblem() string {
	r, kept, double, awaited := n.refill.Load(), n.kept.Load(), n.double.Load(), n.awaited.Load()
	switch {
	case r != nil && r.Forgot:
		return "forgot what it promised: " + r.Reason
	case double != nil:
		return "takes no part: another process runs under its name at " + *double
	case awaited != nil:
		return "takes no part: its directory may be an older copy, and it waits for " + *awaited
	case kept != nil:
		return fmt.Sprintf("keeps the committed entries %d to %d, which %s lacks", kept.First, kept.Last, kept.Leader)
	case time.Since(time.Unix(0, n.doubled.Load())) < doubleNoted:
		return "another process runs under its name, on a copy of its directory"
	}
	return ""
}
