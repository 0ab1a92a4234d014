package manager_test

import (
	"bytes"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/cluster/storage"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
	"github.com/holdfast-rollup/holdfast/sync/manager"
	"github.com/holdfast-rollup/holdfast/sync/remedy"
	"github.com/holdfast-rollup/holdfast/sync/zkvm"
)

// The fault matrix of sync/README.md. Each row injects a fault into a running cluster, and checks the verdict and the action.
// The leader dies in the middle of each. All rows end alike: every replica has the same root, L1 and the archive hold the
// replicas' batches, and no acknowledged transition is missing unless a rollback reports it (invariants 1, 5 and 6).

// world is the cluster of a row.
type world struct {
	*rig
	executor *faulty

	takenBack int // commits on L1 that did not stand

	mu    sync.Mutex       // guards ended
	ended map[string]error // replicas that ended themselves, and why
}

func newWorld(t *testing.T, row row) *world {
	t.Helper()
	w := &world{executor: &faulty{answer: row.answer}, ended: map[string]error{}}
	w.executor.mended.Store(row.answer == nil)
	w.rig = startRig(&rig{t: t, fatal: w.note, tune: row.tune, wrapExecutor: func(working manager.Executor) manager.Executor {
		w.executor.Executor = working
		return w.executor
	}})
	return w
}

// snapshots makes replicas write snapshots soon and keep the log behind them, so that an older one serves too.
func snapshots(c *cluster.Config) {
	c.SnapshotThreshold, c.SnapshotInterval = 20, 200*time.Millisecond
}

func (w *world) note(id string, err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.ended[id] = err
}

// expectEnd marks a replica's own end as expected.
func (w *world) expectEnd(x *replica) {
	w.mu.Lock()
	defer w.mu.Unlock()
	delete(w.ended, x.id)
}

func (w *world) why(x *replica) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.ended[x.id]
}

// awaitHalt waits until anchoring is halted, and checks that the halt names its exit.
func (w *world) awaitHalt() {
	w.t.Helper()
	var found cursor.HaltRecord
	w.eventually("anchoring halted", func() bool {
		for _, h := range remedy.Causes(w.cursor()) {
			if h.Scope&command.ScopeAnchoring != 0 {
				found = h
				return true
			}
		}
		return false
	})
	if found.Exit == "" || found.Reason == "" {
		w.t.Errorf("the halt names no reason or exit: %+v", found)
	}
}

// awaitVerdict waits until the leader's cursor holds a verdict with one of these findings.
func (w *world) awaitVerdict(pair cursor.Pair, findings ...cursor.Finding) {
	w.t.Helper()
	w.eventually(fmt.Sprintf("the verdict %s of %s", findings, pair), func() bool {
		v, ok := w.cursor().LastVerdict(pair)
		return ok && slices.Contains(findings, v.Finding)
	})
}

// checkIntake checks that transitions are taken.
func (w *world) checkIntake() {
	w.t.Helper()
	sealed := w.leader().machine.Status().Heads.Sealed
	w.submit(50)
	w.eventually("sealing goes on", func() bool { return w.leader().machine.Status().Heads.Sealed > sealed })
}

// end checks the state in which every row must leave the cluster.
func (w *world) end() {
	w.t.Helper()
	for id, err := range w.ended {
		w.t.Errorf("%s ended itself: %v", id, err)
	}
	w.submit(50)
	w.awaitFinalAndConsistent()
	w.checkNothingLost()
}

// checkNothingLost checks that each batch was committed once, apart from the row's reverted commits, and that no acknowledged
// transition is missing.
func (w *world) checkNothingLost() {
	w.t.Helper()
	events := w.commitEvents()
	kept := 0
	w.eachBatchOnL1(func(_ batch.Header, ts []command.Transition) { kept += len(ts) })
	if sealed := w.heads().Sealed; len(events) != int(sealed)+w.takenBack {
		w.t.Errorf("%d batches by %d commits on L1, of which %d were taken back", sealed, len(events), w.takenBack)
	}
	if reverted := w.reverted(); uint64(kept)+reverted < w.accepted {
		w.t.Errorf("%d transitions were acknowledged, L1 and the archive hold %d, %d are reported reverted", w.accepted, kept, reverted)
	}
}

