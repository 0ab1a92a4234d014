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
	"time"

	"github.com/hashicorp/raft"

	"github.com/holdfast-rollup/holdfast/cluster/internal/peers"
	"github.com/holdfast-rollup/holdfast/cluster/internal/task"
	"github.com/holdfast-rollup/holdfast/cluster/internal/transport"
	"github.com/holdfast-rollup/holdfast/cluster/proto/holdfast/peer/v1"
)

// Raft's own transfer refuses every write until the follower has answered, and a dead follower never answers. This
// transfer begins only if the follower answers now. Writes wait meanwhile instead of being refused, for a bounded time.
// If leadership stays, they go on here.
//
// A follower wins the election that it is told to hold only if its log ends where this leader's does. So writes wait
// until the follower has the whole log, and then until it has been elected.

const (
	// probeLimit is how long a voter has at least to answer a question about its status.
	probeLimit = 250 * time.Millisecond
	// probePause is the time between two questions about the follower's progress.
	probePause = time.Millisecond
)

// TransferError says why leadership stays where it is. Writes go on here.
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
	node *Node
}

// TransferLeadership hands leadership to a voter, to the most up to date one if to is empty. It returns nil once this
// node no longer leads, and a [TransferError] if it goes on leading.
func (n *Node) TransferLeadership(ctx context.Context, to string) error {
	term := n.raft.CurrentTerm()
	if n.raft.State() != raft.Leader {
		return n.writes.NotLeader()
	}
	able, unable := n.handover.successors(ctx)
	if to != "" {
		if why, voter := unable[to]; why != "" || !voter {
			return &TransferError{To: to, Why: cmp.Or(why, "no other voter has this name"), Able: able}
		}
		able = slices.DeleteFunc(able, func(id string) bool { return id == to })
		able = slices.Insert(able, 0, to)
	}
	var why []string
	for i, id := range able {
		err := n.handover.transferTo(ctx, id, term)
		if err == nil || !n.raft.LeadsIn(term) {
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

// successors asks all other voters for their status. It returns those that could lead now, the longest log first.
// unable says of each voter why it could not lead; the text is empty if it could.
func (ho *handover) successors(ctx context.Context) (able []string, unable map[string]string) {
	n := ho.node
	unable = map[string]string{}
	last := map[string]uint64{}
	limit := min(max(probeLimit, n.cfg.ElectionTimeout), peers.ExchangeTimeout) // slow hosts are given long election timeouts
	var mu sync.Mutex                                                           // guards both maps
	var asked sync.WaitGroup
	for _, id := range n.raft.Voters() {
		if id == n.cfg.NodeID {
			continue
		}
		asked.Go(func() {
			s, err := ho.askNow(ctx, id, limit)
			why := ""
			if err != nil {
				why = "does not answer: " + err.Error()
			} else {
				n.receiveStatus(s)
				why = n.health.Absence(id)
			}
			if end := n.raft.LastIndex(); why == "" && s.GetLastIndex()+maxLag < end {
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
	slices.SortFunc(able, func(a, b string) int { return cmp.Or(cmp.Compare(last[b], last[a]), cmp.Compare(a, b)) })
	return able, unable
}

// transferTo has one follower elected, and returns nil once this node does not lead any more.
func (ho *handover) transferTo(ctx context.Context, id string, term uint64) error {
	n := ho.node
	release, err := n.writes.hold()
	if err != nil {
		return err
	}
	defer release()
	if err := ho.awaitLogEnd(ctx, id); err != nil {
		return err
	}
	told := make(chan error, 1)
	go func() { told <- transport.TimeoutNow(n.replication, n.self(), n.raft.Servers()[id]) }() // bounded by Raft's transport
	limit := 2 * n.cfg.ElectionTimeout
	elected := time.NewTimer(limit)
	defer elected.Stop()
	look := time.NewTicker(probePause)
	defer look.Stop()
	for n.raft.LeadsIn(term) {
		select {
		case err := <-told:
			if err != nil {
				return fmt.Errorf("tell %s to stand for election: %w", id, err)
			}
			told = nil
		case <-look.C:
		case <-elected.C:
			if s, err := ho.askNow(ctx, id, probeLimit); err == nil && s.GetTerm() > term {
				return nil // Raft's goroutine here, which waits for a slow disk, will learn of it
			}
			return fmt.Errorf("%s was not elected within %v", id, limit)
		case <-n.tasks.Done():
			return ErrClosed
		}
	}
	return nil
}

// awaitLogEnd waits until a follower has this leader's whole log. For half of the time limit it also waits until that
// log is committed, so that no caller's outcome stays unknown. Raft's last index lacks an entry that is still being
// written, so the entries in flight count too.
func (ho *handover) awaitLogEnd(ctx context.Context, id string) error {
	n := ho.node
	limit := n.cfg.ElectionTimeout
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	for began := time.Now(); ; {
		s, err := ho.askNow(ctx, id, limit)
		idle := n.writes.idle()
		end := n.raft.LastIndex()
		if err == nil && s.GetLastIndex() >= end && (idle && n.raft.CommitIndex() >= end || time.Since(began) > limit/2) {
			return nil
		}
		if task.Sleep(ctx, probePause); ctx.Err() != nil {
			return fmt.Errorf("%s did not catch up with the log within %v", id, limit)
		}
	}
}

// askNow asks a member for its status.
func (ho *handover) askNow(ctx context.Context, id string, limit time.Duration) (*peerv1.NodeStatus, error) {
	client, err := ho.node.peers.Client(id)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	resp, err := client.Exchange(ctx, &peerv1.ExchangeRequest{Status: ho.node.ownStatus()})
	return resp.GetStatus(), err
}
