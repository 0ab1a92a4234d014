package anchoring

// The cursor holds a blob transaction without its blobs. The manager sends it with a
// sidecar, which it builds again from the batches' payloads. The transaction names its
// blobs by hash, so the manager can refuse a sidecar that does not fit. The form of the
// proofs depends on the chain's fork, and is not part of the hash.

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core/types"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// Blobs returns the blobs with these versioned hashes, which one transaction carries
// for the batches first to last. An error that matches [da.ErrRebuild] is final, and makes
// the manager cancel the transaction.
type Blobs func(ctx context.Context, first, last uint64, hashes [][32]byte) ([]da.Blob, error)

// ErrPoolConflict means that blob and plain transactions of one account exclude
// each other in the pools, so one kind waits until the other has landed.
var ErrPoolConflict = errors.New("L1: the account has transactions of the other pool in flight")

// SidecarError means that the blobs of a recorded transaction are missing, so it
// cannot be sent.
type SidecarError struct {
	TxHash [32]byte
	Err    error
}

func (e *SidecarError) Error() string {
	return fmt.Sprintf("L1 blob transaction %x cannot be sent without its blobs: %v", e.TxHash, e.Err)
}

func (e *SidecarError) Unwrap() error { return e.Err }

// gasCancel is enough for a transaction to oneself, which runs no code.
const gasCancel = 21_000

var errOtherBlobs = errors.New("the payloads give other blobs than the transaction names")

// checkSamePool refuses blob content while plain anchors of the account are pending, and the reverse.
func (m *TxManager) checkSamePool(pending []cursor.Anchor, blobs bool) error {
	for _, a := range pending {
		if a.Account != m.signer.Address() {
			continue
		}
		tx, err := layer1.DecodeAttempt(newest(a))
		if err != nil {
			return err
		}
		if layer1.ContentOf(tx).HasBlobs() != blobs {
			return fmt.Errorf("account %x, nonce %d: %w", a.Account, a.Nonce, ErrPoolConflict)
		}
	}
	return nil
}

// withSidecar returns the transaction with its blobs and proofs, as pools take it. If
// blobs is nil, they are built again.
func (m *TxManager) withSidecar(ctx context.Context, a cursor.Anchor, cancel bool, tx *types.Transaction, blobs []da.Blob) (*types.Transaction, error) {
	want := tx.BlobHashes()
	hashes := make([][32]byte, len(want))
	for i := range want {
		hashes[i] = want[i]
	}
	var err error
	switch {
	case cancel:
		blobs = make([]da.Blob, 1)
	case blobs == nil && m.cfg.Blobs == nil:
		return nil, &SidecarError{TxHash: tx.Hash(), Err: errors.New("no source of blobs is configured")}
	case blobs == nil:
		if blobs, err = m.cfg.Blobs(ctx, a.First, a.Last, hashes); err != nil {
			return nil, &SidecarError{TxHash: tx.Hash(), Err: err}
		}
	}
	version, err := m.client.SidecarVersion(ctx)
	if err != nil {
		return nil, err
	}
	side, err := m.cfg.Prover.Sidecar(ctx, version, blobs)
	if err != nil {
		return nil, &SidecarError{TxHash: tx.Hash(), Err: err}
	}
	if !slices.Equal(side.BlobHashes(), want) {
		return nil, &SidecarError{TxHash: tx.Hash(), Err: errOtherBlobs}
	}
	return tx.WithBlobTxSidecar(side), nil
}

// noopContent returns content that only uses a nonce, for the same pool as an anchor. It carries one empty blob if the anchor
// has blobs, because pools let only another blob transaction replace one.
func (m *TxManager) noopContent(like cursor.Anchor) (layer1.Content, error) {
	c := layer1.Content{To: m.signer.Address(), Gas: gasCancel}
	tx, err := layer1.DecodeAttempt(newest(like))
	if err != nil || !layer1.ContentOf(tx).HasBlobs() {
		return c, err
	}
	hash, err := m.cfg.Prover.Hash(new(da.Blob))
	c.Hashes = []common.Hash{hash}
	return c, err
}
