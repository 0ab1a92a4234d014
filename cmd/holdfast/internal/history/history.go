// Package history gets the state and the proofs of withdrawals, with or without a replica.
//
//	claim, err := history.ProveWithdrawal(ctx, a, data, chain, index, batch)
//
// Without a replica, the state comes from L1 and the DA providers. A command that needs the state asks the server at
// --endpoints if one answers, and otherwise runs a watcher in its own process. Either way it uses the same API.
package history

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/bookfile"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/offline"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/onchain"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/payout"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/payplan"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/poll"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/remote"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/node"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/replay"
)

// Flags name the places of the rollup's data, in addition to those in the configuration of --config.
type Flags struct {
	beacon               []string
	altda, archive, book string
	dir                  string
}

// AddSources adds the flags that name providers and an archive.
func (h *Flags) AddSources(flags *pflag.FlagSet) {
	flags.StringSliceVar(&h.beacon, "beacon", nil,
		"Beacon API URLs (URL, env:NAME or file:PATH), if the data is in blobs")
	flags.StringVar(&h.altda, "altda", "", "URL of the alt-DA server, if the data is there")
	flags.StringVar(&h.archive, "archive", "",
		"directory or bucket URL of an archive to read: the operator's, or a watcher's")
}

// Add adds all flags. dirHelp describes --dir, whose use differs between commands.
func (h *Flags) Add(flags *pflag.FlagSet, dirHelp string) {
	h.AddSources(flags)
	flags.StringVar(&h.book, "book", "", "file of the book that the history began with, if it began with one")
	flags.StringVar(&h.dir, "dir", "", dirHelp)
}

// AddFallback adds the flags to a command that reads the history only if no server answers.
func (h *Flags) AddFallback(flags *pflag.FlagSet) {
	h.Add(flags,
		"if no server answers: keep the rebuilt state here for the next command (default: a temporary directory)")
}

// config returns a configuration whose sections l1 and da name the L1, the contract and the data.
func (h *Flags) config(ctx context.Context, a *app.App, chain *onchain.Flags) (*config.Config, error) {
	cfg, err := chain.Load(a, true)
	if err != nil {
		return nil, err
	}
	if chain.Config == "" {
		cfg.DA = config.Default().DA
	} else if cfg.DA.Archive = cfg.ArchiveURL(); offline.CheckArchiveExists(ctx, cfg) != nil {
		cfg.DA.Archive = "" // it is gone with the cluster
	}
	for _, u := range h.beacon {
		cfg.DA.Beacon = append(cfg.DA.Beacon, config.Endpoint(u))
	}
	if h.altda != "" {
		cfg.DA.AltDA = config.Endpoint(h.altda)
	}
	if h.archive != "" {
		if cfg.DA.Archive, err = archiveFlag(ctx, h.archive); err != nil {
			return nil, err
		}
	}
	providers, err := node.DAConfig(cfg)
	if providers.ArchiveURL = cfg.ArchiveURL(); err == nil {
		err = providers.Validate()
	}
	if err != nil {
		return nil, exitcode.Usagef("--beacon or --altda: %v", err)
	}
	return cfg, nil
}

// archiveFlag returns the value of da.archive for --archive. A watcher's directory stands for the archive in it.
func archiveFlag(ctx context.Context, text string) (string, error) {
	if strings.Contains(text, "://") {
		return text, nil
	}
	if info, err := da.InDirectory(ctx, text, os.Stat); errors.Is(err, da.ErrUnreachable) {
		return "", fmt.Errorf("--archive %s: %w", text, err)
	} else if err != nil || !info.IsDir() {
		return "", exitcode.Usagef("--archive is %q; must be a directory that exists, or the URL of a bucket", text)
	}
	if _, err := da.InDirectory(ctx, filepath.Join(text, "archive"), os.Stat); err == nil {
		text = filepath.Join(text, "archive")
	}
	return filepath.Abs(text)
}

