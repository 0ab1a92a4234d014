package storage

import (
	"cmp"
	"fmt"
)

// Compare orders the ends of two logs as Raft's elections do: by term, then by index.
func (p LogPoint) Compare(other LogPoint) int {
	return cmp.Or(cmp.Compare(p.Term, other.Term), cmp.Compare(p.Index, other.Index))
}

// RaiseTermToLog makes Raft's term at least that of the log's end. Call it before Raft starts.
//
// The term is lower only if the files are from different times: a running replica was copied, or a backup was copied
// over a directory with a newer snapshot. Such a replica would append entries of an earlier term than its last one, and
// a log without them would then win the next election.
func (s *Stores) RaiseTermToLog() error { return s.RaiseTerm(s.End().Term) }

// RaiseTerm raises Raft's term if it is lower. Call it before Raft starts. Stores without entries keep their term,
// because Raft takes any term for existing state.
func (s *Stores) RaiseTerm(to uint64) error {
	if s.End().Index == 0 {
		return nil
	}
	if term, _ := s.Stable.GetUint64(keyTerm); term >= to { // stores answer "not found" with errors of their own
		return nil
	}
	if err := s.Stable.SetUint64(keyTerm, to); err != nil {
		return fmt.Errorf("cluster: raise the term: %w", err)
	}
	return nil
}
