//go:build linux

package main

// The systems around the cluster fail too: the archive and L1.

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/holdfast-rollup/holdfast/jepsen/harness"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
)

// archiveDir is the archive of all replicas.
const archiveDir = home + "/archive"

// archive is where a host has mounted the archive, like a network file system. The hosts cannot share one mount:
// while it hangs, the kernel lets no process exit that waits for a lookup of another one.
func (h *host) archive() string { return archiveDir + "-" + h.id }

func (h *host) mountArchive() error {
	if err := errors.Join(os.MkdirAll(archiveDir, 0o700), os.Mkdir(h.archive(), 0o700)); err != nil {
		return err
	}
	return unix.Mount(archiveDir, h.archive(), "", unix.MS_BIND, "")
}

func outsideFaults() []fault {
	return []fault{
		hang("archive-hung", hangArchive),
		hang("l1-hung", func(c *cluster) (func() error, error) {
			c.l1.chain.SetFault(embedded.FaultHang)
			return func() error { c.l1.chain.SetFault(embedded.FaultNone); return nil }, nil
		}),
		{name: "l1-reorg", network: true, begin: reorg},
	}
}

// hangArchive makes the archive hang for every host.
func hangArchive(c *cluster) (end func() error, err error) {
	var servers []int
	end = func() (failed error) {
		for i, server := range servers {
			failed = errors.Join(failed, unix.Unmount(c.hosts[i].archive(), unix.MNT_DETACH), unix.Close(server))
		}
		return failed
	}
	for _, h := range c.hosts {
		server, failed := mountSilent(h.archive())
		if failed != nil {
			return nil, errors.Join(failed, end())
		}
		servers = append(servers, server)
	}
	return end, nil
}

// mountSilent covers a directory with a FUSE file system whose server never answers. Every system call on a path in it
// blocks, and fails when the server's descriptor is closed.
func mountSilent(dir string) (server int, err error) {
	if server, err = unix.Open("/dev/fuse", unix.O_RDWR|unix.O_CLOEXEC, 0); err != nil {
		return 0, fmt.Errorf("open /dev/fuse: %w", err)
	}
	options := fmt.Sprintf("fd=%d,rootmode=40000,user_id=0,group_id=0", server)
	if err = unix.Mount("silent", dir, "fuse", 0, options); err != nil {
		return 0, errors.Join(fmt.Errorf("mount over %s: %w", dir, err), unix.Close(server))
	}
	return server, nil
}

// hang is the fault of a system that stops answering.
func hang(name string, begin func(*cluster) (end func() error, err error)) fault {
	return fault{name: name, alone: true, begin: func(ctx context.Context, r *run) (activeFault, error) {
		end, err := begin(r.cluster)
		if err != nil {
			return activeFault{}, err
		}
		return activeFault{what: "for all", heal: func(ctx context.Context) error {
			return errors.Join(r.outlastHang(ctx), end())
		}}, nil
	}}
}

// outlastHang checks what must work while a system hangs: a leader whose duties are stuck hands over, its successor
// reports the failure, and that one exits and starts again. No replica may exit by itself.
func (r *run) outlastHang(ctx context.Context) error {
	exits, successor := r.cluster.exits(), r.follower()
	harness.Sleep(ctx, batchAge) // the next batch is stuck by then
	if err := await(ctx, recoveryLimit, r.cluster.transferTo(successor)); err != nil {
		return fmt.Errorf("transfer leadership to %s: %w", successor.id, err)
	}
	if err := await(ctx, recoveryLimit, func(ctx context.Context) error {
		s, err := r.cluster.leaderStatus(ctx)
		timedOut := func(d *pb.FailingDuty) bool { return strings.Contains(d.GetError(), context.DeadlineExceeded.Error()) }
		if err == nil && !slices.ContainsFunc(s.GetFailing(), timedOut) {
			return fmt.Errorf("the leader reports no duty that has timed out, only %v", s.GetFailing())
		}
		return err
	}); err != nil {
		return err
	}
	if err := errors.Join(successor.stop(syscall.SIGTERM), successor.start()); err != nil {
		return err
	}
	if err := await(ctx, recoveryLimit, r.whole()); err != nil {
		return fmt.Errorf("after the restart of %s: %w", successor.id, err)
	}
	if n := r.cluster.exits() - exits; n > 0 {
		return fmt.Errorf("replicas have exited by themselves %d times", n)
	}
	return nil
}

// reorg replaces blocks that are not final by empty ones. In half of the cases the chain's node also forgets their
// transactions.
func reorg(_ context.Context, r *run) (activeFault, error) {
	depth := 1 + r.random.IntN(finalizedDepth)
	if _, err := r.cluster.l1.chain.Reorg(uint64(depth), depth+1); err != nil {
		return activeFault{}, err
	}
	what := fmt.Sprintf("%d blocks", depth)
	if r.random.IntN(2) == 0 {
		r.cluster.l1.chain.DropPending()
		what += " and their transactions"
	}
	return activeFault{what: what}, nil
}
