package manager

// What must hold here: a verification carries either one range of several batches, or batches with a proof each.

import (
	"context"
	"errors"
	"fmt"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// verifyNext sends one verification of the next committed batches that have none in flight and may have one. Where
// finality rests on the execution, proofs are empty. Only the contract's development adapter accepts that, and only on
// development chains.
func (a *Anchorer) verifyNext(ctx context.Context) (bool, error) {
	cur := a.parts.Machine.Cursor()
	first, limit := cur.NextAnchor(cursor.Verify)
	last := min(cur.Cleared(cursor.Verify), limit)
	if first > last || a.verifies.Free() == 0 {
		return false, nil
	}
	if err := a.checkCanAnchor(ctx, cursor.Verify); err != nil {
		return false, err
	}
	headers, proofs, err := a.provedRun(ctx, cur, first, last)
	if err != nil || len(headers) == 0 {
		return false, err
	}
	if len(headers) > len(proofs) {
		err = a.verifies.VerifyRange(ctx, cur.Epoch().Counter, headers, proofs[0])
	} else {
		err = a.verifies.Verify(ctx, cur.Epoch().Counter, headers, proofs)
	}
	if _, refused := errors.AsType[*layer1.RevertError](err); refused && a.prover != nil {
		a.prover.forgetSelectors() // the owner may have retired the proof's adapter
	}
	return err == nil, err
}

// maxProofsPerAnchor keeps a verification within the gas of one transaction.
const maxProofsPerAnchor = 32

// provedRun returns the headers and proofs that one verification carries. They begin at batch first and end before the
// first batch without a proof that finality needs. This leader has verified each proof.
func (a *Anchorer) provedRun(
	ctx context.Context, cur *cursor.Cursor, first, last uint64,
) (headers []batch.Header, proofs [][]byte, err error) {
	for n := first; n <= last && len(proofs) < min(a.l1.config.BatchesPerAnchor, maxProofsPerAnchor); n++ {
		r := cursor.Range{First: n, Last: n}
		if a.prover != nil {
			r = cur.RangeOf(n)
		}
		if r.First < r.Last && (r.First != first || r.Last > last) {
			break
		}
		var p []byte
		if a.prover != nil {
			if p, err = a.prover.verifiedProof(ctx, cur, r); err != nil || p == nil {
				return headers, proofs, err
			}
			if a.prover.proofs.Rehearsal {
				p = nil
			}
		}
		if headers, err = a.appendHeaders(headers, r); err != nil {
			return nil, nil, err
		}
		if proofs = append(proofs, p); r.First < r.Last {
			break
		}
	}
	return headers, proofs, nil
}

func (a *Anchorer) appendHeaders(headers []batch.Header, r cursor.Range) ([]batch.Header, error) {
	for n := r.First; n <= r.Last; n++ {
		sealed, err := a.parts.Machine.SealedHeader(n)
		if err != nil {
			return nil, fmt.Errorf("batch %d: %w", n, err)
		}
		headers = append(headers, sealed.Header)
	}
	return headers, nil
}
