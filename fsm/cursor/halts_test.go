package cursor_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/sync/remedy"
)

const everything = cursor.ScopeIntake | cursor.ScopeAnchoring

// underBothForms runs a test on five sealed batches, below the minimum version of typed halts and with it.
func underBothForms(t *testing.T, test func(t *testing.T, w *world)) {
	t.Helper()
	for _, version := range []uint32{cursor.TypedHalts - 1, cursor.TypedHalts} {
		t.Run(fmt.Sprint("version ", version), func(t *testing.T) {
			w := newWorld(t, 5)
			w.at = cursor.Context{Index: 10, TimeMs: 100, MinVersion: version}
			test(t, w)
		})
	}
}

// halt records a halt as its proposer would, or as that of an earlier release did.
func (w *world) halt(e cursor.Halting) {
	w.t.Helper()
	switch {
	case w.at.MinVersion >= cursor.TypedHalts:
		w.must(e)
	case e.Obstacle == cursor.ObstacleUnvouched: // only the exit named the batch
		w.c.Halt(e.Scope, e.Reason, fmt.Sprintf("`holdfast contract revert --from %d`", e.Batch), w.at)
	default:
		w.c.Halt(e.Scope, e.Reason, "", w.at)
	}
}

// beginHalted gives a cursor the halts of a recovery. Below TypedHalts, earlier releases stored them in one record, the
// first halt's.
func beginHalted(c *cursor.Cursor, at cursor.Context, exit string, halts ...cursor.Halting) {
	var reasons []string
	for _, h := range halts {
		if reasons = append(reasons, h.Reason); at.MinVersion >= cursor.TypedHalts {
			c.BeginHalted(h, at)
		}
	}
	if at.MinVersion < cursor.TypedHalts {
		c.Halt(halts[0].Scope, strings.Join(reasons, "; also "), exit, at)
	}
}

// unknownDecisions is HaltRecovered with the reason that it had below TypedHalts.
func unknownDecisions() cursor.Halting {
	const reason = "a recovery could not learn the decisions"
	return cursor.Halting{Scope: everything, Kind: cursor.HaltRecovered, Reason: reason}
}

func withoutL1() cursor.Halting {
	return cursor.Halting{Scope: everything, Kind: cursor.HaltRecoveredWithoutL1, Reason: "recovered without L1"}
}

// wantRemedy checks the commands of the safe remedy for a cause, as a replica shows them after a restart.
func (w *world) wantRemedy(kind cursor.HaltKind, want string) {
	w.t.Helper()
	c, err := cursor.Decode(w.c.Append(nil))
	if err != nil || !slices.Equal(c.Halts(), w.c.Halts()) || c.Digest() != w.c.Digest() {
		w.t.Fatalf("the halts %+v do not survive a snapshot: %v", w.c.Halts(), err)
	}
	got := "not halted"
	for _, h := range remedy.Causes(c) {
		if h.Kind == kind {
			got = strings.Join(remedy.Of(c, h)[0].Commands, ", ")
		}
	}
	short := strings.NewReplacer("holdfast ", "", " --reason WHY", "")
	if got = short.Replace(got); got != want {
		w.t.Errorf("%s: %q, want %q", kind, got, want)
	}
}

// dispute has a required core agree with batch 2, and differ at batch 4.
func (w *world) dispute() {
	w.t.Helper()
	w.c.SetCoreDefaults(true, "core")
	w.must(cursor.Attested{Core: "core", Batch: 2, Sealed: hash(1002)},
		cursor.Attested{Core: "core", Batch: 4, Sealed: hash(1004), Stated: state.Checksums{Orders: 1}})
}

func maintenance() cursor.Halting {
	return cursor.Halting{Scope: everything, Kind: cursor.HaltOperator, Reason: "operator: maintenance"}
}

func TestNoHaltHidesAnother(t *testing.T) {
	w := newWorld(t, 1)
	w.at.MinVersion = cursor.TypedHalts
	kinds := cursor.HaltKinds()
	for _, kind := range slices.Concat(kinds, kinds) {
		w.halt(cursor.Halting{Scope: everything, Kind: kind, Reason: "r"})
	}
	w.wantRemedy(cursor.HaltOperator, "cluster resume --scope anchoring --cause operator")
	for i, kind := range kinds {
		if n := len(w.c.Halts()); n != 2*(len(kinds)-i) || remedy.Causes(w.c)[0].Exit == "" {
			t.Fatalf("%d halts before the end of %s, or it has no remedy", n, kind)
		}
		w.must(cursor.Resuming{Scope: everything, Kinds: []cursor.HaltKind{kind}})
	}
	w.refused(cursor.Resuming{Scope: everything, Kinds: kinds}, cursor.ErrNothingHalted)
}

