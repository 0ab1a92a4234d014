package cursor_test

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// Each file in testdata/stories tells one story: steps, a line "----", and the cursor's answers. A story begins with L1 at block
// 100. `go test -run TestCursorStories -rewrite` writes the answers anew. The steps, with their optional arguments in brackets:
//
//	ready through=N                    seals, executes and publishes the batches up to N
//	observe latest= [safe= final= fork=]
//	reorg ancestor= [fork=]
//	rollback to=
//	intent first= last= nonce=         all steps about an anchor take [verify] for its kind, and [attempt=]
//	anchor first= last= nonce= block=  intent, included and at-depth in one
//	replace nonce= [cancel]
//	fill nonce=
//	included nonce= block= [fork=]
//	failed nonce= block= [fork= lost]  lost: none of the attempts consumed the nonce
//	at-depth nonce=
//	attest core= batch= [differs]      a trading core's statement
//	set required= | name=              changes core.required or core.name
//	lease [holder= ended confirmed=]   the sequencer's lease; free without a holder
//	halt, resume [reconciled]          of anchoring, by an operator or by a reconciliation
//	core                               the attested head, the core that counts, the verdict, and each core's statement
//	request block= [forged=1]          an exit request with a second to its deadline
//	exits block= ms=                   the pending requests, so long after a block's time
//	contract [frozen=]                 the record of contract 2, perhaps frozen at a batch
//	verdict [reverted=]                of local_l1: consistent, or reverted from a batch on
//	valid                              the heads that answers use
//	show                               the anchors in flight, the next one, halts
//	audit                              the newest entry of the audit trail
//	digest                             pins the cursor's bytes, which replicas of different releases compare
func TestCursorStories(t *testing.T) {
	datadriven.Walk(t, "testdata/stories", func(t *testing.T, path string) { //nolint:thelper // a test, not a helper
		w := newWorld(t, 0)
		datadriven.RunTest(t, path, func(_ *testing.T, d *datadriven.TestData) string {
			before := w.c.Clone()
			said, err := w.step(d)
			if _, bad := cursor.Decode(w.c.Append(nil)); bad != nil {
				d.Fatalf(t, "%v", bad)
			}
			same, h := bytes.Equal(cursor.Uncounted(before), cursor.Uncounted(w.c)), w.c.Heads()
			switch {
			case err != nil && (!same || w.c.Illegal() != before.Illegal()+1):
				d.Fatalf(t, "a refusal must be counted and change nothing else: %v", err)
			case err != nil:
				return err.Error()
			case said != "":
				return said
			case same:
				return "a repeat"
			case h != before.Heads():
				return fmt.Sprintf("sealed %d, committed %d, proven %d, finalized %d", h.Sealed, h.Committed, h.Proven, h.Finalized)
			}
			return "ok"
		})
	})
}

func (w *world) step(d *datadriven.TestData) (said string, err error) {
	arg := func(name string) (n uint64) { d.MaybeScanArgs(w.t, name, &n); return n }
	kind, nonce, at := cursor.Commit, arg("nonce"), block(arg("block"), arg("fork"))
	if d.HasArg("verify") {
		kind = cursor.Verify
	}
	attempt := tx(kind, nonce, arg("attempt"))
	if d.HasArg("lost") {
		attempt = cursor.Hash{}
	}
	switch d.Cmd {
	case "ready":
		w.seal(arg("through") - w.c.Heads().Sealed)
		w.ready(arg("through"))
	case "observe":
		w.observeFork(arg("latest"), arg("safe"), arg("final"), arg("fork"))
	case "reorg":
		err = w.apply(cursor.L1Reorg{Ancestor: block(arg("ancestor"), arg("fork"))})
	case "rollback":
		var r cursor.RollbackRecord
		r, err = w.c.RollbackTo(arg("to"), arg("to"), "why", []byte("evidence"), w.at)
		said = fmt.Sprintf("from %d to %d, %d removed; committed %d", r.From, r.To, len(r.RemovedHashes), w.c.Heads().Committed)
	case "intent":
		in := intent(kind, arg("first"), arg("last"), nonce)
		in.TxHash = attempt
		err = w.apply(in)
	case "anchor":
		w.anchor(kind, arg("first"), arg("last"), nonce, at.Number)
	case "replace":
		err = w.apply(cursor.Replaced{Kind: kind, Nonce: nonce, TxHash: attempt, RawTx: []byte{2}, Cancel: d.HasArg("cancel")})
	case "fill":
		err = w.apply(cursor.Filler{Kind: kind, Nonce: nonce, TxHash: attempt, RawTx: []byte{1}})
	case "included":
		err = w.apply(cursor.Included{Kind: kind, Nonce: nonce, TxHash: attempt, Block: at})
	case "failed":
		err = w.apply(cursor.Failed{Kind: kind, Nonce: nonce, TxHash: attempt, Block: at, Reason: "why"})
	case "at-depth":
		err = w.apply(cursor.AtDepth{Kind: kind, Nonce: nonce})
	case "show":
		said = w.show()
	case "audit":
		entries, _, _ := w.c.Audit()
		said = fmt.Sprintf("%s: %s", entries[len(entries)-1].Kind, entries[len(entries)-1].Detail)
	case "digest":
		said = fmt.Sprintf("%x", w.c.Digest())
	case "request", "exits", "contract", "verdict", "valid":
		return w.contractStep(d)
	default:
		return w.coreStep(d)
	}
	return said, err
}

