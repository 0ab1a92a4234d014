package client_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// A follower reports the cluster's alerts, also when it has lost its leader.
func TestAlertsOfAFollower(t *testing.T) {
	t.Parallel()
	g := startGroup(t, options{replicas: 3})
	c, follower := g.client(nil), g.follower()
	await := func(want ...string) {
		t.Helper()
		eventually(t, "it reports "+strings.Join(want, ", "), func() bool {
			alerts, failed := c.AlertsAt(t.Context(), follower.rpc)
			var names []string
			for _, a := range alerts {
				names = append(names, strings.TrimPrefix(a.GetName(), "Holdfast"))
			}
			return failed == nil && slices.Equal(slices.Compact(names), want)
		})
	}
	await()
	halt := &pb.HaltRequest{Scope: pb.HaltScope_HALT_SCOPE_INTAKE, Reason: "a drill"}
	if _, err := client.Ask(t.Context(), c, pb.NewAdminServiceClient, pb.AdminServiceClient.Halt, halt); err != nil {
		t.Fatal(err)
	}
	await("IntakeHalted")
	for _, r := range g.replicas {
		if r != follower {
			g.kill(r)
		}
	}
	await("NoLeader", "IntakeHalted", "ReplicaDown")
	g.kill(follower)
	if alerts, err := c.AlertsAt(t.Context(), follower.rpc); err == nil {
		t.Errorf("a replica that is down reports %v", alerts)
	}
}
