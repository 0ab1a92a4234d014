package server

import (
	"testing"

	"github.com/holdfast-rollup/holdfast/cluster"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// unreached is a replica that reaches the other two, while their leader does not reach it.
type unreached struct{ followerOnly }

func (unreached) Leader() (string, string) { return "", "" }

func (unreached) Membership() cluster.Membership {
	seen := cluster.Membership{Observer: "n1"}
	for _, id := range []string{"n1", "n2", "n3"} {
		member := cluster.Member{Healthy: true}
		member.ID, member.Voter = id, true
		seen.Members = append(seen.Members, member)
	}
	return seen
}

func TestAReplicaWithoutALeaderIsNotHealthy(t *testing.T) {
	m := &members{Server: &Server{cfg: Config{NodeID: "n1", Cluster: unreached{}}}}
	list, err := m.ListMembers(t.Context(), &pb.ListMembersRequest{})
	if err != nil || list.GetHealthyVoters() != 2 || list.GetFailureTolerance() != 0 || list.GetMembers()[0].GetProblem() == "" {
		t.Errorf("%v: %v", list, err)
	}
}
