package recovery_test

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-rollup/holdfast/cluster/storage"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/session"
	"github.com/holdfast-rollup/holdfast/sync/archive"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/recovery"
)

// newDecidingWorld is a world at a minimum version, whose first batch is on L1.
func newDecidingWorld(t *testing.T, minVersion uint32) *world {
	t.Helper()
	w := newWorld(t, da.ProviderArchive, batch.PayloadTransitions)
	w.batch(0)
	w.anchor(1)
	w.must(command.TypeActivate, command.Activate{MinVersion: minVersion, ProgramVersion: 1, AtBatch: 2}.Append(nil))
	return w
}

func (w *world) decide(events ...cursor.Event) {
	w.t.Helper()
	for _, e := range events {
		w.must(command.TypeCursor, cursor.Append(nil, e))
	}
}

func (w *world) halt(scope command.Scope) {
	w.t.Helper()
	w.must(command.TypeHalt, command.Halt{Scope: scope, Reason: "operator: theft", TimeMs: w.now()}.Append(nil))
}

// record writes the decisions as a leader does.
func (w *world) record(account int) {
	w.t.Helper()
	w.check(archive.WriteDecisions(w.t.Context(), w.set.Archive(), w.signer(account), 1, w.m.Decisions()))
}

// withdraw withdraws 10 units under an idempotency key.
func (w *world) withdraw(key string) session.Receipt {
	w.t.Helper()
	return w.submitOnce(key, command.Transition{
		Kind: command.Withdraw, Account: 1, Asset: 1, Amount: 10, Address: command.Address{9},
	})
}

func (w *world) submitOnce(key string, t command.Transition) session.Receipt {
	w.t.Helper()
	subs := []command.Submission{{Key: session.NewKey("script", key), Transition: t}}
	body := command.AppendClaims(command.AppendKeys(nil, subs), subs)
	body = batch.EncodeEntry(body, &command.Entry{TimeMs: w.now(), Submissions: subs})
	return w.must(command.TypeKeyedEntry, body).Receipts[0]
}

// copies are a backup and a data directory of one moment.
type copies struct {
	backup   *archive.Backup
	survivor string
}

func (w *world) copies() (c copies) {
	w.t.Helper()
	c.backup, _ = w.backUp(w.t.TempDir(), false)
	c.survivor = filepath.Join(w.t.TempDir(), "data")
	seed := w.config("").Cluster
	seed.Lineage, seed.Index, seed.Term = w.m.Position().Lineage, w.index, 1
	w.check(storage.Seed(c.survivor, seed, func(out io.Writer) error {
		_, err := out.Write(w.snapshot())
		return err
	}))
	return c
}

// recoverBy recovers without a take-over, so that one history serves for every way. It returns the recovered world.
func (w *world) recoverBy(way string, from copies) (*world, *recovery.Report) {
	w.t.Helper()
	ctx, c := w.t.Context(), w.config(filepath.Join(w.t.TempDir(), "data"))
	c.TakeOver, c.Genesis.MinVersion = nil, fsm.Version
	var plan interface {
		Run(context.Context) (*recovery.Report, error)
	}
	var err error
	switch way {
	case "l1":
		plan, err = recovery.PlanL1(ctx, c, recovery.Target{Kind: recovery.ToLatest}, "")
	case "da":
		plan, err = recovery.PlanDA(ctx, c, w.m.Position().Root)
	case "restore":
		plan, err = recovery.NewPlan(ctx, c, restoreOf(from.backup))
	default:
		plan, err = recovery.NewPlan(ctx, c, stateOf(from.survivor))
	}
	w.check(err)
	if p, ok := plan.(interface{ Close() }); ok {
		defer p.Close()
	}
	report, err := plan.Run(ctx)
	w.check(err)
	next := *w
	next.m = w.recovered(c.Directory)
	next.index, next.ms = next.m.Position().Index, next.m.Status().ClockMs
	return &next, report
}

