package main

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"os"
	"sync"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/node"
	"github.com/holdfast-rollup/holdfast/fsm/textfile"
)

func newNode(a *app) *cobra.Command {
	var flags configFlags
	c := &cobra.Command{
		Use: "node", Short: "Run a replica", Args: noArgs,
		Annotations: traits(takesNothing),
		Long: "Node runs one replica until it is interrupted. It then hands over leadership, waits for pending calls, and stops.\n" +
			"Every key of the configuration is also an environment variable: rpc.bind is HOLDFAST_RPC_BIND.",
		RunE: func(cmd *cobra.Command, _ []string) error {
			cfg, warnings, err := a.readConfig(flags.file, flags.set)
			if err != nil {
				a.printWarnings(warnings)
				return err
			}
			log, level, err := newLogger(a.stderr, cfg.Log)
			if err != nil {
				return err
			}
			defer ignoreHangups(log)()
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
				notifying.Go(func() { newSupervisor(a.env, os.Getpid(), log).follow(ctx, r.Cluster.Alive) })
			}
			node.LimitHeap()
			return node.Run(ctx, node.Options{Config: cfg, Version: programVersion(), Logger: log, LogLevel: level, ExecutorCommand: executor, Ready: started})
		},
	}
	flags.add(c)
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

// newLogger returns a logger and its level, which can be changed while the logger is in use.
func newLogger(w io.Writer, cfg config.Log) (*slog.Logger, *slog.LevelVar, error) {
	level := new(slog.LevelVar)
	if err := level.UnmarshalText([]byte(cfg.Level)); err != nil {
		return nil, nil, fmt.Errorf("log.level: %w", err)
	}
	o := &slog.HandlerOptions{Level: level}
	w = textfile.Escape(w)
	if cfg.Format == "json" {
		return slog.New(slog.NewJSONHandler(w, o)), level, nil
	}
	return slog.New(slog.NewTextHandler(w, o)), level, nil
}
