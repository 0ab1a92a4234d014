package admission

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"

	"github.com/holdfast-rollup/holdfast/cluster/durable"
	"github.com/holdfast-rollup/holdfast/cluster/internal/peers"
	"github.com/holdfast-rollup/holdfast/cluster/internal/task"
)

// Only a replica that received a promise can tell that it was lost, and that replica may be down. Waiting for all
// voters at every start would be safe, but then two of three could not start without the third. So by default a replica
// waits only if its files are copies: the stable store records the identity of its own file, and a copy is a different
// file. A restored volume or virtual machine has the same files, so there the operator has to say so (AwaitAlways).

// Values of Policy.AwaitVoters.
const (
	AwaitIfCopied = "if-copied"
	AwaitAlways   = "always"
	AwaitNever    = "never"
)

var fileKey = []byte("HoldfastFile")

// stableFile returns the identity of the stable store's file, and the one that is recorded in it. Either may be
// unknown, and is empty then.
func (g *Gate) stableFile() (is, recorded string) {
	if g.cfg.Dir == nil {
		return "", ""
	}
	raw, _ := g.stores.Stable.Get(fileKey) // stores answer "not found" with errors of their own
	return g.cfg.Dir.StableIdentity(), string(raw)
}

// mayBeCopy reports whether this replica must hear all voters before it takes part.
func (g *Gate) mayBeCopy() bool {
	is, recorded := g.stableFile()
	copied := is != "" && recorded != "" && is != recorded
	return g.cfg.AwaitVoters == AwaitAlways || g.cfg.AwaitVoters != AwaitNever && copied
}

// adoptFiles makes a copy durable, which cp and rsync do not, and records that the directory is no copy from now on.
func (g *Gate) adoptFiles() error {
	is, recorded := g.stableFile()
	if is == "" || is == recorded {
		return nil
	}
	if recorded != "" {
		if err := durable.SyncTree(g.cfg.Dir.Path); err != nil {
			return fmt.Errorf("cluster: sync the copied data directory: %w", err)
		}
	}
	_ = g.stores.Stable.Set(fileKey, []byte(is)) // if the disk is full, the next start does this again
	return nil
}

// askVoters asks the other replicas for their records of this one: once, or until enough have answered if it may be a
// copy.
func (g *Gate) askVoters(ctx context.Context) {
	defer g.awaited.Store(nil)
	leads := map[string]bool{} // by replica that has answered
	for waitForAll := g.mayBeCopy(); ctx.Err() == nil; task.Sleep(ctx, askPauseMax/5) {
		for id, resp := range g.askAll(askTimeout) {
			leads[id] = resp.GetStatus().GetLeader()
		}
		silent := strings.Join(missingVoters(g.cfg.Self, g.raft.Voters(), leads), ", ")
		if !waitForAll || silent == "" || g.uninvited.Load() {
			return
		}
		if g.awaited.Swap(&silent) == nil {
			g.cfg.Logger.Warn("the data directory may be an older copy: "+
				"this replica takes no part until the other voters have answered; start them, "+
				"or see deploy/runbooks/HoldfastReplicaForgot.md", slog.String("silent", silent))
		}
	}
}

// missingVoters returns the voters that a copy still has to hear. None is missing once a leader and a majority without
// the copy have answered: each commit that the copy took part in is known to one of them.
func missingVoters(self string, voters []string, leads map[string]bool) (silent []string) {
	heard := 0
	for _, id := range voters {
		if _, ok := leads[id]; ok {
			heard++
		} else if id != self {
			silent = append(silent, id)
		}
	}
	if heard >= peers.Quorum(len(voters)) && slices.Contains(slices.Collect(maps.Values(leads)), true) {
		return nil
	}
	return silent
}
