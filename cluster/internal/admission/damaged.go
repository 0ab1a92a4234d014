package admission

import (
	"errors"
	"path/filepath"

	"github.com/hashicorp/raft"

	"github.com/holdfast-rollup/holdfast/cluster/storage"
)

// This file lets a replica with a damaged log keep its vote. The package comment says why that is safe.

var errBelowHeld = errors.New("cluster: the candidate lacks entries that this replica lost to damage")

// DiscardStores moves damaged stores out of the way, so that the replica restarts empty and is resynced. The stores
// must be closed. end is the last entry that they held, or nil if that is unknown. It returns their new path.
func (g *Gate) DiscardStores(damage error, end *storage.LogPoint) (path string, err error) {
	running := g.resync.Load()
	r, err := g.cfg.Dir.SetAside(damage, running)
	if err != nil {
		return "", err
	}
	keptVote := running == nil || running.Held != nil && running.Since == 0
	if end != nil && keptVote { // after a crash before the last write, it is resynced like an empty one
		if err = g.cfg.Dir.RestoreVote(r); err != nil {
			return "", err
		}
		r.Held, r.Lost = new(later(*end, g.held())), nil
		if err = g.cfg.Dir.WriteRefill(r); err != nil {
			return "", err
		}
	}
	g.resync.Store(r)
	return filepath.Join(g.cfg.Dir.Path, r.Aside), nil
}

// held returns the end of the log that this replica lost to damage while it kept its vote. It is zero if there is none.
func (g *Gate) held() storage.LogPoint {
	if r := g.resync.Load(); r != nil && r.Held != nil {
		return *r.Held
	}
	return storage.LogPoint{}
}

// mayElect refuses a candidate whose log is behind the one that this replica lost. candidate may be nil.
func (g *Gate) mayElect(candidate *storage.LogPoint) error {
	if candidate != nil && candidate.Compare(g.held()) < 0 {
		return errBelowHeld
	}
	return nil
}

// mayVoteAlone refuses the one election that sends no message: a log that is being refilled may end in a configuration
// in which this replica is the only voter.
func (g *Gate) mayVoteAlone() error {
	for id, s := range g.raft.Servers() {
		if id != g.cfg.Self && s.Suffrage == raft.Voter {
			return nil
		}
	}
	if _, member := g.raft.Servers()[g.cfg.Self]; !member {
		return nil
	}
	return g.mayElect(new(g.stores.End()))
}
