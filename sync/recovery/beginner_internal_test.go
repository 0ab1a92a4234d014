package recovery

import (
	"errors"
	"testing"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/sync/da"
)

// Invariant 12: the state is restored from L1 and DA only if every voter answers that it is empty, or if the operator
// accepts the loss. A silent voter must never fork the cluster.
func TestSilentVotersAreWaitedFor(t *testing.T) {
	automatic, accepting := Beginner{Automatic: true}, Beginner{Automatic: true, AcceptDataLoss: true}
	for _, c := range []struct {
		name string
		rule Beginner
		of   cluster.Beginning
		want error
	}{
		{"not allowed", Beginner{}, cluster.Beginning{Empty: []string{"b", "c"}}, cluster.ErrHistoryExists},
		{"accepting a loss allows nothing", Beginner{AcceptDataLoss: true}, cluster.Beginning{}, cluster.ErrHistoryExists},
		{"all empty", automatic, cluster.Beginning{Empty: []string{"b", "c"}}, nil},
		{"one silent", automatic, cluster.Beginning{Empty: []string{"b"}, Silent: []string{"c"}}, cluster.ErrWaitForVoters},
		{"one silent, accepted", accepting, cluster.Beginning{Empty: []string{"b"}, Silent: []string{"c"}}, nil},
	} {
		err := c.rule.mayRestore(c.of, 7)
		if c.want == nil && err != nil || c.want != nil && !errors.Is(err, c.want) {
			t.Errorf("%s: %v, want %v", c.name, err, c.want)
		}
	}
}

// Invariant 12: while L1 does not answer, a new history begins only if every voter and the archive are empty.
func TestNothingBeginsBesideAHistory(t *testing.T) {
	set, err := da.Open(t.Context(), da.Config{Primary: da.ProviderArchive, Codec: da.CodecRange, ArchiveURL: "file://" + t.TempDir()}, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer set.Close() //nolint:errcheck // memory
	down := errors.New("L1 is down")
	for i, c := range []struct {
		name    string
		of      cluster.Beginning
		archive bool // holds something
		want    error
	}{
		{"all empty", cluster.Beginning{Empty: []string{"b", "c"}}, false, nil},
		{"one silent", cluster.Beginning{Empty: []string{"b"}, Silent: []string{"c"}}, false, cluster.ErrWaitForVoters},
		{"all empty but the archive", cluster.Beginning{Empty: []string{"b", "c"}}, true, cluster.ErrWaitForVoters},
	} {
		if c.archive {
			if err = set.Archive().Put(t.Context(), "marks/00/00", []byte{1}); err != nil {
				t.Fatal(err)
			}
		}
		err = mayBeginWithoutL1(t.Context(), c.of, set.Archive(), down)
		if !errors.Is(err, c.want) || c.want != nil && !errors.Is(err, down) {
			t.Errorf("case %d, %s: %v, want %v", i, c.name, err, c.want)
		}
	}
	// A voter that holds a history must lead, with or without an L1.
	b := Beginner{Automatic: true, AcceptDataLoss: true}
	if _, err = b.Begin(t.Context(), cluster.Beginning{Holding: []string{"c"}, Silent: []string{"b"}}); !errors.Is(err, cluster.ErrWaitForVoters) {
		t.Errorf("one holds a history: %v", err)
	}
	if write, err := b.Begin(t.Context(), cluster.Beginning{Empty: []string{"b", "c"}}); write != nil || err != nil {
		t.Errorf("a new cluster without an L1: %v", err)
	}
}
