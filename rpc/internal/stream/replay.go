package stream

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/annex"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/session"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/fsm/tree"
	"github.com/holdfast-rollup/holdfast/sync/archive"
)

// A replica keeps no receipts for readers. A reader that asks for them executes the stream on a copy of the state,
// which it loads from the nearest kept version or checkpoint. So it gets the same receipts live and from the archive.

// replay is a reader's copy of the state. It is ahead of the reader's mark only while its receipts are sent.
type replay struct {
	store   *state.Native
	batch   uint64 // newest whose seal it has passed
	changes []tree.Change
	bytes   []byte
	annex   annex.Reader // of the batch after that one

	receipts []byte // the encoded ones of the transitions that are being sent
	ends     []int  // where each of them ends
}

func (p *replay) sequence() uint64 { return p.store.Counters().Sequence }

func (p *replay) reached(m mark) bool {
	return p != nil && p.batch == m.batch && p.sequence() == m.sequence
}

// execute applies transitions of a batch to the reader's copy.
func (r *reader) execute(
	ctx context.Context, b span, transitions []command.Transition, fn func(i int, r *state.Receipt),
) error {
	return r.pace(ctx, r.Pace.Replay, b, len(transitions), replayCost, func() error {
		if err := b.rules.ReplayEach(r.replay.store, transitions, fn); err != nil {
			return fmt.Errorf("replay batch %d: %w", r.replay.batch+1, err)
		}
		return nil
	})
}

// makeReceipts executes the transitions after the mark, and keeps their encoded receipts. notes is the batch's annex.
func (r *reader) makeReceipts(ctx context.Context, b span, notes []byte, transitions []command.Transition) error {
	p, first := r.replay, int(r.at.sequence-b.start.sequence)
	p.receipts, p.ends = p.receipts[:0], p.ends[:0]
	receipt := session.Receipt{Status: session.Executed, Batch: r.at.batch + 1}
	var malformed error
	err := r.execute(ctx, b, transitions, func(i int, made *state.Receipt) {
		detail, failed := p.annex.At(notes, first+i, nil)
		detail.Restore(made)
		receipt.Receipt, receipt.TimeMs, malformed = *made, detail.TimeMs, cmp.Or(malformed, failed)
		p.receipts = r.AppendReceipt(p.receipts, &receipt)
		p.ends = append(p.ends, len(p.receipts))
	})
	return cmp.Or(err, malformed)
}

// seal ends a batch. The store keeps the old content of every record that it changes until its changes are taken.
func (p *replay) seal() {
	p.changes, p.bytes = p.store.Changes(p.changes[:0], p.bytes[:0])
	p.batch, p.annex = p.batch+1, annex.Reader{}
}

// replayToMark brings the copy nearer to the mark: it loads the copy, or executes one batch without sending it.
func (r *reader) replayToMark(ctx context.Context) error {
	if r.replay == nil {
		return r.loadReplay(ctx)
	}
	b, err := r.batchAfter(ctx, r.replay.batch)
	if err != nil {
		return err
	}
	rest, err := r.transitions(ctx, b, r.replay.sequence(), min(b.last, r.at.sequence))
	if err != nil {
		return err
	}
	for chunk := range slices.Chunk(rest, pageItems) {
		if err = r.execute(ctx, b, chunk, nil); err != nil {
			return err
		}
	}
	if r.replay.batch == r.at.batch {
		return nil
	}
	return r.pace(ctx, r.Pace.Replay, b, len(rest), codecCost, func() error { r.replay.seal(); return nil })
}

// loadReplay loads the newest state that is not after the mark: a kept version, a checkpoint, or the empty state.
func (r *reader) loadReplay(ctx context.Context) error {
	for _, n := range slices.Backward(r.history.Versions) {
		if n > r.at.batch {
			continue
		}
		next, err := r.batchAfter(ctx, n)
		if err != nil {
			return err
		}
		version, err := r.pinVersion(ctx, n, next.root)
		if err != nil {
			return err
		}
		return r.loadVersion(ctx, n, version)
	}
	checkpoints, err := r.checkpoints(ctx)
	if err != nil {
		return err
	}
	for _, c := range checkpoints {
		if c.Manifest == nil || c.Manifest.Batch > min(r.at.batch, r.history.Batch) {
			continue
		}
		if err = r.loadCheckpoint(ctx, c.Manifest); !errors.Is(err, errUnusable) {
			return err
		}
	}
	first, err := r.batchAfter(ctx, 0)
	if _, missing := errors.AsType[*missingError](err); missing || err == nil && first.start.sequence != 0 {
		if err = archive.Unread(checkpoints, 0, r.at.batch); err != nil {
			return archiveError(r.at.batch+1, err)
		}
		return &missingError{batch: r.at.batch + 1, noState: true}
	}
	if err == nil {
		r.replay = &replay{store: state.NewNative(rand.Uint64())}
	}
	return err
}

