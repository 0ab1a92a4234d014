package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/raft"
)

// A change of the membership names the configuration that its caller saw, and applies to that one or not at all. Unless it
// is forced, a change leaves a majority of voters that were heard of lately. No change removes a replica that receives a
// snapshot. A replica gets a vote only when it has caught up.

// ErrMembership marks refusals of changes of the membership. Nothing was changed.
var ErrMembership = errors.New("cluster: the membership stays as it is")

// ConfigurationChangedError says that the membership has changed since the caller saw it.
type ConfigurationChangedError struct{ Seen, Newest uint64 }

func (e *ConfigurationChangedError) Error() string {
	return fmt.Sprintf("cluster: the configuration of index %d is not the newest one, which is of index %d: look at the members again", e.Seen, e.Newest)
}

// Is makes a ConfigurationChangedError match ErrMembership.
func (e *ConfigurationChangedError) Is(target error) bool { return target == ErrMembership }

// QuorumError says that a change would leave too few voters that answer.
type QuorumError struct {
	Voters  []string // after the change
	Missing []string // of them, those that do not count for a majority now
}

func (e *QuorumError) Error() string {
	return fmt.Sprintf("cluster: quorum would be lost: of the voters %s that would remain, %d must answer and %s would not",
		strings.Join(e.Voters, ", "), quorum(len(e.Voters)), strings.Join(e.Missing, ", "))
}

// Is makes a QuorumError match ErrMembership.
func (e *QuorumError) Is(target error) bool { return target == ErrMembership }

func noChange(format string, args ...any) error {
	return fmt.Errorf("%w: %w", ErrMembership, fmt.Errorf(format, args...))
}

func quorum(voters int) int { return voters/2 + 1 }

// Member is one server of the configuration, with its state and health.
type Member struct {
	PeerStatus
	Healthy    bool   // counts for a majority: see problem
	Installing bool   // receiving or restoring a snapshot
	Version    uint32 // of its state machine; 0 if not heard of
}

// Membership is the configuration, as this node sees it.
type Membership struct {
	Index       uint64 // Raft index of the configuration
	Term        uint64
	CommitIndex uint64
	Leader      string
	Observer    string
	Members     []Member // by id
}

// Voters returns how many members vote, and how many of those are healthy.
func (m *Membership) Voters() (voters, healthy int) {
	for i := range m.Members {
		if m.Members[i].Voter {
			voters++
			if m.Members[i].Healthy {
				healthy++
			}
		}
	}
	return voters, healthy
}

// Tolerance returns how many healthy voters may fail before writes stop.
func (m *Membership) Tolerance() int {
	voters, healthy := m.Voters()
	return max(0, healthy-quorum(voters))
}

// Membership reports the members and their health. Only the leader knows whether it replicates to a member: a follower
// judges by the statuses that it hears.
func (n *Node) Membership() Membership {
	m := Membership{
		Index: n.stores.Config.Index(), Term: n.raft.CurrentTerm(), CommitIndex: n.raft.CommitIndex(), Observer: n.cfg.NodeID,
	}
	m.Leader, _ = n.Leader()
	for _, s := range n.raft.GetConfiguration().Configuration().Servers {
		m.Members = append(m.Members, n.member(s, m.Leader))
	}
	slices.SortFunc(m.Members, func(a, b Member) int { return cmp.Compare(a.ID, b.ID) })
	return m
}

func (n *Node) member(s raft.Server, leader string) Member {
	p, _ := n.book.peer(string(s.ID))
	m := Member{PeerStatus: PeerStatus{Peer: p, Voter: s.Suffrage == raft.Voter, Leader: p.ID == leader}}
	m.Addr = string(s.Address)
	if p.ID == n.cfg.NodeID {
		m.Heard, m.Term, m.LastIndex, m.AppliedIndex = true, n.raft.CurrentTerm(), n.raft.LastIndex(), n.machine.AppliedIndex()
		m.LastWrite = time.Duration(n.stores.Writes.LastUs.Load()) * time.Microsecond
		m.Installing, m.Version = n.stores.Config.Installing(), n.version()
	} else if h, ok := n.peers.lastHeard(p.ID); ok {
		m.Heard, m.SinceContact = true, time.Since(h.at)
		m.Term, m.LastIndex, m.AppliedIndex = h.status.GetTerm(), h.status.GetLastIndex(), h.status.GetAppliedIndex()
		m.Lag = h.applied - min(h.applied, m.AppliedIndex)
		m.LastWrite = time.Duration(h.status.GetLastWriteUs()) * time.Microsecond
		m.Installing, m.Version = h.status.GetInstalling(), h.status.GetVersion()
	}
	m.Problem = n.problem(p.ID)
	m.Healthy = m.Problem == ""
	return m
}

