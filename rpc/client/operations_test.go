package client_test

import (
	"errors"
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
	c, _ := clientOfFake(t, client.Config{}, &pb.OperationsService_ServiceDesc, oneMessage{})
	if err := c.Verify(t.Context(), func(*pb.VerifyResponse) error { return errEnough }); !errors.Is(err, errEnough) {
		t.Errorf("got %v", err)
	}
}
