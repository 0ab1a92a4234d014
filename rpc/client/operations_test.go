package client_test

import (
	"errors"
	"net"
	"testing"

	"google.golang.org/grpc"

	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// oneMessage is a replica whose Verify sends one message.
type oneMessage struct {
	pb.UnimplementedOperationsServiceServer
}

func (oneMessage) Verify(_ *pb.VerifyRequest, stream grpc.ServerStreamingServer[pb.VerifyResponse]) error {
	return stream.Send(&pb.VerifyResponse{})
}

// The error of the caller's function is no failure of a replica.
func TestACallbackGetsItsOwnErrorBack(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	server := grpc.NewServer()
	pb.RegisterOperationsServiceServer(server, oneMessage{})
	go func() { _ = server.Serve(listener) }()
	defer server.Stop()
	c, err := client.New(client.Config{Endpoints: []string{listener.Addr().String()}})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = c.Close() }()
	enough := errors.New("enough")
	if err = c.Verify(t.Context(), func(*pb.VerifyResponse) error { return enough }); !errors.Is(err, enough) {
		t.Errorf("got %v", err)
	}
}
