package tables

import (
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

// asset and market have what rows need to show amounts. None of it changes once they are registered.
type asset struct {
	id         uint64
	symbol     string
	decimals   uint8
	registered bool
}

type market struct {
	id          uint64
	symbol      string
	base, quote *asset
}

// names looks assets and markets up in a state.
type names struct {
	symbols *cursor.Cursor
	state   state.Getter
	assets  map[uint32]*asset
	markets map[uint32]*market
	err     error // the first one
}

func newNames(symbols *cursor.Cursor, of state.Getter) *names {
	return &names{symbols: symbols, state: of, assets: map[uint32]*asset{}, markets: map[uint32]*market{}}
}

func (n *names) symbol(l cursor.Listing) string {
	if n.symbols == nil {
		return ""
	}
	return n.symbols.Symbol(l)
}

func (n *names) asset(id uint32) *asset {
	if a := n.assets[id]; a != nil {
		return a
	}
	record, registered, err := state.ReadAsset(n.state, id)
	a := &asset{id: uint64(id), decimals: record.Decimals, registered: registered}
	if registered {
		a.symbol, n.assets[id] = n.symbol(cursor.Listing{ID: id}), a
	} else if n.err == nil {
		n.err = err
	}
	return a
}

func (n *names) market(id uint32) *market {
	if m := n.markets[id]; m != nil {
		return m
	}
	record, created, err := state.ReadMarket(n.state, id)
	m := &market{id: uint64(id), base: n.asset(record.Base), quote: n.asset(record.Quote)}
	if created {
		m.symbol, n.markets[id] = n.symbol(cursor.Listing{Market: true, ID: id}), m
	} else if n.err == nil {
		n.err = err
	}
	return m
}

func (t *table) asset(a *asset) *table   { return t.number(a.id).text(a.symbol) }
func (t *table) market(m *market) *table { return t.number(m.id).text(m.symbol) }