// eachBatchOnL1 reads every batch that L1 holds back from the archive: it must be the replicas' chain.
func (r *rig) eachBatchOnL1(each func(h batch.Header, ts []command.Transition)) {
	r.t.Helper()
	ctx := r.t.Context()
	seen, err := r.l1Contract().Inspect(ctx, 0, layer1.Latest)
	r.check(err)
	history, err := r.l1Contract().HistoryAfter(ctx, seen, 0)
	r.check(err)
	if sealed := r.heads().Sealed; uint64(len(history.Commits)) != sealed {
		r.t.Errorf("%d batches, L1 holds %d", sealed, len(history.Commits))
	}
	for _, e := range history.Commits {
		object, err := r.da.Archive().Load(ctx, e.HeaderHash)
		if err != nil {
			r.t.Errorf("batch %d: %v", e.Number, err)
			continue
		}
		ts, err := batch.DecodePayload(object.Payload, batch.DefaultLimits())
		r.check(err)
		each(object.Header, ts)
		for _, x := range r.replicas {
			if own, err := x.machine.SealedHeader(e.Number); err == nil && own.Hash != e.HeaderHash {
				r.t.Errorf("%s: batch %d is %x, on L1 %x", x.id, e.Number, own.Hash, e.HeaderHash)
			}
		}
	}
}

// reverted counts the transitions that rollbacks report.
func (r *rig) reverted() (n uint64) {
	r.t.Helper()
	m := r.leader().machine
	for _, record := range m.Cursor().Rollbacks() {
		kept, err := m.Reverted(record.Number)
		r.check(err)
		for _, b := range kept.Batches {
			n += b.Transitions
		}
	}
	return n
}

// wrongRoot is an execution that states another root.
func wrongRoot(result *zkvm.Result) (*zkvm.Result, error) {
	wrong := *result
	wrong.Journal.PostRoot[0] ^= 1
	return &wrong, &zkvm.DivergenceError{Batch: wrong.Journal.Batch, Fields: []string{"post_root"}, Journal: wrong.Journal}
}

// row is a fault.
type row struct {
	name   string
	answer func(*zkvm.Result) (*zkvm.Result, error) // of the executor, until it is mended; nil for none
	tune   func(*cluster.Config)                    // nil for none
	run    func(w *world)
}

// rows of the matrix.
var rows = []row{
	{"zkVM root wrong once", wrongRoot, nil, func(w *world) {
		w.executor.answer = func(result *zkvm.Result) (*zkvm.Result, error) { // nothing is executed yet
			w.executor.mended.Store(true)
			return wrongRoot(result)
		}
		w.submit(100)
		w.eventually("a wrong execution", w.executor.mended.Load)
		w.failover()
		w.awaitFinal()
		if h := remedy.Causes(w.cursor()); len(h) != 0 {
			w.t.Errorf("halts %+v", h)
		}
	}},
	{"zkVM root wrong for ever", wrongRoot, nil, func(w *world) {
		w.submit(100)
		w.awaitHalt()
		w.failover()
		w.awaitVerdict(cursor.LocalZKVM, cursor.Divergent)
		w.checkIntake()
		w.awaitSecondMismatch()
		if h := w.heads(); h.Executed != 0 || h.Committed != 0 {
			w.t.Errorf("heads moved: %+v", h)
		}
		w.executor.mended.Store(true)
		w.resume(command.ScopeAnchoring)
	}},
	{"memory of a follower corrupted", nil, nil, func(w *world) { w.corrupt(false) }},
	{"memory of the leader corrupted", nil, nil, func(w *world) { w.corrupt(true) }},
	{"memory of two replicas corrupted", nil, nil, (*world).corruptTwo},
	{"Raft log of a replica corrupted", nil, nil, (*world).corruptLog},
	{"snapshot of a replica corrupted", nil, snapshots, (*world).corruptSnapshot},
	{"foreign batch on L1, invalid", nil, nil, func(w *world) {
		w.submit(100)
		w.awaitFinal()
		w.foreignCommit()
		w.takenBack++
		w.awaitVerdict(cursor.LocalL1, cursor.Foreign)
		w.awaitHalt()
		w.failover()
		w.checkIntake()
		leader := w.leader()
		last := leader.machine.Cursor().Heads().Committed
		parent, err := leader.machine.SealedHeader(last)
		w.check(err)
		w.guardianReverts(last+1, &parent.Header)
		w.awaitVerdict(cursor.LocalL1, cursor.Consistent, cursor.Stalled) // stalled if the halt has lasted for many blocks
		w.resume(command.ScopeAnchoring)
	}},
	{"L1 reorganization", nil, nil, func(w *world) {
		w.submitUntilIncluded(100)
		_, err := w.chain.Reorg(3, 4)
		w.check(err)
		w.chain.Stall(false)
		w.failover()
	}},
	{"L1 unreachable", nil, nil, func(w *world) {
		w.chain.SetFault(embedded.FaultRefuse)
		w.submit(100)
		w.awaitVerdict(cursor.LocalL1, cursor.Unknown)
		w.failover()
		w.checkIntake()
		w.chain.SetFault(embedded.FaultNone)
	}},
	{"L1 unreachable while every replica restarts from a snapshot", nil, snapshots, func(w *world) {
		w.chain.SetFault(embedded.FaultRefuse)
		var snapshot int
		w.eventually("snapshots that hold batches without an anchor", func() bool {
			w.submit(50)
			for _, x := range w.replicas {
				if found, _ := filepath.Glob(filepath.Join(x.dir, "snapshots", "*", "state.bin")); len(found) < 2 {
					return false
				}
			}
			snapshot++
			return snapshot > 1
		})
		for _, x := range w.replicas {
			w.close(x)
		}
		for _, x := range w.replicas {
			w.open(x)
		}
		w.chain.SetFault(embedded.FaultNone)
	}},
	{"DA missing", nil, nil, func(w *world) {
		w.withoutFinality(func() {
			path, whole := w.object()
			w.check(os.Remove(path))
			w.unreadable()
			w.failover()
			w.unreadable()
			w.check(os.WriteFile(path, whole, 0o600)) // late
		})
	}},
	{"DA wrong", nil, nil, func(w *world) {
		w.withoutFinality(func() {
			path, whole := w.object()
			wrong := bytes.Clone(whole)
			wrong[len(wrong)/2] ^= 1
			w.check(os.WriteFile(path, wrong, 0o600))
			w.unreadable()
			w.failover()
			w.unreadable()
			w.check(os.WriteFile(path, whole, 0o600))
		})
	}},
}

