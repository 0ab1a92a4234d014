package fsm

import (
	"errors"
	"fmt"
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/session"
)

// A recovered state continues under a lineage of its own, so that no replica of
// the old lineage exchanges messages with it or anchors beside it. Batches on
// L1 keep their headers. Batches after them get headers of the new lineage,
// over the same transitions and roots.

// ErrStanding says that a state cannot continue from the batches on L1.
var ErrStanding = errors.New("fsm: the state does not hold what L1 does")

// Standing is the place where a new lineage begins: the batches of the old one
// that L1 has.
type Standing struct {
	Lineage [16]byte
	// Committed is the newest batch on L1, and HeaderHash its identity there.
	Committed  uint64
	HeaderHash [32]byte
	// Proven is the newest batch that L1 has verified, and Finalized the newest of
	// them in finalized blocks.
	Proven, Finalized uint64
	// Commits has the evidence for each batch above Finalized up to Committed, in
	// order.
	Commits []Commit
	// Verified is the inclusion that verified the batches above Finalized up to
	// Proven. Its block is one that L1 has reached, even if there are no such batches.
	Verified cursor.Inclusion
	// FirstSession is the lowest session id of the new lineage. It is above every
	// id that the old lineage may have given, including ids that this state does
	// not know.
	FirstSession uint64
	KeepSessions bool   // the existing sessions continue; otherwise all end
	Witness      string // the replica that executed the committed batches
	TimeMs       int64  // log time; the clock never moves back
	// Halt, if not empty, is the reason for which intake and anchoring begin
	// halted. Exit tells operators how to end the halt.
	Halt, Exit string
	Inherits   Inheritance
	// Payload, if not nil, returns the payload of a batch that the state has released; nil if nobody has it.
	Payload func(batch.Header) ([]byte, error)
}

// Commit is the evidence for one batch on L1.
type Commit struct {
	Number     uint64
	HeaderHash [32]byte
	Ref        cursor.Ref
	Inclusion  cursor.Inclusion
}

// Renew moves the state to a new lineage. No command may be applied at the same
// time, and no command of the old lineage afterwards. It is for a machine
// without Raft, whose snapshot a new cluster begins with.
func (m *Machine) Renew(s Standing) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if err := m.r.renew(s); err != nil {
		return fmt.Errorf("renew the lineage: %w", err)
	}
	m.publish()
	return nil
}

func (r *replica) renew(s Standing) error {
	if err := r.checkStanding(s); err != nil {
		return err
	}
	for len(r.cuts) > 0 { // cut under the old lineage
		r.clamp(s.TimeMs)
		if err := r.cuts.wait(); err != nil {
			return err
		}
		r.finishSealing()
	}
	r.clamp(s.TimeMs)
	if err := r.refillPayloads(s); err != nil {
		return err
	}
	if err := r.ensureVersions(s.Committed); err != nil {
		return err
	}
	var previous [16]byte
	if b := r.sealed.newest(); b != nil {
		previous = b.Header.Lineage
	}
	r.genesis.Lineage, r.adopting = s.Lineage, nil
	r.sealed = r.sealed.withLineage(s.Lineage, s.Committed)
	records, err := r.cursorRecords(s)
	if err != nil {
		return err
	}
	r.inherit(s.Inherits)
	inbox := r.store.Inbox()
	err = r.cursor.Renew(cursor.Standing{
		Lineage: s.Lineage, Batches: records, Applied: r.store.Counters().Sequence,
		Committed: s.Committed, Proven: s.Proven, Finalized: s.Finalized,
		InboxNext: inbox.Next, InboxHash: inbox.Hash, Previous: previous, Block: s.Verified.Block,
		Detail: fmt.Sprintf("batch %d, header %x, is the newest on L1; newest sealed is %d",
			s.Committed, s.HeaderHash, r.newestBatch()),
	}, r.at())
	if err != nil {
		return err
	}
	r.beginHalted(s)
	r.keepSymbols(r.cursor)
	r.historyReplaced(0, EndRecovery, "the cluster was recovered under a new lineage")
	r.followLease()
	if s.KeepSessions {
		r.sessions.Skip(s.FirstSession)
	} else {
		r.sessions = session.NewFrom(r.sessionLimits(), s.FirstSession)
		r.open.origins = nil
		if in := s.Inherits; in.Keys != nil {
			r.restoreOrigins(r.sessions.Inherit(in.Keys, in.Shared, r.index, r.clockMs))
		}
	}
	r.retain()
	return nil
}

