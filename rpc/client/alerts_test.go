package client_test

import (
	"context"
	"slices"
	"strings"
	"testing"

	"google.golang.org/grpc"

	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// withoutAlertService renames the service in each call, so that a replica refuses it as release 0.2.0 does.
func withoutAlertService(
	ctx context.Context, method string, req, reply any, cc *grpc.ClientConn,
	invoke grpc.UnaryInvoker, opts ...grpc.CallOption,
) error {
	return invoke(ctx, strings.Replace(method, "AlertService", "AbsentService", 1), req, reply, cc, opts...)
}

// A follower reports the cluster's alerts, also when it has lost its leader, and also if it is of an older release.
func TestAlertsOfAFollower(t *testing.T) {
	t.Parallel()
	g := startGroup(t, options{replicas: 3})
	c, follower := g.client(nil), g.follower()
	older, err := client.New(client.Config{
		Endpoints: g.endpoints(), DialOptions: []grpc.DialOption{grpc.WithChainUnaryInterceptor(withoutAlertService)},
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = older.Close() })
	await := func(want ...string) {
		t.Helper()
		for release, asker := range map[string]*client.Client{"this release": c, "0.2.0": older} {
			eventually(t, release+" reports "+strings.Join(want, ", "), func() bool {
				alerts, failed := asker.AlertsAt(t.Context(), follower.rpc)
				var names []string
				for _, a := range alerts {
					names = append(names, strings.TrimPrefix(a.GetName(), "Holdfast"))
				}
				return failed == nil && slices.Equal(slices.Compact(names), want)
			})
		}
	}
	await()
	halt := &pb.HaltRequest{Scope: pb.HaltScope_HALT_SCOPE_INTAKE, Reason: "a drill"}
	if _, err = client.Ask(t.Context(), c, pb.NewAdminServiceClient, pb.AdminServiceClient.Halt, halt); err != nil {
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
	for _, asker := range []*client.Client{c, older} {
		if alerts, failed := asker.AlertsAt(t.Context(), follower.rpc); failed == nil {
			t.Errorf("a replica that is down reports %v", alerts)
		}
	}
}
