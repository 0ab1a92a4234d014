package bench

import (
	"context"
	"path/filepath"
	"slices"
	"time"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/devnet"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/floor"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
)

// A rig is a cluster that a load starts for itself. Its replicas are processes of this binary. A nil rig stands for
// a cluster that already runs, and all methods of a nil rig do nothing.

// rigStartLimit bounds the start of the replicas and the first election. The replicas compile the guest program during
// this time.
const rigStartLimit = time.Minute

// RigOptions describe the cluster to start.
type RigOptions struct {
	Replicas  int // 0 to start none
	LogStore  string
	Executor  string // the value of zkvm.executor
	Dir       string // for the cluster's files, which are kept; empty for a temporary directory
	Profile   string // directory for profiles; empty to take none
	TLS       bool
	BlockTime time.Duration // of an L1 in this process; 0 for no L1
}

func (o *RigOptions) validate() error {
	switch {
	case o.Replicas == 0 && o.Profile != "":
		return exitcode.Usagef("--profile needs --replicas")
	case o.Replicas == 0 && o.TLS:
		return exitcode.Usagef("--tls needs --replicas; for a running cluster use --credentials")
	case o.Replicas == 0:
		return nil
	case !slices.Contains([]int{1, 3, 5}, o.Replicas):
		return exitcode.Usagef("--replicas is %d; must be 1, 3 or 5", o.Replicas)
	case !slices.Contains([]string{"boltdb", "wal"}, o.LogStore):
		return exitcode.Usagef("--log-store is %q; must be boltdb or wal", o.LogStore)
	case !slices.Contains([]string{config.ExecutorRun, config.ExecutorPaused, config.ExecutorNone}, o.Executor):
		return exitcode.Usagef("--executor is %q; must be run, paused or none", o.Executor)
	}
	return nil
}

// RigReport describes a cluster that a load started, and the machine under it.
type RigReport struct {
	Replicas    int     `json:"replicas"`
	LogStore    string  `json:"log_store"`
	Executor    string  `json:"executor"`
	TLS         bool    `json:"tls"`
	FdatasyncMs float64 `json:"fdatasync_ms"`  // median of 4 KiB appends; the lower of the values before and after the load
	RoundTripMs float64 `json:"round_trip_ms"` // median for one byte over TCP on loopback; likewise
}

// Rig is a cluster that a load has started for itself.
type Rig struct {
	Cluster *devnet.Cluster
	options RigOptions
	facts   RigReport
}

// startRig starts a cluster if the options ask for one. Otherwise it returns nil.
func startRig(ctx context.Context, env Env, o RigOptions) (*Rig, error) {
	if o.Replicas == 0 {
		return nil, nil //nolint:nilnil // the cluster runs already
	}
	r := &Rig{options: o, facts: RigReport{Replicas: o.Replicas, LogStore: o.LogStore, Executor: o.Executor, TLS: o.TLS}}
	var err error
	if r.facts.FdatasyncMs, r.facts.RoundTripMs, err = o.floor(); err != nil {
		return nil, err
	}
	exe, err := env.Executable()
	if err != nil {
		return nil, err
	}
	env.Progress("starting %d replicas, log store %s, executor %s", o.Replicas, o.LogStore, o.Executor)
	r.Cluster, err = devnet.StartCluster(ctx, devnet.ClusterOptions{
		Replicas: o.Replicas, LogStore: o.LogStore, Dir: o.Dir, Executable: exe,
		Executor: o.Executor, BlockTime: o.BlockTime, Profiles: o.Profile != "", TLS: o.TLS,
	})
	if err != nil {
		return nil, err
	}
	return r, nil
}

// floor measures the disk and the loopback. It writes next to the cluster's directory, to use the same disk.
func (o *RigOptions) floor() (fdatasyncMs, roundTripMs float64, err error) {
	beside := ""
	if o.Dir != "" {
		beside = filepath.Dir(filepath.Clean(o.Dir))
	}
	if fdatasyncMs, err = floor.Fdatasync(beside); err != nil {
		return 0, 0, err
	}
	roundTripMs, err = floor.RoundTrip()
	return fdatasyncMs, roundTripMs, err
}

// measureFloorAgain measures the floor once more after the load, and keeps the lower values. Otherwise a disk that was slow
// during the first measurement would make all latencies look good.
func (r *Rig) measureFloorAgain() error {
	if r == nil {
		return nil
	}
	fdatasync, roundTrip, err := r.options.floor()
	r.facts.FdatasyncMs = min(r.facts.FdatasyncMs, fdatasync)
	r.facts.RoundTripMs = min(r.facts.RoundTripMs, roundTrip)
	return err
}

func (r *Rig) close() error {
	if r == nil {
		return nil
	}
	return r.Cluster.Close()
}

// Failure returns why a replica has ended, or nil.
func (r *Rig) Failure() error {
	if r == nil {
		return nil
	}
	return r.Cluster.Failure()
}

// Report describes the cluster and its machine.
func (r *Rig) Report() *RigReport {
	if r == nil {
		return nil
	}
	return &r.facts
}
