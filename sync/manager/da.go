package manager

// What must hold here: a batch is archived before its commit is signed. A commit counts only once the payload that L1 names
// was fetched and decoded, and the archive still has the batch.

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/archive"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// maxRefs is how many references of a batch are noted as published; the cursor has room for more.
const maxRefs = 8

// altDAReads is how many batches of a commit are read back from an alt-DA server at a time, because a read may take
// seconds.
const altDAReads = 16

// publisher brings payloads to the DA providers, and reads them back.
type publisher struct{ *replica }

// isPublished says whether a batch is with every provider that needs it before its commit is signed.
func (r *replica) isPublished(record cursor.Batch) bool {
	return hasRef(record.Refs, da.ProviderArchive) &&
		(r.parts.DA.PrimaryID() != da.ProviderAltDA || hasRef(record.Refs, da.ProviderAltDA))
}

func hasRef(refs []cursor.Ref, provider da.ProviderID) bool {
	return slices.ContainsFunc(refs, func(r cursor.Ref) bool { return da.ProviderID(r.Provider) == provider })
}

// sealedWithContent returns a batch with its content. A replica releases the payloads of committed batches when they take too
// much room. They then come from the DA providers, because L1 may take the commits back.
func (r *replica) sealedWithContent(ctx context.Context, n uint64) (*fsm.SealedBatch, error) {
	kept, err := r.parts.Machine.SealedHeader(n)
	if err != nil {
		return nil, fmt.Errorf("batch %d: %w", n, err)
	}
	if kept.Payload != nil {
		return kept, nil
	}
	record, _ := r.parts.Machine.Cursor().Batch(n)
	refs := record.Refs
	if !hasRef(refs, da.ProviderArchive) { // noted under an earlier lineage
		refs = append(slices.Clone(refs), da.ArchiveRef(kept.Header))
	}
	fetched, err := r.parts.DA.Reader.Fetch(ctx, kept.Header, refs)
	if err != nil {
		return nil, fmt.Errorf("batch %d, whose payload is not retained: %w", n, err)
	}
	whole := *kept
	if whole.Header.PayloadKind == batch.PayloadDiff {
		whole.Diff = fetched.Payload
	} else {
		whole.Payload = fetched.Payload
	}
	return &whole, nil
}

// parcel is a sealed batch as the DA providers take it.
func parcel(sealed *fsm.SealedBatch, refs []cursor.Ref) da.Parcel {
	return da.Parcel{Header: sealed.Header, Payload: sealed.Content(), Refs: refs}
}

// blobs rebuilds the blobs of a recorded commit (anchoring.Blobs).
func (p *publisher) blobs(ctx context.Context, first, last uint64, hashes [][32]byte) ([]da.Blob, error) {
	var parcels []da.Parcel
	for n := first; n <= last; n++ {
		sealed, err := p.sealedWithContent(ctx, n)
		if err != nil {
			return nil, err
		}
		parcels = append(parcels, parcel(sealed, nil))
	}
	return p.parts.DA.Rebuild(ctx, parcels, hashes)
}

// confirmReadable fetches the payloads of an included commit's batches from the place that L1 names, and decodes them. It
// records that place, and has the archive hold the batches.
func (p *publisher) confirmReadable(ctx context.Context, a cursor.Anchor) error {
	if a.Stale || a.First == 0 {
		return nil // rolled back, or a filler: it moves no head
	}
	events, err := p.l1.contract.NewCommits(ctx, a.Block.Number)
	if err != nil {
		return err
	}
	reads, reading := errgroup.WithContext(ctx)
	reads.SetLimit(1)
	if p.parts.DA.PrimaryID() == da.ProviderAltDA {
		reads.SetLimit(altDAReads)
	}
	for n := a.First; n <= a.Last; n++ {
		reads.Go(func() error {
			if reading.Err() != nil {
				return context.Cause(reading)
			}
			return p.confirmBatch(reading, events, n)
		})
	}
	return reads.Wait()
}

