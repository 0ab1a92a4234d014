package main

import (
	"context"

	"github.com/spf13/cobra"
	"google.golang.org/grpc"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/bench"
	"github.com/holdfast-rollup/holdfast/rpc/client"
)

// Package figures measures the parts of Holdfast in this process, and package bench puts load on a cluster through its API.
// The bench files of this package define their flags and print their reports.

func newBench(a *app) *cobra.Command {
	return group("bench", "Measure this machine, or put load on a cluster",
		newBenchState(a), newBenchViews(a), newBenchTree(a), newBenchCodec(a), newBenchProve(a), newBenchReplicate(a),
		newBenchRestore(a), newBenchScale(a), newBenchStalls(a),
		newBenchSubmit(a), newBenchDuties(a), newBenchCareless(a), newBenchBeside(a))
}

// benchEnv gives a load the cluster of the global flags, and standard error for its progress.
func benchEnv(a *app) bench.Env {
	env := bench.Env{
		Endpoints: a.endpoints, Credentials: a.credentials, Timeout: a.timeout, Executable: replicaProgram, Progress: a.progress,
		Dial: func(credentials string) ([]grpc.DialOption, error) {
			a.credentials = credentials // the hint of a failed command names them
			return a.dialOptions()
		},
		Halted: func(ctx context.Context, c *client.Client) error {
			if halts, _ := intakeHalts(ctx, c); len(halts) > 0 { // a cluster that does not answer is not known to be halted
				return haltedError(halts)
			}
			return nil
		},
	}
	if isTerminal(a.stderr) {
		env.Terminal = a.stderr
	}
	return env
}
