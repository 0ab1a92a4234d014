package client_test

import (
	"context"
	"errors"
	"net"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc"

	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

func newClient(t *testing.T, cfg client.Config) *client.Client {
	t.Helper()
	c, err := client.New(cfg)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	return c
}

// answeredBy returns the replica that answers a read, or "" if none does in time.
func answeredBy(t *testing.T, c *client.Client, limit time.Duration) string {
	t.Helper()
	status, _ := client.Ask(within(t, limit), c, pb.NewAdminServiceClient, pb.AdminServiceClient.Status,
		&pb.StatusRequest{})
	return status.GetId()
}

// One address is enough with LearnMembers, and for a prover's writes. Other calls stay at their endpoint.
func TestMembersStandInForADeadEndpoint(t *testing.T) {
	t.Parallel()
	g := startGroup(t, options{replicas: 3})
	only := g.follower()
	learning := newClient(t, client.Config{Endpoints: []string{only.rpc}, LearnMembers: true})
	prover, pinned := g.client(nil, only.rpc), g.client(nil, only.rpc)
	_, _ = prover.LeaseJob(within(t, time.Second), &pb.LeaseJobRequest{})
	openWith(t, pinned)
	eventually(t, "both learn", func() bool { return len(learning.Members()) == 2 && len(prover.Members()) == 2 })
	if by := answeredBy(t, learning, time.Minute); by != only.id {
		t.Errorf("%q answers while the endpoint works", by)
	}
	g.kill(only)
	if answeredBy(t, learning, time.Minute) == "" {
		t.Error("no member answers")
	}
	openWith(t, prover)
	for name, c := range map[string]*client.Client{"prover": prover, "pinned client": pinned} {
		if by := answeredBy(t, c, 100*time.Millisecond); by != "" {
			t.Errorf("%s answers a read of the %s", by, name)
		}
	}
}

// Behind a proxy, one advertised address leads nowhere, one to another cluster, and one to its member. The client uses
// only that one, and only while the proxy is down.
func TestMembersBehindAProxy(t *testing.T) {
	t.Parallel()
	g, other := startGroup(t, options{replicas: 3}), startGroup(t, options{replicas: 1})
	n1, n2, n3 := g.replicas[0], g.replicas[1], g.replicas[2]
	routes := map[string]string{"proxy:1": n2.rpc, n1.rpc: other.leader().rpc, n3.rpc: n3.rpc}
	var down atomic.Bool
	var proxied atomic.Pointer[net.Conn]
	dial := func(ctx context.Context, address string) (net.Conn, error) {
		if routes[address] == "" || address == "proxy:1" && down.Load() {
			return nil, errors.New("no route")
		}
		conn, err := new(net.Dialer).DialContext(ctx, "tcp", routes[address])
		if address == "proxy:1" {
			proxied.Store(&conn)
		}
		return conn, err
	}
	c := newClient(t, client.Config{
		Endpoints: []string{"proxy:1"}, LearnMembers: true, DialOptions: []grpc.DialOption{grpc.WithContextDialer(dial)},
	})
	eventually(t, "it learns", func() bool { return slices.Contains(c.Members(), n3.rpc) })
	if members := c.Members(); len(members) != 1 {
		t.Errorf("members %v, want only %s", members, n3.rpc)
	}
	down.Store(true)
	_ = (*proxied.Load()).Close()
	if by := answeredBy(t, c, time.Minute); by != n3.id {
		t.Errorf("%q answers without the proxy", by)
	}
	down.Store(false)
	eventually(t, "it returns to the proxy", func() bool { return answeredBy(t, c, time.Minute) == n2.id })
}
