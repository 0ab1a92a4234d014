package cluster

import (
	"fmt"
	"os"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/holdfast-rollup/holdfast/cluster/internal/stall"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/jepsen/simtime"
)

// progressLimit is the time within which a healthy majority acknowledges a write.
const progressLimit = 2 * time.Second

func succeeds(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// commitBulk commits so many large entries. With a stride of 0 they repeat each other, so that the state stays small.
func commitBulk(t *testing.T, r *replica, entries, stride uint64) {
	t.Helper()
	for i := range entries {
		_, _, err := r.node.Submit(t.Context(), bulk(1+i*stride), nil)
		succeeds(t, err)
	}
}

func shortTail(c *Config) { c.TrailingLogs, c.LogStore = 2, "boltdb" }

// beginSnapshot returns a group of three whose leader a has begun to send c a snapshot over a faulty link.
func beginSnapshot(t *testing.T, link linkFault) (n *faultyNet, a, b, c *replica) {
	t.Helper()
	g, n := newFaultyGroup(t, 3, shortTail)
	a, b, c = g.replicas[0], g.replicas[1], g.replicas[2]
	g.crash(c)
	commitBulk(t, a, 20, 4000)
	succeeds(t, a.node.raft.Snapshot().Error())
	n.set(link, a, c)
	g.open(c)
	eventually(t, "the snapshot to begin", c.node.stores.Config.Installing)
	return n, a, b, c
}

func TestALeaderThatLosesLargePacketsStepsDown(t *testing.T) {
	for _, c := range []struct{ size, unreached int }{{3, 0}, {3, 1}, {5, 0}} {
		g, n := newFaultyGroup(t, c.size)
		a, others := g.replicas[0], g.replicas[1:]
		n.set(linkFault{mtu: 1400}, a, others...)
		n.part(true, a, others[:c.unreached]...)
		succeeds(t, a.node.SubmitAsync(t.Context(), bulk(1), nil, func(Outcome) {}))
		if !acknowledged(a.node.cfg.StallLimit+progressLimit, others...) {
			t.Errorf("%+v: the others take no write", c)
		}
	}
}

// The others cannot elect at once, as when its old messages delay them. With its long log it would win, and stall again.
func TestALeaderThatCommittedNothingStandsAsideForLonger(t *testing.T) {
	g, n := newFaultyGroup(t, 3)
	a, b, c := g.replicas[0], g.replicas[1], g.replicas[2]
	n.set(linkFault{mtu: 1400}, a, b, c)
	n.part(true, b, c)
	succeeds(t, a.node.SubmitAsync(t.Context(), bulk(1), nil, func(Outcome) {}))
	time.Sleep(a.node.cfg.StallLimit)
	eventually(t, "a to step down", func() bool { return a.node.handover.steppedDown.Load() != nil })
	time.Sleep((asideElections + 2) * a.node.handover.electionTimeout)
	if n.part(false, b, c); !acknowledged(progressLimit, b, c) {
		t.Errorf("a is a %s in term %d", a.node.Status().State, a.node.Term())
	}
}

// submitBulk submits large entries, and waits for none of them.
func submitBulk(t *testing.T, r *replica, entries int) {
	t.Helper()
	for range entries {
		succeeds(t, r.node.SubmitAsync(t.Context(), bulk(1), nil, func(Outcome) {}))
		time.Sleep(time.Millisecond)
	}
}

// slowSender waits before each request with entries, as a leader does whose log is slow to read.
type slowSender struct {
	Wire
	slow *atomic.Bool
}

func (s slowSender) AppendEntries(
	id raft.ServerID, to raft.ServerAddress, q *raft.AppendEntriesRequest, p *raft.AppendEntriesResponse,
) error {
	if len(q.Entries) > 0 && s.slow.Load() {
		time.Sleep(3 * time.Second)
	}
	return s.Wire.AppendEntries(id, to, q, p)
}

// The leader commits some entries every few seconds, but a new write would wait for much longer than the limit.
func TestALeaderWhoseEntriesTrickleStepsDown(t *testing.T) {
	for _, size := range []int{3, 5} {
		slow := map[string]*atomic.Bool{}
		g, _ := newFaultyGroup(t, size, func(c *Config) {
			own := new(atomic.Bool)
			slow[c.NodeID], c.MaxInFlight = own, 1<<20
			c.Seams.WrapTransport = func(w Wire) Wire { return slowSender{w, own} }
		})
		a, others := g.replicas[0], g.replicas[1:]
		slow[a.node.cfg.NodeID].Store(true)
		submitBulk(t, a, 100)
		time.Sleep(3 * time.Second)
		before := a.node.raft.CommitIndex()
		if time.Sleep(a.node.cfg.StallLimit - 4*time.Second); a.node.raft.CommitIndex() == before {
			t.Fatalf("%d voters: nothing trickles", size)
		}
		if !acknowledged(time.Second+progressLimit, others...) {
			t.Errorf("%d voters: the others take no write", size)
		}
	}
}

// Entries wait for longer than the limit, but no other leader would do better.
func TestOverloadedLinksDeposeNobody(t *testing.T) {
	g, n := newFaultyGroup(t, 3, func(c *Config) { c.MaxInFlight, c.StallLimit = 1<<20, 2*time.Second })
	a := g.replicas[0]
	for i, r := range g.replicas {
		n.set(linkFault{rate: 5e6 / 8}, r, slices.Concat(g.replicas[:i], g.replicas[i+1:])...)
	}
	term := a.node.Term()
	submitBulk(t, a, 100)
	last := a.node.raft.LastIndex()
	if time.Sleep(2 * a.node.cfg.StallLimit); a.node.raft.CommitIndex() >= last {
		t.Fatal("the links are not overloaded")
	}
	if time.Sleep(4 * a.node.cfg.StallLimit); !a.node.raft.LeadsIn(term) {
		t.Errorf("a is in term %d after %d", a.node.Term(), term)
	}
}

// The heartbeats take almost a lease each, so no answer may come while a stalled leader listens. It must step down at
// the first attempt all the same: the alternative is a transfer, which holds writes back and cannot succeed.
func TestALeaderOnCongestedLinksStepsDown(t *testing.T) {
	const delay = 200 * time.Millisecond
	g, n := newFaultyGroup(t, 3)
	a, b, c := g.replicas[0], g.replicas[1], g.replicas[2]
	own := a.node.handover
	ho := &handover{
		self: own.self, electionTimeout: own.electionTimeout, raft: own.raft, writes: own.writes, peers: own.peers,
		replication: own.replication, tasks: own.tasks,
		stall: stall.New(time.Second, own.raft, a.node.reads.Unanswered), // a limit that its own detector does not reach
	}
	n.part(true, a, c)
	n.set(linkFault{delay: delay, mtu: 1400}, a, b)
	succeeds(t, a.node.SubmitAsync(t.Context(), bulk(1), nil, func(Outcome) {}))
	for ho.stall.Why() == "" {
		time.Sleep(delay)
	}
	for since := time.Now(); !a.node.replication.AnsweredSince(raft.ServerID(b.id), since); {
		time.Sleep(time.Millisecond)
	}
	if !ho.stepDown(true, func(string) bool { return true }) || !acknowledged(progressLimit, b, c) {
		t.Errorf("a is a %s", a.node.Status().State)
	}
}

// The leader still commits, but it can neither anchor nor serve a read. A fault that ends before the limit deposes nobody.
func TestALeaderThatCannotConfirmStepsDown(t *testing.T) {
	confirms := func(r *replica) bool { _, err := r.node.ConfirmLeadership(t.Context()); return err == nil }
	for _, c := range []struct {
		size, unreached int
		ends            bool
	}{{3, 0, false}, {3, 1, false}, {5, 2, false}, {3, 0, true}} {
		g, n := newFaultyGroup(t, c.size)
		a, others := g.replicas[0], g.replicas[1:]
		term, limit := a.node.Term(), a.node.cfg.StallLimit
		n.set(linkFault{noCalls: true}, a, others...)
		n.part(true, a, others[:c.unreached]...)
		if confirms(a) {
			t.Fatalf("%+v: confirmed without an answer", c)
		}
		if time.Sleep(limit / 2); !acknowledged(progressLimit/2, a) {
			t.Fatalf("%+v: the leader takes no write", c)
		}
		if c.ends {
			n.part(false, a, others...)
		}
		time.Sleep(limit/2 + progressLimit)
		if !slices.ContainsFunc(g.replicas, confirms) || c.ends != (a.node.Term() == term) {
			t.Errorf("%+v: a is a %s in term %d after %d", c, a.node.Status().State, a.node.Term(), term)
		}
	}
}

// Only a can be elected, so each further step down costs writes and mends nothing.
func TestALeaderThatIsElectedAgainInVainBacksOff(t *testing.T) {
	g, n := newFaultyGroup(t, 3)
	a, b, c := g.replicas[0], g.replicas[1], g.replicas[2]
	g.crash(c)
	n.set(linkFault{noCalls: true}, a, b)
	n.set(linkFault{silent: true}, b, a)
	terms := map[uint64]bool{}
	for began := time.Now(); time.Since(began) < 12*a.node.cfg.StallLimit; time.Sleep(time.Second) {
		if _, _ = a.node.ConfirmLeadership(t.Context()); a.node.raft.Leads() {
			terms[a.node.Term()] = true
		}
	}
	if len(terms) != 4 { // it steps down after 1, 2 and 4 limits
		t.Errorf("a has led in the terms %v", terms)
	}
}

// The leader must not take a snapshot that it cannot deliver for the cause of its stall.
func TestALeaderThatCannotSendItsSnapshotStepsDown(t *testing.T) {
	for _, fault := range []linkFault{{mtu: 1400}, {rate: 2048}, {rate: 32 << 10}} {
		n, a, b, c := beginSnapshot(t, fault)
		n.set(linkFault{mtu: 1400}, a, b)
		succeeds(t, a.node.SubmitAsync(t.Context(), bulk(1), nil, func(Outcome) {}))
		if !acknowledged(a.node.cfg.StallLimit+progressLimit, b, c) {
			t.Errorf("%+v: the others take no write", fault)
		}
	}
}

// The leader needs the receiver, and cannot tell whether the voter that it does not hear would do better.
func TestAFollowerGetsASnapshotOverASlowLink(t *testing.T) {
	slow := linkFault{rate: 16 << 10}
	for name, fromB := range map[string]linkFault{"fast": {}, "as slow": slow, "silent": {silent: true}} {
		n, a, b, c := beginSnapshot(t, slow)
		n.part(true, a, b)
		n.set(fromB, b, c)
		began, soon := time.Now(), a.node.cfg.StallLimit+2*progressLimit
		_ = a.node.SubmitAsync(t.Context(), bulk(1)[:1], nil, func(Outcome) {})
		if !acknowledged(5*time.Minute, a, b, c) {
			t.Errorf("b's link is %s: c is at entry %d, in term %d", name, c.node.raft.LastIndex(), c.node.Term())
		}
		if took := time.Since(began); (took <= soon) != (fromB == linkFault{}) {
			t.Errorf("b's link is %s: a write takes %v", name, took)
		}
	}
}

// b gets no large entry, and c catches up. If c's link is fast enough, the fault may be b's, and the leader stays.
func TestAStalledLeaderWhileAFollowerCatchesUp(t *testing.T) {
	for rate, stays := range map[int]bool{5e6 / 8: true, 5e5 / 8: false} {
		g, n := newFaultyGroup(t, 3)
		a, b, c := g.replicas[0], g.replicas[1], g.replicas[2]
		g.crash(c)
		commitBulk(t, a, 300, 0)
		n.set(linkFault{rate: rate}, a, c)
		n.set(linkFault{mtu: 1400}, a, b)
		g.open(c)
		term, limit := a.node.Term(), a.node.cfg.StallLimit+progressLimit
		if stays {
			limit = time.Minute
		}
		succeeds(t, a.node.SubmitAsync(t.Context(), bulk(1), nil, func(Outcome) {}))
		if !acknowledged(limit, a, b, c) || stays != (a.node.Term() == term) {
			t.Errorf("at %d bytes/s: c is at entry %d, in term %d after %d", rate, c.node.raft.LastIndex(), a.node.Term(), term)
		}
	}
}

func TestWhenALeaderMayStepDown(t *testing.T) {
	able, unfit := answering{end: 10}, answering{end: 10, unfit: true}
	behind, ahead := answering{end: 5, catchesUp: true}, answering{end: 11, catchesUp: true}
	starved, starvedOfSnapshot := answering{catchesUp: true, starved: true}, answering{installing: true, starved: true}
	for name, c := range map[string]struct {
		voters           int
		others           []answering
		working, stalled bool // whether a leader in that state may
	}{
		"both others are able":                {3, []answering{able, able}, true, true},
		"one is silent":                       {3, []answering{able}, false, true},
		"both are silent":                     {3, nil, false, false},
		"one is unfit":                        {3, []answering{able, unfit}, false, false},
		"one catches up":                      {3, []answering{able, behind}, false, false},
		"one installs":                        {3, []answering{able, {installing: true}}, false, false},
		"one is starved of entries":           {3, []answering{able, starved}, false, true},
		"one is starved of a snapshot":        {3, []answering{able, starvedOfSnapshot}, false, true},
		"one is starved, and is needed":       {3, []answering{starved}, false, true},
		"both only lack uncommitted entries":  {3, []answering{ahead, ahead}, true, true},
		"the other of two cannot win":         {2, []answering{able}, false, false},
		"three of five are able":              {5, []answering{able, able, able, unfit}, true, true},
		"one of five is able, one is starved": {5, []answering{able, starved}, false, true},
	} {
		if got := mayStepDown(c.voters, c.others, 10, false); got != c.working {
			t.Errorf("%s: a leader that commits: %t", name, got)
		}
		if got := mayStepDown(c.voters, c.others, 10, true); got != c.stalled {
			t.Errorf("%s: a stalled leader: %t", name, got)
		}
	}
}

func TestALostSnapshotSenderDelaysNoElection(t *testing.T) {
	n, a, b, c := beginSnapshot(t, linkFault{rate: 1 << 20})
	if n.part(true, a, b, c); !acknowledged(progressLimit, b, c) {
		t.Error("the other two take no write")
	}
}

func TestAReturnedFollowerCountsAtOnce(t *testing.T) {
	g, _ := newFaultyGroup(t, 3)
	a, b, c := g.replicas[0], g.replicas[1], g.replicas[2]
	g.crash(c)
	time.Sleep(32 * time.Second)
	g.open(c)
	g.healthyLeader(t)
	if g.crash(b); !acknowledged(progressLimit, a, c) {
		t.Error("two of three take no write")
	}
}

// A former leader still has connections to the processes that it led. Those may have restarted since, or a firewall may
// have forgotten the connections.
func TestACandidateGetsPastDeadConnections(t *testing.T) {
	g, n := newFaultyGroup(t, 3)
	b, c := g.replicas[1], g.replicas[2]
	askVote := func() error {
		q := &raft.RequestVoteRequest{RPCHeader: (&fakePeer{r: b}).header()}
		return b.node.network.RequestVote(raft.ServerID(c.id), raft.ServerAddress(c.cfg.Bind), q, new(raft.RequestVoteResponse))
	}
	restart := func() {
		g.restart(c)
		eventually(t, "c to take part", c.node.gate.Whole)
	}
	forget := func() { n.set(linkFault{forgotten: time.Now()}, b, c) }
	for _, kill := range []func(){restart, forget} {
		for _, ask := range []func() error{func() error { return askPreVote(b.node.network, b, c) }, askVote} {
			var pooled sync.WaitGroup
			for range 8 {
				pooled.Go(func() { _ = ask() })
			}
			pooled.Wait()
			time.Sleep(time.Second)
			kill()
			began := time.Now()
			if err := ask(); err != nil || time.Since(began) >= b.node.cfg.ElectionTimeout {
				t.Errorf("the answer after %v: %v", time.Since(began), err)
			}
		}
	}
}

func TestAFollowerCatchesUpOverASlowLink(t *testing.T) {
	g, n := newFaultyGroup(t, 3)
	a, b, c := g.replicas[0], g.replicas[1], g.replicas[2]
	g.crash(c)
	commitBulk(t, a, 200, 0)
	n.set(linkFault{rate: 5e6 / 8}, a, c)
	g.open(c)
	time.Sleep(time.Second)
	term := a.node.Term()
	if g.crash(b); !acknowledged(time.Minute, a, c) || a.node.Term() != term {
		t.Errorf("c is at entry %d of %d, in term %d after %d", c.node.raft.LastIndex(), a.node.raft.LastIndex(), a.node.Term(), term)
	}
}

// A restarted leader's commit index is 0 until the follower that it needs has caught up.
func TestARestartedLeaderWaitsForItsFollower(t *testing.T) {
	g, n := newFaultyGroup(t, 3)
	a, b, c := g.replicas[0], g.replicas[1], g.replicas[2]
	g.crash(c)
	commitBulk(t, a, 400, 0)
	n.set(linkFault{rate: 5e6 / 8}, a, c)
	g.crash(b)
	g.restart(a)
	g.open(c)
	eventually(t, "a to be elected", a.node.raft.Leads)
	term := a.node.Term()
	if !acknowledged(2*time.Minute, a, c) || a.node.Term() != term {
		t.Errorf("c is at entry %d, in term %d after %d", c.node.raft.LastIndex(), a.node.Term(), term)
	}
}

func TestALeaderReplacesARottenSnapshot(t *testing.T) {
	g, _ := newFaultyGroup(t, 3, shortTail)
	a, c := g.replicas[0], g.replicas[2]
	commitBulk(t, a, 5, 0)
	succeeds(t, a.node.raft.Snapshot().Error())
	damageSnapshots(t, a)
	g.crash(c)
	remove(t, c.cfg.DataDir)
	g.open(c)
	eventually(t, "the resync", func() bool { return c.node.gate.Whole() && len(a.node.raft.Voters()) == 3 })
}

func TestAFullDiskAtAPromotion(t *testing.T) {
	disks := map[string]*volume{}
	g, n := newFaultyGroup(t, 3, volumes(disks))
	a, b := g.replicas[0], g.replicas[1]
	d := g.joiner("d", a.cfg.Peers, n.tune)
	_, err := a.node.Replace(oneMinute(t), Replacement{ID: "c", NewID: "d", NewAddr: d.cfg.Bind}, func(CatchUp) {
		disks["a"].free.Store(1)
		a.node.disk.Look()
	})
	disks["a"].free.Store(plenty)
	time.Sleep(5 * time.Second)
	if ours, theirs := a.node.raft.Voters(), b.node.raft.Voters(); !slices.Equal(ours, theirs) {
		t.Errorf("a has the voters %v, and b %v, after: %v", ours, theirs, err)
	}
}

func TestAStaleNameDoesNotDoubleAnAck(t *testing.T) {
	g, n := newFaultyGroup(t, 5)
	a, b, c := g.replicas[0], g.replicas[1], g.replicas[2]
	n.set(linkFault{leadsTo: b.cfg.Bind}, a, c)
	g.restart(c) // its own calls let the two compare their records
	time.Sleep(2 * time.Second)
	for _, r := range g.replicas[2:] {
		g.crash(r)
	}
	if acknowledged(10*time.Second, a, b) {
		t.Error("two of five acknowledge a write")
	}
}

func TestANonvoterIsJudgedByItsRoots(t *testing.T) {
	wrong := map[string]*atomic.Bool{}
	g, n := newFaultyGroup(t, 3)
	a := g.replicas[0]
	d := g.joiner("d", a.cfg.Peers, all(n.tune, wrongRoots(wrong)))
	_, err := a.node.AddNonvoter(oneMinute(t), "d", d.cfg.Bind, 0)
	succeeds(t, err)
	time.Sleep(5 * time.Second)
	wrong["d"].Store(true)
	seal(t, a)
	eventually(t, "d to quarantine itself", func() bool { return len(d.fatals) > 0 })
}

// heldRead holds one read of one entry until it is released.
type heldRead struct {
	raft.LogStore
	index   *atomic.Uint64
	release chan struct{}
}

func (s heldRead) GetLog(index uint64, entry *raft.Log) error {
	if s.index.CompareAndSwap(index, 0) {
		<-s.release
	}
	return s.LogStore.GetLog(index, entry)
}

// A leader has read the first entry of a request when its successor replaces its log.
func TestADeposedLeaderSendsNothing(t *testing.T) {
	held := heldRead{index: new(atomic.Uint64), release: make(chan struct{})}
	g, n := newFaultyGroup(t, 5, func(c *Config) {
		if c.MaxEntryCount = 1; c.NodeID == "a" {
			c.Seams.WrapLogStore = func(s raft.LogStore) raft.LogStore { held.LogStore = s; return held }
		}
	})
	a, b, rest := g.replicas[0], g.replicas[1], g.replicas[2:]
	burst := func(r *replica, session uint64) {
		for i := range uint64(300) { // more than the log's cache holds
			_ = r.node.SubmitAsync(t.Context(), []command.Submission{submission(session, i+1)}, nil, func(Outcome) {})
		}
	}
	end := a.node.raft.LastIndex()
	g.crash(b)
	n.part(true, a, rest...)
	n.part(true, b, rest...)
	held.index.Store(end + 2)
	burst(a, 2)
	next := g.leader(a)
	n.part(false, a, rest...)
	burst(next, 3)
	g.open(b)
	time.Sleep(5 * time.Second)
	close(held.release)
	time.Sleep(5 * time.Second)
	if held.index.Load() != 0 || b.node.raft.LastIndex() != end {
		t.Errorf("b's log has grown from %d to %d; entry %d was not read", end, b.node.raft.LastIndex(), held.index.Load())
	}
}

func TestAStartSyncsTheLog(t *testing.T) {
	g, _ := newFaultyGroup(t, 3)
	for _, r := range g.replicas {
		g.crash(r)
	}
	var synced atomic.Bool
	simtime.OnSync(func(fd int) {
		if name, _ := os.Readlink(fmt.Sprint("/proc/self/fd/", fd)); strings.HasSuffix(name, ".wal") {
			synced.Store(true)
		}
	})
	if g.open(g.replicas[0]); !synced.Load() && runtime.GOOS == "linux" {
		t.Error("no segment was synced")
	}
}
