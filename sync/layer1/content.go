package layer1

import (
	"fmt"
	"math/big"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/ethereum/go-ethereum/core/types"
	"github.com/holiman/uint256"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// Content is a transaction without nonce, fees and signature.
type Content struct {
	To      common.Address
	creates bool     // a contract, so it has no recipient
	value   *big.Int // of a plain transaction; nil for none
	Data    []byte
	Gas     uint64
	Hashes  []common.Hash // of its blobs; none for a plain transaction
}

func callOf(to *common.Address, value *big.Int, data []byte) Content {
	c := Content{creates: to == nil, Data: data}
	if to != nil {
		c.To = *to
	}
	if value != nil && value.Sign() != 0 {
		c.value = value
	}
	return c
}

// ContentOf returns the content of a transaction.
func ContentOf(tx *types.Transaction) Content {
	c := callOf(tx.To(), tx.Value(), tx.Data())
	c.Gas, c.Hashes = tx.Gas(), tx.BlobHashes()
	return c
}

func (c Content) recipient() *common.Address {
	if c.creates {
		return nil
	}
	return &c.To
}

func (c Content) args(from common.Address) callArgs {
	return callArgs{From: &from, To: c.recipient(), Value: (*hexutil.Big)(c.value), Data: c.Data, BlobHashes: c.Hashes}
}

// HasBlobs says whether the content goes to the blob pool.
func (c Content) HasBlobs() bool { return len(c.Hashes) > 0 }

// Transaction returns the unsigned transaction.
func (c Content) Transaction(chainID *big.Int, nonce uint64, f Bid) *types.Transaction {
	if !c.HasBlobs() {
		return types.NewTx(&types.DynamicFeeTx{
			ChainID: chainID, Nonce: nonce, GasTipCap: f.Tip, GasFeeCap: f.Fee, Gas: c.Gas, To: c.recipient(),
			Value: c.value, Data: c.Data,
		})
	}
	return types.NewTx(&types.BlobTx{
		ChainID: uint256.MustFromBig(chainID), Nonce: nonce, GasTipCap: uint256.MustFromBig(f.Tip),
		GasFeeCap: uint256.MustFromBig(f.Fee), Gas: c.Gas, To: c.To, Data: c.Data,
		BlobFeeCap: uint256.MustFromBig(f.Blob), BlobHashes: c.Hashes,
	})
}

// DecodeAttempt reads a recorded transaction and compares its hash with the
// recorded one.
func DecodeAttempt(a cursor.Attempt) (*types.Transaction, error) {
	var tx types.Transaction
	if err := tx.UnmarshalBinary(a.RawTx); err != nil {
		return nil, fmt.Errorf("recorded transaction %x: %w", a.TxHash, err)
	}
	if tx.Hash() != common.Hash(a.TxHash) {
		return nil, fmt.Errorf("recorded transaction has hash %x, the record says %x", tx.Hash(), a.TxHash)
	}
	return &tx, nil
}