// The decisions are newer than every checkpoint, the backup and the survivor.
func TestDecisionsSurviveEveryRecovery(t *testing.T) {
	t.Parallel()
	for _, minVersion := range []uint32{fsm.Cores, fsm.Version} {
		w := newDecidingWorld(t, minVersion)
		old := w.copies()
		w.decide(cursor.WithdrawalLimited{Asset: 1, Daily: 25},
			cursor.Named{Listing: cursor.Listing{ID: 1}, Symbol: "ETH"},
			cursor.Configured{Setting: cursor.SettingCoreRequired, Value: 1})
		w.withdraw("")
		w.batch(0)
		w.rollBack(1)
		w.must(command.TypeActivate,
			command.Activate{MinVersion: minVersion, ProgramVersion: 2, AtBatch: 2}.Append(nil))
		terms := command.LeaseTerms{Holder: "a", Mode: command.Checked, DurationMs: 5000}
		w.must(command.TypeLead, command.Lead{Nonce: [16]byte{1}, Owner: "a", Terms: terms}.Append(nil))
		w.halt(cursor.ScopeIntake)
		w.record(submitter)
		for _, way := range []string{"l1", "da", "restore", "quorum"} {
			got, report := w.recoverBy(way, old)
			s, c := got.m.Status(), got.m.Cursor()
			var text strings.Builder
			w.check(report.Text(&text))
			for what, kept := range map[string]bool{
				"versions": s.MinVersion == max(minVersion, fsm.BaseVersion) && s.ProgramVersion == 2,
				"lease":    s.Lease.State == fsm.LeaseEnded && s.Lease.Epoch == 1,
				"limit":    slices.Equal(c.Outflows(got.ms), []cursor.Outflow{{Asset: 1, Daily: 25, Withdrawn: 10}}),
				"setting":  c.CoreRequired(),
				"symbol":   c.Symbol(cursor.Listing{ID: 1}) == "ETH",
				"rollback": s.Batch == 1 && len(c.Rollbacks()) == 1 && c.Rollbacks()[0].Index <= s.Index,
				"halt":     s.IntakeHalted && strings.Contains(c.Halts()[0].Reason, "theft"),
				"closed":   c.HaltedFor(cursor.HaltRecovered) == cursor.ScopeIntake|cursor.ScopeAnchoring,
				"report":   strings.Contains(text.String(), "asset 1: 25 a day") && report.Decisions.Halted,
			} {
				if !kept {
					t.Errorf("%s at minimum version %d: %s\n%s", way, minVersion, what, &text)
				}
			}
		}
	}
}

func TestNoRecoveryAnchorsWhatWasHeldBack(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		keepFromL1 func(w *world)
		held       []string
	}{
		"nothing":  {func(*world) {}, nil},
		"a revert": {func(w *world) { w.anchor(2); w.revert(1) }, []string{"restore", "quorum"}},
		"an undone revert": {func(w *world) {
			w.anchor(2)
			w.decide(cursor.Verdict{
				Pair: cursor.LocalL1, Batch: 2, Finding: cursor.Reverted, Cause: cursor.CauseWithdrawn,
				Detail: "batch 2 had landed, L1 now holds 1",
			})
		}, []string{"l1", "restore"}},
		"a halt":     {func(w *world) { w.halt(cursor.ScopeAnchoring) }, []string{"restore", "quorum"}},
		"a rollback": {func(w *world) { w.rollBack(1) }, []string{"quorum"}},
		"a dispute": {func(w *world) {
			b, _ := w.m.Cursor().Batch(2)
			w.decide(cursor.Configured{Setting: cursor.SettingCoreRequired, Value: 1},
				cursor.Configured{Setting: cursor.SettingCoreName, Text: "a"},
				cursor.Attested{Core: "a", Batch: 2, Sealed: b.HeaderHash, TimeMs: w.now()})
		}, []string{"restore", "quorum"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newDecidingWorld(t, fsm.Cores)
			w.withdraw("")
			old := w.copies()
			w.batch(5)
			c.keepFromL1(w)
			w.record(submitter)
			for _, way := range []string{"l1", "restore", "quorum"} {
				if way == "quorum" && name == "an undone revert" {
					continue // the survivor is behind L1
				}
				got, report := w.recoverBy(way, old)
				want, cur := slices.Contains(c.held, way), got.m.Cursor()
				if cur.HaltedFor(cursor.HaltHeldBack)&cursor.ScopeAnchoring != 0 != want ||
					cur.OnlyClosed() == want || report.Decisions.HeldBack == 2 != want {
					t.Errorf("%s: halts %+v, report %+v", way, cur.Halts(), report.Decisions)
				}
			}
		})
	}
}

