package cluster

import (
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"

	"github.com/holdfast-rollup/holdfast/cluster/durable"
)

// Only a replica that received a promise can tell that it was forgotten, and that replica may be down. Waiting for all
// voters at every start would be safe, but then two of three could not start without the third. So by default a replica
// waits only if its files are copies: the stable store notes which file it is in, and a copy is another file. A volume or
// a virtual machine that is put back has the same files, so the operator has to say so (AwaitAlways).

// Values of Config.AwaitVoters.
const (
	AwaitIfCopied = "if-copied"
	AwaitAlways   = "always"
	AwaitNever    = "never"
)

var fileKey = []byte("HoldfastFile")

// stableFile returns the identity of the stable store's file, and the one that is noted in it. Either may be unknown, and
// is empty then.
func (ty *testimony) stableFile() (is, noted string) {
	n := ty.node
	if n.dir == nil {
		return "", ""
	}
	raw, _ := n.stores.Stable.Get(fileKey) // stores answer "not found" with errors of their own
	return n.dir.StableIdentity(), string(raw)
}

// mayBeCopy reports whether this replica must hear all voters before it takes part.
func (ty *testimony) mayBeCopy() bool {
	is, noted := ty.stableFile()
	copied := is != "" && noted != "" && is != noted
	return ty.node.cfg.AwaitVoters == AwaitAlways || ty.node.cfg.AwaitVoters != AwaitNever && copied
}

// adoptFiles makes a copy durable, which cp and rsync do not, and notes that the directory is no copy from now on.
func (ty *testimony) adoptFiles() error {
	is, noted := ty.stableFile()
	if is == "" || is == noted {
		return nil
	}
	if noted != "" {
		if err := durable.SyncTree(ty.node.dir.Path); err != nil {
			return fmt.Errorf("cluster: sync the copied data directory: %w", err)
		}
	}
	_ = ty.node.stores.Stable.Set(fileKey, []byte(is)) // without room on the disk, the next start does this again
	return nil
}

// askVoters asks the other replicas what they remember of this one: once, or until enough have answered if it may be a copy.
func (ty *testimony) askVoters() {
	n := ty.node
	defer ty.awaited.Store(nil)
	leads := map[string]bool{} // by replica that has answered
	for careful := ty.mayBeCopy(); n.life.Err() == nil; sleep(n.life, askPauseMax/5) {
		for id, resp := range n.statuses.askAll(proveLimit) {
			leads[id] = resp.GetStatus().GetLeader()
		}
		silent := strings.Join(missingVoters(n.cfg.NodeID, n.voters(), leads), ", ")
		if !careful || silent == "" || n.entrance.uninvited.Load() {
			return
		}
		if ty.awaited.Swap(&silent) == nil {
			n.logger.Warn("the data directory may be an older copy: this replica takes no part until the other voters have answered; "+
				"start them, or see deploy/runbooks/HoldfastReplicaForgot.md", slog.String("silent", silent))
		}
	}
}

// missingVoters returns the voters that a copy still has to hear. None is missing once a leader and a majority without
// the copy have answered: each commit that the copy took part in has a witness among them.
func missingVoters(self string, voters []string, leads map[string]bool) (silent []string) {
	heard := 0
	for _, id := range voters {
		if _, ok := leads[id]; ok {
			heard++
		} else if id != self {
			silent = append(silent, id)
		}
	}
	if heard >= quorum(len(voters)) && slices.Contains(slices.Collect(maps.Values(leads)), true) {
		return nil
	}
	return silent
}
