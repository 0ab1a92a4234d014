package recovery

// Taking an offered state is the same as getting a copy of a recovered directory. A voter may do so only once, or it
// would forget its votes (invariant 11). So it notes that in the archive before its directory becomes usable. If it
// loses that directory, it is an empty replica like any other.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path"
	"path/filepath"
	"slices"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster/durable"
	"github.com/holdfast-rollup/holdfast/cluster/storage"
	"github.com/holdfast-rollup/holdfast/sync/archive"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/internal/deadline"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

const (
	// A replica starts while the archive or L1 is down. So it waits for the list of offers only for listLimit, or
	// for joinLimit if it has no history. With a history, it asks L1 about an offer again until joinLimit has
	// passed. An offer that is listed, and each answer of L1, get the usual deadlines of their sources.
	listLimit = time.Second
	joinLimit = 3 * time.Second
	joinPause = 250 * time.Millisecond
	// takeOverPoll is how often a replica without a history asks L1 for the take-over of an offer.
	takeOverPoll = 2 * time.Second
)

// Joiner is a replica that is about to open its data directory.
type Joiner struct {
	Storage storage.Config // NodeID, Cluster, DataDir and LogStore
	Address string         // of its Raft listener, as the other replicas know it
	// Derived names the caller's own files in the directory that are valid for only one history.
	Derived  []string
	Contract *layer1.Contract
	Archive  *da.Archive
	Logger   *slog.Logger
}

// Join gives the replica the state that a recovery has offered to it, if that recovery has the contract. An older
// history in the directory is moved to a subdirectory. A replica without a history waits for a take-over that is due.
func (j Joiner) Join(ctx context.Context) error {
	own, err := storage.Examine(j.Storage)
	if _, quarantined := errors.AsType[*storage.QuarantinedError](err); quarantined && own.Lineage != [16]byte{} {
		err = nil
	}
	if own.Running || err != nil && !own.Seeding {
		return nil // opening the directory reports it
	}
	offers, err := j.offers(ctx, own)
	if err != nil {
		j.Logger.WarnContext(ctx, "the replica starts without looking for a recovered state", "error", err)
	}
	for said, began := "", time.Now(); len(offers) > 0; {
		o, seen, wait := j.confirmed(ctx, offers)
		switch {
		case o != nil:
			return j.take(ctx, o, seen.State.Epoch > 0)
		case wait == nil:
			return nil
		case own.Lineage != [16]byte{} && time.Since(began) > joinLimit:
			j.Logger.WarnContext(ctx, "the replica starts without looking for a recovered state", "error", wait)
			return nil
		case said != wait.Error():
			said = wait.Error()
			j.Logger.WarnContext(ctx, "the replica waits for L1 to confirm a recovered state", "error", wait)
		}
		if err = deadline.Sleep(ctx, takeOverPoll); err != nil {
			return err
		}
	}
	return nil
}

// SetAsideFor names the subdirectory to which a replica moves its history when it joins a lineage.
func SetAsideFor(lineage [16]byte) string { return fmt.Sprintf("before-%x", lineage) }

func takenFile(node string) string { return fmt.Sprintf("taken-%x", node) }

// offers returns those that the replica has not taken, and that may replace what its directory holds.
func (j Joiner) offers(ctx context.Context, own storage.Examination) (offers []*offer, err error) {
	limit := listLimit
	if own.Lineage == [16]byte{} {
		limit = joinLimit
	}
	listing, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	for {
		var names []string
		err = j.Archive.Entries(listing, offerPrefix, func(e da.Entry) error {
			names = append(names, e.Name)
			return nil
		})
		if err == nil {
			offers, err = j.readOffers(ctx, own, names)
		}
		if err == nil || deadline.Sleep(listing, joinPause) != nil {
			return offers, err
		}
	}
}

