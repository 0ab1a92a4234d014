package main

// The balances of an imported book were never deposited, but the contract owes them like deposits. So an account must fund
// them. The missing amount of an asset is its supply in the book less the funded amount. Trades, withdrawals and claims do
// not change that amount.

import (
	"context"
	"encoding/hex"
	"fmt"
	"io"
	"math/big"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/cost"
)

// genesisBook is the book that the contract's history began with. Without its file the content is not known.
type genesisBook struct {
	root     [32]byte // zero if the history began empty
	known    bool
	imported fsm.Imported
}

// readGenesis reads --book. Commands call it before they ask or send anything.
func readGenesis(out *output, path string) (*genesisBook, error) {
	if path == "" {
		return &genesisBook{}, nil
	}
	_, imported, err := readBook(out, path)
	return &genesisBook{known: true, imported: imported}, err
}

// check compares the book with the root that the contract was created with.
func (b *genesisBook) check(ctx context.Context, c *layer1.Contract, at layer1.Block) (err error) {
	if b.root, err = c.GenesisRoot(ctx, at); err != nil {
		return err
	}
	empty := b.root == [32]byte{}
	switch {
	case b.known && empty:
		return usage("the contract's history began empty: leave out --book")
	case b.known && b.root != b.imported.Root:
		return inconsistent("the contract was created with root %x, the book has %x: it is another book", b.root, b.imported.Root)
	}
	b.known = b.known || empty
	return nil
}

// holding is an asset that the contract lists or the book holds.
type holding struct {
	layer1.Listing
	supply uint64 // in the book
}

// holdings returns the contract's assets, followed by those of the book that the contract does not list.
func (b *genesisBook) holdings(listings []layer1.Listing) ([]holding, error) {
	var all []holding
	at := map[uint32]int{}
	for _, l := range listings {
		at[l.Asset] = len(all)
		all = append(all, holding{Listing: l})
	}
	for _, x := range b.imported.Assets {
		i, listed := at[x.ID]
		switch {
		case !listed:
			all = append(all, holding{layer1.Listing{Token: layer1.Token{Address: x.Token}, Asset: x.ID}, x.Supply})
		case all[i].Address != [20]byte(x.Token):
			return nil, inconsistent("the contract lists asset %d with token %s, the book has it with token %s",
				x.ID, tokenText(all[i].Address), tokenText(x.Token))
		default:
			all[i].supply = x.Supply
		}
	}
	return all, nil
}

// missing returns the units that are still to be funded.
func (h *holding) missing() uint64 { return h.supply - min(h.supply, h.Funded) }

// owed returns the units that belong to accounts, to waiting deposits and to withdrawals that are not claimed. Both terms
// of the sum are below 2^63. A negative result means that more was claimed than anybody had; then it is an error.
func (h *holding) owed() (uint64, error) {
	if h.Held+h.supply < h.Funded {
		return 0, inconsistent("asset %d: %d units were funded, but only %d are held and %d are in the book: more was claimed than anybody had",
			h.Asset, h.Funded, h.Held, h.supply)
	}
	return h.Held + h.supply - h.Funded, nil
}

// holdingDocument describes one asset of the contract. Amounts are in listed units.
type holdingDocument struct {
	Asset   uint32  `json:"asset"`
	Token   string  `json:"token"`
	Listed  bool    `json:"listed"`
	Open    bool    `json:"open"`           // whether the contract takes deposits of it
	Unit    string  `json:"unit,omitempty"` // a listed unit in the token's smallest units
	Held    uint64  `json:"held"`
	Funded  uint64  `json:"funded"`
	Owed    *uint64 `json:"owed,omitempty"`    // absent if the history began with a book whose file is not given
	Missing *uint64 `json:"missing,omitempty"` // units of the book's supply that are not funded yet; absent like owed
}

func (b *genesisBook) documents(listings []layer1.Listing) ([]holdingDocument, error) {
	all, err := b.holdings(listings)
	if err != nil {
		return nil, err
	}
	docs := make([]holdingDocument, len(all))
	for i := range all {
		h := &all[i]
		docs[i] = holdingDocument{Asset: h.Asset, Token: tokenText(h.Address), Listed: h.Listed, Open: h.Open, Held: h.Held, Funded: h.Funded}
		if h.Listed {
			docs[i].Unit = h.Unit.String()
		}
		if b.known {
			owed, err := h.owed()
			if err != nil {
				return nil, err
			}
			docs[i].Owed, docs[i].Missing = &owed, new(h.missing())
		}
	}
	return docs, nil
}

