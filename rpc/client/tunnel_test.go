package client_test

import (
	"context"
	"fmt"
	"net"
	"testing"

	"google.golang.org/grpc"

	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// A client reaches one follower through a tunnel. Its command takes effect on that cluster, wherever the leader's
// advertised address leads from outside.
func TestOrderThroughATunnel(t *testing.T) {
	g, other := startGroup(t, options{replicas: 3}), startGroup(t, options{replicas: 1})
	for name, elsewhere := range map[string]string{"nowhere": "", "another cluster": other.leader().rpc} {
		g.catchUp()
		follower := g.follower().rpc
		dial := func(ctx context.Context, address string) (net.Conn, error) {
			if address == "tunnel:1" {
				return new(net.Dialer).DialContext(ctx, "tcp", follower)
			}
			if elsewhere == "" {
				return nil, net.UnknownNetworkError("no route")
			}
			return new(net.Dialer).DialContext(ctx, "tcp", elsewhere)
		}
		c, err := client.New(client.Config{
			Endpoints: []string{"tunnel:1"}, TryTimeout: patientTry,
			DialOptions: []grpc.DialOption{grpc.WithContextDialer(dial)},
		})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = c.Close() })
		opened, err := client.Order(t.Context(), c, pb.NewSequencerServiceClient, pb.SequencerServiceClient.OpenSession,
			&pb.OpenSessionRequest{Nonce: fmt.Appendf(nil, "%16s", name)})
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		_, err = client.Order(t.Context(), g.client(nil),
			pb.NewSequencerServiceClient, pb.SequencerServiceClient.CloseSession,
			&pb.CloseSessionRequest{Session: opened.GetSession()})
		if err != nil {
			t.Errorf("%s: the cluster does not know the session: %v", name, err)
		}
	}
	sessions, err := client.Ask(t.Context(), other.client(nil),
		pb.NewAdminServiceClient, pb.AdminServiceClient.Status, &pb.StatusRequest{})
	if err != nil || sessions.GetSessions() != 0 {
		t.Errorf("the other cluster has %d sessions: %v", sessions.GetSessions(), err)
	}
}
