//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"time"

	"github.com/holdfast-rollup/holdfast/jepsen/harness"
	"github.com/holdfast-rollup/holdfast/jepsen/history"
)

// recoveryLimit bounds the time from the end of a fault until every member votes, is healthy and has caught up, and every
// client gets answers again. reportLimit bounds the time until the cluster reports a fault to its operators. Both are
// stretched on an overloaded machine.
const (
	recoveryLimit = time.Minute
	reportLimit   = 20 * time.Second
)

// run is one run of faults and checks on a cluster.
type run struct {
	summary
	o          *options
	build      string // identifies the program
	random     *rand.Rand
	cluster    *cluster
	load       *load
	timeline   *timeline
	unreported []error // faults that the cluster did not report; the run goes on, and fails in the end

	leader     *host // at the beginning of the present step
	lastVictim *host // the victim of the step so far
}

// play does a run, and writes its summary.
func play(ctx context.Context, o *options, out io.Writer) (err error) {
	r := &run{o: o, random: rand.New(rand.NewPCG(o.seed, 0)), timeline: &timeline{began: time.Now(), out: out}}
	r.begun = map[string]int{}
	if r.build, err = fingerprint(o.program); err != nil {
		return err
	}
	if err = errors.Join(mountPrivately(), os.MkdirAll(o.dir, 0o755)); err != nil { //nolint:gosec // no secret
		return err
	}
	go promoteExecutors(ctx)
	if err = r.startCluster(ctx); err == nil {
		err = r.breakAndCheck(ctx)
	}
	if ctx.Err() != nil {
		err = errors.Join(errors.New("interrupted"), err)
	}
	text := r.summarize(err)
	_, _ = fmt.Fprint(out, "\n", text)
	written := os.WriteFile(filepath.Join(o.dir, "summary.txt"), []byte(text), 0o644) //nolint:gosec // no secret
	return errors.Join(err, written)
}

func (r *run) startCluster(ctx context.Context) (err error) {
	o := r.o
	logStore := []string{"wal", "boltdb"}[o.seed%2]
	r.timeline.add("seed %d, %d replicas, log store %s; history, logs and timeline are in %s", o.seed, o.replicas, logStore, o.dir)
	if r.cluster, err = newCluster(ctx, o, logStore); err != nil {
		return err
	}
	if err = atOnce(r.cluster.members, switchOn); err != nil {
		return err
	}
	if err = await(ctx, recoveryLimit, r.cluster.healthy); err != nil {
		return fmt.Errorf("the cluster does not begin: %w", err)
	}
	return nil
}

// breakAndCheck injects faults while clients work, and checks everything.
func (r *run) breakAndCheck(ctx context.Context) (err error) {
	faulty, abort := context.WithCancel(ctx)
	defer abort()
	if r.load, err = newLoad(faulty, r.o, r.timeline.began, r.cluster.hosts, abort); err != nil {
		return fmt.Errorf("start the clients: %w", err)
	}
	limit := stepPause // after a failure the outstanding receipts may never come
	if err = r.injectFaults(faulty); err == nil {
		limit = stretched(recoveryLimit)
	}
	err = errors.Join(r.load.finish(limit), err)
	err = errors.Join(err, writeHistory(r.o.dir, r.load.operations, r.load.histories()))
	if err == nil {
		err = r.check(ctx)
	}
	if err = errors.Join(err, errors.Join(r.unreported...)); err != nil {
		r.timeline.add("FAILED: %v", err)
	}
	return errors.Join(err, r.timeline.write(filepath.Join(r.o.dir, "timeline.txt"), r.load.perSecond))
}

