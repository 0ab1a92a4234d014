package cluster

import (
	"testing"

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
			RPCHeader: raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(demoted.id), Addr: []byte(demoted.cfg.Bind)},
			Term:      voter.node.Term() + 1, LastLogIndex: last, LastLogTerm: voter.node.Term(),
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