// problem says why a member does not count for a majority, in words that follow its name; it is empty if the member does.
// The leader goes by whether it replicates to the member, a follower by what it hears.
func (n *Node) problem(id string) string {
	if id == n.cfg.NodeID {
		return cmp.Or(n.absence(id), n.testimony.problem())
	}
	h, _ := n.peers.lastHeard(id)
	if why := cmp.Or(n.absence(id), h.status.GetMemoryProblem()); why != "" {
		return why
	}
	switch lag := h.applied - min(h.applied, h.status.GetAppliedIndex()); {
	case lag > maxLag:
		return fmt.Sprintf("is %d entries behind", lag)
	case n.raft.State() == raft.Leader && !n.follow.keepsUp(id):
		return "answers the leader, and its log does not keep up"
	}
	return ""
}

// absence is problem without the check of how far the member is behind.
func (n *Node) absence(id string) string {
	h, heard := n.peers.lastHeard(id)
	switch {
	case id == n.cfg.NodeID:
		h.status = n.nodeStatus()
	case !heard:
		return "was never heard of by " + n.cfg.NodeID
	case time.Since(h.at) >= n.lately():
		return "was not heard of for " + time.Since(h.at).Round(time.Millisecond).String()
	}
	switch status := h.status; {
	case status.GetWaiting():
		return cmp.Or(status.GetMemoryProblem(), "holds nothing and waits to be filled")
	case status.GetRefill():
		return "is filled and has not its vote back yet"
	case status.GetInstalling():
		return "installs a snapshot"
	case status.GetDiskRefuses() != "":
		return "has no room on its disk: " + status.GetDiskRefuses()
	case id != n.cfg.NodeID && n.raft.State() == raft.Leader:
		return n.follow.silence(id)
	}
	return ""
}

// lately returns how old the newest status of a replica may be that counts as present.
func (n *Node) lately() time.Duration { return 2*n.cfg.ExchangeInterval + exchangeTimeout }

// servers returns the members by id.
func (n *Node) servers() map[string]raft.Server {
	out := map[string]raft.Server{}
	for _, s := range n.raft.GetConfiguration().Configuration().Servers {
		out[string(s.ID)] = s
	}
	return out
}

// AddNonvoter invites a replica: it gets a copy of everything and does not vote. seen is the index of the configuration
// that the caller saw, 0 for the newest. AddNonvoter returns the index of the new configuration, as the other changes do.
func (n *Node) AddNonvoter(ctx context.Context, id, addr string, seen uint64) (uint64, error) {
	if id == "" || addr == "" {
		return 0, noChange("a member needs a name and an address")
	}
	for _, s := range n.servers() {
		switch {
		case string(s.ID) == id && string(s.Address) == addr && s.Suffrage != raft.Voter:
			return n.stores.Config.Index(), nil // it is invited already
		case string(s.ID) == id:
			return 0, noChange("%s is a member already, at %s: replace it, or remove it first", id, s.Address)
		case string(s.Address) == addr:
			return 0, noChange("%s is the address of %s", addr, s.ID)
		}
	}
	return n.change(ctx, seen, func(prev uint64) raft.IndexFuture {
		return n.raft.AddNonvoter(raft.ServerID(id), raft.ServerAddress(addr), prev, enqueueTimeout)
	})
}

// CatchUp is how far a member is on its way to a vote.
type CatchUp struct {
	Heard           bool // since the wait began
	Applied, Target uint64
	Installing      bool
}

