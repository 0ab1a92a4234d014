package client_test

import (
	"context"
	"net"
	"testing"

	"google.golang.org/grpc"

	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// resumable lets a client resume any session, at any number.
type resumable struct {
	pb.UnimplementedSequencerServiceServer
}

func (resumable) ResumeSession(_ context.Context, q *pb.ResumeSessionRequest) (*pb.ResumeSessionResponse, error) {
	return &pb.ResumeSessionResponse{Reference: q.GetSession(), NextSequence: q.GetNextSequence()}, nil
}

// clientOfFake serves a fake of one service until stop is called or the test ends. It returns a client of that server.
func clientOfFake(t *testing.T, cfg client.Config, service *grpc.ServiceDesc, fake any) (_ *client.Client, stop func()) {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	server := grpc.NewServer()
	server.RegisterService(service, fake)
	go func() { _ = server.Serve(listener) }()
	t.Cleanup(server.Stop)
	cfg.Endpoints = []string{listener.Addr().String()}
	c, err := client.New(cfg)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	return c, server.Stop
}
