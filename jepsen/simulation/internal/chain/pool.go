package chain

import (
	"errors"
	"math/big"
	"slices"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core"
	"github.com/ethereum/go-ethereum/core/types"
)

// The pool follows go-ethereum's: it holds one transaction for each nonce of an account, and refuses others in
// go-ethereum's words, which sync/layer1 reads.

var (
	errKnown       = errors.New("already known")
	errUnderpriced = errors.New("replacement transaction underpriced")

	signer = types.LatestSignerForChainID(big.NewInt(ID))
)

// priceBump is the least that a replacement pays, in percent of both fees of the transaction that it replaces.
const priceBump = 110

// Tx is a transaction.
type Tx struct {
	Hash  common.Hash
	From  common.Address
	To    *common.Address // nil creates a contract
	Nonce uint64
	Data  []byte

	signed *types.Transaction // nil if its sender is impersonated
}

// Decode reads a signed transaction, and recovers its sender.
func Decode(raw []byte) (*Tx, error) {
	signed := new(types.Transaction)
	if err := signed.UnmarshalBinary(raw); err != nil {
		return nil, err
	}
	from, err := types.Sender(signer, signed)
	if err != nil {
		return nil, err
	}
	return &Tx{
		Hash: signed.Hash(), From: from, To: signed.To(), Nonce: signed.Nonce(), Data: signed.Data(), signed: signed,
	}, nil
}

// Impersonate puts a transaction into the pool that has no signature and no nonce, and pays no fee.
func (c *Chain) Impersonate(from common.Address, to *common.Address, data []byte) *Tx {
	tx := &Tx{Hash: c.newHash(), From: from, To: to, Data: data}
	c.pool = append(c.pool, tx)
	return tx
}

// Submit puts a signed transaction into the pool, which keeps those of one account sorted by nonce.
func (c *Chain) Submit(tx *Tx) error {
	if tx.Nonce < c.head.state.GetNonce(tx.From) {
		return core.ErrNonceTooLow
	}
	i := slices.IndexFunc(c.pool, func(x *Tx) bool { return x.From == tx.From && x.Nonce >= tx.Nonce })
	switch {
	case i < 0:
		c.pool = append(c.pool, tx)
	case c.pool[i].Nonce > tx.Nonce:
		c.pool = slices.Insert(c.pool, i, tx)
	case c.pool[i].Hash == tx.Hash:
		return errKnown
	case !outbids(tx.signed.GasFeeCap(), c.pool[i].signed.GasFeeCap()),
		!outbids(tx.signed.GasTipCap(), c.pool[i].signed.GasTipCap()):
		return errUnderpriced
	default:
		c.pool[i] = tx
	}
	return nil
}

func outbids(fee, old *big.Int) bool {
	least := new(big.Int).Mul(old, big.NewInt(priceBump))
	return fee.Cmp(old) > 0 && fee.Cmp(least.Div(least, big.NewInt(100))) >= 0
}

// pendingNonce returns the nonce after an account's transactions in the pool that follow next without a gap.
func (c *Chain) pendingNonce(from common.Address, next uint64) uint64 {
	for _, tx := range c.pool {
		if tx.signed != nil && tx.From == from && tx.Nonce == next {
			next++
		}
	}
	return next
}

// Pending returns the transactions in the pool. The caller must not change the slice.
func (c *Chain) Pending() []*Tx { return c.pool }

// Evict drops transactions from the pool, and returns their number.
func (c *Chain) Evict(drop func(*Tx) bool) int {
	before := len(c.pool)
	c.pool = slices.DeleteFunc(c.pool, drop)
	return before - len(c.pool)
}