// Promote waits until a member has caught up, then gives it its vote. It calls progress now and then, which may be nil.
func (n *Node) Promote(ctx context.Context, id string, seen uint64, force bool, progress func(CatchUp)) (uint64, error) {
	s, ok := n.servers()[id]
	if !ok {
		return 0, noChange("%s is not a member: add it first", id)
	}
	if s.Suffrage == raft.Voter {
		return n.stores.Config.Index(), nil
	}
	if err := n.expect(seen); err != nil {
		return 0, err
	}
	if err := n.awaitCaughtUp(ctx, id, progress); err != nil {
		return 0, err
	}
	if err := n.checkQuorum(append(n.voters(), id), id); err != nil && !force {
		return 0, err
	}
	return n.change(ctx, seen, func(prev uint64) raft.IndexFuture {
		return n.raft.AddVoter(s.ID, s.Address, prev, enqueueTimeout)
	})
}

// caughtUpRounds is the number of exchanges within which a member must complete a round to have caught up (Ongaro's
// thesis, section 4.2.1: rounds, until one is short).
const caughtUpRounds = 4

// silenceLimit is how long a member may be silent that is to get its vote. An operator waits longer than that for a first
// answer.
const silenceLimit = 25 * time.Second

// awaitCaughtUp waits until a member has applied the entries that this leader had applied shortly before. Only statuses
// that arrive after the wait began count: an older one may be from a replica that had the same name and was replaced.
func (n *Node) awaitCaughtUp(ctx context.Context, id string, progress func(CatchUp)) error {
	heard := time.Now()
	for {
		began, c := time.Now(), CatchUp{Target: n.machine.AppliedIndex()}
		for c.Applied < c.Target || c.Installing || !c.Heard {
			if !n.IsLeader() {
				return n.notLeader()
			}
			sleep(ctx, n.cfg.ExchangeInterval/caughtUpRounds)
			if ctx.Err() != nil {
				return fmt.Errorf("%w: waiting for %s to catch up, which has applied %d of %d: %w", ErrNotApplied, id, c.Applied, c.Target, context.Cause(ctx))
			}
			if time.Since(heard) > silenceLimit {
				return noChange("%s at %s has not answered for %s: start it and run this again, which goes on where it stopped; "+
					"a new replica starts with an empty data directory and raft.join: true", id, n.servers()[id].Address, silenceLimit)
			}
			if h, ok := n.peers.lastHeard(id); ok && h.at.After(began) {
				heard = h.at
				c.Heard, c.Applied, c.Installing = true, h.status.GetAppliedIndex(), h.status.GetInstalling()
				if err := n.compatible(id, h.status.GetVersion()); err != nil {
					return err
				}
			}
			if progress != nil {
				progress(c)
			}
		}
		if time.Since(began) <= caughtUpRounds*n.cfg.ExchangeInterval {
			return nil
		}
	}
}

// Demote takes a member's vote.
func (n *Node) Demote(ctx context.Context, id string, seen uint64, force bool) (uint64, error) {
	s, ok := n.servers()[id]
	switch {
	case !ok:
		return 0, noChange("%s is not a member", id)
	case s.Suffrage != raft.Voter:
		return n.stores.Config.Index(), nil
	}
	if err := n.checkWithout(id, force); err != nil {
		return 0, err
	}
	return n.change(ctx, seen, func(prev uint64) raft.IndexFuture {
		return n.raft.DemoteVoter(s.ID, prev, enqueueTimeout)
	})
}

// Remove ends a membership.
func (n *Node) Remove(ctx context.Context, id string, seen uint64, force bool) (uint64, error) {
	s, ok := n.servers()[id]
	if !ok {
		return 0, noChange("%s is not a member", id)
	}
	if h, ok := n.peers.lastHeard(id); ok && time.Since(h.at) < n.lately() && h.status.GetInstalling() {
		return 0, noChange("%s installs a snapshot: wait until it is done, or stop the replica", id)
	}
	if s.Suffrage == raft.Voter {
		if err := n.checkWithout(id, force); err != nil {
			return 0, err
		}
	}
	return n.change(ctx, seen, func(prev uint64) raft.IndexFuture {
		return n.raft.RemoveServer(s.ID, prev, enqueueTimeout)
	})
}

// Replacement names a member and the replica that takes its place: one of another name, or one of the same name with an
// empty disk.
type Replacement struct {
	ID      string // of the member
	NewID   string // empty for the same
	NewAddr string // empty for the same
	Seen    uint64
	Force   bool
}

