package node

// A replica whose configuration names no peer begins a cluster whenever its disk is empty. If its cluster has grown
// since, that would be a second history. So such a founder keeps the other voters in the archive, and asks them
// first. That helps only if the archive outlasts its disk, so it also tells the operator to correct the configuration.

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/cluster/storage"
	"github.com/holdfast-rollup/holdfast/sync/da"
)

const (
	founderInterval = 200 * time.Millisecond
	founderBackoff  = 10 * time.Second
	maxMembersBytes = 64 << 10
)

// founder is a replica that is configured without peers.
type founder struct {
	self    cluster.Peer
	object  string
	archive *da.Archive
	log     *slog.Logger
}

// founderOf returns nil for any other replica.
func founderOf(c *cluster.Config, archive *da.Archive, log *slog.Logger) *founder {
	if len(c.Peers) != 1 || c.Join {
		return nil
	}
	return &founder{c.Peers[0], fmt.Sprintf("members/%x-%x", c.Cluster, c.NodeID), archive, log}
}

// recall gives a founder the peers that it had before it lost its disk. It fails if the archive does not say, because
// the replica would then begin a second history next to its cluster.
func (f *founder) recall(ctx context.Context, c *cluster.Config) error {
	if f == nil {
		return nil
	}
	x, _ := storage.Examine(storage.Config{NodeID: c.NodeID, Cluster: c.Cluster, DataDir: c.DataDir})
	if x.Lineage != [16]byte{} {
		return nil
	}
	var others []cluster.Peer
	raw, err := f.archive.Get(ctx, f.object, maxMembersBytes)
	if err == nil {
		err = json.Unmarshal(raw, &others)
	}
	switch {
	case err == nil:
		if c.Join = len(others) == 1; !c.Join { // otherwise it needs three peers or five, and learns of the rest from them
			others = others[:min(len(others)/2*2, 4)]
		}
		c.Peers = append(others, f.self)
		f.log.Warn("this replica is empty, and its cluster had further members, so it waits for them", "object", f.object)
	case !errors.Is(err, da.ErrAbsent):
		return fmt.Errorf("this replica is empty, and da.archive must say whether its cluster had further members: %w", err)
	}
	return nil
}

// remember keeps the archive's list up to date until ctx ends. It removes only a list that it wrote.
func (f *founder) remember(ctx context.Context, node *cluster.Node) {
	var written, warned []cluster.Peer
	for f != nil && ctx.Err() == nil {
		now, pause := node.Membership(), founderInterval
		others := f.others(now.Members)
		if now.Leader != "" && len(now.Members) > 0 && !slices.Equal(others, written) {
			err := f.write(ctx, others)
			if err == nil {
				written = others
			} else {
				pause = founderBackoff
			}
			if len(others) > 0 && !slices.Equal(others, warned) {
				warned = others
				f.log.Warn("the cluster has grown, and raft.peers names only this replica", "error", err)
			}
		}
		select {
		case <-ctx.Done():
		case <-time.After(pause):
		}
	}
}

// others returns the other members, the voters first; none while the founder is the only voter.
func (f *founder) others(members []cluster.Member) []cluster.Peer {
	byVote := map[bool][]cluster.Peer{}
	for _, m := range members {
		if m.ID != f.self.ID {
			byVote[m.Voter] = append(byVote[m.Voter], m.Peer)
		}
	}
	if len(byVote[true]) == 0 {
		return nil
	}
	return append(byVote[true], byVote[false]...)
}

func (f *founder) write(ctx context.Context, others []cluster.Peer) error {
	if len(others) == 0 {
		return f.archive.Remove(ctx, f.object)
	}
	list, err := json.Marshal(others)
	if err != nil {
		return err
	}
	return f.archive.Put(ctx, f.object, list)
}
