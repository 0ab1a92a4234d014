package membership

import (
	"context"
	"slices"
	"strconv"
	"strings"

	"github.com/hashicorp/raft"

	"github.com/holdfast-rollup/holdfast/cluster/internal/task"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// A member that is demoted for a resync knows that it is to get its vote back, but it can lose its disk again. So the
// audit trail knows it too. Every release stores these entries, and their texts never change.
const (
	demotedMethod, demotedSuffix = "cluster.Refill", " lost what it held, and is owed its vote"
	settledMethod                = "cluster.RefillEnded"
)

// owesVote reports whether a member was demoted for a resync that has not ended.
func (m *Manager) owesVote(id string) bool {
	_, owed := m.findClaim(id)
	return owed
}

// findClaim reports whether the audit trail has a member's claim to a vote, and how many entries have followed it. A
// leader of an earlier release does not record the end of a resync, so an operator's later call to demote or remove the
// member ends the claim too, as does a recovery.
func (m *Manager) findClaim(id string) (age int, owed bool) {
	demoted, settled := demotedMethod+" "+id+demotedSuffix, settledMethod+" "+id
	for _, e := range slices.Backward(m.Audit()) {
		switch {
		case e.Kind == cursor.AuditGenesis:
			return 0, false
		case e.Kind == cursor.AuditOperator && (e.Detail == demoted || e.Detail == settled || takesVote(e.Detail, id)):
			return age, e.Detail == demoted
		}
		age++
	}
	return 0, false
}

// recordClaim records that a member is to get its vote back.
func (m *Manager) recordClaim(ctx context.Context, id string) error {
	return m.Leader.RecordAction(ctx, demotedMethod, id+demotedSuffix)
}

// renewClaims records each open claim again before the audit trail drops it, because the member may be down for long.
func (m *Manager) renewClaims(ctx context.Context) {
	for ctx.Err() == nil {
		task.Sleep(ctx, m.Interval)
		for id, s := range m.Raft.Servers() {
			if s.Suffrage != raft.Voter {
				m.renewClaim(ctx, id)
			}
		}
	}
}

func (m *Manager) renewClaim(ctx context.Context, id string) {
	m.claims.Lock()
	defer m.claims.Unlock()
	if age, owed := m.findClaim(id); owed && age >= cursor.MaxAudit/2 {
		_ = m.recordClaim(ctx, id) // the next round tries again
	}
}

func takesVote(call, id string) bool {
	method, subject, _ := strings.Cut(call, " ")
	return (method == "MembersService/DemoteMember" || method == "MembersService/RemoveMember") &&
		strings.HasPrefix(subject, "id="+strconv.Quote(id))
}

// settle ends a member's claim to a vote, because it has one, or because an operator decides otherwise.
func (m *Manager) settle(ctx context.Context, id string) error {
	if !m.owesVote(id) {
		return nil
	}
	m.claims.Lock()
	defer m.claims.Unlock()
	return m.Leader.RecordAction(ctx, settledMethod, id)
}
