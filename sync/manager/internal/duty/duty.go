package duty

import (
	"cmp"
	"context"
	"log/slog"
	"maps"
	"regexp"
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

// ProfileLabel is the pprof label that names the loop in which a sample was taken.
const ProfileLabel = "duty"

// Status is the state of one loop.
type Status struct {
	Name     string
	Steps    uint64    // that made progress
	Failures uint64    // in a row
	Err      error     // of the last step; nil if it succeeded
	Step     time.Time // when the step in flight began; zero if there is none
	Failed   time.Time // when a step last failed; zero if none has
}

// Loop is one duty.
type Loop struct {
	Name string
	// Step does one piece of work. If it reports progress, it runs again at once. Work that it leaves running must end
	// with its context.
	Step func(ctx context.Context) (progress bool, err error)
	// Idle is the wait after a step without progress.
	Idle time.Duration
	// MaxBackoff bounds the wait after an error, which doubles with each error in a row; 0 for five seconds.
	MaxBackoff time.Duration
	// Wake, if set, ends either wait with each value.
	Wake <-chan struct{}
	// End, if set, waits for the work that steps left running.
	End func()
	// Long says that a healthy step may take hours, so that [Runner.Watch] leaves it alone.
	Long bool
}

// Runner runs loops, and keeps the last status of each, also after leadership has ended.
type Runner struct {
	log     *slog.Logger
	cancels sync.Map // by loop, unless it is Long: the context.CancelCauseFunc of its steps

	mu       sync.Mutex // guards statuses; nothing is called while it is held
	statuses map[string]Status
}

// NewRunner returns a runner that logs each new error of a step.
func NewRunner(log *slog.Logger) *Runner {
	return &Runner{log: log, statuses: map[string]Status{}}
}

func (r *Runner) update(name string, edit func(*Status)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	s := r.statuses[name]
	s.Name = name
	edit(&s)
	r.statuses[name] = s
}

// Statuses returns the status of each loop that has run, sorted by name.
func (r *Runner) Statuses() []Status {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.SortedFunc(maps.Values(r.statuses), func(x, y Status) int { return strings.Compare(x.Name, y.Name) })
}

// Run runs the steps of d until ctx ends.
func (r *Runner) Run(ctx context.Context, d Loop) {
	pprof.Do(ctx, pprof.Labels(ProfileLabel, d.Name), func(ctx context.Context) {
		for ctx.Err() == nil {
			steps, cancel := context.WithCancelCause(ctx)
			if !d.Long {
				r.cancels.Store(d.Name, cancel)
			}
			r.loop(steps, d)
			cancel(nil)
			if ctx.Err() == nil {
				r.failed(ctx, d.Name, context.Cause(steps))
			}
		}
	})
}

func (r *Runner) loop(ctx context.Context, d Loop) {
	if d.End != nil {
		defer d.End()
	}
	limit := cmp.Or(d.MaxBackoff, maxDelay)
	first := min(firstDelay, limit)
	delay := first
	for ctx.Err() == nil {
		r.update(d.Name, func(s *Status) { s.Step = time.Now() })
		progress, err := d.Step(ctx)
		r.update(d.Name, func(s *Status) { s.Step = time.Time{} })
		if ctx.Err() != nil {
			return
		}
		wait := d.Idle
		if err != nil {
			r.failed(ctx, d.Name, err)
			wait, delay = delay, min(2*delay, limit)
		} else {
			r.succeeded(ctx, d.Name, progress)
			delay = first
			if progress {
				continue
			}
		}
		Pause(ctx, wait, d.Wake)
	}
}

func (r *Runner) failed(ctx context.Context, name string, err error) {
	var before error
	r.update(name, func(s *Status) {
		before = s.Err
		s.Failures++
		s.Err, s.Failed = err, time.Now()
	})
	if before == nil || withoutIDs(before) != withoutIDs(err) {
		r.log.WarnContext(ctx, "duty step failed, will be retried", slog.String("duty", name), slog.Any("error", err))
	}
}

var longWord = regexp.MustCompile(`[\w+/=.:-]{8,}`)

// withoutIDs returns an error's text without the long words that have digits: request ids, times and ports differ
// between two failures of one cause.
func withoutIDs(err error) string {
	return longWord.ReplaceAllStringFunc(err.Error(), func(word string) string {
		if strings.ContainsAny(word, "0123456789") {
			return ""
		}
		return word
	})
}

func (r *Runner) succeeded(ctx context.Context, name string, progress bool) {
	var before error
	r.update(name, func(s *Status) {
		before = s.Err
		s.Failures, s.Err = 0, nil
		if progress {
			s.Steps++
		}
	})
	if before != nil {
		r.log.InfoContext(ctx, "duty continues", slog.String("duty", name))
	}
}

// Pause waits for d, for a value on wake, or for the end of ctx.
func Pause(ctx context.Context, d time.Duration, wake <-chan struct{}) {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-wake:
	case <-ctx.Done():
	}
}
