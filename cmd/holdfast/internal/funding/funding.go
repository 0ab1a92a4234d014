// Package funding computes what the contract holds and owes, and pays in what is missing.
//
//	book, err := funding.ReadImports(out, path)
//	err = funding.Pay(ctx, a, flags, wallet, book)
//
// Imported balances were never deposited, but the contract owes them like deposits. So an account must fund them.
package funding

import (
	"context"
	"encoding/hex"
	"fmt"
	"io"
	"math/big"

	"github.com/spf13/pflag"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/arg"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/onchain"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/cost"
)

// Flags are the flags of `contract fund`.
type Flags struct {
	onchain.OrderFlags
	Book  string
	Asset uint32
	Units uint64

	allowRepeat bool
}

// Add adds the flags of an order, and --allow-repeat.
func (f *Flags) Add(flags *pflag.FlagSet) {
	f.OrderFlags.Add(flags)
	arg.AddAllowRepeat(flags, &f.allowRepeat)
}

// funding is the payment for one asset.
type funding struct {
	Holding
	units  uint64
	amount *big.Int // the same in the token's smallest units
	// payment is set for a given amount. A second run needs no guard otherwise, because it pays only what is missing.
	payment *layer1.Payment
}

// fundingDocument describes a payment, or in a dry run a planned one.
type fundingDocument struct {
	Asset    uint32 `json:"asset"`
	Token    string `json:"token"`
	Units    uint64 `json:"units"`
	Amount   string `json:"amount"`                // of the token's smallest units
	CallData string `json:"call_data,omitempty"`   // of a dry run
	Gas      uint64 `json:"gas,omitempty"`         // of a dry run; unknown until the contract has an allowance for the token
	Wei      string `json:"wei,omitempty"`         // of a dry run: the cost
	Tx       string `json:"transaction,omitempty"` // of the payment
	Block    uint64 `json:"block,omitempty"`
	GasUsed  uint64 `json:"gas_used,omitempty"`
}

// Pay pays for one asset after the other.
func Pay(ctx context.Context, a *app.App, f *Flags, x *onchain.Wallet, book *Imports) (err error) {
	names := a.Known()
	plan, err := planFunding(ctx, a, f, x, book)
	if err != nil {
		return err
	}
	docs := []fundingDocument{}
	for i := range plan {
		if payment := plan[i].payment; payment != nil {
			defer func() { payment.Close(err == nil) }()
		}
		doc, failed := fundAsset(ctx, a, f.Dry, x, &plan[i])
		if failed != nil {
			return failed
		}
		docs = append(docs, doc)
	}
	return a.Print(map[string]any{"dry_run": f.Dry, "funded": docs}, func(w io.Writer) {
		if len(docs) == 0 {
			output.Row(w, "nothing is missing: all imported balances are funded")
		}
		for _, d := range docs {
			text := fmt.Sprintf("%s, %s of the smallest units of %s",
				names.Asset(d.Asset).Quantity(d.Units), d.Amount, d.Token)
			switch {
			case !f.Dry:
				text += fmt.Sprintf(", in block %d by %s", d.Block, d.Tx)
			case d.Gas == 0:
				text += " (dry run, nothing was sent; the contract would first get an allowance for them)"
			default:
				text += fmt.Sprintf(", %d gas (dry run, nothing was sent)", d.Gas)
			}
			output.Row(w, fmt.Sprintf("asset %d", d.Asset), text)
		}
	})
}

// planFunding returns the payments to make. It checks everything before the first one is sent.
func planFunding(ctx context.Context, a *app.App, f *Flags, x *onchain.Wallet, book *Imports) ([]funding, error) {
	if err := book.Check(ctx, x.Contract, x.Now.Block); err != nil {
		return nil, err
	}
	listings, err := x.Contract.Listings(ctx, x.Now.Block)
	if err != nil {
		return nil, err
	}
	all, err := book.holdings(listings)
	if err != nil {
		return nil, err
	}
	var plan []funding
	found := false
	for i := range all {
		h := all[i]
		if f.Asset != 0 && h.Asset != f.Asset {
			continue
		}
		found = true
		asset, due := a.Known().Asset(h.Asset), h.Unfunded()
		if f.Units != 0 {
			return planPart(ctx, a, f, x, book, h)
		}
		switch {
		case due == 0:
			continue
		case !h.Listed:
			return nil, onchain.NotListed(h.Asset)
		}
		amount, err := x.Covers(ctx, h.Token, asset, due)
		if err != nil {
			return nil, err
		}
		plan = append(plan, funding{Holding: h, units: due, amount: amount})
	}
	if !found && f.Asset != 0 {
		return nil, onchain.NotListed(f.Asset)
	}
	return plan, nil
}

