package manager

// What must hold here: a duty returns soon after its context ends, and never for another reason.

import (
	"cmp"
	"context"
	"log/slog"
	"maps"
	"runtime/pprof"
	"slices"
	"strings"
	"sync"
	"time"
)

const (
	firstDelay = 50 * time.Millisecond
	maxDelay   = 5 * time.Second
)

// maxExecuteDelay is longer: an execution that lacks memory fails again, and costs a core meanwhile.
const maxExecuteDelay = 30 * time.Second

// profileLabel is the label of a profile's samples that says for which duty the time was spent; the checker's is "verify".
const profileLabel = "duty"

// DutyStatus says how a duty fares.
type DutyStatus struct {
	Name     string
	Steps    uint64    // that made progress
	Failures uint64    // in a row
	Err      error     // of the last step; nil when it went well
	Step     time.Time // when the step began that runs now; zero if none does
}

// duty is one loop. A step reports whether it made progress. If it did, it runs again at once, otherwise after idle.
// After an error it runs again after a delay that doubles up to limit (0: maxDelay). A value on wake ends either wait.
// Work that a step starts and leaves running ends with the step's context.
type duty struct {
	name  string
	idle  time.Duration
	limit time.Duration
	wake  <-chan struct{} // nil: nothing does
	step  func(ctx context.Context) (progress bool, err error)
	end   func() // if set, waits for the work that steps left running
}

// dutyRunner runs duties, and keeps the last status of each, also after leadership has ended.
type dutyRunner struct {
	log *slog.Logger

	mu       sync.Mutex // guards statuses; nothing is called while it is held
	statuses map[string]DutyStatus
}

func newDutyRunner(log *slog.Logger) *dutyRunner {
	return &dutyRunner{log: log, statuses: map[string]DutyStatus{}}
}

func (r *dutyRunner) update(name string, edit func(*DutyStatus)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	s := r.statuses[name]
	s.Name = name
	edit(&s)
	r.statuses[name] = s
}

func (r *dutyRunner) all() []DutyStatus {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.SortedFunc(maps.Values(r.statuses), func(x, y DutyStatus) int { return strings.Compare(x.Name, y.Name) })
}

// run loops until the context ends.
func (r *dutyRunner) run(ctx context.Context, d duty) {
	pprof.Do(ctx, pprof.Labels(profileLabel, d.name), func(ctx context.Context) { r.loop(ctx, d) })
}

func (r *dutyRunner) loop(ctx context.Context, d duty) {
	if d.end != nil {
		defer d.end()
	}
	limit := cmp.Or(d.limit, maxDelay)
	first := min(firstDelay, limit)
	delay := first
	for ctx.Err() == nil {
		r.update(d.name, func(s *DutyStatus) { s.Step = time.Now() })
		progress, err := d.step(ctx)
		r.update(d.name, func(s *DutyStatus) { s.Step = time.Time{} })
		if ctx.Err() != nil {
			return
		}
		wait := d.idle
		if err != nil {
			r.failed(ctx, d.name, err)
			wait, delay = delay, min(2*delay, limit)
		} else {
			r.succeeded(ctx, d.name, progress)
			delay = first
			if progress {
				continue
			}
		}
		pause(ctx, wait, d.wake)
	}
}

func (r *dutyRunner) failed(ctx context.Context, name string, err error) {
	var before error
	r.update(name, func(s *DutyStatus) {
		before = s.Err
		s.Failures++
		s.Err = err
	})
	if before == nil || before.Error() != err.Error() {
		r.log.WarnContext(ctx, "duty step failed, will be retried", slog.String("duty", name), slog.Any("error", err))
	}
}

func (r *dutyRunner) succeeded(ctx context.Context, name string, progress bool) {
	var before error
	r.update(name, func(s *DutyStatus) {
		before = s.Err
		s.Failures, s.Err = 0, nil
		if progress {
			s.Steps++
		}
	})
	if before != nil {
		r.log.InfoContext(ctx, "duty goes on", slog.String("duty", name))
	}
}

// pause waits for d, for a value on wake, or for the end of ctx.
func pause(ctx context.Context, d time.Duration, wake <-chan struct{}) {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-wake:
	case <-ctx.Done():
	}
}
