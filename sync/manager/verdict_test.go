package manager

import (
	"bytes"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"
	"unicode/utf8"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/consistency"
)

// setReport makes these verdicts the result of a check that begins now.
func setReport(m *Manager, verdicts ...cursor.Verdict) {
	for before := time.Now(); !time.Now().After(before); {
		time.Sleep(time.Nanosecond)
	}
	m.Checker.report.Store(&consistency.Report{Verdicts: verdicts, Began: time.Now()})
}

// needsANewCheck checks that a finding halts anchoring only once a check has begun after the duty's next step, and
// that the duty asks for that check.
func needsANewCheck(t *testing.T, a *fakeReplica, m *Manager) {
	t.Helper()
	v := cursor.Verdict{Pair: cursor.LocalL1, Batch: 1, Finding: cursor.Foreign, Cause: cursor.CauseContradiction}
	setReport(m, v)
	runVerdictStep(t, m)
	runVerdictStep(t, m)
	if a.cursor.Halted(command.ScopeAnchoring) || len(m.Checker.due) == 0 {
		t.Errorf("after the old report: halts %+v, and %d checks are due", a.cursor.Halts(), len(m.Checker.due))
	}
	setReport(m, v)
	if runVerdictStep(t, m); !a.cursor.Halted(command.ScopeAnchoring) {
		t.Error("a new report halts nothing")
	}
}

func runVerdictStep(t *testing.T, m *Manager) {
	t.Helper()
	if _, err := m.verdicts.verdictStep(t.Context()); err != nil {
		t.Fatal(err)
	}
}

// The leader records an endpoint's answer in bounded, printable form: an error page must not take it down.
func TestVerdictsOfLongErrorsAreRecorded(t *testing.T) {
	a, m := newFakeReplica(t)
	page := "502 Bad Gateway: \xff" + strings.Repeat("\u00e9", cursor.MaxText)
	setReport(m, cursor.Verdict{Pair: cursor.LocalL1, Finding: cursor.Unknown, Cause: cursor.CauseUnreachable, Detail: page})
	runVerdictStep(t, m)
	v, ok := a.cursor.LastVerdict(cursor.LocalL1)
	if !ok || v.Finding != cursor.Unknown || !utf8.ValidString(v.Detail) || !strings.HasPrefix(v.Detail, "502 Bad Gateway: ?") {
		t.Errorf("recorded %v %+v", ok, v)
	}
}

// Verdicts are persisted when they change, not at every check.
func TestVerdictsAreRecordedWhenTheyChange(t *testing.T) {
	a, m := newFakeReplica(t)
	say := func(v cursor.Verdict, events int) {
		t.Helper()
		setReport(m, v)
		before := a.events
		for range 3 {
			runVerdictStep(t, m)
		}
		if a.events-before != events {
			t.Errorf("%v at batch %d: recorded %d times, want %d", v.Finding, v.Batch, a.events-before, events)
		}
	}
	say(cursor.Verdict{Pair: cursor.LocalL1, Batch: 1, Finding: cursor.Consistent, Cause: cursor.CauseNone}, 1)
	say(cursor.Verdict{Pair: cursor.LocalL1, Batch: 2, Finding: cursor.Consistent, Cause: cursor.CauseNone}, 0)
	say(cursor.Verdict{Pair: cursor.LocalL1, Finding: cursor.Unknown, Cause: cursor.CauseUnreachable, Detail: "a"}, 1)
	say(cursor.Verdict{Pair: cursor.LocalL1, Finding: cursor.Unknown, Cause: cursor.CauseUnreachable, Detail: "b"}, 0)
	say(cursor.Verdict{Pair: cursor.LocalL1, Batch: 2, Finding: cursor.Lagging, Cause: cursor.CauseLag}, 1)
	say(cursor.Verdict{Pair: cursor.LocalL1, Batch: 3, Finding: cursor.Consistent, Cause: cursor.CauseNone}, 1)
}

// Reverted batches do not count as committed again because L1 stops answering.
func TestARevertOutlastsAnOutage(t *testing.T) {
	a, m := newFakeReplica(t)
	a.cursor.Halt(cursor.ScopeAnchoring, "test", "none", cursor.Context{})
	for _, v := range []cursor.Verdict{
		{Pair: cursor.LocalL1, Batch: 1, Finding: cursor.Reverted, Cause: cursor.CauseWithdrawn},
		{Pair: cursor.LocalL1, Finding: cursor.Unknown, Cause: cursor.CauseUnreachable},
	} {
		setReport(m, v)
		runVerdictStep(t, m)
		if got, _ := a.cursor.LastVerdict(cursor.LocalL1); got.Finding != cursor.Reverted {
			t.Fatalf("after %s: %+v", v.Finding, got)
		}
	}
}

