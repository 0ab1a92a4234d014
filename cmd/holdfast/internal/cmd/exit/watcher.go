package exitcmd

import (
	"context"
	"errors"
	"net"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/daemon"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/history"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/onchain"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/node"
	"github.com/holdfast-rollup/holdfast/sync/replay"
)

// watcherFlags are the flags of `holdfast exit watcher`.
type watcherFlags struct {
	chain     onchain.Flags
	history   history.Flags
	rpc, http string
	poll      time.Duration
	reviewed  uint64
}

func newWatcher(a *app.App) *cobra.Command {
	var f watcherFlags
	c := &cobra.Command{
		Use: "watcher", Short: "Follow the rollup from L1 alone, without keys or a cluster", Args: cli.NoArgs,
		Long: `Watcher executes every batch that the contract holds, and compares each root with L1's. It
keeps a copy of every payload in --dir, so the state can be rebuilt after blobs expire.

It serves a replica's reads, proofs, console, metrics and alerts, and refuses all writes.
It runs until it is interrupted. The next start continues from --dir.`,
		RunE: func(cmd *cobra.Command, _ []string) error { return runWatcher(cmd.Context(), a, &f) },
	}
	f.chain.AddNames(c.Flags(), true)
	f.history.Add(c.Flags(), "directory for the payloads and the saved state")
	c.Flags().StringVar(&f.rpc, "rpc", config.Default().RPC.Bind, "address to serve gRPC at, without TLS")
	c.Flags().StringVar(&f.http, "http", config.Default().HTTP.Bind,
		"address to serve the console, the JSON API and metrics at")
	c.Flags().DurationVar(&f.poll, "poll", 4*time.Second, "how often to read L1")
	c.Flags().Uint64Var(&f.reviewed, "reviewed-block", 0,
		"L1 block up to which changes of the contract's roles and programs raise no alert")
	return c
}

func runWatcher(ctx context.Context, a *app.App, f *watcherFlags) error {
	o, err := f.history.WatcherOptions(ctx, a, &f.chain)
	switch {
	case err != nil:
		return err
	case o.Dir == "":
		return exitcode.Usagef("--dir must name the directory in which the watcher keeps payloads and its state")
	case f.poll <= 0:
		return exitcode.Usagef("--poll is %v; must be above 0", f.poll)
	}
	if o.Logger, _, err = daemon.NewLogger(a.Stderr, config.Default().Log); err != nil {
		return err
	}
	defer daemon.IgnoreHangups(o.Logger)()
	var lc net.ListenConfig
	if o.RPC, err = lc.Listen(ctx, "tcp", f.rpc); err != nil {
		return exitcode.Usagef("--rpc: %v; name a free host:port, and next to a replica also one for --http", err)
	}
	if o.HTTP, err = lc.Listen(ctx, "tcp", f.http); err != nil {
		return errors.Join(exitcode.Usagef("--http: %v; name a free host:port", err), o.RPC.Close())
	}
	o.Poll, o.ReviewedBlock = f.poll, f.reviewed
	o.Logger.InfoContext(ctx, "watcher serves", "rpc", o.RPC.Addr().String(),
		"console", "http://"+o.HTTP.Addr().String())
	node.LimitHeap()
	if err = node.RunWatcher(ctx, o); errors.Is(err, replay.ErrNoBook) {
		return exitcode.Usagef("%w", err)
	}
	return err
}
