package oldercopy

import "slices"

// Sighting says that a lineage had the contract at a block of L1.
type Sighting struct {
	Lineage [16]byte // zero before the contract's first commit
	Block   uint64
	TimeMs  int64    // of that block
	Signer  [20]byte // of the notice; zero if this replica read L1 itself
}

// outdates reports whether s is at least as new as other. The time counts too, because a branch that the chain has left
// may have had higher numbers.
func (s Sighting) outdates(other Sighting) bool {
	return s.Block >= other.Block || s.TimeMs > other.TimeMs
}

// Succession is what a replica knows about who has the contract.
type Succession struct {
	Own [16]byte
	// EpochBlock is the block at which this lineage last claimed an epoch, or else was recovered; 0 if it is unknown.
	EpochBlock uint64
	Claimed    bool

	L1      Sighting   // the last answer; zero if there was none
	Live    bool       // L1 still answers, and its chain is recent and grows
	Notices []Sighting // from the archive, at most one for each lineage
}

// Successor returns the evidence that another lineage has the contract, if there is any. A source that does not answer
// is no evidence. A live L1 decides alone, so a false notice cannot stop a cluster that reads L1.
func (s Succession) Successor() (_ Sighting, found bool) {
	lags := s.Claimed && s.L1.Block < s.EpochBlock // it may show the lineage before this one
	if s.L1.Lineage != s.Own && s.L1.Lineage != [16]byte{} && !lags {
		return s.L1, true
	}
	if s.Live {
		return Sighting{}, false
	}
	own, noted := s.ownNotice()
	if !noted && s.EpochBlock == 0 { // nothing tells a successor from a predecessor
		return Sighting{}, false
	}
	for _, n := range s.Notices {
		if n.Block > s.EpochBlock && !own.outdates(n) && !s.L1.outdates(n) {
			return n, true
		}
	}
	return Sighting{}, false
}

// NoticeDue reports whether the leader should write L1's last answer to the archive. Its first notice stops the
// lineages before it. A later one outdates that of a take-over which a reorg removed, for a start without L1.
func (s Succession) NoticeDue() bool {
	if s.L1.Lineage != s.Own {
		return false
	}
	own, noted := s.ownNotice()
	return !noted || slices.ContainsFunc(s.Notices, func(n Sighting) bool {
		return !own.outdates(n) && s.L1.outdates(n)
	})
}

func (s Succession) ownNotice() (_ Sighting, found bool) {
	for _, n := range s.Notices {
		if n.Lineage == s.Own {
			return n, true
		}
	}
	return Sighting{}, false
}