// Every fault of the matrix.
func TestFaultMatrix(t *testing.T) {
	if testing.Short() {
		t.Skip("takes a minute")
	}
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, row)
			row.run(w)
			w.end()
		})
	}
}

// withoutFinality does something while no batch becomes final: the chain stands still.
func (w *world) withoutFinality(do func()) {
	w.t.Helper()
	w.submit(50)
	w.awaitFinal()
	w.chain.Stall(true)
	w.submit(50)
	w.awaitPublished()
	do()
	w.awaitVerdict(cursor.LocalDA, cursor.Consistent)
	w.chain.Stall(false)
}

// object is the newest batch's file in the archive.
func (w *world) object() (path string, content []byte) {
	w.t.Helper()
	leader := w.leader()
	sealed, err := leader.machine.SealedHeader(leader.machine.Cursor().Heads().Published)
	w.check(err)
	found, err := filepath.Glob(filepath.Join(w.archiveDir, "*", "*"+hex.EncodeToString(sealed.Hash[:])+"*"))
	w.check(err)
	if len(found) == 0 {
		w.t.Fatalf("no object of batch %d in the archive", sealed.Header.Number)
	}
	content, err = os.ReadFile(found[0])
	w.check(err)
	return found[0], content
}

// unreadable waits until a replica reports the newest batch's payload as missing. A checker reads a payload only once, so the
// leader is restarted now and then, in case every replica read it in time.
func (w *world) unreadable() {
	w.t.Helper()
	looks := 0
	w.eventually("a missing payload is found", func() bool {
		if looks++; looks%500 == 0 {
			w.failover()
		}
		for _, x := range w.replicas {
			if report, ok := x.manager.Checker.Report(); ok {
				for _, v := range report.Verdicts {
					if v.Pair == cursor.LocalDA && v.Finding == cursor.Missing {
						return true
					}
				}
			}
		}
		return false
	})
}

// corrupt flips a bit of a balance in a replica's memory and has the account change until its root says so.
func (w *world) corrupt(leader bool) {
	w.t.Helper()
	w.submit(100)
	w.awaitFinal()
	victim := w.leader()
	if !leader {
		for _, x := range w.replicas {
			if x != victim {
				victim = x
				break
			}
		}
	}
	w.flipBalances(victim.machine, 1)
	w.eventually("the replica finds itself in the minority", func() bool {
		w.submit(20)
		return w.why(victim) != nil
	})
	w.quarantined(victim)
	w.checkIntake() // the others are a majority
	w.replace(victim)
	w.failover()
}

// quarantined checks that a replica ended itself because it is in the minority, and that the others have that on record.
func (w *world) quarantined(x *replica) {
	w.t.Helper()
	if _, ok := errors.AsType[*storage.QuarantinedError](w.why(x)); !ok {
		w.t.Errorf("%s ended with %v", x.id, w.why(x))
	}
	w.close(x)
	w.eventually("the quarantine is on record", func() bool { return w.cursor().Quarantined(x.id) })
}

