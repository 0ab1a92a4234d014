package manager

// What must hold here: a batch is archived before its commit is signed. A commit counts only once the payload that L1 names
// was fetched and decoded, and the archive still has the batch.

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// maxRefs is how many references of a batch are noted as published; the cursor has room for more.
const maxRefs = 8

// censusWindow is how many of the newest committed batches the census samples. It also samples every batch that is not
// final, because that batch may be anchored again.
const censusWindow = 256

// archivePatience bounds how long one look at a committed batch in the archive keeps a duty from its other work.
const archivePatience = 30 * time.Second

// publishStep publishes the first uncommitted batch that a required provider lacks. It leaves out a batch whose root no
// majority of the replicas reported: its header may be wrong, and the archive finds a batch by its header's hash alone.
func (m *Manager) publishStep(ctx context.Context) (bool, error) {
	cur := m.parts.Machine.Cursor()
	agreed := m.agreed(cur)
	for n := cur.Heads().Committed + 1; n <= agreed; n++ {
		record, _ := cur.Batch(n)
		if m.kept(record) {
			continue
		}
		sealed, err := m.sealed(ctx, n)
		if err != nil {
			return false, fmt.Errorf("publish: %w", err)
		}
		if sealed.Hash != record.HeaderHash {
			return true, nil // rolled back meanwhile; the new one has no majority yet
		}
		refs, err := m.parts.DA.Publish(ctx, sealed.Header, sealed.Content())
		for _, ref := range refs { // the archive's is there even if the other provider failed
			if stands(record.Refs, da.ProviderID(ref.Provider)) {
				continue
			}
			if rerr := m.record(ctx, cursor.Published{Batch: n, Sealed: sealed.Hash, Ref: ref}); rerr != nil {
				return false, errors.Join(err, rerr)
			}
		}
		if err != nil {
			return false, fmt.Errorf("publish batch %d: %w", n, err)
		}
		return true, nil
	}
	return false, nil
}

// kept says whether a batch is with every provider that needs it before its commit is signed.
func (m *Manager) kept(record cursor.Batch) bool {
	return stands(record.Refs, da.ProviderArchive) &&
		(m.parts.DA.PrimaryID() != da.ProviderAltDA || stands(record.Refs, da.ProviderAltDA))
}

func stands(refs []cursor.Ref, provider da.ProviderID) bool {
	return slices.ContainsFunc(refs, func(r cursor.Ref) bool { return da.ProviderID(r.Provider) == provider })
}

