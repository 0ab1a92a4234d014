package decide

import (
	"reflect"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

func TestShared(t *testing.T) {
	of := func(first, last uint64, ms int64, root byte) batch.Header {
		return batch.Header{FirstSequence: first, LastSequence: last, FirstTimeMs: ms, PostRoot: [32]byte{root}}
	}
	for source, want := range map[batch.Header]uint64{
		of(5, 9, 1, 1): 9, of(5, 9, 1, 2): 0, of(5, 7, 1, 0): 7, of(5, 12, 1, 0): 9,
		of(5, 7, 2, 0): 0, of(4, 7, 1, 0): 0,
	} {
		if got := Shared(source, of(5, 9, 1, 1)); got != want {
			t.Errorf("%+v: %d, want %d", source, got, want)
		}
	}
}

// L1 has batch 1. The state has batch 2 too, and batch 3 is open.
func TestBegin(t *testing.T) {
	type edit = func(*Recovered)
	type edits = []edit
	named := func(n uint64, hash, root byte) Batch { return Batch{n, [32]byte{hash}, [32]byte{root}} }
	halt := func(kind cursor.HaltKind, n uint64) edit {
		h := cursor.HaltRecord{Scope: cursor.ScopeAnchoring, Kind: kind, Batch: n}
		return func(r *Recovered) { r.Halts = append(r.Halts, h) }
	}
	foreign := func(n uint64, why cursor.Obstacle) edit { // L1 has all batches
		h := cursor.HaltRecord{Scope: cursor.ScopeIntake, Kind: cursor.HaltL1Differs}
		h.Batch, h.Obstacle = n, why
		return func(r *Recovered) { r.Committed, r.Halts = 3, append(r.Halts, h) }
	}
	revert := func(b Batch) edit { return func(r *Recovered) { r.Reverted = []Batch{b} } }
	remove := func(hash byte) edit {
		return func(r *Recovered) { r.Rollbacks = []cursor.RollbackRecord{{RemovedHashes: []cursor.Hash{{hash}}}} }
	}
	anchored := func(r *Recovered) { r.Newest, r.Unverified = 1, r.Unverified[:1] }
	missed := func(r *Recovered) { r.Missed = []cursor.RollbackRecord{{To: 2}} }
	intake := func(r *Recovered) { r.Halts[0].Scope = cursor.ScopeIntake }
	merged := func(r *Recovered) { r.Halts[0].Reason = "one; also another" }
	own := func(r *Recovered) { r.Own = true }
	undone := func(r *Recovered) { r.Committed, r.Revert = 3, 2 }
	alleged := func(r *Recovered) { r.Alleged, r.Decided = new(r.Decided), Decided{} }
	held := func(n uint64, why Hold, ended ...cursor.HaltKind) Beginning {
		return Beginning{HeldBack: n, Hold: why, Ended: ended}
	}
	ends := func(kind cursor.HaltKind) Beginning { return Beginning{Ended: []cursor.HaltKind{kind}} }
	suspect := held(2, HoldForeign, cursor.HaltL1Differs)
	for name, c := range map[string]struct {
		edits edits
		want  Beginning
	}{
		"plain":                 {nil, Beginning{}},
		"reverted":              {edits{revert(named(2, 9, 2))}, held(2, HoldReverted)},
		"another one reverted":  {edits{revert(named(2, 9, 9))}, Beginning{}},
		"the open one reverted": {edits{revert(named(3, 9, 9))}, held(3, HoldReverted)},
		"reverted and replaced": {edits{revert(named(3, 9, 9)), remove(9)}, Beginning{}},
		"removed, but on L1":    {edits{remove(1)}, held(1, HoldRolledBack)},
		"removed and adopted":   {edits{remove(0)}, Beginning{}},
		"a missed rollback":     {edits{missed}, held(3, HoldRolledBack)},
		"behind a halt":         {edits{halt(cursor.HaltOperator, 0)}, held(2, HoldHalted)},
		"nothing behind it":     {edits{halt(cursor.HaltOperator, 9), anchored}, Beginning{}},
		"only intake halted":    {edits{halt(cursor.HaltOperator, 0), intake}, Beginning{}},
		"disputed":              {edits{halt(cursor.HaltExecution, 3)}, held(2, HoldHalted)},
		"disputed and lost":     {edits{halt(cursor.HaltExecution, 2), anchored}, ends(cursor.HaltExecution)},
		"a shared record":       {edits{halt(cursor.HaltHeldBack, 2), merged, anchored}, Beginning{}},
		"L1 differed":           {edits{halt(cursor.HaltL1Differs, 2)}, held(2, HoldHalted, cursor.HaltL1Differs)},
		"unvouched":             {edits{foreign(2, cursor.ObstacleUnvouched)}, suspect},
		"unreadable":            {edits{foreign(2, cursor.ObstacleUnreadable)}, suspect},
		"not surveyed":          {edits{foreign(2, 0)}, suspect},
		"no batch named":        {edits{foreign(0, 0)}, ends(cursor.HaltL1Differs)},
		"vouched":               {edits{foreign(2, cursor.ObstacleConsent)}, ends(cursor.HaltL1Differs)},
		"unvouched, own halt":   {edits{foreign(2, cursor.ObstacleUnvouched), own}, Beginning{}},
		"superseded":            {edits{halt(cursor.HaltSuperseded, 0)}, ends(cursor.HaltSuperseded)},
		"a survivor's own halt": {edits{halt(cursor.HaltOlderCopy, 0), own}, Beginning{}},
		"a revert was undone":   {edits{undone, own}, held(2, HoldReverted)},
		"an alleged rollback":   {edits{remove(2), alleged}, held(2, HoldRolledBack)},
		"an alleged halt":       {edits{halt(cursor.HaltOperator, 0), alleged}, held(2, HoldHalted)},
		"alleged replacement":   {edits{revert(named(3, 9, 9)), remove(9), alleged}, held(3, HoldReverted)},
		"still closed":          {edits{halt(cursor.HaltRecovered, 0)}, ends(cursor.HaltRecovered)},
	} {
		r := Recovered{Newest: 3, Committed: 1}
		r.Unverified = []Batch{named(1, 1, 1), named(2, 2, 2), {Number: 3}}
		for _, e := range c.edits {
			e(&r)
		}
		if got := Begin(r); !reflect.DeepEqual(got, c.want) {
			t.Errorf("%s: %+v, want %+v", name, got, c.want)
		}
	}
}
