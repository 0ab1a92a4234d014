package manager_test

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime/pprof"
	"strconv"
	"sync/atomic"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/sync/consistency"
	"github.com/holdfast-rollup/holdfast/sync/manager"
	"github.com/holdfast-rollup/holdfast/sync/reconcile"
	"github.com/holdfast-rollup/holdfast/sync/zkvm"
)

// BenchmarkVerification measures the share of a core that one replica needs to check a window of 64 batches every second: at
// rest, and while the cluster seals and anchors. It counts the samples of a processor profile that carry the checker's label,
// and so leaves out the work of L1 and of its client's connections.
//
//	go test ./sync/manager -run '^$' -bench Verification -benchtime 1x -v
func BenchmarkVerification(b *testing.B) {
	const window, during = 64, 30 * time.Second
	r := startRig(&rig{t: b, finalized: 1 << 20, interval: time.Second}) // nothing becomes final: all of it is the window
	r.commitAtLeast(window)
	measure := func(what string, load func()) {
		checks := r.checks()
		path := filepath.Join(b.TempDir(), "profile")
		f, err := os.Create(path)
		r.check(err)
		r.check(pprof.StartCPUProfile(f))
		began := time.Now()
		for time.Since(began) < during {
			load()
			time.Sleep(500 * time.Millisecond) // the figure is of a time span
		}
		pprof.StopCPUProfile()
		took := time.Since(began)
		r.check(f.Close())
		spent, all := sampled(b, path)
		h := r.heads()
		each := spent.Seconds() / float64(len(r.replicas))
		b.Logf("%s: window %d to %d, %d checks of %d replicas in %s: %.2f %% of a core each, %s in all of the process's %s",
			what, h.Finalized+1, h.Sealed, r.checks()-checks, len(r.replicas), took.Round(time.Second), 100*each/took.Seconds(), spent, all)
	}
	measure("at rest", func() {})
	measure("while batches come", func() { r.submit(100) })
}

// checks returns how many checks all replicas have made.
func (r *rig) checks() (n uint64) {
	for _, x := range r.replicas {
		n += x.manager.Checker.Checks()
	}
	return n
}

// sampled returns the time of a profile's samples of the checker, and of all its samples.
func sampled(b *testing.B, profile string) (verify, all time.Duration) {
	b.Helper()
	out, err := exec.CommandContext(b.Context(), "go", "tool", "pprof", "-top", "-unit", "ms", "-tagfocus", "duty=verify", profile).CombinedOutput()
	if err != nil {
		b.Fatalf("%v: %s", err, out)
	}
	found := regexp.MustCompile(`accounting for (\S+)ms, \S+% of (\S+)ms total`).FindSubmatch(out)
	if found == nil {
		b.Fatalf("no total in %s", out)
	}
	ms := func(digits []byte) time.Duration {
		n, err := strconv.ParseFloat(string(digits), 64)
		if err != nil {
			b.Fatal(err)
		}
		return time.Duration(n * float64(time.Millisecond))
	}
	return ms(found[1]), ms(found[2])
}

// timedExecutor is an executor that adds up the time of its executions.
type timedExecutor struct {
	manager.Executor
	took atomic.Int64 // nanoseconds
}

func (c *timedExecutor) Execute(ctx context.Context, input []byte) (*zkvm.Result, error) {
	start := time.Now()
	defer func() { c.took.Add(int64(time.Since(start))) }()
	return c.Executor.Execute(ctx, input)
}

// BenchmarkDivergence measures a divergence of 10 batches with 20,000 transitions each, from the halt to consistent layers.
//
//	go test ./sync/manager -run '^$' -bench Divergence -benchtime 1x -v
func BenchmarkDivergence(b *testing.B) {
	const batches, transitions = 10, 24_300 // of which some are rejected: 20,000 in each batch
	executor := &timedExecutor{}
	r := startRig(&rig{t: b, strategy: consistency.L1Wins, wrapExecutor: func(e manager.Executor) manager.Executor {
		executor.Executor = e
		return executor
	}})
	r.submitAndCommit(200)
	n := r.sealUnanchored(100)
	v := r.rival(n)
	var foreign []*fsm.SealedBatch
	var bytes, accepted int
	for range batches {
		sealed := v.seal(transitions)
		foreign = append(foreign, sealed)
		bytes, accepted = bytes+len(sealed.Payload), accepted+int(sealed.Header.Transitions)
	}
	r.haltByForeignCommit(foreign...)
	order := reconcile.Order{Who: "test", AcceptForeign: true}
	if payout := r.order(order, true).Payout; payout != nil {
		order.Consent = payout.Consent
	}
	executor.took.Store(0)
	start := time.Now()
	var told []string
	got, err := r.leader().manager.Reconcile(b.Context(), order, false, func(stage string, done, total uint64, text string) {
		told = append(told, fmt.Sprintf("%8s %s %d/%d %s", time.Since(start).Round(time.Millisecond), stage, done, total, text))
	})
	r.check(err)
	took := time.Since(start)
	for _, line := range told {
		b.Log(line)
	}
	executed := time.Duration(executor.took.Load())
	b.Logf("%d batches, %d transitions, %d bytes: %s from detection to %s; %s are the sum of the zkVM's executions, which run side by side",
		batches, accepted, bytes, took.Round(time.Millisecond), got.Record.Outcome, executed.Round(time.Millisecond))
}