func TestHaltsOutlastAFreezeAndAReconciliation(t *testing.T) {
	w := newWorld(t, 1)
	w.halt(maintenance())
	w.at.MinVersion = cursor.TypedHalts
	w.must(verdict(cursor.LocalL1, 1, cursor.Foreign, ""), cursor.Contract{Version: 2, Frozen: true})
	w.wantRemedy(cursor.HaltOperator, "exit --help")
	w.must(cursor.Contract{Version: 2})
	if err := w.c.Resume(everything, cursor.L1Differs.Mark("done"), w.at); err != nil {
		t.Fatal(err)
	}
	w.wantRemedy(cursor.HaltFrozen, "not halted")
	w.wantRemedy(cursor.HaltL1Differs, "not halted")
	w.wantRemedy(cursor.HaltThawed, "cluster resume --scope all --cause thawed")
}

func TestRemedyOfADisputeFollowsTheState(t *testing.T) {
	const resume = "cluster resume --scope anchoring --cause core_dispute"
	underBothForms(t, func(t *testing.T, w *world) {
		t.Helper()
		w.dispute()
		w.wantRemedy(cursor.HaltCoreDispute, rollBackAndReopen)
		w.at.Index++
		if _, err := w.c.RollbackTo(2, 2, "drift", nil, w.at); err != nil {
			t.Fatal(err)
		}
		w.seal(3) // other batches under the same numbers
		w.wantRemedy(cursor.HaltCoreDispute, resume)
		if left := w.c.Divergences(); len(left) != 1 || w.c.Disputes(left[0]) {
			t.Errorf("divergences after the rollback: %+v", left)
		}
		w.dispute()
		w.wantRemedy(cursor.HaltCoreDispute, rollBackAndReopen)
		if !w.c.Disputes(remedy.Causes(w.c)[0]) {
			t.Error("the replacement is not disputed")
		}
	})
}

const rollBackAndReopen = "recover reconcile --batch 2, cluster resume --scope all --cause core_dispute"

func TestRemedyOfMaintenanceAcceptsNoDisputedBatch(t *testing.T) {
	underBothForms(t, func(_ *testing.T, w *world) {
		w.halt(maintenance())
		w.dispute()
		if w.at.MinVersion < cursor.TypedHalts {
			w.wantRemedy(cursor.HaltOperator, rollBackAndReopen+",operator")
			w.wantRemedy(cursor.HaltCoreDispute, rollBackAndReopen+",operator")
		}
		w.at.MinVersion = cursor.TypedHalts
		w.must(cursor.Resuming{Scope: everything, Kinds: []cursor.HaltKind{cursor.HaltOperator}})
		w.wantRemedy(cursor.HaltCoreDispute, rollBackAndReopen)
	})
}

// Another halt can begin before the operator runs a remedy, and a recovery adds halts of its own.
func TestRemedyEndsNoLaterHalt(t *testing.T) {
	recovers := func(line string) bool { return strings.Contains(line, " --dir ") }
	for _, kind := range cursor.HaltKinds() {
		w := newWorld(t, 5)
		w.at.MinVersion = cursor.TypedHalts
		w.halt(cursor.Halting{Scope: everything, Kind: kind, Batch: 3, Reason: "r"})
		for _, r := range remedy.Of(w.c, w.c.Halts()[0]) {
			for i, line := range r.Commands {
				if strings.Contains(line, " resume ") && !strings.Contains(line, " --cause "+kind.String()) {
					t.Errorf("%s: %q ends every halt", kind, line)
				}
				if recovers(line) && i+1 < len(r.Commands) {
					t.Errorf("%s: %q comes before the operator has seen the recovered cluster", kind, r.Commands[i+1])
				}
			}
		}
	}
}

func TestRemedyRevertsWhatHasLanded(t *testing.T) {
	underBothForms(t, func(_ *testing.T, w *world) {
		w.ready(5)
		w.anchor(cursor.Commit, 1, 4, 0, 90)
		w.halt(cursor.HeldBack(3))
		w.wantRemedy(cursor.HaltHeldBack,
			"contract revert --from 3, recover reconcile --batch 2, cluster resume --scope all --cause held_back")
	})
}

func TestRemedyRevertsWhatIsStillUnverified(t *testing.T) {
	underBothForms(t, func(_ *testing.T, w *world) {
		w.ready(5)
		w.anchor(cursor.Commit, 1, 4, 0, 90)
		w.anchor(cursor.Verify, 1, 3, 0, 91)
		w.halt(cursor.HeldBack(2))
		w.wantRemedy(cursor.HaltHeldBack,
			"contract revert --from 4, recover reconcile --batch 3, cluster resume --scope all --cause held_back")
	})
}

