package membership

import (
	"context"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/holdfast-rollup/holdfast/cluster/internal/peers"
	"github.com/holdfast-rollup/holdfast/cluster/internal/task"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// enqueueTimeout is how long a change may wait for Raft to take it.
const enqueueTimeout = 5 * time.Second

// Raft is what a manager needs of the consensus instance.
type Raft interface {
	Servers() map[string]raft.Server
	Voters() []string
	ConfigIndex() uint64
	ConfigCommitted() bool
	AddVoter(id raft.ServerID, addr raft.ServerAddress, prev uint64, timeout time.Duration) raft.IndexFuture
	AddNonvoter(id raft.ServerID, addr raft.ServerAddress, prev uint64, timeout time.Duration) raft.IndexFuture
	DemoteVoter(id raft.ServerID, prev uint64, timeout time.Duration) raft.IndexFuture
	RemoveServer(id raft.ServerID, prev uint64, timeout time.Duration) raft.IndexFuture
}

// Leader is this replica's write path.
type Leader interface {
	// IsLeader reports whether this replica leads and takes writes, and NotLeader returns the error for when it does
	// not.
	IsLeader() bool
	NotLeader() error
	// Await waits for a future. Its error tells whether the outcome is known.
	Await(ctx context.Context, future raft.Future) error
	// RecordAction adds an automatic change to the audit trail.
	RecordAction(ctx context.Context, method, subject string) error
}

// Manager checks and commits changes of Raft's configuration, on the leader. Its fields must not change once it is in
// use; its methods are safe for concurrent use.
type Manager struct {
	Self     string
	Version  uint32        // of this replica's state machine
	Interval time.Duration // of the status exchange
	// CleanUpAfter is how long a voter may be silent before it is removed; 0 for ever. CleanUpVoters voters always
	// stay.
	CleanUpAfter  time.Duration
	CleanUpVoters int

	Raft     Raft
	Leader   Leader
	Peers    *peers.Set
	Health   *Health
	Applied  func() uint64                         // this replica's applied index
	Confirm  func(context.Context) (uint64, error) // has a quorum confirm this replica's leadership
	OnChange func()                                // called after each committed change
	Audit    func() []cursor.AuditEntry            // the newest entries of the audit trail
	Logger   *slog.Logger

	OtherNode func(error) bool // reports whether a call failed because another replica has the address

	claims sync.Mutex // held from reading a claim to recording it, so that a renewal cannot follow its end
}

// caughtUpRounds is the number of exchanges within which a member must complete a round to have caught up (Ongaro's
// thesis, section 4.2.1: rounds, until one is short).
const caughtUpRounds = 4

// silenceTimeout is how long a member may be silent while it waits for its promotion. An operator waits longer than
// that for a first answer.
const silenceTimeout = 25 * time.Second

// checkSeen refuses a change that was decided on another configuration than the newest.
func (m *Manager) checkSeen(seen uint64) error {
	if newest := m.Raft.ConfigIndex(); seen != 0 && seen != newest {
		return &ConfigurationChangedError{Seen: seen, Newest: newest}
	}
	return nil
}

// checkWithout refuses to take a voter away if it leads. Unless forced, it also refuses if the other voters would be no
// majority that answers.
func (m *Manager) checkWithout(id string, force bool) error {
	if id == m.Self {
		return noChange("%s leads: transfer leadership to another voter first", id)
	}
	rest := slices.DeleteFunc(m.Raft.Voters(), func(v string) bool { return v == id })
	if err := m.checkQuorum(rest); err != nil && !force {
		return err
	}
	return nil
}

// checkQuorum refuses a set of voters if too few of them count for a majority now. The voters in sure count without a
// check.
func (m *Manager) checkQuorum(voters []string, sure ...string) error {
	var missing []string
	for _, id := range voters {
		if id != m.Self && !slices.Contains(sure, id) && m.Health.Problem(id) != "" {
			missing = append(missing, id)
		}
	}
	if len(voters)-len(missing) >= peers.Quorum(len(voters)) {
		return nil
	}
	slices.Sort(voters)
	return &QuorumError{Voters: voters, Missing: missing}
}

// awaitCaughtUp waits until a member has applied the entries that this leader had applied shortly before. Only statuses
// that arrive after the wait began count: an older one may be from a replica that had the same name and was replaced.
func (m *Manager) awaitCaughtUp(ctx context.Context, id string, progress func(CatchUp)) error {
	heard := time.Now()
	for {
		began, c := time.Now(), CatchUp{Target: m.Applied()}
		for c.Applied < c.Target || c.Installing || !c.Heard {
			if !m.Leader.IsLeader() {
				return m.Leader.NotLeader()
			}
			task.Sleep(ctx, m.Interval/caughtUpRounds)
			if ctx.Err() != nil {
				return &CatchUpError{ID: id, Reached: c, Cause: context.Cause(ctx)}
			}
			if time.Since(heard) > silenceTimeout {
				return noAnswer(id, string(m.Raft.Servers()[id].Address))
			}
			if h, ok := m.Peers.Last(id); ok && h.At.After(began) {
				heard = h.At
				c.Heard, c.Applied, c.Installing = true, h.Status.GetAppliedIndex(), h.Status.GetInstalling()
				if err := CheckVersion(id, m.Version, h.Status.GetVersion()); err != nil {
					return err
				}
			}
			if progress != nil {
				progress(c)
			}
		}
		if time.Since(began) <= caughtUpRounds*m.Interval {
			return nil
		}
	}
}

// commit has Raft change the configuration that the caller saw. If there is a newer one, it changes nothing.
func (m *Manager) commit(ctx context.Context, seen uint64, begin func(prev uint64) raft.IndexFuture) (uint64, error) {
	if !m.Leader.IsLeader() {
		return 0, m.Leader.NotLeader()
	}
	prev := m.Raft.ConfigIndex()
	if err := m.checkSeen(seen); err != nil {
		return 0, err
	}
	future := begin(prev)
	err := m.Leader.Await(ctx, future)
	if err == nil {
		m.OnChange()
		return future.Index(), nil
	}
	// If the caller gave up, the newer configuration may be this very change, and its outcome is unknown.
	if newest := m.Raft.ConfigIndex(); newest != prev && ctx.Err() == nil && m.Leader.IsLeader() {
		return 0, &ConfigurationChangedError{Seen: prev, Newest: newest}
	}
	return 0, err
}

// Standing is what a leader tells a replica about its membership. On any other replica, all fields are false.
type Standing struct {
	Voter   bool
	Invited bool // it is a nonvoter of the committed configuration, so it may take part without its old state
	Removed bool // it is not in the committed configuration
}

// Standing returns the standing of a replica. waiting says that the replica waits for an invitation. An answer on which
// the replica will act is given only after a quorum has confirmed this leader.
func (m *Manager) Standing(ctx context.Context, id string, waiting bool) Standing {
	s := m.standing(id)
	s.Removed = s.Removed && !waiting // it may be about to be added
	if s.Invited && waiting || s.Removed {
		if _, err := m.Confirm(ctx); err != nil {
			return Standing{}
		}
		s.Removed = s.Removed && m.standing(id).Removed
	}
	return s
}

func (m *Manager) standing(id string) Standing {
	s, member := m.Raft.Servers()[id]
	if !m.Leader.IsLeader() {
		return Standing{}
	}
	voter, committed := member && s.Suffrage == raft.Voter, m.Raft.ConfigCommitted()
	return Standing{Voter: voter, Invited: member && !voter && committed, Removed: !member && committed}
}