// sealed returns a batch with its content. A replica releases the payloads of committed batches when they take too much
// room. They then come from the DA providers, because L1 may take the commits back.
func (m *Manager) sealed(ctx context.Context, n uint64) (*fsm.SealedBatch, error) {
	kept, err := m.parts.Machine.SealedHeader(n)
	if err != nil {
		return nil, fmt.Errorf("batch %d: %w", n, err)
	}
	if kept.Payload != nil {
		return kept, nil
	}
	record, _ := m.parts.Machine.Cursor().Batch(n)
	refs := record.Refs
	if !stands(refs, da.ProviderArchive) { // noted under an earlier lineage
		refs = append(slices.Clone(refs), da.ArchiveRef(kept.Header))
	}
	fetched, err := m.parts.DA.Reader.Fetch(ctx, kept.Header, refs)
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

// blobs rebuilds the blobs of a recorded commit (layer1.Blobs).
func (m *Manager) blobs(ctx context.Context, first, last uint64, hashes [][32]byte) ([]da.Blob, error) {
	var parcels []da.Parcel
	for n := first; n <= last; n++ {
		sealed, err := m.sealed(ctx, n)
		if err != nil {
			return nil, err
		}
		parcels = append(parcels, parcel(sealed, nil))
	}
	return m.parts.DA.Rebuild(ctx, parcels, hashes)
}

// readable fetches the payloads of an included commit's batches from the place that L1 names, and decodes them. It records
// that place, and has the archive hold the batches.
func (m *Manager) readable(ctx context.Context, a cursor.Anchor) error {
	if a.Stale || a.First == 0 {
		return nil // rolled back, or a filler: it moves no head
	}
	events, err := m.l1.contract.Commits(ctx, a.Block.Number, a.Block.Number)
	if err != nil {
		return err
	}
	for n := a.First; n <= a.Last; n++ {
		ref, err := m.committedAs(ctx, events, n)
		if err != nil {
			return fmt.Errorf("batch %d: %w", n, err)
		}
		sealed, err := m.parts.Machine.SealedHeader(n)
		if err != nil {
			return fmt.Errorf("batch %d: %w", n, err)
		}
		if provider := da.ProviderID(ref.Provider); provider != da.ProviderArchive {
			reader := m.parts.DA.Primary
			if provider != m.parts.DA.PrimaryID() {
				reader = m.parts.DA.Reader // committed under another configuration
			}
			_, err = reader.Fetch(ctx, sealed.Header, []cursor.Ref{ref})
			if provider == da.ProviderAltDA && errors.Is(err, da.ErrAbsent) {
				err = m.restore(ctx, n, ref)
			}
			if err != nil {
				return fmt.Errorf("batch %d: %w", n, err)
			}
			if err = m.notePublished(ctx, n, sealed.Hash, ref); err != nil {
				return fmt.Errorf("batch %d: %w", n, err)
			}
		}
		if err = m.archived(ctx, sealed, []cursor.Ref{ref}); err != nil {
			return fmt.Errorf("batch %d in the archive: %w", n, err)
		}
	}
	return nil
}

// restore publishes a batch to the alt-DA server again, if the server lost it before its commit counted.
func (m *Manager) restore(ctx context.Context, n uint64, ref cursor.Ref) error {
	sealed, err := m.sealed(ctx, n)
	if err != nil {
		return err
	}
	if err = m.parts.DA.AltDA().Restore(ctx, ref, sealed.Header, sealed.Content()); err != nil {
		return err
	}
	m.log.WarnContext(ctx, "a batch that the alt-DA server lost is there again", slog.Uint64("batch", n))
	return nil
}

// archived has the archive hold a committed batch. The archive may have lost it, or never had it because the leader that
// published it had another archive. It then comes from this replica, or else from the places that refs name.
func (m *Manager) archived(ctx context.Context, sealed *fsm.SealedBatch, refs []cursor.Ref) error {
	ctx, cancel := context.WithTimeout(ctx, archivePatience)
	defer cancel()
	archive := m.parts.DA.Archive()
	if _, err := archive.Load(ctx, sealed.Hash); !errors.Is(err, da.ErrAbsent) {
		return err
	}
	from := da.Fetched{Payload: sealed.Content(), Provider: "this replica"}
	if sealed.Payload == nil { // released
		var err error
		if from, err = m.parts.DA.Reader.Fetch(ctx, sealed.Header, refs); err != nil {
			return err
		}
	}
	if _, err := archive.Publish(ctx, sealed.Header, from.Payload); err != nil {
		return err
	}
	m.log.WarnContext(ctx, "a batch that the archive lost is archived again", slog.Uint64("batch", sealed.Header.Number),
		slog.String("from", from.Provider))
	return nil
}

// committedAs returns the reference that L1 holds for a batch. Usually it is in one of these events. If no endpoint had the
// anchor's receipt, the commit may be in an older block than the recorded one.
func (m *Manager) committedAs(ctx context.Context, events []layer1.CommitEvent, n uint64) (cursor.Ref, error) {
	for _, e := range slices.Backward(events) {
		if e.Number == n {
			return e.Ref, nil
		}
	}
	seen, err := m.l1.contract.Inspect(ctx, n, layer1.Latest)
	if err != nil {
		return cursor.Ref{}, err
	}
	event, err := m.l1.contract.CommitOf(ctx, seen)
	return event.Ref, err
}

// sealTime implements layer1.SealTimes by this replica's headers, or else the archive's.
func (m *Manager) sealTime(ctx context.Context, n uint64, hash [32]byte) (ms int64, ok bool) {
	if sealed, err := m.parts.Machine.SealedHeader(n); err == nil && sealed.Hash == hash {
		return sealed.Header.SealTimeMs, true
	}
	return m.parts.DA.Archive().SealTime(ctx, n, hash)
}

// notePublished records a further place of a batch.
func (m *Manager) notePublished(ctx context.Context, n uint64, sealed cursor.Hash, ref cursor.Ref) error {
	record, ok := m.parts.Machine.Cursor().Batch(n)
	known := slices.ContainsFunc(record.Refs, func(r cursor.Ref) bool {
		return r.Provider == ref.Provider && r.Commitment == ref.Commitment
	})
	if !ok || known || len(record.Refs) >= maxRefs {
		return nil
	}
	return m.record(ctx, cursor.Published{Batch: n, Sealed: sealed, Ref: ref})
}

// censusStep takes one of the newest committed batches, in turn. It has the archive hold that batch, and asks every
// provider for it.
func (m *Manager) censusStep(ctx context.Context) (bool, error) {
	cur := m.parts.Machine.Cursor()
	committed := cur.Heads().Committed
	if committed == 0 {
		return false, nil
	}
	lowest := min(committed-min(committed, censusWindow), cur.Heads().Finalized) + 1
	n := max(m.sampled+1, lowest)
	if n > committed {
		n = lowest
	}
	m.sampled = n
	m.tally.Keep(lowest, committed)
	sealed, err := m.committedHeader(ctx, n)
	if errors.Is(err, fsm.ErrVersionReleased) || errors.Is(err, fsm.ErrUnknownBatch) || errors.Is(err, da.ErrAbsent) {
		return false, nil // there is no header to ask by; the checker reports an old batch that the archive lacks
	}
	if err != nil {
		return false, fmt.Errorf("census of batch %d: %w", n, err)
	}
	refs, err := m.places(ctx, sealed.Header)
	if err != nil {
		return false, fmt.Errorf("census of batch %d: %w", n, err)
	}
	if err = m.archived(ctx, sealed, refs); err != nil {
		m.log.ErrorContext(ctx, "cannot confirm that the archive has a committed batch", slog.Uint64("batch", n), slog.Any("error", err))
	}
	if m.parts.DA.PrimaryID() == da.ProviderArchive {
		return false, nil // there is no other provider to ask
	}
	census := m.parts.DA.Reader.Census(ctx, sealed.Header, refs)
	if ctx.Err() == nil {
		m.tally.Note(n, census)
	}
	if census.Alone() {
		m.log.WarnContext(ctx, "only one DA provider has a batch", slog.Uint64("batch", n), slog.String("provider", census.Holders[0]))
	}
	return false, nil
}

// committedHeader returns a committed batch, perhaps without its payload. A replica keeps only the newest finalized
// batches. If there is another provider to ask, the header of an older one comes from the archive, by the hash that L1 holds.
func (m *Manager) committedHeader(ctx context.Context, n uint64) (*fsm.SealedBatch, error) {
	sealed, err := m.parts.Machine.SealedHeader(n)
	if !errors.Is(err, fsm.ErrVersionReleased) || m.parts.DA.PrimaryID() == da.ProviderArchive {
		return sealed, err
	}
	commit, err := m.l1.Commit(ctx, n)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, archivePatience)
	defer cancel()
	header, _, err := m.archivedHeader(ctx, commit.HeaderHash)
	return &fsm.SealedBatch{Header: header, Hash: commit.HeaderHash}, err
}

// places returns the references of a committed batch: the archive's, which follows from the header, and L1's.
func (m *Manager) places(ctx context.Context, header batch.Header) ([]cursor.Ref, error) {
	refs := []cursor.Ref{da.ArchiveRef(header)}
	ref, err := m.committedAs(ctx, nil, header.Number)
	if err != nil {
		return nil, err
	}
	if da.ProviderID(ref.Provider) != da.ProviderArchive {
		refs = append(refs, ref)
	}
	return refs, nil
}

// Alone returns how many of the newest committed batches are with only one DA provider. Only the leader takes the census;
// it is 0 on the other replicas.
func (m *Manager) Alone() int {
	if m.leading.Load() == nil {
		return 0
	}
	return m.tally.Alone()
}