// Batches that are held back are often right, and removing them loses acknowledged orders.
func TestRemovalOfHeldBackBatchesNamesItsCondition(t *testing.T) {
	underBothForms(t, func(_ *testing.T, w *world) {
		w.ready(5)
		w.halt(cursor.HeldBack(3))
		const want = "check the batches from 3 on, and if one is wrong, remove batch 3 and everything after it: "
		if exit := remedy.Causes(w.c)[0].Exit; !strings.HasPrefix(exit, want) {
			w.t.Errorf("the exit is %q, want it to begin with %q", exit, want)
		}
	})
}

// A rollback sends the reverted batches that it keeps to L1 again, so the remedy of another halt must not keep any.
func TestRemedyKeepsNoRevertedBatch(t *testing.T) {
	underBothForms(t, func(_ *testing.T, w *world) {
		w.ready(5)
		w.anchor(cursor.Commit, 1, 3, 0, 90)
		w.halt(cursor.HeldBack(5))
		w.must(verdict(cursor.LocalL1, 2, cursor.Reverted, ""))
		w.wantRemedy(cursor.HaltHeldBack, "recover reconcile --batch 1, cluster resume --scope all --cause held_back")
	})
}

func TestRemediesOfADifferenceFromL1(t *testing.T) {
	underBothForms(t, func(_ *testing.T, w *world) {
		w.must(verdict(cursor.LocalL1, 3, cursor.Reverted, ""))
		w.wantRemedy(cursor.HaltL1Differs, "recover reconcile --batch 2")
		w.must(verdict(cursor.LocalL1, 3, cursor.Foreign, ""))
		w.halt(cursor.Halting{
			Scope: everything, Kind: cursor.HaltL1Differs, Reason: cursor.L1Differs.Mark("nobody vouches for 4"),
			Batch: 4, Obstacle: cursor.ObstacleUnvouched,
		})
		w.wantRemedy(cursor.HaltL1Differs, "contract revert --from 4, recover reconcile")
		w.must(verdict(cursor.LocalL1, 3, cursor.Consistent, ""))
		w.wantRemedy(cursor.HaltL1Differs, "recover reconcile")
	})
}

// The checker does not compare lineages, so its agreement says nothing about batches that the contract no longer takes.
func TestRemedyOfAnOlderLineageIgnoresTheVerdict(t *testing.T) {
	underBothForms(t, func(_ *testing.T, w *world) {
		w.halt(cursor.Halting{
			Scope: everything, Kind: cursor.HaltL1Differs,
			Reason: cursor.L1Differs.Mark("batches 4 to 5 are of the lineage before this one"),
			Batch:  4, Obstacle: cursor.ObstacleOlderLineage,
		})
		w.at.Index++
		w.must(verdict(cursor.LocalL1, 3, cursor.Consistent, ""))
		w.wantRemedy(cursor.HaltL1Differs, "recover reconcile --batch 3")
	})
}

func TestRemedyOfAnotherChainFollowsALaterVerdict(t *testing.T) {
	underBothForms(t, func(_ *testing.T, w *world) {
		w.halt(cursor.Halting{
			Scope: cursor.ScopeAnchoring, Kind: cursor.HaltAnotherChain,
			Reason: cursor.L1Differs.Mark("L1 is another chain"),
		})
		w.wantRemedy(cursor.HaltAnotherChain, "recover reconcile")
		w.at.Index++
		w.must(verdict(cursor.LocalL1, 3, cursor.Reverted, ""))
		w.wantRemedy(cursor.HaltAnotherChain, "recover reconcile --batch 2")
	})
}

// No remedy repeats a plan that has stopped without naming another way.
func TestRemediesAfterAStoppedPlan(t *testing.T) {
	const recoverL1 = "holdfast recover l1 --dir recovered --force --config cluster/node1/holdfast.yaml"
	underBothForms(t, func(t *testing.T, w *world) {
		t.Helper()
		stop := func(p cursor.Plan) {
			p.Who, p.To = "operator", 2
			w.must(cursor.Planned{Plan: p}, cursor.Stepped{Digest: p.Digest(), Step: "stopped", Outcome: cursor.Stopped})
		}
		w.must(verdict(cursor.LocalL1, 3, cursor.Foreign, ""))
		stop(cursor.Plan{Action: cursor.ActionAdopt, Adopts: []cursor.Hash{hash(3)}})
		if exit := remedy.Causes(w.c)[0].Exit; !strings.HasSuffix(exit, "`"+recoverL1+"`") {
			t.Errorf("after an adoption: %s", exit)
		}
		w.dispute()
		w.halt(cursor.NotRolledBack(3))
		stop(cursor.Plan{Action: cursor.ActionRollBack})
		for _, kind := range []cursor.HaltKind{cursor.HaltHeldBack, cursor.HaltCoreDispute} {
			w.wantRemedy(kind, strings.TrimPrefix(recoverL1, "holdfast "))
		}
	})
}

