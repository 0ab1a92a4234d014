package cluster

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/holdfast-rollup/holdfast/cluster/durable"
	"github.com/holdfast-rollup/holdfast/cluster/internal/peers"
	"github.com/holdfast-rollup/holdfast/cluster/internal/transport"
	"github.com/holdfast-rollup/holdfast/cluster/proto/holdfast/peer/v1"
	"github.com/holdfast-rollup/holdfast/cluster/storage"
)

// damageSnapshots flips a bit in each snapshot of a replica that is down.
func damageSnapshots(t *testing.T, r *replica) {
	t.Helper()
	for _, path := range glob(t, filepath.Join(r.cfg.DataDir, snapshotsDir, "*", "state.bin")) {
		raw, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		raw[len(raw)/2] ^= 1
		if err = os.WriteFile(path, raw, 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

// damageRecord flips a bit in the newest record of the log of a replica that is down.
func damageRecord(t *testing.T, r *replica) {
	t.Helper()
	o, err := storage.OpenOffline(r.cfg.DataDir)
	if err != nil {
		t.Fatal(err)
	}
	_, last, err := o.Range()
	if err != nil {
		t.Fatal(err)
	}
	record, err := o.Record(last)
	if err = errors.Join(err, o.Close()); err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(r.cfg.DataDir, stableFile)
	raw, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	at := bytes.Index(raw, record.Extensions)
	if at < 0 {
		t.Fatalf("%s does not hold the checksum of record %d", path, last)
	}
	for ; at >= 0; at = bytes.Index(raw, record.Extensions) { // also where a page was copied
		raw[at+1] ^= 1
	}
	if err = os.WriteFile(path, raw, 0o600); err != nil {
		t.Fatal(err)
	}
}

// damageTerm overwrites the term of a replica that is down.
func damageTerm(t *testing.T, r *replica) {
	t.Helper()
	bolt, err := raftboltdb.NewBoltStore(filepath.Join(r.cfg.DataDir, stableFile))
	if err != nil {
		t.Fatal(err)
	}
	if err = errors.Join(bolt.Set(keyTerm, []byte("garbage")), bolt.Close()); err != nil {
		t.Fatal(err)
	}
}

// refillLog is shortLog with enough trailing entries for a replica to follow under load after it has installed a snapshot.
func refillLog(c *Config) {
	shortLog(c)
	c.TrailingLogs = 64
}

// resyncs reports whether a replica knows that it has lost state, and has not got its former role back yet.
func (r *replica) resyncs() bool {
	_, err := os.Stat(filepath.Join(r.cfg.DataDir, refillFile))
	s := r.node.ownStatus()
	return !errors.Is(err, os.ErrNotExist) || s.GetRefill() || s.GetWaiting()
}

// awaitRefilled waits until a replica's refill has ended, and all replicas are healthy voters.
func (g *group) awaitRefilled(t *testing.T, victim *replica) {
	t.Helper()
	defer func() {
		for _, r := range g.replicas {
			if t.Failed() && r.node != nil {
				t.Logf("%s: status %v, %d fatal, members %+v", r.id, r.node.ownStatus(), len(r.fatals), r.node.Membership())
			}
		}
	}()
	eventually(t, victim.id+" to be filled", func() bool {
		if victim.node.gate.Excluded() { // it may not know yet that it has to be filled, and the leader may not either
			return false
		}
		m := g.leader().node.Membership()
		voters, healthy := m.Voters()
		return !victim.resyncs() && voters == len(g.replicas) && healthy == voters
	})
}

// A replica with a damaged term, snapshot or stable store sets its stores aside, and the others fill it under load. Its
// vote counts again afterwards. After the fourth damage it refuses to start, so that an operator looks at the disk.
func TestADamagedReplicaIsFilledByItsPeers(t *testing.T) {
	t.Parallel()
	g := newTCP(t, 3, refillLog)
	victim := g.followers(g.leader())[0]
	f := g.startLoad(t)
	for i, damage := range []func(){
		func() { damageTerm(t, victim) },
		func() { damageSnapshots(t, victim) },
		func() { remove(t, filepath.Join(victim.cfg.DataDir, stableFile)) },
	} {
		f.awaitProgress(t)
		eventually(t, "a snapshot", func() bool {
			list, err := victim.node.stores.Snapshots.List()
			return err == nil && len(list) > 0
		})
		g.crash(victim)
		damage()
		g.open(victim)
		aside := filepath.Join(victim.cfg.DataDir, damagedDir, "refill-"+string(rune('1'+i)))
		if got := victim.node.Damaged(); !slices.Equal(got, []string{aside}) {
			t.Fatalf("set aside %q, want %q", got, aside)
		}
		if kept, err := filepath.Glob(filepath.Join(aside, "*")); err != nil || len(kept) == 0 {
			t.Errorf("nothing is kept in %s: %v", aside, err)
		}
		g.awaitRefilled(t, victim)
		other := g.followers(victim)[0]
		g.crash(other) // from here on nothing commits without the one that was filled
		f.awaitProgress(t)
		g.open(other)
		f.awaitProgress(t)
	}
	g.crash(victim)
	damageTerm(t, victim)
	if err := mustFail(t, g, victim); !errors.Is(err, storage.ErrDamagedLog) || !strings.Contains(err.Error(), "look at the disk") {
		t.Errorf("damaged for the fourth time: %v", err)
	}
	f.stop()
	remove(t, filepath.Join(victim.cfg.DataDir, damagedDir))
	g.open(victim)
	g.awaitRefilled(t, victim)
	g.awaitEqual()
	if n := g.leader().ledger.audited()["cluster.Refill"]; n < 3 {
		t.Errorf("%d refills in the audit trail", n)
	}
}

// The test's state machine has no audit trail, so only the replica itself knows that it had a vote.
func TestAReplicaThatIsDamagedDuringItsResyncGetsItsVoteBack(t *testing.T) {
	t.Parallel()
	g := newTCP(t, 3, steady)
	leader := g.healthyLeader(t)
	victim := g.followers(leader)[0]
	g.crash(victim)
	damageTerm(t, victim)
	g.open(victim)
	eventually(t, "the demotion", func() bool { return len(leader.node.raft.Voters()) == 2 })
	g.crash(victim)
	damageTerm(t, victim)
	g.open(victim)
	glob(t, filepath.Join(victim.cfg.DataDir, damagedDir, "refill-2", stableFile))
	g.awaitRefilled(t, victim)
}

// dialRepeatedly asks for Raft connections to a replica without a pause, in another's name, and returns how many were let in.
func dialRepeatedly(t *testing.T, from, to *replica) func() int {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	let, id := make(chan int, 1), identityOf(from.id, nil)
	go func() {
		in := 0
		for ctx.Err() == nil {
			if conn, err := id.Dial(ctx, transport.KindRaft, to.cfg.Bind); err == nil {
				in++
				_ = conn.Close()
			}
		}
		let <- in
	}()
	return func() int { cancel(); return <-let }
}

// Invariant 11: two of three replicas that lost their stores elect no leader, whether the third one runs or not. One of
// them knows of its loss, the other does not.
func TestEmptiedReplicasElectNobody(t *testing.T) {
	t.Parallel()
	g := newTCP(t, 3, refillLog)
	f := g.startLoad(t)
	f.awaitProgress(t)
	f.stop()
	holder := g.leader()
	wiped, damaged := g.followers(holder)[0], g.followers(holder)[1]
	for _, r := range g.replicas {
		waitLineage(t, r)
		g.crash(r)
	}
	remove(t, wiped.cfg.DataDir)
	remove(t, filepath.Join(damaged.cfg.DataDir, stableFile))
	knocked := dialRepeatedly(t, holder, damaged)
	g.open(wiped)
	g.open(damaged)
	if in := knocked(); in > 0 {
		t.Errorf("%d Raft connections were let in while the stores were opened", in)
	}
	waits := func(r, of *replica) func() bool {
		return func() bool {
			h, ok := r.node.peers.Last(of.id)
			return ok && h.Status.GetWaiting() && h.Status.GetLastIndex() == 0
		}
	}
	nobody := func() {
		t.Helper()
		for _, r := range []*replica{wiped, damaged} {
			if term, last := r.node.Term(), r.node.raft.LastIndex(); term != 0 || last != 0 || !r.node.gate.Uninvited() {
				t.Fatalf("%s is at term %d and index %d", r.id, term, last)
			}
		}
	}
	eventually(t, "the two to hear of each other", waits(wiped, damaged))
	eventually(t, "the two to hear of each other", waits(damaged, wiped))
	nobody()
	before := holder.ledger.count()
	g.open(holder)
	eventually(t, "the holder to hear of both", func() bool { return waits(holder, wiped)() && waits(holder, damaged)() })
	eventually(t, "the wiped one to hear of the holder", func() bool { h, ok := wiped.node.peers.Last(holder.id); return ok && h.Status.GetLastIndex() > 0 })
	nobody()
	if _, err := wiped.node.PeerServer().ConfirmTerm(t.Context(), &peerv1.ConfirmTermRequest{Node: holder.id, Term: 9}); status.Code(err) != codes.FailedPrecondition {
		t.Errorf("a replica that may have forgotten a vote confirms a term: %v", err)
	}
	first, err := holder.node.stores.Log.FirstIndex()
	if err != nil {
		t.Fatal(err)
	}
	if _, err := holder.node.stores.Snapshots.List(); err != nil || first == 0 || before == 0 || holder.node.IsLeader() {
		t.Errorf("the holder's log begins at %d (%v), it knew %d, leads %t", first, err, before, holder.node.IsLeader())
	}
}

// A member whose whole directory is gone is filled without an operator, although no file says that it was a voter.
func TestAWipedReplicaIsFilled(t *testing.T) {
	t.Parallel()
	g := newTCP(t, 3, refillLog)
	victim := g.followers(g.leader())[0]
	f := g.startLoad(t)
	f.awaitProgress(t)
	g.crash(victim)
	remove(t, victim.cfg.DataDir)
	g.open(victim)
	g.awaitRefilled(t, victim)
	f.awaitProgress(t)
	f.stop()
	g.awaitEqual()
}

// demoteAndStop takes the vote of one of three and stops that one.
func (g *group) demoteAndStop(t *testing.T) (victim *replica) {
	t.Helper()
	eventually(t, "a vote to be taken", func() bool {
		leader := g.leader()
		victim = g.followers(leader)[0]
		_, err := leader.node.Demote(oneMinute(t), victim.id, 0, false)
		return err == nil
	})
	g.crash(victim)
	return victim
}

// Invariant 11: a leader invites a replica only after a quorum has confirmed its term. A later leader may have given the
// replica its vote again, and the replica may have forgotten the promises that it made since.
func TestOnlyAConfirmedLeaderInvites(t *testing.T) {
	t.Parallel()
	g := newTCP(t, 3, all(steady, shortLog))
	victim := g.demoteAndStop(t)
	var leader *replica
	invited := func() bool {
		resp, err := leader.node.PeerServer().Exchange(oneMinute(t), &peerv1.ExchangeRequest{Status: &peerv1.NodeStatus{Node: victim.id, Waiting: true}})
		if err != nil {
			t.Fatal(err)
		}
		return resp.GetInvited() && resp.GetStatus().GetCommitIndex() >= leader.node.stores.Config.Index()
	}
	eventually(t, "the invitation", func() bool { leader = g.leader(); return invited() })
	for _, r := range g.replicas {
		if r != leader {
			g.crash(r) // of two voters one is left, which takes itself for the leader for a while
		}
	}
	if invited() {
		t.Error("a leader whom nobody confirms invites")
	}
}

// Invariant 11: an emptied replica does not vote before it holds the change that took its vote. Otherwise two of five that
// are being resynced could elect a replica that still counts them as voters.
func TestAReplicaThatIsNotFilledGivesNoVote(t *testing.T) {
	t.Parallel()
	g, r, b, _, end := newWithFakePeers(t, nil)
	for _, since := range []uint64{end.Index + 1, end.Index} {
		g.crash(r)
		record := storage.RefillRecord{Moved: true, Voter: true, Since: since}
		if err := durable.WriteJSON(filepath.Join(r.cfg.DataDir, refillFile), record); err != nil {
			t.Fatal(err)
		}
		g.open(r)
		granted := b.vote(r.node.Term()+1, end)
		_, err := r.node.PeerServer().ConfirmTerm(t.Context(), &peerv1.ConfirmTermRequest{Node: b.r.id})
		if want := since == end.Index; granted != want || (status.Code(err) == codes.FailedPrecondition) == want {
			t.Errorf("invited at %d, with a log up to %d: votes %t, confirms its term: %v", since, end.Index, granted, err)
		}
	}
}

// An invited replica stops reporting an empty directory. Otherwise replicas that are emptied later would begin a new
// history with it.
func TestWhoIsInvitedIsNotEmpty(t *testing.T) {
	t.Parallel()
	g := newTCP(t, 3, all(steady, refillLog))
	victim := g.demoteAndStop(t)
	remove(t, victim.cfg.DataDir)
	g.open(victim)
	eventually(t, "the invitation", func() bool { return !victim.node.gate.Uninvited() })
	if s := victim.node.ownStatus(); s.GetEmptyDirectory() != 0 || s.GetWaiting() {
		t.Errorf("it says of itself %v", s)
	}
	g.awaitEqual()
}

// A replica that no member was configured with is added at run time, catches up, votes and leads. A replica with a damaged
// disk still finds the members after two of those in its configuration were replaced.
func TestAMemberAddedAtRunTimeWithTLS(t *testing.T) {
	t.Parallel()
	tune := all(steady, refillLog, withTLS(newTestCA(t)))
	g := newTCP(t, 3, tune)
	leader, ctx := g.leader(), oneMinute(t)
	f := g.startLoad(t)
	f.awaitProgress(t)
	old := g.followers(leader)
	added := []*replica{g.joiner("d", leader.cfg.Peers, tune), g.joiner("e", leader.cfg.Peers, tune)}
	for i, r := range added {
		if _, err := leader.node.Replace(ctx, Replacement{ID: old[i].id, NewID: r.id, NewAddr: r.cfg.Bind}, nil); err != nil {
			t.Fatal(err)
		}
		g.crash(old[i])
	}
	g.setReplicas(leader, added[0], added[1])
	f.awaitProgress(t)
	g.handOver(added[0])
	f.awaitProgress(t)
	for _, victim := range []*replica{leader, added[1]} { // a founder, whose first peers are gone, and an added member
		eventually(t, "the members to be noted", func() bool {
			var members []Peer
			raw, err := os.ReadFile(filepath.Join(victim.cfg.DataDir, membersFile))
			return err == nil && json.Unmarshal(raw, &members) == nil && slices.EqualFunc(members, g.replicas, func(p Peer, r *replica) bool { return p.ID == r.id })
		})
		g.crash(victim)
		damageTerm(t, victim)
		g.open(victim)
		g.awaitRefilled(t, victim)
		f.awaitProgress(t)
	}
	f.stop()
	g.awaitEqual()
	// A node without a certificate of the cluster's authority is refused.
	stranger := newTestCA(t).of("f")
	id := identityOf("f", added[0].cfg.Peers)
	id.TLS = stranger
	if _, err := id.Dial(ctx, transport.KindGRPC, added[0].cfg.Bind); err == nil {
		t.Error("a stranger was let in")
	}
}

// After a crash while the stores are set aside, the next start completes the move, and does not take the remaining files
// for a state.
func TestSettingAsideGoesOnAfterACrash(t *testing.T) {
	t.Parallel()
	for _, torn := range []bool{false, true} {
		g := newTCP(t, 3, refillLog)
		victim := g.followers(g.leader())[0]
		f := g.startLoad(t)
		f.awaitProgress(t)
		g.crash(victim)
		dir := victim.cfg.DataDir
		raw := []byte(`{"reason": "test", "aside": "damaged/refill-1", "moved": false, "voter": false}`)
		if torn {
			raw = raw[:20]
		}
		if err := os.WriteFile(filepath.Join(dir, refillFile), raw, 0o600); err != nil {
			t.Fatal(err)
		}
		if err := os.MkdirAll(filepath.Join(dir, damagedDir, "refill-1"), 0o750); err != nil {
			t.Fatal(err)
		}
		if err := os.Rename(filepath.Join(dir, stableFile), filepath.Join(dir, damagedDir, "refill-1", stableFile)); err != nil {
			t.Fatal(err)
		}
		g.open(victim)
		if !victim.node.gate.Uninvited() && victim.node.ownStatus().GetBiography().GetInvited() == 0 {
			t.Errorf("torn %t: it takes part with what is left", torn)
		}
		g.awaitRefilled(t, victim)
		f.stop()
		g.awaitEqual()
		if kept, err := filepath.Glob(filepath.Join(dir, damagedDir, "*", snapshotsDir)); err != nil || len(kept) != 1 {
			t.Errorf("torn %t: snapshots kept at %q, %v", torn, kept, err)
		}
	}
}

// The stores stay in place if the disk is full or forbidden, if no other replica could fill this one, or if the caller
// supplied them.
func TestWhatIsNotDamage(t *testing.T) {
	two := []Peer{{ID: "a", Addr: "a"}, {ID: "b", Addr: "b"}}
	for i, c := range []struct {
		err   error
		peers []Peer
		seams Seams
		want  bool
	}{
		{errors.Join(storage.ErrDamagedLog, raft.ErrLogNotFound), two, Seams{}, true},
		{storage.ErrDamagedSnapshot, two, Seams{}, true},
		{errors.Join(storage.ErrDamagedLog, os.ErrPermission), two, Seams{}, false},
		{errors.Join(storage.ErrDamagedLog, syscall.ENOSPC), two, Seams{}, false},
		{errors.New("in use"), two, Seams{}, false},
		{storage.ErrDamagedLog, two[:1], Seams{}, false}, // no other replica could fill it
		{storage.ErrDamagedLog, two, Seams{LogStore: raft.NewInmemStore()}, false},
	} {
		cfg := Config{NodeID: "a", Peers: c.peers, Seams: c.seams}
		n := &Node{cfg: cfg, dir: &storage.Directory{}, mux: &transport.Listener{}, peers: peers.NewSet(peers.NewBook("a", cfg.Peers), 0, nil), machine: newLedger()}
		if got := n.repairable(c.err); got != c.want {
			t.Errorf("case %d, %v: %t", i, c.err, got)
		}
	}
}
