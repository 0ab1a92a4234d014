// Package nodecmd is `holdfast node`, which runs a replica, and the hidden command of its executor.
package nodecmd

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"sync"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/daemon"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/supervisor"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/node"
)

// New returns `holdfast node`.
func New(a *app.App) *cobra.Command {
	var flags cli.ConfigFlags
	c := &cobra.Command{
		Use: "node", Short: "Run a replica", Args: cli.NoArgs,
		Annotations: cli.Traits(cli.TakesNothing),
		Long: "Node runs one replica until it is interrupted. It then hands over leadership, waits for pending calls, and stops.\n" +
			"Every key of the configuration is also an environment variable: rpc.bind is HOLDFAST_RPC_BIND.",
		RunE: func(cmd *cobra.Command, _ []string) error {
			cfg, warnings, err := a.ReadConfig(flags.File, flags.Set)
			if err != nil {
				a.PrintWarnings(warnings)
				return err
			}
			log, level, err := daemon.NewLogger(a.Stderr, cfg.Log)
			if err != nil {
				return err
			}
			defer daemon.IgnoreHangups(log)()
			logWarnings(log, level, warnings)
			if err = os.MkdirAll(cfg.Node.DataDir, 0o750); err != nil {
				return fmt.Errorf("make node.data_dir: %w", err)
			}
			executor, err := executorCommand()
			if err != nil {
				return err
			}
			ctx, stop := context.WithCancel(cmd.Context())
			var notifying sync.WaitGroup
			defer notifying.Wait()
			defer stop()
			started := func(r *node.Replica) {
				notifying.Go(func() { supervisor.New(a.Env, os.Getpid(), log).Follow(ctx, r.Cluster.Alive) })
			}
			node.LimitHeap()
			return node.Run(ctx, node.Options{
				Config: cfg, Version: a.Version, Logger: log, LogLevel: level,
				ExecutorCommand: executor, Ready: started,
			})
		},
	}
	flags.Add(c)
	return c
}

// logWarnings logs the warnings about the configuration whatever log.level is, because they come only once.
func logWarnings(log *slog.Logger, level *slog.LevelVar, warnings []string) {
	defer level.Set(level.Level())
	level.Set(slog.LevelWarn)
	for _, w := range warnings {
		log.Warn("the configuration should be changed", "warning", w)
	}
}