// Replace removes a member, adds the replica that takes its place, waits until that one has caught up, and gives it its
// vote. A replica of another name gets its vote before the old member goes. Called again with the same arguments after an
// interruption, Replace goes on where it stopped. An emptied replica comes back as a new member and never with the vote of
// its name, because it has forgotten its promises.
func (n *Node) Replace(ctx context.Context, r Replacement, progress func(CatchUp)) (uint64, error) {
	r.NewID = cmp.Or(r.NewID, r.ID)
	if err := n.expect(r.Seen); err != nil {
		return 0, err
	}
	old, member := n.servers()[r.ID]
	if r.NewAddr == "" {
		switch p, known := n.book.peer(r.ID); {
		case member:
			r.NewAddr = string(old.Address)
		case known:
			r.NewAddr = p.Addr
		default:
			return 0, noChange("%s is not a member", r.ID)
		}
	}
	if r.NewID != r.ID {
		return n.succession(ctx, r, member, progress)
	}
	if member && (old.Suffrage == raft.Voter || string(old.Address) != r.NewAddr) {
		if _, err := n.Remove(ctx, r.ID, 0, r.Force); err != nil {
			return 0, err
		}
	}
	if _, err := n.AddNonvoter(ctx, r.NewID, r.NewAddr, 0); err != nil {
		return 0, err
	}
	return n.Promote(ctx, r.NewID, 0, r.Force, progress)
}

// succession is Replace by a replica of another name.
func (n *Node) succession(ctx context.Context, r Replacement, member bool, progress func(CatchUp)) (uint64, error) {
	if next, ok := n.servers()[r.NewID]; !ok {
		if _, err := n.AddNonvoter(ctx, r.NewID, r.NewAddr, 0); err != nil {
			return 0, err
		}
	} else if string(next.Address) != r.NewAddr {
		return 0, noChange("%s is a member already, at %s", r.NewID, next.Address)
	}
	index, err := n.Promote(ctx, r.NewID, 0, r.Force, progress)
	if err != nil || !member {
		return index, err
	}
	return n.Remove(ctx, r.ID, 0, r.Force)
}

// expect refuses a change that was decided on another configuration than the newest.
func (n *Node) expect(seen uint64) error {
	if newest := n.stores.Config.Index(); seen != 0 && seen != newest {
		return &ConfigurationChangedError{Seen: seen, Newest: newest}
	}
	return nil
}

// checkWithout refuses to take a voter away if it leads. Unless forced, it also refuses if the other voters would be no
// majority that answers.
func (n *Node) checkWithout(id string, force bool) error {
	if id == n.cfg.NodeID {
		return noChange("%s leads: transfer leadership to another voter first", id)
	}
	rest := slices.DeleteFunc(n.voters(), func(v string) bool { return v == id })
	if err := n.checkQuorum(rest); err != nil && !force {
		return err
	}
	return nil
}

// checkQuorum refuses a set of voters if too few of them count for a majority now. The voters in sure count without a
// check.
func (n *Node) checkQuorum(voters []string, sure ...string) error {
	var missing []string
	for _, id := range voters {
		if id != n.cfg.NodeID && !slices.Contains(sure, id) && n.problem(id) != "" {
			missing = append(missing, id)
		}
	}
	if len(voters)-len(missing) >= quorum(len(voters)) {
		return nil
	}
	slices.Sort(voters)
	return &QuorumError{Voters: voters, Missing: missing}
}

// change has Raft change the configuration that the caller saw. If there is a newer one, it changes nothing.
func (n *Node) change(ctx context.Context, seen uint64, begin func(prev uint64) raft.IndexFuture) (uint64, error) {
	if !n.IsLeader() {
		return 0, n.notLeader()
	}
	prev := n.stores.Config.Index()
	if err := n.expect(seen); err != nil {
		return 0, err
	}
	future := begin(prev)
	select {
	case err := <-answerOf(future):
		if err == nil {
			n.links.refresh()
			return future.Index(), nil
		}
		if newest := n.stores.Config.Index(); newest != prev && n.IsLeader() {
			return 0, &ConfigurationChangedError{Seen: prev, Newest: newest}
		}
		return 0, n.classify(err)
	case <-ctx.Done():
		return 0, &UnknownOutcomeError{Cause: context.Cause(ctx)}
	case <-n.done:
		return 0, &UnknownOutcomeError{Cause: ErrClosed}
	}
}
