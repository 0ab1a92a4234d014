package cursor

import (
	"cmp"
	"fmt"
)

// Epoch names the leadership that may anchor, by lineage and counter, with the evidence for the counter.
type Epoch struct {
	Lineage         [16]byte
	Counter         uint64
	ContractCounter uint64 // the contract's counter when this one was chosen
	L1Block         uint64 // at which the contract was read; before the first counter, by the recovery
	L1Hash          Hash
}

// Epoch returns the anchor epoch.
func (c *Cursor) Epoch() Epoch { return c.epoch }

// ReachedBlock returns the number of an L1 block that the chain is known to have reached: the follow point, or until
// there is one, the block at which this lineage has last read the contract. In an earlier block, the contract may lack
// batches and deposits of this history although nothing was reverted or reorged out.
func (c *Cursor) ReachedBlock() uint64 { return cmp.Or(c.follow.Latest.Number, c.epoch.L1Block) }

// Genesis records the lineage. It refuses a second one.
func (c *Cursor) Genesis(lineage [16]byte, at Context) error {
	if c.epoch.Lineage != ([16]byte{}) {
		return c.refuse("genesis", 0, ErrLineage)
	}
	c.unshare()
	c.epoch.Lineage, c.reverts.stored = lineage, at.MinVersion >= Consents
	c.addAudit(at, AuditGenesis, 0, fmt.Sprintf("%x", lineage), "")
	return nil
}

// NewEpoch chooses the next anchor epoch of this lineage, and returns its counter. The counter is one above the larger of
// the present one and the contract's.
func (c *Cursor) NewEpoch(contractCounter, l1Block uint64, l1Hash Hash, at Context) (uint64, error) {
	next := max(c.epoch.Counter, contractCounter)
	if c.epoch.Lineage == ([16]byte{}) || next == ^uint64(0) {
		return 0, c.refuse("epoch", 0, ErrMalformed)
	}
	c.unshare()
	next++
	c.epoch.Counter, c.epoch.ContractCounter, c.epoch.L1Block, c.epoch.L1Hash = next, contractCounter, l1Block, l1Hash
	c.addAudit(at, AuditEpoch, 0, fmt.Sprintf("%d", next),
		fmt.Sprintf("contract %d at L1 block %d %x", contractCounter, l1Block, l1Hash))
	return next, nil
}

// A lineage that continues another one begins with the batches that L1 has of
// the old one. It begins without anchors, because the contract no longer
// accepts those of the old lineage.

// Standing describes the batches that L1 has when a new lineage continues a
// history.
type Standing struct {
	Lineage [16]byte // the new one
	// Batches are consecutive, from max(Finalized, 1) to the newest sealed one.
	// Those up to Committed have their evidence: Execution, Refs, Commit and, up
	// to Proven, Verify.
	Batches                      []Batch
	Applied                      uint64 // newest accepted transition
	Committed, Proven, Finalized uint64
	InboxNext                    uint64 // entries of the L1 queue that the state has consumed
	InboxHash                    Hash   // the queue's rolling hash there
	Detail                       string // a description for the audit trail

	Previous [16]byte // lineage of the newest batch, for a cursor that has none because its state was replayed
	Block    BlockRef // at which the recovery has read the contract; zero without an L1
}

// Renew moves the cursor to a new lineage. The audit trail, halts, quarantines,
// rollbacks, settings, symbols, withdrawal limits and the records of cores and of the
// contract stay. Anchors, verdicts, the follow point, recorded deposits, the
// limits of payloads and records, the ranges and the reconciliation are removed; a dispute with
// the trading core is the one verdict that stays.
func (c *Cursor) Renew(s Standing, at Context) error {
	if s.Lineage == ([16]byte{}) || s.Lineage == c.epoch.Lineage {
		return fmt.Errorf("renew as %x: %w", s.Lineage, ErrLineage)
	}
	next := &Cursor{
		epoch:   Epoch{Lineage: s.Lineage, L1Block: s.Block.Number, L1Hash: s.Block.Hash},
		haltSet: c.haltSet, quarantines: c.quarantines, rollbacks: c.rollbacks,
		auditTrail: c.auditTrail, illegal: c.illegal, revertedAck: c.revertedAck, settings: c.settings, core: c.core,
		holders: c.holders, outflows: c.outflows, contract: c.contract, symbols: c.symbols,
		inboxFrom: s.InboxNext, inboxHash: s.InboxHash,
		heads: Heads{
			Applied: s.Applied, Executed: s.Committed, Published: s.Committed, Committed: s.Committed,
			Proven: s.Proven, Finalized: s.Finalized, Attested: c.heads.Attested,
		},
	}
	if at.MinVersion >= Consents { // the recovery holds reverted batches back itself
		next.reverts = revertRecord{
			stored: true, doubted: c.reverts.doubted, recoveredIndex: at.Index, recoveredMs: at.TimeMs,
		}
	}
	if last, _ := c.LastVerdict(LocalCore); last.Finding == Divergent {
		next.verdicts = []VerdictRecord{last}
	}
	for i := range s.Batches {
		b := s.Batches[i]
		if b.Number <= s.Committed && b.Number > s.Finalized &&
			(b.Execution == nil || len(b.Refs) == 0 || b.Commit == nil || b.Number <= s.Proven && b.Verify == nil) {
			return fmt.Errorf("renew: batch %d stands on L1 without evidence: %w", b.Number, ErrMalformed)
		}
		next.batches = append(next.batches, withHash(&b))
		next.heads.Sealed = b.Number
	}
	if err := next.wellFormed(); err != nil {
		return fmt.Errorf("renew: %w", err)
	}
	origin := "begins without an earlier lineage"
	if before := cmp.Or(c.epoch.Lineage, s.Previous); before != [16]byte{} {
		origin = fmt.Sprintf("goes on from lineage %x", before)
	}
	*c = *next
	c.shared = true // earlier clones share the slices that stayed
	c.unshare()
	c.rollBackCore(c.heads.Sealed, at)
	c.addAudit(at, AuditGenesis, s.Committed, fmt.Sprintf("%x", s.Lineage), origin+": "+s.Detail)
	return nil
}
