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
	"github.com/holdfast-rollup/holdfast/sync/layer1/internal/bundle"
)

const (
	// tokenGas limits one call of a token. An estimate would let a token choose its own limit. Under Amsterdam this is
	// more than ten times what a transfer to a new holder takes.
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
// frozen. It simulates a payment of each token, with a request each. A caller that polls uses a [ReserveWatch].
func (c *Contract) Reserves(ctx context.Context, at Block) (reserves []Reserve, frozen bool, err error) {
	w := NewReserveWatch(c)
	w.TryAll()
	return w.Read(ctx, at)
}

// Read is [Contract.Reserves], with a number of requests that does not depend on the tokens.
func (w *ReserveWatch) Read(ctx context.Context, at Block) (reserves []Reserve, frozen bool, err error) {
	c, tag := w.contract, at.View()
	if frozen, err = c.Frozen(ctx, tag); err != nil {
		return nil, false, err
	}
	listings, err := c.Listings(ctx, at)
	if err != nil {
		return nil, false, err
	}
	var calls []bundle.Call
	for i := range listings {
		calls = append(calls, c.callsOf(listings[i].Address)...)
	}
	answers, err := c.client.together(ctx, at, calls)
	if err != nil {
		return nil, false, fmt.Errorf("read the contract's balances: %w", err)
	}
	bundled := slices.ContainsFunc(answers, func(a bundle.Answer) bool { return a.Outcome != bundle.Unanswered })
	reserves = make([]Reserve, len(listings))
	var tokens errgroup.Group
	tokens.SetLimit(tokenLanes)
	for i := range listings {
		r, balance, decimals, probe := &reserves[i], answers[3*i], answers[3*i+1], answers[3*i+2]
		r.Listing = listings[i]
		if bundled || w.trials[r.Address] == nil {
			w.noteProbe(r.Address, probe)
		}
		tokens.Go(func() (failed error) {
			if r.Err = c.readToken(ctx, r, balance, decimals, tag); frozen {
				r.Released, failed = c.Released(ctx, r.Asset, tag)
			}
			return failed
		})
	}
	if err = tokens.Wait(); err != nil {
		return nil, false, fmt.Errorf("read the contract's balances: %w", err)
	}
	w.try(ctx, reserves, at, bundled)
	return reserves, frozen, nil
}

// callsOf returns the calls for a token's balance, its decimals and its probe.
func (c *Contract) callsOf(token [20]byte) []bundle.Call {
	calls := []bundle.Call{
		{Kind: bundle.Token, To: token, Data: string(tokenCall("balanceOf(address)", c.address[:]))},
		{Kind: bundle.Token, To: token, Data: string(tokenCall("decimals()"))},
		{Kind: bundle.Probe, To: token, Data: string(transferOfNothing(c.address, c.stranger()))},
	}
	if token == ([20]byte{}) {
		calls[0] = bundle.Call{Kind: bundle.Balance, To: c.address}
	}
	return calls
}

// readToken takes a bundle's answers, and asks the token itself for what they lack.
func (c *Contract) readToken(ctx context.Context, r *Reserve, balance, decimals bundle.Answer, at Tag) (err error) {
	if balance.Outcome == bundle.Returned && len(balance.Data) >= 32 {
		r.Balance = new(big.Int).SetBytes([]byte(balance.Data[:32]))
	} else if r.Balance, err = c.client.TokenBalance(ctx, r.Address, c.address, at); err != nil {
		return err
	}
	if decimals.Outcome == bundle.Unanswered || r.Address == ([20]byte{}) {
		r.Decimals, r.HasDecimals, err = c.client.TokenDecimals(ctx, r.Address, at)
	} else if decimals.Outcome == bundle.Returned {
		r.Decimals, r.HasDecimals = decimalsIn([]byte(decimals.Data))
	}
	return err
}

// HasCode reports whether a contract is deployed at an address.
func (c *Client) HasCode(ctx context.Context, address [20]byte, at Tag) (bool, error) {
	code, err := c.code(ctx, address, at)
	return len(code) > 0, err
}

// cachedCodes is how many contracts' code the client keeps. Only the owner's is read again and again.
const cachedCodes = 4

func (c *Client) code(ctx context.Context, address [20]byte, at Tag) ([]byte, error) {
	if hash, _ := c.bundled(ctx, bundle.Call{Kind: bundle.CodeHash, To: address}, at); len(hash) == common.HashLength {
		if code, known := c.codes.Get([32]byte(hash)); known {
			return code, nil
		}
	}
	code, err := stated[hexutil.Bytes](ctx, c, "eth_getCode", common.Address(address), at)
	if err != nil {
		return nil, fmt.Errorf("read the code at %x: %w", address, err)
	}
	c.codes.Add(crypto.Keccak256Hash(code), code)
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
