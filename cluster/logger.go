package cluster

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"time"
	"unicode"

	"github.com/hashicorp/go-hclog"

	"github.com/holdfast-rollup/holdfast/cluster/internal/transport"
)

// Raft's log lines go to slog with their own message as an attribute, so that messages stay constant and searchable.
// While a replica is away, Raft repeats a warning with each attempt, several times a second. Such a warning is
// logged once a minute, with the number of repetitions since.

// raftLogger adapts slog to what hashicorp/raft and its stores expect. Methods
// that they do not use fall through to the embedded null logger.
type raftLogger struct {
	hclog.Logger
	to      *slog.Logger
	repeats *repeats
}

func newRaftLogger(to *slog.Logger) *raftLogger {
	return &raftLogger{Logger: hclog.NewNullLogger(), to: to, repeats: &repeats{seen: map[string]*repeated{}}}
}

const (
	repeatInterval = time.Minute // between two lines of one kind
	keptRepeats    = 256         // kinds that are remembered
)

// repeats counts the lines that came lately, by their kind.
type repeats struct {
	mu   sync.Mutex // guards seen
	seen map[string]*repeated
}

type repeated struct {
	logged time.Time
	since  int // lines of this kind that were left out since then
}

// take counts a line. The line is due if none of its kind was logged lately; since is then the number of lines that
// were left out before it.
func (r *repeats) take(kind string, now time.Time) (due bool, since int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	line := r.seen[kind]
	if line != nil && now.Sub(line.logged) < repeatInterval {
		line.since++
		return false, 0
	}
	if line != nil {
		since = line.since
	} else if len(r.seen) >= keptRepeats {
		clear(r.seen)
	}
	r.seen[kind] = &repeated{logged: now}
	return true, since
}

// kindOf returns a line without its digits, which differ from one attempt to the next. It keeps those in the peer's
// name.
func kindOf(attrs []slog.Attr) string {
	var b strings.Builder
	for _, a := range attrs {
		text := a.String()
		if a.Key != "peer" {
			text = strings.Map(func(r rune) rune {
				if unicode.IsDigit(r) {
					return -1
				}
				return r
			}, text)
		}
		b.WriteString(text + " ")
	}
	return b.String()
}

// routine reports whether a line is a step of a snapshot that goes well. A busy replica takes one every minute.
func routine(msg string) bool {
	switch msg {
	case "starting snapshot up to", "creating new snapshot", "reaping snapshot", "compacting logs", "no logs to truncate", "snapshot complete up to":
		return true
	}
	return false
}

func (l *raftLogger) emit(level slog.Level, msg string, args []any) {
	if routine(msg) {
		level = slog.LevelDebug
	}
	ctx := context.Background()
	if !l.to.Enabled(ctx, level) {
		return
	}
	attrs := []slog.Attr{slog.String("source", "raft"), slog.String("event", msg)}
	for i := 0; i+1 < len(args); i += 2 {
		value := args[i+1]
		if f, ok := value.(hclog.Format); ok && len(f) > 0 {
			value = fmt.Sprintf(fmt.Sprint(f[0]), f[1:]...)
		}
		// A replica refuses Raft's messages until it is admitted, as at every first start. If that is a fault, it logs an
		// error itself. A peer's refusal arrives as text.
		if err, ok := value.(error); ok && strings.Contains(err.Error(), transport.ErrExcluded.Error()) {
			level = min(level, slog.LevelWarn)
		}
		attrs = append(attrs, slog.Any(fmt.Sprint(args[i]), value))
	}
	if level >= slog.LevelWarn {
		due, since := l.repeats.take(kindOf(attrs), time.Now())
		if !due {
			return
		}
		if since > 0 {
			attrs = append(attrs, slog.Int("repeated", since))
		}
	}
	l.to.LogAttrs(ctx, level, "raft log", attrs...)
}

func (l *raftLogger) Debug(msg string, args ...any) { l.emit(slog.LevelDebug, msg, args) }
func (l *raftLogger) Info(msg string, args ...any)  { l.emit(slog.LevelInfo, msg, args) }
func (l *raftLogger) Warn(msg string, args ...any)  { l.emit(slog.LevelWarn, msg, args) }
func (l *raftLogger) Error(msg string, args ...any) { l.emit(slog.LevelError, msg, args) }

func (l *raftLogger) With(args ...any) hclog.Logger {
	return &raftLogger{l.Logger, l.to.With(args...), l.repeats}
}
