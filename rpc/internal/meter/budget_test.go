package meter

import (
	"log/slog"
	"slices"
	"testing"
)

// The budget evicts the holder with the most bytes for the longest time, not the one that brings the last byte.
func TestWhichHolderIsClosed(t *testing.T) {
	type holds struct {
		who, name     string
		mb, thenWaits int
	}
	for name, c := range map[string]struct {
		steps  []holds
		closed []string
	}{
		"within the limits":    {[]holds{{"a", "one", 128, 0}, {"b", "two", 128, 0}}, nil},
		"the largest":          {[]holds{{"a", "hog", 127, 0}, {"a", "writer", 2, 0}}, []string{"hog"}},
		"the one that stalled": {[]holds{{"a", "stalled", 30, 10}, {"a", "writer", 100, 0}}, []string{"stalled"}},
		"as many as needed":    {[]holds{{"a", "one", 41, 0}, {"a", "two", 40, 10}, {"a", "writer", 100, 0}}, []string{"one", "two"}},
		"the largest caller":   {[]holds{{"a", "one", 63, 0}, {"a", "two", 64, 0}, {"b", "other", 100, 0}, {"c", "writer", 30, 0}}, []string{"two"}},
	} {
		b := New(slog.New(slog.DiscardHandler))
		var closed []string
		var holders []*Holder
		for _, step := range c.steps {
			h := b.Join(step.who, "", func() { closed = append(closed, step.name) })
			holders = append(holders, h)
			h.Count(1, int64(step.mb)<<20)
			for range step.thenWaits {
				b.budget.tick()
			}
		}
		if !slices.Equal(closed, c.closed) {
			t.Errorf("%s: %v closed, want %v", name, closed, c.closed)
		}
		for _, h := range holders {
			h.Leave()
			h.Count(-1, 100) // frames that were in flight
		}
		if calls, bytes := b.Usage(); calls != 0 || bytes != 0 || len(b.budget.callers) != 0 {
			t.Errorf("%s: %d bytes, %d calls and %d callers are left", name, bytes, calls, len(b.budget.callers))
		}
	}
}
