// Package engine is the trading core of devnets and tests. It stands for a real sequencer's engine, so it shares no
// code with fsm/state: it matches with the order book of jepsen/models, keeps its own ledger, and computes the
// checksums from their specification in deploy/manual/reference/formats.md.
//
//	err := c.RunCore(ctx, engine.New(), client.CoreConfig{Name: "devnet"})
//
// An Engine implements client.Matcher, so it runs in both modes. It must not be used concurrently.
package engine

import (
	"math"
	"math/bits"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/jepsen/models"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// Engine is an order book with a ledger.
type Engine struct {
	book   *models.Exchange
	ledger *ledger

	assets      map[uint32]*asset
	accounts    map[uint64]command.Address
	byAddress   map[command.Address]uint64 // the lowest account of each address
	unused      uint64                     // no lower account id is unused
	importEnded bool
}

type asset struct {
	decimals uint8
	supply   uint64
}

const (
	feeAccount  = 0
	maxDecimals = 18
)

// New returns an engine with the empty state.
func New() *Engine {
	l := newLedger()
	return &Engine{
		book: models.NewFundedExchange(l), ledger: l,
		assets: map[uint32]*asset{}, accounts: map[uint64]command.Address{}, byAddress: map[command.Address]uint64{},
	}
}

// Checksums returns the checksums of the state.
func (e *Engine) Checksums() *pb.Checksums {
	return &pb.Checksums{Orders: e.ledger.orders, Funds: new(e.ledger.funds)}
}

// Apply executes a transition that Holdfast has accepted. If the engine rejects it, the checksums will show that.
func (e *Engine) Apply(sequence uint64, t command.Transition) error {
	e.book.SetSequence(sequence - 1)
	e.Replay(t)
	return nil
}

// Match executes a transition if the rules allow it, and reports whether they did.
func (e *Engine) Match(t command.Transition) bool {
	o, _ := e.Execute(t)
	return o.Accepted()
}

// Execute is Match with the whole result. The trades are the money of the fills, and are valid until the next call.
func (e *Engine) Execute(t command.Transition) (models.Outcome, []models.Trade) {
	return e.execute(t, func(t command.Transition) models.Outcome { return e.book.Apply(&t) })
}

// Replay is Execute for the next transition of a payload.
func (e *Engine) Replay(t command.Transition) (models.Outcome, []models.Trade) {
	return e.execute(t, e.book.Replay)
}

func (e *Engine) execute(
	t command.Transition, inBook func(command.Transition) models.Outcome,
) (models.Outcome, []models.Trade) {
	if e.ledger.trades = e.ledger.trades[:0]; !e.prepare(&t) {
		return models.Outcome{Reason: "the accounts, assets or balances do not allow it"}, nil
	}
	o := inBook(t)
	e.importEnded = e.importEnded || o.Accepted() && endsImport(t.Kind)
	return o, e.ledger.trades
}

// Resting finds an order by its client id.
func (e *Engine) Resting(account, clientID uint64) (models.Order, bool) {
	return e.book.Resting(account, clientID)
}

// Book copies the resting orders of a market, bids first, each side best first.
func (e *Engine) Book(market uint32) []models.Order { return e.book.Book(market) }

// Balances copies the balances that are not zero: all that each account owns, and the part that its orders lock.
func (e *Engine) Balances() (owned, locked map[models.Holding]uint64) {
	owned, locked = map[models.Holding]uint64{}, map[models.Holding]uint64{}
	for key, b := range e.ledger.balances {
		if h := (models.Holding{Account: key.account, Asset: uint32(key.asset)}); b.total != 0 {
			owned[h], locked[h] = b.total, b.locked
		}
	}
	return owned, locked
}

func endsImport(k command.Kind) bool {
	switch k {
	case command.RegisterAsset, command.CreateMarket, command.UpdateMarket, command.ImportAccount, command.ImportBalance,
		command.ImportOrder, command.OpenAccount, command.Return, command.InboxExit:
		return false
	default:
		return true
	}
}

// prepare does the part of a transition that is not the book's, and reports whether the rules allow it. The book checks
// the rest, and counts the transition.
func (e *Engine) prepare(t *command.Transition) bool {
	_, known := e.accounts[t.Account]
	imports := t.Kind == command.ImportAccount || t.Kind == command.ImportBalance || t.Kind == command.ImportOrder
	if e.importEnded && (imports || t.Kind == command.EndImport) {
		return false
	}
	switch t.Kind {
	case command.Place, command.ImportOrder:
		return known
	case command.RegisterAsset:
		return e.registerAsset(t)
	case command.CreateMarket:
		return e.createMarket(t)
	case command.UpdateMarket:
		if m := e.ledger.markets[t.Market]; m != nil && t.Status&command.KeepFees != 0 {
			t.MakerFee, t.TakerFee, t.Status = uint16(m.makerFee), uint16(m.takerFee), t.Status&^command.KeepFees
		}
		return e.updateMarket(t)
	case command.ImportAccount:
		return !known && e.open(t.Account, t.Address)
	case command.OpenAccount:
		return !known && t.Address != command.Address{} && e.open(t.Account, t.Address)
	case command.ImportBalance:
		return known && t.Amount > 0 && e.mint(t)
	case command.Deposit:
		return t.Account != feeAccount && (!known || e.accounts[t.Account] == t.Address) && e.mint(t) &&
			e.open(t.Account, t.Address)
	case command.Withdraw:
		return e.withdraw(t)
	case command.Transfer:
		return e.transfer(t)
	case command.InboxExit:
		return !known || e.accounts[t.Account] != t.Address || e.exit(t)
	default: // the book's kinds, and a returned deposit, which never reaches the ledger
		return true
	}
}

// Account returns the lowest account that has an address or, if there is none, an unused id.
func (e *Engine) Account(address command.Address) uint64 {
	if id, ok := e.byAddress[address]; ok {
		return id
	}
	for ; ; e.unused++ {
		if _, used := e.accounts[e.unused]; !used && e.unused != feeAccount {
			return e.unused
		}
	}
}

func (e *Engine) registerAsset(t *command.Transition) bool {
	if t.Asset == 0 || t.Decimals > maxDecimals || e.assets[t.Asset] != nil {
		return false
	}
	e.assets[t.Asset] = &asset{decimals: t.Decimals}
	return true
}

func (e *Engine) createMarket(t *command.Transition) bool {
	base := e.assets[t.Asset]
	if t.Market == 0 || e.ledger.markets[t.Market] != nil || base == nil || e.assets[t.Quote] == nil {
		return false
	}
	unit := uint64(math.Pow10(int(base.decimals))) // exact up to 10^22
	hi, lo := bits.Mul64(t.Tick, t.Lot)
	if t.Asset == t.Quote || t.Tick == 0 || t.Lot == 0 || bits.Rem64(hi, lo, unit) != 0 || t.Status > command.CancelOnly {
		return false
	}
	e.ledger.markets[t.Market] = &market{base: t.Asset, quote: t.Quote, lot: t.Lot, unit: unit}
	return e.updateMarket(t)
}

func (e *Engine) updateMarket(t *command.Transition) bool {
	m := e.ledger.markets[t.Market]
	if m == nil || t.Status > command.CancelOnly {
		return false
	}
	m.makerFee, m.takerFee = uint32(t.MakerFee), uint32(t.TakerFee)
	return true
}

// open records an account.
func (e *Engine) open(id uint64, address command.Address) bool {
	if id == feeAccount {
		return false
	}
	e.accounts[id] = address
	if other, ok := e.byAddress[address]; !ok || id < other {
		e.byAddress[address] = id
	}
	return true
}

// mint credits an amount that is new to the exchange.
func (e *Engine) mint(t *command.Transition) bool {
	a := e.assets[t.Asset]
	if a == nil || t.Amount > math.MaxUint64-a.supply {
		return false
	}
	a.supply += t.Amount
	e.ledger.add(t.Account, t.Asset, t.Amount)
	return true
}

func (e *Engine) withdraw(t *command.Transition) bool {
	if t.Amount == 0 || t.Address == (command.Address{}) || e.ledger.available(t.Account, t.Asset) < t.Amount {
		return false
	}
	e.assets[t.Asset].supply -= t.Amount
	e.ledger.add(t.Account, t.Asset, -t.Amount)
	return true
}

func (e *Engine) transfer(t *command.Transition) bool {
	to := t.Recipient()
	_, known := e.accounts[to]
	if t.Amount == 0 || to == t.Account || !known && to != feeAccount ||
		e.ledger.available(t.Account, t.Asset) < t.Amount {
		return false
	}
	e.ledger.add(t.Account, t.Asset, -t.Amount)
	e.ledger.add(to, t.Asset, t.Amount)
	return true
}

// exit withdraws an account's whole balance. It takes the amount from the engine's ledger and not from the transition,
// so that it is a check of Holdfast's.
func (e *Engine) exit(t *command.Transition) bool {
	b := e.ledger.balance(t.Account, t.Asset)
	if b.locked != 0 {
		return false
	}
	if b.total != 0 {
		e.assets[t.Asset].supply -= b.total
		e.ledger.add(t.Account, t.Asset, -b.total)
	}
	return true
}
