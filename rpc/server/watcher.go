package server

// A watcher serves the state that it has rebuilt from L1. It has no cluster, so it refuses every method that is not
// listed here, before any handler runs.

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// Follower feeds the machine of a watcher from L1; *watcher.Watcher is one.
type Follower interface {
	// Current reports whether the machine has caught up with L1 since the start.
	Current() bool
	// LastRead returns when L1 last answered.
	LastRead() time.Time
}

// watcherMethods are the methods that a watcher serves. A name that ends with a slash stands for a whole service.
var watcherMethods = []string{
	"/" + pb.StateService_ServiceDesc.ServiceName + "/",
	"/" + pb.MarketService_ServiceDesc.ServiceName + "/",
	"/" + pb.VerifyService_ServiceDesc.ServiceName + "/",
	"/" + pb.FinalityService_ServiceDesc.ServiceName + "/",
	pb.SequencerService_WatchFills_FullMethodName,
	pb.SequencerService_WatchBook_FullMethodName,
	pb.SequencerService_WatchHeads_FullMethodName,
	pb.AdminService_Status_FullMethodName,
	pb.AuditService_Audit_FullMethodName,
	"/" + pb.AlertService_ServiceDesc.ServiceName + "/",
	"/grpc.", // health and reflection
}

// checkWatcherServes refuses a method that needs a cluster.
func checkWatcherServes(method string) error {
	if slices.ContainsFunc(watcherMethods, func(served string) bool { return strings.HasPrefix(method, served) }) {
		return nil
	}
	return fail(wire.ReasonRefused, "%s; %s needs a replica of the cluster", wire.WatcherRefusal, method[1:])
}

// watcherCluster takes the place of a watcher's cluster for the methods that it serves. L1 is its leader.
type watcherCluster struct {
	Cluster  // nil: its other methods are for calls that a watcher refuses
	follower Follower
	machine  Machine
}

// watcherLeader is the name that a watcher gives as its leader's.
const watcherLeader = "l1"

// ReadBarrier passes once the watcher has caught up, and also while L1 is down: reads matter most when things fail.
func (w watcherCluster) ReadBarrier(context.Context) (uint64, error) {
	at := w.machine.Position()
	if !w.follower.Current() {
		return 0, fail(wire.ReasonStale, "this watcher has not caught up with L1 yet: it is at batch %d", at.Batch)
	}
	return at.Index, nil
}

func (watcherCluster) Leader() (id, rpcAddr string) { return watcherLeader, "" }

func (watcherCluster) IsLeader() bool { return false }

func (w watcherCluster) Status() cluster.Status {
	index := w.machine.Position().Index
	return cluster.Status{
		State: wire.StateWatcher, LeaderID: watcherLeader, SinceLeader: time.Since(w.follower.LastRead()),
		LastIndex: index, CommitIndex: index, AppliedIndex: index,
	}
}
