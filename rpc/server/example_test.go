package server_test

import (
	"context"
	"fmt"
	"net"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"

	"github.com/holdfast-rollup/holdfast/jepsen/inprocess"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/server"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// A server puts a replica behind gRPC. Each error has a status code and a reason.
func Example() {
	ctx, cancel := context.WithCancel(context.Background())
	replicas := must(inprocess.Start(inprocess.Options{}))
	defer func() { _ = replicas.Close() }()
	r := must(replicas.Leader(ctx))
	defer cancel()
	listener := must(net.Listen("tcp", "127.0.0.1:0"))

	api := must(server.New(server.Config{NodeID: r.ID, Cluster: r.Node, Machine: r.Machine}))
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

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}