func (j Joiner) readOffers(ctx context.Context, own storage.Examination, names []string) (offers []*offer, _ error) {
	by := archive.Authority{ChainID: j.Contract.Client().ChainID(), Contract: j.Contract.Address()}
	isSelf := func(v voter) bool { return v.ID == j.Storage.NodeID && v.Address == j.Address }
	for _, name := range names {
		dir, file := path.Split(name)
		taken := slices.Contains(names, dir+takenFile(j.Storage.NodeID)) && !own.Seeding
		if file != offerFile || taken || dir == offerDirectory(own.Lineage) {
			continue
		}
		o, err := readOffer(ctx, j.Archive, name, by)
		if archive.MayPass(err) {
			return nil, err
		}
		if err == nil && o.Cluster == j.Storage.Cluster && slices.ContainsFunc(o.Voters, isSelf) &&
			(own.Lineage == [16]byte{} || slices.Contains(o.Replaces, hexOf(own.Lineage[:]))) {
			offers = append(offers, o)
		}
	}
	slices.SortFunc(offers, func(a, b *offer) int { return cmp.Compare(a.L1Block, b.L1Block) })
	return offers, nil
}

// confirmed returns the offer whose lineage has the contract. Otherwise wait says why one may still get it. The
// offers come oldest first, and wait names the newest, because a later recovery corrects an earlier one.
func (j Joiner) confirmed(ctx context.Context, offers []*offer) (found *offer, seen layer1.Inspection, wait error) {
	if seen, wait = j.Contract.Inspect(ctx, 0, layer1.Latest); wait != nil {
		return nil, seen, wait
	}
	s := seen.State
	for _, o := range offers {
		switch {
		// An endpoint that is behind may not show the signer's role yet. A current one must, or anybody who can write to
		// the archive could keep the replica waiting.
		case seen.Block.Number < o.L1Block && (mayOffer(o.signer, s) || layer1.AgeWarning(seen.Block.TimeMs) != ""):
			return nil, seen, fmt.Errorf("its endpoints have not reached block %d, which the recovery has read", o.L1Block)
		case !mayOffer(o.signer, s):
		case s.Lineage == o.lineage():
			found = o
		case hexOf(s.Lineage[:]) == o.Holder && s.LastHash == o.LastHash:
			wait = fmt.Errorf("the guardian has yet to run `holdfast contract take-over --lineage %x --last %d "+
				"--header-hash %x`; to give that recovery up, delete %s from the archive",
				o.lineage(), s.LastCommitted, s.LastHash, offerDirectory(o.lineage())+offerFile)
		}
	}
	return found, seen, wait
}

// take replaces the directory's history by the offered one. If the cluster has had a leader, the replica may have
// voted in it without the offer. Then, or if the state is gone, it starts empty, and a leader resyncs it.
func (j Joiner) take(ctx context.Context, o *offer, late bool) error {
	dir, lineage := j.Storage.DataDir, o.lineage()
	taken := func() error {
		return j.Archive.Put(ctx, offerDirectory(lineage)+takenFile(j.Storage.NodeID), []byte(j.Storage.NodeID+"\n"))
	}
	records, err := archive.DecisionsNames(ctx, j.Archive, lineage)
	if late = late || len(records) > 0; err == nil {
		err = storage.SetAside(dir, SetAsideFor(lineage), j.Derived...)
	}
	if err == nil && !late {
		err = o.seed(ctx, j.Archive, j.Storage, taken)
		if late = errors.Is(err, archive.ErrDamaged) || errors.Is(err, archive.ErrNoCheckpoint); late {
			j.Logger.WarnContext(ctx, "the recovered state is damaged, so the replica starts empty", "error", err)
			err = nil
		}
	}
	if err == nil && late {
		err = errors.Join(storage.AbandonSeed(dir), taken())
	}
	if err == nil {
		err = durable.WriteFile(filepath.Join(dir, reportFile+".txt"), []byte(o.Report), 0o600)
	}
	if err != nil {
		return fmt.Errorf("take the recovered state from the archive: %w", err)
	}
	j.Logger.InfoContext(ctx, "the replica joins a recovered cluster", "lineage", hexOf(lineage[:]))
	return nil
}
