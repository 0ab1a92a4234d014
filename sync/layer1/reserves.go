package layer1

// What the contract can really pay. Its own count, held, is only an upper bound: a token may rebase, burn or seize the
// contract's balance, or refuse its transfers. Tokens are foreign code, so every call of one has a gas limit, and a
// token that fails does not keep the others from being read.

import (
	"context"
	"encoding/binary"
	"fmt"
	"math/big"
	"slices"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/ethereum/go-ethereum/crypto"
	"golang.org/x/sync/errgroup"

	"github.com/holdfast-rollup/holdfast/sync/layer1/contract"
)

const (
	// tokenGas limits one call of a token. It is thirty times what an ordinary transfer takes.
	tokenGas = 2_000_000
	// tokenLanes is how many tokens are read concurrently.
	tokenLanes = 8
	// ClaimsPerCall is how many withdrawals one request asks about. That takes less than 10 million gas.
	ClaimsPerCall = 2048
)

// Reserve is a listing, with what its token says about the contract's money.
type Reserve struct {
	Listing
	Released    uint64   // listed units that exits and refunds have paid after a freeze
	Balance     *big.Int // the contract's, in the token's smallest units
	Blocked     bool     // the token refuses the contract's transfers
	Decimals    uint8
	HasDecimals bool  // the token states its decimals
	Err         error // why the token could not be read; Balance, Blocked and Decimals are then unknown
}

// Payable returns how many listed units the contract can pay. If the token could not be read, that is an upper bound.
func (r *Reserve) Payable() uint64 {
	switch {
	case r.Err != nil:
		return r.Held
	case r.Blocked:
		return 0
	}
	if units := new(big.Int).Quo(r.Balance, r.Unit); units.IsUint64() {
		return min(r.Held, units.Uint64())
	}
	return r.Held
}

// Reserves reads every listed asset and its token at a block, in the order of the listing, and whether the contract is
// frozen.
func (c *Contract) Reserves(ctx context.Context, at Block) (reserves []Reserve, frozen bool, err error) {
	tag := at.View()
	if frozen, err = c.frozen(ctx, tag); err != nil {
		return nil, false, err
	}
	listings, err := c.Listings(ctx, at)
	if err != nil {
		return nil, false, err
	}
	reserves = make([]Reserve, len(listings))
	var tokens errgroup.Group
	tokens.SetLimit(tokenLanes)
	for i := range listings {
		r := &reserves[i]
		r.Listing = listings[i]
		tokens.Go(func() (failed error) {
			if r.Err = c.readToken(ctx, r, tag); frozen {
				r.Released, failed = c.Released(ctx, r.Asset, tag)
			}
			return failed
		})
	}
	if err = tokens.Wait(); err != nil {
		return nil, false, fmt.Errorf("read the contract's balances: %w", err)
	}
	return reserves, frozen, nil
}

func (c *Contract) readToken(ctx context.Context, r *Reserve, at Tag) (err error) {
	if r.Balance, err = c.client.TokenBalance(ctx, r.Address, c.address, at); err != nil {
		return err
	}
	if r.Decimals, r.HasDecimals, err = c.client.TokenDecimals(ctx, r.Address, at); err != nil {
		return err
	}
	if r.Address != ([20]byte{}) && r.Balance.Cmp(r.Unit) >= 0 {
		r.Blocked, err = c.blocked(ctx, &r.Token, at)
	}
	return err
}

// blocked simulates a payment of one unit, and reports whether the token refuses it, as it does while it is paused or
// has the contract on a blacklist. Some tokens pay only known holders, and others refuse a payment to the sender
// itself, so a token counts as blocked only if it refuses both a stranger and the contract as recipients.
func (c *Contract) blocked(ctx context.Context, t *Token, at Tag) (bool, error) {
	from, token := common.Address(c.address), common.Address(t.Address)
	for _, recipient := range [][]byte{crypto.Keccak256(from[:])[12:], from[:]} {
		data := tokenCall("transfer(address,uint256)", recipient, t.Unit.Bytes())
		out, err := c.client.execute(ctx, callArgs{From: &from, To: &token, Data: data, Gas: tokenGas}, at)
		switch {
		case failedInEVM(err):
		case refusesContractSender(err): // the balance is still compared
			return false, nil
		case err != nil:
			return false, fmt.Errorf("simulate a transfer of token %x: %w", t.Address, err)
		case len(out) == 0 || len(out) >= 32 && common.Hash(out[:32]) == common.Hash{31: 1}: // the contract's own rule
			return false, nil
		}
	}
	return true, nil
}

// HasCode reports whether a contract is deployed at an address.
func (c *Client) HasCode(ctx context.Context, address [20]byte, at Tag) (bool, error) {
	code, err := c.code(ctx, address, at)
	return len(code) > 0, err
}

func (c *Client) code(ctx context.Context, address [20]byte, at Tag) ([]byte, error) {
	code, err := stated[hexutil.Bytes](ctx, c, "eth_getCode", common.Address(address), at)
	if err != nil {
		return nil, fmt.Errorf("read the code at %x: %w", address, err)
	}
	return code, nil
}

// Claimed reports for each of these withdrawals whether it is paid. It sends one request for ClaimsPerCall of them.
func (c *Contract) Claimed(ctx context.Context, indices []uint64, at Tag) ([]bool, error) {
	paid := make([]bool, 0, len(indices))
	for chunk := range slices.Chunk(indices, ClaimsPerCall) {
		var packed []byte
		for _, index := range chunk {
			packed = binary.BigEndian.AppendUint64(packed, index)
		}
		code := common.FromHex(contract.ClaimsReaderMetaData.Bin)
		code = append(code, contract.NewClaimsReader().PackConstructor(c.address, packed)...)
		out, err := c.client.execute(ctx, callArgs{Data: code}, at)
		if err == nil && len(out) != len(chunk) {
			err = errMalformedAnswer
		}
		if err != nil {
			return nil, fmt.Errorf("read which withdrawals are paid: %w", err)
		}
		for _, b := range out {
			paid = append(paid, b == 1)
		}
	}
	return paid, nil
}
