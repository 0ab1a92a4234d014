package manager

// What must hold here: the guest's input of every executed batch that needs a proof is kept by a replica, or can be
// rebuilt by any of them.

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/sync/manager/internal/duty"
	"github.com/holdfast-rollup/holdfast/sync/zkvm"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/guest"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/inputs"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/queue"
)

// ProofInput returns the guest's input of a batch that needs a proof, as this replica keeps it, whether it leads or not.
// Errors are inputs.ErrAbsent and inputs.ErrDamaged.
func (p *Prover) ProofInput(k inputs.Key) (input []byte, digest [32]byte, err error) {
	if p == nil {
		return nil, digest, queue.ErrNoProofs
	}
	return p.proofs.Inputs.Load(k)
}

// ProofInputs is how many inputs this replica keeps, and their bytes.
func (p *Prover) ProofInputs() (count int, bytes int64) {
	if p == nil {
		return 0, 0
	}
	return p.proofs.Inputs.Kept()
}

// rebuildable reports whether inputs can be made from the archive. They cannot if it holds only state diffs.
func (p *Prover) rebuildable() bool {
	return batch.PayloadKind(p.parts.Machine.Status().Genesis.PayloadKind) == batch.PayloadTransitions
}

// roomFor returns an error if the input of a batch can be neither kept nor rebuilt. Such a batch is not executed, because
// it could not be proved.
func (p *Prover) roomFor(k inputs.Key) error {
	if p == nil || p.rebuildable() || !p.proofs.Inputs.Full(k) {
		return nil
	}
	return fmt.Errorf("batch %d waits until provers have caught up: %w", k.Batch, inputs.ErrFull)
}

// keepExecuted keeps the input of a batch before its execution is stated. Replicas release the versions behind the executed
// head, and rebuilding an input without them is slow.
func (p *Prover) keepExecuted(k inputs.Key, input []byte) error {
	if p == nil || p.proofs.Inputs.Has(k) {
		return nil
	}
	if err := p.proofs.Inputs.Save(k, input); !errors.Is(err, inputs.ErrFull) || !p.rebuildable() {
		return err
	}
	return nil
}

// keepInputs writes down the inputs of batches that need a proof, on every replica, until ctx ends.
func (p *Prover) keepInputs(ctx context.Context) {
	const every = 100 * time.Millisecond // a round goes through all batches that wait, so rounds are rarer if many do
	failed := map[inputs.Key]time.Time{}
	defer p.scratch.release()
	for ctx.Err() == nil {
		p.keepInputsOnce(ctx, failed)
		heads := p.parts.Machine.Cursor().Heads()
		duty.Pause(ctx, every*time.Duration(1+(heads.Sealed-heads.Proven)/manyUnfinalized), nil)
	}
}

// inputRetry is how long an input that could not be kept is left alone: making it takes a part of a second, and a disk
// that is full stays so for a while.
const inputRetry = 5 * time.Second

