package server

import (
	"testing"

	"github.com/holdfast-rollup/holdfast/cluster"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// unreachedReplica is a replica that reaches the other two, while their leader does not reach it.
type unreachedReplica struct{ followerOnly }

func (unreachedReplica) Leader() (string, string) { return "", "" }

func (unreachedReplica) Membership() cluster.Membership {
	seen := cluster.Membership{Observer: "n1"}
	for _, id := range []string{"n1", "n2", "n3"} {
		member := cluster.Member{Healthy: true}
		member.ID, member.Voter = id, true
		seen.Members = append(seen.Members, member)
	}
	return seen
}

func TestAReplicaWithoutALeaderIsNotHealthy(t *testing.T) {
	m := &membersService{Server: &Server{cfg: Config{NodeID: "n1", Cluster: unreachedReplica{}}}}
	list, err := m.ListMembers(t.Context(), &pb.ListMembersRequest{})
	if err != nil || list.GetHealthyVoters() != 2 || list.GetFailureTolerance() != 0 || list.GetMembers()[0].GetProblem() == "" {
		t.Errorf("%v: %v", list, err)
	}
}
