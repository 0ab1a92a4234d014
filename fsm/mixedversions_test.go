package fsm_test

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/session"
)

// During an upgrade, replicas of the release before apply the same log as this one. So below minimum version 3,
// receipts, snapshots and digests stay as they were. The expected sums are those that commit 9ea16e78 computes with
// this test.
func TestOlderMinimumVersionsKeepTheirBytes(t *testing.T) {
	for version, want := range map[uint32]string{
		1: "45059e7c097cd4a32d4743c2a09d51c2628249dd656244a8f5961dda73e102ee",
		2: "de43f87cec44185c9dd3300f238064c1668a0503f70881abaf4564519158087b",
	} {
		h := newHarness(t, testConfig())
		h.minVersion = version
		f := h.begin(batch.PayloadTransitions)
		sum := sha256.New()
		for round := range uint64(60) {
			for _, r := range h.ackedSubmit(f, variedGroup(f, round)).Receipts {
				_, _ = fmt.Fprint(sum, r.Status, r.Code, r.Order, r.Filled, r.Remaining, len(r.Fills))
			}
			if round%3 == 0 {
				h.seal()
			}
			if round%10 == 8 {
				if r := h.rollback(h.m.Position().Batch - 1); r.Err != nil {
					t.Fatal(r.Err)
				}
			}
			if version >= fsm.SessionOwners && round%7 == 0 { // a resume, and the fenced opener's repetition
				id, _ := session.Split(f.session)
				resume := command.SessionResume{Session: id, TimeMs: h.now()}
				f.session = h.must(command.TypeSessionResume, resume.Append(nil)).Session
				open := command.SessionOpen{Nonce: [16]byte{1}, Owner: "sequencer", TimeMs: h.now()}
				_, _ = fmt.Fprint(sum, h.must(command.TypeSessionOpen, fsm.RefuseUsed(open.Append(nil), 50)).Session)
			}
			_, _ = sum.Write(h.snapshot())
			_, _ = fmt.Fprint(sum, h.m.Status().Receipts)
		}
		for _, s := range h.seals {
			_, _ = sum.Write(s.Digest[:])
		}
		if got := hex.EncodeToString(sum.Sum(nil)); got != want {
			t.Errorf("minimum version %d: the sum is %s, want %s", version, got, want)
		}
	}
}

// variedGroup adds to the flow what receipts have details of: client ids, self-trade prevention, dropped remainders,
// amends and a halted market.
func variedGroup(f *flow, round uint64) (subs []command.Submission) {
	for i := range uint64(20) {
		x := number(round, i)
		tr := f.transition(x)
		switch {
		case i == 19:
			status := []command.MarketStatus{3: command.Halted, 5: command.Halted | command.KeepFees}[round%6]
			tr = command.Transition{Kind: command.UpdateMarket, Market: 1, MakerFee: 5, Status: status}
		case tr.Kind == command.Place:
			tr.ClientID, tr.STP, tr.TIF = x>>20%30, command.STP(x>>30%5), command.TIF(x>>40%2)
		case tr.Kind == command.Cancel:
			if tr.Order, tr.ClientID = 0, x>>20%30; x>>33%2 == 0 {
				tr.Kind, tr.Size = command.Amend, 10*(1+x>>35%9)
			}
		}
		subs = append(subs, f.submission(tr))
	}
	return subs
}
