package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/holdfast-rollup/holdfast/cluster/internal/membership"
	"github.com/holdfast-rollup/holdfast/cluster/internal/peers"
	"github.com/holdfast-rollup/holdfast/cluster/internal/stall"
	"github.com/holdfast-rollup/holdfast/cluster/internal/task"
	"github.com/holdfast-rollup/holdfast/cluster/internal/transport"
	peerv1 "github.com/holdfast-rollup/holdfast/cluster/proto/holdfast/peer/v1"
	"github.com/holdfast-rollup/holdfast/cluster/storage"
)

// Raft's own transfer refuses every write until the follower has answered, and a dead follower never answers. This
// transfer begins only if the follower answers now. Writes wait meanwhile instead of being refused, for a bounded time.
// If leadership stays, they continue here.
//
// A follower wins the election that it is told to hold only if its log ends where this leader's does. So writes wait
// until the follower has the whole log, and then until it has been elected.

const (
	// probeTimeout is the minimum time that a voter gets to report its status.
	probeTimeout = 250 * time.Millisecond
	// probePause is the time between two questions about the follower's progress.
	probePause = time.Millisecond
)

// TransferError says why leadership stays where it is. Writes continue here.
type TransferError struct {
	To   string   // empty if any voter would have done
	Why  string   // why that voter does not take over
	Able []string // voters that could take over now
}

func (e *TransferError) Error() string {
	next := "no other voter can take over now: bring one back first"
	if len(e.Able) > 0 {
		next = "these can take over now: " + strings.Join(e.Able, ", ")
	}
	return fmt.Sprintf("cluster: leadership is not transferred to %s: %s; %s", cmp.Or(e.To, "another voter"), e.Why, next)
}

// handover transfers leadership, and holds writes back meanwhile.
type handover struct {
	self            Peer
	electionTimeout time.Duration
	raft            *consensus
	writes          *writeGate
	peers           *peers.Set
	health          *membership.Health
	replication     *transport.Replication
	stall           *stall.Detector
	durable         func() storage.LogPoint // the end of the log on the disk
	ownStatus       func() *peerv1.NodeStatus
	receiveStatus   func(*peerv1.NodeStatus)
	favoured        func(id string) bool
	tasks           *task.Group
	steppedDown     atomic.Pointer[attempt] // the last time; nil if it never has
}

// TransferLeadership hands leadership to a voter, to a preferred or else the most up to date one if to is empty. It
// returns nil once this node no longer leads, and a [TransferError] if it remains the leader.
func (n *Node) TransferLeadership(ctx context.Context, to string) error {
	return n.handover.transfer(ctx, to)
}

// Campaign makes this voter a candidate at once, without waiting for Raft's timer. It deposes a leader, if there is
// one: to move leadership, use [Node.TransferLeadership].
func (n *Node) Campaign() error {
	self := n.self()
	to := raft.Server{ID: raft.ServerID(self.ID), Address: raft.ServerAddress(self.Addr)}
	return transport.TimeoutNow(n.network, self, to)
}

// Yield hands leadership to the voter with the longest log among those with a healthy disk, and logs why.
func (n *Node) Yield(ctx context.Context, why string) error { return n.diskWatch.Yield(ctx, why) }

func (ho *handover) transfer(ctx context.Context, to string) error {
	term := ho.raft.CurrentTerm()
	if !ho.raft.Leads() {
		return ho.writes.NotLeader()
	}
	able, unable := ho.successors(ctx)
	if to != "" {
		if why, voter := unable[to]; why != "" || !voter {
			return &TransferError{To: to, Why: cmp.Or(why, "no other voter has this name"), Able: able}
		}
		able = slices.DeleteFunc(able, func(id string) bool { return id == to })
		able = slices.Insert(able, 0, to)
	}
	var why []string
	for i, id := range able {
		err := ho.transferTo(ctx, id, term)
		if err == nil || !ho.raft.LeadsIn(term) {
			return nil
		}
		if ctx.Err() != nil {
			return fmt.Errorf("cluster: transfer leadership to %s: %w", id, errors.Join(context.Cause(ctx), err))
		}
		if why = append(why, err.Error()); to != "" {
			return &TransferError{To: to, Why: err.Error(), Able: able[i+1:]}
		}
	}
	for _, id := range slices.Sorted(maps.Keys(unable)) {
		if unable[id] != "" {
			why = append(why, id+" "+unable[id])
		}
	}
	return &TransferError{Why: strings.Join(why, "; ")}
}

