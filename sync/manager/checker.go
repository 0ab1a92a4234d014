package manager

// What must hold here: every replica compares the layers, whether it leads or not; a replica that does not lead audits
// the one that does.

import (
	"context"
	"hash/fnv"
	"log/slog"
	"runtime/pprof"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/consistency"
	"github.com/holdfast-rollup/holdfast/sync/manager/internal/duty"
)

// Checker compares the layers on this replica.
type Checker struct {
	*replica
	report   atomic.Pointer[consistency.Report]
	checks   atomic.Uint64
	audits   audits
	due      chan struct{} // notified to have a check begin before the interval is over
	reported chan struct{} // notified when there is a new report
}

func newChecker(r *replica) *Checker {
	return &Checker{replica: r, due: make(chan struct{}, 1), reported: make(chan struct{}, 1)}
}

// watch compares at each interval and after each event that matters, until ctx ends.
func (c *Checker) watch(ctx context.Context) {
	var beside sync.WaitGroup
	defer beside.Wait()
	beside.Go(func() { c.listen(ctx) })
	var auditor *consistency.Auditor
	var audited time.Time
	if c.l1 != nil {
		auditor = consistency.NewAuditor(c.parts.Machine, &auditedL1{l1Reader: *c.l1, recorded: c.parts.Machine.Cursor})
	}
	pprof.Do(ctx, pprof.Labels(duty.ProfileLabel, "verify"), func(ctx context.Context) {
		consistency.Watch(ctx, consistency.New(c.comparisons()), c.config.Interval, c.due, func(report consistency.Report) {
			c.report.Store(&report)
			c.checks.Add(1)
			notify(c.reported)
			if auditor != nil && time.Since(audited) >= c.config.Interval {
				audited = time.Now()
				c.audit(ctx, auditor, report)
			}
		})
	})
}

// Report returns the newest result of this replica's checker; false before the first.
func (c *Checker) Report() (consistency.Report, bool) {
	if r := c.report.Load(); r != nil {
		return *r, true
	}
	return consistency.Report{}, false
}

// Checks returns how many checks this replica has made.
func (c *Checker) Checks() uint64 { return c.checks.Load() }

// sampleEvery is the time between two reads of an old batch on a chain with slots. Each searches L1 for its commit.
const sampleEvery = 30 * time.Minute

// comparisons returns the configuration of this replica's checker.
func (c *Checker) comparisons() consistency.Config {
	seed := fnv.New64a()
	_, _ = seed.Write([]byte(c.config.NodeID)) // never fails
	config := consistency.Config{
		Local: c.parts.Machine, DA: c.parts.DA.Reader, Replicas: c.roots,
		Tolerance: c.config.Tolerance, Seed: seed.Sum64(),
		Barrier: func(ctx context.Context) error {
			_, err := c.parts.Cluster.ReadBarrier(ctx)
			return err
		},
	}
	if c.l1 != nil {
		config.L1, config.View, config.Pruned = c.l1, c.l1.view, c.pruned
		config.Forget, config.ReadBatch = c.l1.config.Client.Forget, c.readBatch
		var sampled time.Time
		config.MaySample = func() bool {
			if c.l1.config.Client.HasSlots() && time.Since(sampled) < sampleEvery {
				return false
			}
			sampled = time.Now()
			return true
		}
	}
	return config
}

// readBatch is consistency.Config.ReadBatch.
func (c *Checker) readBatch(ctx context.Context, n uint64) error {
	commit, err := c.l1.contract.CommitOfBatch(ctx, n)
	if err != nil {
		return err
	}
	return withArchiveError(c.reader().Payload(ctx, commit))
}

// eventBuffer lets a burst of entries pass.
const eventBuffer = 1024

// listen notifies the checker after an event that it should look at, and after it has missed events.
func (c *Checker) listen(ctx context.Context) {
	err := fsm.Follow(ctx, c.parts.Machine.Subscribe, eventBuffer, func() { notify(c.due) }, func(ev fsm.Event) {
		switch ev.(type) {
		case fsm.Halted, fsm.RolledBack, fsm.Restored: // perhaps for a revert that this replica has not seen on L1
			if c.l1 != nil && c.l1.config.Client.HasSlots() {
				c.l1.config.Client.Forget()
			}
		}
		if affectsVerdicts(ev) {
			notify(c.due)
		}
	})
	if err != nil { // a poisoned replica: its process is about to end
		c.log.WarnContext(ctx, "no more events from the state machine; the layers are compared at each interval only", slog.Any("error", err))
	}
}

// affectsVerdicts says whether an event may change the result of a comparison.
func affectsVerdicts(ev fsm.Event) bool {
	switch e := ev.(type) {
	case fsm.Sealed, fsm.HeadsMoved, fsm.RolledBack, fsm.Halted, fsm.Restored:
		return true
	case fsm.Recorded:
		switch e.Fact.(type) {
		case cursor.Executed, cursor.Published, cursor.Included, cursor.Failed, cursor.AtDepth, cursor.L1Observed, cursor.L1Reorg,
			cursor.ReplicaRoot, cursor.Attested, cursor.AttestedBy, cursor.Configured:
			return true
		}
	}
	return false
}

func notify(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// roots returns the roots that replicas reported for a batch (consistency.Replicas).
func (c *Checker) roots(n uint64, sealed cursor.Hash) map[string][32]byte {
	out := map[string][32]byte{}
	stated, hash := c.reportedRoots(n)
	if hash != sealed {
		return out // a rollback removed it during the check
	}
	for node, root := range stated {
		out[node] = root.Root
	}
	return out
}

// Interval returns the time between two checks.
func (c *Checker) Interval() time.Duration { return c.config.Interval }
