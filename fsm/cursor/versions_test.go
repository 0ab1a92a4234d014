package cursor_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// A row's minimum version decides what an older replica finds in its log. A new row adds a line, and no line ever
// changes.
func TestPinnedMinimumVersions(t *testing.T) {
	var b strings.Builder
	seen := map[string]bool{}
	for _, ev := range events() {
		if name := cursor.Name(ev); !seen[name] {
			seen[name] = true
			fmt.Fprintf(&b, "event %s: %d\n", name, cursor.Since(ev))
		}
	}
	for _, p := range cursor.Pairs() {
		v := verdict(p, 1, cursor.Divergent, "")
		fmt.Fprintf(&b, "pair %s: %d, halts %t, advisory %t\n",
			p, cursor.Since(v), cursor.New().HaltsOn(v), p.Advisory())
	}
	for _, s := range cursor.Settings() {
		fmt.Fprintf(&b, "setting %s: %d\n", s.Key(), cursor.Since(cursor.Configured{Setting: s}))
	}
	datadriven.RunTest(t, "testdata/versions", func(*testing.T, *datadriven.TestData) string { return b.String() })
}
