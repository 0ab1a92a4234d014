package storage

import (
	"testing"

	"github.com/hashicorp/raft"
)

func TestTheTermRisesOnlyInStoresWithEntries(t *testing.T) {
	store := raft.NewInmemStore()
	s := &Stores{Stable: store, Config: new(ConfigWatch)}
	raise := func(to, want uint64) {
		t.Helper()
		err := s.RaiseTerm(to)
		if got, _ := store.GetUint64(keyTerm); got != want || err != nil {
			t.Errorf("raised to %d, the term is %d, want %d: %v", to, got, want, err)
		}
	}
	raise(5, 0)
	s.Config.last.Store(&LogPoint{Index: 1, Term: 1})
	raise(5, 5)
	raise(4, 5)
}
