package simulation

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/raft"
	raftwal "github.com/hashicorp/raft-wal"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/jepsen/harness"
	"github.com/holdfast-rollup/holdfast/jepsen/simulation/internal/volume"
)

// A scene brings faults in an order that chance would seldom find. It forges no message: it only acts as networks, disks,
// clocks and operators do. It begins with a whole cluster. After it the network heals, the processes that have ended start
// again, and the cluster must recover.
type scene func(s *simulation, leader *replica, followers []*replica)

// scenes are played in turn, seed after seed. The first seventeen are in the order of the faults in cluster/README.md. Their
// number has no factor in common with 2, 3 and 5, so that each meets every kind of seed.
var scenes = []scene{
	returningLeader, overtakenHeartbeat, halfAVote, failedRotation, fullDiskAtAConflict, flippedBit, lateFailure,
	forgetfulNetwork, slowRestore, olderCopy, deletedDirectory, transferToTheDead, leaderAhead, hungDisk, firewall,
	newAddresses, clone, removal, majorityOfCopies,
}

const (
	// election is how long a scene waits for an election.
	election = 3 * time.Second
	// promisesNoted is how long it takes until a replica has written a beat, and the others have heard and written it.
	promisesNoted = 3 * time.Second
)

// writeUncommitted has a leader that cannot replicate write a few entries.
func writeUncommitted(leader *replica) {
	var writes sync.WaitGroup
	for range 5 {
		writes.Go(func() { _ = leader.current().probeWrite() })
	}
	writes.Wait()
}

func anyLeads(replicas []*replica) func() bool {
	return func() bool {
		return slices.ContainsFunc(replicas, func(r *replica) bool { return !r.current().isOff() && r.current().node.IsLeader() })
	}
}

// returningLeader cuts the leader off, and has its successor begin slowly. The former leader is back with entries that were
// never committed when the successor has just committed its first.
func returningLeader(s *simulation, leader *replica, followers []*replica) {
	s.net.isolate(leader)
	for _, r := range followers {
		r.current().stores.setFaults(func(a *diskFaults) { a.slowStart = 700*time.Millisecond + s.schedule.upTo(600*time.Millisecond) })
		defer r.current().stores.setFaults(func(a *diskFaults) { a.slowStart = 0 })
	}
	s.net.pass(func(from, to *replica, request any) bool {
		if from != leader && isHeartbeat(request) { // the successor is known, and its followers are quick
			to.current().stores.setFaults(func(a *diskFaults) { a.slowStart = 0 })
		}
		return to != leader // the successor's calls fail and are repeated, instead of waiting in TCP
	})
	writeUncommitted(leader)
	await(2*election, anyLeads(followers))
}

// overtakenHeartbeat has a follower learn of a term by a heartbeat, and write it so slowly that the next election comes first.
func overtakenHeartbeat(s *simulation, leader *replica, followers []*replica) {
	slow := followers[0]
	slow.current().stores.setFaults(func(a *diskFaults) { a.slowTerm = stallLimit })
	s.net.pass(func(_, to *replica, request any) bool { return to != slow || isHeartbeat(request) })
	s.makeLeader(followers[1])
	time.Sleep(100*time.Millisecond + s.schedule.upTo(100*time.Millisecond))
	s.net.pass(nil)
	s.makeLeader(leader)
	time.Sleep(stallLimit)
}

// halfAVote cuts a voter's power between the two records of a vote. Then a delayed request for that term's vote arrives, from
// the candidate of the voter's previous vote, whose log is behind by now.
func halfAVote(s *simulation, leader *replica, followers []*replica) {
	voter, behind := followers[0], followers[1]
	s.makeLeader(behind)
	time.Sleep(probeLimit)
	s.net.pass(func(_, to *replica, request any) bool {
		_, solicits := request.(*raft.RequestVoteRequest)
		return !solicits || to != voter
	})
	s.makeLeader(leader)
	time.Sleep(probeLimit)
	arrive := make(chan struct{})
	s.net.pass(func(from, _ *replica, request any) bool {
		if _, solicits := request.(*raft.RequestVoteRequest); solicits && from == behind {
			s.net.isolate(behind)
			<-arrive
		}
		return true
	})
	_ = leader.current().transfer(behind) // fails, as its requests hang
	_ = leader.current().probeWrite()
	voter.current().stores.setFaults(func(a *diskFaults) {
		a.cutsPower, a.synced = func(key string) bool { return strings.HasPrefix(key, "LastVote") }, true
	})
	_ = leader.current().transfer(voter) // the voter votes for itself
	s.net.isolate(voter)
	s.restart(voter)
	time.Sleep(probeLimit)
	s.heal()
	close(arrive)
}

// failedRotation has a log fail as raft-wal does after it once could not make a file: until the process ends.
func failedRotation(s *simulation, _ *replica, _ []*replica) {
	p := s.replicas[s.schedule.below(len(s.replicas))].current()
	p.stores.setFaults(func(a *diskFaults) { a.refuses = raftwal.ErrSealed })
	s.recovers()
	s.expectAlarm(p, "this process must end")
}

