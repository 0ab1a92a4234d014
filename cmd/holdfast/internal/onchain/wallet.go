package onchain

import (
	"context"
	"fmt"
	"math/big"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/units"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/solvency"
)

// Wallet is an account on L1 that can sign, with the contract that it sends to.
type Wallet struct {
	Client   *layer1.Client
	Contract *layer1.Contract
	Signer   layer1.Signer
	Now      layer1.Inspection // of the contract, when the wallet was opened
	// Waits says that this is a context's key on a development chain, as on a devnet. A deposit or a claim is seconds
	// away there, so commands wait for it, and the user's next command can follow at once.
	Waits bool
}

// WithWallet runs fn with the signer's account on the L1, for at most --wait.
func (f *Flags) WithWallet(
	ctx context.Context, a *app.App, sign *SignerFlags, fn func(context.Context, *Wallet) error,
) error {
	signer, err := sign.Open(a.SigningKey)
	if err != nil {
		return err
	}
	return f.WithChain(ctx, a, true, func(ctx context.Context, l1 *layer1.Client, c *layer1.Contract) error {
		now, err := c.Inspect(ctx, 0, layer1.Latest)
		if err != nil {
			return err
		}
		return fn(ctx, &Wallet{
			Client: l1, Contract: c, Signer: signer, Now: now,
			Waits: sign.Key == config.Key{} && layer1.IsDevelopmentChain(l1.ChainID()),
		})
	})
}

// CheckOwnAccount refuses the accounts that the cluster sends from, for a command that any account may sign. The
// cluster manages their nonces and needs their ether, and every replica holds their keys.
func (x *Wallet) CheckOwnAccount() error {
	const refusal = "this is the %s's key, whose nonces are the cluster's: use an account of your own"
	switch x.Signer.Address() {
	case x.Now.State.Submitter:
		return exitcode.Usagef(refusal, "submitter")
	case x.Now.State.Prover:
		return exitcode.Usagef(refusal, "prover")
	default:
		return nil
	}
}

// Covers converts listed units to the token's smallest units, and checks that the account has that amount.
func (x *Wallet) Covers(ctx context.Context, token layer1.Token, asset units.Asset, n uint64) (*big.Int, error) {
	amount := token.Amount(n)
	have, err := x.Client.TokenBalance(ctx, token.Address, x.Signer.Address(), layer1.Latest)
	if err != nil {
		return nil, err
	}
	if have.Cmp(amount) < 0 {
		return nil, fmt.Errorf("nothing was sent: %s are %s of the token's smallest units, but %s has only %s",
			asset.Describe(n), amount, output.AddressText(x.Signer.Address()), have)
	}
	return amount, nil
}

// NotListed returns the error for an asset that the contract does not list.
func NotListed(asset uint32) error {
	return exitcode.NotFoundf(
		"the contract does not list asset %d: its owner lists it with `holdfast contract list-token`", asset)
}

// AllowPayment reports the amount that is about to leave the account. For a token it lets the contract take that
// amount.
func AllowPayment(
	ctx context.Context, out *output.Printer, x *Wallet, what string, amount *big.Int, token [20]byte,
) error {
	out.Progress("paying %s: %s of the smallest units of %s", what, amount, output.TokenText(token))
	if token == ([20]byte{}) {
		return nil
	}
	return x.Contract.Approve(ctx, x.Signer, token, amount)
}

// CheckAsset refuses an asset that the catalog describes otherwise than the contract lists it: its symbol would then
// stand for another token, or its whole unit for another amount. Call it once the arguments are read. If they had no
// symbol, it checks nothing.
func CheckAsset(ctx context.Context, a *app.App, x *Wallet, id uint32) error {
	if a.Listed == nil {
		return nil
	}
	asset := a.Listed.Asset(id)
	token, err := x.Contract.Token(ctx, id, layer1.Latest)
	if err != nil || !token.Listed {
		return err
	}
	if token.Address != asset.Token {
		return exitcode.Inconsistentf("nothing was sent: %s is token %s in the rollup, "+
			"but the contract lists asset %d with token %s",
			asset, output.TokenText(asset.Token), id, output.TokenText(token.Address))
	}
	decimals, stated, err := x.Client.TokenDecimals(ctx, token.Address, layer1.Latest)
	if err == nil && stated && !solvency.UnitsFit(asset.Symbol, asset.Decimals, token.Scale, decimals) {
		return exitcode.Inconsistentf("nothing was sent: %s has %d decimals in the rollup, but %d as the contract lists it; "+
			"give its id and base units", asset, asset.Decimals, int(decimals)-int(token.Scale))
	}
	return err
}
