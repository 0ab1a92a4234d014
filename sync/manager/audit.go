package manager

// What must hold here: an audit is one replica's word about the leader's record of L1. It alarms and is recorded, and
// stops nothing: one wrong endpoint must not stop the others.

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"sync/atomic"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/anchoring"
	"github.com/holdfast-rollup/holdfast/sync/consistency"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// audits counts the results of this replica's audits.
type audits struct {
	agreed, disagreed, unread atomic.Uint64
	standing                  atomic.Pointer[consistency.Disagreement] // nil while there is none
}

// Audits are the results of this replica's audits of the leader's record of L1.
type Audits struct {
	Agreed, Disagreed, Unread uint64                    // since the start
	Standing                  *consistency.Disagreement // nil while there is none, and on the leader
}

// Audits returns the results of this replica's audits since it started.
func (c *Checker) Audits() Audits {
	return Audits{
		Agreed: c.audits.agreed.Load(), Disagreed: c.audits.disagreed.Load(), Unread: c.audits.unread.Load(),
		Standing: c.audits.standing.Load(),
	}
}

// audit compares the leader's record of L1 with this replica's endpoints and tells the others.
func (c *Checker) audit(ctx context.Context, auditor *consistency.Auditor, report consistency.Report) {
	if c.parts.Cluster.IsLeader() {
		c.audits.standing.Store(nil)
		c.parts.Cluster.SetAudit(nil)
		return
	}
	found, err := auditor.Audit(ctx, report)
	switch {
	case ctx.Err() != nil:
		return
	case err != nil: // a replica that cannot read L1 makes no statement
		c.audits.unread.Add(1)
		c.audits.standing.Store(nil)
		c.parts.Cluster.SetAudit(nil)
		return
	case found == nil:
		c.audits.agreed.Add(1)
		c.audits.standing.Store(nil)
		c.parts.Cluster.SetAudit(&cluster.Audit{Agrees: true})
		return
	}
	c.audits.disagreed.Add(1)
	if before := c.audits.standing.Swap(found); before == nil || before.What != found.What {
		c.log.ErrorContext(ctx, "this replica's L1 contradicts what the leader recorded", slog.String("record", string(found.What)),
			slog.Uint64("batch", found.Batch), slog.Uint64("block", found.Block), slog.String("detail", found.Detail))
	}
	c.parts.Cluster.SetAudit(&cluster.Audit{What: string(found.What), Batch: found.Batch, Block: found.Block, Detail: found.Detail})
}

// auditVerdict sums up the other replicas' audits of this leader's record; false if there are none.
func auditVerdict(leader string, said []cluster.Audit, replicas int) (cursor.Verdict, bool) {
	var agree, against []string
	v := cursor.Verdict{Pair: cursor.Audit, Finding: cursor.Consistent, Cause: cursor.CauseNone}
	for _, a := range said {
		if a.Agrees {
			agree = append(agree, a.Node)
			continue
		}
		if len(against) == 0 {
			v.Batch, v.Detail = a.Batch, fmt.Sprintf("%s: %s", a.What, a.Detail)
		}
		against = append(against, a.Node)
	}
	if len(against) == 0 {
		return v, len(agree) > 0
	}
	v.Finding, v.Cause = cursor.Divergent, cursor.CauseContradiction
	names := strings.Join(against, ", ")
	majority := replicas/2 + 1
	switch {
	case len(against) >= majority:
		v.Detail = fmt.Sprintf("the L1 of leader %s is wrong: %s contradict it; %s", leader, names, v.Detail)
	case len(agree)+1 >= majority:
		v.Detail = fmt.Sprintf("the L1 of %s is wrong: leader %s and the others agree; %s", names, leader, v.Detail)
	default:
		v.Detail = fmt.Sprintf("the L1 of leader %s or that of %s is wrong; %s", leader, names, v.Detail)
	}
	return v, true
}

// accusation returns the part of an audit's verdict that says whose L1 is wrong. It changes as more replicas report.
// The rest changes with the chain.
func accusation(v cursor.Verdict) string {
	if v.Pair != cursor.Audit {
		return ""
	}
	who, _, _ := strings.Cut(v.Detail, "; ")
	return who
}

// auditedL1 is this replica's own view of L1. It implements consistency.View.
type auditedL1 struct {
	l1Reader
	recorded anchoring.Cursors
	final    cursor.BlockRef
}

// Tip also moves the view to the tip. An endpoint without finality tags has finalized nothing. On a chain with slots,
// finality is read only when the leader has recorded more of it than this replica has seen.
func (x *auditedL1) Tip(ctx context.Context) (latest, finalized cursor.BlockRef, err error) {
	c := x.config.Client
	if !c.HasSlots() {
		x.head, err = c.Block(ctx, layer1.Latest)
	} else if x.head, err = c.Head(ctx, cursor.BlockRef{}); err != nil { // the audit must also see a chain that is wrong
		x.head, err = c.Block(ctx, layer1.Latest)
	} else if x.recorded().Follow().Finalized.Number <= x.final.Number && x.final.Number <= x.head.Number {
		return x.head.Ref(), x.final, nil
	}
	if err != nil {
		return latest, finalized, err
	}
	f, err := c.FinalityBlock(ctx, layer1.Finalized)
	x.final = f.Ref()
	return x.head.Ref(), x.final, err
}
