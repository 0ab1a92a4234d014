package cluster

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

// A promotion is committed by the leader and the promoted member alone. Then the leader dies, and the third replica returns.
func TestAVoterThatMissedAPromotionElectsThePromoted(t *testing.T) {
	t.Parallel()
	g := newTCP(t, 3, steady)
	leader := g.leader()
	promoted, absent := g.followers(leader)[0], g.followers(leader)[1]
	ctx := oneMinute(t)
	if _, err := leader.node.Demote(ctx, promoted.id, 0, true); err != nil {
		t.Fatal(err)
	}
	// Raft can commit a change by a majority of the old voters, and so without this one.
	eventually(t, "the demotion to arrive", func() bool { return len(absent.node.raft.Voters()) == 2 })
	g.crash(absent)
	if _, err := leader.node.Promote(ctx, promoted.id, 0, true, nil); err != nil {
		t.Fatal(err)
	}
	g.crash(leader)
	g.restartBusy(absent)
	if absent.node.raft.Servers()[promoted.id].Suffrage == raft.Voter {
		t.Fatalf("%s knows of the promotion", absent.id)
	}
	g.restartBusy(promoted)
	g.startLoad(t).awaitProgress(t)
}

// The reverse: the candidate takes itself for a voter because it missed its demotion. Its log is behind, and that refuses it.
func TestAMemberThatMissedItsDemotionGetsNoVote(t *testing.T) {
	t.Parallel()
	g := newTCP(t, 3, steady)
	leader := g.leader()
	demoted, voter := g.followers(leader)[0], g.followers(leader)[1]
	g.crash(demoted)
	if _, err := leader.node.Demote(oneMinute(t), demoted.id, 0, true); err != nil {
		t.Fatal(err)
	}
	g.crash(leader)
	g.restart(voter) // it knows no leader now, so nothing else refuses a candidate
	g.open(demoted)
	ask := func(last uint64) bool {
		q := &raft.RequestPreVoteRequest{
			ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(demoted.id), Addr: []byte(demoted.cfg.Bind),
			Term: voter.node.Term() + 1, LastLogIndex: last, LastLogTerm: voter.node.Term(),
		}
		var p raft.RequestPreVoteResponse
		eventually(t, "an answer", func() bool {
			return demoted.node.network.RequestPreVote(raft.ServerID(voter.id), raft.ServerAddress(voter.cfg.Bind), q, &p) == nil
		})
		return p.Granted
	}
	if ask(demoted.node.raft.LastIndex()) {
		t.Error("a candidate without its demotion gets a vote")
	}
	if !ask(voter.node.raft.LastIndex() + 1) {
		t.Error("a longer log gets no vote either, so the first answer shows nothing")
	}
}

// earlyAck is the log and the transport of a leader. It has a configuration acknowledged before Raft has adopted it.
// Raft permits that order, but leaves no call between the two steps at which a test could hold it up.
type earlyAck struct {
	raft.LogStore
	*meshTransport
	armed  atomic.Bool
	stored atomic.Pointer[raft.Log]
}

func (e *earlyAck) StoreLogs(entries []*raft.Log) error {
	err := e.LogStore.StoreLogs(entries)
	if e.armed.Load() && entries[0].Type == raft.LogConfiguration {
		e.stored.Store(entries[0])
		time.Sleep(200 * time.Millisecond) // an idle leader sends its commit index at least every 100 ms
	}
	return err
}

func (e *earlyAck) AppendEntries(
	id raft.ServerID, a raft.ServerAddress, q *raft.AppendEntriesRequest, p *raft.AppendEntriesResponse,
) error {
	if entry := e.stored.Load(); entry != nil && len(q.Entries) == 0 && q.PrevLogEntry+1 == entry.Index {
		q.Entries = []*raft.Log{entry}
	}
	return e.meshTransport.AppendEntries(id, a, q, p)
}

// Raft drops the early ack of the new voter, the third replica is dead, and no client writes.
func TestAnIdleLeaderCommitsAPromotion(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		early := map[string]*earlyAck{}
		g := newMeshGroup(t, 3, all(steady, func(c *Config) {
			transport, _ := c.Seams.Transport.(*meshTransport)
			e := &earlyAck{LogStore: c.Seams.LogStore, meshTransport: transport}
			early[c.NodeID], c.Seams.LogStore, c.Seams.Transport = e, e, e
		}))
		leader := g.leader()
		promoted, absent := g.followers(leader)[0], g.followers(leader)[1]
		if _, err := leader.node.Demote(oneMinute(t), promoted.id, 0, true); err != nil {
			t.Fatal(err)
		}
		g.crash(absent)
		early[leader.id].armed.Store(true)
		if _, err := leader.node.Promote(oneMinute(t), promoted.id, 0, true, nil); err != nil {
			t.Fatal(err)
		}
		time.Sleep(10 * time.Second)
		if got := leader.ledger.audited(); len(got) != 1 || got["cluster.CommitChange"] != 1 {
			t.Errorf("audit entries %v, want one for the promotion and none for the demotion", got)
		}
	})
}

// A leader is cut off with a change that nobody else has, and returns when the others have compacted their logs.
func TestASnapshotReplacesAnAbandonedChange(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newMeshGroup(t, 3, func(c *Config) { c.TrailingLogs = 5 })
		old := g.healthyLeader(t)
		others, want := g.followers(old), old.node.Membership().Index
		for _, o := range others {
			g.net.partition(old.id, o.id, true)
		}
		_, err := old.node.Demote(oneMinute(t), others[0].id, 0, true)
		if err == nil || old.node.Membership().Index == want {
			t.Fatalf("the demotion was not left uncommitted: %v", err)
		}
		next, c := g.leader(old), &client{g: g, session: 1}
		for range 20 {
			c.commit(t)
		}
		if err = next.node.raft.Snapshot().Error(); err != nil {
			t.Fatal(err)
		}
		for _, o := range others {
			g.net.partition(old.id, o.id, false)
		}
		g.awaitEqual()
		if got := old.node.Membership().Index; got != want {
			t.Errorf("its configuration has index %d, want %d", got, want)
		}
		g.handOver(old)
		if _, err = old.node.Demote(oneMinute(t), others[0].id, 0, true); err != nil {
			t.Errorf("a change after it leads again: %v", err)
		}
	})
}