// injectFaults deals decks of faults until the duration has passed, but at least until every kind has had its turn.
func (r *run) injectFaults(ctx context.Context) (err error) {
	began := time.Now()
	defer func() { r.faulty = time.Since(began) }()
	var steps [][]fault
	batch, noted := uint64(0), began // the newest batch of some time ago
	for dealt := 0; dealt < len(r.o.kinds) || time.Since(began) < r.o.duration; dealt++ {
		if len(steps) == 0 {
			steps = deck(r.random, r.o.kinds)
		}
		if err = r.step(ctx, steps[0]); err != nil {
			return err
		}
		if steps = steps[1:]; time.Since(noted) < finalityInterval {
			continue
		}
		if err = r.cluster.awaitFinal(ctx, batch); err != nil {
			return err
		}
		if batch, err = r.cluster.newestBatch(ctx); err != nil {
			return err
		}
		noted = time.Now()
	}
	return nil
}

// step begins faults, lets them overlap, ends them, and waits until the cluster is healthy.
func (r *run) step(ctx context.Context, faults []fault) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	r.lastVictim = nil
	if err := await(ctx, recoveryLimit, func(ctx context.Context) (err error) {
		r.leader, err = r.cluster.leader(ctx)
		return err
	}); err != nil {
		return err
	}
	var active []activeFault
	var errs []error
	for _, f := range faults {
		i, err := f.begin(ctx, r)
		if err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", f.name, err))
			continue
		}
		r.timeline.add("%s: %s", f.name, i.what)
		r.begun[f.name]++
		active = append(active, i)
		harness.Sleep(ctx, time.Duration(r.random.IntN(1000))*time.Millisecond)
	}
	if len(faults) == 1 && len(active) == 1 && active[0].reported != nil { // two may hide each other
		r.noteUnreported(faults[0].name, await(ctx, reportLimit, active[0].reported))
	}
	harness.Sleep(ctx, time.Second+time.Duration(r.random.IntN(3000))*time.Millisecond)
	for _, i := range active {
		if i.heal != nil {
			errs = append(errs, i.heal(ctx))
		}
	}
	if err := errors.Join(errs...); err != nil {
		return err
	}
	return r.recover(ctx)
}

// noteUnreported fails the run in the end, if err says that operators were not told of a fault.
func (r *run) noteUnreported(fault string, err error) {
	if err != nil {
		r.timeline.add("NOT REPORTED: %v", err)
		r.unreported = append(r.unreported, fmt.Errorf("%s: the cluster does not report it: %w", fault, err))
	}
}

// whole returns a check that fails until the cluster is healthy and every client has had another answer.
func (r *run) whole() func(context.Context) error {
	answered := r.load.progressCheck()
	return func(ctx context.Context) error {
		if err := r.cluster.healthy(ctx); err != nil {
			return err
		}
		return answered(ctx)
	}
}

// recover waits until the cluster is whole, and notes how long that took.
func (r *run) recover(ctx context.Context) error {
	began := time.Now()
	err := await(ctx, recoveryLimit, r.whole())
	took := time.Since(began)
	r.slowest = max(r.slowest, took)
	if err != nil {
		return fmt.Errorf("not whole again: %w", err)
	}
	r.timeline.add("whole again after %v", took.Round(time.Millisecond))
	return nil
}

// check compares everything that clients were told with the cluster, the models and L1.
func (r *run) check(ctx context.Context) error {
	if err := await(ctx, recoveryLimit, r.cluster.healthy); err != nil {
		return err
	}
	accepted, err := history.Accepted(r.load.histories())
	if err == nil {
		r.accepted, err = len(accepted), r.cluster.checkHistory(ctx, accepted)
	}
	if err != nil {
		return fmt.Errorf("%w: %w", errReceipts, err)
	}
	if r.batches, err = r.cluster.checkAnchors(ctx, accepted); err != nil {
		return fmt.Errorf("check of L1: %w", err)
	}
	if r.roots, err = r.cluster.checkRoots(ctx); err != nil {
		return err
	}
	return errors.Join(
		checkReads(r.load.operations), checkEpochs(r.load.epochs),
		checkLinearizable(r.load.operations, filepath.Join(r.o.dir, "registers.html")),
		r.load.checkResubmission(ctx), checkDrawn(r.o.kinds, r.begun))
}
