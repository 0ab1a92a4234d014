package client

import (
	"context"
	"errors"
	"fmt"
	"io"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// Synchronize starts an operation, and calls fn for each of its messages until it ends. It may be repeated.
func (c *Client) Synchronize(ctx context.Context, req *pb.SynchronizeRequest, fn func(*pb.SynchronizeResponse) error) error {
	return callStream(ctx, c, true, pb.NewOperationsServiceClient, pb.OperationsServiceClient.Synchronize, req, fn)
}

// Verify has some replica compare all layers, and calls fn for each message.
func (c *Client) Verify(ctx context.Context, fn func(*pb.VerifyResponse) error) error {
	return callStream(ctx, c, true, pb.NewOperationsServiceClient, pb.OperationsServiceClient.Verify, &pb.VerifyRequest{}, fn)
}

// Reconcile removes a divergence from L1, or with dry_run says how it would. Without dry_run it is begun only once. If
// the call is cut off, the error matches ErrUnknownOutcome, and `holdfast status` shows the reconciliation.
func (c *Client) Reconcile(ctx context.Context, req *pb.ReconcileRequest, fn func(*pb.ReconcileResponse) error) error {
	return callStream(ctx, c, req.GetDryRun(), pb.NewOperationsServiceClient, pb.OperationsServiceClient.Reconcile, req, fn)
}

// DescribeRollback calls fn with the transitions that a rollback has removed, or would remove, and their receipts.
func (c *Client) DescribeRollback(
	ctx context.Context, req *pb.DescribeRollbackRequest, fn func(*pb.DescribeRollbackResponse) error,
) error {
	return callStream(ctx, c, true, pb.NewOperationsServiceClient, pb.OperationsServiceClient.DescribeRollback, req, fn)
}

// Replay executes again what rollbacks have removed, or with dry_run says what would differ. Without dry_run it is begun
// only once. If the call is cut off, the error matches ErrUnknownOutcome, and [Client.Fates] shows how far it has come.
func (c *Client) Replay(ctx context.Context, req *pb.ReplayRequest, fn func(*pb.ReplayResponse) error) error {
	return callStream(ctx, c, req.GetDryRun(), pb.NewOperationsServiceClient, pb.OperationsServiceClient.Replay, req, fn)
}

// RecoverStatus asks some replica which sources the history could be recovered from.
func (c *Client) RecoverStatus(ctx context.Context, fn func(*pb.RecoverStatusResponse) error) error {
	req := &pb.RecoverStatusRequest{}
	return callStream(ctx, c, true, pb.NewOperationsServiceClient, pb.OperationsServiceClient.RecoverStatus, req, fn)
}

// CreateCheckpoint has some replica put a snapshot into the archive, and calls fn with its progress.
func (c *Client) CreateCheckpoint(ctx context.Context, fn func(*pb.CreateCheckpointResponse) error) error {
	req := &pb.CreateCheckpointRequest{}
	return callStream(ctx, c, true, pb.NewRecoveryServiceClient, pb.RecoveryServiceClient.CreateCheckpoint, req, fn)
}

// callStream reads the messages of a call. Until the first message it may begin the call again at another replica. If again is
// false, the call must not be repeated. Then callStream tries again only while no replica can have begun the call, and about
// once at each replica.
func callStream[S, Q, T any](ctx context.Context, c *Client, again bool, service func(grpc.ClientConnInterface) S,
	method func(S, context.Context, *Q, ...grpc.CallOption) (grpc.ServerStreamingClient[T], error), req *Q, fn func(*T) error,
) error {
	call := func(ctx context.Context, conn grpc.ClientConnInterface) (grpc.ServerStreamingClient[T], error) {
		return method(service(conn), ctx, req)
	}
	for n := 0; ; n++ {
		addr := c.target(false)
		conn, err := c.conn(addr)
		began := false
		if err == nil {
			began, err = streamOnce(ctx, conn, fn, call)
		}
		if err != nil && !again && perhapsApplied(err) {
			return fmt.Errorf("%w: %w", ErrUnknownOutcome, err)
		}
		if err == nil || began || !retryable(err) || !again && n >= c.addresses() {
			return err
		}
		c.failed(addr, err)
		if werr := c.wait(ctx, n, err); werr != nil {
			return gaveUp(false, err, werr)
		}
	}
}

func streamOnce[T any](ctx context.Context, conn grpc.ClientConnInterface, fn func(*T) error,
	call func(context.Context, grpc.ClientConnInterface) (grpc.ServerStreamingClient[T], error),
) (began bool, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	messages, err := call(ctx, conn)
	for err == nil {
		var m *T
		if m, err = messages.Recv(); err == nil {
			began = true
			if err = fn(m); err != nil && !errors.Is(err, io.EOF) {
				return true, err // the caller's own, and no failure of the replica
			}
		}
	}
	if errors.Is(err, io.EOF) {
		return began, nil
	}
	return began, asUnavailable(err)
}

// asUnavailable turns an end without a reason into an error that another try may follow.
func asUnavailable(err error) error {
	if status.Code(err) == codes.Unknown || status.Code(err) == codes.Canceled {
		return status.Error(codes.Unavailable, err.Error())
	}
	return err
}
