package app

// A long operation of a replica is a stream: messages of progress, and then a result.

import (
	"context"
	"time"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// AwaitResult runs an operation that reports its progress and ends with a result. It may take as long as wait.
func AwaitResult[M interface {
	GetProgress() *pb.Progress
	GetResult() *R
}, R any](
	ctx context.Context, a *App, wait time.Duration, run func(*client.Client, context.Context, func(M) error) error,
) (result *R, err error) {
	stages := output.StagePrinter{Out: a.Printer}
	err = a.Allowing(wait).WithClient(ctx, func(ctx context.Context, c *client.Client) error {
		return run(c, ctx, func(m M) error {
			stages.Print(m.GetProgress())
			if r := m.GetResult(); r != nil {
				result = r
			}
			return nil
		})
	})
	return result, err
}
