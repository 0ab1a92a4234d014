package manager_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/sync/archive"
	"github.com/holdfast-rollup/holdfast/sync/consistency"
	"github.com/holdfast-rollup/holdfast/sync/remedy"
)

// restartAll stops all replicas, changes their directories, and starts them.
func (r *rig) restartAll(change func(x *replica)) {
	r.t.Helper()
	for _, x := range r.replicas {
		r.close(x)
	}
	for _, x := range r.replicas {
		change(x)
	}
	for _, x := range r.replicas {
		r.open(x)
	}
}

func (r *rig) awaitMark() {
	r.t.Helper()
	r.eventually("a mark of the newest transition", func() bool {
		s, mark := r.leader().machine.Status(), r.leader().manager.Keeper.RecoveryStatus().Mark
		return mark.Sequence == s.Heads.Applied && mark.Batch == s.Batch
	})
}

// Invariant 6: replicas that all come back from older copies take no order until an operator decides, whichever of them
// leads. After that decision, a later start does not halt again.
func TestOlderCopiesHaltUntilAnOperatorDecides(t *testing.T) {
	t.Parallel()
	r, copies := startRig(&rig{t: t, marks: true, strategy: consistency.L1Wins}), t.TempDir()
	r.submit(20)
	r.awaitFinal()
	r.restartAll(func(x *replica) { r.check(os.CopyFS(filepath.Join(copies, x.id), os.DirFS(x.dir))) })
	// These batches stay off L1, so that only the mark shows them.
	r.propose(command.TypeHalt, command.Halt{Scope: command.ScopeAnchoring, Reason: "test", Exit: "none"}.Append(nil))
	r.submit(20)
	r.awaitMark()
	r.restartAll(func(x *replica) {
		r.check(os.RemoveAll(x.dir))
		r.check(os.CopyFS(x.dir, os.DirFS(filepath.Join(copies, x.id))))
	})
	for range 2 {
		if x := r.leader(); x.manager.IntakeRefusal() == "" && !x.machine.Status().IntakeHalted {
			t.Fatalf("%s takes orders on the older state", x.id)
		}
		r.awaitHalt(command.ScopeIntake | command.ScopeAnchoring)
		r.failover()
	}
	if h := remedy.Causes(r.cursor())[0]; !strings.Contains(h.Reason, "older copies") || !strings.Contains(h.Exit, "recover --config") {
		t.Errorf("the halt is %+v", h)
	}
	resume := command.Resume{Scope: command.ScopeIntake | command.ScopeAnchoring, Reason: "test"}
	r.propose(command.TypeResume, resume.Append(nil))
	r.awaitMark()
	r.restartAll(func(*replica) {})
	r.awaitMark()
	if halts := remedy.Causes(r.cursor()); len(halts) > 0 || r.leader().manager.IntakeRefusal() != "" {
		t.Errorf("after the resume and a restart: %+v", halts)
	}
}

// A restarted cluster's time may lag, and its marks must still replace those from before the restart.
func TestANewMarkIsTheLatest(t *testing.T) {
	t.Parallel()
	r := startRig(&rig{t: t, marks: true})
	r.submit(20)
	r.awaitMark()
	by, old := archive.Authority{ChainID: r.chain.ChainID(), Contract: r.contract}, r.leader().manager.Keeper.RecoveryStatus().Mark
	old.TimeMs += time.Hour.Milliseconds()
	r.restartAll(func(*replica) { r.check(archive.WriteMark(t.Context(), r.da.Archive(), r.submitter, by, old)) })
	r.submit(20)
	r.awaitMark()
	marks, err := archive.ReadMarks(t.Context(), r.da.Archive(), old.Lineage, by, r.submitter.Address())
	if err != nil || marks.Latest.Sequence <= old.Sequence {
		t.Errorf("the latest mark is %+v, %v; the one before the restart was %+v", marks.Latest, err, old)
	}
}
