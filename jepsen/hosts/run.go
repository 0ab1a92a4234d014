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
	"slices"
	"time"

	"github.com/holdfast-rollup/holdfast/jepsen/harness"
)

// recoveryLimit bounds the time from the end of a fault until every member votes, is healthy and has caught up, and every
// client gets answers again. saidLimit bounds the time until the cluster reports a fault to its operators.
const (
	recoveryLimit = time.Minute
	reportLimit   = 20 * time.Second
)

// run is one run of faults and checks on a cluster.
type run struct {
	o          *options
	random     *rand.Rand
	cluster    *cluster
	load       *load
	timeline   *timeline
	slowest    time.Duration // recovery
	begun      int           // faults
	unreported []error       // faults that the cluster did not report; the run goes on, and fails in the end

	leader     *host // at the beginning of the present step
	lastVictim *host // the victim of the step so far
}

// play makes a cluster, breaks it for the run's duration, and checks everything.
func play(ctx context.Context, o *options, out io.Writer) (err error) {
	if err = mountPrivately(); err != nil {
		return err
	}
	if err = os.MkdirAll(o.dir, 0o755); err != nil { //nolint:gosec // no secret
		return err
	}
	r := &run{o: o, random: rand.New(rand.NewPCG(o.seed, 0)), timeline: &timeline{began: time.Now(), out: out}}
	logStore := []string{"wal", "boltdb"}[o.seed%2]
	r.timeline.add("seed %d, %d replicas, log store %s; history, logs and timeline are in %s", o.seed, o.replicas, logStore, o.dir)
	if r.cluster, err = newCluster(o, logStore); err != nil {
		return err
	}
	for _, h := range r.cluster.members {
		if err = h.start(); err != nil {
			return err
		}
	}
	if err = await(ctx, recoveryLimit, r.cluster.healthy); err != nil {
		return fmt.Errorf("the cluster does not begin: %w", err)
	}
	if r.load, err = newLoad(ctx, o, r.timeline.began, r.cluster.hosts); err != nil {
		return fmt.Errorf("start the clients: %w", err)
	}
	err = r.injectFaults(ctx)
	err = errors.Join(err, r.load.finish(recoveryLimit))
	err = errors.Join(err, writeHistory(o.dir, r.load.operations, r.load.histories()))
	if err == nil {
		err = r.check(ctx)
	}
	if err != nil {
		r.timeline.add("FAILED: %v", err)
	}
	return errors.Join(err, r.timeline.write(filepath.Join(o.dir, "timeline.txt"), r.load.perSecond))
}

// injectFaults begins faults until the duration has passed, in rounds.
func (r *run) injectFaults(ctx context.Context) error {
	faults, err := chosenFaults(r.o.faults)
	if err != nil {
		return err
	}
	var next [][]fault
	for end := time.Now().Add(r.o.duration); time.Now().Before(end); {
		if err = ctx.Err(); err != nil {
			return err
		}
		if len(next) == 0 {
			next = r.round(faults)
		}
		if err = r.step(ctx, next[0]); err != nil {
			return err
		}
		next = next[1:]
	}
	return nil
}

// round returns each fault alone and as many pairs, in an order that the seed decides.
func (r *run) round(faults []fault) (steps [][]fault) {
	for i := range faults {
		steps = append(steps, faults[i:i+1])
	}
	mixed := slices.DeleteFunc(slices.Clone(faults), func(f fault) bool { return f.alone })
	var pairs [][]fault
	for _, a := range mixed {
		for _, b := range mixed {
			if a.name != b.name && (!a.everyHost || b.network) && (!b.everyHost || a.network) {
				pairs = append(pairs, []fault{a, b})
			}
		}
	}
	for _, i := range r.random.Perm(len(pairs))[:min(len(pairs), len(faults))] {
		steps = append(steps, pairs[i])
	}
	r.random.Shuffle(len(steps), func(i, j int) { steps[i], steps[j] = steps[j], steps[i] })
	return steps
}

// step begins faults, lets them overlap, ends them, and waits until the cluster is healthy.
func (r *run) step(ctx context.Context, faults []fault) error {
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
		r.begun++
		active = append(active, i)
		harness.Sleep(ctx, time.Duration(r.random.IntN(1000))*time.Millisecond)
	}
	if len(faults) == 1 && len(active) == 1 && active[0].reported != nil { // two may hide each other
		if err := await(ctx, reportLimit, active[0].reported); err != nil {
			r.timeline.add("NOT REPORTED: %v", err)
			r.unreported = append(r.unreported, fmt.Errorf("%s: the cluster does not report it: %w", faults[0].name, err))
		}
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

// recover waits until the cluster is healthy and every client gets answers.
func (r *run) recover(ctx context.Context) error {
	began, answered := time.Now(), r.load.progressCheck()
	err := await(ctx, recoveryLimit, func(ctx context.Context) error {
		if err := r.load.err(); err != nil {
			return err
		}
		if err := r.cluster.healthy(ctx); err != nil {
			return err
		}
		return answered(ctx)
	})
	took := time.Since(began)
	r.slowest = max(r.slowest, took)
	if err != nil {
		return fmt.Errorf("not whole again: %w", err)
	}
	r.timeline.add("whole again after %v", took.Round(time.Millisecond))
	return nil
}

// check compares everything that clients were told with the cluster and the models.
func (r *run) check(ctx context.Context) error {
	operations := r.load.operations
	if err := await(ctx, recoveryLimit, r.cluster.healthy); err != nil {
		return err
	}
	accepted, err := r.cluster.checkHistory(ctx, r.load.histories())
	if err != nil {
		return err
	}
	roots, err := r.cluster.checkRoots(ctx)
	if err != nil {
		return err
	}
	if err = errors.Join(checkReads(operations), checkEpochs(r.load.epochs)); err != nil {
		return err
	}
	if err = checkLinearizable(operations, filepath.Join(r.o.dir, "registers.html")); err != nil {
		return err
	}
	if err = errors.Join(append(r.unreported, r.load.checkResubmission(ctx))...); err != nil {
		return err
	}
	r.timeline.add("holds: %d faults, %d accepted submissions, %d operations on registers, %d equal roots, "+
		"%d epochs of the lease; slowest recovery %v",
		r.begun, accepted, len(operations), roots, len(r.load.epochs), r.slowest.Round(time.Millisecond))
	return nil
}
