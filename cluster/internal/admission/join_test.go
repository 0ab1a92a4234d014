package admission

import (
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/holdfast-rollup/holdfast/cluster/proto/holdfast/peer/v1"
)

// Invariant 11: a history begins only with directories that were all empty at one moment, however they change between
// two questions.
func TestAHistoryBeginsOnlyWhereAllWereEmptyAtOnce(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		others := []string{"b", "c", "d", "e"}[:rapid.SampledFrom([]int{2, 4}).Draw(t, "others")]
		g := &doubleCollect{own: 1, others: others}
		type directory struct {
			number uint64
			holds  bool
		}
		drawn, at, all := uint64(1), map[string]directory{}, false
		for _, id := range others {
			drawn++
			at[id] = directory{number: drawn, holds: rapid.Bool().Draw(t, "holds")}
		}
		look := func() {
			empty := true
			for _, d := range at {
				empty = empty && !d.holds
			}
			all = all || empty
		}
		look()
		for range 30 {
			heard := map[string]*peerv1.NodeStatus{}
			for _, id := range rapid.Permutation(others).Draw(t, "order") {
				if rapid.Bool().Draw(t, "event") { // a replica is resynced, or loses everything
					who := rapid.SampledFrom(others).Draw(t, "who")
					if d := at[who]; d.holds {
						drawn++
						at[who] = directory{number: drawn}
					} else {
						at[who] = directory{number: d.number, holds: true}
					}
					look()
				}
				if s := (&peerv1.NodeStatus{Node: id}); rapid.IntRange(0, 9).Draw(t, "silent") > 0 {
					if !at[id].holds {
						s.EmptyDirectory = at[id].number
					}
					heard[id] = s
				}
			}
			if with := g.add(heard, time.Time{}); with != nil {
				if !all {
					t.Fatalf("begins with %v, and never were all empty at once", with)
				}
				if len(with) != len(others)+1 || !slices.Contains(with, g.own) {
					t.Fatalf("begins with %v", with)
				}
				return
			}
		}
	})
}

// Empty replicas wait for silent ones. With BeginWithoutSilent a majority of empty ones is enough after a while. They
// never bootstrap if a replica reports a log.
func TestSilentReplicasAreWaitedFor(t *testing.T) {
	empty := func(n uint64) *peerv1.NodeStatus { return &peerv1.NodeStatus{EmptyDirectory: n} }
	now := time.Now()
	for i, c := range []struct {
		without bool
		heard   map[string]*peerv1.NodeStatus
		want    []uint64
	}{
		{heard: map[string]*peerv1.NodeStatus{"b": empty(2), "c": empty(3)}, want: []uint64{1, 2, 3}},
		{heard: map[string]*peerv1.NodeStatus{"b": empty(2)}},
		{heard: map[string]*peerv1.NodeStatus{"b": empty(2), "c": {LastIndex: 7}}},
		{heard: map[string]*peerv1.NodeStatus{"b": empty(2), "c": {Waiting: true, Refill: true}}},
		{without: true, heard: map[string]*peerv1.NodeStatus{"b": empty(2)}, want: []uint64{1, 2}},
		{without: true, heard: map[string]*peerv1.NodeStatus{"b": empty(2), "c": {LastIndex: 7}}},
		{without: true, heard: map[string]*peerv1.NodeStatus{}},
		{
			heard: map[string]*peerv1.NodeStatus{"b": {LastIndex: 7, BeganWith: []uint64{1, 2, 3}}},
			want:  []uint64{1, 2, 3},
		},
		{heard: map[string]*peerv1.NodeStatus{"b": {LastIndex: 7, BeganWith: []uint64{2, 3, 4}}}},
	} {
		g := &doubleCollect{own: 1, others: []string{"b", "c"}, skipSilent: c.without}
		got := g.add(c.heard, now)
		if c.want != nil && got != nil && c.heard["b"].GetBeganWith() == nil {
			t.Errorf("case %d: one round is enough", i)
		}
		if got == nil {
			got = g.add(c.heard, now.Add(time.Minute))
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("case %d: begins with %v, want %v", i, got, c.want)
		}
	}
}
