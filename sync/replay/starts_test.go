package replay

import (
	"fmt"
	"strings"
	"testing"
)

func TestStarts(t *testing.T) {
	all := StartFacts{Stored: []uint64{0, 1, 7, 7}, Empty: true, Published: true, Borrowed: true, Finalized: 5}
	watcher := StartFacts{Stored: []uint64{0, 3}, Published: true, Finalized: 5, Audits: true}
	for name, c := range map[string]struct {
		got  []Start
		want string
	}{
		"no source": {Order(StartFacts{Finalized: 5}), ""},
		"every source": {Order(all), "stored2:7-7 stored3:7-7 stored1:1-1 published:1-5 stored0:0-0 empty:0-0 " +
			"published:0-0 borrowed:0-5 any:0-5"},
		"a watcher's book":       {Order(watcher), "stored1:3-3 stored0:0-0 published:1-5 published:0-0 any:0-5"},
		"nothing is finalized":   {Order(StartFacts{Published: true}), "published:0-0 any:0-0"},
		"a lost payload":         {OrderFrom(all, 5, true), "borrowed:5-5 any:5-5"},
		"a source that is down":  {OrderFrom(watcher, 2, false), "published:2-5"},
		"an unfinalized payload": {OrderFrom(all, 6, true), ""},
	} {
		var words []string
		for _, s := range c.got {
			kind := []string{fmt.Sprint("stored", s.Index), "empty", "published", "borrowed", "any"}[s.Kind]
			words = append(words, fmt.Sprintf("%s:%d-%d", kind, s.First, s.Last))
		}
		if got := strings.Join(words, " "); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