// Invariant 17. No source can show that it has the last halt, so a complete archive opens no cluster either.
func TestEveryRecoveredClusterBeginsClosed(t *testing.T) {
	t.Parallel()
	w := newDecidingWorld(t, fsm.Version)
	w.batch(5)
	w.anchor(2)
	w.mark()
	w.record(submitter)
	current := w.copies()
	for _, way := range []string{"l1", "restore", "quorum"} {
		got, report := w.recoverBy(way, current)
		if c := got.m.Cursor(); !c.OnlyClosed() || !c.Halted(cursor.ScopeAnchoring) || report.Decisions.Halted {
			t.Errorf("%s: halts %+v, report %+v", way, c.Halts(), report.Decisions)
		}
		for kind, want := range map[command.Kind]session.Status{
			command.Cancel: session.Executed, command.CancelAll: session.Executed, command.UpdateMarket: session.Executed,
			command.Place: session.Halted, command.Amend: session.Halted, command.Withdraw: session.Halted,
		} {
			if r := got.submitOnce(kind.String(), command.Transition{Kind: kind}); r.Status != want {
				t.Errorf("%s: %s is %s, want %s", way, kind, r.Status, want)
			}
		}
		got.halt(cursor.ScopeIntake)
		if r := got.submitOnce("halted", command.Transition{Kind: command.Cancel}); r.Status != session.Halted {
			t.Errorf("%s: a cancel during the operator's halt is %s", way, r.Status)
		}
	}
}

// resumed ends the recovery's halt of intake.
func (w *world) resumed() *world {
	w.t.Helper()
	w.decide(cursor.Resuming{Scope: cursor.ScopeIntake, Kinds: []cursor.HaltKind{cursor.HaltRecovered}})
	return w
}

// The archive keeps a batch that was rolled back, and only the record of a replaced key says so.
func TestAFormerKeysRollbackHoldsItsBatchBack(t *testing.T) {
	t.Parallel()
	w := newDecidingWorld(t, fsm.Version)
	old := w.copies()
	w.batch(5)
	w.rollBack(1)
	w.record(prover)
	if _, report := w.recoverBy("restore", old); report.Decisions.HeldBack != 2 ||
		!slices.Contains(report.Decisions.Warnings, "batch 2 is part of the state, although a rollback removed it") {
		t.Errorf("%+v", report.Decisions)
	}
}

// Only the submitter's record counts, and only that of a lineage that has had the contract.
func TestWhoseDecisionsCount(t *testing.T) {
	t.Parallel()
	w := newDecidingWorld(t, fsm.Version)
	expect := func(when string, daily uint64) *world {
		t.Helper()
		got, report := w.recoverBy("l1", copies{})
		c, unknown := got.m.Cursor(), daily == 0
		if append(c.Outflows(0), cursor.Outflow{})[0].Daily != daily || report.Decisions.Unknown != unknown {
			t.Errorf("%s: limits %v, report %+v", when, c.Outflows(0), report.Decisions)
		}
		return got
	}
	w.decide(cursor.WithdrawalLimited{Asset: 1, Daily: 1})
	w.record(prover)
	expect("signed by another account", 0)
	w.record(submitter)
	trial := expect("signed by the submitter", 1)
	trial.decide(cursor.WithdrawalLimited{Asset: 1, Daily: 2})
	trial.record(submitter)
	trial.checkpoint()
	expect("after a trial", 1)
	first, _ := w.m.Cursor().Batch(1)
	for _, lineage := range [][16]byte{trial.m.Position().Lineage, {99}} { // the second never runs
		_, err := w.contract.Send(t.Context(), w.signer(guardian),
			w.contract.TakeOverOrder(lineage, 1, first.HeaderHash))
		w.check(err)
		expect("after a take-over", 2)
	}
}

// Invariants 6 and 8. A key is kept if and only if the recovered history has its transition.
func TestKeysAndOutflowFollowTheRecoveredHistory(t *testing.T) {
	t.Parallel()
	w := newDecidingWorld(t, fsm.Version)
	expect := func(of *world, key string, want session.Status) {
		t.Helper()
		if r := of.withdraw(key); r.Status != want || r.Index > of.index {
			t.Errorf("key %s: %s at index %d, want %s", key, r.Status, r.Index, want)
		}
	}
	w.decide(cursor.WithdrawalLimited{Asset: 1, Daily: 1000})
	w.withdraw("open")
	w.checkpoint()
	w.record(submitter)
	w.withdraw("later")
	w.batch(0)
	w.mark()
	w.anchor(2)
	got, _ := w.recoverBy("l1", copies{})
	if o := got.m.Cursor().Outflows(got.ms); len(o) != 1 || o[0].Withdrawn != 20 {
		t.Errorf("the outflow is %v", o)
	}
	expect(got, "open", session.Duplicate)
	got.rollBack(1)
	expect(got, "open", session.Reverted)

	w.withdraw("lost")
	w.batch(0)
	old := w.copies() // ahead of L1, so the book cannot start there
	got, _ = w.recoverBy("l1", old)
	expect(got, "later", session.Duplicate)
	expect(got.resumed(), "lost", session.Executed)
	w.mark()
	got, _ = w.recoverBy("restore", old)
	expect(got, "lost", session.Duplicate)
}