// A finding that lasts is logged once, and recorded at each interval. Lag is recorded and never logged.
func TestALastingFindingIsLoggedOnce(t *testing.T) {
	for _, c := range []struct {
		finding cursor.Finding
		cause   cursor.Cause
		lines   int
	}{{cursor.Unknown, cursor.CauseUnreachable, 1}, {cursor.Lagging, cursor.CauseLag, 0}} {
		synctest.Test(t, func(t *testing.T) {
			a, m := newFakeReplica(t)
			var out bytes.Buffer
			m.log, m.config.Interval = slog.New(slog.NewTextHandler(&out, nil)), time.Minute
			for n := range uint64(600) {
				setReport(m, cursor.Verdict{Pair: cursor.LocalL1, Batch: n, Finding: c.finding, Cause: c.cause})
				runVerdictStep(t, m)
				time.Sleep(time.Second)
			}
			if lines := strings.Count(out.String(), "\n"); lines != c.lines || a.events < 8 || a.events > 10 {
				t.Errorf("ten minutes of %v are %d lines and %d records:\n%s", c.finding, lines, a.events, &out)
			}
		})
	}
}

// Invariant 1: among replicas the majority is right. A minority's root is a verdict and does not stop anchoring:
// it would stay for ever, because the batch that shows it could never become final.
func TestMinorityOfReplicasDoesNotHaltAnchoring(t *testing.T) {
	a, m := newFakeReplica(t)
	for _, pair := range []cursor.Pair{cursor.Replicas, cursor.LocalZKVM} {
		setReport(m, cursor.Verdict{Pair: pair, Batch: 1, Finding: cursor.Divergent, Cause: cursor.CauseContradiction})
		runVerdictStep(t, m)
		if v, ok := a.cursor.LastVerdict(pair); !ok || v.Finding != cursor.Divergent || a.cursor.Halted(command.ScopeAnchoring) {
			t.Errorf("%v: verdict %+v, halts %+v", pair, v, a.cursor.Halts())
		}
	}
	setReport(m, cursor.Verdict{Pair: cursor.LocalL1, Batch: 1, Finding: cursor.Divergent, Cause: cursor.CauseContradiction})
	runVerdictStep(t, m)
	if !a.cursor.Halted(command.ScopeAnchoring) {
		t.Error("a divergence from L1 does not halt anchoring")
	}
}

// A halt that was ended stays ended until a check that began afterwards finds its cause again.
func TestReportFromBeforeAResumeDoesNotHaltAgain(t *testing.T) {
	a, m := newFakeReplica(t)
	step := func(what string, halted bool) {
		t.Helper()
		runVerdictStep(t, m)
		if a.cursor.Halted(command.ScopeAnchoring) != halted {
			t.Errorf("%s: halts %+v", what, a.cursor.Halts())
		}
	}
	say := func(batch uint64, f cursor.Finding) {
		cause := cursor.CauseNone
		if f.Stops() {
			cause = cursor.CauseContradiction
		}
		setReport(m, cursor.Verdict{Pair: cursor.LocalL1, Batch: batch, Finding: f, Cause: cause})
	}
	say(1, cursor.Foreign)
	step("a foreign batch", true)
	step("still", true)
	if err := a.cursor.Resume(command.ScopeAnchoring, "reverted by the guardian", cursor.Context{}); err != nil {
		t.Fatal(err)
	}
	step("the report from before", false)
	step("the same report again", false)
	say(1, cursor.Consistent)
	step("the cause is gone", false)
	say(2, cursor.Foreign)
	step("another cause", true)
}

// A whole reconciliation, with the start and the end of its halts, can lie between two steps.
func TestReportFromBeforeAReconciliationDoesNotHalt(t *testing.T) {
	a, m := newFakeReplica(t)
	plan := cursor.Plan{Action: cursor.ActionReanchor, Who: "operator"}
	for i, e := range []cursor.Event{
		cursor.Planned{Plan: plan}, cursor.Stepped{Digest: plan.Digest(), Step: "end", Outcome: cursor.Done},
	} {
		if err := a.cursor.Apply(e, cursor.Context{Index: uint64(7 + i)}); err != nil {
			t.Fatal(err)
		}
	}
	needsANewCheck(t, a, m)
}

// A report from before the leadership halts nothing: the replica may have been behind, and compared batches that a rollback
// removed.
func TestReportFromBeforeALeadershipDoesNotHalt(t *testing.T) {
	a, m := newFakeReplica(t)
	m.term.Store(3)
	needsANewCheck(t, a, m)
}

// A report from before a revert does not deny it. But one new check is enough for a new leader to end its verdict.
func TestARevertEndsWithTheFirstNewCheck(t *testing.T) {
	a, m := newFakeReplica(t)
	agrees := cursor.Verdict{Pair: cursor.LocalL1, Finding: cursor.Consistent, Cause: cursor.CauseNone}
	step := func(what string, want cursor.Finding) {
		t.Helper()
		runVerdictStep(t, m)
		if v, _ := a.cursor.LastVerdict(cursor.LocalL1); v.Finding != want {
			t.Errorf("%s: the verdict is %s, want %s", what, v.Finding, want)
		}
	}
	setReport(m, agrees)
	revert := cursor.Verdict{Pair: cursor.LocalL1, Batch: 1, Finding: cursor.Reverted, Cause: cursor.CauseWithdrawn}
	if err := a.cursor.Apply(revert, cursor.Context{Index: 7}); err != nil {
		t.Fatal(err)
	}
	step("the report from before the revert", cursor.Reverted)
	m.term.Store(3)
	step("a new leader", cursor.Reverted)
	setReport(m, agrees)
	step("its first check", cursor.Consistent)
}

