package simulation

import (
	"cmp"
	"fmt"
	"slices"
	"sync"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/da"
)

// The cursor's record is compared with what really happened outside the cluster, when the first replica applies an
// entry.

// anchorHistory is what executors, provers and the cursor have seen in a run.
type anchorHistory struct {
	executed  sync.Map // header hashes that an execution confirmed
	misstated sync.Map // header hashes for which an executor stated a wrong root
	proofs    sync.Map // a provedRange by each valid proof, as a string
	recorded  sync.Map // hashes of the transactions that the cursor has held
}

// checkApplied checks the step from a cursor to the one that a process has now, after it applied an entry.
// waited is how many removed batches were not settled before.
func (p *process) checkApplied(before *cursor.Cursor, waited int) error {
	s, after, index := p.sim, p.machine.Cursor(), p.machine.AppliedIndex()
	if index <= p.lineage.Index() {
		return nil
	}
	s.trace.noteDecisions(before, after)
	if err := p.record(before, waited); err != nil {
		return err
	}
	if after.AuditCount() != before.AuditCount() && p.lineage.Index() == index {
		s.decisions.note(p.machine)
	}
	for _, back := range after.Rollbacks()[len(before.Rollbacks()):] {
		p.lineage.RolledBack(back.Number, index, back.AppliedFrom, back.AppliedTo)
		p.lineage.rollbacks = append(p.lineage.rollbacks, index)
		if after.Inbox().To < before.Inbox().To {
			s.summary.Rollbacks++
		}
	}
	s.orphaned.Add(max(0, int64(before.Inbox().To)-int64(after.Inbox().To)))
	if due := p.machine.Creditable(); due.Blocked != nil && !due.Orphaned {
		return fmt.Errorf("invariant 7: a deposit cannot be credited: %w", due.Blocked)
	}
	err := s.checkAnchors(before, after)
	heads := after.Heads()
	for n := heads.Proven + 1; n <= heads.Sealed && err == nil; n++ {
		was, _ := before.Batch(n)
		now, _ := after.Batch(n)
		err = cmp.Or(s.checkEvidence(heads, now), s.checkProof(was, now, before.RangeOf(n), after.RangeOf(n)))
		if v, _ := after.LastVerdict(cursor.LocalZKVM); now.Execution == nil &&
			len(now.Mismatches) > len(was.Mismatches) && v.Finding != cursor.Divergent {
			return fmt.Errorf("invariant 4: batch %d has another root in the zkVM, and the verdict is %+v", n, v)
		}
	}
	if err == nil && heads != before.Heads() {
		err = s.probeCursor(after)
	}
	return err
}

// checkEvidence checks that the executed and published heads cover a batch only if that is true (invariant 4).
func (s *simulation) checkEvidence(heads cursor.Heads, b cursor.Batch) error {
	if b.Number <= heads.Committed {
		return nil // checked before
	}
	_, executed := s.anchors.executed.Load(b.HeaderHash)
	if b.Number <= heads.Executed && (!executed || b.Execution == nil || b.Execution.Root != b.Root) {
		return fmt.Errorf("invariant 4: batch %d counts as executed, but no execution gave its root", b.Number)
	}
	if b.Number <= heads.Published {
		if _, archived := s.archive.Load(da.ObjectName(b.HeaderHash)); !archived {
			return fmt.Errorf("batch %d counts as published, but the archive lacks it", b.Number)
		}
	}
	return nil
}

// checkProof checks that a recorded proof is valid for the range that its batch is in now.
func (s *simulation) checkProof(was, now cursor.Batch, wasIn, in cursor.Range) error {
	if now.Number == in.First && wasIn.First < in.First && wasIn.Last == in.Last {
		s.count(rangeHalved)
	}
	if now.Proof == nil || now.Proof == was.Proof && wasIn == in {
		return nil
	}
	s.count(proofRecorded)
	if in.First < in.Last {
		s.count(rangeProved)
	}
	if of, _ := s.anchors.proofs.Load(string(now.Proof.Proof)); of != (provedRange{in.First, now.HeaderHash}) {
		return fmt.Errorf("an invalid proof of batch %d by %s is recorded", now.Number, now.Proof.Prover)
	}
	return nil
}

// checkAnchors notes the newly recorded transactions. It checks that no new anchor has a batch that a live one has,
// and that no live one has a removed batch (invariant 5).
func (s *simulation) checkAnchors(before, after *cursor.Cursor) error {
	for _, kind := range []cursor.Kind{cursor.Commit, cursor.Verify} {
		for _, a := range after.Anchors(kind) {
			if b, kept := after.Batch(a.Last); live(a) && a.Last > after.Heads().Finalized &&
				(!kept || !slices.Contains(a.HeaderHashes, b.HeaderHash)) {
				return fmt.Errorf("invariant 5: live %s at nonce %d has the removed batch %d", kind, a.Nonce, a.Last)
			}
			isNew := false
			for i, attempt := range a.Attempts {
				if _, known := s.anchors.recorded.LoadOrStore(attempt.TxHash, nil); known {
					continue
				}
				switch isNew = true; {
				case attempt.Cancel:
					s.count(anchorCancelled)
				case i > 0 && !a.Attempts[i-1].Stale && !a.Attempts[i-1].Cancel:
					s.count(anchorReplaced)
					isNew = false
				}
			}
			rival := func(x *cursor.Anchor) bool {
				return x.Nonce != a.Nonce && live(x) && x.First <= a.Last && a.First <= x.Last
			}
			if isNew && live(a) && slices.ContainsFunc(before.Anchors(kind), rival) &&
				slices.ContainsFunc(after.Anchors(kind), rival) {
				return fmt.Errorf("invariant 5: nonce %d is a second live %s of batches %d to %d", a.Nonce, kind, a.First, a.Last)
			}
		}
	}
	return nil
}

// live reports whether an anchor's batches are on L1, or on their way there.
func live(a *cursor.Anchor) bool {
	counts := a.Attempts[len(a.Attempts)-1]
	if i := slices.IndexFunc(a.Attempts, func(x cursor.Attempt) bool { return x.TxHash == a.TxHash }); i >= 0 {
		counts = a.Attempts[i] // it has landed
	}
	return !a.Stale && a.Status != cursor.StatusFailed && !counts.Stale && !counts.Cancel
}