// confirmBatch is confirmReadable for one batch.
func (p *publisher) confirmBatch(ctx context.Context, events []layer1.CommitEvent, n uint64) error {
	commit, err := p.l1.commitAmong(ctx, events, n)
	if err != nil {
		return fmt.Errorf("batch %d: %w", n, err)
	}
	sealed, err := p.parts.Machine.SealedHeader(n)
	if err != nil {
		return fmt.Errorf("batch %d: %w", n, err)
	}
	ref := commit.Ref
	if provider := da.ProviderID(ref.Provider); provider != da.ProviderArchive {
		reader := p.parts.DA.Primary
		if provider != p.parts.DA.PrimaryID() {
			reader = p.parts.DA.Reader // committed under another configuration
		}
		_, err = reader.Fetch(ctx, sealed.Header, []cursor.Ref{ref})
		if provider == da.ProviderAltDA && errors.Is(err, da.ErrAbsent) {
			err = p.restore(ctx, n, ref)
		}
		if err != nil {
			return fmt.Errorf("batch %d: %w", n, err)
		}
		if err = p.notePublished(ctx, n, sealed.Hash, ref); err != nil {
			return fmt.Errorf("batch %d: %w", n, err)
		}
	}
	commit.HeaderHash = sealed.Hash // the block may also have a later commit of this number
	if _, _, err = p.ensureArchived(ctx, commit); err != nil {
		return fmt.Errorf("batch %d in the archive: %w", n, err)
	}
	return nil
}

// restore publishes a batch to the alt-DA server again, if the server lost it before its commit counted.
func (p *publisher) restore(ctx context.Context, n uint64, ref cursor.Ref) error {
	sealed, err := p.sealedWithContent(ctx, n)
	if err != nil {
		return err
	}
	archived, err := p.archived(ctx, sealed)
	if err != nil {
		return fmt.Errorf("read the archive: %w", err)
	}
	if err = p.parts.DA.AltDA().Restore(ctx, ref, archived); err != nil {
		return err
	}
	p.log.WarnContext(ctx, "a batch that the alt-DA server lost is there again", slog.Uint64("batch", n))
	return nil
}

// ensureArchived puts a committed batch into the archive if it is absent. The archive may have lost it, or never had it
// because the leader that published it had another archive. The payload then comes from this replica if it can.
func (r *replica) ensureArchived(
	ctx context.Context, commit layer1.CommitEvent,
) (header batch.Header, filled bool, _ error) {
	if object, err := r.parts.DA.Archive().Load(ctx, commit.HeaderHash); !errors.Is(err, da.ErrAbsent) {
		return object.Header, false, err
	}
	from := "this replica"
	kept, err := r.parts.Machine.SealedHeader(commit.Number)
	own := err == nil && kept.Hash == commit.HeaderHash
	if own {
		header = kept.Header
	}
	if own && kept.Payload != nil {
		_, err = r.archive(ctx, kept)
	} else {
		header, from, err = r.reader().Knowing(&header).Refill(ctx, commit)
	}
	if filled = err == nil && from != ""; filled {
		r.log.WarnContext(ctx, "a batch that the archive lost is archived again", slog.Uint64("batch", commit.Number),
			slog.String("from", from))
	}
	return header, filled, err
}

// pruned returns the batch up to which `holdfast batch da prune` may have removed payloads of the history that L1
// holds; 0 for none.
func (r *replica) pruned(ctx context.Context) (uint64, error) {
	marks, err := archive.PruneMarks(ctx, r.parts.DA.Archive())
	if err != nil {
		return 0, err
	}
	for _, m := range slices.Backward(marks) {
		if m.Number == 0 || m.Number > r.parts.Machine.Cursor().Heads().Committed {
			continue
		}
		commit, err := r.l1.Commit(ctx, m.Number)
		if err != nil {
			return 0, err
		}
		if commit.HeaderHash == m.HeaderHash {
			return m.Number, nil
		}
	}
	return 0, nil
}

// sealTime implements layer1.SealTimes by this replica's headers, or else the archive's.
func (r *replica) sealTime(ctx context.Context, n uint64, hash [32]byte) (ms int64, ok bool) {
	if sealed, err := r.parts.Machine.SealedHeader(n); err == nil && sealed.Hash == hash {
		return sealed.Header.SealTimeMs, true
	}
	return r.parts.DA.Archive().SealTime(ctx, n, hash)
}

// notePublished records a further place of a batch.
func (p *publisher) notePublished(ctx context.Context, n uint64, sealed cursor.Hash, ref cursor.Ref) error {
	record, ok := p.parts.Machine.Cursor().Batch(n)
	known := slices.ContainsFunc(record.Refs, func(r cursor.Ref) bool {
		return r.Provider == ref.Provider && r.Commitment == ref.Commitment
	})
	if !ok || known || len(record.Refs) >= maxRefs {
		return nil
	}
	return p.record(ctx, cursor.Published{Batch: n, Sealed: sealed, Ref: ref})
}
