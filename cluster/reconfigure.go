package cluster

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"github.com/holdfast-rollup/holdfast/cluster/internal/peers"
	"github.com/holdfast-rollup/holdfast/cluster/internal/task"
)

// The checks and steps that changes of the membership share. members.go has the rules, and the changes that an operator
// asks for.

// caughtUpRounds is the number of exchanges within which a member must complete a round to have caught up (Ongaro's
// thesis, section 4.2.1: rounds, until one is short).
const caughtUpRounds = 4

// silenceLimit is how long a member may be silent while it waits for its promotion. An operator waits longer than that
// for a first answer.
const silenceLimit = 25 * time.Second

// reconfigurer checks and commits changes of Raft's configuration, on the leader.
type reconfigurer struct{ node *Node }

// checkSeen refuses a change that was decided on another configuration than the newest.
func (rc *reconfigurer) checkSeen(seen uint64) error {
	n := rc.node
	if newest := n.stores.Config.Index(); seen != 0 && seen != newest {
		return &ConfigurationChangedError{Seen: seen, Newest: newest}
	}
	return nil
}

// checkWithout refuses to take a voter away if it leads. Unless forced, it also refuses if the other voters would be no
// majority that answers.
func (rc *reconfigurer) checkWithout(id string, force bool) error {
	n := rc.node
	if id == n.cfg.NodeID {
		return noChange("%s leads: transfer leadership to another voter first", id)
	}
	rest := slices.DeleteFunc(n.raft.Voters(), func(v string) bool { return v == id })
	if err := rc.checkQuorum(rest); err != nil && !force {
		return err
	}
	return nil
}

// checkQuorum refuses a set of voters if too few of them count for a majority now. The voters in sure count without a
// check.
func (rc *reconfigurer) checkQuorum(voters []string, sure ...string) error {
	n := rc.node
	var missing []string
	for _, id := range voters {
		if id != n.cfg.NodeID && !slices.Contains(sure, id) && n.health.problem(id) != "" {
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
func (rc *reconfigurer) awaitCaughtUp(ctx context.Context, id string, progress func(CatchUp)) error {
	n := rc.node
	heard := time.Now()
	for {
		began, c := time.Now(), CatchUp{Target: n.machine.AppliedIndex()}
		for c.Applied < c.Target || c.Installing || !c.Heard {
			if !n.IsLeader() {
				return n.writes.NotLeader()
			}
			task.Sleep(ctx, n.cfg.ExchangeInterval/caughtUpRounds)
			if ctx.Err() != nil {
				return fmt.Errorf("%w: waiting for %s to catch up, which has applied %d of %d: %w", ErrNotApplied, id, c.Applied, c.Target, context.Cause(ctx))
			}
			if time.Since(heard) > silenceLimit {
				return noChange("%s at %s has not answered for %s: start it and run this again, which goes on where it stopped; "+
					"a new replica starts with an empty data directory and raft.join: true", id, n.raft.Servers()[id].Address, silenceLimit)
			}
			if h, ok := n.peers.Last(id); ok && h.At.After(began) {
				heard = h.At
				c.Heard, c.Applied, c.Installing = true, h.Status.GetAppliedIndex(), h.Status.GetInstalling()
				if err := checkVersion(id, n.cfg.Seams.Version, h.Status.GetVersion()); err != nil {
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

// commit has Raft change the configuration that the caller saw. If there is a newer one, it changes nothing.
func (rc *reconfigurer) commit(ctx context.Context, seen uint64, begin func(prev uint64) raft.IndexFuture) (uint64, error) {
	n := rc.node
	if !n.IsLeader() {
		return 0, n.writes.NotLeader()
	}
	prev := n.stores.Config.Index()
	if err := rc.checkSeen(seen); err != nil {
		return 0, err
	}
	future := begin(prev)
	select {
	case err := <-task.Await(future):
		if err == nil {
			n.links.Refresh()
			return future.Index(), nil
		}
		if newest := n.stores.Config.Index(); newest != prev && n.IsLeader() {
			return 0, &ConfigurationChangedError{Seen: prev, Newest: newest}
		}
		return 0, n.proposer.classify(err)
	case <-ctx.Done():
		return 0, &UnknownOutcomeError{Cause: context.Cause(ctx)}
	case <-n.tasks.Done():
		return 0, &UnknownOutcomeError{Cause: ErrClosed}
	}
}

// replaceByOther is Replace by a replica of another name.
func (rc *reconfigurer) replaceByOther(ctx context.Context, r Replacement, member bool, progress func(CatchUp)) (uint64, error) {
	n := rc.node
	if next, ok := n.raft.Servers()[r.NewID]; !ok {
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

// invites reports whether this node invites a replica: this node leads, and a committed
// change made the replica a member without a vote. voter reports whether this node leads
// and the replica has a vote.
func (rc *reconfigurer) invites(id string) (invited, voter bool) {
	n := rc.node
	s, ok := n.raft.Servers()[id]
	if !ok || !n.IsLeader() {
		return false, false
	}
	return s.Suffrage != raft.Voter && n.stores.Config.Index() <= n.raft.CommitIndex(), s.Suffrage == raft.Voter
}

// removed reports whether a replica is no member of the committed configuration. It is true only on a leader that a
// majority has confirmed.
func (rc *reconfigurer) removed(ctx context.Context, id string) bool {
	n := rc.node
	gone := func() bool {
		_, member := n.raft.Servers()[id]
		return !member && n.IsLeader() && n.stores.Config.Index() <= n.raft.CommitIndex()
	}
	if !gone() {
		return false
	}
	_, err := n.ConfirmLeadership(ctx)
	return err == nil && gone()
}
