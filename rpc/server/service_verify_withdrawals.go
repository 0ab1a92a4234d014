package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// A withdrawal's proof leads to the withdrawals root in its batch's header. The replica checks each proof before it returns
// it, so that a defect here costs no claimant gas.

// Archive returns batches that a replica no longer keeps.
type Archive interface {
	// Archived returns the batch with a header hash, checked against that hash.
	Archived(ctx context.Context, headerHash [32]byte) (batch.Header, []byte, error)
}

// batchFinder is an Archive that also finds the batch of a withdrawal: *archive.Claims.
type batchFinder interface {
	BatchOf(ctx context.Context, of state.Ascender, index uint64) (uint64, error)
}

// batchLister is an Archive that can do without a batch's payload: *archive.Claims.
type batchLister interface {
	Listed(ctx context.Context, of state.Ascender, index uint64) (batch.Header, []batch.Withdrawal, error)
}

// headOf returns the furthest head that has reached a batch.
func (v *verifyService) headOf(n uint64) pb.Head {
	return cmp.Or(furthestHead(v.cfg.Machine.Status().Heads, n), pb.Head_HEAD_SEALED)
}

// retainedBatchOf returns the batch n that holds a withdrawal, or 0 if this replica has released it. atMost is the
// newest batch that may hold it, or 0 if none does.
func (v *verifyService) retainedBatchOf(index uint64) (n, atMost uint64) {
	for n = v.cfg.Machine.Position().Batch; n > 0; n-- {
		b, err := v.cfg.Machine.SealedHeader(n)
		if err != nil {
			return 0, n
		}
		if b.FirstWithdrawal <= index {
			return n, n
		}
	}
	return 0, min(1, v.cfg.Machine.Position().Batch) // a published checkpoint of batch 1 does not count its withdrawals
}

// batchOfWithdrawal finds the batch of a withdrawal among the retained ones, in the replica's file, or in the archive.
func (v *verifyService) batchOfWithdrawal(ctx context.Context, index uint64) (uint64, error) {
	n, atMost := v.retainedBatchOf(index)
	if n > 0 {
		return n, nil
	}
	if atMost == 0 {
		return 0, withdrawalNotFound(index)
	}
	record, err := v.withdrawalRecord(ctx, index)
	if n = v.withdrawals.find(record, v.cfg.Machine.Cursor().Rollbacks()).batch; n > 0 || err != nil {
		return n, err
	}
	if n, err = v.searchArchive(ctx, index); err != nil {
		return 0, cmp.Or(ctx.Err(), fail(wire.ReasonVersionReleased,
			"withdrawal %d is in a batch before %d, which cannot be found: %v", index, atMost+1, err))
	}
	return n, nil
}

// searchArchive finds the batch of a withdrawal that this replica has not seen sealed.
func (v *verifyService) searchArchive(ctx context.Context, index uint64) (n uint64, _ error) {
	finder, ok := v.cfg.Archive.(batchFinder)
	if !ok {
		return 0, errors.New("this replica cannot search an archive: ask another replica, or name its batch (--batch)")
	}
	view, err := v.cfg.Machine.View(v.cfg.Machine.Position().Batch)
	if err != nil {
		return 0, err
	}
	defer view.Close()
	return finder.BatchOf(ctx, view, index)
}

func withdrawalNotFound(index uint64) error {
	return fail(wire.ReasonNotFound, "no sealed batch holds withdrawal %d", index)
}

func (v *verifyService) ProveWithdrawal(
	ctx context.Context, req *pb.ProveWithdrawalRequest,
) (*pb.ProveWithdrawalResponse, error) {
	resp, err := v.proveWithdrawal(ctx, req)
	if err == nil || reasonOf(err) != wire.ReasonNotFound || v.cfg.Cluster.Status().State == wire.StateWatcher {
		return resp, err
	}
	if !v.readiness.caughtUp(ctx) { // only a current replica knows that it does not exist
		return nil, fail(wire.ReasonStale, "this replica lacks withdrawal %d, and may be behind", req.GetIndex())
	}
	return v.proveWithdrawal(ctx, req)
}

func (v *verifyService) proveWithdrawal(
	ctx context.Context, req *pb.ProveWithdrawalRequest,
) (*pb.ProveWithdrawalResponse, error) {
	n, err := req.GetBatch(), error(nil)
	if n == 0 {
		if n, err = v.batchOfWithdrawal(ctx, req.GetIndex()); err != nil {
			return nil, err
		}
	}
	b, err := v.withdrawalsOf(ctx, req.GetIndex(), n)
	if err != nil {
		return nil, err
	}
	header, ws := b.header, b.list
	position := slices.IndexFunc(ws, func(w batch.Withdrawal) bool { return w.Index == req.GetIndex() })
	if position < 0 {
		return nil, withdrawalNotFound(req.GetIndex())
	}
	w := &ws[position]
	proof, err := batch.ProveWithdrawal(ws, position)
	if err != nil {
		return nil, err
	}
	if err := batch.VerifyWithdrawal(header.WithdrawalsRoot, w, &proof); err != nil {
		return nil, fmt.Errorf("assert the proof of withdrawal %d: %w", w.Index, err)
	}
	return &pb.ProveWithdrawalResponse{
		Withdrawal: &pb.Withdrawal{
			Index: w.Index, Asset: w.Asset, Address: w.Address[:], Amount: w.Amount, Batch: header.Number, Head: v.headOf(header.Number),
		},
		Header: header.Append(nil), Proof: proof.Append(nil), Position: positionProto(v.cfg.Machine.Position()),
	}, nil
}

