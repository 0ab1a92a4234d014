package cluster

import (
	"cmp"
	"fmt"
	"sync/atomic"

	"github.com/holdfast-rollup/holdfast/fsm"
)

// Every replica holds the same backlog, so its limit follows the member with the least memory. Only the leader applies
// the limit, before a transition enters the log. So replicas with different limits still have the same state.

// backlogShare divides a member's memory for the default limit. The rest is for the state and for clients.
const backlogShare = 4

// backlogLimit stops intake before the batches that are not final fill the memory.
type backlogLimit struct {
	configured uint64        // bytes; 0 for the default
	memory     atomic.Uint64 // of the smallest member; 0 if unknown
}

func (l *backlogLimit) bytes() uint64 { return cmp.Or(l.configured, l.memory.Load()/backlogShare) }

// admit refuses transitions while the backlog is full. Acknowledgements alone pass, because they free memory.
func (l *backlogLimit) admit(m Machine, transitions int) error {
	if status := m.Status(); transitions > 0 && status.Backlog.Fill(l.bytes()) >= 1 {
		return &OverloadError{RetryAfter: maxRetry, Reason: "the backlog is full: " + l.describe(&status)}
	}
	return nil
}

// describe says what the backlog consists of, and which head keeps it from shrinking.
func (l *backlogLimit) describe(s *fsm.Status) string {
	b, h := s.Backlog, s.Heads
	text := fmt.Sprintf("%d of at most %d batches are not final", b.Batches, fsm.MaxUnfinalized)
	if limit := l.bytes(); limit > 0 {
		text += fmt.Sprintf(", and take %d of %d bytes (intake.max_backlog_bytes)", b.Bytes, limit)
	}
	text += fmt.Sprintf("; sealed %d, executed %d, published %d, committed %d, proven %d, finalized %d",
		h.Sealed, h.Executed, h.Published, h.Committed, h.Proven, h.Finalized)
	if b.Reverted > 0 {
		text += fmt.Sprintf("; %d bytes are of rollbacks, until `holdfast recover reverted ack`", b.Reverted)
	}
	return text
}

// status returns the backlog's share of its limit, and from a half on its description.
func (l *backlogLimit) status(m Machine) (fill float64, text string) {
	s := m.Status()
	if fill = s.Backlog.Fill(l.bytes()); fill >= 0.5 {
		text = l.describe(&s)
	}
	return fill, text
}

// Memory returns the least memory that a member has reported, this replica included; 0 if none has.
func (n *Node) Memory() uint64 { return n.commits.limit.memory.Load() }

// noteMemory updates Memory. A member that is down counts with its last report, because it will hold the state again.
func (n *Node) noteMemory() {
	least := n.cfg.MemoryBytes
	for _, p := range n.peers.Peers() {
		heard, _ := n.peers.Last(p.ID)
		if theirs := heard.Status.GetMemoryBytes(); theirs != 0 && (least == 0 || theirs < least) {
			least = theirs
		}
	}
	n.commits.limit.memory.Store(least)
}