// A transient finding is recorded once it has lasted for an interval. A fatal finding, and the end of a finding, are recorded at
// once.
func TestTransientFindingsAreRecordedOnceTheyStand(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, m := newFakeReplica(t)
		m.config.Interval = time.Second
		say := func(v cursor.Verdict, events int) {
			t.Helper()
			setReport(m, v)
			before := a.events
			runVerdictStep(t, m)
			if a.events-before != events {
				t.Errorf("%v for %v: recorded %d times, want %d", v.Finding, v.Cause, a.events-before, events)
			}
		}
		well := cursor.Verdict{Pair: cursor.LocalL1, Finding: cursor.Consistent, Cause: cursor.CauseNone}
		silent := cursor.Verdict{Pair: cursor.LocalL1, Finding: cursor.Unknown, Cause: cursor.CauseUnreachable}
		foreign := cursor.Verdict{Pair: cursor.LocalL1, Batch: 2, Finding: cursor.Foreign, Cause: cursor.CauseContradiction}
		say(well, 1)
		say(silent, 0)
		time.Sleep(900 * time.Millisecond)
		say(silent, 0)
		say(well, 0)
		say(silent, 0)
		time.Sleep(900 * time.Millisecond)
		say(silent, 0) // it was well in between
		time.Sleep(100 * time.Millisecond)
		say(silent, 1)
		say(foreign, 1)
		say(well, 1)
	})
}

// The majority decides which replica's L1 endpoint is wrong, and an audit halts nothing.
func TestAuditsNameWhoseL1IsWrong(t *testing.T) {
	agrees := func(node string) cluster.Audit { return cluster.Audit{Node: node, Agrees: true} }
	against := func(node string) cluster.Audit {
		return cluster.Audit{Node: node, What: "follow_point", Batch: 3, Block: 9, Detail: "block 9 is x, not y"}
	}
	for _, c := range []struct {
		name    string
		said    []cluster.Audit
		finding cursor.Finding
		detail  string
	}{
		{"nobody audits", nil, 0, ""},
		{"all agree", []cluster.Audit{agrees("b"), agrees("c")}, cursor.Consistent, ""},
		{"two against the leader", []cluster.Audit{against("b"), against("c")}, cursor.Divergent, "the L1 of leader a is wrong: b, c contradict it"},
		{"one against the others", []cluster.Audit{against("b"), agrees("c")}, cursor.Divergent, "the L1 of b is wrong: leader a and the others agree"},
		{"one alone", []cluster.Audit{against("c")}, cursor.Divergent, "the L1 of leader a or that of c is wrong"},
	} {
		t.Run(c.name, func(t *testing.T) {
			a, m := newFakeReplica(t)
			m.config.NodeID, a.audits = "a", c.said
			setReport(m)
			runVerdictStep(t, m)
			v, _ := a.cursor.LastVerdict(cursor.Audit)
			if v.Finding != c.finding || !strings.HasPrefix(v.Detail, c.detail) || a.cursor.Halted(command.ScopeAnchoring) {
				t.Errorf("verdict %+v, halts %+v", v, a.cursor.Halts())
			}
		})
	}
}

// The leader corrects an accusation as soon as more replicas have reported. It does not record the verdict again when only the
// block in question changes.
func TestAnAccusationIsCorrected(t *testing.T) {
	said := func(node string, block string) cluster.Audit {
		return cluster.Audit{Node: node, Agrees: block == "", What: "follow_point", Batch: 3, Detail: block}
	}
	a, m := newFakeReplica(t)
	m.config.NodeID = "a"
	setReport(m)
	for _, c := range []struct {
		said   []cluster.Audit
		detail string
		events int
	}{
		{[]cluster.Audit{said("b", "block 9 is x")}, "the L1 of leader a or that of b is wrong", 1},
		{[]cluster.Audit{said("b", "block 10 is y")}, "the L1 of leader a or that of b is wrong", 0},
		{[]cluster.Audit{said("b", "block 11 is z"), said("c", "")}, "the L1 of b is wrong", 1},
		{[]cluster.Audit{said("b", "block 12 is z"), said("c", "block 12 is z")}, "the L1 of leader a is wrong", 1},
		{[]cluster.Audit{said("b", "block 13 is z"), said("c", "block 13 is z")}, "the L1 of leader a is wrong", 0},
	} {
		a.audits = c.said
		before := a.events
		runVerdictStep(t, m)
		v, _ := a.cursor.LastVerdict(cursor.Audit)
		if !strings.HasPrefix(v.Detail, c.detail) || a.events-before != c.events {
			t.Errorf("%d events, %q; want %d, %q", a.events-before, v.Detail, c.events, c.detail)
		}
	}
}
