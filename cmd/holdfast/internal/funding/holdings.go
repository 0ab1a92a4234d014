package funding

// The contract knows what was deposited, funded and paid, but not what the rollup has imported. That comes from a
// replica, which counts it in the state, or from the book that the history began with. Trades, withdrawals and claims
// do not change it, so it fits any L1 block.

import (
	"context"
	"fmt"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/bookfile"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/fsm"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// Sources of the owed amounts.
const (
	fromReplica  = "replica"
	FromBook     = "book"
	fromDeposits = "deposits" // the history began empty, and nobody says what was imported since: a lower bound
)

// Imports are the balances that nobody deposited.
type Imports struct {
	Source string // empty if they are unknown
	Assets []fsm.ImportedAsset
	Root   [32]byte     // that the history began with; zero if it began empty
	Report *pb.Solvency // nil if no replica answered
}

// ReadImports reads --book. Commands call it before they ask or send anything.
func ReadImports(out *output.Printer, path string) (*Imports, error) {
	if path == "" {
		return &Imports{}, nil
	}
	_, imported, err := bookfile.ReadExisting(out, path)
	return &Imports{Source: FromBook, Assets: imported.Assets, Root: imported.Root}, err
}

// Learn takes a replica's report. A book that was given stays the source.
func (b *Imports) Learn(report *pb.Solvency) {
	if b.Report = report; b.Source == FromBook {
		return
	}
	b.Source = fromReplica
	for _, a := range report.GetAssets() {
		if a.GetImported() > 0 {
			x := fsm.ImportedAsset{ID: a.GetAsset(), Supply: a.GetImported()}
			copy(x.Token[:], a.GetToken())
			b.Assets = append(b.Assets, x)
		}
	}
}

// Check compares a book with the root that the contract was created with.
func (b *Imports) Check(ctx context.Context, c *layer1.Contract, at layer1.Block) error {
	root, err := c.GenesisRoot(ctx, at)
	switch empty := root == [32]byte{}; {
	case err != nil:
		return err
	case b.Source == FromBook && empty:
		return exitcode.Usagef("the contract's history began empty: leave out --book")
	case b.Source == FromBook && root != b.Root:
		return exitcode.Inconsistentf("the contract was created with root %x, the book has %x: it is another book",
			root, b.Root)
	case b.Source == "" && empty:
		b.Source = fromDeposits
	}
	b.Root = root
	return nil
}

// Holding is an asset that the contract lists or the rollup has imported.
type Holding struct {
	layer1.Listing
	Imported uint64
}

// holdings returns the contract's assets, followed by the imported ones that the contract does not list.
func (b *Imports) holdings(listings []layer1.Listing) ([]Holding, error) {
	var all []Holding
	at := map[uint32]int{}
	for _, l := range listings {
		at[l.Asset] = len(all)
		all = append(all, Holding{Listing: l})
	}
	for _, x := range b.Assets {
		i, listed := at[x.ID]
		switch {
		case !listed:
			all = append(all, Holding{layer1.Listing{Address: x.Token, Asset: x.ID}, x.Supply})
		case b.Source == FromBook && all[i].Address != [20]byte(x.Token):
			return nil,
				exitcode.Inconsistentf("the contract lists asset %d with token %s, the book has it with token %s",
					x.ID, output.TokenText(all[i].Address), output.TokenText(x.Token))
		default:
			all[i].Imported = x.Supply
		}
	}
	return all, nil
}

// Unfunded returns the imported units that are still to be funded.
func (h *Holding) Unfunded() uint64 { return h.Imported - min(h.Imported, h.Funded) }

// Owed returns the units that belong to accounts, to waiting deposits and to withdrawals that are not claimed: all that
// was imported or deposited, less all that was paid. ok is false if more was paid than that.
func (h *Holding) Owed() (units uint64, ok bool) {
	if h.Imported >= h.Funded {
		return max(h.Unfunded(), h.Held+h.Unfunded()), true // an overflow must not hide the debt
	}
	spare := h.Funded - h.Imported
	return h.Held - min(h.Held, spare), spare <= h.Held
}

// HoldingDocument describes one asset of the contract. Amounts are in listed units.
type HoldingDocument struct {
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

// Documents describes each asset: what the contract holds, what it owes, and what is missing.
func (b *Imports) Documents(reserves []layer1.Reserve) ([]HoldingDocument, error) {
	listings := make([]layer1.Listing, len(reserves))
	for i := range reserves {
		listings[i] = reserves[i].Listing
	}
	all, err := b.holdings(listings)
	if err != nil {
		return nil, err
	}
	findings := map[uint32]string{}
	for _, a := range b.Report.GetAssets() {
		findings[a.GetAsset()] = a.GetDetail()
	}
	docs := make([]HoldingDocument, len(all))
	for i := range all {
		h, d := &all[i], &docs[i]
		*d = HoldingDocument{
			Asset: h.Asset, Token: output.TokenText(h.Address), Listed: h.Listed,
			Open: h.Open, Held: h.Held, Funded: h.Funded,
			Problem: findings[h.Asset],
		}
		if h.Listed {
			d.readReserve(&reserves[i])
		}
		owed, ok := h.Owed()
		if !ok && b.Source == FromBook {
			return nil, exitcode.Inconsistentf("asset %d: %d units were funded, but only %d are held and %d are in the book: "+
				"more was claimed than anybody had", h.Asset, h.Funded, h.Held, h.Imported)
		}
		if b.Source != "" {
			d.Owed, d.Missing = &owed, new(owed-min(owed, d.Payable))
		}
	}
	return docs, nil
}

func (d *HoldingDocument) readReserve(r *layer1.Reserve) {
	d.Unit, d.Payable = r.Unit.String(), r.Payable()
	switch {
	case d.Problem != "":
	case r.Err != nil:
		d.Problem = r.Err.Error()
	case r.Blocked:
		d.Problem = "the token refuses the contract's transfers"
	}
}

// Text describes an asset in words.
func (d *HoldingDocument) Text(source string, amount func(uint64) string) string {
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
