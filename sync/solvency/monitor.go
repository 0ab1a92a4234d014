package solvency

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"slices"
	"sync/atomic"
	"time"

	"github.com/holdfast-rollup/holdfast/sync/internal/deadline"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

const (
	// grace is for how long a report stands while comparisons fail, as they do during a reorganization, or while the
	// state or an endpoint is a little behind.
	grace = 30 * time.Second
	// maxBehind is how many blocks an honest endpoint may be behind another one.
	maxBehind = 8
	// recountTries is how often Recount compares before it gives up, and retryPause the time between two tries.
	recountTries = 3
	retryPause   = 200 * time.Millisecond
)

var errNotYet = errors.New("the first comparison with L1 is not complete")

// Config of a Monitor.
type Config struct {
	Rollup   Rollup
	Client   *layer1.Client
	Contract [20]byte
	// At names the L1 block to compare at; nil for the newest. A rollup that follows L1 at a distance names its own.
	At func() layer1.Tag
	// Followed returns the newest L1 block that the rollup knows of by other ways; it may be nil. An endpoint that is
	// far behind that lacks the funds of recent imports, and hides recent losses.
	Followed func() uint64
	// Unregistered reports whether it is certain that the rollup has no such asset, not even in a batch that is still
	// open. Without it, a listing that the sealed state lacks is not reported.
	Unregistered func(ctx context.Context, asset uint32) bool
	// Symbol returns an asset's symbol, which may declare its unit (UnitDigits). It may be nil. With LacksSymbols, as
	// in a watcher, a unit that some symbol could declare is only remarked on.
	Symbol       func(asset uint32) string
	LacksSymbols bool
	Logger       *slog.Logger // nil discards
}

// Monitor compares continuously. Its methods may be called concurrently.
type Monitor struct {
	config   Config
	contract *layer1.Contract
	report   atomic.Pointer[Report]

	turn     chan struct{} // holds a value while a comparison runs, and guards the fields below
	l1       *reading      // nil unless the queue is at its block
	queue    queue
	reserves *layer1.ReserveWatch
	books    *books
	verified struct { // the newest verified state that was read
		books    *books
		imported sums
	}
}

// NewMonitor returns a monitor that has not compared anything yet.
func NewMonitor(config Config) *Monitor {
	config.Logger = cmp.Or(config.Logger, slog.New(slog.DiscardHandler))
	m := &Monitor{
		config: config, contract: layer1.NewContract(config.Client, config.Contract), turn: make(chan struct{}, 1),
	}
	m.reserves = layer1.NewReserveWatch(m.contract)
	m.report.Store(&Report{
		ChainID: config.Client.ChainID(), Contract: config.Contract, Time: time.Now(), Err: errNotYet,
	})
	return m
}

// Report returns the newest report.
func (m *Monitor) Report() *Report { return m.report.Load() }

// Run polls at an interval until ctx ends.
func (m *Monitor) Run(ctx context.Context, interval time.Duration) {
	for {
		if !m.pause(ctx, m.Poll(ctx), interval) {
			return
		}
	}
}

// pause waits for the next poll, and reports whether ctx has lasted. If the last one failed because the rollup was
// behind, the next is due once that has caught up. Otherwise a restarted replica would say "unknown" for an interval.
func (m *Monitor) pause(ctx context.Context, last *Report, interval time.Duration) bool {
	behind, lagged := errors.AsType[behindError](last.Err)
	if !lagged {
		return deadline.Sleep(ctx, interval) == nil
	}
	for due := time.Now().Add(interval); deadline.Sleep(ctx, min(retryPause, interval)) == nil; {
		if m.config.Rollup.Position().Batch >= behind.verified || !time.Now().Before(due) {
			return true
		}
	}
	return false
}

// Poll compares once, building on earlier comparisons.
func (m *Monitor) Poll(ctx context.Context) *Report {
	return m.update(ctx, grace, func() (*Report, error) {
		r, err := m.compare(ctx)
		if err == nil && hasNewShortfall(r, m.Report()) {
			return m.recount(ctx)
		}
		return r, err
	})
}

// Recount compares now, and counts all withdrawals and claims again.
func (m *Monitor) Recount(ctx context.Context) *Report {
	return m.update(ctx, 0, func() (r *Report, err error) {
		m.reserves.TryAll()
		for range recountTries {
			r, err = m.recount(ctx)
			if err == nil && hasNewShortfall(r, m.Report()) {
				r, err = m.recount(ctx)
			}
			if err == nil || deadline.Sleep(ctx, retryPause) != nil {
				break
			}
		}
		return r, err
	})
}

func (m *Monitor) recount(ctx context.Context) (*Report, error) {
	m.l1, m.queue.before, m.books = nil, nil, nil
	m.config.Client.Forget()
	m.reserves.TryBlocked()
	return m.compare(ctx)
}

// update publishes the result of a comparison. If that fails, the last report stands until it is older than tolerance.
func (m *Monitor) update(ctx context.Context, tolerance time.Duration, compare func() (*Report, error)) *Report {
	select {
	case m.turn <- struct{}{}:
		defer func() { <-m.turn }()
	case <-ctx.Done():
		return m.Report().failed(ctx.Err())
	}
	last := m.Report()
	r, err := compare()
	switch {
	case ctx.Err() != nil: // the caller gave up, which says nothing about L1
		return last.failed(ctx.Err())
	case err == nil:
		r.keepShortfalls(last)
	case last.Err == nil && time.Since(last.Time) < tolerance:
		return last
	default:
		r = last.failed(err)
	}
	m.report.Store(r)
	before, _ := last.Verdict()
	switch now, detail := r.Verdict(); {
	case now == before:
	case now.Inconsistent():
		m.config.Logger.ErrorContext(ctx, "the contract does not match what the rollup owes",
			slog.String("finding", now.String()), slog.String("detail", detail))
	case before.Inconsistent():
		m.config.Logger.InfoContext(ctx, "the finding about solvency has ended", slog.String("now", now.String()))
	}
	return r
}

// failed returns a copy of the report that says why there is no newer one.
func (r *Report) failed(err error) *Report {
	stale := *r
	stale.Err = err
	return &stale
}

// asset returns the figures of an asset, or nil.
func (r *Report) asset(id uint32) *Asset {
	i, ok := slices.BinarySearchFunc(r.Assets, id, func(a Asset, id uint32) int { return cmp.Compare(a.ID, id) })
	if ok {
		return &r.Assets[i]
	}
	return nil
}

// keepShortfalls keeps the last finding about each token that was short and cannot be read now.
func (r *Report) keepShortfalls(last *Report) {
	for i := range r.Assets {
		old := last.asset(r.Assets[i].ID)
		if r.Assets[i].Finding == Unknown && old != nil && old.Finding == Shortfall && old.Payable < old.Held {
			r.Assets[i] = *old
		}
	}
}

func hasNewShortfall(r, last *Report) bool {
	return slices.ContainsFunc(r.Assets, func(a Asset) bool {
		old := last.asset(a.ID)
		return a.Finding == Shortfall && (old == nil || old.Finding != Shortfall)
	})
}
