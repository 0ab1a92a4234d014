package manager

// What must hold here: at least one replica has the guest's input of every executed batch that still needs a proof.

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm"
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

// roomFor returns an error if there is no free space for the input of a batch. Such a batch is not executed, because it could
// not be proved.
func (p *Prover) roomFor(k inputs.Key) error {
	if p == nil || !p.proofs.Inputs.Full(k) {
		return nil
	}
	return fmt.Errorf("batch %d waits until provers have caught up: %w", k.Batch, inputs.ErrFull)
}

// keepExecuted keeps the input of a batch before its execution is stated. Replicas release the versions behind the executed
// head. So at least one replica must have the input of every executed batch, however far the others are behind.
func (p *Prover) keepExecuted(k inputs.Key, input []byte) error {
	if p == nil || p.proofs.Inputs.Has(k) {
		return nil
	}
	return p.proofs.Inputs.Save(k, input)
}

// keepInputs writes down the inputs of batches that need a proof, on every replica, until ctx ends.
func (p *Prover) keepInputs(ctx context.Context) {
	const every = 100 * time.Millisecond
	failed := map[inputs.Key]time.Time{}
	for ctx.Err() == nil {
		p.keepInputsOnce(ctx, failed)
		duty.Pause(ctx, every, nil)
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
	wanted, full := map[inputs.Key]bool{}, false
	for n := heads.Proven + 1; n <= heads.Sealed && ctx.Err() == nil; n++ {
		record, ok := cur.Batch(n)
		if !ok {
			continue
		}
		k := inputs.Key{Batch: n, HeaderHash: record.HeaderHash}
		wanted[k] = true
		last, before := failed[k]
		if full || store.Has(k) || before && time.Since(last) < inputRetry {
			continue
		}
		if full = store.Full(k); full {
			continue // the store is full for later batches too
		}
		if err := p.keepInput(ctx, k); err != nil && !errors.Is(err, inputs.ErrFull) && ctx.Err() == nil {
			if !before {
				p.log.WarnContext(ctx, "the input of a batch cannot be kept for provers", slog.Uint64("batch", n), slog.Any("error", err))
			}
			failed[k] = time.Now()
		}
	}
	if ctx.Err() != nil {
		return
	}
	maps.DeleteFunc(failed, func(k inputs.Key, _ time.Time) bool { return !wanted[k] })
	_, before := store.Kept()
	now := p.parts.Machine.Cursor() // making inputs takes time, and a batch that was executed meanwhile has its input kept already
	err := store.Keep(func(k inputs.Key) bool {
		record, ok := now.Batch(k.Batch)
		return k.Batch > now.Heads().Sealed || ok && k.Batch > now.Heads().Proven && record.HeaderHash == k.HeaderHash
	})
	if err != nil {
		p.log.WarnContext(ctx, "cannot remove inputs that no prover needs", slog.Any("error", err))
	}
	if _, after := store.Kept(); after < before {
		notify(p.room)
	}
}

func (p *Prover) keepInput(ctx context.Context, k inputs.Key) error {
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

// rebuildInput makes the input of a batch whose versions were released, on a scratch state. After a recovery no replica has
// the inputs of the batches that L1 holds without a proof.
func (p *Prover) rebuildInput(ctx context.Context, n uint64) ([]byte, error) {
	sealed, err := p.sealedWithContent(ctx, n)
	if err != nil {
		return nil, err
	}
	if sealed.Payload == nil { // the archive has only the state diff, from which the transitions cannot be executed
		return nil, fmt.Errorf("transitions of batch %d: %w", n, fsm.ErrVersionReleased)
	}
	replayer, done, err := p.scratchState(ctx, n-1)
	if err != nil {
		return nil, err
	}
	defer done()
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