func TestRecoveryLosesNoHalt(t *testing.T) {
	underBothForms(t, func(t *testing.T, w *world) {
		t.Helper()
		beginHalted(w.c, w.at, "", cursor.HeldBack(3), unknownDecisions(), maintenance())
		want := "recover reconcile --batch 2, cluster resume --scope all --cause held_back"
		if w.at.MinVersion < cursor.TypedHalts { // the three halts share a record
			want += ",recovered,operator"
		}
		w.wantRemedy(cursor.HaltHeldBack, want)
		for _, reason := range []string{maintenance().Reason, unknownDecisions().Reason} {
			if !strings.Contains(fmt.Sprint(w.c.Halts()), reason) {
				t.Errorf("%q is lost", reason)
			}
			for _, r := range remedy.Of(w.c, w.c.Halts()[0]) {
				if strings.Contains(r.Text, reason) != (w.at.MinVersion < cursor.TypedHalts) {
					t.Errorf("%q in the remedy %q", reason, r.Text)
				}
			}
		}
	})
}

func TestNoBatchIsOnL1AfterARecoveryWithoutIt(t *testing.T) {
	underBothForms(t, func(t *testing.T, w *world) {
		t.Helper()
		w.ready(1)
		w.anchor(cursor.Commit, 1, 1, 1, 100)
		if w.c.ValidHeads().Committed == 0 {
			t.Fatal("no batch is committed")
		}
		beginHalted(w.c, w.at, "", cursor.HeldBack(3), withoutL1())
		if h := w.c.ValidHeads(); h.Committed != 0 {
			t.Errorf("with the halts %+v, the heads are %+v", w.c.Halts(), h)
		}
		if w.at.MinVersion < cursor.TypedHalts { // a resume would end both halts, and so the doubt about L1
			w.wantRemedy(cursor.HaltHeldBack, "recover --config cluster/node1/holdfast.yaml")
		}
	})
}

// Otherwise the remedy of that halt, another recovery, would bring it back for ever.
func TestRecoveryEndsItsShareOfAHaltWithoutL1(t *testing.T) {
	underBothForms(t, func(t *testing.T, w *world) {
		t.Helper()
		for _, other := range []cursor.Halting{cursor.HeldBack(3), maintenance()} { // it comes second, and first
			lost, next := cursor.New(), cursor.New()
			if other.Kind == cursor.HaltHeldBack {
				beginHalted(lost, w.at, "", other, withoutL1())
			} else {
				beginHalted(lost, w.at, "recover again", withoutL1(), other)
			}
			next.Inherit(lost, []cursor.HaltKind{cursor.HaltRecoveredWithoutL1}, 3, w.at)
			for _, h := range next.Halts() {
				if h.Kind != other.Kind || h.Reason != other.Reason || h.Exit == "recover again" {
					t.Errorf("inherited: %+v", h)
				}
			}
			if next.HaltedFor(other.Kind) != other.Scope {
				t.Errorf("%s is lost: %+v", other.Kind, next.Halts())
			}
		}
	})
}

func TestRecoveryEndsNoSharedRecord(t *testing.T) {
	underBothForms(t, func(t *testing.T, w *world) {
		t.Helper()
		halts := []cursor.Halting{cursor.HeldBack(3), maintenance()}
		halts[0].Scope, halts[1].Scope = cursor.ScopeAnchoring, cursor.ScopeAnchoring
		beginHalted(w.c, w.at, "", halts...)
		next := cursor.New()
		next.Inherit(w.c, []cursor.HaltKind{cursor.HaltHeldBack}, 2, w.at)
		if left := next.Halts(); len(left) != 1 || !strings.Contains(left[0].Reason, maintenance().Reason) {
			t.Errorf("halts: %+v", left)
		}
	})
}

