package figures

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"runtime/debug"
	"strings"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/cluster/storage"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/jepsen/loopback"
)

// SingleReplica is a cluster of one replica, which may restart.
type SingleReplica struct {
	Dir     string
	addr    string // of Raft; its port stays reserved while the replica is down
	release func() error
	Group   *Replicas
	Base    uint64 // memory without a state
}

// Prepare takes a directory in parent and a port. Unless it fails, the caller must call close.
func (r *SingleReplica) Prepare(parent string) error {
	port, release, err := loopback.Block()
	if err != nil {
		return err
	}
	if r.Dir, err = os.MkdirTemp(parent, "holdfast-bench-"); err != nil {
		return errors.Join(fmt.Errorf("make a directory for the replica: %w", err), release())
	}
	debug.FreeOSMemory()
	r.addr, r.release, r.Group, r.Base = fmt.Sprintf("127.0.0.1:%d", port+1), release, &Replicas{}, Resident("VmRSS")
	return nil
}

// Open starts the replica in its directory.
func (r *SingleReplica) Open(ctx context.Context) error {
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", r.addr)
	if err != nil {
		return fmt.Errorf("take a port: %w", err)
	}
	peer := cluster.Peer{ID: "node1", Addr: r.addr}
	if err = r.Group.Start(ctx, r.Dir, storage.StoreWAL, 0, []cluster.Peer{peer}, listener); err != nil {
		return err
	}
	if err = r.Group.Elect(ctx); err != nil {
		return err
	}
	_, err = r.Group.Leader.ReadBarrier(ctx)
	return err
}

// Machine returns the state machine of the replica that runs.
func (r *SingleReplica) Machine() *fsm.Machine { return r.Group.Machines[0] }

// Stop ends the replica, and releases its state.
func (r *SingleReplica) Stop() error {
	g := r.Group
	r.Group = &Replicas{}
	return g.Close()
}

// Close stops the replica, and removes its directory.
func (r *SingleReplica) Close() error { return errors.Join(r.Stop(), os.RemoveAll(r.Dir), r.release()) }

// Resident returns a memory figure of this process from the system, or 0 if the system has none.
func Resident(what string) uint64 {
	status, _ := os.ReadFile("/proc/self/status")
	_, rest, _ := strings.Cut(string(status), "\n"+what+":")
	var kib uint64
	_, _ = fmt.Sscan(rest, &kib)
	return kib << 10
}

// ResetPeak resets VmHWM if the system allows that.
func ResetPeak() { _ = os.WriteFile("/proc/self/clear_refs", []byte("5"), 0) }