// Without a record, only a checkpoint can contradict a backup. So the report names one that may be newer.
func TestAnUnreadableCheckpointIsReported(t *testing.T) {
	t.Parallel()
	w := newDecidingWorld(t, fsm.Version)
	before := w.copies()
	w.halt(cursor.ScopeIntake)
	w.checkpoint()
	after := w.copies()
	for _, damaged := range []string{"nothing", "chunks/*/*", "checkpoints/*"} {
		files, _ := filepath.Glob(filepath.Join(w.archive, damaged))
		for _, file := range files {
			w.check(os.Truncate(file, 9))
		}
		for backup, want := range map[*archive.Backup]bool{before.backup: damaged != "nothing", after.backup: false} {
			plan, err := recovery.NewPlan(t.Context(), w.config(filepath.Join(t.TempDir(), "data")), restoreOf(backup))
			w.check(err)
			w.check(plan.Check(t.Context()))
			ofCheckpoint := func(r recovery.Refusal) bool { return strings.HasPrefix(r.What, "checkpoint ") }
			if refused := plan.DryRun().Refused; want && !slices.ContainsFunc(refused, ofCheckpoint) {
				t.Errorf("with %s damaged: %+v", damaged, refused)
			}
			plan.Close()
		}
	}
}

// onRepeat is a log that calls itself when a read is about to be repeated.
type onRepeat func()

func (f onRepeat) Write(line []byte) (int, error) {
	if strings.Contains(string(line), "reading it again") {
		f()
	}
	return len(line), nil
}

func TestAFailedReadOfDecisionsIsRepeated(t *testing.T) {
	t.Parallel()
	w := newDecidingWorld(t, fsm.Version)
	w.batch(3) // ahead of L1, so the book cannot start at the checkpoint
	w.checkpoint()
	ofRecords := func(r recovery.Refusal) bool { return r.What == "the records of decisions" }
	for _, c := range []struct {
		broken, source string
		heals          bool
	}{
		{"chunks", "checkpoint", true},
		{"decisions", "record", true},
		{"decisions", "checkpoint", false},
	} {
		path, aside := filepath.Join(w.archive, c.broken), filepath.Join(t.TempDir(), "aside")
		w.check(errors.Join(os.Rename(path, aside), os.Symlink(path, path)))
		config := w.config(filepath.Join(t.TempDir(), "data"))
		config.TakeOver = nil
		config.Logger = slog.New(slog.NewTextHandler(onRepeat(func() {
			if c.heals {
				w.check(errors.Join(os.Remove(path), os.Rename(aside, path)))
			}
		}), nil))
		plan, err := recovery.PlanL1(t.Context(), config, recovery.Target{Kind: recovery.ToLatest}, "")
		w.check(err)
		report, err := plan.Run(t.Context())
		w.check(err)
		if d := report.Decisions; slices.ContainsFunc(report.Refused, ofRecords) == c.heals || !strings.Contains(d.Source, c.source) {
			t.Fatalf("%+v: %+v", c, d)
		}
		if c.heals {
			w.halt(cursor.ScopeIntake)
			w.record(submitter)
		}
	}
}

// Only the submitter's word counts that the cluster ran a later release. Anybody else could stop every recovery with it.
func TestAStrangersRecordOfALaterReleaseStopsNoRecovery(t *testing.T) {
	t.Parallel()
	w := newDecidingWorld(t, fsm.Version)
	w.batch(3)
	later := w.m.Decisions()
	later.MinVersion = fsm.Version + 1
	for account, want := range map[int]error{prover: nil, submitter: fsm.ErrMinVersion} {
		w.check(archive.WriteDecisions(t.Context(), w.set.Archive(), w.signer(account), 1, later))
		plan, err := recovery.NewPlan(t.Context(), w.config(t.TempDir()), recovery.Request{})
		if err == nil {
			err = plan.Check(t.Context())
			plan.Close()
		}
		if !errors.Is(err, want) {
			t.Errorf("signed by account %d: %v, want %v", account, err, want)
		}
	}
}
