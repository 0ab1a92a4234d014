package root

import (
	"context"
	"net"
	"strings"
	"testing"

	"google.golang.org/grpc"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// shortRoots is a replica whose proofs have a root of one byte.
type shortRoots struct {
	pb.UnimplementedVerifyServiceServer
}

func (shortRoots) Prove(context.Context, *pb.ProveRequest) (*pb.ProveResponse, error) {
	return &pb.ProveResponse{Proof: &pb.Proof{Root: []byte{1}}}, nil
}

func TestProveRefusesAShortRoot(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	server := grpc.NewServer()
	pb.RegisterVerifyServiceServer(server, shortRoots{})
	go func() { _ = server.Serve(listener) }()
	defer server.Stop()
	_, code, text := runJSON(t, "verify", "fetch", "balance/1/1", "--endpoints", listener.Addr().String())
	if code != exitcode.Inconsistent || !strings.Contains(text, "a root of 1 bytes") {
		t.Errorf("status %d: %s", code, text)
	}
}
