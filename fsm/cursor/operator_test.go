package cursor_test

import (
	"errors"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// The audit trail of administrative calls is replicated, digested and bounded.

func TestOperatorActionIsAudited(t *testing.T) {
	c := cursor.New()
	_, _, before := c.Audit()
	at := cursor.Context{Index: 9, TimeMs: 7}
	if err := c.Apply(cursor.OperatorAction{Who: "client/alice", Method: "AdminService/Resume", Subject: "scope=INTAKE"}, at); err != nil {
		t.Fatal(err)
	}
	entries, count, digest := c.Audit()
	want := cursor.AuditEntry{Number: 1, Index: 9, TimeMs: 7, Kind: cursor.AuditOperator, Subject: "client/alice", Detail: "AdminService/Resume scope=INTAKE"}
	if count != 1 || len(entries) != 1 || entries[0] != want || digest == before {
		t.Fatalf("audit trail %+v, %d made, digest changed: %v", entries, count, digest != before)
	}
	decoded, err := cursor.Decode(c.Append(nil))
	if err != nil || decoded.Digest() != c.Digest() {
		t.Fatalf("a snapshot with the entry does not come back the same: %v", err)
	}
}

func TestOperatorActionNamesSomebody(t *testing.T) {
	for _, e := range []cursor.OperatorAction{{Method: "m"}, {Who: "w"}, {}} {
		c := cursor.New()
		if err := c.Apply(e, cursor.Context{}); !errors.Is(err, cursor.ErrMalformed) {
			t.Errorf("%+v: got %v, want ErrMalformed", e, err)
		}
		if _, count, _ := c.Audit(); count != 0 {
			t.Errorf("%+v left an entry", e)
		}
	}
}

func TestOperatorActionIsCut(t *testing.T) {
	c := cursor.New()
	long := strings.Repeat("\u00e9", cursor.MaxSubject)
	if err := c.Apply(cursor.OperatorAction{Who: long, Method: "m" + long, Subject: "s" + long}, cursor.Context{}); err != nil {
		t.Fatal(err)
	}
	entries, _, _ := c.Audit()
	e := entries[0]
	if len(e.Subject) > cursor.MaxWho || len(e.Detail) > cursor.MaxMethod+1+cursor.MaxSubject {
		t.Errorf("entry has %d and %d bytes", len(e.Subject), len(e.Detail))
	}
	if !utf8.ValidString(e.Subject) || !utf8.ValidString(e.Detail) {
		t.Error("a character was cut in two")
	}
}

// An operator's halt stays when L1 agrees again, whichever halt came first.
func TestHaltsThatAReconciliationMustNotEnd(t *testing.T) {
	const both = cursor.ScopeIntake | cursor.ScopeAnchoring
	for _, operatorFirst := range []bool{true, false} {
		c, at := cursor.New(), cursor.Context{Index: 9, TimeMs: 7}
		halts := []func(){
			func() { c.Halt(both, "operator: maintenance", "resume", at) },
			func() { c.Halt(both, cursor.L1Differs.Mark("L1 holds something else"), "it ends by itself", at) },
		}
		if !operatorFirst {
			halts[0], halts[1] = halts[1], halts[0]
		}
		halts[0]()
		halts[1]()
		if h := c.Halts(); len(h) != 2 || h[0].Cause != cursor.NeedsOperator || h[1].Cause != cursor.NeedsOperator || h[0].Scope != cursor.ScopeIntake || h[0].Exit != "resume" {
			t.Errorf("operator first: %t: %+v", operatorFirst, h)
		}
	}
}

// A snapshot has no field for a halt's cause. A replica that restores one knows the cause all the same.
func TestAHaltKeepsItsCause(t *testing.T) {
	for reason, want := range map[string]cursor.HaltCause{
		"reconciliation: x": cursor.L1Differs, "local_l1 foreign: x": cursor.L1Differs,
		"local_da divergent: x": cursor.NeedsOperator, "operator: reconciliation: x": cursor.NeedsOperator,
	} {
		c := cursor.New()
		c.Halt(cursor.ScopeIntake, reason, "exit", cursor.Context{})
		restored, err := cursor.Decode(c.Append(nil))
		if err != nil || c.Halts()[0].Cause != want || restored.Halts()[0] != c.Halts()[0] {
			t.Errorf("%s: %+v, %v", reason, c.Halts(), err)
		}
	}
}

// A call has one outcome, however often a replica sends it.
func TestOutcomeFollowsItsCall(t *testing.T) {
	c := cursor.New()
	for i, ev := range []cursor.Event{
		cursor.OperatorAction{Who: "client/alice", Method: "AdminService/Halt", Subject: "scope=INTAKE"},
		cursor.OperatorAction{Who: "client/bob", Method: "AdminService/Resume"},
		cursor.Concluded{Index: 11, Outcome: "done"},
		cursor.Concluded{Index: 10, Outcome: "failed: no"},
		cursor.Concluded{Index: 10, Outcome: "done"},
		cursor.Concluded{Index: 12, Outcome: "done"}, // not a call
	} {
		if err := c.Apply(ev, cursor.Context{Index: uint64(10 + i)}); err != nil {
			t.Fatal(err)
		}
	}
	entries, _, _ := c.Audit()
	var got []string
	for _, e := range entries[2:] {
		got = append(got, e.Kind.String()+" "+e.Subject+" "+e.Detail)
	}
	if want := "outcome client/bob entry 2, AdminService/Resume: done|outcome client/alice entry 1, AdminService/Halt: failed: no"; strings.Join(got, "|") != want {
		t.Errorf("got %q", got)
	}
	if decoded, err := cursor.Decode(c.Append(nil)); err != nil || decoded.Digest() != c.Digest() {
		t.Errorf("a snapshot with outcomes does not come back the same: %v", err)
	}
}

// Settings are in the digest and in snapshots, and leave no trace once they are taken back.
func TestSettingsAreReplicated(t *testing.T) {
	c := cursor.New()
	bare := c.Clone()
	for _, e := range []cursor.Configured{{Setting: cursor.SettingLogLevel}, {Setting: cursor.SettingMaxFee, Value: 7}, {Setting: cursor.SettingMaxFee, Value: 9}} {
		if err := c.Apply(e, cursor.Context{}); err != nil {
			t.Fatal(err)
		}
	}
	decoded, err := cursor.Decode(c.Append(nil))
	if err != nil || decoded.Digest() != c.Digest() || c.Digest() == bare.Digest() {
		t.Fatalf("a snapshot with settings: %v", err)
	}
	if v, given := decoded.Setting(cursor.SettingMaxFee, 200); v != 9 || !given {
		t.Errorf("the cap is %d, given: %v", v, given)
	}
	for _, s := range cursor.Settings() {
		if err = c.Apply(cursor.Configured{Setting: s, Unset: true}, cursor.Context{}); err != nil {
			t.Fatal(err)
		}
	}
	if c.Digest() != bare.Digest() {
		t.Error("settings that were taken back change the digest")
	}
	for _, e := range []cursor.Configured{{}, {Setting: cursor.SettingSessions}, {Setting: cursor.SettingLogLevel, Value: 4}, {Setting: cursor.SettingMaxFee, Value: 1, Unset: true}} {
		if err = c.Apply(e, cursor.Context{}); !errors.Is(err, cursor.ErrMalformed) {
			t.Errorf("%+v: got %v, want ErrMalformed", e, err)
		}
	}
	for _, tail := range [][]byte{{0}, {1, 2, 0, 0}, {1, 2, 0, 1}, {2, 2, 1, 0, 2, 1, 0}} { // none, out of bounds, unset, twice
		if _, err = cursor.Decode(append(bare.Append(nil), tail...)); err == nil {
			t.Errorf("settings %x are decoded", tail)
		}
	}
}

// Only a fee cap has a fraction. It needs minimum version 3, and survives a snapshot.
func TestFractionOfAFeeCap(t *testing.T) {
	c, half := cursor.New(), cursor.Configured{Setting: cursor.SettingMaxTip, Wei: 500_000_000}
	if err := errors.Join(c.Genesis([16]byte{1}, cursor.Context{}), c.Apply(half, cursor.Context{})); err != nil {
		t.Fatal(err)
	}
	restored, err := cursor.Decode(c.Append(nil))
	if err != nil || restored.Fraction(half.Setting) != half.Wei || cursor.Since(half) != 3 {
		t.Errorf("a fraction needs version %d, and is restored as %v, %v", cursor.Since(half), restored, err)
	}
	for _, e := range []cursor.Configured{
		{Setting: cursor.SettingSessions, Value: 1, Wei: 1},
		{Setting: cursor.SettingMaxTip, Wei: 1_000_000_000},
		{Setting: cursor.SettingMaxTip, Wei: 1, Unset: true},
	} {
		if err = c.Apply(e, cursor.Context{}); !errors.Is(err, cursor.ErrMalformed) {
			t.Errorf("%+v: %v", e, err)
		}
	}
}
