package client_test

import (
	"context"
	"errors"
	"path"
	"strings"
	"sync"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// versions describes a cluster of two members, as the member "a" sees it.
type versions struct {
	a, b, minimum uint32
	leader        string
	failure       error // of Versions
}

// versionedCluster lists the methods that it is asked, and gives all but two an empty answer.
type versionedCluster struct {
	mu sync.Mutex // guards the fields below
	versions
	calls []string
}

func (f *versionedCluster) serve(_ any, s grpc.ServerStream) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	method, _ := grpc.MethodFromServerStream(s)
	f.calls = append(f.calls, path.Base(method))
	switch {
	case method == pb.MembersService_ListMembers_FullMethodName:
		return s.SendMsg(&pb.ListMembersResponse{Leader: f.leader, Members: []*pb.Member{
			{Id: "a", Version: f.a, Leader: f.leader == "a"}, {Id: "b", Version: f.b, Leader: f.leader == "b"},
		}})
	case method != pb.UpgradeService_Versions_FullMethodName:
		return s.SendMsg(&pb.HaltResponse{})
	case f.failure != nil:
		return f.failure
	default:
		return s.SendMsg(&pb.VersionsResponse{Id: "a", Version: f.a, MinimumVersion: f.minimum})
	}
}

// become changes the cluster, and returns the calls since the last change.
func (f *versionedCluster) become(v versions) string {
	f.mu.Lock()
	defer f.mu.Unlock()
	calls := strings.Join(f.calls, " ")
	f.versions, f.calls = v, nil
	return calls
}

func startVersioned(t *testing.T, v versions) (*versionedCluster, *client.Client) {
	t.Helper()
	f, l := &versionedCluster{versions: v}, listener(t)
	server := grpc.NewServer(grpc.UnknownServiceHandler(f.serve))
	go func() { _ = server.Serve(l) }()
	t.Cleanup(server.Stop)
	return f, newClient(t, client.Config{Endpoints: []string{l.Addr().String()}, TryTimeout: patientTry})
}

func haltAt(ctx context.Context, c *client.Client) error {
	_, err := client.AskAt(ctx, c, c.Endpoints()[0], pb.NewAdminServiceClient, pb.AdminServiceClient.Halt,
		&pb.HaltRequest{})
	return err
}

func TestOnlyAClusterBeforeVersion5IsRefused(t *testing.T) {
	const once, listed = "Versions Halt Halt", "Versions ListMembers "
	for name, row := range map[string]struct {
		versions
		calls, refused string // of two halts
	}{
		"this release":      {versions{a: 6, b: 5, leader: "b"}, once, ""},
		"0.5.0":             {versions{a: 5, b: 5, minimum: 5, leader: "b"}, once, ""},
		"not activated":     {versions{a: 5, b: 4, minimum: 4, leader: "a"}, listed + "Halt Halt", ""},
		"no leader":         {versions{a: 5, minimum: 4}, listed + "Halt " + listed + "Halt", ""},
		"a watcher":         {versions{failure: status.Error(codes.FailedPrecondition, "")}, once, ""},
		"an old replica":    {versions{a: 4, b: 4, leader: "b"}, "Versions Versions", `"a" runs version 4`},
		"an old leader":     {versions{a: 5, b: 4, leader: "b"}, listed + "Versions ListMembers", `"b" runs version 4`},
		"an old one may be": {versions{a: 5, b: 4}, listed + "Versions ListMembers", `"b" runs version 4`},
	} {
		f, c := startVersioned(t, row.versions)
		for range 2 {
			err := haltAt(t.Context(), c)
			refused := wire.ErrorDetails(err).Reason == wire.ReasonRefused && strings.Contains(err.Error(), row.refused)
			if row.refused == "" && err != nil || row.refused != "" && !refused {
				t.Errorf("%s: %v", name, err)
			}
		}
		if calls := f.become(versions{}); calls != row.calls {
			t.Errorf("%s got %q, want %q", name, calls, row.calls)
		}
	}
}

func TestAnOldClusterOnlyShowsItsVersionsUntilItIsUpgraded(t *testing.T) {
	old := versions{a: 4, b: 4, leader: "a"}
	f, c := startVersioned(t, old)
	ctx := within(t, time.Minute)
	_, opened := c.OpenSession(ctx, "test")
	streamed := c.Verify(ctx, func(*pb.VerifyResponse) error { return nil })
	for _, err := range []error{opened, streamed} {
		if err == nil || !strings.Contains(err.Error(), "release 0.5.0") || errors.Is(err, client.ErrUnknownOutcome) {
			t.Error(err)
		}
	}
	f.become(old)
	_, asked := client.Ask(ctx, c, pb.NewUpgradeServiceClient, pb.UpgradeServiceClient.Versions, &pb.VersionsRequest{})
	_, listed := client.Ask(ctx, c, pb.NewMembersServiceClient, pb.MembersServiceClient.ListMembers,
		&pb.ListMembersRequest{})
	_, shown := client.Ask(ctx, c, pb.NewAdminServiceClient, pb.AdminServiceClient.Status, &pb.StatusRequest{})
	if calls := f.become(versions{a: 5, b: 5, leader: "a"}); calls != "Versions ListMembers Status" {
		t.Errorf("an operator's calls were %q", calls)
	}
	if err := errors.Join(asked, listed, shown, haltAt(ctx, c)); err != nil {
		t.Error(err)
	}
}

func TestACallAfterAFailedCheckIsNotSent(t *testing.T) {
	f, c := startVersioned(t, versions{failure: status.Error(codes.Internal, "no answer")})
	err := c.AcknowledgeReverted(within(t, time.Minute), 1)
	if status.Code(err) != codes.Internal || errors.Is(err, client.ErrUnknownOutcome) {
		t.Error(err)
	}
	if calls := f.become(versions{}); calls != "Versions" {
		t.Errorf("the calls were %q", calls)
	}
}
