package cluster

import (
	"context"
	"errors"
	"io/fs"
	"log/slog"
	"path/filepath"
	"syscall"
	"time"

	"github.com/hashicorp/raft"

	"github.com/holdfast-rollup/holdfast/cluster/storage"
)

// A replica whose stores are damaged sets all of them aside, and is from then on like an emptied one. It takes no Raft
// message and confirms no term before the leader has taken its vote by a committed change (invitation.go). After that its
// forgotten promises do not matter. Once the replica is filled, it gets its vote back. The leader does both by itself,
// one member at a time, and always keeps a majority of voters that hold what they acknowledged. Without such a majority
// no replica leads, and nothing happens.

const (
	// refillWait is how long the leader waits for one member to catch up before it
	// looks at the others again.
	refillWait = time.Minute
	// refillBackoff is how long the leader waits after a refusal.
	refillBackoff = 5 * time.Second
)

// noteRefill writes the record, or removes it if r is nil. A node without a directory keeps it in the stable store.
func (en *entrance) noteRefill(r *storage.RefillRecord) error {
	n := en.node
	switch {
	case n.dir == nil:
		return n.memory.noteRefill(r)
	case r == nil:
		return n.dir.EndRefill()
	default:
		return n.dir.WriteRefill(r)
	}
}

// refillable reports whether an error of openRaft is damage that the other replicas can repair. A disk that is full, or
// that this process may not use, is not damaged.
func (n *Node) refillable(err error) bool {
	if !errors.Is(err, storage.ErrDamagedLog) && !errors.Is(err, storage.ErrDamagedSnapshot) {
		return false
	}
	for _, passing := range []error{syscall.ENOSPC, syscall.EDQUOT, syscall.EMFILE, syscall.ENFILE, syscall.ENOMEM, syscall.EROFS, fs.ErrPermission} {
		if errors.Is(err, passing) {
			return false
		}
	}
	return n.dir != nil && n.mux != nil && !n.cfg.Seams.anyStore() && len(n.book.others()) > 0 && n.machine.AppliedIndex() == 0
}

// startOver sets the stores aside because of cause, and opens Raft with empty ones.
func (n *Node) startOver(hlog *raftLogger, cause error) error {
	if n.stores != nil {
		err := n.stores.Close()
		n.stores = nil
		if err != nil {
			return errors.Join(cause, err)
		}
	}
	r, err := n.dir.SetAside(cause)
	if err != nil {
		return err
	}
	aside := filepath.Join(n.dir.Path, r.Aside)
	n.logger.Error("the stores are damaged: they are set aside, and the other replicas fill this one", slog.String("path", aside), slog.Any("error", cause))
	n.entrance.refill.Store(r)
	if err = n.openRaft(hlog); err != nil {
		return err
	}
	n.damaged = append(n.damaged, aside)
	return nil
}

// forgot notes that the leader knows this replica, which holds nothing, as a voter.
func (en *entrance) forgot() error {
	r := storage.RefillRecord{Reason: "empty, while its name has a vote", Moved: true}
	if known := en.refill.Load(); known != nil {
		r = *known
	}
	if r.Voter {
		return nil
	}
	r.Voter = true
	if err := en.noteRefill(&r); err != nil {
		return err
	}
	en.refill.Store(&r)
	en.empty.Store(0)
	en.node.logger.Warn("this replica has a vote, but has forgotten its promises: it asks the leader to take the vote until it is filled")
	return nil
}

// enter lets this replica take part after a leader invited it. committed is the leader's commit index at that time.
func (en *entrance) enter(committed uint64) error {
	r := storage.RefillRecord{Reason: "empty", Moved: true}
	if known := en.refill.Load(); known != nil {
		r = *known
	}
	r.Since = committed
	if err := errors.Join(en.node.memory.invited(committed), en.noteRefill(&r)); err != nil {
		return err
	}
	en.refill.Store(&r)
	en.empty.Store(0) // before the first entry: from then on no replica may count this one as empty
	en.uninvited.Store(false)
	return nil
}

var errNotFilled = errors.New("cluster: a replica that is not filled yet gives no vote")

