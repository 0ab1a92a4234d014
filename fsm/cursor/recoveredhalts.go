package cursor

import (
	"fmt"
	"slices"
	"strings"
)

// Below TypedHalts these reasons stand for their kinds, so they never change.
const (
	heldBackReason         = "a recovery brought back batches that were reverted, disputed or behind a halt"
	notRolledBackReason    = "a rollback could not remove the batches"
	unknownDecisionsReason = "a recovery could not learn the decisions"
	withoutL1Reason        = "recovered without L1"
)

// recoveredWithoutL1 reports whether h is that halt, or shares its record with it.
func (h HaltRecord) recoveredWithoutL1() bool {
	return slices.Contains(h.Kinds(), HaltRecoveredWithoutL1)
}

// confirmedByL1 returns a shared record without that halt, and any other as it is.
func (h HaltRecord) confirmedByL1() HaltRecord {
	others := slices.DeleteFunc(strings.Split(h.Reason, alsoMark), func(reason string) bool {
		return strings.HasPrefix(reason, withoutL1Reason)
	})
	if !h.recoveredWithoutL1() || len(others) == 0 {
		return h
	}
	if h.Reason = strings.Join(others, alsoMark); h.Kind != HaltRecoveredWithoutL1 {
		return h
	}
	h.Exit = ""
	return h.reread()
}

// HeldBack returns the halt of a recovered cluster that has batches, from first on, which were kept from L1.
func HeldBack(first uint64) Halting { return holdBack(heldBackReason, first) }

// NotRolledBack returns the same kind of halt for batches, from first on, that an operator has tried to remove.
func NotRolledBack(first uint64) Halting { return holdBack(notRolledBackReason, first) }

func holdBack(reason string, first uint64) Halting {
	return Halting{
		Scope: bothScopes, Kind: HaltHeldBack, Batch: first,
		Reason: fmt.Sprintf("%s, from batch %d on", reason, first),
	}
}

// BeginHalted adds a halt to the cursor of a recovered cluster, after [Cursor.Renew] and before any replica runs on it.
func (c *Cursor) BeginHalted(e Halting, at Context) {
	c.unshare()
	for _, h := range c.HaltsToPropose(e) {
		c.addHalt(h, "", at)
	}
}