// beginHalted adds the recovery's own halts.
func (r *replica) beginHalted(s Standing) {
	if s.Halt != "" {
		r.cursor.Halt(cursor.ScopeIntake|cursor.ScopeAnchoring, s.Halt, s.Exit, r.at())
	}
	for _, h := range s.Inherits.Halts {
		r.cursor.BeginHalted(h, r.at())
	}
}

// checkStanding checks that the newest batch on L1 belongs to this history.
func (r *replica) checkStanding(s Standing) error {
	switch {
	case !r.hasGenesis():
		return ErrNoLineage
	case s.Finalized > s.Proven || s.Proven > s.Committed:
		return fmt.Errorf("committed %d, proven %d, finalized %d: %w", s.Committed, s.Proven, s.Finalized, ErrStanding)
	case s.Committed > r.newestBatch():
		return fmt.Errorf("L1 holds batch %d, the newest here is %d: %w", s.Committed, r.newestBatch(), ErrStanding)
	case uint64(len(s.Commits)) != s.Committed-s.Finalized:
		return fmt.Errorf("%d commits for batches %d to %d: %w", len(s.Commits), s.Finalized+1, s.Committed, ErrStanding)
	case s.Committed == 0:
		return nil
	}
	b, err := r.sealed.find(s.Committed)
	if err != nil {
		return err
	}
	if b.Hash != s.HeaderHash {
		return fmt.Errorf("batch %d has header %x, L1 holds %x: %w", s.Committed, b.Hash, s.HeaderHash, ErrStanding)
	}
	return nil
}

// refillPayloads brings back the payloads that the new lineage needs. A state releases a payload once its batch is
// committed, but a revert or a reorg may have taken that batch off L1 since. It is about to get another header, under
// which no archive has it.
func (r *replica) refillPayloads(s Standing) error {
	from, _ := r.versions.atOrBelow(s.Committed) // ensureVersions may replay from there
	r.sealed = slices.Clone(r.sealed)
	for i, b := range r.sealed {
		executable := b.Header.PayloadKind == batch.PayloadTransitions
		if s.Payload == nil || b.Payload != nil || b.Header.Number <= from.batch || !executable {
			continue
		}
		whole := *b
		var err error
		if whole.Payload, err = s.Payload(b.Header); err != nil {
			return fmt.Errorf("payload of batch %d: %w", b.Header.Number, err)
		}
		r.sealed[i] = &whole
	}
	return nil
}

// ensureVersions makes sure that the versions of batch n and of all later ones
// are kept, because the later batches are executed from there. If retention
// released one, it replays the batches.
func (r *replica) ensureVersions(n uint64) error {
	from, ok := r.versions.atOrBelow(n)
	switch {
	case r.versions.keepsFrom(n):
		return nil
	case !ok || !r.sealed.replayable(from.batch+1, r.newestBatch()):
		return fmt.Errorf("version of batch %d: %w", n, ErrVersionReleased)
	}
	open := r.open
	if err := r.rewind(from, r.newestBatch()); err != nil {
		return err
	}
	if err := r.openRules().Replay(r.store, open.transitions); err != nil {
		return fmt.Errorf("replay the open batch: %w", err)
	}
	r.open = open
	return nil
}

// cursorRecords makes the cursor's records of the sealed batches.
func (r *replica) cursorRecords(s Standing) ([]cursor.Batch, error) {
	var out []cursor.Batch
	for n := max(s.Finalized, 1); n <= r.newestBatch(); n++ {
		b, err := r.sealed.find(n)
		if err != nil {
			return nil, fmt.Errorf("batch %d is needed from the finalized head on: %w", n, err)
		}
		record := cursorRecord(b)
		if n > s.Finalized && n <= s.Committed {
			c := s.Commits[n-s.Finalized-1]
			if c.Number != n || c.HeaderHash != b.Hash {
				return nil, fmt.Errorf("commit of batch %d, header %x, where %d, header %x, belongs: %w", c.Number, c.HeaderHash, n, b.Hash, ErrStanding)
			}
			record.Execution = &cursor.Execution{Root: b.Header.PostRoot, HeaderHash: b.Hash, Node: s.Witness}
			record.Refs, record.Commit = []cursor.Ref{c.Ref}, &c.Inclusion
			if n <= s.Proven {
				verified := s.Verified
				record.Verify = &verified
			}
		}
		out = append(out, record)
	}
	return out, nil
}