// WithReader runs fn with L1 and the DA providers.
func (h *Flags) WithReader(
	ctx context.Context, a *app.App, chain *onchain.Flags, fn func(*offline.DAReader) error,
) (err error) {
	cfg, err := h.config(ctx, a, chain)
	if err != nil {
		return err
	}
	if cfg.DA.Archive == "" { // the providers need an archive, so they get the watcher's, or an empty one
		if cfg.DA.Archive, err = archiveFlag(ctx, h.dir); err != nil {
			if cfg.DA.Archive, err = os.MkdirTemp("", "holdfast-archive-"); err != nil {
				return fmt.Errorf("make an empty archive: %w", err)
			}
			defer os.RemoveAll(cfg.DA.Archive) //nolint:errcheck // temporary
		}
	}
	reader, err := offline.NewDAReader(ctx, cfg)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, reader.Close()) }()
	return fn(reader)
}

// RebuildNeeds says what a rebuild of the state needs without the operator, or why that is unknown.
func (h *Flags) RebuildNeeds(ctx context.Context, a *app.App, chain *onchain.Flags, c *layer1.Contract) string {
	var beacon *da.Beacon
	cfg, err := h.config(ctx, a, chain)
	if err == nil {
		beacon, err = node.OpenBeacon(cfg)
	}
	if err != nil {
		return fmt.Sprintf("unknown: %v", err)
	}
	return replay.NewPublished(c, beacon).Describe(ctx)
}

// WatcherOptions returns the options of a watcher, without its listeners.
func (h *Flags) WatcherOptions(ctx context.Context, a *app.App, chain *onchain.Flags) (node.WatcherOptions, error) {
	a.WillWrite(h.dir)
	cfg, err := h.config(ctx, a, chain)
	o := node.WatcherOptions{Config: cfg, Dir: h.dir, Version: a.Version}
	if err != nil || h.book == "" {
		return o, err
	}
	o.Book = func() (*fsm.Replayer, error) {
		state, _, failed := bookfile.ReadExisting(a.Printer, h.book)
		return state, failed
	}
	if _, err = os.Stat(h.book); err != nil {
		return o, exitcode.Usagef("--book: %v", err)
	}
	return o, nil
}

// withState runs fn with a server that has the state: the one at --endpoints, or else a watcher in this process.
func (h *Flags) withState(ctx context.Context, a *app.App, chain *onchain.Flags, fn func(*remote.Cluster) error) error {
	up, err := a.Answering(ctx)
	if err != nil {
		return err
	}
	if len(up) > 0 {
		rem := *a.Cluster
		rem.Endpoints = up
		return fn(&rem)
	}
	a.Progress("no watcher or replica answers at --endpoints: rebuilding the state from L1 and its data")
	o, err := h.WatcherOptions(ctx, a, chain)
	if err != nil {
		return err
	}
	if o.Dir == "" {
		if o.Dir, err = os.MkdirTemp("", "holdfast-watcher-"); err != nil {
			return fmt.Errorf("make a directory for the state: %w", err)
		}
		defer os.RemoveAll(o.Dir) //nolint:errcheck // temporary
	}
	if o.RPC, err = new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0"); err != nil {
		return fmt.Errorf("start a watcher: %w", err)
	}
	o.Poll, o.StateOnly, o.Logger = time.Second, true, slog.New(slog.DiscardHandler)
	rem := &remote.Cluster{Endpoints: []string{o.RPC.Addr().String()}, Timeout: a.Timeout, Asked: new(bool)}
	running, stop := context.WithCancelCause(ctx)
	ended := make(chan error, 1)
	go func() {
		failed := node.RunWatcher(running, o)
		stop(failed)
		ended <- failed
	}()
	if err = awaitRebuild(running, a.Printer, rem); err == nil {
		err = fn(rem)
	}
	stop(nil)
	if failed := <-ended; failed != nil && !errors.Is(err, failed) {
		return errors.Join(err, failed)
	}
	return err
}

// Intervals of a wait for a watcher: between two questions, and between two lines of progress.
const (
	watcherPoll   = 50 * time.Millisecond
	watcherReport = 5 * time.Second
)

// rebuildStall is for how long a rebuild may fail to read L1 before the command gives up.
const rebuildStall = 30 * time.Second

