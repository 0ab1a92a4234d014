package node

// A watcher is a replica's machine, API and HTTP server, with a watcher.Watcher in place of Raft and the duties.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"sync/atomic"
	"time"

	"github.com/gofrs/flock"
	"golang.org/x/sync/errgroup"
	"google.golang.org/grpc"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/rpc/server"
	"github.com/holdfast-rollup/holdfast/rpc/web"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/anchor"
	"github.com/holdfast-rollup/holdfast/sync/layer1/kzg"
	"github.com/holdfast-rollup/holdfast/sync/solvency"
	"github.com/holdfast-rollup/holdfast/sync/watcher"
)

// WatcherOptions configure a watcher.
type WatcherOptions struct {
	// Config names the L1, the contract and the DA providers, in its sections l1 and da. The watcher only reads
	// da.archive, which may be empty.
	Config *config.Config
	// Dir is the directory for everything that the watcher keeps.
	Dir string
	// Book imports the book that the history began with; nil for none.
	Book func() (*fsm.Replayer, error)
	// Poll is the interval at which the watcher reads L1.
	Poll time.Duration
	// StateOnly leaves out the watch on the contract's money and roles, for a watcher that serves a single command.
	StateOnly bool
	// ReviewedBlock is the L1 block up to which changes of the contract's roles and programs raise no alert.
	ReviewedBlock uint64
	// RPC and HTTP are the listeners, which the watcher closes. HTTP may be nil.
	RPC, HTTP net.Listener
	Version   string
	Logger    *slog.Logger
}

// watcherID is a watcher's name in its status.
const watcherID = "watcher"

// watcherNode has the parts of a running watcher.
type watcherNode struct {
	WatcherOptions
	money    *server.Money // nil with StateOnly
	client   *layer1.Client
	symbols  atomic.Pointer[map[uint32]string] // by asset; nil until L1 was asked
	anchors  *anchorReader
	follower *watcher.Watcher
	rebuild  rebuildWatch
	closers  []func() error
}

// RunWatcher runs a watcher until ctx ends (nil) or it cannot continue.
func RunWatcher(ctx context.Context, o WatcherOptions) (err error) {
	w := &watcherNode{WatcherOptions: o}
	defer (&sockets{rpc: o.RPC, http: o.HTTP}).close()
	defer func() {
		for i := range w.closers {
			err = errors.Join(err, w.closers[len(w.closers)-1-i]())
		}
	}()
	if err = w.lockDirectory(); err != nil {
		return err
	}
	if err = w.open(ctx); err != nil {
		return err
	}
	return w.serve(ctx)
}

// lockDirectory takes the lock that a replica takes too, so that neither uses the other's directory while it runs.
func (w *watcherNode) lockDirectory() error {
	if err := os.MkdirAll(w.Dir, 0o750); err != nil {
		return fmt.Errorf("make the watcher's directory: %w", err)
	}
	lock := flock.New(filepath.Join(w.Dir, "LOCK"))
	held, err := lock.TryLock()
	if err != nil {
		return fmt.Errorf("lock the watcher's directory: %w", err)
	}
	if !held {
		return fmt.Errorf("another process uses the directory %s: stop it, or name another one", w.Dir)
	}
	w.closers = append(w.closers, lock.Unlock)
	return nil
}

