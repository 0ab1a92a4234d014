package main

// The contract knows what was deposited, funded and paid, but not what the rollup has imported. That comes from a
// replica, which counts it in the state, or from the book that the history began with. Trades, withdrawals and claims
// do not change it, so it fits any L1 block.

import (
	"context"
	"fmt"

	"github.com/holdfast-rollup/holdfast/fsm"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// Sources of the owed amounts.
const (
	fromReplica  = "replica"
	fromBook     = "book"
	fromDeposits = "deposits" // the history began empty, and nobody says what was imported since: a lower bound
)

// imports are the balances that nobody deposited.
type imports struct {
	source string // empty if they are unknown
	assets []fsm.ImportedAsset
	root   [32]byte     // that the history began with; zero if it began empty
	report *pb.Solvency // nil if no replica answered
}

// readImports reads --book. Commands call it before they ask or send anything.
func readImports(out *output, path string) (*imports, error) {
	if path == "" {
		return &imports{}, nil
	}
	_, imported, err := readBook(out, path)
	return &imports{source: fromBook, assets: imported.Assets, root: imported.Root}, err
}

// learn takes a replica's report. A book that was given stays the source.
func (b *imports) learn(report *pb.Solvency) {
	if b.report = report; b.source == fromBook {
		return
	}
	b.source = fromReplica
	for _, a := range report.GetAssets() {
		if a.GetImported() > 0 {
			x := fsm.ImportedAsset{ID: a.GetAsset(), Supply: a.GetImported()}
			copy(x.Token[:], a.GetToken())
			b.assets = append(b.assets, x)
		}
	}
}

// check compares a book with the root that the contract was created with.
func (b *imports) check(ctx context.Context, c *layer1.Contract, at layer1.Block) error {
	root, err := c.GenesisRoot(ctx, at)
	switch empty := root == [32]byte{}; {
	case err != nil:
		return err
	case b.source == fromBook && empty:
		return usage("the contract's history began empty: leave out --book")
	case b.source == fromBook && root != b.root:
		return inconsistent("the contract was created with root %x, the book has %x: it is another book", root, b.root)
	case b.source == "" && empty:
		b.source = fromDeposits
	}
	b.root = root
	return nil
}

// holding is an asset that the contract lists or the rollup has imported.
type holding struct {
	layer1.Listing
	imported uint64
}

// holdings returns the contract's assets, followed by the imported ones that the contract does not list.
func (b *imports) holdings(listings []layer1.Listing) ([]holding, error) {
	var all []holding
	at := map[uint32]int{}
	for _, l := range listings {
		at[l.Asset] = len(all)
		all = append(all, holding{Listing: l})
	}
	for _, x := range b.assets {
		i, listed := at[x.ID]
		switch {
		case !listed:
			all = append(all, holding{layer1.Listing{Token: layer1.Token{Address: x.Token}, Asset: x.ID}, x.Supply})
		case b.source == fromBook && all[i].Address != [20]byte(x.Token):
			return nil, inconsistent("the contract lists asset %d with token %s, the book has it with token %s",
				x.ID, tokenText(all[i].Address), tokenText(x.Token))
		default:
			all[i].imported = x.Supply
		}
	}
	return all, nil
}

// unfunded returns the imported units that are still to be funded.
func (h *holding) unfunded() uint64 { return h.imported - min(h.imported, h.Funded) }

// owed returns the units that belong to accounts, to waiting deposits and to withdrawals that are not claimed: all that
// was imported or deposited, less all that was paid. ok is false if more was paid than that.
func (h *holding) owed() (units uint64, ok bool) {
	if h.imported >= h.Funded {
		return max(h.unfunded(), h.Held+h.unfunded()), true // an overflow must not hide the debt
	}
	spare := h.Funded - h.imported
	return h.Held - min(h.Held, spare), spare <= h.Held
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
	Payable uint64  `json:"payable"`           // the lower of held and the token's balance; 0 if the token blocks it
	Owed    *uint64 `json:"owed,omitempty"`    // absent if neither a replica nor the first book is given
	Missing *uint64 `json:"missing,omitempty"` // the part of owed that is not payable; absent like owed
	Problem string  `json:"problem,omitempty"` // a replica's finding, or the token's fault
}

func (b *imports) documents(reserves []layer1.Reserve) ([]holdingDocument, error) {
	listings := make([]layer1.Listing, len(reserves))
	for i := range reserves {
		listings[i] = reserves[i].Listing
	}
	all, err := b.holdings(listings)
	if err != nil {
		return nil, err
	}
	findings := map[uint32]string{}
	for _, a := range b.report.GetAssets() {
		findings[a.GetAsset()] = a.GetDetail()
	}
	docs := make([]holdingDocument, len(all))
	for i := range all {
		h, d := &all[i], &docs[i]
		*d = holdingDocument{
			Asset: h.Asset, Token: tokenText(h.Address), Listed: h.Listed, Open: h.Open, Held: h.Held, Funded: h.Funded,
			Problem: findings[h.Asset],
		}
		if h.Listed {
			d.readReserve(&reserves[i])
		}
		owed, ok := h.owed()
		if !ok && b.source == fromBook {
			return nil, inconsistent("asset %d: %d units were funded, but only %d are held and %d are in the book: "+
				"more was claimed than anybody had", h.Asset, h.Funded, h.Held, h.imported)
		}
		if b.source != "" {
			d.Owed, d.Missing = &owed, new(owed-min(owed, d.Payable))
		}
	}
	return docs, nil
}

func (d *holdingDocument) readReserve(r *layer1.Reserve) {
	d.Unit, d.Payable = r.Unit.String(), r.Payable()
	switch {
	case d.Problem != "":
	case r.Err != nil:
		d.Problem = r.Err.Error()
	case r.Blocked:
		d.Problem = "the token refuses the contract's transfers"
	}
}

// text describes an asset in words.
func (d *holdingDocument) text(source string, amount func(uint64) string) string {
	text := d.Token
	if d.Listed {
		text += " in units of " + d.Unit
	}
	text += fmt.Sprintf(", %s held, %s funded", amount(d.Held), amount(d.Funded))
	if d.Payable != d.Held {
		text += fmt.Sprintf(", only %s payable", amount(d.Payable))
	}
	switch source {
	case "":
		text += "; for the owed amount give --endpoints, or --book FILE, the book that the history began with"
	case fromDeposits:
		text += fmt.Sprintf(", at least %s owed", amount(*d.Owed))
	default:
		text += fmt.Sprintf(", %s owed", amount(*d.Owed))
	}
	if d.Missing != nil && *d.Missing > 0 {
		text += fmt.Sprintf(", %s missing", amount(*d.Missing))
		if *d.Owed > d.Held {
			text += " (`holdfast contract fund`)"
		}
	}
	switch {
	case !d.Listed:
		text += "; not listed (`holdfast contract list-token`)"
	case !d.Open:
		text += "; takes no deposits"
	}
	if d.Listed && d.Problem != "" {
		text += "; " + d.Problem
	}
	return text
}
