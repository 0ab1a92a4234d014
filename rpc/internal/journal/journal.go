// Package journal keeps what one replica has recently observed, so that a console that is opened after an incident can
// still explain it. The server calls [Journal.Observe] periodically, and the journal notes what has changed.
//
// Elections and lost replicas are not in the replicated audit trail: they matter most when nothing can be committed,
// and replicas on two sides of a partition rightly disagree about them.
package journal

import (
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

const (
	maxEvents      = 100
	maxSamples     = 361 // an hour, with both its ends
	sampleInterval = 10 * time.Second
	// silenceLimit is how long a member or a leader must be missing to count as lost.
	silenceLimit = 2 * time.Second
	// startupGrace replaces silenceLimit for a member or a leader that this replica has not heard from yet.
	startupGrace = 15 * time.Second
)

// layerOf names the layer that is at fault if the two layers of a pair cannot be compared.
var layerOf = map[cursor.Pair]string{cursor.LocalL1: "l1", cursor.LocalDA: "da"}

// Observation is what a replica knows at one moment.
type Observation struct {
	Time time.Time
	// Current is false while the replica replays its log or is cut off. Its heads, verdicts and members may then be
	// those of the past.
	Current  bool
	Cluster  cluster.Status
	Heads    cursor.Heads
	Verdicts []cursor.VerdictRecord
}

// Journal is safe for concurrent use.
type Journal struct {
	self string

	mu      sync.Mutex // guards the fields below; an event or a sample never changes once it is stored
	events  []*pb.JournalEvent
	samples []*pb.JournalSample

	leader     string    // the last leader known
	term       uint64    // its term
	ledAt      time.Time // when a leader was last known, or else the start
	leaderless bool      // the loss of the leader is noted

	members    map[string]*member
	wasCurrent bool             // an observation has been current, so members is complete
	layerLost  map[string]int64 // since when each layer cannot be read, in Unix milliseconds
}

type member struct {
	heardAt time.Time // the last contact, or else when the member was first listed
	lost    bool
}

// New returns the journal of a replica that started at the given time.
func New(self string, started time.Time) *Journal {
	j := &Journal{self: self, ledAt: started, members: map[string]*member{}, layerLost: map[string]int64{}}
	j.note(pb.JournalEventKind_JOURNAL_EVENT_KIND_STARTED, started, self)
	return j
}

// Read returns the events and the samples.
func (j *Journal) Read() *pb.GetJournalResponse {
	j.mu.Lock()
	defer j.mu.Unlock()
	return &pb.GetJournalResponse{Events: slices.Clone(j.events), Samples: slices.Clone(j.samples)}
}

// Observe notes how an observation differs from the ones before it.
func (j *Journal) Observe(o *Observation) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if o.Cluster.State != wire.StateWatcher {
		j.observeMembers(o)
		j.observeLeader(o)
	}
	if o.Current {
		j.wasCurrent = true
		j.observeLayers(o)
		j.sample(o)
	}
}

// note appends an event, and returns it so that the caller can complete it before it releases the lock.
func (j *Journal) note(kind pb.JournalEventKind, at time.Time, subject string) *pb.JournalEvent {
	e := &pb.JournalEvent{Kind: kind, TimeMs: at.UnixMilli(), Subject: subject}
	j.events = append(j.events[max(0, len(j.events)+1-maxEvents):], e)
	return e
}

func tolerated(heardBefore bool) time.Duration {
	if heardBefore {
		return silenceLimit
	}
	return startupGrace
}

func (j *Journal) observeLeader(o *Observation) {
	leader, term := o.Cluster.LeaderID, o.Cluster.Term
	if leader == "" {
		if !j.leaderless && o.Time.Sub(j.ledAt) > tolerated(j.leader != "") {
			j.leaderless = true
			j.note(pb.JournalEventKind_JOURNAL_EVENT_KIND_LEADER_LOST, j.ledAt, j.self).Previous = j.leader
		}
		return
	}
	if leader != j.leader || term != j.term || j.leaderless {
		e := j.note(pb.JournalEventKind_JOURNAL_EVENT_KIND_LEADER_ELECTED, o.Time, leader)
		e.Previous = j.leader
		if j.leaderless {
			e.OutageMs = o.Time.Sub(j.ledAt).Milliseconds()
		}
	}
	j.leader, j.term, j.ledAt, j.leaderless = leader, term, o.Time, false
}

func (j *Journal) observeMembers(o *Observation) {
	gone := maps.Clone(j.members)
	for i := range o.Cluster.Peers {
		p := &o.Cluster.Peers[i]
		delete(gone, p.ID)
		if j.members[p.ID] == nil {
			j.members[p.ID] = &member{heardAt: o.Time}
			if j.wasCurrent {
				j.note(pb.JournalEventKind_JOURNAL_EVENT_KIND_REPLICA_ADDED, o.Time, p.ID)
			}
		}
		j.observeContact(o.Time, p)
	}
	for _, id := range slices.Sorted(maps.Keys(gone)) {
		delete(j.members, id)
		if j.wasCurrent {
			j.note(pb.JournalEventKind_JOURNAL_EVENT_KIND_REPLICA_REMOVED, o.Time, id)
		}
	}
}

func (j *Journal) observeContact(now time.Time, p *cluster.PeerStatus) {
	m := j.members[p.ID]
	before := m.heardAt
	if p.Heard {
		m.heardAt = now.Add(-p.SinceContact)
	}
	silent := now.Sub(m.heardAt) > tolerated(p.Heard)
	switch {
	case silent && !m.lost:
		j.note(pb.JournalEventKind_JOURNAL_EVENT_KIND_REPLICA_LOST, m.heardAt, p.ID)
	case !silent && m.lost:
		e := j.note(pb.JournalEventKind_JOURNAL_EVENT_KIND_REPLICA_BACK, m.heardAt, p.ID)
		e.OutageMs = m.heardAt.Sub(before).Milliseconds()
	}
	m.lost = silent
}

// observeLayers takes its times from the verdicts. These are replicated, so all replicas report the same outage.
func (j *Journal) observeLayers(o *Observation) {
	for i := range o.Verdicts {
		v := &o.Verdicts[i]
		layer, watched := layerOf[v.Pair]
		since, lost := j.layerLost[layer]
		switch at := time.UnixMilli(v.FirstMs); {
		case watched && !lost && v.Finding == cursor.Unknown && v.Cause == cursor.CauseUnreachable:
			j.layerLost[layer] = v.FirstMs
			j.note(pb.JournalEventKind_JOURNAL_EVENT_KIND_LAYER_LOST, at, layer).Error = v.Detail
		case lost && v.Finding != cursor.Unknown:
			delete(j.layerLost, layer)
			j.note(pb.JournalEventKind_JOURNAL_EVENT_KIND_LAYER_BACK, at, layer).OutageMs = v.FirstMs - since
		}
	}
}

func (j *Journal) sample(o *Observation) {
	n := len(j.samples)
	// The absolute value keeps samples coming after the wall clock was set back.
	if n > 0 && o.Time.Sub(time.UnixMilli(j.samples[n-1].GetTimeMs())).Abs() < sampleInterval {
		return
	}
	j.samples = append(j.samples[max(0, n+1-maxSamples):], &pb.JournalSample{
		TimeMs: o.Time.UnixMilli(), Applied: o.Heads.Applied, NotFinal: o.Heads.Sealed - o.Heads.Finalized,
	})
}
