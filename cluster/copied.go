package cluster

import (
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"

	"github.com/holdfast-rollup/holdfast/cluster/durable"
	"github.com/holdfast-rollup/holdfast/cluster/internal/peers"
	"github.com/holdfast-rollup/holdfast/cluster/internal/task"
)

// Only a replica that received a promise can tell that it was forgotten, and that replica may be down. Waiting for all
// voters at every start would be safe, but then two of three could not start without the third. So by default a replica
// waits only if its files are copies: the stable store notes which file it is in, and a copy is another file. A volume
// or a virtual machine that is put back has the same files, so the operator has to say so (AwaitAlways).

// Values of Config.AwaitVoters.
const (
	AwaitIfCopied = "if-copied"
	AwaitAlways   = "always"
	AwaitNever    = "never"
)

var fileKey = []byte("HoldfastFile")

// stableFile returns the identity of the stable store's file, and the one that is noted in it. Either may be unknown,
// and is empty then.
func (ac *amnesiaCheck) stableFile() (is, noted string) {
	n := ac.node
	if n.dir == nil {
		return "", ""
	}
	raw, _ := n.stores.Stable.Get(fileKey) // stores answer "not found" with errors of their own
	return n.dir.StableIdentity(), string(raw)
}

// mayBeCopy reports whether this replica must hear all voters before it takes part.
func (ac *amnesiaCheck) mayBeCopy() bool {
	is, noted := ac.stableFile()
	copied := is != "" && noted != "" && is != noted
	return ac.node.cfg.AwaitVoters == AwaitAlways || ac.node.cfg.AwaitVoters != AwaitNever && copied
}

// adoptFiles makes a copy durable, which cp and rsync do not, and notes that the directory is no copy from now on.
func (ac *amnesiaCheck) adoptFiles() error {
	is, noted := ac.stableFile()
	if is == "" || is == noted {
		return nil
	}
	if noted != "" {
		if err := durable.SyncTree(ac.node.dir.Path); err != nil {
			return fmt.Errorf("cluster: sync the copied data directory: %w", err)
		}
	}
	_ = ac.node.stores.Stable.Set(fileKey, []byte(is)) // without room on the disk, the next start does this again
	return nil
}

// askVoters asks the other replicas for their records of this one: once, or until enough have answered if it may be a
// copy.
func (ac *amnesiaCheck) askVoters() {
	n := ac.node
	defer ac.awaited.Store(nil)
	leads := map[string]bool{} // by replica that has answered
	for waitForAll := ac.mayBeCopy(); n.tasks.Context().Err() == nil; task.Sleep(n.tasks.Context(), askPauseMax/5) {
		for id, resp := range n.statuses.askAll(askLimit) {
			leads[id] = resp.GetStatus().GetLeader()
		}
		silent := strings.Join(missingVoters(n.cfg.NodeID, n.raft.Voters(), leads), ", ")
		if !waitForAll || silent == "" || n.gate.uninvited.Load() {
			return
		}
		if ac.awaited.Swap(&silent) == nil {
			n.logger.Warn("the data directory may be an older copy: this replica takes no part until the other voters have answered; "+
				"start them, or see deploy/runbooks/HoldfastReplicaForgot.md", slog.String("silent", silent))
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
