package cluster

import (
	"context"
	"errors"
	"io"
	"slices"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/holdfast-rollup/holdfast/cluster/internal/membership"
	"github.com/holdfast-rollup/holdfast/cluster/storage"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/jepsen/loopback"
)

// gateWatcher is the real state machine. It fails the test if its replica takes writes on an outdated state.
type gateWatcher struct {
	*fsm.Machine
	t       *testing.T
	replica *replica
}

func (w gateWatcher) ApplyBatch(logs []*raft.Log) []any {
	s, node := w.Status(), w.replica.current()
	firstProtocol := s.Lease.State == fsm.LeaseHeld && s.Lease.Protocol != command.Protocol2
	if node != nil && node.IsLeader() && (s.MinVersion < fsm.BaseVersion || firstProtocol) {
		w.t.Errorf("%s takes writes at minimum version %d, with the lease %+v", w.replica.id, s.MinVersion, s.Lease)
	}
	return w.Machine.ApplyBatch(logs)
}

type writerSink struct {
	raft.DiscardSnapshotSink
	to io.Writer
}

func (s *writerSink) Write(p []byte) (int, error) { return s.to.Write(p) }

// stoppedGroup returns three stopped replicas, whose directories hold a history that an earlier release has written.
func stoppedGroup(t *testing.T, minVersion uint32, frames ...[]byte) *group {
	t.Helper()
	genesis := command.Genesis{
		Lineage: [16]byte{1}, ProgramVersion: 1, PayloadKind: uint8(batch.PayloadTransitions),
		Limits: command.DefaultLimits(), MinVersion: minVersion,
	}
	old := fsm.New(fsm.Config{OnFatal: func(err error) { t.Error(err) }})
	for i, frame := range slices.Insert(frames, 0, command.EncodeFrame(nil, command.TypeGenesis, genesis.Append(nil))) {
		if err := old.Apply(&raft.Log{Index: uint64(i + 1), Term: 1, Data: frame}).(*fsm.Result).Err; err != nil {
			t.Fatal(err)
		}
	}
	snapshot, err := old.Snapshot()
	if err != nil {
		t.Fatal(err)
	}
	defer snapshot.Release()
	g := &group{t: t}
	seed := storage.SeedConfig{Cluster: "holdfast", Lineage: genesis.Lineage, Index: old.AppliedIndex(), Term: 1}
	for _, id := range ids(3) {
		l, failed := loopback.Listen()
		if failed != nil {
			t.Fatal(failed)
		}
		seed.Peers = append(seed.Peers, Peer{ID: id, Addr: l.Addr().String()})
		r := &replica{id: id, cfg: Config{NodeID: id, DataDir: t.TempDir(), Bind: l.Addr().String(), Listener: l}}
		r.wrap = func(*ledger) Machine { return gateWatcher{fsm.New(fsm.Config{OnFatal: r.cfg.OnFatal}), t, r} }
		g.replicas = append(g.replicas, r)
		t.Cleanup(func() { g.crash(r); _ = l.Close() })
	}
	for _, r := range g.replicas {
		r.cfg.Peers = seed.Peers
		busy(&r.cfg)
		err = storage.Seed(r.cfg.DataDir, seed, func(w io.Writer) error { return snapshot.Persist(&writerSink{to: w}) })
		if err != nil {
			t.Fatal(err)
		}
	}
	return g
}

// firstDuty starts two of the three replicas, and returns the leader's machine with its status when its duties began.
func firstDuty(t *testing.T, g *group) (Machine, fsm.Status) {
	t.Helper()
	began := make(chan fsm.Status, 1)
	_ = g.replicas[2].cfg.Listener.Close()
	g.replicas[2].cfg.Listener = nil
	for _, r := range g.replicas[:2] {
		g.open(r)
		machine := r.node.machine
		r.node.RunDuties(func(context.Context, uint64) error {
			select {
			case began <- machine.Status():
			default:
			}
			return nil
		}, time.Minute)
	}
	return g.leader().node.machine, <-began
}

func leadFrame(protocol uint8) []byte {
	terms := command.LeaseTerms{Holder: "core", Mode: command.Checked, Protocol: protocol, DurationMs: 600_000}
	lead := command.Lead{Nonce: [16]byte{1}, Owner: "core", Terms: terms}
	return command.EncodeFrame(nil, command.TypeLead, lead.Append(nil))
}

