package server

import (
	"testing"

	"github.com/holdfast-rollup/holdfast/cluster"
)

// deadLeader is a follower that still names a leader.
type deadLeader struct{ followerOnly }

func (deadLeader) Membership() cluster.Membership {
	return cluster.Membership{Observer: "n1", Leader: "n2"}
}

func TestAlertsCountALeaderThatDoesNotAnswerAsNone(t *testing.T) {
	cfg := Config{NodeID: "n1", Cluster: deadLeader{}}
	a := &alertService{Server: &Server{cfg: cfg, forwarder: newForwarder(&cfg)}}
	if err := a.forwarder.close(); err != nil { // so every forwarded call fails
		t.Fatal(err)
	}
	if list := a.members(t.Context()); list.GetObserver() != "n1" || list.GetLeader() != "" {
		t.Errorf("%v", list)
	}
}
