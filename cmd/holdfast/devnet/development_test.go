package devnet

import (
	"context"
	"fmt"
	"net"
	"strings"
	"sync/atomic"
	"testing"

	"google.golang.org/grpc"

	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// newReplica states no chain in its first answers, like a replica before its first election.
type newReplica struct {
	pb.UnimplementedAdminServiceServer
	chain  uint64
	asked  atomic.Int32
	giveUp func() // ends the caller's patience
}

func (r *newReplica) Status(context.Context, *pb.StatusRequest) (*pb.StatusResponse, error) {
	switch n := r.asked.Add(1); {
	case n <= 3:
		return &pb.StatusResponse{}, nil
	case n > 5:
		r.giveUp()
	}
	return &pb.StatusResponse{ChainId: r.chain}, nil
}

func TestTheChainOfANewClusterIsAwaited(t *testing.T) {
	for chain, want := range map[uint64]string{1337: "<nil>", 1: "not a development chain", 0: "does not know its chain"} {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithCancel(t.Context())
		server := grpc.NewServer()
		pb.RegisterAdminServiceServer(server, &newReplica{chain: chain, giveUp: cancel})
		go func() { _ = server.Serve(listener) }()
		c, err := client.New(client.Config{Endpoints: []string{listener.Addr().String()}})
		if err != nil {
			t.Fatal(err)
		}
		if err = CheckDevelopment(ctx, c); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("chain %d: %v", chain, err)
		}
		cancel()
		server.Stop()
		_ = c.Close()
	}
}
