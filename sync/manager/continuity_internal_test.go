package manager

import (
	"context"
	"errors"
	"syscall"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/archive"
	"github.com/holdfast-rollup/holdfast/sync/consistency"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
	"github.com/holdfast-rollup/holdfast/sync/layer1/signer"
	"github.com/holdfast-rollup/holdfast/sync/manager/internal/oldercopy"
)

// accept applies one transition at a time of the log, and returns the mark that a leader would then write.
func (l *loneLeader) accept(atMs int64) archive.Mark {
	l.t.Helper()
	n := l.m.Status().Heads.Applied + 1
	asset := command.Transition{
		Kind: command.RegisterAsset, Asset: uint32(n), Decimals: 2, Address: command.Address{byte(n)},
	}
	l.apply(command.TypeEntry, batch.EncodeEntry(nil, &command.Entry{
		TimeMs: atMs, Submissions: []command.Submission{{Session: l.session, Sequence: n, Transition: asset}},
	}))
	s := l.m.Status()
	return archive.Mark{Index: s.Index, Sequence: s.Heads.Applied, Batch: s.Open.Number - 1, TimeMs: atMs}
}

// restarted returns the manager of a new process on the same state, after its first look.
func restarted(t *testing.T, m *Manager, found traces) *Manager {
	t.Helper()
	m = managerOf(t, m.config, m.parts)
	m.continuity.enter(oldercopy.Unchecked)
	m.continuity.first.Do(func() { m.continuity.found.Store(&found) })
	return m
}

// An older copy that has passed the mark while the archive was away publishes nothing, and a later process sees that
// the mark is of another history. Every mark of its own history passes, however old.
func TestAnOlderCopyThatPassedTheMarkIsFound(t *testing.T) {
	l, m := newLoneLeader(t, Config{}, da.Config{Primary: da.ProviderArchive, ArchiveURL: "mem://"})
	l.seal(1)
	own := []archive.Mark{l.accept(1000)}
	l.aheadMs = 10_000 - l.TimeMs()
	m = restarted(t, m, traces{markErr: da.ErrUnreachable})
	if m.IntakeRefusal() == "" {
		t.Error("an order may enter the open batch of the copy")
	}
	if m.continuity.begin(t.Context()); m.IntakeRefusal() != "" {
		t.Errorf("without the archive: %s", m.IntakeRefusal())
	}
	publish := m.publisher.publishDuties(m.continuity)[0]
	if _, err := publish.Step(t.Context()); err == nil || l.m.Status().Heads.Published > 0 {
		t.Errorf("published before the marks were read: %v", err)
	}
	if !m.continuity.gather(&traces{mark: own[0]}).AwaitsSeal() {
		t.Fatal("the open batch was not cut")
	}
	l.apply(command.TypeSeal, command.Seal{Number: 2, ProgramVersion: 1}.Append(nil))
	own = append(own, l.accept(60_000), l.accept(61_000), l.accept(70_000))
	index := own[1].Index
	for _, stage := range []string{"open", "sealed"} {
		for name, mark := range map[string]archive.Mark{
			"earlier":         {Sequence: 3, Batch: 1, Index: index, TimeMs: 2000},
			"of a longer log": {Sequence: 3, Batch: 2, Index: index + 100, TimeMs: 90_000},
		} {
			if next := restarted(t, m, traces{mark: mark}); next.IntakeRefusal() == "" {
				t.Errorf("%s batch: a foreign mark passes: %s", stage, name)
			}
		}
		for _, mark := range own {
			next := restarted(t, m, traces{mark: mark})
			if next.continuity.begin(t.Context()); !next.continuity.confirmed() {
				t.Errorf("%s batch: its own mark %+v is refused", stage, mark)
			}
		}
		if stage == "open" {
			l.apply(command.TypeSeal, command.Seal{Number: 3, ProgramVersion: 1}.Append(nil))
		}
	}
	other := archive.Mark{Sequence: 3, Batch: 3, Index: index, TimeMs: 90_000}
	if m.continuity.gather(&traces{mark: other}).MarkSign() == oldercopy.None {
		t.Error("a mark with other batches passes")
	}
}

// leaderOfTwoBatches returns a process that has made its first look, and can look again if the test sets askL1.
func leaderOfTwoBatches(t *testing.T, found traces) (*loneLeader, *Manager) {
	t.Helper()
	client, err := layer1.NewClient(layer1.ClientConfig{Endpoints: []string{"http://127.0.0.1"}, ChainID: 1337})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	signer, err := signer.NewKey(embedded.DevKey(0))
	if err != nil {
		t.Fatal(err)
	}
	providers := da.Config{Primary: da.ProviderArchive, ArchiveURL: "mem://"}
	l, m := newLoneLeader(t, Config{Strategy: consistency.L1Wins}, providers)
	l.seal(1)
	l.seal(2)
	m = restarted(t, m, found)
	m.l1 = &l1Reader{config: L1Config{Client: client, Submitter: signer}}
	return l, m
}

func TestALeadershipThatEndsDuringALookClearsNothing(t *testing.T) {
	for want, first := range map[oldercopy.Stage]traces{
		oldercopy.Behind: {l1Batch: 3}, oldercopy.Undecided: {markErr: da.ErrUnreachable},
	} {
		_, m := leaderOfTwoBatches(t, first)
		c := m.continuity
		for range 2 {
			ctx, end := context.WithCancel(t.Context())
			c.askL1 = func(context.Context) uint64 { end(); return 0 }
			c.begin(ctx)
			if err := c.step(ctx); err == nil || oldercopy.Stage(c.stage.Load()) != want {
				t.Errorf("stage %d, want %d: %v", c.stage.Load(), want, err)
			}
			end()
		}
	}
}

