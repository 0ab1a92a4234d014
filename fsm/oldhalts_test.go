package fsm_test

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
)

// No leader writes a command.Halt, a command.Resume or a lease of the first protocol any more, but stored logs have
// them. The expected sum is the one that release 0.5.0 computes with this test.
func TestOldHaltsAndLeasesKeepTheirBytes(t *testing.T) {
	const intake, anchoring = command.ScopeIntake, command.ScopeAnchoring
	const both = intake | anchoring
	h := newHarness(t, testConfig())
	h.minVersion = 3
	f := h.begin(batch.PayloadTransitions)
	h.ackedSubmit(f, variedGroup(f, 0))
	h.seal()
	sum := sha256.New()
	replay := func(kind command.Type, body []byte) {
		r := h.apply(kind, body)
		_, _ = fmt.Fprint(sum, r.Err == nil, h.m.Cursor().Digest())
		_, _ = sum.Write(h.snapshot())
	}
	halt := func(scope command.Scope, reason, exit string) {
		replay(command.TypeHalt, command.Halt{Scope: scope, Reason: reason, Exit: exit, TimeMs: h.now()}.Append(nil))
	}
	resume := func(scope command.Scope, reason string) {
		replay(command.TypeResume, command.Resume{Scope: scope, Reason: reason, TimeMs: h.now()}.Append(nil))
	}
	terms := command.LeaseTerms{Holder: "core", Mode: command.Checked, DurationMs: 5000}
	h.must(command.TypeLead, command.Lead{Nonce: [16]byte{9}, Owner: "core", Terms: terms, TimeMs: h.now()}.Append(nil))
	halt(both, "reconciliation: nobody vouches for 4", "`holdfast contract revert --from 4`")
	halt(intake, "operator: maintenance", "resume")                                        // it replaces the first
	halt(intake, "replicas state different roots for batch 1 and none has a majority", "") // it is hidden
	resume(intake, "done")
	resume(intake, "nothing is halted")
	halt(intake, "a recovery could not learn the decisions; also operator: theft", "check")

	replay(command.TypeActivate, command.Activate{MinVersion: 5, ProgramVersion: 1, AtBatch: 3}.Append(nil))
	lease := h.m.Status().Lease
	expiry := command.LeaseChange{Action: command.LeaseExpire, Session: lease.Session, Seen: lease.Renewed}
	replay(command.TypeLeaseChange, expiry.Append(nil))
	halt(anchoring, "operator: proposed before the activation", "resume")
	resume(both, "reconciliation: L1 holds what this history holds")
	resume(both, "done")
	const want = "5b557b1637e3f7e6574caaa39c06d216d6b31dd82626422dced2bbc0f9267d62"
	if got := hex.EncodeToString(sum.Sum(nil)); got != want {
		t.Errorf("the sum is %s, want %s", got, want)
	}
}
