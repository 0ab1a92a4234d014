package manager_test

import (
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/sync/archive"
	"github.com/holdfast-rollup/holdfast/sync/consistency"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/quirk"
	"github.com/holdfast-rollup/holdfast/sync/manager"
	"github.com/holdfast-rollup/holdfast/sync/recovery"
	"github.com/holdfast-rollup/holdfast/sync/remedy"
)

// fencedRig is a cluster with batches on L1, which a test can cut off from L1 and from its notices.
type fencedRig struct {
	*rig
	l1    *quirk.Endpoint
	board archive.Board
}

func newFencedRig(t *testing.T) fencedRig {
	t.Helper()
	r := fencedRig{rig: &rig{t: t, marks: true, proofs: true, strategy: consistency.L1Wins}}
	r.l1 = r.startBehindOneEndpoint()
	r.board = archive.Board{Archive: r.da.Archive(), ChainID: r.chain.ChainID(), Contract: r.contract}
	r.submitAndCommit(20)
	r.awaitOwnNotice(0)
	return r
}

func (r fencedRig) cutL1() (repair func()) {
	return r.l1.With(quirk.Instead(func(quirk.Request) *quirk.Answer { return quirk.Error(-32000, "down") }))
}

// loseNotices empties their directory. With unreadable, a loop of links takes its place.
func (r fencedRig) loseNotices(unreadable bool) {
	dir := filepath.Join(r.archiveDir, "lineages")
	r.eventually("the notices removed", func() bool { // the leader may write one meanwhile
		return os.RemoveAll(dir) == nil && (!unreadable || os.Symlink(dir, dir) == nil)
	})
}

func (r fencedRig) awaitOwnNotice(fromBlock uint64) {
	r.t.Helper()
	own := r.cursor().Epoch().Lineage
	r.eventually("the cluster's notice", func() bool {
		all, _ := r.board.Read(r.t.Context())
		return slices.ContainsFunc(all, func(n archive.Notice) bool { return n.Lineage == own && n.Block >= fromBlock })
	})
}

// handOn gives the contract to a lineage that never runs, and leaves no notice.
func (r fencedRig) handOn() [16]byte {
	c, to, now := r.l1Contract(), [16]byte{0xee}, r.onL1(0).State
	_, err := c.Send(r.t.Context(), r.signer(guardianKey), c.TakeOverOrder(to, now.LastCommitted, now.LastHash))
	r.check(err)
	return to
}

// refuses reports whether every replica would refuse orders as superseded, or none would.
func (r fencedRig) refuses(want bool) bool {
	return !slices.ContainsFunc(r.replicas, func(x *replica) bool {
		return strings.Contains(x.manager.IntakeRefusal(), "superseded") != want
	})
}

func (r fencedRig) awaitDutyError(text string) {
	r.t.Helper()
	r.eventually("the reason in the status", func() bool {
		return slices.ContainsFunc(r.leader().manager.Status(), func(s manager.DutyStatus) bool {
			return s.Err != nil && strings.Contains(s.Err.Error(), text)
		})
	})
}

// wantAtStart restarts all replicas, and checks the first answer of the first leader and of the next.
func (r fencedRig) wantAtStart(refusal bool, when string) {
	r.t.Helper()
	r.restartAll(func(*replica) {})
	for range 2 {
		if why := r.leader().manager.IntakeRefusal(); strings.Contains(why, "superseded") != refusal {
			r.t.Fatalf("%s, the refusal is %q", when, why)
		}
		r.failover()
	}
}

func TestAReplacedClusterRefusesOrdersWithoutL1(t *testing.T) {
	t.Parallel()
	r := newFencedRig(t)
	r.cutL1()
	r.wantAtStart(false, "in an outage of L1")
	by := archive.Authority{ChainID: r.chain.ChainID(), Contract: r.contract}
	r.check(recovery.NoteTakeOver(t.Context(), r.da.Archive(), r.signer(strangerKey), by, r.l1Contract(), r.handOn()))
	r.eventually("a refusal without a restart", func() bool { return r.refuses(true) })
	r.awaitDutyError("lineages/")
	r.propose(command.TypeHalt, command.Halt{Scope: command.ScopeIntake, Reason: "operator: x", TimeMs: now()}.Append(nil))
	r.wantAtStart(true, "after the take-over")
	r.l1.Mend()
	r.awaitHalt(command.ScopeIntake | command.ScopeAnchoring)
	r.eventually("the halt's receipt in place of the refusal", func() bool { return r.refuses(false) })
}

func TestAReplacedClusterRefusesOrdersBeforeItsHalt(t *testing.T) {
	t.Parallel()
	r := newFencedRig(t)
	r.failing.Store(new(command.TypeHalt.String() + manager.Unrecorded))
	r.loseNotices(true)
	r.wantAtStart(false, "in an outage of the archive")
	r.handOn()
	r.eventually("a refusal without a restart", func() bool { return r.refuses(true) })
	r.wantAtStart(true, "with an archive that fails")
	r.loseNotices(false)
	r.wantAtStart(true, "with an empty archive")
}

// The notice is of a take-over that L1 does not have, as after a reorg.
func TestL1EndsTheRefusalForAFalseNotice(t *testing.T) {
	t.Parallel()
	r := newFencedRig(t)
	repair := r.cutL1()
	_, err := r.chain.Mine(2)
	r.check(err)
	at := r.onL1(0).Block
	r.restartAll(func(*replica) {})
	r.check(r.board.Write(t.Context(), r.signer(guardianKey), [16]byte{0xee}, at))
	r.eventually("a refusal", func() bool { return r.refuses(true) })
	repair()
	r.eventually("no refusal", func() bool { return r.refuses(false) })
	r.awaitOwnNotice(at.Number)
	repair = r.cutL1()
	r.wantAtStart(false, "in the next outage")

	never := layer1.Block{Number: math.MaxUint64, TimeMs: math.MaxInt64}
	r.check(r.board.Write(t.Context(), r.signer(strangerKey), [16]byte{0xef}, never))
	r.eventually("a refusal", func() bool { return r.refuses(true) })
	repair()
	r.eventually("no refusal for a block that never comes", func() bool { return r.refuses(false) })
	r.awaitDutyError("stops orders if L1 fails")
}

// A cluster writes its notice only once it has the contract, so a trial restore stops nobody.
func TestARecoveredClusterNotesItsTakeOver(t *testing.T) {
	t.Parallel()
	r := newFencedRig(t)
	r.loseAllReplicas()
	r.recoverFromL1(recovery.Target{Kind: recovery.ToLatest}, "", nil)
	r.awaitHalt(command.ScopeIntake | command.ScopeAnchoring)
	r.awaitMark()
	if all, err := r.board.Read(t.Context()); len(all) != 1 || err != nil {
		t.Fatalf("before the take-over: %+v, %v", all, err)
	}
	r.check(r.takeOverAs(remedy.Causes(r.cursor())[0].Exit))
	r.awaitOwnNotice(0)
	r.eventually("nothing halted", func() bool { return len(r.cursor().Halts()) == 0 })
	r.cutL1()
	r.wantAtStart(false, "with its predecessor's notice and marks")
}
