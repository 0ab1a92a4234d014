package server_test

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"os"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/server"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// A server puts a replica behind gRPC. Each error has a status code and a reason.
func Example() {
	ctx, cancel := context.WithCancel(context.Background())
	node, machine, stop := startReplica(ctx)
	defer stop()
	defer cancel()
	listener := must(net.Listen("tcp", "127.0.0.1:0"))

	api := must(server.New(server.Config{NodeID: "node1", Cluster: node, Machine: machine}))
	g := grpc.NewServer(api.Options()...)
	api.Register(g)
	go func() { _ = api.Run(ctx) }()
	go func() { _ = g.Serve(listener) }()
	defer g.Stop()

	plaintext := grpc.WithTransportCredentials(insecure.NewCredentials())
	conn := must(grpc.NewClient("passthrough:///"+listener.Addr().String(), plaintext))
	defer func() { _ = conn.Close() }()
	fmt.Println(must(pb.NewAdminServiceClient(conn).Status(ctx, &pb.StatusRequest{})).GetState())
	_, err := pb.NewStateServiceClient(conn).GetMarket(ctx, &pb.GetMarketRequest{Market: 9})
	fmt.Println(status.Code(err), wire.ErrorDetails(err).Reason, status.Convert(err).Message())
	// Output:
	// leader
	// NotFound NOT_FOUND there is no market 9
}

// startReplica starts a cluster of one replica; package cluster explains how.
func startReplica(ctx context.Context) (node *cluster.Node, machine *fsm.Machine, stop func()) {
	dir, listener := must(os.MkdirTemp("", "holdfast-example")), must(net.Listen("tcp", "127.0.0.1:0"))
	fatal := func(err error) { panic(err) }
	machine = fsm.New(fsm.Config{OnFatal: fatal})
	node = must(cluster.Open(ctx, cluster.Config{
		NodeID: "node1", DataDir: dir, Listener: listener, OnFatal: fatal,
		HeartbeatTimeout: 50 * time.Millisecond, DiskHangLimit: time.Minute,
		Peers:   []cluster.Peer{{ID: "node1", Addr: listener.Addr().String()}},
		Genesis: command.Genesis{ProgramVersion: 1, PayloadKind: uint8(batch.PayloadTransitions)},
	}, machine, slog.New(slog.DiscardHandler)))
	for !node.IsLeader() {
		time.Sleep(time.Millisecond)
	}
	return node, machine, func() { _, _ = node.Close(context.Background()), os.RemoveAll(dir) }
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}
