package fsm

import (
	"fmt"
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/session"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

// Every replica compares a core's attestation with its own checksums of the batch, so all must know the checksums of
// the same batches. From the minimum version Cores on they are in snapshots and digests.
//
// Below that version a replica knows the checksums of the batches that it sealed itself, but not of those that came in
// a snapshot. Only those of the newest batch are always known, because a restore and a rollback both pass through its
// state. So the activation keeps these and drops the others. An attestation covers earlier batches, so none is left
// out.

// Attestation is the result of a cursor.Attested event.
type Attestation struct {
	Own     state.Checksums // of the batch
	Equal   bool
	Counted bool // the core is the one that moves the attested head, or it disputes a batch that it wrote
}

// ownChecksums returns this replica's checksums of the batch that an attestation names.
func (r *replica) ownChecksums(e *cursor.Attested) (state.Checksums, error) {
	b, err := r.sealed.find(e.Batch)
	switch {
	case err != nil:
		return state.Checksums{}, err
	case b.Hash != e.Sealed:
		return state.Checksums{}, fmt.Errorf("header %x: %w", e.Sealed, ErrUnknownBatch)
	case b.Checksums == nil:
		return state.Checksums{}, fmt.Errorf("checksums of batch %d: %w", e.Batch, ErrVersionReleased)
	}
	return *b.Checksums, nil
}

// applyAttested compares an attestation and records it.
func (a *applier) applyAttested(e cursor.Attested, result *Result) {
	r := a.r
	if e.Own, result.Err = r.ownChecksums(&e); result.Err != nil {
		return
	}
	r.clamp(e.TimeMs)
	if result.Err = r.cursor.Apply(e, r.at()); result.Err != nil {
		return
	}
	difference := e.Difference()
	counts, disputes := r.cursor.Counts(&e), r.cursor.Contests(&e)
	result.Attestation = &Attestation{Own: e.Own, Equal: difference == "", Counted: counts || disputes}
	if disputes {
		r.lease.Confirmed = 0 // claims from before the dispute must not settle it
	}
	if disputes && counts { // an earlier holder's difference says nothing against the present one
		r.endLease(EndAttestationDiffers, difference)
	}
}

// followLease tells the cursor whose attestations count, and which batches the claims of checked mode attest. It runs
// after every command.
func (r *replica) followLease() {
	holder := r.lease.Holder
	if r.lease.State == LeaseFree {
		holder = ""
	}
	r.cursor.FollowLease(holder, r.lease.State == LeaseHeld, r.lease.Confirmed, r.at())
}

// recordHolder gives the cursor the tenure of a lease that was taken before the cursor kept them.
func (r *replica) recordHolder() {
	id, _ := session.Split(r.lease.Session)
	if info, ok := r.sessions.Info(id); ok && r.lease.State == LeaseHeld {
		r.cursor.BeginTenure(r.lease.Holder, info.Owner, r.lease.Start.Batch, r.at())
	}
}

// withNewestChecksums returns the list with the given checksums for its newest batch, if that has none.
func (l sealedBatches) withNewestChecksums(sums state.Checksums) sealedBatches {
	if b := l.newest(); b != nil && b.Checksums == nil {
		known := *b
		known.Checksums = &sums
		return append(slices.Clip(l[:len(l)-1]), &known)
	}
	return l
}

// withoutOlderChecksums returns the list in which only the newest batch has checksums.
func (l sealedBatches) withoutOlderChecksums() sealedBatches {
	l = slices.Clone(l)
	for i := range len(l) - 1 {
		unknown := *l[i]
		unknown.Checksums = nil
		l[i] = &unknown
	}
	return l
}
