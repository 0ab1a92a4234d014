package layer1

// The listed assets, and the calls of depositors and claimants on L1. Their
// transactions are sent without an intent, so the account must not be one that sends
// anchors.

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"math/big"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core/types"
	"github.com/ethereum/go-ethereum/crypto"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/sync/layer1/contract"
)

// Token is how the contract lists an asset.
type Token struct {
	Address [20]byte // zero is ether
	Scale   uint8    // Unit is 10^Scale
	Unit    *big.Int // how many of the token's smallest units a listed unit has
	Held    uint64   // deposited or funded and not claimed, in listed units
	Listed  bool
	Open    bool // takes deposits
}

// Amount converts listed units into the token's smallest units.
func (t *Token) Amount(units uint64) *big.Int {
	return new(big.Int).Mul(new(big.Int).SetUint64(units), t.Unit)
}

// Listing is an asset that the contract lists.
type Listing struct {
	Token
	Asset  uint32
	Funded uint64 // ever funded for the balances of a book, in listed units; claims do not lower it
}

// Listings reads every listed asset at a block, in the order of the listing.
func (c *Contract) Listings(ctx context.Context, at Block) ([]Listing, error) {
	rows, err := read(ctx, c, at.View(), c.binding.PackListings(), c.binding.UnpackListings)
	if err != nil {
		return nil, fmt.Errorf("read the listed assets: %w", err)
	}
	all := make([]Listing, len(rows))
	for i, r := range rows {
		all[i] = Listing{
			Address: r.Token, Scale: r.Scale, Unit: unitOf(r.Scale), Held: r.Held, Listed: true, Open: r.Open,
			Asset: r.Asset, Funded: r.Funded,
		}
	}
	return all, nil
}

func unitOf(scale uint8) *big.Int {
	return new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(scale)), nil)
}

// Token reads how the contract lists an asset.
func (c *Contract) Token(ctx context.Context, asset uint32, at Tag) (Token, error) {
	t, err := read(ctx, c, at, c.binding.PackTokens(asset), c.binding.UnpackTokens)
	if err != nil {
		return Token{}, fmt.Errorf("read the token of asset %d: %w", asset, err)
	}
	return Token{
		Address: t.Token, Scale: t.Scale, Unit: unitOf(t.Scale), Held: t.Held, Listed: t.Listed, Open: t.Open,
	}, nil
}

// tokenCall is the call data of a token's method.
func tokenCall(signature string, args ...[]byte) []byte {
	data := crypto.Keccak256([]byte(signature))[:4]
	for _, arg := range args {
		data = append(data, common.LeftPadBytes(arg, 32)...)
	}
	return data
}

// Allowance is how much of a token's smallest units the contract may take from an
// account.
func (c *Contract) Allowance(ctx context.Context, token, account [20]byte) (*big.Int, error) {
	out, err := c.client.Call(ctx, token, tokenCall("allowance(address,address)", account[:], c.address[:]), Latest)
	if err != nil {
		return nil, fmt.Errorf("read the contract's allowance of token %x: %w", token, err)
	}
	return new(big.Int).SetBytes(out), nil
}

// Approve allows the contract to take an amount of a token's smallest units from
// the signer's account, unless the allowance is large enough already. Some tokens
// refuse to change one allowance to another, so Approve first sets it to zero.
func (c *Contract) Approve(ctx context.Context, signer Signer, token [20]byte, amount *big.Int) error {
	allowed, err := c.Allowance(ctx, token, signer.Address())
	if err != nil {
		return err
	}
	if allowed.Cmp(amount) >= 0 {
		return nil
	}
	steps := []*big.Int{amount}
	if allowed.Sign() != 0 {
		steps = []*big.Int{new(big.Int), amount}
	}
	for _, step := range steps {
		data := tokenCall("approve(address,uint256)", c.address[:], step.Bytes())
		call := callOf((*common.Address)(&token), nil, data)
		if _, err := (&single{client: c.client, signer: signer, call: call, repeatable: true}).run(ctx); err != nil {
			return fmt.Errorf("approve %s of token %x: %w", step, token, err)
		}
	}
	return nil
}

// Deposit queues an amount of a token's smallest units (of ether if the token is
// zero) for an account, and returns its index in the queue. A token's owner must
// have approved it.
func (c *Contract) Deposit(ctx context.Context, signer Signer, token, account [20]byte, amount *big.Int) (uint64, Receipt, error) {
	o := c.depositOrder(token, account, amount)
	r, err := c.Send(ctx, signer, o)
	if err != nil {
		return 0, r, err
	}
	index, err := c.DepositIndex(ctx, r)
	return index, r, err
}

func (c *Contract) depositOrder(token, account [20]byte, amount *big.Int) Order {
	if token == ([20]byte{}) {
		return Order{Name: "deposit", Data: c.binding.PackDepositETH(account), Value: amount}
	}
	return Order{Name: "deposit", Data: c.binding.PackDepositToken(token, account, amount)}
}