// batchWithdrawals is a batch with all of its withdrawals.
type batchWithdrawals struct {
	header  batch.Header
	list    []batch.Withdrawal
	payload []byte // nil if only a published checkpoint has the list
}

// withdrawalsOf returns batch n, which should hold a given withdrawal. The batch is one that this replica keeps, or one
// in the archive whose header hash L1 has.
func (v *verifyService) withdrawalsOf(ctx context.Context, index, n uint64) (b batchWithdrawals, _ error) {
	kept, err := v.cfg.Machine.SealedHeader(n)
	if err == nil && kept.Payload != nil {
		b.header, b.payload = kept.Header, kept.Payload
		b.list, err = kept.Withdrawals()
		return b, err
	}
	if err != nil && !errors.Is(err, fsm.ErrVersionReleased) {
		return b, err
	}
	if b.header, b.payload, err = v.archivedBatch(ctx, n); err != nil {
		if listed, ws := v.listedWithdrawals(ctx, index); len(ws) > 0 && listed.Number == n {
			return batchWithdrawals{header: listed, list: ws}, nil
		}
		return b, err
	}
	b.list, err = v.archivedWithdrawals(ctx, &b.header, b.payload, index)
	return b, err
}

// listedWithdrawals returns the batch of a withdrawal as a published checkpoint has listed it, if one has.
func (v *verifyService) listedWithdrawals(ctx context.Context, index uint64) (h batch.Header, ws []batch.Withdrawal) {
	lister, ok := v.cfg.Archive.(batchLister)
	view, err := v.cfg.Machine.View(v.cfg.Machine.Position().Batch)
	if err != nil {
		return h, nil
	}
	defer view.Close()
	if ok {
		h, ws, _ = lister.Listed(ctx, view, index) // the caller reports why the payload is missing
	}
	return h, ws
}

// archivedBatch reads the header and the payload of batch n from the archive, by the header hash that L1 has.
func (v *verifyService) archivedBatch(ctx context.Context, n uint64) (batch.Header, []byte, error) {
	if v.cfg.L1 == nil || v.cfg.Archive == nil {
		return batch.Header{}, nil, fail(wire.ReasonVersionReleased,
			"batch %d is no longer kept here, and this replica has no L1 and archive to read it from", n)
	}
	anchored, err := v.cfg.L1.Anchored(ctx, n)
	if err != nil {
		return batch.Header{}, nil, fail(wire.ReasonUnavailableL1, "L1 could not be asked for batch %d: %v", n, err)
	}
	if !anchored.Committed {
		return batch.Header{}, nil, fail(wire.ReasonNotFound, "L1 does not hold batch %d", n)
	}
	header, payload, err := v.cfg.Archive.Archived(ctx, anchored.HeaderHash)
	if err != nil {
		return batch.Header{}, nil, fail(wire.ReasonVersionReleased,
			"batch %d could not be read from the archive: %v", n, err)
	}
	return header, payload, nil
}

// archivedWithdrawals finds the indices of the withdrawals in an archived batch, with the help of the state's record of
// the one that the caller asked for.
func (v *verifyService) archivedWithdrawals(
	ctx context.Context, header *batch.Header, payload []byte, index uint64,
) ([]batch.Withdrawal, error) {
	record, err := v.withdrawalRecord(ctx, index)
	if err != nil {
		return nil, err
	}
	ws, err := fsm.WithdrawalsWith(header, payload, index, func(w batch.Withdrawal) (bool, error) {
		return w.Asset == record.Asset && w.Address == record.Address && w.Amount == record.Amount, context.Cause(ctx)
	})
	if errors.Is(err, fsm.ErrWithdrawalsRoot) {
		err = fail(wire.ReasonNotFound, "batch %d does not hold withdrawal %d", header.Number, index)
	}
	return ws, err
}

// withdrawalRecord returns the state's record of a withdrawal, which is kept for ever.
func (v *verifyService) withdrawalRecord(ctx context.Context, index uint64) (found state.Withdrawal, err error) {
	n, err := v.reader.batchOf(pb.Head_HEAD_SEALED, 0)
	if err != nil {
		return found, err
	}
	known := false
	err = v.reader.readBatch(ctx, n, true, func(src source) error {
		return state.AscendWithdrawals(src.view, index, func(w state.Withdrawal) bool {
			found, known = w, w.Index == index
			return false
		})
	})
	if err == nil && !known {
		err = withdrawalNotFound(index)
	}
	return found, err
}