// keepInputsOnce writes the inputs that are missing. failed has the batches whose input could not be kept, with the time of
// the last attempt. Each of them is logged once.
func (p *Prover) keepInputsOnce(ctx context.Context, failed map[inputs.Key]time.Time) {
	store := p.proofs.Inputs
	cur := p.parts.Machine.Cursor()
	heads := cur.Heads()
	store.Admit(cur.RangeOf(heads.Proven + 1).Last)
	to := heads.Proven
	for ; to < heads.Sealed && ctx.Err() == nil; to++ {
		record, _ := cur.Batch(to + 1)
		k := inputs.Key{Batch: to + 1, HeaderHash: record.HeaderHash}
		if last, before := failed[k]; !store.Has(k) && (!before || time.Since(last) >= inputRetry) {
			err := p.keepInput(ctx, k)
			if errors.Is(err, inputs.ErrFull) || ctx.Err() != nil {
				break // the store is full for later batches too
			}
			if err != nil && !before && k.Batch > p.parts.Machine.Cursor().Heads().Proven { // a replay passes proven batches
				p.log.WarnContext(ctx, "the input of a batch cannot be kept for provers", slog.Uint64("batch", k.Batch),
					slog.Any("error", err))
			}
			if err != nil {
				failed[k] = time.Now()
			}
		}
		p.inputsTo.Store(max(p.inputsTo.Load(), k.Batch)) // a round that rebuilds may take minutes
	}
	if ctx.Err() != nil {
		return
	}
	p.inputsTo.Store(to)
	if to == heads.Sealed {
		p.scratch.release()
	}
	_, before := store.Kept()
	now := p.parts.Machine.Cursor() // making inputs takes time, and a batch that was executed meanwhile has its input kept already
	wanted := func(k inputs.Key) bool {
		record, ok := now.Batch(k.Batch)
		return k.Batch > now.Heads().Sealed || ok && k.Batch > now.Heads().Proven && record.HeaderHash == k.HeaderHash
	}
	maps.DeleteFunc(failed, func(k inputs.Key, _ time.Time) bool { return !wanted(k) })
	if err := store.Keep(wanted); err != nil {
		p.log.WarnContext(ctx, "cannot remove inputs that no prover needs", slog.Any("error", err))
	}
	if _, after := store.Kept(); after < before {
		notify(p.room)
	}
}

func (p *Prover) keepInput(ctx context.Context, k inputs.Key) error {
	if p.proofs.Inputs.Full(k) {
		return inputs.ErrFull
	}
	input, err := zkvm.InputOf(p.parts.Machine, k.Batch, p.deployment())
	if errors.Is(err, fsm.ErrVersionReleased) {
		input, err = p.rebuildInput(ctx, k.Batch)
	}
	if err != nil {
		return err
	}
	decoded, err := guest.DecodeInput(input)
	if err != nil {
		return err
	}
	if sha256.Sum256(decoded.Header) != k.HeaderHash {
		return nil // rolled back meanwhile: the next round sees the new batch
	}
	return p.proofs.Inputs.Save(k, input)
}

// scratch is the state on which inputs are rebuilt. It outlasts a round, because the nearest kept version may be hours of
// batches behind, and each proof frees space for only a few.
type scratch struct {
	replayer *fsm.Replayer // nil while there is none
	done     func()
}

func (s *scratch) release() {
	if s.replayer != nil {
		s.done()
	}
	*s = scratch{}
}

// endsAt reports whether the state is the one that a batch begins with.
func (s *scratch) endsAt(next batch.Header) bool {
	if s.replayer == nil {
		return false
	}
	n, root := s.replayer.Newest()
	return n+1 == next.Number && root == next.PreRoot
}

// rebuildInput makes the input of a batch whose versions were released, by executing it again. That is needed for
// batches that came while the store was full, and after a recovery for those that L1 holds without a proof.
func (p *Prover) rebuildInput(ctx context.Context, n uint64) (input []byte, err error) {
	sealed, err := p.sealedWithContent(ctx, n)
	if err != nil {
		return nil, err
	}
	if sealed.Payload == nil { // the archive has only the state diff, from which the transitions cannot be executed
		return nil, fmt.Errorf("transitions of batch %d: %w", n, fsm.ErrVersionReleased)
	}
	if !p.scratch.endsAt(sealed.Header) {
		p.scratch.release()
		if p.scratch.replayer, p.scratch.done, err = p.scratchState(ctx, n-1); err != nil {
			return nil, err
		}
	}
	defer func() {
		if err != nil {
			p.scratch.release()
		}
	}()
	replayer := p.scratch.replayer
	before, err := replayer.View()
	if err != nil {
		return nil, err
	}
	defer before.Close()
	if _, err = replayer.Add(sealed.Header, sealed.Content()); err != nil {
		return nil, err
	}
	after, err := replayer.View()
	if err != nil {
		return nil, err
	}
	defer after.Close()
	return zkvm.Input(before, after, sealed.Header, sealed.Payload, p.deployment())
}
