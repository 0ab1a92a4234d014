package cluster

import (
	"strings"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster/proto/holdfast/peer/v1"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// An audit says whether the leader's record of L1 agrees with a replica's own endpoints. It travels with the replica's
// status, and is valid only for the term in which the replica made it.

// maxAuditText bounds each text of an audit, in bytes.
const maxAuditText = 1024

// auditAge is how old an audit may be. It spans several exchanges of status, and lets the audit of a replica that is
// gone expire.
const auditAge = 10 * time.Second

// Audit is a replica's comparison of the leader's record of L1 with its own endpoints.
type Audit struct {
	Node   string // that made the audit
	Term   uint64 // in which the node made it
	Leader string // of that term, as the node knew it
	Agrees bool
	What   string // which record does not agree
	Batch  uint64 // that the record concerns, 0 if none
	Block  uint64 // of L1 that the record concerns, 0 if none
	Detail string // both sides
}

// SetAudit makes this replica's newest audit known to the others; nil withdraws it. The node fills in its own name, the
// term and the leader.
func (n *Node) SetAudit(a *Audit) {
	if a != nil {
		mine := *a
		mine.Node, mine.Term = n.cfg.NodeID, n.raft.CurrentTerm()
		mine.Leader, _ = n.Leader()
		a = &mine
	}
	n.audit.Store(a)
}

// Audits returns the other replicas' audits of a term, sorted by node. It leaves out replicas that have been silent for
// longer than auditAge.
func (n *Node) Audits(term uint64) []Audit {
	var out []Audit
	for _, p := range n.peers.Peers() {
		h, ok := n.peers.Last(p.ID)
		if !ok || time.Since(h.At) > auditAge {
			continue
		}
		if a := h.Status.GetAudit(); a != nil && a.GetTerm() == term {
			out = append(out, auditFromProto(p.ID, a))
		}
	}
	return out
}

func (a *Audit) proto() *peerv1.Audit {
	if a == nil {
		return nil
	}
	return &peerv1.Audit{
		Term: a.Term, Leader: a.Leader, Agrees: a.Agrees, What: clipAuditText(a.What), Batch: a.Batch, Block: a.Block, Detail: clipAuditText(a.Detail),
	}
}

func auditFromProto(node string, p *peerv1.Audit) Audit {
	return Audit{
		Node: node, Term: p.GetTerm(), Leader: clipAuditText(p.GetLeader()), Agrees: p.GetAgrees(), What: clipAuditText(p.GetWhat()),
		Batch: p.GetBatch(), Block: p.GetBlock(), Detail: clipAuditText(p.GetDetail()),
	}
}

// clipAuditText makes s valid UTF-8 and cuts it to maxAuditText bytes.
func clipAuditText(s string) string { return cursor.Clip(strings.ToValidUTF8(s, "?"), maxAuditText) }
