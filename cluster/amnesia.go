package cluster

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster/internal/peers"
	"github.com/holdfast-rollup/holdfast/cluster/internal/task"
	"github.com/holdfast-rollup/holdfast/cluster/proto/holdfast/peer/v1"
)

// amnesiaCheck finds out whether this replica has forgotten a promise, or shares its name with a clone: a second
// process on a copy of its directory. promises.go has the argument.
type amnesiaCheck struct {
	node *Node

	process       uint64                         // random number of this process, drawn at open
	pending       atomic.Bool                    // the others have not been asked yet
	awaited       atomic.Pointer[string]         // the voters that this replica waits for, because it may be a copy
	cloneAddr     atomic.Pointer[string]         // address at which a clone answers, while it does
	cloneCalledNs atomic.Int64                   // when a clone last called here, in Unix nanoseconds
	conflict      atomic.Pointer[CommittedError] // committed entries that a leader wanted deleted
	forks         sync.Map                       // *CommittedError by id of a replica with another history
}

const (
	// askLimit is how long a starting replica waits for another one that neither answers nor refuses the connection.
	askLimit = 500 * time.Millisecond
	// copyLimit is how long a directory that may be a copy waits for the first answer at its own address. A busy
	// original must not be taken for none.
	copyLimit = 5 * time.Second
	// clonePause is the time between two calls to a process that runs under this replica's name.
	clonePause = time.Second
)

var errUnchecked = errors.New("cluster: this replica has not asked the others yet what they remember of it")

// run asks the others for their records of this replica. From then on the replica takes part, unless another one
// remembers a promise that this one forgot.
func (ac *amnesiaCheck) run() {
	n := ac.node
	if !n.gate.uninvited.Load() { // an uninvited replica has no promises to check
		ac.awaitNoClone()
		ac.askVoters()
	}
	if n.tasks.Context().Err() != nil {
		return // a node that closes while it waits has checked nothing
	}
	if err := ac.adoptFiles(); err != nil {
		n.fatal(err)
		return
	}
	ac.pending.Store(false)
}

// awaitNoClone waits while another process answers at this member's address under this replica's name.
func (ac *amnesiaCheck) awaitNoClone() {
	n := ac.node
	for n.tasks.Context().Err() == nil {
		addr := ac.findClone()
		if addr == "" {
			ac.cloneAddr.Store(nil)
			return
		}
		if ac.cloneAddr.Swap(&addr) == nil {
			n.logger.Error("another process runs under this replica's name: this one takes no part until that one has ended; stop one of the two", slog.String("address", addr))
		}
		task.Sleep(n.tasks.Context(), clonePause)
	}
}

// findClone returns this member's address if another process answers there under this replica's name. A process that
// has answered before counts until its host refuses connections: a silent one may be busy or cut off, and still votes.
func (ac *amnesiaCheck) findClone() string {
	n := ac.node
	limit := askLimit
	if ac.cloneAddr.Load() == nil && ac.mayBeCopy() {
		limit = copyLimit
	}
	ctx, cancel := context.WithTimeout(n.tasks.Context(), limit)
	defer cancel()
	self, _ := n.peers.Peer(n.cfg.NodeID)
	client, err := n.peers.Client(n.cfg.NodeID)
	if err != nil {
		return ""
	}
	resp, err := client.Exchange(ctx, &peerv1.ExchangeRequest{Status: &peerv1.NodeStatus{Node: n.cfg.NodeID, Process: ac.process}})
	if err != nil {
		n.peers.Forget(n.cfg.NodeID)
		if ac.cloneAddr.Load() != nil && (n.mux == nil || !peers.RefusesConnections(n.tasks.Context(), self.Addr)) {
			return self.Addr
		}
		return ""
	}
	if resp.GetStatus().GetNode() != n.cfg.NodeID || resp.GetStatus().GetProcess() == ac.process {
		return ""
	}
	return self.Addr
}

// answerClone answers a caller that uses this replica's own name.
func (ac *amnesiaCheck) answerClone(said *peerv1.NodeStatus) *peerv1.ExchangeResponse {
	if said.GetProcess() != ac.process {
		if last := ac.cloneCalledNs.Swap(time.Now().UnixNano()); time.Since(time.Unix(0, last)) > cloneExpiry {
			ac.node.logger.Error("another process runs under this replica's name, on a copy of its directory: stop it")
		}
	}
	return &peerv1.ExchangeResponse{Status: &peerv1.NodeStatus{Node: ac.node.cfg.NodeID, Process: ac.process}}
}

// cloneExpiry is how long a clone counts as running after its last call.
const cloneExpiry = 5 * clonePause

// comparePromises takes the promises that another replica remembers of this one. If this replica forgot one of them, it
// takes no part any more.
func (ac *amnesiaCheck) comparePromises(by string, p *peerv1.Promise) {
	if p == nil || ac.node.gate.uninvited.Load() {
		return
	}
	if forgotten := ac.forgotten(p); forgotten != "" {
		ac.node.gate.requestRefill(by + " remembers " + forgotten)
	}
}

// forgotten names a promise in p that this replica does not know of; empty if it knows them all.
func (ac *amnesiaCheck) forgotten(p *peerv1.Promise) string {
	n := ac.node
	own := n.promises.runs()
	switch {
	case p.GetInvited() < own.GetInvited():
		return "" // its promises from before the invitation were annulled
	case p.GetInvited() > own.GetInvited():
		return fmt.Sprintf("that this replica was filled when entry %d was committed, but its directory is from before that", p.GetInvited())
	case !includesRun(own, p):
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

// problem says what is wrong with the promises of this replica or of another; empty if nothing is.
func (ac *amnesiaCheck) problem() string {
	r, conflict, clone, awaited := ac.node.gate.refill.Load(), ac.conflict.Load(), ac.cloneAddr.Load(), ac.awaited.Load()
	switch {
	case clone != nil: // first, because a clone also lacks the later promises of its original
		return "takes no part: another process runs under its name at " + *clone
	case r != nil && r.Forgot:
		return "forgot what it promised: " + r.Reason
	case awaited != nil:
		return "takes no part: its directory may be an older copy, and it waits for " + *awaited
	case conflict != nil:
		return fmt.Sprintf("keeps the committed entries %d to %d, which %s lacks", conflict.First, conflict.Last, conflict.Leader)
	case time.Since(time.Unix(0, ac.cloneCalledNs.Load())) < cloneExpiry:
		return "another process runs under its name, on a copy of its directory"
	}
	return ""
}