// open opens L1, the DA providers and the follower. It sends no request, so that a watcher starts while L1 is down.
func (w *watcherNode) open(ctx context.Context) error {
	l1, err := L1ClientConfig(w.Config)
	if err != nil {
		return err
	}
	l1.Logger = w.Logger
	client, err := layer1.NewClient(l1)
	if err != nil {
		return err
	}
	w.client = client
	w.closers = append(w.closers, func() error { client.Close(); return nil })
	address := w.Config.ContractAddress()
	reader, err := anchor.Open(anchor.Config{
		Endpoints: l1.Endpoints, Quorum: l1.Quorum, ChainID: l1.ChainID, Contract: address,
	})
	if err != nil {
		return err
	}
	w.closers = append(w.closers, func() error { reader.Close(); return nil })
	w.anchors = &anchorReader{reader: reader}
	c := watcher.Config{
		Client: client, Contract: layer1.NewContract(client, address), Hash: kzg.NewProver().Hash, Book: w.Book,
		Machine: machineConfig(w.Logger), Logger: w.Logger,
	}
	if c.DA, err = w.ownDA(); err != nil {
		return err
	}
	if w.Config.DA.Archive != "" {
		if c.Source, err = da.OpenArchive(ctx, w.Config.ArchiveURL(), da.ArchiveOptions{}); err != nil {
			return err
		}
		w.closers = append(w.closers, c.Source.Close)
	}
	if w.follower, err = watcher.Open(ctx, c); err != nil {
		return err
	}
	w.closers = append(w.closers, w.follower.Close)
	if !w.StateOnly {
		w.money = &server.Money{
			Contract: c.Contract, Reviewed: w.ReviewedBlock,
			Changes: solvency.OpenChangeWatch(c.Contract, filepath.Join(w.Dir, changesFile)),
			Solvency: solvency.NewMonitor(solvency.Config{
				Rollup: w.follower.Machine(), Client: client, Contract: address, At: w.followed, Logger: w.Logger,
				LacksSymbols: true,
			}),
		}
	}
	return nil
}

// followed returns the newest L1 block that the follower has read. A later one may have batches that the state lacks.
func (w *watcherNode) followed() layer1.Tag {
	if b := w.follower.Machine().Cursor().Follow().Latest; b.Number > 0 {
		return layer1.ViewOf(b)
	}
	return layer1.Latest
}

// ownDA returns the configured providers, with the watcher's own archive in place of the configured one.
func (w *watcherNode) ownDA() (da.Config, error) {
	dir, err := filepath.Abs(w.Dir)
	if err != nil {
		return da.Config{}, fmt.Errorf("find the watcher's directory: %w", err)
	}
	own := *w.Config
	own.Node.DataDir, own.DA.Archive = dir, ""
	own.DA.Primary, own.DA.Codec = da.ProviderArchive.String(), da.CodecZstd.String() // zstd keeps a replay fast
	return DAConfig(&own)
}

// serve follows L1, and serves the API and HTTP, until ctx ends or a part fails.
func (w *watcherNode) serve(ctx context.Context) error {
	machine, metrics := w.follower.Machine(), newMetrics(w.Version)
	api, err := server.New(server.Config{
		NodeID: watcherID, Follower: w.follower, Machine: machine, L1: w.anchors, Archive: w.follower.Claims(),
		Withdrawals: filepath.Join(w.Dir, "withdrawals"), Money: w.money, TokenSymbol: w.tokenSymbol,
		Catalog: w.follower.Catalog(), Observe: metrics, Version: w.Version, Logger: w.Logger,
	})
	if err != nil {
		return err
	}
	metrics.registry.MustRegister(w.collector())
	grpcServer := grpc.NewServer(api.Options()...)
	api.Register(grpcServer)
	status := func() cluster.Status { return cluster.Status{LeaderID: watcherID} }
	httpAPI := newHTTPServer(&config.Config{}, metrics.registry, machine, api, status, nil)
	if httpAPI.api, err = web.New(api, web.Options{}); err != nil {
		return err
	}
	g, ctx := errgroup.WithContext(ctx)
	g.Go(func() error { return api.Run(ctx) })
	g.Go(func() error { return w.follower.Run(ctx, w.Poll) })
	g.Go(func() error { watchMoney(ctx, w.money, w.Poll); return nil })
	if w.money != nil {
		g.Go(func() error { w.rebuild.run(ctx, w.money.Contract, w.follower.Beacon(), w.Poll, w.Logger); return nil })
	}
	g.Go(func() error { w.watchSymbols(ctx); return nil })
	g.Go(func() error { return serveRPC(grpcServer, w.RPC) })
	g.Go(func() error { return httpAPI.serve(ctx, w.HTTP) })
	<-ctx.Done()
	drain(grpcServer, drainLimit)
	return cmp.Or(g.Wait(), machine.Fatal())
}
