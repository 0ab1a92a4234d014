//go:build !nodevnet

package debugcmd

import (
	"context"
	"errors"

	"github.com/spf13/cobra"
	"google.golang.org/grpc"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/bench"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/localcluster"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/remote"
	"github.com/holdfast-rollup/holdfast/rpc/client"
)

// Package figures measures the parts of Holdfast in this process, and package bench puts load on a cluster through its API.
// The bench files of this package define their flags and print their reports.

func newBench(a *app.App) *cobra.Command {
	return cli.Group("bench", "Measure this machine, or put load on a cluster",
		newBenchSubmit(a), newBenchScale(a), newBenchProve(a))
}

// benchEnv gives a load the cluster of the global flags, and standard error for its progress.
func benchEnv(a *app.App) bench.Env {
	env := bench.Env{
		Endpoints: a.Endpoints, Credentials: a.Credentials, Timeout: a.Timeout,
		Executable: localcluster.ReplicaProgram, Progress: a.Progress,
		Dial: func(credentials string) ([]grpc.DialOption, error) {
			a.Credentials = credentials // the hint of a failed command names them
			return a.DialOptions()
		},
		Halted: func(ctx context.Context, c *client.Client) error {
			if halts, halted := errors.AsType[remote.HaltedError](remote.CheckIntake(ctx, c)); halted {
				return halts
			}
			return nil // a cluster that does not answer is not known to be halted
		},
	}
	if output.IsTerminal(a.Stderr) {
		env.Terminal = output.Raw(a.Stderr)
	}
	return env
}
