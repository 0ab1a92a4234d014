package decide

import (
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
)

func TestContinued(t *testing.T) {
	trace := func(name byte, ms int64) Trace { return Trace{Lineage: [16]byte{name}, LastMs: ms, Marked: ms > 0} }
	backup, idle, rekeyed := trace('b', 50), trace('i', 0), Trace{Lineage: [16]byte{'r'}, InvalidMarks: true}
	for name, c := range map[string]struct {
		holders []Trace
		want    byte
	}{
		"no recovery":                             {[]Trace{backup}, 'b'},
		"a recovery that never ran":               {[]Trace{idle, backup}, 'b'},
		"a successor":                             {[]Trace{trace('s', 60)}, 's'},
		"a successor, then a failed recovery":     {[]Trace{idle, trace('s', 60)}, 's'},
		"a backup of the replaced cluster":        {[]Trace{trace('s', 40)}, 's'},
		"the same, then a failed recovery":        {[]Trace{idle, trace('s', 40), backup}, 's'},
		"the backup's cluster left no trace":      {[]Trace{trace('b', 0), trace('p', 60)}, 'b'},
		"it never got its predecessor's contract": {[]Trace{idle, trace('p', 50)}, 'b'},
		"the same, and the marks are lost":        {[]Trace{{Lineage: [16]byte{'p'}, LastMs: 40}}, 'b'},
		"a successor that was replaced itself":    {[]Trace{rekeyed, trace('s', 60), backup}, 'b'},
	} {
		if got := Continued(RestoreFacts{}, c.holders, backup); got[0] != c.want {
			t.Errorf("%s: lineage %c, want %c", name, got[0], c.want)
		}
	}
}

// L1's last batch is not the backup's newest, and the backup is newer than every trace of the holders.
func TestContinuedFromAnotherBatch(t *testing.T) {
	backup, end := Trace{Lineage: [16]byte{'b'}, LastMs: 50}, [32]byte{'e'}
	idle, silent := Trace{Lineage: [16]byte{'i'}}, Trace{Lineage: [16]byte{'s'}}
	ran, rekeyed := Trace{Lineage: [16]byte{'r'}, LastMs: 40}, Trace{Lineage: [16]byte{'k'}, InvalidMarks: true}
	own, other := batch.Header{Lineage: backup.Lineage}, batch.Header{Lineage: ran.Lineage, ParentHash: end}
	next := batch.Header{Lineage: backup.Lineage, ParentHash: end}
	for name, c := range map[string]struct {
		holders []Trace
		later   batch.Header
		want    byte
	}{
		"the backup's cluster continues it":   {[]Trace{idle, ran}, next, 'b'},
		"the backup's cluster committed it":   {[]Trace{idle, backup}, own, 'b'},
		"a holder continues it":               {[]Trace{idle, ran, silent}, other, 'r'},
		"its committer left no trace":         {[]Trace{idle, silent}, own, 's'},
		"a later holder has only stale marks": {[]Trace{rekeyed, ran}, own, 'k'},
	} {
		f := RestoreFacts{BackupLineage: backup.Lineage, EndHash: end, HadContract: true, Later: []batch.Header{c.later}}
		if got := Continued(f, c.holders, backup); got[0] != c.want {
			t.Errorf("%s: lineage %c, want %c", name, got[0], c.want)
		}
		if f.HadContract = false; Continued(f, c.holders, backup) != backup.Lineage {
			t.Errorf("%s: the backup's cluster never got the contract, and yields to its predecessor", name)
		}
	}
}
