package main

// Imported balances were never deposited, but the contract owes them like deposits. So an account must fund them.

import (
	"cmp"
	"context"
	"encoding/hex"
	"fmt"
	"io"
	"math/big"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/units"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/cost"
)

// fundFlags are the flags of `contract fund`.
type fundFlags struct {
	orderFlags
	book  string
	asset uint32
	units uint64
}

func newContractFund(a *app) *cobra.Command {
	var f fundFlags
	var asset reference
	var amount amountFlag
	c := &cobra.Command{
		Use: "fund", Short: "Pay imported balances into the contract", Args: noArgs,
		Long: `Fund pays into the contract the balances of the book that the history began with, which
nobody deposited. For each asset it pays the supply in --book less the units that are
funded already. Nobody is credited. Money leaves the contract again only by withdrawals.
Any account may pay, but use neither the submitter nor the prover. If the command is
interrupted, run it again: it pays only the missing rest.

With --asset it funds one asset, and with --amount a part of it, again at each run.
Without --book, --asset is needed, and a replica (of --endpoints, or of --config) says how
much was imported. With --asset and --amount alone, fund does not check that so much is
missing. Money that a token has lost or blocked is not counted as missing here.` + amountHelp,
		RunE: func(cmd *cobra.Command, _ []string) error { return runFund(cmd, a, &f, asset, amount.Amount) },
	}
	f.add(c)
	c.Flags().StringVar(&f.book, "book", "", "book that the history began with, the file of holdfast init --book")
	c.Flags().Var(&asset, "asset", "fund this asset alone, by id or symbol")
	c.Flags().Var(&amount, "amount", "with --asset or a symbol: the amount to pay (default: the missing one)")
	return c
}

func runFund(cmd *cobra.Command, a *app, f *fundFlags, asset reference, amount units.Amount) error {
	if amount.Symbol() != "" && amount.IsZero() {
		return usage("--amount is %s; leave it out to pay all that is missing", amount)
	}
	book, err := readImports(a.output, f.book)
	if err != nil {
		return err
	}
	inBook := bookCatalog(book.assets) // a book is often funded before its cluster starts
	if _, found := inBook.Find(cmp.Or(amount.Symbol(), string(asset))); found {
		a.listed = &inBook
	}
	if f.asset, f.units, err = a.assetAmount(cmd.Context(), asset, amount); err != nil {
		return err
	}
	if f.asset == 0 && (f.units != 0 || f.book == "") {
		return usage("name the book that the history began with (--book FILE), or an asset (--asset ID)")
	}
	return f.start(cmd.Context(), a, func(ctx context.Context, x *wallet) error {
		if failed := a.checkOnL1(ctx, x, f.asset); failed != nil {
			return failed
		}
		switch chain, contract := x.client.ChainID(), x.contract.Address(); {
		case f.book == "" && f.units == 0:
			report, failed := askSolvency(ctx, cmd, a, f.chain.config, chain, contract)
			if failed != nil {
				return usage("no replica says how much is missing: %v; "+
					"name one, or give --book FILE or --amount AMOUNT", failed)
			}
			book.learn(report)
		case inBook.HasSymbols():
			a.listed = cmp.Or(a.listed, &inBook)
		default:
			a.lookUp(ctx, cmd, f.chain.config, chain, contract)
		}
		return fundAssets(ctx, a, f, x, book)
	})
}

// funding is the payment for one asset.
type funding struct {
	holding
	units  uint64
	amount *big.Int // the same in the token's smallest units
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

// fundAssets pays for one asset after the other.
func fundAssets(ctx context.Context, a *app, f *fundFlags, x *wallet, book *imports) error {
	names := a.known()
	plan, err := planFunding(ctx, f, x, book, names)
	if err != nil {
		return err
	}
	docs := []fundingDocument{}
	for i := range plan {
		doc, err := fundAsset(ctx, a, f.dry, x, &plan[i])
		if err != nil {
			return err
		}
		docs = append(docs, doc)
	}
	return a.print(map[string]any{"dry_run": f.dry, "funded": docs}, func(w io.Writer) {
		if len(docs) == 0 {
			row(w, "nothing is missing: all imported balances are funded")
		}
		for _, d := range docs {
			text := fmt.Sprintf("%s, %s of the smallest units of %s",
				names.Asset(d.Asset).Quantity(d.Units), d.Amount, d.Token)
			switch {
			case !f.dry:
				text += fmt.Sprintf(", in block %d by %s", d.Block, d.Tx)
			case d.Gas == 0:
				text += " (dry run, nothing was sent; the contract would first get an allowance for them)"
			default:
				text += fmt.Sprintf(", %d gas (dry run, nothing was sent)", d.Gas)
			}
			row(w, fmt.Sprintf("asset %d", d.Asset), text)
		}
	})
}

// planFunding returns the payments to make. It checks everything before the first one is sent.
func planFunding(ctx context.Context, f *fundFlags, x *wallet, book *imports, names units.Catalog) ([]funding, error) {
	if err := book.check(ctx, x.contract, x.now.Block); err != nil {
		return nil, err
	}
	listings, err := x.contract.Listings(ctx, x.now.Block)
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
		if f.asset != 0 && h.Asset != f.asset {
			continue
		}
		found = true
		asset, due := names.Asset(h.Asset), h.unfunded()
		if f.units != 0 {
			if book.source == fromBook && f.units > due {
				return nil, usage("--amount is %s, but of asset %d only %s are missing",
					asset.Format(f.units), h.Asset, asset.Quantity(due))
			}
			due = f.units
		}
		switch {
		case due == 0:
			continue
		case !h.Listed:
			return nil, notListed(h.Asset)
		}
		amount, err := x.covers(ctx, h.Token, asset, due)
		if err != nil {
			return nil, err
		}
		plan = append(plan, funding{h, due, amount})
	}
	if !found && f.asset != 0 {
		return nil, notListed(f.asset)
	}
	return plan, nil
}

func fundAsset(ctx context.Context, a *app, dry bool, x *wallet, p *funding) (fundingDocument, error) {
	o := x.contract.FundOrder(p.Listing, p.units)
	doc := fundingDocument{Asset: p.Asset, Token: tokenText(p.Address), Units: p.units, Amount: p.amount.String()}
	if dry {
		doc.CallData = "0x" + hex.EncodeToString(o.Data)
		estimate, prices, err := x.estimate(ctx, p, o)
		if estimate.Gas > 0 {
			doc.Gas, doc.Wei = estimate.Gas, estimate.Wei(prices).String()
		}
		return doc, err
	}
	what := a.known().Asset(p.Asset).Describe(p.units)
	if err := allowPayment(ctx, a.output, x, what, p.amount, p.Address); err != nil {
		return doc, err
	}
	r, err := sendOrder(ctx, a.output, x, o)
	doc.Tx, doc.Block, doc.GasUsed = "0x"+hex.EncodeToString(r.TxHash[:]), r.Block, r.GasUsed
	return doc, err
}

// estimate returns the contract's estimate, or a zero one if the contract has no sufficient allowance for the token yet.
func (x *wallet) estimate(ctx context.Context, p *funding, o layer1.Order) (cost.Estimate, cost.Prices, error) {
	if p.Address != ([20]byte{}) {
		allowed, err := x.contract.Allowance(ctx, p.Address, x.signer.Address())
		if err != nil || allowed.Cmp(p.amount) < 0 {
			return cost.Estimate{}, cost.Prices{}, err
		}
	}
	return x.contract.Estimate(ctx, x.signer.Address(), o)
}
