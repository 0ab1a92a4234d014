package alert

// Alerts about the replicas, and about what the cluster has stopped doing.

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

var (
	severalVoters = threshold{"holdfast_raft_voters", ">", 1}
	replicaLag    = threshold{"holdfast_raft_peer_lag_entries", ">", 5000}
	dutyFailures  = threshold{"holdfast_duty_failures", ">=", 5}
	stalled       = threshold{"holdfast_raft_commit_stalled_seconds", ">", 5} // the replica applies it

	backlogHalf    = threshold{"holdfast_backlog_fill", ">=", 0.5}
	backlogNotFull = threshold{"holdfast_backlog_fill", "<", 1}
	backlogFull    = threshold{"holdfast_backlog_fill", ">=", 1}
)

// silenceLimit is the time without contact after which a member counts as down.
const silenceLimit = 2 * time.Second

func silent(m *pb.Member) bool { return m.GetLastContactMs() > silenceLimit.Milliseconds() }

func noLeader(f *Facts, fire fireFunc) {
	if f.Members == nil || f.Members.GetLeader() != "" {
		return
	}
	why := "fewer than a majority are up, an election is running, or it is cut off; " +
		"a new cluster waits for all its replicas"
	if i := slices.IndexFunc(f.Members.GetMembers(), wire.Abstains); i >= 0 {
		m := f.Members.GetMembers()[i]
		why = m.GetId() + " " + m.GetProblem()
	}
	fire("", "%s reaches no leader: %s", f.Status.GetId(), why)
}

func nothingCommitted(f *Facts, fire fireFunc) {
	if f.Status.GetCommitsNothing() {
		fire("", "%s leads, and commits nothing: too few followers take its entries", f.Status.GetId())
	}
}

func quorumAtRisk(f *Facts, fire fireFunc) {
	voters, healthy := f.Members.GetVoters(), f.Members.GetHealthyVoters()
	if f.Members.GetLeader() != "" && severalVoters.crossedBy(float64(voters)) && healthy == voters/2+1 {
		fire("", "%d of %d voters are healthy: the next loss stops writes", healthy, voters)
	}
}

func voterMissing(f *Facts, fire fireFunc) {
	if voters := f.Members.GetVoters(); f.Members.GetLeader() != "" && voters > 0 && voters%2 == 0 {
		fire("", "the cluster has %d voters: a resync or a replacement has not ended", voters)
	}
}

func replicaDown(f *Facts, fire fireFunc) {
	for _, m := range f.Members.GetMembers() {
		if never := m.GetLastContactMs() < 0; never || silent(m) {
			fire(m.GetId(), "%s %s. If its disk is lost, start it with an empty one and run:",
				m.GetId(), cmp.Or(m.GetProblem(), "is silent")).Command = "holdfast cluster members replace " +
				m.GetId()
		}
	}
}

func replicaBehind(f *Facts, fire fireFunc) {
	var newest uint64
	for _, m := range f.Members.GetMembers() {
		newest = max(newest, m.GetAppliedIndex())
	}
	for _, m := range f.Members.GetMembers() {
		lag := m.GetLag()
		if silent(m) { // its lag dates from the last contact, and the others have continued since
			lag = newest - m.GetAppliedIndex()
		}
		if replicaLag.crossedBy(float64(lag)) {
			fire(m.GetId(), "%s has yet to apply %d entries", m.GetId(), lag)
		}
	}
}

func diskFull(f *Facts, fire fireFunc) {
	if why := f.Status.GetDisk().GetRefuses(); why != "" {
		fire(f.Status.GetId(), "%s: %s", f.Status.GetId(), why)
	}
}

// backlogBetween returns the check for a backlog that crosses all of the thresholds.
func backlogBetween(all ...threshold) func(*Facts, fireFunc) {
	return func(f *Facts, fire fireFunc) {
		percent := f.Status.GetBacklogPercent()
		if !slices.ContainsFunc(all, func(t threshold) bool { return !t.crossedBy(float64(percent) / 100) }) {
			fire("", "the backlog is at %d %%, and orders are refused from 100 %%: %s", percent, f.Status.GetBacklog())
		}
	}
}

func dutyFailing(f *Facts, fire fireFunc) {
	for _, d := range f.Status.GetFailing() {
		if dutyFailures.crossedBy(float64(d.GetFailures())) {
			fire(d.GetName(), "duty %s failed %d times in a row: %s", d.GetName(), d.GetFailures(), d.GetError())
		}
	}
}

// halted returns the check for the halts of one scope.
func halted(name string, scope pb.HaltScope) func(*Facts, fireFunc) {
	return func(f *Facts, fire fireFunc) {
		for _, h := range f.Status.GetActiveHalts() {
			if h.GetScope() == scope {
				text := fmt.Sprintf("%s halted: %s; exit: %s", name, h.GetReason(), h.GetExit())
				fire(text, "%s", text) // a scope can be halted for several reasons
			}
		}
	}
}

// leaseEnded needs a leader, because a replica that is cut off does not learn that a standby has taken the lease.
func leaseEnded(f *Facts, fire fireFunc) {
	if l := f.Status.GetLease(); l.GetState() == pb.LeaseState_LEASE_STATE_ENDED && f.Status.GetLeader() != "" {
		fire("", "nobody trades: epoch %d of %s has ended (%s: %s)",
			l.GetEpoch(), l.GetHolder(), l.GetEndCause(), l.GetEndDetail())
	}
}