// mayVote refuses votes until this replica holds the entries that were committed when it was invited. Otherwise several
// emptied replicas that are filled at the same time could elect one that still counts them as voters. That one may know
// of none of the changes that took their votes, because some of the replicas that had acknowledged the first change have
// forgotten it.
func (en *entrance) mayVote() error {
	r := en.refill.Load()
	switch {
	case en.node.testimony.unproven.Load():
		return errUnproven
	case r == nil:
		return nil
	case r.Forgot:
		return errNotFilled
	}
	if reach, err := en.node.stores.Reach(); err != nil || reach < r.Since {
		return errors.Join(errNotFilled, err)
	}
	return nil
}

// regain ends the refill once this replica has its old place again: a committed change gave its vote back, or it had no
// vote.
func (en *entrance) regain() {
	n := en.node
	r := en.refill.Load()
	if r != nil && r.Forgot && !en.uninvited.Load() && n.raft.CommitIndex() >= r.Since {
		whole := *r
		if whole.Forgot = false; en.noteRefill(&whole) == nil { // after an error, the next look tries again
			en.refill.Store(&whole)
		}
		return
	}
	if r == nil || en.uninvited.Load() || n.machine.Position().Lineage == ([16]byte{}) || n.machine.AppliedIndex() < r.Since || n.stores.Config.Index() > n.raft.CommitIndex() {
		return
	}
	if s, member := n.servers()[n.cfg.NodeID]; !member || r.Voter && s.Suffrage != raft.Voter {
		return
	}
	if err := en.noteRefill(nil); err != nil {
		n.fatal(err)
		return
	}
	en.refill.Store(nil)
	n.logger.Info("filled by the other replicas", slog.Bool("voter", r.Voter))
}

// refillOthers looks after members that lost their stores, while this node leads.
func (n *Node) refillOthers(ctx context.Context) {
	began := time.Now()
	for ctx.Err() == nil {
		sleep(ctx, n.cfg.ExchangeInterval)
		for id, s := range n.servers() {
			if err := n.refillMember(ctx, id, s.Suffrage, began); err != nil && ctx.Err() == nil {
				n.logger.WarnContext(ctx, "member not refilled yet", slog.String("member", id), slog.Any("error", err))
				sleep(ctx, refillBackoff)
			}
		}
	}
}

// refillMember takes the vote of a member that lost its stores, or gives it back to one that is filled. It ignores a
// status from before this node led, which may be out of date.
func (n *Node) refillMember(ctx context.Context, id string, suffrage raft.ServerSuffrage, began time.Time) error {
	h, ok := n.peers.lastHeard(id)
	if !ok || !h.at.After(began) || time.Since(h.at) > n.lately() || !h.status.GetRefill() {
		return nil
	}
	switch {
	case suffrage == raft.Voter && h.status.GetWaiting():
		if err := n.checkWithout(id, false); err != nil {
			return err
		}
		if err := n.recordAction(ctx, "cluster.Refill", id+" lost what it held"); err != nil {
			return err
		}
		if _, err := n.Demote(ctx, id, 0, false); err != nil {
			return err
		}
		n.logger.WarnContext(ctx, "a member lost its stores: its vote is taken until it is filled", slog.String("member", id))
	case suffrage != raft.Voter && !h.status.GetWaiting():
		limited, cancel := context.WithTimeout(ctx, refillWait)
		defer cancel()
		if _, err := n.Promote(limited, id, 0, false, nil); err != nil {
			return err
		}
		n.logger.InfoContext(ctx, "a member was filled and has its vote back", slog.String("member", id))
	}
	return nil
}

// disown ends this replica's part in the group until a leader has taken its vote and filled it.
func (en *entrance) disown(reason string) {
	n := en.node
	if !en.uninvited.CompareAndSwap(false, true) {
		return
	}
	r := storage.RefillRecord{}
	if known := en.refill.Load(); known != nil {
		r = *known
	}
	r.Reason, r.Moved, r.Forgot, r.Since = reason, true, true, 0
	en.refill.Store(&r)
	n.logger.Error("this replica has forgotten something that it promised: it gives no vote and acknowledges nothing until the others have filled it; "+
		"if no leader is elected, put back the newest copies of the data directories, or see deploy/runbooks/HoldfastReplicaForgot.md", slog.String("reason", reason))
	if err := en.noteRefill(&r); err != nil { // the next start finds the same again
		n.logger.Warn("the reason for the refill was not noted", slog.Any("error", err))
	}
	n.spawn(en.awaitInvitation)
}
