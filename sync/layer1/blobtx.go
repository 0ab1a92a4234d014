package layer1

// The cursor holds a blob transaction without its blobs. The manager sends it with a
// sidecar, which it builds again from the batches' payloads. The transaction names its
// blobs by hash, so the manager can refuse a sidecar that does not fit. The form of the
// proofs depends on the chain's fork, and is not part of the hash.

import (
	"context"
	"errors"
	"fmt"
	"math/big"
	"slices"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/ethereum/go-ethereum/core/types"
	"github.com/holiman/uint256"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/da"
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

var errOtherBlobs = errors.New("the payloads give other blobs than the transaction names")

// content is a transaction without nonce, fees and signature.
type content struct {
	to      common.Address
	creates bool     // a contract, so it has no recipient
	value   *big.Int // of a plain transaction; nil for none
	data    []byte
	gas     uint64
	hashes  []common.Hash // of its blobs; none for a plain transaction
}

func callOf(to *common.Address, value *big.Int, data []byte) content {
	c := content{creates: to == nil, data: data}
	if to != nil {
		c.to = *to
	}
	if value != nil && value.Sign() != 0 {
		c.value = value
	}
	return c
}

func contentOf(tx *types.Transaction) content {
	c := callOf(tx.To(), tx.Value(), tx.Data())
	c.gas, c.hashes = tx.Gas(), tx.BlobHashes()
	return c
}

func (c content) recipient() *common.Address {
	if c.creates {
		return nil
	}
	return &c.to
}

func (c content) args(from common.Address) callArgs {
	return callArgs{From: &from, To: c.recipient(), Value: (*hexutil.Big)(c.value), Data: c.data, BlobHashes: c.hashes}
}

// blobs says whether the content goes to the blob pool.
func (c content) blobs() bool { return len(c.hashes) > 0 }

// transaction returns the unsigned transaction.
func (c content) transaction(chainID *big.Int, nonce uint64, f fees) *types.Transaction {
	if !c.blobs() {
		return types.NewTx(&types.DynamicFeeTx{
			ChainID: chainID, Nonce: nonce, GasTipCap: f.tip, GasFeeCap: f.fee, Gas: c.gas, To: c.recipient(),
			Value: c.value, Data: c.data,
		})
	}
	return types.NewTx(&types.BlobTx{
		ChainID: uint256.MustFromBig(chainID), Nonce: nonce, GasTipCap: uint256.MustFromBig(f.tip),
		GasFeeCap: uint256.MustFromBig(f.fee), Gas: c.gas, To: c.to, Data: c.data,
		BlobFeeCap: uint256.MustFromBig(f.blob), BlobHashes: c.hashes,
	})
}

// checkSamePool refuses blob content while plain anchors of the account are pending, and the reverse.
func (m *TxManager) checkSamePool(pending []cursor.Anchor, blobs bool) error {
	for _, a := range pending {
		if a.Account != m.signer.Address() {
			continue
		}
		tx, err := decodeAttempt(newest(a))
		if err != nil {
			return err
		}
		if contentOf(tx).blobs() != blobs {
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
func (m *TxManager) noopContent(like cursor.Anchor) (content, error) {
	c := content{to: m.signer.Address(), gas: gasCancel}
	tx, err := decodeAttempt(newest(like))
	if err != nil || !contentOf(tx).blobs() {
		return c, err
	}
	hash, err := m.cfg.Prover.Hash(new(da.Blob))
	c.hashes = []common.Hash{hash}
	return c, err
}
