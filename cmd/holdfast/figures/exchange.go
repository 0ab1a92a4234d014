package figures

import (
	"bufio"
	"encoding/binary"
	"errors"
	"io"
	"math/rand/v2"

	booktext "github.com/holdfast-rollup/holdfast/fsm/book"
	"github.com/holdfast-rollup/holdfast/fsm/command"
)

// exchange is the shape of a generated book, whose parts all grow with the number of records. A book of 60 million records
// has 11 million accounts with four balances each, 5 million resting orders, 10,000 markets and 60,000 sessions.
type exchange struct{ accounts, orders, markets, sessions int }

const (
	exchangeAssets = 4 // the first is every market's quote
	exchangeFunds  = 1_000_000_000
	exchangeLevels = 100 // on each side of exchangeMiddle
	exchangeMiddle = 1000
)

func exchangeOf(records int) exchange {
	x := exchange{orders: records / 12, markets: max(1, records/6000), sessions: min(max(1, records/1000), 60_000)}
	x.accounts = (records - x.orders - x.markets + exchangeAssets) / (1 + exchangeAssets)
	return x
}

// writeBook writes the exchange as a book to import.
func (x exchange) writeBook(out io.Writer, random *rand.Rand) (err error) {
	buffered := bufio.NewWriterSize(out, 1<<16)
	w := booktext.NewWriter(buffered)
	add := func(t command.Transition, supply uint64) {
		err = w.Write(booktext.Record{Transition: t, Supply: supply}) // the first error stays
	}
	for a := range uint32(exchangeAssets) {
		add(command.Transition{Kind: command.RegisterAsset, Asset: a + 1, Address: command.Address{byte(a + 1)}}, uint64(x.accounts)*exchangeFunds)
	}
	for m := range uint32(x.markets) {
		add(command.Transition{Kind: command.CreateMarket, Market: m + 1, Asset: 2 + m%(exchangeAssets-1), Quote: 1, Tick: 1, Lot: 1}, 0)
	}
	for id := uint64(1); id <= uint64(x.accounts) && err == nil; id++ {
		account := command.Transition{Kind: command.ImportAccount, Account: id}
		binary.BigEndian.PutUint64(account.Address[:], id)
		add(account, 0)
		for a := range uint32(exchangeAssets) {
			add(command.Transition{Kind: command.ImportBalance, Account: id, Asset: a + 1, Amount: exchangeFunds}, 0)
		}
	}
	for i := 0; i < x.orders && err == nil; i++ {
		t := x.resting(random)
		t.Kind = command.ImportOrder
		add(t, 0)
	}
	return errors.Join(w.Close(), buffered.Flush())
}

// resting returns an order of any account, on any market, that does not trade.
func (x exchange) resting(random *rand.Rand) command.Transition {
	t := command.Transition{
		Kind: command.Place, Market: 1 + random.Uint32N(uint32(x.markets)), Account: 1 + random.Uint64N(uint64(x.accounts)), Size: 10,
		Price: exchangeMiddle - 1 - random.Uint64N(exchangeLevels),
	}
	if random.IntN(2) == 0 {
		t.Side, t.Price = command.Ask, 2*exchangeMiddle-t.Price
	}
	return t
}

// next returns an order that rests or one that trades at once, each with probability one half.
func (x exchange) next(random *rand.Rand) command.Transition {
	t := x.resting(random)
	if random.IntN(2) == 0 {
		t.TIF, t.Price = command.IOC, exchangeMiddle+exchangeLevels
		if t.Side == command.Ask {
			t.Price = exchangeMiddle - exchangeLevels
		}
	}
	return t
}
