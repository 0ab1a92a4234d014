package admission

import (
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster/internal/peers"
	"github.com/holdfast-rollup/holdfast/cluster/internal/task"
	"github.com/holdfast-rollup/holdfast/cluster/proto/holdfast/peer/v1"
	"github.com/holdfast-rollup/holdfast/cluster/storage"
)

// The pause between two rounds of status exchanges is short after the reason to wait has changed, and then doubles.
const (
	askPauseMin = 10 * time.Millisecond
	askPauseMax = 500 * time.Millisecond
)

// awaitInvitation asks the other replicas until a leader invites this one, or until all turn out to be empty.
func (g *Gate) awaitInvitation() {
	ctx := g.cfg.Tasks.Context()
	collect := &doubleCollect{own: g.empty.Load(), skipSilent: g.cfg.BeginWithoutSilent}
	for _, p := range g.cfg.Founders {
		if p.ID != g.cfg.Self {
			collect.others = append(collect.others, p.ID)
		}
	}
	logged, pause := "", askPauseMin
	for ctx.Err() == nil {
		g.clones.await(ctx, g.mayBeCopy) // otherwise a copy would be resynced in the place of its original
		done, err := g.joinRound(collect)
		if err != nil {
			g.cfg.Fatal(err)
		}
		if done || err != nil {
			return
		}
		if why := g.whyWaiting(collect); why != logged {
			logged, pause = why, askPauseMin
			g.cfg.Logger.Info("this replica takes no part and waits", slog.String("for", why))
		}
		select {
		case <-ctx.Done():
		case <-g.wake:
		case <-time.After(pause):
		}
		pause = min(2*pause, askPauseMax)
	}
}

// joinRound asks every known replica once, acts on the answers, and reports whether the wait is over.
func (g *Gate) joinRound(collect *doubleCollect) (done bool, err error) {
	heard, inviter, voter := map[string]*peerv1.NodeStatus{}, "", false
	answers := g.askAll(peers.ExchangeTimeout)
	for id, resp := range answers {
		heard[id], voter = resp.GetStatus(), voter || resp.GetVoter()
		if resp.GetInvited() {
			inviter = id
		}
	}
	if inviter != "" {
		g.cfg.Logger.Info("invited", slog.String("leader", inviter))
		return true, g.acceptInvitation(answers[inviter])
	}
	if voter && (!g.cfg.Join || g.resync.Load() != nil) { // with Join, the operator replaces the member
		if err = g.requestDemotion(); err != nil {
			return false, err
		}
	}
	if r := g.resync.Load(); r != nil && r.Forgot {
		return g.tryRejoin(answers)
	}
	if g.empty.Load() == 0 {
		return false, nil
	}
	directories := collect.add(heard, time.Now())
	if directories == nil {
		return false, nil
	}
	if err = g.bootstrapWith(directories); err != nil && !g.cfg.Tasks.Closing() {
		return true, err
	}
	return true, nil
}

// Wake shortens the wait for an invitation if another replica's status has changed in a field that matters for it. It
// must not do so after every status: two waiting replicas would then call each other without a pause.
func (g *Gate) Wake(before, now *peerv1.NodeStatus) {
	if before == nil || before.GetLeader() != now.GetLeader() || before.GetWaiting() != now.GetWaiting() ||
		before.GetEmptyDirectory() != now.GetEmptyDirectory() ||
		!slices.Equal(before.GetBeganWith(), now.GetBeganWith()) {
		task.Signal(g.wake)
	}
}

// whyWaiting says what would end the wait.
func (g *Gate) whyWaiting(collect *doubleCollect) string {
	switch {
	case g.empty.Load() != 0:
		return "the other replicas to report that they are empty too, or to resync it: " + collect.missing()
	case g.resync.Load() != nil:
		return "a leader to invite it and resync it"
	default:
		return "its invitation: add this node to the cluster, or replace a member by it"
	}
}

// bootstrapWith makes this replica a voter of a new cluster. The numbers of the founders' directories are durable
// before it makes its first promise.
func (g *Gate) bootstrapWith(directories []uint64) error {
	if err := g.cfg.Dir.SetBegan(directories); err != nil {
		return err
	}
	_, err := g.cfg.Tasks.Await(g.cfg.Tasks.Context(), g.raft.BootstrapCluster(storage.Voters(g.cfg.Founders)))
	if err != nil {
		return fmt.Errorf("cluster: bootstrap: %w", err)
	}
	if err = g.cfg.Dir.SetInitialized(); err != nil {
		return err
	}
	g.empty.Store(0)
	g.uninvited.Store(false)
	g.bootstrapped()
	g.cfg.Logger.Info("every replica is empty: a history may begin", slog.Int("directories", len(directories)))
	return nil
}

// doubleCollect finds an instant at which all replicas were empty (Afek et al., 1993). If the same directory is empty
// in two rounds, it was empty between them. So if all directories were empty in the same two rounds, all were empty
// when the first round ended.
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
func (d *doubleCollect) add(heard map[string]*peerv1.NodeStatus, now time.Time) []uint64 {
	empty, silent := map[string]uint64{}, []string(nil)
	for _, id := range d.others {
		s, ok := heard[id]
		switch {
		case !ok:
			silent = append(silent, id)
		case slices.Contains(s.GetBeganWith(), d.own):
			// That replica found such an instant, and this directory was empty then.
			return s.GetBeganWith()
		case s.GetEmptyDirectory() != 0:
			empty[id] = s.GetEmptyDirectory()
		}
	}
	again := d.last != nil && maps.Equal(empty, d.last) && slices.Equal(silent, d.silent)
	if !again {
		d.last, d.silent, d.since = empty, silent, now
		return nil
	}
	all := len(empty) == len(d.others)
	enough := d.skipSilent && len(empty)+len(silent) == len(d.others) &&
		len(empty)+1 >= peers.Quorum(len(d.others)+1) && now.Sub(d.since) >= peers.MaxStatusAge
	if !all && !enough {
		return nil
	}
	numbers := slices.AppendSeq([]uint64{d.own}, maps.Values(empty))
	slices.Sort(numbers)
	return numbers
}

// missing names the replicas that have not said that they are empty.
func (d *doubleCollect) missing() string {
	var out []string
	for _, id := range d.others {
		switch _, empty := d.last[id]; {
		case slices.Contains(d.silent, id):
			out = append(out, id+" is silent")
		case !empty:
			out = append(out, id+" has a log, or lost one")
		}
	}
	return fmt.Sprint(out)
}
