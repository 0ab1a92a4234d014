package history_test

import (
	"errors"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"

	"github.com/holdfast-rollup/holdfast/sync/internal/history"
)

// model is the contract. Call i is in block i.
type model struct {
	calls    [][]history.Event
	standing []history.Log
	reverts  []history.Revert
	verified uint64
}

func (m *model) state() history.State {
	s := history.State{LastCommitted: uint64(len(m.standing)), LastVerified: m.verified}
	if s.LastCommitted > 0 {
		s.LastHash = m.standing[s.LastCommitted-1].HeaderHash
	}
	return s
}

// newModel makes random calls. Each batch has two possible headers, so the same one is often committed again.
func newModel(seed uint64) *model {
	m, random := &model{}, rand.New(rand.NewPCG(seed, 0))
	for block := range 1 + random.Uint64N(20) {
		var call []history.Event
		emit := func(kind history.Kind, n uint64, hash [32]byte) history.Log {
			call = append(call, history.Event{Kind: kind, Number: n, HeaderHash: hash, Block: block})
			return call[len(call)-1].Log
		}
		s := m.state()
		n := m.verified + 1 + random.Uint64N(max(s.LastCommitted-m.verified, 1))
		switch choice := random.IntN(6); {
		case choice == 0:
			emit(history.TakenOver, s.LastCommitted, s.LastHash)
		case choice == 1 && n <= s.LastCommitted:
			m.verified = emit(history.Verified, n, m.standing[n-1].HeaderHash).Number
		case choice == 2 && n <= s.LastCommitted:
			for _, c := range m.standing[n-1:] {
				m.reverts = append(m.reverts, history.Revert{Log: emit(history.Reverted, c.Number, c.HeaderHash), Commit: c})
			}
			m.standing = m.standing[:n-1]
		default:
			n = s.LastCommitted + 1
			m.standing = append(m.standing, emit(history.Committed, n, [32]byte{byte(n), byte(random.IntN(2))}))
		}
		m.calls = append(m.calls, call)
	}
	return m
}

func same[T any](a, b []T) bool { return len(a)+len(b) == 0 || reflect.DeepEqual(a, b) }

func TestAFoldMayBeginAtAnyCall(t *testing.T) {
	for seed := range uint64(500) {
		m := newModel(seed)
		for from := range uint64(len(m.calls)) {
			var f history.Fold
			if err := errors.Join(f.Apply(slices.Concat(m.calls[from:]...)...), f.Explains(m.state())); err != nil {
				t.Fatalf("seed %d from %d: %v", seed, from, err)
			}
			standing := slices.DeleteFunc(slices.Clone(m.standing), func(c history.Log) bool { return c.Block < from })
			reverts := slices.DeleteFunc(slices.Clone(m.reverts), func(r history.Revert) bool { return r.Block < from })
			for i := range reverts {
				if reverts[i].Commit.Block < from {
					reverts[i].Commit = history.Log{}
				}
			}
			if !same(f.Standing, standing) || !same(f.Reverts, reverts) {
				t.Fatalf("seed %d from %d: %+v, want %+v and %+v", seed, from, f, standing, reverts)
			}
			commits := map[[32]byte][]history.Log{}
			for _, e := range slices.Concat(m.calls[from:]...) {
				if e.Kind == history.Committed {
					commits[e.HeaderHash] = append(commits[e.HeaderHash], e.Log)
				}
			}
			for hash, want := range commits {
				if got := f.CommitsOf(want[0].Number, hash); !same(got, want) {
					t.Fatalf("seed %d from %d: commits %+v, want %+v", seed, from, got, want)
				}
			}
		}
	}
}

func TestAMissingCallIsNoticedOrChangesNoCommit(t *testing.T) {
	for seed := range uint64(500) {
		m := newModel(seed)
		for i := range m.calls {
			f, events := history.Deployed(), slices.Concat(slices.Delete(slices.Clone(m.calls), i, i+1)...)
			err := f.Apply(events...)
			if err == nil {
				err = f.Explains(m.state())
			}
			if !errors.Is(err, history.ErrGap) && !same(f.Standing, m.standing) {
				t.Fatalf("seed %d without call %d: %+v, want %+v", seed, i, f.Standing, m.standing)
			}
		}
	}
}

func TestImpossibleEvents(t *testing.T) {
	event := func(kind history.Kind, n uint64, hash byte) history.Event {
		return history.Event{Kind: kind, Number: n, HeaderHash: [32]byte{hash}}
	}
	begun := func() *history.Fold {
		f := history.Deployed()
		if err := f.Apply(event(history.Committed, 1, 1), event(history.Verified, 1, 1),
			event(history.Committed, 2, 2), event(history.Committed, 3, 3)); err != nil {
			t.Fatal(err)
		}
		return f
	}
	for name, events := range map[string][]history.Event{
		"a commit twice":                   {event(history.Committed, 3, 3)},
		"a revert of a verified batch":     {event(history.Reverted, 1, 1)},
		"a revert of another header":       {event(history.Reverted, 2, 2), event(history.Reverted, 3, 9)},
		"a verification of another header": {event(history.Verified, 2, 9)},
		"a verification without a commit":  {event(history.Verified, 4, 4)},
		"a take-over at an earlier batch":  {event(history.TakenOver, 2, 2)},
	} {
		if err := begun().Apply(events...); !errors.Is(err, history.ErrGap) {
			t.Errorf("%s: %v", name, err)
		}
	}
	for _, s := range []history.State{{LastCommitted: 3, LastVerified: 1}, {LastCommitted: 3, LastHash: [32]byte{3}}} {
		if err := begun().Explains(s); !errors.Is(err, history.ErrGap) {
			t.Errorf("%+v: %v", s, err)
		}
	}
}