// loadVersion makes the copy from the version of batch n, and closes the version.
func (r *reader) loadVersion(ctx context.Context, n uint64, version *pin) error {
	defer version.close()
	loader := state.NewNativeLoader(rand.Uint64(), nil)
	for r.replay == nil {
		err := r.Pace.Bulk(ctx, func() error {
			more, err := version.scan(loader.Add)
			if err != nil || more {
				return err
			}
			store, err := loader.Finish()
			r.replay = &replay{store: store, batch: n}
			return err
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// checkpoints lists those of the archive, the newest batch first. Some may be unreadable, or of other histories.
func (r *reader) checkpoints(ctx context.Context) (list []archive.Listed, err error) {
	if r.Archive == nil {
		return nil, nil
	}
	err = r.Pace.Fetch(ctx, func() (failed error) {
		list, failed = archive.NewCheckpoints(r.Archive).List(ctx)
		return archiveError(r.at.batch+1, failed)
	})
	return list, err
}

var errUnusable = errors.New("the checkpoint is damaged, or not on the part of this history that can be read")

// checkCheckpoint compares the root that a manifest states with the history's.
func (r *reader) checkCheckpoint(ctx context.Context, c *archive.Manifest) error {
	next, err := r.batchAfter(ctx, c.Batch)
	if _, missing := errors.AsType[*missingError](err); missing || err == nil && next.root != c.Root {
		return errUnusable
	}
	return err
}

func (r *reader) loadCheckpoint(ctx context.Context, c *archive.Manifest) error {
	if err := r.checkCheckpoint(ctx, c); err != nil {
		return err
	}
	var view *tree.View
	err := r.Pace.Fetch(ctx, func() (failed error) {
		view, failed = r.openCheckpoint(ctx, c)
		if errors.Is(failed, archive.ErrDamaged) || errors.Is(failed, archive.ErrNoCheckpoint) {
			return errUnusable
		}
		return archiveError(c.Batch, failed) // an outage is no reason to replay from much further back
	})
	if err != nil {
		return err
	}
	return r.loadVersion(ctx, c.Batch, newPin(view))
}

// openCheckpoint returns the state of a checkpoint, after it has recomputed the root that the manifest states.
func (r *reader) openCheckpoint(ctx context.Context, c *archive.Manifest) (*tree.View, error) {
	in, err := archive.NewCheckpoints(r.Archive).Open(ctx, c)
	if err != nil {
		return nil, err
	}
	defer in.Close() //nolint:errcheck // read only
	loaded, err := fsm.ReplayFrom(fsm.Config{Seed: rand.Uint64()}, in)
	if err != nil {
		return nil, err
	}
	if _, root := loaded.Newest(); root != c.Root {
		return nil, archive.ErrDamaged
	}
	return loaded.View()
}

// oldestStart returns the oldest batch from n on at whose end a replay can begin.
func (r *reader) oldestStart(ctx context.Context, n uint64) (uint64, error) {
	versions := r.history.Versions
	i, _ := slices.BinarySearch(versions, n)
	oldest := versions[min(i, len(versions)-1)]
	checkpoints, err := r.checkpoints(ctx)
	if err != nil {
		return 0, err
	}
	for _, c := range slices.Backward(checkpoints) {
		if m := c.Manifest; m == nil || m.Batch < n || m.Batch >= oldest {
			continue
		}
		if err = r.checkCheckpoint(ctx, c.Manifest); err == nil {
			oldest = c.Manifest.Batch
		} else if !errors.Is(err, errUnusable) {
			return 0, err
		}
	}
	if oldest <= n {
		return oldest, nil
	}
	return oldest, archiveError(n, archive.Unread(checkpoints, n, oldest-1))
}
