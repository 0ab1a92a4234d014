package simulation

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/node"
	rpcclient "github.com/holdfast-rollup/holdfast/rpc/client"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// runWatcher runs a watcher, which rebuilds the state from L1 and DA, and restarts it now and then until the faults end.
func (s *simulation) runWatcher(ctx, faulty context.Context) (err error) {
	o := node.WatcherOptions{
		Config: s.configOf(s.replicas[0], "", s.outside), Dir: s.place(nil), Poll: 2 * blockTime,
		Logger: s.log.With("node", "watcher"),
	}
	// The provider that L1 names must do. For the batch of an accepted submitter, that is the archive.
	adopts := s.trusting && s.proved && slices.Contains(s.names(), nameOf(foreignCommit))
	if s.primary != inArchive && !adopts {
		o.Config.DA.Archive = ""
	}
	for ctx.Err() == nil && err == nil {
		lasts := runLimit
		if faulty.Err() == nil {
			lasts = 10*time.Second + s.random.upTo(time.Minute)
		}
		life, stop := context.WithTimeout(ctx, lasts)
		misled := s.day.otherChain.Load() != nil
		if o.RPC, err = s.outside.listen(s.watcherAddr); err == nil {
			err = node.RunWatcher(life, o)
		}
		// A watcher refuses to start on a chain that lacks its contract. Its supervisor tries again.
		if errors.Is(err, layer1.ErrNoContract) && (misled || s.day.otherChain.Load() != nil) {
			err = nil
			time.Sleep(blockTime)
		}
		stop()
	}
	return err
}

// compareWatcher checks that the watcher reaches the cluster's state.
func (s *simulation) compareWatcher(ctx context.Context) error {
	c, err := rpcclient.New(rpcclient.Config{Endpoints: []string{s.watcherAddr}})
	if err != nil {
		return err
	}
	want := s.newest().Position()
	s.within(recoveryLimit, "agreement of the watcher", func() error {
		r, failed := statusAt(ctx, c, s.watcherAddr)
		if at := r.GetPosition(); failed == nil && !bytes.Equal(at.GetRoot(), want.Root[:]) {
			return fmt.Errorf("it has root %x at batch %d, the cluster %x at %d",
				at.GetRoot(), at.GetBatch(), want.Root, want.Batch)
		}
		return failed
	})
	return c.Close()
}
