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
)

// testimony says whether the other replicas can rely on this node's promises.
type testimony struct {
	node *Node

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
	// copyLimit is how long a directory that may be a copy waits for the first answer at its own address. A busy original
	// must not be taken for none.
	copyLimit = 5 * time.Second
	// doublePause is the time between two looks at a process that runs under this replica's name.
	doublePause = time.Second
)

var errUnproven = errors.New("cluster: this replica has not asked the others yet what they remember of it")

// prove asks the others what they remember of this replica. From then on the replica takes part, unless another one
// remembers a promise that this one forgot.
func (ty *testimony) prove() {
	n := ty.node
	if !n.entrance.uninvited.Load() { // or else it has no promises to prove
		ty.awaitAlone()
		ty.askVoters()
	}
	if n.life.Err() != nil {
		return // a node that closes while it waits has proved nothing
	}
	if err := ty.adoptFiles(); err != nil {
		n.fatal(err)
		return
	}
	ty.unproven.Store(false)
}

// awaitAlone waits while another process answers at this member's address under this replica's name.
func (ty *testimony) awaitAlone() {
	n := ty.node
	for n.life.Err() == nil {
		addr := ty.answersElsewhere()
		if addr == "" {
			ty.double.Store(nil)
			return
		}
		if ty.double.Swap(&addr) == nil {
			n.logger.Error("another process runs under this replica's name: this one takes no part until that one has ended; stop one of the two", slog.String("address", addr))
		}
		sleep(n.life, doublePause)
	}
}

// answersElsewhere returns this member's address if another process answers there under this replica's name. A process
// that has answered before counts until its host refuses connections: a silent one may be busy or cut off, and still votes.
func (ty *testimony) answersElsewhere() string {
	n := ty.node
	limit := proveLimit
	if ty.double.Load() == nil && ty.mayBeCopy() {
		limit = copyLimit
	}
	ctx, cancel := context.WithTimeout(n.life, limit)
	defer cancel()
	self, _ := n.book.peer(n.cfg.NodeID)
	client, err := n.peers.client(n.cfg.NodeID)
	if err != nil {
		return ""
	}
	resp, err := client.Exchange(ctx, &peerv1.ExchangeRequest{Status: &peerv1.NodeStatus{Node: n.cfg.NodeID, Process: ty.process}})
	if err != nil {
		n.peers.forget(n.cfg.NodeID)
		if ty.double.Load() != nil && (n.mux == nil || !refused(n.life, self.Addr)) {
			return self.Addr
		}
		return ""
	}
	if resp.GetStatus().GetNode() != n.cfg.NodeID || resp.GetStatus().GetProcess() == ty.process {
		return ""
	}
	return self.Addr
}

// meetDouble answers a caller that uses this replica's own name.
func (ty *testimony) meetDouble(said *peerv1.NodeStatus) *peerv1.ExchangeResponse {
	if said.GetProcess() != ty.process {
		if last := ty.doubled.Swap(time.Now().UnixNano()); time.Since(time.Unix(0, last)) > doubleNoted {
			ty.node.logger.Error("another process runs under this replica's name, on a copy of its directory: stop it")
		}
	}
	return &peerv1.ExchangeResponse{Status: &peerv1.NodeStatus{Node: ty.node.cfg.NodeID, Process: ty.process}}
}

// doubleNoted is for how long after its last call another process counts as running.
const doubleNoted = 5 * doublePause

// recall takes the promises that another replica remembers of this one. If this replica forgot one of them, it takes no
// part any more.
func (ty *testimony) recall(by string, p *peerv1.Promise) {
	if p == nil || ty.node.entrance.uninvited.Load() {
		return
	}
	if forgotten := ty.forgotten(p); forgotten != "" {
		ty.node.entrance.disown(by + " remembers " + forgotten)
	}
}

// forgotten names a promise in p that this replica does not know of; empty if it knows them all.
func (ty *testimony) forgotten(p *peerv1.Promise) string {
	n := ty.node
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

// problem says what is wrong with the promises of this replica or of another; empty if nothing is.
func (ty *testimony) problem() string {
	r, kept, double, awaited := ty.node.entrance.refill.Load(), ty.kept.Load(), ty.double.Load(), ty.awaited.Load()
	switch {
	case double != nil: // first: a copy also lacks what its original has promised since
		return "takes no part: another process runs under its name at " + *double
	case r != nil && r.Forgot:
		return "forgot what it promised: " + r.Reason
	case awaited != nil:
		return "takes no part: its directory may be an older copy, and it waits for " + *awaited
	case kept != nil:
		return fmt.Sprintf("keeps the committed entries %d to %d, which %s lacks", kept.First, kept.Last, kept.Leader)
	case time.Since(time.Unix(0, ty.doubled.Load())) < doubleNoted:
		return "another process runs under its name, on a copy of its directory"
	}
	return ""
}
