package decide

import (
	"reflect"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

var ours, theirs = [16]byte{1}, [16]byte{2}

func child(parent batch.Header, sequence uint64, sealMs int64) batch.Header {
	return batch.Header{
		Lineage: ours, Number: parent.Number + 1, ParentHash: parent.Hash(), LastSequence: sequence, SealTimeMs: sealMs,
	}
}

func TestForeign(t *testing.T) {
	on := func(chain uint64, contract byte) command.Genesis {
		return command.Genesis{ChainID: chain, Contract: command.Address{contract}}
	}
	for _, c := range []struct {
		backup, configured command.Genesis
		want               Refusal
	}{
		{on(1, 1), on(1, 1), ""},
		{on(1, 1), on(1, 2), OtherContract},
		{on(1, 1), on(1, 0), OtherContract},
		{on(1, 1), on(2, 1), OtherChain},
		{on(1, 0), on(2, 0), ""},
	} {
		if got := Foreign(c.backup, c.configured); got != c.want {
			t.Errorf("%+v: %q", c, got)
		}
	}
}

// L1 has batch 1. The backup has batch 2 too, and an open batch up to sequence 25.
func TestRestore(t *testing.T) {
	type headers = []batch.Header
	type facts = RestoreFacts
	const backupMs = 300
	one := child(batch.Header{}, 10, 100)
	two := child(one, 20, 200)
	three, again, earlier := child(two, 30, 400), child(two, 28, 500), child(two, 30, backupMs-1)
	four := child(three, 40, 400)
	onlyOpen, cutBefore, atOnce := child(two, 25, 400), child(two, 25, 250), child(two, 30, backupMs)
	trial, otherTwo := three, child(one, 15, 400)
	foreign := child(one, 30, backupMs-1)
	trial.Lineage, foreign.Lineage = theirs, theirs
	mark := func(sequence, number uint64, ms int64) func(*facts) {
		return func(f *facts) { f.Mark = Point{Sequence: sequence, Batch: number, TimeMs: ms} }
	}
	rollBack := func(to uint64, hashes ...cursor.Hash) func(*facts) {
		return func(f *facts) { f.Rollbacks = []cursor.RollbackRecord{{AppliedTo: to, RemovedHashes: hashes}} }
	}
	replay := func(why Refusal, after ...batch.Header) Restored {
		return Restored{Path: append(headers{two}, after...), Replay: why}
	}
	whole, forked := replay(""), replay(OtherHistory, again)
	forked.Forks = []Fork{{Chosen: again, Other: three}}
	for name, c := range map[string]struct {
		later headers
		edit  func(*facts)
		want  Restored
	}{
		"nothing is newer": {nil, nil, whole},
		"all is on L1":     {nil, func(f *facts) { f.Later, f.EndHash = nil, two.Hash() }, Restored{}},
		"L1 is ahead": {
			nil, func(f *facts) { f.Later, f.EndHash = nil, three.Hash() }, Restored{Replay: OtherHistory},
		},
		"another book":              {nil, func(f *facts) { f.OtherBook = true }, replay(OtherHistory)},
		"later batches":             {headers{three, four}, nil, replay(OtherHistory, three, four)},
		"only the open batch":       {headers{onlyOpen}, nil, replay("", onlyOpen)},
		"cut before the backup":     {headers{cutBefore}, nil, replay("", cutBefore)},
		"sealed with the backup":    {headers{atOnce}, nil, replay(OtherHistory, atOnce)},
		"removed before the backup": {headers{earlier}, nil, whole},
		"a trial's batch":           {headers{trial}, nil, whole},
		"recovered since": {
			nil, func(f *facts) { f.Lineage = theirs }, Restored{Replay: OtherLineage},
		},
		"a successor's batch before the backup": {
			headers{foreign},
			func(f *facts) { f.Lineage = theirs },
			Restored{Path: headers{foreign}, Replay: OtherLineage},
		},
		"a predecessor's batch that the backup lacks": {
			headers{foreign},
			func(f *facts) { f.Lineage, f.HadContract = theirs, false },
			Restored{Replay: OtherLineage},
		},
		"a missing batch":             {headers{four}, nil, Restored{Path: headers{two}, Stranded: &four}},
		"a recorded rollback":         {headers{three}, rollBack(20, three.Hash()), replay(RolledBack)},
		"a rollback to the backup":    {nil, rollBack(25), whole},
		"a mark at the backup":        {nil, mark(25, 2, 9000), whole},
		"a mark below the open batch": {nil, mark(24, 2, backupMs+markLagMs+1), replay(BehindMark)},
		"a mark that may lag":         {nil, mark(24, 2, backupMs+markLagMs), whole},
		"a mark below a batch":        {headers{three}, mark(35, 2, 9000), whole},
		"a fork":                      {headers{three, again}, nil, forked},
		"a fork after the mark":       {headers{three, again}, mark(30, 3, 500), forked},
		"a fork above the mark":       {headers{three, again}, mark(30, 2, 501), forked},
		"a confirmed fork":            {headers{three, again}, mark(30, 3, 501), replay(OtherHistory, again)},
		"the backup's batch replaced": {
			headers{otherTwo}, mark(15, 2, 401), Restored{Path: headers{otherTwo}, Replay: OtherHistory},
		},
	} {
		f := facts{
			Backup: Point{Sequence: 25, Batch: 2, TimeMs: backupMs}, BackupLineage: ours, BackupHash: two.Hash(),
			Lineage: ours, EndHash: one.Hash(), Later: append(c.later, two), HadContract: true,
		}
		if c.edit != nil {
			c.edit(&f)
		}
		if got := Restore(f); !reflect.DeepEqual(got, c.want) {
			t.Errorf("%s: %d batches, replay %q, %d forks, stranded: %t",
				name, len(got.Path), got.Replay, len(got.Forks), got.Stranded != nil)
		}
	}
}