func (w *world) contractStep(d *datadriven.TestData) (said string, err error) {
	arg := func(name string) (n uint64) { d.MaybeScanArgs(w.t, name, &n); return n }
	switch in := w.c.Inbox(); d.Cmd {
	case "request":
		request := exitRequest(in.To, in.ToHash, block(arg("block"), 0))
		request.Account += arg("forged")
		err = w.apply(cursor.InboxEvent([]cursor.Deposit{request}))
	case "exits":
		p := w.c.PendingExits(block(arg("block"), 0).TimeMs + int64(arg("ms")))
		said = fmt.Sprintf("%d pending; entry %d has used %d%%", p.Count, p.Urgent.Index, p.ElapsedPercent)
	case "contract":
		err = w.apply(cursor.Contract{Version: 2, Frozen: d.HasArg("frozen"), Verified: arg("frozen")})
	case "verdict":
		finding := cursor.Consistent
		if d.HasArg("reverted") {
			finding = cursor.Reverted
		}
		err = w.apply(verdict(cursor.LocalL1, arg("reverted"), finding, "why"))
	case "valid":
		h := w.c.ValidHeads()
		said = fmt.Sprintf("committed %d, proven %d, finalized %d", h.Committed, h.Proven, h.Finalized)
	}
	return said, err
}

func (w *world) coreStep(d *datadriven.TestData) (said string, err error) {
	arg := func(name string) (n uint64) { d.MaybeScanArgs(w.t, name, &n); return n }
	text := func(name string) (s string) { d.MaybeScanArgs(w.t, name, &s); return s }
	switch d.Cmd {
	case "attest":
		ev := cursor.Attested{Core: text("core"), Batch: arg("batch"), Sealed: hash(1000 + arg("batch"))}
		if d.HasArg("differs") {
			ev.Stated.Orders++
		}
		err = w.apply(ev)
	case "set":
		ev := cursor.Configured{Setting: cursor.SettingCoreRequired, Value: arg("required")}
		if d.HasArg("name") {
			ev = cursor.Configured{Setting: cursor.SettingCoreName, Text: text("name")}
		}
		err = w.apply(ev)
	case "lease":
		w.c.FollowLease(text("holder"), d.HasArg("holder") && !d.HasArg("ended"), arg("confirmed"), w.at)
	case "halt":
		w.c.Halt(cursor.ScopeAnchoring, "maintenance", "resume", w.at)
	case "resume":
		cause := cursor.NeedsOperator
		if d.HasArg("reconciled") {
			cause = cursor.L1Differs
		}
		err = w.c.Resume(cursor.ScopeAnchoring, cause.Mark("why"), w.at)
	case "core":
		for _, a := range w.c.Attestations() {
			said += fmt.Sprintf("\n%s at batch %d: equal %t", a.Core, a.Batch, a.Equal)
		}
	default:
		d.Fatalf(w.t, "no step is called %s", d.Cmd)
	}
	verdict := "no verdict"
	if v, ok := w.c.LastVerdict(cursor.LocalCore); ok {
		verdict = fmt.Sprintf("%s at batch %d", v.Finding, v.Batch)
	}
	return fmt.Sprintf("attested %d by %q, %s, halted %t%s",
		w.c.Heads().Attested, w.c.CountingCore(), verdict, w.c.Halted(cursor.ScopeAnchoring), said), err
}

func (w *world) show() string {
	var b strings.Builder
	for _, a := range w.c.InFlight() {
		fmt.Fprintf(&b, "%s nonce %d: batches %d to %d, %s\n", a.Kind, a.Nonce, a.First, a.Last, a.Status)
	}
	fmt.Fprintf(&b, "in a block: up to batch %d\n", w.c.Landed(w.c.Follow().Latest.Number))
	if first, last := w.c.NextAnchor(cursor.Commit); first <= w.c.Heads().Sealed {
		fmt.Fprintf(&b, "next commit: batches %d to %d\n", first, min(last, w.c.Heads().Sealed))
	}
	for _, h := range w.c.Halts() {
		fmt.Fprintf(&b, "halted: %s\n", h.Reason)
	}
	return b.String()
}

// Logs and snapshots hold these bytes. A new event adds a line, and no line ever changes.
func TestPinnedBytes(t *testing.T) {
	datadriven.RunTest(t, "testdata/bytes", func(t *testing.T, d *datadriven.TestData) string { //nolint:thelper // a test, not a helper
		if d.Cmd == "cursor" {
			return fmt.Sprintf("%x", eventful(t).Append(nil))
		}
		var b strings.Builder
		for _, ev := range events() {
			fmt.Fprintf(&b, "%s %x\n", cursor.Name(ev), cursor.Append(nil, ev))
		}
		return b.String()
	})
}
