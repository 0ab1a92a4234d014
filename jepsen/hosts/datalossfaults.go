//go:build linux

package main

// A replica may lose data that it has acknowledged: its disk comes back from a copy, or its directory is gone. The others still
// have the data. Each of these faults comes in its worst form. The replicas that hold the newest writes are down, while the one
// that forgot and those that were away come back.

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"github.com/holdfast-rollup/holdfast/jepsen/harness"
)

func dataLossFaults() []fault {
	return []fault{
		{name: "older-copy", alone: true, begin: func(ctx context.Context, r *run) (activeFault, error) {
			return r.loseData(ctx, (*host).copyData, (*host).putBack)
		}},
		{name: "copied-over", alone: true, begin: func(ctx context.Context, r *run) (activeFault, error) {
			return r.loseData(ctx, (*host).copyData, (*host).copyOver)
		}},
		{name: "older-volume", alone: true, begin: func(ctx context.Context, r *run) (activeFault, error) {
			return r.loseData(ctx, func(h *host) error { return r.copyVolume(ctx, h) }, (*host).putVolumeBack)
		}},
		{name: "deleted-directory", alone: true, begin: func(ctx context.Context, r *run) (activeFault, error) {
			return r.loseData(ctx, func(*host) error { return nil }, (*host).wipe)
		}},
		{name: "deleted-while-running", begin: deletedWhileRunning},
		{name: "clone", alone: true, begin: clone},
	}
}

func (h *host) copied() string { return filepath.Join(home, h.id+".copy") }

// copyData copies the data directory of a running replica as a snapshot of its disk does: as it is at one moment.
func (h *host) copyData() error {
	if err := errors.Join(os.RemoveAll(h.copied()), h.disk.freeze()); err != nil {
		return err
	}
	return errors.Join(execute("cp", "-a", h.data(), h.copied()), thaw(h.disk.dir))
}

// putBack replaces the data directory by the copy.
func (h *host) putBack() error {
	if err := h.wipe(); err != nil {
		return err
	}
	return execute("cp", "-a", h.copied(), h.data())
}

// copyOver copies the copy over the data directory. Files that exist keep their identity, and newer files stay.
func (h *host) copyOver() error { return execute("cp", "-a", h.copied()+"/.", h.data()) }

// copyVolume copies a host's whole disk, and then lets the replica run on beside the others. Their memory of that time is
// the only way to recognize the copy as old.
func (r *run) copyVolume(ctx context.Context, h *host) error {
	if err := errors.Join(powerOff(h), os.RemoveAll(h.copied()), h.disk.unmount()); err != nil {
		return err
	}
	if err := errors.Join(execute("cp", "--sparse=always", h.disk.image, h.copied()), h.disk.mount(), h.start()); err != nil {
		return err
	}
	defer harness.Sleep(ctx, stepPause)
	return await(ctx, recoveryLimit, r.cluster.healthy)
}

func (h *host) putVolumeBack() error {
	if err := h.disk.unmount(); err != nil {
		return err
	}
	return errors.Join(os.Rename(h.copied(), h.disk.image), h.disk.mount())
}

// stepPause is how long clients go on between two steps of a fault.
const stepPause = 2 * time.Second

// loseData has one replica forget data that it acknowledged. While a minority is away, a majority with the leader takes writes.
// Then the majority goes down. One of its replicas forgets, and comes back first, with those that were away. They lack
// acknowledged writes, so they must wait for the others.
func (r *run) loseData(ctx context.Context, keep, forget func(*host) error) (activeFault, error) {
	others := r.others(r.leader)
	r.random.Shuffle(len(others), func(i, j int) { others[i], others[j] = others[j], others[i] })
	away, majority := others[:(len(r.cluster.members)-1)/2], append(others[(len(r.cluster.members)-1)/2:], r.leader)
	victim, down := majority[0], majority[1:]
	if err := keep(victim); err != nil {
		return activeFault{}, err
	}
	if err := atOnce(away, powerOff); err != nil {
		return activeFault{}, err
	}
	if err := await(ctx, recoveryLimit, r.load.progressCheck()); err != nil {
		return activeFault{}, fmt.Errorf("without a minority: %w", err)
	}
	harness.Sleep(ctx, stepPause)
	before := r.logEnds()
	if err := errors.Join(atOnce(majority, powerOff), forget(victim), victim.start(), atOnce(away, switchOn)); err != nil {
		return activeFault{}, err
	}
	harness.Sleep(ctx, stretched(stepPause)) // time for an election that must not happen
	reported := r.reportedInLogs(before, "forgotten", "lost its durable state")
	heal := func(ctx context.Context) error { // perhaps only the replicas that are down can notice the loss
		return errors.Join(atOnce(down, switchOn), await(ctx, recoveryLimit, reported))
	}
	what := fmt.Sprintf("%s forgets; %s were away; %s are down", victim.id, names(away), names(down))
	return activeFault{what: what, heal: heal}, nil
}

// deletedWhileRunning deletes the directory under a replica that goes on running, and later restarts it.
func deletedWhileRunning(_ context.Context, r *run) (activeFault, error) {
	h := r.victim()
	before := r.logEnds()
	if err := h.wipe(); err != nil {
		return activeFault{}, err
	}
	return activeFault{h.id, func(context.Context) error {
		return errors.Join(h.stop(syscall.SIGKILL), h.start())
	}, r.reportedInLogs(before, "deleted or replaced")}, nil
}

// clone starts a copy of a member's directory on the spare host, under the member's name, beside the member.
func clone(_ context.Context, r *run) (activeFault, error) {
	h := r.victim()
	if err := h.copyData(); err != nil {
		return activeFault{}, err
	}
	spare, before := r.cluster.spare, r.logEnds()
	if err := errors.Join(spare.wipe(), execute("cp", "-a", h.copied(), spare.data())); err != nil {
		return activeFault{}, err
	}
	// The clone has the member's configuration, and only listens elsewhere.
	err := spare.start("HOLDFAST_NODE_ID="+h.id, "HOLDFAST_RAFT_ADVERTISE="+h.raft())
	heal := func(context.Context) error { return errors.Join(spare.stop(syscall.SIGKILL), spare.wipe()) }
	reported := r.reportedInLogs(before, "clone", "copy", "twice", "same name", "another process")
	return activeFault{h.id + " beside itself", heal, reported}, err
}