// An operator who accepts one older copy has not accepted the next.
func TestResumeWaivesOneMark(t *testing.T) {
	underBothForms(t, func(t *testing.T, w *world) {
		t.Helper()
		for _, ms := range []int64{1_709_164_800_000, 1_767_225_599_120, 1_772_323_200_007} {
			w.halt(cursor.Halting{
				Scope: everything, Kind: cursor.HaltOlderCopy, MarkMs: ms,
				Reason: "the replicas run on older copies of their data: at " +
					time.UnixMilli(ms).UTC().Format(time.RFC3339Nano),
			})
			before := w.c.ResumedDespite(ms)
			if err := w.c.Resume(cursor.ScopeIntake, "r", w.at); err != nil {
				t.Fatal(err)
			}
			for i := 0; i < cursor.MaxAudit && w.at.MinVersion >= cursor.TypedHalts; i++ {
				w.c.Lease("core", "pushes the halt out of the audit trail", w.at)
			}
			if before || !w.c.ResumedDespite(ms) || w.c.ResumedDespite(ms+1) || w.c.ResumedDespite(0) {
				t.Errorf("the resume does not waive exactly the mark of %d", ms)
			}
		}
	})
}

// The reasons are those that releases have stored.
func TestOldHaltsKeepTheirMeaning(t *testing.T) {
	for reason, want := range map[string]string{
		"operator: local_l1 foreign, L1: reorganization x":                      "operator 0",
		"replicas state different roots for batch 7 and none has a majority":    "disputed_roots 7",
		`batch 7: the zkVM on "a" states another result: x`:                     "execution 7",
		"local_core divergent: core c states other checksums for batch 7: x":    "core_dispute 7",
		"l1_da divergent at batch 7: x":                                         "other 0",
		"local_l1 reverted: x":                                                  "l1_differs 0",
		"reconciliation: L1 holds batches 7 to 8 that this history does not":    "l1_differs 7",
		"reconciliation: L1 is another chain: it is at block 1":                 "another_chain 0",
		"reconciliation: superseded: the contract belongs to another lineage":   "superseded 0",
		"block 1 is a: L1: reorganization below the finalized block":            "finality_reorg 0",
		"L1 contract holds a after 2 deposits, b was recorded":                  "finality_reorg 0",
		"an L1 reorganization to block 9 took back deposits 1 to 2: x":          "orphaned_deposits 0",
		"the contract is frozen at batch 7":                                     "frozen 0",
		"L1 no longer shows the contract as frozen":                             "thawed 0",
		"recovered without L1: nobody has confirmed that it anchors this state": "recovered_without_l1 0",
		unknownDecisions().Reason:                                               "recovered 0",
		"anything else":                                                         "other 0",
	} {
		c := cursor.New()
		c.Halt(cursor.ScopeIntake, reason, "stored", cursor.Context{})
		if h := c.Halts()[0]; fmt.Sprint(h.Kind, h.Batch) != want || h.Exit != "stored" {
			t.Errorf("%q: %+v, want %s", reason, h, want)
		}
	}
}

// A halt that replaces a record from before TypedHalts does not end the other causes that share the record.
func TestANewHaltKeepsTheCausesOfASharedRecord(t *testing.T) {
	for name, halt := range map[string]func(w *world, e cursor.Halting){
		"proposed": func(w *world, e cursor.Halting) {
			for _, next := range w.c.HaltsToPropose(e) {
				w.must(next)
			}
		},
		"by a recovery": func(w *world, e cursor.Halting) { w.c.BeginHalted(e, w.at) },
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, 5)
			w.at = cursor.Context{Index: 10, TimeMs: 100, MinVersion: cursor.TypedHalts - 1}
			beginHalted(w.c, w.at, "", cursor.HeldBack(4), unknownDecisions(), withoutL1())
			w.at.MinVersion = cursor.TypedHalts
			if again := w.c.HaltsToPropose(cursor.HeldBack(4)); again != nil {
				t.Errorf("the same halt needs %+v", again)
			}
			halt(w, cursor.NotRolledBack(3))
			for _, kind := range []cursor.HaltKind{cursor.HaltHeldBack, cursor.HaltRecovered, cursor.HaltRecoveredWithoutL1} {
				if got := w.c.HaltedFor(kind); got != everything {
					t.Errorf("%s halts the scopes %d", kind, got)
				}
			}
		})
	}
}

func TestARemedySaysWhetherItRecovers(t *testing.T) {
	for _, kind := range cursor.HaltKinds() {
		for obstacle := range cursor.ObstacleReplaced + 1 {
			for _, r := range remedy.Of(cursor.New(), cursor.HaltRecord{Kind: kind, Batch: 2, Obstacle: obstacle}) {
				all := strings.ReplaceAll(strings.Join(r.Commands, " "), "recover reconcile", "")
				if r.Recovers != strings.Contains(all, "holdfast recover") {
					t.Errorf("%s: %+v", kind, r)
				}
			}
		}
	}
}