// fullDiskAtAConflict has a former leader's disk full when its successor replaces the end of its log.
func fullDiskAtAConflict(s *simulation, leader *replica, followers []*replica) {
	s.net.isolate(leader)
	writeUncommitted(leader)
	leader.current().stores.setFaults(func(a *diskFaults) { a.full = true })
	await(election, anyLeads(followers))
	s.expectAlarm(leader.current(), "no transitions are taken")
	s.net.rejoin(leader)
	time.Sleep(time.Second)
	s.listsUnhealthy(leader, "its disk is full")
	leader.current().stores.setFaults(func(a *diskFaults) { a.full = false })
}

var claimedIndex = regexp.MustCompile(`"Index":\d+`)

// flippedBit changes one bit of the index that a stopped replica's newest snapshot claims.
func flippedBit(s *simulation, _ *replica, followers []*replica) {
	r := followers[0]
	dir := s.place(r.current().crash())
	flipped, err := flipIndex(dir)
	if s.must(err); flipped {
		s.start(r, s.imageOf(dir))
		s.expectAlarm(r.current(), "quarantined")
		s.trace.reach("path", "damaged snapshot")
	}
}

// flipIndex reports false if the directory has no snapshot.
func flipIndex(dir string) (bool, error) {
	store, err := raft.NewFileSnapshotStore(dir, 1, io.Discard)
	if err != nil {
		return false, err
	}
	newest, err := store.List()
	if err != nil || len(newest) == 0 {
		return false, err
	}
	file := filepath.Join(dir, "snapshots", newest[0].ID, "meta.json")
	meta, err := os.ReadFile(file)
	if err != nil {
		return false, err
	}
	meta[claimedIndex.FindIndex(meta)[1]-1] ^= 1
	return true, os.WriteFile(file, meta, 0o600)
}

// lateFailure has a follower's write of several entries take effect and fail. The leader is cut off, and the follower loses
// its power after its next write. Then these two meet again.
func lateFailure(s *simulation, leader *replica, followers []*replica) {
	victim := followers[0].current()
	s.net.pass(func(from, _ *replica, request any) bool { return from != leader || isHeartbeat(request) })
	writeUncommitted(leader)
	victim.stores.setFaults(func(a *diskFaults) { a.failsLate = true })
	s.net.pass(func(from, to *replica, request any) bool {
		return from != leader || isHeartbeat(request) || to == victim.replica
	})
	await(time.Second, func() bool { return !victim.stores.currentFaults().failsLate })
	s.net.isolate(leader)
	time.Sleep(time.Millisecond)
	victim.stores.setFaults(func(a *diskFaults) { a.cutsPower, a.synced = func(key string) bool { return key == logKey }, true })
	victim.pause(election)
	victim.crash()
	s.heal()
	s.net.isolate(followers[1])
	await(election, anyLeads([]*replica{leader, victim.replica}))
}

// forgetfulNetwork drops the connections between the replicas silently, as a firewall does that loses its state.
func forgetfulNetwork(s *simulation, _ *replica, _ []*replica) {
	s.net.forget()
	s.within(reportLimit, "linearizable read", func() error { return s.atLeader((*process).probeRead) })
}

// slowRestore has a follower fall behind, whose restore of a snapshot takes longer than the entries of a short log last.
// In half of the cases, it has led for a moment, and its log ends with a change of members that nobody else has.
func slowRestore(s *simulation, leader *replica, followers []*replica) {
	p := followers[0].current()
	if s.schedule.chance(50) {
		s.abandonChange(p, leader)
	}
	p.restore.Store(int64(4 * time.Second))
	defer p.restore.Store(0)
	s.net.isolate(p.replica)
	busy, stop := context.WithCancel(context.Background())
	defer stop()
	go func() {
		for s.shortLog && harness.Sleep(busy, 40*time.Millisecond) {
			_ = s.atLeader((*process).probeWrite)
		}
	}()
	time.Sleep(2500 * time.Millisecond)
	s.heal()
	s.recovers()
}

// olderCopy has a minority away while the others take writes. Then all go down, and one of the others comes back from an older
// copy. Together with the minority it is a majority that lacks acknowledged writes.
func olderCopy(s *simulation, _ *replica, followers []*replica) {
	victim, away := followers[0], followers[len(followers)/2:]
	copied := victim.current().snapshot()
	time.Sleep(promisesNoted)
	for _, r := range away {
		r.current().crash()
	}
	time.Sleep(500 * time.Millisecond)
	s.crashAll()
	s.start(victim, copied)
	for _, r := range away {
		s.restart(r)
	}
	time.Sleep(election)
	s.expectAlarm(victim.current(), lostPromise)
}