// text describes an asset in words.
func (d *holdingDocument) text() string {
	text := d.Token
	if d.Listed {
		text += " in units of " + d.Unit
	}
	text += fmt.Sprintf(", %d held, %d funded", d.Held, d.Funded)
	if d.Owed == nil {
		text += "; for the owed amount give --book FILE, the book that the history began with"
	} else {
		text += fmt.Sprintf(", %d owed", *d.Owed)
		if *d.Missing > 0 {
			text += fmt.Sprintf(", %d missing (`holdfast contract fund`)", *d.Missing)
		}
	}
	switch {
	case !d.Listed:
		text += "; not listed (`holdfast contract list-token`)"
	case !d.Open:
		text += "; takes no deposits"
	}
	return text
}

// fundFlags are the flags of `contract fund`.
type fundFlags struct {
	orderFlags
	book  string
	asset uint32
	units uint64
}

func newContractFund(a *app) *cobra.Command {
	var f fundFlags
	c := &cobra.Command{
		Use: "fund", Short: "Pay the balances of an imported book into the contract", Args: noArgs,
		Long: `Fund pays into the contract the balances of the book that the history began with, which
nobody deposited. For each asset it pays the supply in --book less the units that are
funded already. Nobody is credited. Money leaves the contract again only by withdrawals.
Any account may pay, but use neither the submitter nor the prover. If the command is
interrupted, run it again: it pays only the missing rest.

With --asset it funds one asset, and with --amount a part of it, again at each run.
Without the book's file both are needed, and fund does not check that so much is missing.`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if f.units != 0 && f.asset == 0 || f.book == "" && f.units == 0 {
				return usage("name the book that the history began with (--book FILE), or the asset and the amount to fund (--asset ID --amount UNITS)")
			}
			book, err := readGenesis(a.output, f.book)
			if err != nil {
				return err
			}
			return f.start(cmd.Context(), a, func(ctx context.Context, x *wallet) error {
				return fundAssets(ctx, a.output, &f, x, book)
			})
		},
	}
	f.add(c)
	c.Flags().StringVar(&f.book, "book", "", "book that the history began with, the file of holdfast init --book")
	c.Flags().Uint32Var(&f.asset, "asset", 0, "fund this asset alone")
	c.Flags().Uint64Var(&f.units, "amount", 0, "with --asset: listed units to pay (default: the missing ones)")
	return c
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
func fundAssets(ctx context.Context, out *output, f *fundFlags, x *wallet, book *genesisBook) error {
	plan, err := planFunding(ctx, f, x, book)
	if err != nil {
		return err
	}
	docs := []fundingDocument{}
	for i := range plan {
		doc, err := fundAsset(ctx, out, f.dry, x, &plan[i])
		if err != nil {
			return err
		}
		docs = append(docs, doc)
	}
	return out.print(map[string]any{"dry_run": f.dry, "funded": docs}, func(w io.Writer) {
		if len(docs) == 0 {
			row(w, "nothing is missing: the whole book is funded")
		}
		for _, d := range docs {
			text := fmt.Sprintf("%d units, %s of the smallest of %s", d.Units, d.Amount, d.Token)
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
func planFunding(ctx context.Context, f *fundFlags, x *wallet, book *genesisBook) ([]funding, error) {
	if err := book.check(ctx, x.contract, x.now.Block); err != nil {
		return nil, err
	}
	if book.root == ([32]byte{}) && f.units == 0 {
		return nil, usage("the contract's history began empty, so it owes only deposits; if balances were imported since, fund them with --asset and --amount")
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
		units := h.missing()
		if f.units != 0 {
			if book.known && f.units > units {
				return nil, usage("--amount is %d, but of asset %d only %d units are missing", f.units, h.Asset, units)
			}
			units = f.units
		}
		switch {
		case units == 0:
			continue
		case !h.Listed:
			return nil, notListed(h.Asset)
		}
		amount, err := x.covers(ctx, h.Token, h.Asset, units)
		if err != nil {
			return nil, err
		}
		plan = append(plan, funding{h, units, amount})
	}
	if !found && f.asset != 0 {
		return nil, notListed(f.asset)
	}
	return plan, nil
}

func fundAsset(ctx context.Context, out *output, dry bool, x *wallet, p *funding) (fundingDocument, error) {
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
	if err := allowPayment(ctx, out, x, p.Asset, p.units, p.amount, p.Address); err != nil {
		return doc, err
	}
	r, err := sendOrder(ctx, out, x, o)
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
