package consistency_test

import (
	"slices"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

func TestCore(t *testing.T) {
	required := cursor.Configured{Setting: cursor.SettingCoreRequired, Value: 1}
	named := cursor.Configured{Setting: cursor.SettingCoreName, Text: "a"}
	attest := func(core string, n, drift uint64) cursor.Event {
		sums := state.Checksums{Orders: drift}
		return cursor.Attested{Core: core, Batch: n, Sealed: digest("header", n), Stated: sums}
	}
	const absent = cursor.Finding(0)
	for name, c := range map[string]struct {
		events []cursor.Event
		want   cursor.Finding
	}{
		"no core":                   {nil, absent},
		"named, and silent":         {[]cursor.Event{named}, absent},
		"only a standby":            {[]cursor.Event{named, attest("b", 6, 1)}, absent},
		"required, and none counts": {[]cursor.Event{required, attest("a", 6, 0)}, cursor.Unknown},
		"required, and silent":      {[]cursor.Event{required, named}, cursor.Unknown},
		"lag within tolerance":      {[]cursor.Event{named, attest("a", 2, 0)}, cursor.Consistent},
		"lag beyond tolerance":      {[]cursor.Event{named, attest("a", 1, 0)}, cursor.Lagging},
		"the smallest difference":   {[]cursor.Event{named, attest("a", 5, 0), attest("a", 6, 1)}, cursor.Divergent},
	} {
		w := newWorld(6)
		w.apply(t, c.events...)
		verdicts, got := w.checker().Check(t.Context()).Verdicts, absent
		if i := slices.IndexFunc(verdicts, func(v cursor.Verdict) bool { return v.Pair == cursor.LocalCore }); i >= 0 {
			got = verdicts[i].Finding
		}
		if got != c.want {
			t.Errorf("%s: %s, want %s", name, got, c.want)
		}
	}
}
