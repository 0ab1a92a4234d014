package fsm_test

import (
	"slices"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/session"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

// statementOf returns the right attestation of the newest batch, with a name and a proven identity.
func (h *harness) statementOf(core, caller string) cursor.AttestedBy {
	h.t.Helper()
	all := h.sealedBatches()
	b := all[len(all)-1]
	return cursor.AttestedBy{Core: core, Caller: caller, Batch: b.Header.Number, Sealed: b.Hash, Stated: *b.Checksums}
}

// The core "a" writes batch 2 and hands over to "b", which writes batch 3.
func TestEveryDifferenceIsRecorded(t *testing.T) {
	for what, c := range map[string]struct {
		core, caller   string
		batch          int
		disputes, ends bool
	}{
		"the holder":                     {"b", "client/b", 3, true, true},
		"the holder's name":              {"b", "client/x", 3, false, false},
		"the batch's writer":             {"a", "client/a", 2, true, false},
		"the writer, without TLS":        {"a", "", 2, true, false},
		"the writer's name":              {"a", "client/x", 2, false, false},
		"the writer of an earlier batch": {"a", "client/a", 3, false, false},
		"a standby":                      {"c", "client/c", 3, false, false},
	} {
		h, _, _ := beginInbox(t, 2)
		a := h.lead("a", command.Attested, 0)
		h.accept(a, restingBid)
		h.mustChangeLease(command.LeaseResign, a.session, 0)
		b := h.lead("b", command.Attested, 0)
		statements := map[int]cursor.AttestedBy{2: h.statementOf(c.core, c.caller)}
		h.accept(b, restingBid)
		statements[3] = h.statementOf(c.core, c.caller)
		e := statements[c.batch]
		e.Stated.Orders++
		h = h.restart(testConfig())
		counted := h.must(command.TypeCursor, cursor.Append(nil, e)).Attestation.Counted
		after := h.restart(testConfig()).m.Cursor()
		_, disputed := after.Dispute()
		if d, _ := after.LastDifference(); d.Core != c.core || d.Batch != e.Batch {
			t.Errorf("%s: recorded %+v", what, d)
		}
		if ended := h.lease().State != fsm.LeaseHeld; disputed != c.disputes || counted != disputed || ended != c.ends {
			t.Errorf("%s: disputed %t, counted %t, ended %t", what, disputed, counted, ended)
		}
		if h.must(command.TypeCursor, cursor.Append(nil, e)); h.m.Cursor().AuditCount() != after.AuditCount() {
			t.Errorf("%s: a retry was recorded again", what)
		}
	}
}

func TestOnlyTheHoldersIdentityAttests(t *testing.T) {
	for _, caller := range []string{"client/a", "client/x"} {
		for _, early := range []bool{false, true} {
			h, f, _ := beginInbox(t, 2)
			h.accept(f, restingBid)
			statement := cursor.Append(nil, h.statementOf("a", caller))
			if early {
				h.must(command.TypeCursor, statement)
				h = h.restart(testConfig())
			}
			if h.lead("a", command.Attested, 0); !early {
				h.must(command.TypeCursor, statement)
			}
			if attested := h.m.Status().Heads.Attested == 2; attested != (caller == "client/a") {
				t.Errorf("%s, before the lease %t: attested %t", caller, early, attested)
			}
		}
	}
}

// The holder's name stays its own across the upgrade to minimum version 4, and in the decisions for a recovery.
func TestAnEarlierLeaseKeepsItsIdentity(t *testing.T) {
	h := newHarness(t, testConfig())
	h.minVersion = fsm.Cores
	h.begin(batch.PayloadTransitions)
	h.accept(h.lead("a", command.Attested, 0), restingBid)
	h.seal()
	activate := command.Activate{MinVersion: fsm.Version, ProgramVersion: 1, AtBatch: h.m.Status().Open.Number}
	h.must(command.TypeActivate, activate.Append(nil))
	decisions, err := fsm.DecodeDecisions(h.m.Remains().Decisions.Append(nil))
	if err != nil {
		t.Fatal(err)
	}
	recovered := cursor.New()
	recovered.Inherit(decisions.Cursor, nil, 0, cursor.Context{MinVersion: fsm.Version})
	if err = recovered.Renew(cursor.Standing{Lineage: [16]byte{9}}, cursor.Context{MinVersion: fsm.Version}); err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]*cursor.Cursor{"upgraded": h.m.Cursor(), "recovered": recovered} {
		own, other := &cursor.Attested{Core: "a", Caller: "client/a"}, &cursor.Attested{Core: "a", Caller: "client/x"}
		if !c.Counts(own) || c.Counts(other) {
			t.Errorf("%s: the holder counts %t, and another identity %t", name, c.Counts(own), c.Counts(other))
		}
	}
}

func TestWrongClaimsOutlastTheirLeases(t *testing.T) {
	h, _, _ := beginInbox(t, 2)
	for range 3 {
		s := h.lead("a", command.Checked, 0).submission(restingBid)
		s.Claim = command.Claim{Covers: command.OrdersOnly, Accepted: true}
		h.expect(s, session.Executed, state.ClaimDiffers)
	}
	h.mustChangeLease(command.LeaseResign, h.lead("b", command.Checked, 0).session, 0)
	c := h.restart(testConfig()).m.Cursor()
	entries := slices.DeleteFunc(c.AuditAfter(0), func(e cursor.AuditEntry) bool { return e.Kind != cursor.AuditVerdict })
	want := []cursor.LeaseEnds{{Cause: "claim_differs", Count: 3}, {Cause: "resigned", Count: 1}}
	if d, _ := c.LastDifference(); d.Core != "a" || len(entries) != 3 || !slices.Equal(c.LeaseEnds(), want) {
		t.Errorf("newest %+v, entries %+v, ends %+v", d, entries, c.LeaseEnds())
	}
}