// fullDisk is a leader that can record nothing.
type fullDisk struct{ Cluster }

func (fullDisk) Propose(context.Context, command.Type, []byte) (*fsm.Result, error) {
	return nil, syscall.ENOSPC
}

func TestOrdersAreRefusedWhileTheHaltForL1IsRetried(t *testing.T) {
	l, m := leaderOfTwoBatches(t, traces{markErr: da.ErrUnreachable})
	m.continuity.begin(t.Context())
	m.parts.Cluster = fullDisk{l}
	var refusal string
	m.continuity.askL1 = func(context.Context) uint64 { refusal = m.IntakeRefusal(); return 3 }
	for _, refused := range []bool{false, true} {
		if err := m.continuity.step(t.Context()); !errors.Is(err, syscall.ENOSPC) || (refusal != "") != refused {
			t.Errorf("refusal %q, want one: %t; %v", refusal, refused, err)
		}
	}
}

// writeMark leaves a mark in the archive, as an earlier leader has.
func writeMark(t *testing.T, m *Manager, mark archive.Mark) {
	t.Helper()
	l1 := m.l1.config
	mark.Lineage, mark.Term = m.parts.Machine.Status().Lineage, 1
	by := archive.Authority{ChainID: l1.Client.ChainID(), Contract: l1.Contract}
	if err := archive.WriteMark(t.Context(), m.parts.DA.Archive(), l1.Submitter, by, mark); err != nil {
		t.Fatal(err)
	}
}

// The archive is away when the process starts. It returns after a reorg has rolled the state back.
func TestARollbackDoesNotHideAnOlderCopy(t *testing.T) {
	for name, c := range map[string]struct {
		lost, taken     uint64 // transitions that only the mark has, and that the state takes before the rollback
		restarts, halts bool
	}{
		"the whole history":                  {0, 2, false, false},
		"the whole history, after a restart": {0, 2, true, false},
		"a copy that passed the mark":        {1, 2, false, true},
		"a shorter copy, after a restart":    {3, 2, true, true},
	} {
		away := traces{markErr: da.ErrUnreachable}
		l, m := leaderOfTwoBatches(t, away)
		s := l.m.Status()
		mark := archive.Mark{Index: s.Index + min(c.lost, 1), Sequence: s.Heads.Applied + c.lost, Batch: 2, TimeMs: 1}
		m.continuity.begin(t.Context())
		for range c.taken {
			l.accept(60_000)
		}
		l.apply(command.TypeRollback, command.Rollback{ToBatch: 1, Reason: "a reorg"}.Append(nil))
		if l1 := m.l1; c.restarts {
			m = restarted(t, m, away)
			m.l1 = l1
			m.continuity.begin(t.Context())
		}
		writeMark(t, m, mark)
		m.continuity.askL1 = func(context.Context) uint64 { return 1 }
		if err := m.continuity.step(t.Context()); err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		halted := l.m.Cursor().HaltedFor(cursor.HaltOlderCopy) == bothScopes
		if halted != c.halts || m.continuity.confirmed() == c.halts {
			t.Errorf("%s: stage %d, halts %+v", name, m.continuity.stage.Load(), l.m.Cursor().Halts())
		}
	}
}

// The archive may take long, and what L1 said before would then be out of date.
func TestL1IsAskedAfterTheArchive(t *testing.T) {
	_, m := leaderOfTwoBatches(t, traces{markErr: da.ErrUnreachable})
	m.continuity.askL1 = func(context.Context) uint64 {
		writeMark(t, m, archive.Mark{Sequence: 1, TimeMs: 1})
		return 0
	}
	m.continuity.begin(t.Context())
	if found, err := m.continuity.lookAgain(t.Context()); err != nil || found.mark.Sequence != 0 {
		t.Errorf("the archive was read last: %+v, %v", found, err)
	}
}

// A reorg takes a batch from L1, and then from the state. An answer that L1 gave before shows no older copy, but a
// later one does: the batch has returned, and the history may have gone on from it.
func TestL1IsComparedWithTheStateOfItsTime(t *testing.T) {
	for name, halts := range map[string]bool{"rolled back before the question": true, "rolled back meanwhile": false} {
		l, m := leaderOfTwoBatches(t, traces{markErr: da.ErrUnreachable, l1Batch: 2})
		m.continuity.begin(t.Context())
		rollBack := func() { l.apply(command.TypeRollback, command.Rollback{ToBatch: 1, Reason: "a reorg"}.Append(nil)) }
		if halts {
			rollBack()
		}
		m.continuity.askL1 = func(context.Context) uint64 {
			if !halts {
				rollBack()
			}
			if why := m.IntakeRefusal(); why != "" {
				t.Errorf("%s: the first look still counts: %s", name, why)
			}
			return 2
		}
		if err := m.continuity.step(t.Context()); err != nil || !m.continuity.confirmed() {
			t.Fatalf("%s: not confirmed: %v", name, err)
		}
		if cur := l.m.Cursor(); (cur.HaltedFor(cursor.HaltL1Differs) == bothScopes) != halts {
			t.Errorf("%s: the halts are %+v", name, cur.Halts())
		}
	}
}
