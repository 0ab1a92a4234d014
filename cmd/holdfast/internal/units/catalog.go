package units

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// Asset has what is needed to read and write an asset's amounts.
type Asset struct {
	ID       uint32
	Symbol   string // empty if it has none
	Decimals uint8
	Token    [20]byte
}

// String returns the symbol, or else the id. Commands accept both.
func (a Asset) String() string { return cmp.Or(a.Symbol, fmt.Sprint(a.ID)) }

// Quantity writes an amount for a sentence that names the asset.
func (a Asset) Quantity(n uint64) string {
	if a.Symbol == "" {
		return fmt.Sprintf("%d units", n)
	}
	return a.Format(n)
}

// Describe writes an amount for a sentence that does not name the asset otherwise.
func (a Asset) Describe(n uint64) string {
	if a.Symbol == "" {
		return fmt.Sprintf("%d units of asset %d", n, a.ID)
	}
	return a.Format(n)
}

// Market has the assets of a market's sizes (Base) and prices (Quote).
type Market struct {
	ID          uint32
	Symbol      string // empty if it has none
	Base, Quote Asset
	Terms       state.Market // without the status
}

// String returns the symbol, or else the id. Commands accept both.
func (m Market) String() string { return cmp.Or(m.Symbol, fmt.Sprint(m.ID)) }

// Catalog has the assets and markets of a cluster. The zero value knows none, and so writes ids and base units.
type Catalog struct {
	assets  map[uint32]Asset
	markets map[uint32]*pb.Market
	symbols map[string]cursor.Listing // by the symbol in upper case
}

// NewCatalog indexes a replica's lists.
func NewCatalog(assets []*pb.Asset, markets []*pb.Market) Catalog {
	c := Catalog{map[uint32]Asset{}, map[uint32]*pb.Market{}, map[string]cursor.Listing{}}
	for _, a := range assets {
		x := Asset{ID: a.GetId(), Symbol: a.GetSymbol(), Decimals: uint8(a.GetDecimals())}
		copy(x.Token[:], a.GetToken())
		c.assets[x.ID] = x
		c.symbols[strings.ToUpper(x.Symbol)] = cursor.Listing{ID: x.ID}
	}
	for _, m := range markets {
		c.markets[m.GetId()] = m
		c.symbols[strings.ToUpper(m.GetSymbol())] = cursor.Listing{Market: true, ID: m.GetId()}
	}
	delete(c.symbols, "")
	return c
}

// Has reports whether an asset or a market exists.
func (c Catalog) Has(l cursor.Listing) bool {
	if l.Market {
		return c.markets[l.ID] != nil
	}
	_, ok := c.assets[l.ID]
	return ok
}

// HasSymbols reports whether any asset or market has a symbol.
func (c Catalog) HasSymbols() bool { return len(c.symbols) > 0 }

// Find returns the asset or the market that has a symbol, in any letter case.
func (c Catalog) Find(symbol string) (l cursor.Listing, found bool) {
	l, found = c.symbols[strings.ToUpper(symbol)]
	return l, found
}

// CheckSymbolOf refuses an amount that does not tell its asset, such as 51INCH where an asset has the symbol 1INCH.
func (c Catalog) CheckSymbolOf(x Amount) error {
	for i := range len(x.text) - len(x.symbol) {
		if l, found := c.Find(x.text[i:]); found && !l.Market {
			return x.needsSpace(c.Asset(l.ID).Symbol)
		}
	}
	return nil
}

// Asset returns an asset. One that is not known has only its id.
func (c Catalog) Asset(id uint32) Asset {
	a := c.assets[id]
	a.ID = id
	return a
}

// Market returns a market. One that is not known has only its id.
func (c Catalog) Market(id uint32) Market {
	m := c.markets[id]
	base, quote := c.Asset(m.GetBase()), c.Asset(m.GetQuote())
	return Market{ID: id, Symbol: m.GetSymbol(), Base: base, Quote: quote, Terms: state.Market{
		Base: base.ID, Quote: quote.ID, Tick: m.GetTick(), Lot: m.GetLot(), Decimals: base.Decimals,
		MakerFee: uint16(m.GetMakerFee()), TakerFee: uint16(m.GetTakerFee()),
	}}
}
