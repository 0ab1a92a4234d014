package nodecmd

import (
	"context"
	"fmt"
	"os"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/sync/zkvm"
)

// executorCommand returns the command for the executor's process, which is this program again.
func executorCommand() ([]string, error) {
	exe, err := os.Executable()
	if err != nil {
		return nil, fmt.Errorf("find this program for the executor's process: %w", err)
	}
	return []string{exe, "executor"}, nil
}

// NewExecutor is the command of the process that executes a replica's batches. Only replicas start it.
func NewExecutor(a *app.App) *cobra.Command {
	var config zkvm.Config
	var back bool
	c := &cobra.Command{
		Use: "executor", Short: "Execute batches for the replica that started this process",
		Args: cli.NoArgs, Hidden: true,
		Annotations: cli.Traits(cli.TakesNothing),
		RunE: func(cmd *cobra.Command, _ []string) error {
			ready := func() {
				if !back {
					return
				}
				if err := zkvm.StandBack(); err != nil {
					a.Progress("%v", err) // it executes all the same, at normal priority
				}
			}
			// Ignore interrupts: the replica handles them, and this process ends when its standard input ends.
			return zkvm.Serve(context.WithoutCancel(cmd.Context()), config, ready,
				cmd.InOrStdin(), output.Raw(a.Stdout))
		},
	}
	flags := c.Flags()
	flags.IntVar(&config.MemoryBytes, "memory", 0, "cap on the guest's memory, in bytes")
	flags.IntVar(&config.InputBytes, "input", 0, "cap on one input, in bytes")
	flags.BoolVar(&back, "back", false, "run at the lowest priority")
	flags.StringVar(&config.CacheDir, "cache", "", "directory that keeps the compiled guest")
	return c
}
