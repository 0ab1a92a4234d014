package reconcile

import (
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// steps returns the steps of a plan in words.
func (in *Input) steps(p cursor.Plan) (out []string) {
	heads, l1 := in.Cursor.Heads(), in.L1
	if p.Action != cursor.ActionReanchor {
		out = append(out, "halt intake and anchoring")
	}
	if l1.Last < in.landed() {
		out = append(out, fmt.Sprintf("record that L1 holds batches up to %d alone, as of block %d", l1.Last, l1.Block.Number))
	}
	switch p.Action {
	case cursor.ActionAdopt:
		out = append(out, in.rollbackSteps(p.To)...)
		for i, hash := range p.Adopts {
			out = append(out, fmt.Sprintf("adopt batch %d with header %x from DA: execute it, prove its root", p.To+1+uint64(i), hash))
		}
		out = append(out, "let the zkVM execute them and the archive keep them, then record that L1 holds them")
	case cursor.ActionRollBack:
		out = append(out, in.rollbackSteps(p.To)...)
		out = append(out, "close the cluster until `holdfast cluster resume`")
	case cursor.ActionReanchor:
		out = append(out, fmt.Sprintf("send batches %d to %d again, as they are, at new nonces", p.To+1, heads.Sealed))
	}
	return append(out, "end the halts that go with the divergence from L1; other halts stay")
}

// rollbackSteps says what a rollback keeps and what it removes.
func (in *Input) rollbackSteps(to uint64) []string {
	removes := "remove what is open, which goes to the Reverted stream"
	if sealed := in.Cursor.Heads().Sealed; sealed > to {
		removes = "remove " + batches(to+1, sealed) + " and what is open, which go to the Reverted stream"
	}
	out := []string{fmt.Sprintf("roll back to batch %d: keep %s; %s", to, batches(1, to), removes)}
	if in.MinVersion < cursor.ClosingRollbacks {
		out = append(out, fmt.Sprintf("undo the removed cancels and halts of markets too, because the minimum version is "+
			"below %d (`holdfast cluster upgrade activate`)", cursor.ClosingRollbacks))
	}
	for _, h := range in.keptDisputes(to) {
		out = append(out, fmt.Sprintf("keep batch %d, although it is disputed (%s)", h.Batch, h.Kind))
	}
	if reverted := min(to, in.landed()); reverted > in.L1.Last {
		out = append(out, "send "+batches(in.L1.Last+1, reverted)+" to L1 again, despite the guardian's revert")
	}
	return append(out, in.waysBackToL1(to)...)
}

// waysBackToL1 names the transactions that can still bring a removed batch to L1, or verify it there. A rollback cannot
// recall a signed transaction: a cancellation must outbid it within the fee cap, and may come second.
func (in *Input) waysBackToL1(to uint64) (out []string) {
	var mined int // there can be thousands while L1 finalizes nothing, so they share a line
	for _, a := range in.Cursor.InFlight() {
		content := batches(a.First, a.Last)
		if a.Last <= to && !a.Stale { // batches that stay may have taken over the nonce of removed ones
			a.Attempts = slices.DeleteFunc(slices.Clone(a.Attempts), func(t cursor.Attempt) bool { return !t.Stale })
			content = "batches that an earlier rollback removed"
		}
		var hashes []string
		for _, t := range a.Attempts {
			if !t.Cancel {
				hashes = append(hashes, fmt.Sprintf("%#x", t.TxHash))
			}
		}
		switch {
		case len(hashes) == 0:
		case a.TxHash != cursor.Hash{}:
			mined++
		default:
			out = append(out, fmt.Sprintf(
				"try to cancel the %s transaction of %s, which can still land: nonce %d of %#x, %s",
				a.Kind, content, a.Nonce, a.Account, strings.Join(hashes, " or ")))
		}
	}
	if mined > 0 {
		out = append(out, fmt.Sprintf("watch the transactions of removed batches that can still land after a reorg, "+
			"because their nonces are used but not final: %d (`holdfast batch anchor list`)", mined))
	}
	if kept := max(to, in.L1.Last); kept < in.landed() {
		out = append(out, "watch "+batches(kept+1, in.landed())+
			", which a reorg can bring back until the guardian's revert is final")
	}
	if len(out) > 0 && in.Order != nil {
		out = append(out, "halt if a removed batch reaches L1 unverified, so that the guardian can revert it")
	}
	return out
}

func batches(first, last uint64) string {
	if first > last {
		return "no batch"
	}
	if first == last {
		return fmt.Sprintf("batch %d", first)
	}
	return fmt.Sprintf("batches %d to %d", first, last)
}