// DepositIndex returns the index in the queue of a mined deposit.
func (c *Contract) DepositIndex(ctx context.Context, r Receipt) (uint64, error) {
	index, found := uint64(0), false
	err := c.scan(ctx, query{from: r.Block, to: r.Block}, func(logs []types.Log) (bool, error) {
		deposits, derr := c.depositsIn(logs)
		for _, d := range deposits {
			if d.tx == common.Hash(r.TxHash) {
				index, found = d.Index, true
			}
		}
		return found, derr
	})
	if found {
		return index, nil
	}
	return 0, fmt.Errorf("deposit: %w", &SentError{TxHash: r.TxHash, Err: cmp.Or(err, ErrInboxLogs)})
}

// Claim has a withdrawal of a verified batch paid to a recipient. Any signer may have
// it paid to the withdrawal's own account.
func (c *Contract) Claim(ctx context.Context, signer Signer, header batch.Header, w batch.Withdrawal, p batch.WithdrawalProof, recipient [20]byte) (Receipt, error) {
	r, err := c.transact(ctx, signer, nil, c.ClaimOrder(header, w, p, recipient).Data)
	if err != nil {
		return r, fmt.Errorf("claim withdrawal %d: %w", w.Index, err)
	}
	return r, nil
}

// ClaimOrder is the call that [Contract.Claim] sends.
func (c *Contract) ClaimOrder(
	header batch.Header, w batch.Withdrawal, p batch.WithdrawalProof, recipient [20]byte,
) Order {
	siblings := make([][32]byte, len(p.Siblings))
	for i := range p.Siblings {
		siblings[i] = p.Siblings[i]
	}
	data := c.binding.PackClaim(header.Append(nil),
		contract.Withdrawal{Index: w.Index, Asset: w.Asset, Account: common.Address(w.Address), Amount: w.Amount},
		contract.WithdrawalProof{Position: p.Position, Count: p.Count, Siblings: siblings}, recipient)
	return Order{Name: "claim", Data: data}
}

// IsClaimed says whether a withdrawal is paid.
func (c *Contract) IsClaimed(ctx context.Context, index uint64, at Tag) (bool, error) {
	claimed, err := read(ctx, c, at, c.binding.PackIsClaimed(index), c.binding.UnpackIsClaimed)
	if err != nil {
		return false, fmt.Errorf("read whether withdrawal %d is claimed: %w", index, err)
	}
	return claimed, nil
}

// TokenBalance returns an account's balance of a token, in the token's smallest units.
func (c *Client) TokenBalance(ctx context.Context, token, account [20]byte, at Tag) (*big.Int, error) {
	if token == ([20]byte{}) {
		return c.Balance(ctx, account, at)
	}
	out, err := c.askToken(ctx, token, tokenCall("balanceOf(address)", account[:]), at)
	if err != nil {
		return nil, fmt.Errorf("balanceOf of token %x: %w", token, err)
	}
	if len(out) < 32 {
		return nil, fmt.Errorf("balanceOf of token %x returns %d bytes, not a number", token, len(out))
	}
	return new(big.Int).SetBytes(out[:32]), nil
}

func (c *Client) askToken(ctx context.Context, token common.Address, data []byte, at Tag) ([]byte, error) {
	return c.execute(ctx, callArgs{To: &token, Data: data, Gas: tokenGas}, at)
}

// etherDecimals is the number of decimals of ether.
const etherDecimals = 18

// TokenDecimals returns a token's number of decimals (ether's if the token is zero). known is false if the token does not state
// it.
func (c *Client) TokenDecimals(ctx context.Context, token [20]byte, at Tag) (decimals uint8, known bool, err error) {
	if token == ([20]byte{}) {
		return etherDecimals, true, nil
	}
	out, err := c.askToken(ctx, token, tokenCall("decimals()"), at)
	if failedInEVM(err) {
		return 0, false, nil // the token has no such method
	}
	if err != nil {
		return 0, false, fmt.Errorf("read the decimals of %x: %w", token, err)
	}
	decimals, known = decimalsIn(out)
	return decimals, known, nil
}

// decimalsIn returns a token's answer if that is an 8-bit number.
func decimalsIn(out []byte) (decimals uint8, known bool) {
	if len(out) != 32 || new(big.Int).SetBytes(out).BitLen() > 8 {
		return 0, false
	}
	return out[31], true
}

// transact has one call of the contract mined. If the contract refuses it, the error is a RevertError.
func (c *Contract) transact(ctx context.Context, signer Signer, value *big.Int, data []byte) (Receipt, error) {
	call := callOf((*common.Address)(&c.address), value, data)
	// A second unpause or revert could undo what others have done since the first, so only a pause is repeated.
	pauses := bytes.Equal(data, c.PauseOrder().Data)
	s := single{client: c.client, signer: signer, call: call, urgent: c.isEmergency(data), repeatable: pauses}
	r, err := s.run(ctx)
	return r, c.decodeRevert(err)
}