// successors asks all other voters for their status. It returns those that could lead now: the preferred ones first,
// then by the length of their logs. unable says of each voter why it could not lead; the text is empty if it could.
func (ho *handover) successors(ctx context.Context) (able []string, unable map[string]string) {
	unable = map[string]string{}
	last := map[string]uint64{}
	// Slow hosts are configured with long election timeouts.
	timeout := min(max(probeTimeout, ho.electionTimeout), peers.ExchangeTimeout)
	var mu sync.Mutex // guards both maps
	var asked sync.WaitGroup
	for _, id := range ho.raft.Voters() {
		if id == ho.self.ID {
			continue
		}
		asked.Go(func() {
			s, err := ho.askNow(ctx, id, timeout)
			why := ""
			if err != nil {
				why = "does not answer: " + err.Error()
			} else {
				ho.receiveStatus(s)
				why = ho.health.Absence(id)
			}
			if end := ho.durable().Index; why == "" && s.GetLastIndex()+maxLag < end {
				why = fmt.Sprintf("is %d entries behind", end-s.GetLastIndex())
			}
			mu.Lock()
			defer mu.Unlock()
			if last[id], unable[id] = s.GetLastIndex(), why; why == "" {
				able = append(able, id)
			}
		})
	}
	asked.Wait()
	favour := map[string]int{} // read once, because the answer may change during the sort
	for _, id := range able {
		if ho.favoured(id) {
			favour[id] = 1
		}
	}
	slices.SortFunc(able, func(a, b string) int {
		return cmp.Or(cmp.Compare(favour[b], favour[a]), cmp.Compare(last[b], last[a]), cmp.Compare(a, b))
	})
	return able, unable
}

// transferTo has one follower elected, and returns nil once this node does not lead any more.
func (ho *handover) transferTo(ctx context.Context, id string, term uint64) error {
	release, err := ho.writes.hold()
	if err != nil {
		return err
	}
	defer release()
	if err := ho.awaitLogEnd(ctx, id); err != nil {
		return err
	}
	told := make(chan error, 1)
	go func() { told <- transport.TimeoutNow(ho.replication, ho.self, ho.raft.Servers()[id]) }()
	timeout := 2 * ho.electionTimeout
	elected := time.NewTimer(timeout)
	defer elected.Stop()
	look := time.NewTicker(probePause)
	defer look.Stop()
	for ho.raft.LeadsIn(term) {
		select {
		case err := <-told:
			if err != nil {
				return fmt.Errorf("tell %s to stand for election: %w", id, err)
			}
			told = nil
		case <-look.C:
		case <-elected.C:
			if s, err := ho.askNow(ctx, id, probeTimeout); err == nil && s.GetTerm() > term {
				return nil // Raft's goroutine here, which waits for a slow disk, will learn of it
			}
			return fmt.Errorf("%s was not elected within %v", id, timeout)
		case <-ho.tasks.Done():
			return ErrClosed
		}
	}
	return nil
}

// awaitLogEnd waits until a follower has this leader's whole log, and that log is committed, so that no caller's outcome
// stays unknown. Raft's last index may lack an entry that is still being written, so the entries in flight count too.
// After half of the timeout the entries on this leader's disk are enough: while that disk is slow, the follower's
// acks are held back, and it is sent no more.
func (ho *handover) awaitLogEnd(ctx context.Context, id string) error {
	timeout := ho.electionTimeout
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	for began := time.Now(); ; {
		s, err := ho.askNow(ctx, id, timeout)
		idle := ho.writes.idle()
		end := ho.raft.LastIndex()
		settled := idle && ho.raft.CommitIndex() >= end && s.GetLastIndex() >= end
		if err == nil && (settled || time.Since(began) > timeout/2 && s.GetLastIndex() >= ho.durable().Index) {
			return nil
		}
		if task.Sleep(ctx, probePause); ctx.Err() != nil {
			return fmt.Errorf("%s did not catch up with the log within %v", id, timeout)
		}
	}
}

// askNow asks a member for its status.
func (ho *handover) askNow(ctx context.Context, id string, timeout time.Duration) (*peerv1.NodeStatus, error) {
	client, err := ho.peers.Client(id)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	resp, err := client.Exchange(ctx, &peerv1.ExchangeRequest{Status: ho.ownStatus()})
	return resp.GetStatus(), err
}