func TestALeaderActivatesTheBaseVersionWithAMemberDown(t *testing.T) {
	t.Parallel()
	for found, activations := range map[uint32]int{0: 1, fsm.BaseVersion - 1: 1, fsm.BaseVersion: 0, fsm.Version: 0} {
		g, want := stoppedGroup(t, found), max(found, fsm.BaseVersion)
		if _, s := firstDuty(t, g); s.MinVersion != want || s.ProgramVersion != 1 || len(s.Activations) != activations {
			t.Errorf("from %d to version %d, program %d, %+v", found, s.MinVersion, s.ProgramVersion, s.Activations)
		}
		late := g.replicas[2]
		g.open(late)
		eventually(t, "the late member to follow", func() bool { return late.node.machine.Status().MinVersion == want })
	}
}

func TestTheBaseVersionKeepsThePrograms(t *testing.T) {
	t.Parallel()
	for at, want := range map[uint64][][2]uint64{1: {{1, 2}, {2, 2}}, 2: {{2, 2}}, 50: {{50, 2}}} { // batch, program
		scheduled := command.Activate{MinVersion: fsm.Cores, ProgramVersion: 2, AtBatch: at}.Append(nil)
		_, s := firstDuty(t, stoppedGroup(t, 0, command.EncodeFrame(nil, command.TypeActivate, scheduled)))
		var got [][2]uint64
		for _, a := range s.Activations {
			got = append(got, [2]uint64{a.AtBatch, uint64(a.ProgramVersion)})
		}
		if s.MinVersion != fsm.BaseVersion || !slices.Equal(got, want) {
			t.Errorf("program 2 from batch %d: minimum version %d, programs %v", at, s.MinVersion, got)
		}
	}
}

func TestTheBaseVersionKeepsAnOldHalt(t *testing.T) {
	t.Parallel()
	const both = command.ScopeIntake | command.ScopeAnchoring
	halt := command.Halt{Scope: both, Reason: "operator: theft", Exit: "resume"}.Append(nil)
	g := stoppedGroup(t, cursor.TypedHalts-1, command.EncodeFrame(nil, command.TypeHalt, halt))
	m, s := firstDuty(t, g)
	if s.MinVersion != fsm.BaseVersion || m.Cursor().HaltedFor(cursor.HaltOperator) != both {
		t.Fatalf("minimum version %d, halts %+v", s.MinVersion, m.Cursor().Halts())
	}
	resume := cursor.Resuming{Scope: both, Kinds: []cursor.HaltKind{cursor.HaltOperator}, Reason: "done"}
	err := g.leader().node.proposer.Commit(t.Context(), command.TypeCursor, cursor.Append(nil, resume))
	if cur := g.leader().node.machine.Cursor(); err != nil || cur.Halted(both) {
		t.Errorf("after a resume: %+v, %v", cur.Halts(), err)
	}
}

func TestALeaderEndsALeaseOfTheFirstProtocol(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		version  uint32
		protocol uint8
		want     fsm.LeaseState
	}{
		{fsm.Cores, 0, fsm.LeaseEnded},
		{fsm.BaseVersion, 0, fsm.LeaseEnded},
		{fsm.SecondProtocol, command.Protocol2, fsm.LeaseHeld},
	} {
		_, s := firstDuty(t, stoppedGroup(t, c.version, leadFrame(c.protocol)))
		if s.MinVersion != fsm.BaseVersion || s.Lease.State != c.want {
			t.Errorf("%+v: minimum version %d, lease %+v", c, s.MinVersion, s.Lease)
		}
	}
}

// The two old replicas must be able to continue without the new one.
func TestALeaderAmongTooOldVotersExitsWithoutAnActivation(t *testing.T) {
	t.Parallel()
	const old = fsm.BaseVersion - 1
	g := stoppedGroup(t, old)
	upgraded := g.replicas[0]
	for _, r := range g.replicas {
		if r != upgraded {
			r.cfg.Seams.Version, r.cfg.HeartbeatTimeout = old, time.Hour // so they never stand for election
		}
		g.open(r)
	}
	select {
	case err := <-upgraded.fatals:
		if skew, ok := errors.AsType[*membership.VersionError](err); !ok || skew.Theirs != old {
			t.Errorf("it exits with %v", err)
		}
	case <-oneMinute(t).Done():
		t.Error("it does not exit")
	}
	for _, r := range g.replicas {
		if v := r.node.machine.Status().MinVersion; v != old {
			t.Errorf("%s has minimum version %d", r.id, v)
		}
	}
}
