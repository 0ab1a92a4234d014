package cluster

import (
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster/internal/peers"
	"github.com/holdfast-rollup/holdfast/cluster/internal/task"
	"github.com/holdfast-rollup/holdfast/cluster/proto/holdfast/peer/v1"
	"github.com/holdfast-rollup/holdfast/cluster/storage"
)

// A replica with an empty disk may have the name of a voter, whose promises it has
// forgotten. It takes no Raft message, and so gives no vote, until one of two things is
// true. First: the leader says that the replica is a member without a vote. Then the
// change that took the vote is committed, and no majority needs the forgotten promises.
// Second: all replicas that it is configured with were empty at the same moment. Then
// there is nothing that any of them could have promised. This is invariant 11.

var errUninvited = errors.New("cluster: this node waits for its invitation")

// Limits of the pause between two rounds of questions. It is short after the reason to
// wait has changed, and doubles with each round.
const (
	askPauseMin = 10 * time.Millisecond
	askPauseMax = 500 * time.Millisecond
)

// joinGate keeps a replica that is empty, or has forgotten a promise, out of the group until it may take part.
type joinGate struct {
	node          *Node
	uninvited     atomic.Bool   // no Raft message is taken, see awaitInvitation
	empty         atomic.Uint64 // number of the directory while a history may begin with it, else 0
	refill        atomic.Pointer[storage.RefillRecord]
	statusChanged chan struct{} // signalled when another replica's status has changed
}

// excluded reports whether this replica takes no Raft message.
func (jg *joinGate) excluded() bool {
	return jg.uninvited.Load() || jg.node.amnesia.pending.Load()
}

// awaitInvitation asks the other replicas until this one may take part.
func (jg *joinGate) awaitInvitation() {
	n := jg.node
	if !jg.uninvited.Load() {
		return
	}
	g := &doubleCollect{own: jg.empty.Load(), others: jg.configuredOthers(), skipSilent: n.cfg.BeginWithoutSilent}
	said, pause := "", askPauseMin
	for n.tasks.Context().Err() == nil {
		n.amnesia.awaitNoClone() // otherwise a copy would be filled in the place of its original
		heard, invited, err := jg.askOthers()
		if err != nil {
			n.fatal(err)
			return
		}
		if invited != "" {
			n.logger.Info("invited", slog.String("leader", invited))
			if err := jg.acceptInvitation(heard[invited].GetCommitIndex()); err != nil {
				n.fatal(err)
			}
			return
		}
		if jg.empty.Load() != 0 {
			if with := g.add(heard, time.Now()); with != nil {
				if err := jg.beginWith(with); err != nil && !n.tasks.Closing() {
					n.fatal(err)
				}
				return
			}
		}
		if why := jg.whyWaiting(g); why != said {
			said, pause = why, askPauseMin
			n.logger.Info("this replica takes no part and waits", slog.String("for", why))
		}
		select {
		case <-n.tasks.Context().Done():
		case <-jg.statusChanged:
		case <-time.After(pause):
		}
		pause = min(2*pause, askPauseMax)
	}
}

// whyWaiting says what would end the wait.
func (jg *joinGate) whyWaiting(g *doubleCollect) string {
	switch r := jg.refill.Load(); {
	case jg.empty.Load() != 0:
		return "the other replicas to say that they hold nothing either, or to fill it: " + g.missing()
	case r != nil:
		return "a leader to invite it and fill it"
	default:
		return "its invitation: add this node to the cluster, or replace a member by it"
	}
}

// configuredOthers returns the ids of the replicas that would begin a history with this
// one.
func (jg *joinGate) configuredOthers() []string {
	var ids []string
	for _, p := range jg.node.cfg.Peers {
		if p.ID != jg.node.cfg.NodeID {
			ids = append(ids, p.ID)
		}
	}
	return ids
}

// askOthers asks every replica that this one knows of, once. It returns their statuses
// by id, and the id of the leader that invites this replica, if one does.
func (jg *joinGate) askOthers() (heard map[string]*peerv1.NodeStatus, invited string, err error) {
	n := jg.node
	heard = map[string]*peerv1.NodeStatus{}
	voter := false
	for id, resp := range n.statuses.askAll(peers.ExchangeTimeout) {
		heard[id] = resp.GetStatus()
		voter = voter || resp.GetVoter()
		if resp.GetInvited() {
			invited = id
		}
	}
	if voter && invited == "" && (!n.cfg.Join || jg.refill.Load() != nil) { // with Join, the operator calls Replace
		err = jg.noteVoter()
	}
	return heard, invited, err
}

// doubleCollect finds a moment at which all replicas were empty (Afek et al., 1993). If the same directory is empty in
// two rounds of questions, it was empty between them. So if all directories were empty in the same two rounds, all were
// empty when the first round ended.
type doubleCollect struct {
	own        uint64   // number of this replica's directory
	others     []string // ids
	skipSilent bool     // do not wait for silent replicas for ever

	last   map[string]uint64 // empty directories of the round before, by replica
	silent []string          // in the round before
	since  time.Time         // when last or silent changed
}

// add takes the statuses of one round. It returns the numbers of the directories that a
// history begins with, this one among them, or nil.
func (g *doubleCollect) add(heard map[string]*peerv1.NodeStatus, now time.Time) []uint64 {
	empty, silent := map[string]uint64{}, []string(nil)
	for _, id := range g.others {
		s, ok := heard[id]
		switch {
		case !ok:
			silent = append(silent, id)
		case slices.Contains(s.GetBeganWith(), g.own): // that replica found such a moment, and this directory was empty then
			return s.GetBeganWith()
		case s.GetEmptyDirectory() != 0:
			empty[id] = s.GetEmptyDirectory()
		}
	}
	again := g.last != nil && maps.Equal(empty, g.last) && slices.Equal(silent, g.silent)
	if !again {
		g.last, g.silent, g.since = empty, silent, now
		return nil
	}
	all := len(empty) == len(g.others)
	enough := g.skipSilent && len(empty)+len(silent) == len(g.others) && len(empty)+1 >= peers.Quorum(len(g.others)+1) && now.Sub(g.since) >= peers.MaxStatusAge
	if !all && !enough {
		return nil
	}
	numbers := slices.AppendSeq([]uint64{g.own}, maps.Values(empty))
	slices.Sort(numbers)
	return numbers
}

// missing names the replicas that have not said that they are empty.
func (g *doubleCollect) missing() string {
	var out []string
	for _, id := range g.others {
		switch _, empty := g.last[id]; {
		case slices.Contains(g.silent, id):
			out = append(out, id+" is silent")
		case !empty:
			out = append(out, id+" holds something or lost it")
		}
	}
	return fmt.Sprint(out)
}

// beginWith makes this replica a voter of a new group, in which no member is known to
// have a history. The numbers of the directories are on the disk before the replica
// makes its first promise.
func (jg *joinGate) beginWith(directories []uint64) error {
	n := jg.node
	if err := n.dir.SetBegan(directories); err != nil {
		return err
	}
	select {
	case err := <-task.Await(n.raft.BootstrapCluster(storage.Voters(n.cfg.Peers))):
		if err != nil {
			return fmt.Errorf("cluster: bootstrap: %w", err)
		}
	case <-n.tasks.Done():
		return ErrClosed
	}
	if err := n.dir.SetInitialized(); err != nil {
		return err
	}
	jg.empty.Store(0)
	jg.uninvited.Store(false)
	n.links.Refresh()
	n.logger.Info("every replica is empty: a history may begin", slog.Int("directories", len(directories)))
	return nil
}
