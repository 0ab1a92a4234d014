package cursor

import (
	"fmt"
	"slices"
)

// Contract is what the follower has read of a contract from version 2 on. It is zero for contract 1, which has no such
// terms. As an event it replaces the record.
//
// A freeze halts intake and anchoring, and nobody can end these halts while the record says frozen. On L1 a freeze is
// permanent. The record can still change back, because a reorg may remove the freeze, or an endpoint may have lied. The
// halts then stay until an operator ends them.
type Contract struct {
	Version     uint32
	Rollup      bool  // the contract accepts only batches whose data is on L1
	ExitDelayMs int64 // the least time from an exit request to its deadline
	Frozen      bool
	Verified    uint64 // the last batch that was verified before the freeze; 0 unless Frozen
}

// Contract returns the record of the contract.
func (c *Cursor) Contract() Contract { return c.contract }

// ContractVersion returns the contract's version; 0 if L1 was never followed.
func (c *Cursor) ContractVersion() uint32 {
	if c.contract.Version == 0 && c.follow.Latest != (BlockRef{}) {
		return 1
	}
	return c.contract.Version
}

func (e *Contract) fields(c *codec) {
	c.u32(&e.Version)
	c.flag(&e.Rollup)
	c.ms(&e.ExitDelayMs)
	c.flag(&e.Frozen)
	c.uint(&e.Verified)
}

func (e Contract) apply(c *Cursor, at Context) error {
	switch {
	case e.Version < 2 || e.ExitDelayMs < 0 || !e.Frozen && e.Verified != 0:
		return ErrMalformed
	case e == c.contract:
		return errRepeat
	}
	if e.Frozen != c.contract.Frozen {
		kind, reason, exit := HaltThawed, "L1 no longer shows the contract as frozen", thawedExit
		if e.Frozen {
			kind, reason, exit = HaltFrozen, fmt.Sprintf("the contract is frozen at batch %d", e.Verified), frozenExit
		}
		c.removeHalts(func(h HaltRecord) bool { // where a scope has one halt, an earlier one would hide this one
			return at.MinVersion < TypedHalts || h.Kind == HaltFrozen || h.Kind == HaltThawed
		})
		c.HaltFor(Halting{Scope: bothScopes, Kind: kind, Reason: reason}, exit, at)
	}
	c.contract = e
	return nil
}

// ValidHeads returns the heads without the batches that L1 is known not to hold, can never verify, or was not asked
// about. Every answer to a client uses these. [Cursor.Heads] keeps such batches until a reconciliation has decided what
// becomes of them.
func (c *Cursor) ValidHeads() Heads {
	h := c.heads
	last := h.Committed
	if v, ok := c.LastVerdict(LocalL1); ok && v.Finding.Stops() && v.Batch > 0 {
		last = min(last, v.Batch-1)
	}
	if c.contract.Frozen {
		last = min(last, c.contract.Verified)
	}
	if slices.ContainsFunc(c.halts, HaltRecord.recoveredWithoutL1) { // the archive also has batches that L1 never got
		last = 0
	}
	h.Committed, h.Proven, h.Finalized = last, min(h.Proven, last), min(h.Finalized, last)
	return h
}

// PayloadLimit states how many bytes of payload one L1 transaction can carry under the leader's configuration, or 0 if
// payloads are not stored on L1. Package fsm cuts batches so that they fit.
type PayloadLimit struct{ Bytes uint32 }

// PayloadLimit returns the limit that a leader recorded last.
func (c *Cursor) PayloadLimit() PayloadLimit { return c.payloadLimit }

func (e *PayloadLimit) fields(c *codec) { c.u32(&e.Bytes) }

func (e PayloadLimit) apply(c *Cursor, _ Context) error {
	if e == c.payloadLimit {
		return errRepeat
	}
	c.payloadLimit = e
	return nil
}