// corruptTwo flips different bits in two replicas, so that all three roots differ. There is no majority until one of the two has
// replayed its log.
func (w *world) corruptTwo() {
	w.t.Helper()
	w.submit(100)
	w.awaitFinal()
	leader := w.leader()
	victims := slices.Clone(w.replicas)
	if victims[2] == leader { // the one that stays whole follows
		victims[0], victims[2] = victims[2], victims[0]
	}
	victims = victims[:2]
	w.flipBalances(victims[0].machine, 1)
	w.flipBalances(victims[1].machine, 2)
	w.submit(100) // one entry, because intake halts after it
	w.awaitHalt()
	if !w.cursor().Halted(command.ScopeIntake) {
		w.t.Error("intake goes on although nobody knows the state")
	}
	_, err := w.leader().manager.Synchronize(w.t.Context(), manager.HeadPublished, nil)
	if _, blocked := errors.AsType[*manager.BlockedError](err); !blocked {
		w.t.Errorf("what nobody publishes is waited for: %v", err)
	}
	w.restart(leader)
	minority := func() *replica {
		i := slices.IndexFunc(victims, func(x *replica) bool { return w.why(x) != nil })
		if i < 0 {
			return nil
		}
		return victims[i]
	}
	w.eventually("the other one finds itself in the minority", func() bool { return minority() != nil })
	last := minority()
	w.quarantined(last)
	w.replace(last)
	w.resume(command.ScopeIntake | command.ScopeAnchoring)
}

// replace starts a replica with an empty directory, as its quarantine's exit says.
func (w *world) replace(x *replica) {
	w.t.Helper()
	w.expectEnd(x)
	w.check(os.RemoveAll(x.dir))
	w.check(os.MkdirAll(x.dir, 0o750))
	w.open(x)
	w.votes(x)
}

// refills starts a replica on a damaged disk. It must find the damage and set it aside before it serves. An older snapshot or
// the other replicas then fill it.
func (w *world) refills(x *replica) {
	w.t.Helper()
	w.open(x)
	if len(x.node.Damaged()) == 0 {
		w.t.Errorf("%s found no damage", x.id)
	}
	w.votes(x)
}

// votes waits until a replica has its vote, if the others had to fill it.
func (w *world) votes(x *replica) {
	w.t.Helper()
	w.eventually(x.id+" has its vote", func() bool {
		seen, led := x.node.Membership(), w.leader().node.Membership()
		voters, _ := seen.Voters()
		return seen.Index == led.Index && voters == len(w.replicas)
	})
}

// flipBalances flips bits of the available balances in a machine's memory.
func (w *world) flipBalances(m *fsm.Machine, bits uint64) {
	w.t.Helper()
	err := m.Read(func(r *fsm.Reader) error { // nothing is applied meanwhile
		store := r.Records().(*state.Native)
		for account := range uint64(50) {
			for asset := range uint32(4) {
				if b := store.Balance(account, asset); b.Available > bits {
					b.Available ^= bits
					store.PutBalance(account, asset, b)
				}
			}
		}
		return nil
	})
	w.check(err)
}

// corruptLog changes a letter in the Raft log of a stopped replica. The replica must find the damage before it votes.
func (w *world) corruptLog() {
	w.t.Helper()
	w.submit(100)
	w.awaitFinal()
	victim := w.leader()
	w.close(victim)
	files, err := filepath.Glob(filepath.Join(victim.dir, "wal", "*.wal"))
	w.check(err)
	path := files[0]
	content, err := os.ReadFile(path)
	w.check(err)
	at := bytes.Index(content, []byte(flowOwner))
	if at < 0 {
		w.t.Fatalf("%s does not hold what was submitted", path)
	}
	for ; at >= 0; at = bytes.Index(content, []byte(flowOwner)) { // also where a page was copied
		content[at] ^= 1
	}
	w.check(os.WriteFile(path, content, 0o600))
	w.refills(victim)
	w.checkIntake()
	w.failover()
}

// corruptSnapshot flips a bit in the newest snapshot of a replica that is down: it is set aside, and an older one or the
// other replicas serve.
func (w *world) corruptSnapshot() {
	w.t.Helper()
	victim := w.leader()
	list := func() []string {
		found, err := filepath.Glob(filepath.Join(victim.dir, "snapshots", "*", "state.bin"))
		w.check(err)
		return found
	}
	w.eventually("two snapshots", func() bool {
		w.submit(50)
		return len(list()) >= 2
	})
	w.close(victim)
	newest := slices.MaxFunc(list(), func(a, b string) int {
		one, err := os.Stat(a)
		w.check(err)
		other, err := os.Stat(b)
		w.check(err)
		return one.ModTime().Compare(other.ModTime())
	})
	content, err := os.ReadFile(newest)
	w.check(err)
	content[len(content)/2] ^= 1
	w.check(os.WriteFile(newest, content, 0o600))
	w.refills(victim)
	w.failover()
}