// awaitRebuild waits until a watcher has executed all batches that it can get, however long that takes.
func awaitRebuild(ctx context.Context, out *output.Printer, rem *remote.Cluster) (err error) {
	c, err := rem.NewClient()
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, c.Close()) }()
	for reported := time.Now(); ; poll.Pause(ctx, watcherPoll) {
		_, behind := client.AskAt(ctx, c, rem.Endpoints[0], pb.NewStateServiceClient, pb.StateServiceClient.ListAssets,
			&pb.ListAssetsRequest{})
		if behind == nil || ctx.Err() != nil {
			return context.Cause(ctx)
		}
		if time.Since(reported) < watcherReport {
			continue
		}
		reported = time.Now()
		for _, v := range troubles(ctx, c) {
			out.Progress("at batch %d: %s", v.GetBatch(), v.GetDetail())
			if v.GetKind() == pb.VerdictKind_VERDICT_KIND_UNKNOWN &&
				time.Since(time.UnixMilli(v.GetSinceMs())) > rebuildStall {
				return &exitcode.Error{
					Code: exitcode.Unreachable, Err: fmt.Errorf("the state could not be rebuilt: %s", v.GetDetail()),
				}
			}
		}
	}
}

// troubles returns a server's verdicts that are not "consistent"; none if it does not answer.
func troubles(ctx context.Context, c *client.Client) (found []*pb.Verdict) {
	resp, _ := client.Ask(ctx, c, pb.NewVerifyServiceClient, pb.VerifyServiceClient.Consistency,
		&pb.ConsistencyRequest{})
	for _, v := range resp.GetVerdicts() {
		if v.GetKind() != pb.VerdictKind_VERDICT_KIND_CONSISTENT {
			found = append(found, v)
		}
	}
	return found
}

// awaitBatch waits until a server has batch n, for at most limit. A watcher learns of a batch a few seconds after L1.
// If the batch does not come, the error says why.
func awaitBatch(ctx context.Context, c *client.Client, n uint64, limit time.Duration) error {
	for end := time.Now().Add(limit); ; poll.Pause(ctx, watcherPoll) {
		s, err := client.Ask(ctx, c, pb.NewAdminServiceClient, pb.AdminServiceClient.Status, &pb.StatusRequest{})
		if err != nil ||
			s.GetPosition().GetBatch() >= n && (n > 0 || s.GetReady() || s.GetState() != wire.StateWatcher) {
			return err
		}
		text, code := fmt.Sprintf("the state ends at batch %d, and L1 has verified batch %d",
			s.GetPosition().GetBatch(), n), exitcode.Unreachable
		for _, v := range troubles(ctx, c) {
			text += fmt.Sprintf("\n  batch %d: %s", v.GetBatch(), v.GetDetail())
			if v.GetKind() == pb.VerdictKind_VERDICT_KIND_MISSING {
				code = exitcode.NotFound
			} else if v.GetFatal() {
				code = exitcode.Inconsistent
			}
		}
		if code != exitcode.Unreachable || time.Now().After(end) {
			return &exitcode.Error{Code: code, Err: errors.New(text)}
		}
	}
}

// WithVerifiedState runs fn with a fresh reading of the contract, and a client of a server that has its verified batch.
// fn may take --wait.
func WithVerifiedState(
	ctx context.Context, a *app.App, h *Flags, chain *onchain.Flags, contract *layer1.Contract,
	fn func(context.Context, *client.Client, *payout.Reading) error,
) error {
	return h.withState(ctx, a, chain, func(rem *remote.Cluster) error {
		return rem.Allowing(chain.Timeout).WithClient(ctx, func(ctx context.Context, c *client.Client) error {
			r, err := payout.Read(ctx, contract)
			if err == nil {
				err = awaitBatch(ctx, c, r.State.LastVerified, rem.Timeout)
			}
			if err == nil {
				err = r.CheckServer(ctx, c)
			}
			if err == nil {
				a.Learn(ctx, c)
				err = fn(ctx, c, r)
			}
			if errors.Is(err, payplan.ErrOtherState) {
				return exitcode.Inconsistentf("%w; name a watcher of this contract with --endpoints, or none with --endpoints=",
					err)
			}
			return err
		})
	})
}