// planPart returns the one payment of --amount. It looks for an earlier run first, because that run has changed what is
// missing and what the account has.
func planPart(
	ctx context.Context, a *app.App, f *Flags, x *onchain.Wallet, book *Imports, h Holding,
) (_ []funding, err error) {
	if !h.Listed {
		return nil, onchain.NotListed(h.Asset)
	}
	p := funding{Holding: h, units: f.Units, amount: h.Amount(f.Units)}
	if !f.Dry {
		if p.payment, err = x.Contract.OpenFunding(ctx, x.Signer, h.Listing, f.Units, f.allowRepeat); err != nil {
			return nil, err
		}
		if p.payment.Continues() {
			return []funding{p}, nil
		}
	}
	if err = checkMissing(a, book.Source, h, f.Units); err == nil {
		_, err = x.Covers(ctx, h.Token, a.Known().Asset(h.Asset), f.Units)
	}
	if err != nil && p.payment != nil {
		p.payment.Close(false)
	}
	return []funding{p}, err
}

// checkMissing refuses an amount that is not known to be missing, because the contract pays no excess back. A book is
// exact. A replica's count can be older than an import.
func checkMissing(a *app.App, source string, h Holding, amount uint64) error {
	if amount <= h.Unfunded() {
		return nil
	}
	asset := a.Known().Asset(h.Asset)
	problem := fmt.Sprintf("--amount is %s, but of asset %d only %s are missing",
		asset.Format(amount), h.Asset, asset.Quantity(h.Unfunded()))
	if source == FromBook {
		return exitcode.Usagef("%s", problem)
	}
	if source != fromReplica {
		problem = "no replica says how much is missing, and nobody gets an excess back: name one, or give --book FILE"
	}
	return a.Pass(app.Guard{Refusal: "nothing was sent", Problems: []string{problem}})
}

func fundAsset(ctx context.Context, a *app.App, dry bool, x *onchain.Wallet, p *funding) (fundingDocument, error) {
	o := x.Contract.FundOrder(p.Listing, p.units)
	doc := fundingDocument{
		Asset: p.Asset, Token: output.TokenText(p.Address), Units: p.units, Amount: p.amount.String(),
	}
	if dry {
		doc.CallData = "0x" + hex.EncodeToString(o.Data)
		estimate, prices, err := estimateFunding(ctx, x, p, o)
		if estimate.Gas > 0 {
			doc.Gas, doc.Wei = estimate.Gas, estimate.Wei(prices).String()
		}
		return doc, err
	}
	r, err := p.send(ctx, a, x, o)
	doc.Tx, doc.Block, doc.GasUsed = "0x"+hex.EncodeToString(r.TxHash[:]), r.Block, r.GasUsed
	return doc, err
}

func (p *funding) send(ctx context.Context, a *app.App, x *onchain.Wallet, o layer1.Order) (layer1.Receipt, error) {
	if p.payment == nil || !p.payment.Continues() {
		what := a.Known().Asset(p.Asset).Describe(p.units)
		if err := onchain.AllowPayment(ctx, a.Printer, x, what, p.amount, p.Address); err != nil {
			return layer1.Receipt{}, err
		}
	}
	if p.payment == nil {
		return onchain.SendOrder(ctx, a.Printer, x, o)
	}
	r, err := p.payment.Send(ctx)
	if err != nil {
		return r, fmt.Errorf("%s: %w", o.Name, err)
	}
	return r, nil
}

// estimateFunding returns the contract's estimate, or a zero one if the contract has no sufficient allowance for the
// token yet.
func estimateFunding(
	ctx context.Context, x *onchain.Wallet, p *funding, o layer1.Order,
) (cost.Estimate, cost.Prices, error) {
	if p.Address != ([20]byte{}) {
		allowed, err := x.Contract.Allowance(ctx, p.Address, x.Signer.Address())
		if err != nil || allowed.Cmp(p.amount) < 0 {
			return cost.Estimate{}, cost.Prices{}, err
		}
	}
	return x.Contract.Estimate(ctx, x.Signer.Address(), o)
}
