package manager

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/queue"
)

// sealedHeaders is a machine of which only the headers are read.
type sealedHeaders struct {
	Machine
	headers []batch.Header
}

func (m sealedHeaders) SealedHeader(n uint64) (*fsm.SealedBatch, error) {
	return &fsm.SealedBatch{Header: m.headers[n-1]}, nil
}

// logTime is a cluster of which only the time is read.
type logTime struct {
	Cluster
	now time.Duration
}

func (c logTime) TimeMs() int64 { return c.now.Milliseconds() }

func TestWhereTheOpenRangeEnds(t *testing.T) {
	long := make([]uint32, cursor.MaxRange+1)
	for i := range long {
		long[i] = 2
	}
	for name, c := range map[string]struct {
		programs    []uint32 // of each batch, which has 10 transitions and was sealed at time 0
		proved      uint64   // a batch with its own proof
		transitions uint64
		now         time.Duration
		want        uint64 // 0 if the range stays open
	}{
		"young":                {programs: []uint32{2, 2, 2}, now: time.Minute - time.Millisecond},
		"empty":                {now: time.Hour},
		"by age":               {programs: []uint32{2, 2, 2}, now: time.Minute, want: 3},
		"by cost":              {programs: []uint32{2, 2, 2}, transitions: 11, want: 2},
		"by length":            {programs: long, want: cursor.MaxRange},
		"at another program":   {programs: []uint32{2, 2, 3}, want: 2},
		"under program 1":      {programs: []uint32{1, 1, 2}, want: 1},
		"before a proof":       {programs: []uint32{2, 2, 2}, proved: 3, want: 2},
		"at a first one alone": {programs: []uint32{2, 2, 2}, proved: 1, want: 1},
	} {
		cur, machine := cursor.New(), sealedHeaders{}
		for i, program := range c.programs {
			machine.headers = append(machine.headers, batch.Header{ProgramVersion: program, Transitions: 10})
			cur.Seal(cursor.Batch{Number: uint64(i + 1)})
		}
		for _, e := range []cursor.Event{
			cursor.Executed{Batch: c.proved}, cursor.Proved{Batch: c.proved, System: cursor.ProofSP1, Proof: []byte{1}},
		} {
			if err := cur.Apply(e, cursor.Context{}); (err != nil) != (c.proved == 0) {
				t.Fatalf("%s: %v", name, err)
			}
		}
		p := newProver(&replica{parts: Parts{Machine: machine, Cluster: logTime{now: c.now}}},
			ProofsConfig{Ranges: RangePolicy{MaxAge: time.Minute, MaxTransitions: c.transitions}})
		r, due, err := p.openRange(cur)
		if err != nil || due != (c.want > 0) || due && r != (cursor.Range{First: 1, Last: c.want}) {
			t.Errorf("%s: %+v, due %t, want an end at %d: %v", name, r, due, c.want, err)
		}
	}
}

// A commit waits for more batches while its first is young, and for a limited time while execution lags.
func TestCommitWaitsForMoreBatches(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cur := cursor.New()
		for n := range uint64(5) {
			cur.Seal(cursor.Batch{Number: n + 1})
		}
		a := &Anchorer{replica: &replica{l1: &l1Reader{config: L1Config{CommitWait: time.Minute, BatchesPerAnchor: 4}}}}
		check := func(what string, age time.Duration, first, last uint64, want bool) {
			t.Helper()
			a.parts.Cluster = logTime{now: age}
			if a.waitsForMore(cur, first, last) != want {
				t.Errorf("%s: waits is %t", what, !want)
			}
		}
		check("young", time.Second, 4, 5, true)
		check("old", time.Minute, 4, 5, false)
		check("full", time.Second, 1, 4, false)
		check("execution lags", time.Hour, 1, 2, true)
		time.Sleep(time.Minute)
		check("execution is stuck", time.Hour, 1, 2, false)
	})
}

// Between the first record of L1's head and that of the contract's terms, the contract's version is not known.
func TestRangesAwaitTheContractsTerms(t *testing.T) {
	machine, head := &fakeReplica{t: t, cursor: cursor.New()}, cursor.BlockRef{Number: 1, Hash: [32]byte{1}}
	err := machine.cursor.Apply(cursor.L1Observed{Latest: head, Ring: []cursor.BlockRef{head}}, cursor.Context{})
	if err != nil {
		t.Fatal(err)
	}
	p := newProver(&replica{parts: Parts{Machine: machine}}, ProofsConfig{Ranges: RangePolicy{MaxAge: time.Minute}})
	if _, err = p.rangeStep(t.Context()); err != nil {
		t.Error(err)
	}
}

// onProgram2 is a machine whose open batch has program version 2.
type onProgram2 struct{ Machine }

func (onProgram2) Status() fsm.Status { return fsm.Status{ProgramVersion: 2} }

func TestProgramWithoutAKeyFailsTheDuty(t *testing.T) {
	r := &replica{parts: Parts{Machine: onProgram2{&fakeReplica{t: t, cursor: cursor.New()}}}}
	for configured, want := range map[uint32]error{1: queue.ErrProgramUnknown, 2: nil} {
		p := newProver(r, ProofsConfig{Programs: map[uint32][32]byte{configured: {1}}})
		if _, err := p.rangeStep(t.Context()); !errors.Is(err, want) {
			t.Errorf("with the key of version %d: %v", configured, err)
		}
	}
}