// majorityOfCopies brings a majority back from older copies, before the others. A replica sees that its files were
// copied, but not that its volume was restored, so then the operator says so. The cluster must halt, name the exits, and
// go on with the newest disks.
func majorityOfCopies(s *simulation, _ *replica, followers []*replica) {
	victims := followers[:len(s.replicas)/2+1]
	older, newest := map[*replica]volume.Image{}, map[*replica]volume.Image{}
	for _, r := range victims {
		older[r] = r.current().snapshot()
	}
	time.Sleep(promisesNoted)
	s.crashAll()
	for _, r := range victims {
		newest[r] = r.current().crash()
		if s.schedule.chance(50) {
			s.start(r, older[r].Copied())
		} else {
			s.start(r, older[r], func(c *config.Config) { c.Raft.AwaitVoters = "always" })
		}
		s.sleepRandom()
	}
	s.restartEnded()
	if await(election, anyLeads(s.replicas)) {
		s.checks.fail("a replica leads although a majority came back from older copies")
	}
	for _, r := range victims {
		s.expectAlarm(r.current(), "put back the newest copies")
		r.current().crash()
		s.start(r, newest[r])
	}
}

// deletedDirectory deletes the data directory under a running replica.
func deletedDirectory(s *simulation, _ *replica, _ []*replica) {
	p := s.replicas[s.schedule.below(len(s.replicas))].current()
	s.must(errors.Join(os.Rename(p.dir, p.dir+".deleted"), p.volume.Synced(s.root)))
	s.listsUnhealthy(p.replica, "it acknowledges entries into a deleted directory")
	if !p.alarms.contain("this process must end") { // the log may have needed a new segment first
		s.expectAlarm(p, "was deleted or replaced")
	}
}

// transferToTheDead tells the leader to hand over to a replica that is gone. It must refuse, and take writes meanwhile.
func transferToTheDead(s *simulation, leader *replica, followers []*replica) {
	dead := followers[0]
	dead.current().crash()
	time.Sleep(s.schedule.upTo(time.Second))
	answer := make(chan error, 1)
	go func() { answer <- leader.current().transfer(dead) }()
	for ; len(answer) == 0; time.Sleep(10 * time.Millisecond) {
		if err := leader.current().probeWrite(); err != nil {
			s.checks.fail("a transfer to %s, which is dead, stops writes: %w", dead.id, err)
		}
	}
	if err := <-answer; !errors.As(err, new(*cluster.TransferError)) {
		s.checks.fail("a transfer to %s, which is dead, is answered with: %w", dead.id, err)
	}
}

// leaderAhead has the clock of a leader jump ahead.
func leaderAhead(s *simulation, _ *replica, _ []*replica) {
	r := s.replicas[0] // as in clockJump
	s.makeLeader(r)
	r.skew.Store(int64(time.Minute + s.schedule.upTo(25*time.Hour)))
	s.expectAlarm(r.current(), "clock differs")
}

// hungDisk hangs the leader's writes. Another replica must take writes long before the leader's process has ended.
func hungDisk(s *simulation, leader *replica, _ []*replica) {
	leader.current().stores.setFaults(func(a *diskFaults) { a.hangs = true })
	s.net.pass(func(from, _ *replica, request any) bool {
		if from == leader && isHeartbeat(request) && from.current().alarms.contain("has not returned") {
			s.checks.fail("%s sends heartbeats after it has found its disk hung", from.id)
		}
		return true
	})
	s.within(6*time.Second, "write after the leader's disk hung", func() error { return s.atLeader((*process).probeWrite) })
	s.expectAlarm(leader.current(), "has not returned")
	leader.current().crash()
}

// firewall lets a follower call the others, and blocks all calls to it.
func firewall(s *simulation, _ *replica, followers []*replica) {
	s.net.block(func(_, listener *replica) bool { return listener == followers[0] })
	s.listsUnhealthy(followers[0], "the leader cannot reach it")
}

// newAddresses starts all replicas at other addresses. The operator reads their advice, and follows it.
func newAddresses(s *simulation, _ *replica, _ []*replica) {
	time.Sleep(probeLimit) // each replica has noted the members
	s.crashAll()
	for _, r := range s.replicas {
		r.addr = s.freeAddress()
	}
	s.restartEnded()
	var peers []cluster.Peer
	for _, r := range s.replicas {
		peers = append(peers, cluster.Peer{ID: r.id, Addr: r.addr})
	}
	for _, r := range s.replicas {
		s.expectAlarm(r.current(), "other addresses")
		dir := s.place(r.current().crash())
		_, err := cluster.Readdress(dir, peers)
		s.must(err)
		r.current().left = s.imageOf(dir)
	}
}

// clone runs a second process on a copy of a member's disk, on another host. Later the two hosts do not reach each other.
func clone(s *simulation, _ *replica, _ []*replica) {
	r := s.replicas[s.schedule.below(len(s.replicas))]
	second, err := s.launch(r, r.current().snapshot().Copied(), func(c *config.Config) {
		c.Raft.Advertise, c.RPC.Advertise = c.Raft.Bind, c.RPC.Bind
		c.Raft.Bind, c.RPC.Bind = s.freeAddress(), s.freeAddress()
	})
	if s.must(err); err != nil {
		return
	}
	defer second.crash()
	s.expectAlarm(second, "another process runs")
	s.expectAlarm(r.current(), "another process runs")
	s.net.block(func(dialler, listener *replica) bool { return dialler == listener })
	before := r.current().node.Membership().Index
	if time.Sleep(3 * time.Second); r.current().node.Membership().Index != before {
		s.checks.fail("the leader takes a clone for %s, and the original loses its vote", r.id)
	}
}
