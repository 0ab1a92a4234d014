package simulation

import (
	"fmt"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/jepsen/simulation/internal/ledger"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// lineage is what the checks know of one cluster, from its founding or recovery until it is lost.
type lineage struct {
	promises
	*ledger.Cluster
	grants grants
	next   *lineage // that has replaced this one
	saved  uint64   // the Raft index of the newest state that its recovery was given

	// The fields below are guarded by simulation.applying.
	id          [16]byte
	rollbacks   []uint64 // their Raft indices
	settlements []uint64 // the Raft indices at which removed batches were settled, which ends a lease too
}

// replaceLineage tells the checks and the clients that a new cluster begins.
func (s *simulation) replaceLineage(c *ledger.Cluster) {
	old := s.lineage.Load()
	old.next = &lineage{Cluster: c}
	s.lineage.Store(old.next)
}

// current returns the newest lineage, once the ledger has every entry that a client may have seen.
func (s *simulation) current() *lineage {
	s.applying.Lock()
	defer s.applying.Unlock()
	return s.lineage.Load()
}

// record gives the ledger the state of a process's machine.
func (p *process) record(before *cursor.Cursor, waited int) error {
	var h fsm.History
	var state ledger.State
	if err := p.machine.Read(func(r *fsm.Reader) error {
		h, state.Unsealed = r.History(), r.Unsealed()
		return nil
	}); err != nil || h.Lineage == [16]byte{} { // a leader is elected before its cluster is founded or recovered
		return err
	}
	for _, b := range h.Retained { // a recovery may have sealed them
		if err := p.sim.recordBatch(b); err != nil {
			return err
		}
		state.Sealed = b.Hash
	}
	state.Lineage, p.lineage.id = h.Lineage, h.Lineage
	after := p.machine.Cursor()
	state.Protects, state.RolledBack = h.MinVersion >= fsm.Redo, after.RollbackCount() > before.RollbackCount()
	if state.Settles = h.Redo.Waiting < waited && !state.RolledBack && h.Batch == before.Heads().Sealed; state.Settles {
		p.lineage.settlements = append(p.lineage.settlements, h.Index)
	}
	p.lineage.Applied(h.Index, state)
	if after.HaltedFor(cursor.HaltRolledBack)&^before.HaltedFor(cursor.HaltRolledBack)&cursor.ScopeAnchoring != 0 {
		p.lineage.Disputed()
	}
	p.lineage.Heads(h.Index, &pb.Heads{
		Applied: h.Heads.Applied, Sealed: h.Heads.Sealed,
		Committed: h.Heads.Committed, Proven: h.Heads.Proven, Finalized: h.Heads.Finalized,
	})
	for _, a := range p.machine.Cursor().Anchors(cursor.Verify) {
		if n := len(a.HeaderHashes); n > 0 && !a.Stale {
			p.sim.ledger.Verifying(a.Attempts[0].TxHash, a.HeaderHashes[n-1])
		}
	}
	for _, halt := range p.machine.Cursor().Halts() {
		p.sim.ledger.Halted(halt.Kind.String(), halt.Reason)
	}
	return nil
}

func (s *simulation) recordBatch(b *fsm.SealedBatch) error {
	if _, known := s.ledger.Header(b.Hash); known {
		return nil
	}
	transitions, err := batch.DecodePayload(b.Payload, batch.DefaultLimits())
	if err != nil {
		return fmt.Errorf("batch %d: %w", b.Header.Number, err)
	}
	s.ledger.Sealed(b.Header, transitions)
	return nil
}
