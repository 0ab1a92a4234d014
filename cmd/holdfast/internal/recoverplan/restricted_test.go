package recoverplan

import (
	"errors"
	"strings"
	"testing"

	"github.com/holdfast-rollup/holdfast/sync/recovery"
)

func TestAvoidableLoss(t *testing.T) {
	type report = recovery.Report
	survivor := report{Way: "quorum", Batch: 3, Sequence: 30, OldLineage: "aa"}
	for name, c := range map[string]struct {
		own     report
		newest  *report
		unknown error
		want    string
	}{
		"no other source":      {own: survivor},
		"an unreadable source": {own: survivor, unknown: errors.New("down"), want: "could not be read"},
		"L1 has everything":    {own: report{Batch: 3}, newest: &report{Batch: 3, Sequence: 30}},
		"a batch beyond L1":    {own: report{Batch: 3}, newest: &report{Batch: 4}, want: "more can be"},
		"unsealed transitions": {own: report{Batch: 3}, newest: &report{Batch: 3, Unsealed: 1}, want: "more can be"},
		"the newest survivor":  {own: survivor, newest: &report{Sequence: 30, OldLineage: "aa"}},
		"a survivor behind":    {own: survivor, newest: &report{Sequence: 31, OldLineage: "aa"}, want: "more can be"},
		"a replaced, long log": {own: survivor, newest: &report{Sequence: 20, OldLineage: "bb"}, want: "lineage bb"},
		"a cluster without L1": {own: survivor, newest: &report{Sequence: 30}},
	} {
		got := avoidableLoss(&c.own, c.newest, c.unknown, "`recover`")
		if (got == "") != (c.want == "") || !strings.Contains(got, c.want) {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}

func TestNewestCommandQuotesItsPaths(t *testing.T) {
	f := Flags{File: "my cluster;x/holdfast.yaml"}
	const want = "`holdfast recover --config 'my cluster;x/holdfast.yaml' --survivor 'old disk'`"
	if got := f.newestCommand(recovery.Sources{Directories: []string{"old disk"}}); got != want {
		t.Errorf("%s, want %s", got, want)
	}
}
