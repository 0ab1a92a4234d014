package cluster

import (
	"io"

	"github.com/hashicorp/raft"

	"github.com/holdfast-rollup/holdfast/cluster/storage"
)

// consensus is the Raft instance, with the queries that hashicorp/raft lacks. Each package under internal/ declares the
// subset of its methods that it needs.
type consensus struct {
	*raft.Raft
	config *storage.ConfigWatch
	// exclusive is held by one restore or shutdown at a time: Raft panics if it is shut down while its state machine
	// restores a snapshot that Restore was given.
	exclusive chan struct{}
}

// Restore replaces the state of the whole group by a snapshot of that size. It returns when a majority has installed
// it, or this replica no longer leads.
func (c *consensus) Restore(content io.Reader, size int64) error {
	c.exclusive <- struct{}{}
	defer func() { <-c.exclusive }()
	return c.Raft.Restore(&raft.SnapshotMeta{Version: 1, Size: size}, content, 0)
}

// Shutdown waits for a running Restore, and returns when Raft has stopped.
func (c *consensus) Shutdown() error {
	c.exclusive <- struct{}{}
	defer func() { <-c.exclusive }()
	return c.Raft.Shutdown().Error()
}

// Leads reports whether Raft is in the leader state.
func (c *consensus) Leads() bool { return c.State() == raft.Leader }

// LeadsIn reports whether this replica is the leader of a term.
func (c *consensus) LeadsIn(term uint64) bool { return c.Leads() && c.CurrentTerm() == term }

// LeaderID returns the id of the leader; it is empty if none is known. A candidate knows none, whatever Raft has on
// record: it would keep that leader for as long as it remains a candidate.
func (c *consensus) LeaderID() string {
	_, id := c.LeaderWithID()
	if c.State() == raft.Candidate {
		return ""
	}
	return string(id)
}

// Servers returns the members of the latest configuration, by id.
func (c *consensus) Servers() map[string]raft.Server {
	out := map[string]raft.Server{}
	for _, s := range c.GetConfiguration().Configuration().Servers {
		out[string(s.ID)] = s
	}
	return out
}

// Voters returns the ids of the voters in the latest configuration.
func (c *consensus) Voters() []string {
	var ids []string
	for _, s := range c.GetConfiguration().Configuration().Servers {
		if s.Suffrage == raft.Voter {
			ids = append(ids, string(s.ID))
		}
	}
	return ids
}

// SeveralVoters reports whether the latest configuration has more than one voter.
func (c *consensus) SeveralVoters() bool {
	voters := 0
	for _, s := range c.GetConfiguration().Configuration().Servers {
		if s.Suffrage == raft.Voter {
			voters++
		}
	}
	return voters > 1
}

// ConfigIndex returns the log index of the latest configuration, committed or not.
func (c *consensus) ConfigIndex() uint64 { return c.config.Index() }

// ConfigCommitted reports whether the latest configuration is committed.
func (c *consensus) ConfigCommitted() bool { return c.config.Index() <= c.CommitIndex() }
