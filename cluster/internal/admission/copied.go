package admission

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster/durable"
	"github.com/holdfast-rollup/holdfast/cluster/internal/peers"
	"github.com/holdfast-rollup/holdfast/cluster/internal/task"
	"github.com/holdfast-rollup/holdfast/cluster/proto/holdfast/peer/v1"
)

// Only a replica that received a promise can tell that it was lost, and that replica may be down. Waiting for all
// voters at every start would be safe, but then two of three could not start without the third. So by default a replica
// waits only if its files are copies. The stable store records the identity of its own file, and a copy is a different
// file. A copy that was written into the existing files shows in the beat file (storage/beat.go), whose label is the
// replica's last write of its record: the file is a copy itself, or it names a write that the record lacks. A restored
// volume or virtual machine shows nothing, so there the operator has to say so (AwaitAlways).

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

// beatFormat is the label of a beat file: the invitation, the number and the id of the run, and the beat.
const beatFormat = "%d-%d-%x-%d"

// detectCopy notes whether the directory's files are copies. Their signs stay until adoptFiles, so a restart finds
// them again.
func (g *Gate) detectCopy() error {
	is, recorded := g.stableFile()
	if is == "" {
		return nil
	}
	labels, copied, err := g.cfg.Dir.Beats()
	for _, label := range labels {
		p := &peerv1.Promise{Run: &peerv1.Run{}}
		if _, bad := fmt.Sscanf(label, beatFormat, &p.Invited, &p.Runs, &p.Run.Id, &p.Run.Beats); bad == nil {
			copied = copied || lostRun(g.record.runs(), p) != ""
		}
	}
	g.copied.Store(copied || recorded != "" && is != recorded)
	g.beganOnCopy = g.copied.Load()
	return err
}

// BeganOnCopy reports whether the directory's files were copies when this process started.
func (g *Gate) BeganOnCopy() bool { return g.beganOnCopy }

// mayBeCopy reports whether this replica must hear all voters before it takes part.
func (g *Gate) mayBeCopy() bool {
	return g.cfg.AwaitVoters == AwaitAlways || g.cfg.AwaitVoters != AwaitNever && g.copied.Load()
}

// adoptFiles makes a copy durable, which cp and rsync do not, and records that the directory is no copy from now on.
func (g *Gate) adoptFiles() error {
	is, recorded := g.stableFile()
	if is == "" {
		return nil
	}
	if g.copied.Swap(false) {
		if err := durable.SyncTree(g.cfg.Dir.Path); err != nil {
			return fmt.Errorf("cluster: sync the copied data directory: %w", err)
		}
	}
	if is != recorded {
		_ = g.stores.Stable.Set(fileKey, []byte(is)) // if the disk is full, the next start does this again
	}
	file := g.cfg.Dir.BeatFile()
	g.record.follow(func(b *peerv1.Biography) {
		if n := len(b.GetLatest()); n > 0 { // if the disk is full, the next beat tries again
			run := b.GetLatest()[n-1]
			_ = file.Label(fmt.Sprintf(beatFormat, b.GetInvited(), b.GetRuns(), run.GetId(), run.GetBeats()))
		}
	})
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
		silent := strings.Join(missingVoters(g.cfg.Self, g.cfg.Peers.PossibleVoters(g.ownVoters()), leads), ", ")
		if !waitForAll || silent == "" || g.uninvited.Load() {
			return
		}
		if g.awaited.Swap(&silent) == nil {
			g.cfg.Logger.Warn("the data directory may be an older copy: "+
				"this replica takes no part until the other voters have answered; start them, "+
				"or see deploy/manual/runbooks/HoldfastReplicaForgot.md", slog.String("silent", silent))
		}
	}
}

// ownVoters returns the replicas that may be voters according to this replica's log.
func (g *Gate) ownVoters() []string {
	return g.stores.Config.PossibleVoters(max(g.raft.CommitIndex(), g.record.committed()))
}

// NoteUnproven keeps the status of a replica that has not verified its state yet. Nothing may rest on it, because the
// process may be a clone. It only explains why the member is absent.
func (g *Gate) NoteUnproven(s *peerv1.NodeStatus) {
	if _, known := g.cfg.Peers.Peer(s.GetNode()); known {
		g.unproven.Store(s.GetNode(), peers.Heard{Status: s, At: time.Now()})
	}
}

// Waits returns the status of a member that runs and says why it takes no part, if no other process has its name.
func (g *Gate) Waits(id string) (peers.Heard, bool) {
	noted, _ := g.unproven.Load(id)
	h, _ := noted.(peers.Heard)
	_, present := g.cfg.Peers.Present(id)
	return h, !present && h.Status.GetMemoryProblem() != "" && time.Since(h.At) < g.cfg.Peers.PresenceTimeout()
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
