package membership

import (
	"context"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/holdfast-rollup/holdfast/cluster/internal/task"
)

const (
	// resyncTimeout is how long the leader waits for one member to catch up before it looks at the others again.
	resyncTimeout = time.Minute
	// resyncBackoff is how long the leader waits after a step of a resync has failed.
	resyncBackoff = 5 * time.Second
	// commitBackoff is the time between two attempts to commit an address or a stalled change.
	commitBackoff = time.Second
)

// Maintain makes the leader's automatic changes: it resyncs members that lost durable state, removes dead voters, and
// commits new addresses and stalled changes. Call it at the start of a leadership term; it returns when ctx is
// cancelled.
func (m *Manager) Maintain(ctx context.Context) {
	began := time.Now()
	var loops sync.WaitGroup
	loops.Go(func() { m.resyncMembers(ctx, began) })
	loops.Go(func() { m.renewClaims(ctx) })
	loops.Go(func() { m.removeDeadVoters(ctx, began) })
	loops.Go(func() { m.commitAddresses(ctx) })
	loops.Go(func() { m.commitStalledChanges(ctx) })
	loops.Wait()
}

func (m *Manager) resyncMembers(ctx context.Context, began time.Time) {
	for ctx.Err() == nil {
		task.Sleep(ctx, m.Interval)
		for id, s := range m.Raft.Servers() {
			if err := m.resyncStep(ctx, id, s.Suffrage, began); err != nil && ctx.Err() == nil {
				m.Logger.WarnContext(ctx, "member not resynced yet", slog.String("member", id), slog.Any("error", err))
				task.Sleep(ctx, resyncBackoff)
			}
		}
	}
}

// resyncStep demotes a voter that lost durable state, or promotes it once it has accepted its invitation and caught up.
// It ignores a status from before this leadership began, which may be stale.
func (m *Manager) resyncStep(ctx context.Context, id string, suffrage raft.ServerSuffrage, began time.Time) error {
	h, present := m.Peers.Present(id)
	if !present || !h.At.After(began) || !h.Status.GetRefill() && !m.owesVote(id) {
		return nil
	}
	switch {
	case suffrage == raft.Voter && !h.Status.GetWaiting() && !h.Status.GetRefill():
		return m.settle(ctx, id)
	case suffrage == raft.Voter && h.Status.GetWaiting() && h.Status.GetRefill():
		if err := m.checkWithout(id, false); err != nil {
			return err
		}
		if err := m.recordClaim(ctx, id); err != nil {
			return err
		}
		if _, err := m.demote(ctx, id, 0); err != nil {
			return err
		}
		m.Logger.WarnContext(ctx, "a member lost its durable state: it is demoted until it is resynced",
			slog.String("member", id))
	case suffrage != raft.Voter && !h.Status.GetWaiting():
		limited, cancel := context.WithTimeout(ctx, resyncTimeout)
		defer cancel()
		if _, err := m.Promote(limited, id, 0, false, nil); err != nil {
			return err
		}
		m.Logger.InfoContext(ctx, "a member was resynced and votes again", slog.String("member", id))
	}
	return nil
}

// removeDeadVoters removes silent voters, one at a time, because each still raises the size of the quorum.
func (m *Manager) removeDeadVoters(ctx context.Context, began time.Time) {
	for m.CleanUpAfter > 0 && ctx.Err() == nil {
		task.Sleep(ctx, m.Interval)
		if id, silent := m.deadVoter(began); id != "" {
			if err := m.removeDead(ctx, id, silent); err != nil && ctx.Err() == nil {
				m.Logger.WarnContext(ctx, "dead voter not removed", slog.String("voter", id), slog.Any("error", err))
				task.Sleep(ctx, m.CleanUpAfter)
			}
		}
	}
}

// deadVoter returns the voter that has been silent for longest, if that is longer than CleanUpAfter. Silence before
// this leadership began does not count.
func (m *Manager) deadVoter(began time.Time) (id string, silent time.Duration) {
	voters := m.Raft.Voters()
	if len(voters) <= m.CleanUpVoters {
		return "", 0
	}
	for _, v := range voters {
		at := began
		if h, ok := m.Peers.Last(v); ok && h.At.After(at) {
			at = h.At
		}
		if s := time.Since(at); v != m.Self && s > max(silent, m.CleanUpAfter) {
			id, silent = v, s
		}
	}
	return id, silent
}

// removeDead records the removal in the audit trail, then removes the voter.
func (m *Manager) removeDead(ctx context.Context, id string, silent time.Duration) error {
	prev := m.Raft.ConfigIndex()
	if err := m.checkWithout(id, false); err != nil {
		return err
	}
	subject := id + " was silent for " + silent.Round(time.Second).String()
	if err := m.Leader.RecordAction(ctx, "cluster.CleanUp", subject); err != nil {
		return err
	}
	if _, err := m.Remove(ctx, id, prev, false); err != nil {
		return err
	}
	m.Logger.WarnContext(ctx, "dead voter removed", slog.String("voter", id), slog.Duration("silent", silent))
	return nil
}

// commitAddresses commits the addresses that peers.Readdress wrote.
func (m *Manager) commitAddresses(ctx context.Context) {
	for id, s := range m.Raft.Servers() {
		addr := m.Peers.Resolve(s.ID, s.Address)
		for ctx.Err() == nil && addr != s.Address {
			_, err := m.commit(ctx, 0, func(prev uint64) raft.IndexFuture {
				if s.Suffrage == raft.Voter { // for a voter, this changes only its address
					return m.Raft.AddVoter(s.ID, addr, prev, enqueueTimeout)
				}
				return m.Raft.AddNonvoter(s.ID, addr, prev, enqueueTimeout)
			})
			if err == nil {
				m.Logger.InfoContext(ctx, "a member's new address is committed",
					slog.String("member", id), slog.String("address", string(addr)))
				break
			}
			m.Logger.WarnContext(ctx, "a member's new address is not committed yet",
				slog.String("member", id), slog.Any("error", err))
			task.Sleep(ctx, commitBackoff)
		}
	}
}

// commitStalledChanges appends an entry after a configuration that stays uncommitted for an interval. hashicorp/raft
// replicates a configuration before it adopts it, and drops a new voter's ack that arrives in between. Only the ack of
// a later entry makes up for that, and an idle cluster has none. An audit entry serves, because every release reads it.
func (m *Manager) commitStalledChanges(ctx context.Context) {
	for ctx.Err() == nil {
		index := m.Raft.ConfigIndex()
		task.Sleep(ctx, m.Interval)
		if ctx.Err() != nil || m.Raft.ConfigCommitted() || m.Raft.ConfigIndex() != index {
			continue
		}
		err := m.Leader.RecordAction(ctx, "cluster.CommitChange", fmt.Sprintf("configuration %d", index))
		if err != nil && ctx.Err() == nil {
			m.Logger.WarnContext(ctx, "a change of members is not committed yet", slog.Any("error", err))
			task.Sleep(ctx, commitBackoff)
		}
	}
}
