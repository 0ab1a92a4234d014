package fsm_test

import (
	"bytes"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// Every recovery reads decisions from the archive. Those that it accepts must be the same after they are written again,
// and a new cursor that inherits them must fit into a snapshot that can be read.
func FuzzDecodeDecisions(f *testing.F) {
	rolledBack, _ := richMachine(f)
	leased := newHarness(f, testConfig())
	leased.minVersion = fsm.Version
	leased.begin(batch.PayloadTransitions)
	leased.lead("a", command.Attested, 0)
	leased.must(command.TypeHalt, command.Halt{Scope: command.ScopeIntake, Reason: "r", TimeMs: leased.now()}.Append(nil))
	for _, h := range []*harness{rolledBack, leased} {
		seed := h.m.Decisions().Append(nil)
		if d, err := fsm.DecodeDecisions(seed); err != nil || !bytes.Equal(d.Append(nil), seed) {
			f.Fatalf("a machine's own decisions are read as %+v, %v", d, err)
		}
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		d, err := fsm.DecodeDecisions(b)
		if err != nil {
			return
		}
		if again, failed := fsm.DecodeDecisions(d.Append(nil)); failed != nil || again.Digest() != d.Digest() {
			t.Fatalf("%+v is written and read as %+v, %v", d, again, failed)
		}
		heir := cursor.New()
		heir.Inherit(d.Cursor, nil, 0, cursor.Context{MinVersion: d.MinVersion, Index: d.Index, TimeMs: d.ClockMs})
		if _, err = cursor.Decode(heir.Append(nil)); err != nil {
			t.Fatalf("the cursor that inherits %+v cannot be read: %v", d, err)
		}
	})
}
