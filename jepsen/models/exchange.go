package models

// A rejected transition leaves everything as it was.

import (
	"cmp"
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm/command"
)

// Order is a resting order.
type Order struct {
	ID        uint64
	Account   uint64
	ClientID  uint64
	Side      command.Side
	Price     uint64 // quote units for one whole base unit
	Remaining uint64 // base units
	PostOnly  bool   // placed so, and stays so when it is queued again
	FeeCap    uint32 // the highest fee rate that it pays, as Funds.Admit set it; 0 without Funds
}

// Fill is one trade at the maker's price.
type Fill struct {
	Maker, Taker uint64
	Price, Size  uint64
}

// Reason says why a transition was rejected; it is empty for an accepted one.
type Reason string

// The reasons.
const (
	Malformed    Reason = "malformed"
	NoMarket     Reason = "no such market"
	Closed       Reason = "the market does not accept it"
	BadPrice     Reason = "price is no multiple of the tick"
	BadSize      Reason = "size is no multiple of the lot"
	BadTIF       Reason = "a market order cannot be post-only"
	Duplicate    Reason = "client id of a live order"
	WouldTrade   Reason = "a post-only order would trade"
	NotWhole     Reason = "a fill-or-kill order cannot fill whole"
	NothingLeft  Reason = "nothing to trade with, nothing to rest"
	NoOrder      Reason = "no such order"
	NoDifference Reason = "an amend to what is"
	Unfunded     Reason = "the account cannot pay"
)

// Outcome is the effect of one transition. Payload is its normalised form, as a batch records it.
type Outcome struct {
	Reason    Reason
	Order     uint64 // placed, cancelled or amended (the new id if it was queued again)
	Filled    uint64
	Remaining uint64
	Fills     []Fill
	Payload   []command.Transition
}

// Accepted says whether the transition took effect.
func (o *Outcome) Accepted() bool { return o.Reason == "" }

// Exchange is a set of markets.
type Exchange struct {
	sequence uint64
	funds    Funds
	books    map[uint32]*book
	byID     map[uint64]*resting
	byClient map[clientKey]*resting   // the order with the lowest id
	repeated map[clientKey][]*resting // the others, which only Replay and Restore add
}

// NewExchange returns an exchange without markets, in which every account can pay.
func NewExchange() *Exchange { return NewFundedExchange(unlimited{}) }

// NewFundedExchange returns an exchange without markets, whose accounts pay from funds.
func NewFundedExchange(funds Funds) *Exchange {
	return &Exchange{
		funds: funds, books: map[uint32]*book{}, byID: map[uint64]*resting{}, byClient: map[clientKey]*resting{},
		repeated: map[clientKey][]*resting{},
	}
}

// Sequence is the number of the last accepted transition.
func (x *Exchange) Sequence() uint64 { return x.sequence }

// SetSequence sets the number of the last accepted transition, for an exchange that begins with a snapshot.
func (x *Exchange) SetSequence(sequence uint64) { x.sequence = sequence }

// Replay executes a transition of a payload. There a cancel or an amend names no account, and an order may repeat the
// client id of a live one.
func (x *Exchange) Replay(t command.Transition) Outcome {
	switch t.Kind {
	case command.Place, command.ImportOrder:
		return x.place(&t, true)
	case command.Cancel, command.Amend:
		t.Account = x.Owner(t.Order)
	default:
	}
	return x.Apply(&t)
}

// Apply executes one transition.
func (x *Exchange) Apply(t *command.Transition) Outcome {
	switch t.Kind {
	case command.Place, command.ImportOrder:
		return x.place(t, false)
	case command.Cancel:
		return x.cancel(t)
	case command.CancelAll:
		return x.cancelAll(t)
	case command.Amend:
		return x.amend(t)
	case command.CreateMarket:
		if _, ok := x.books[t.Market]; ok || t.Market == 0 || t.Tick == 0 || t.Lot == 0 {
			return Outcome{Reason: Malformed}
		}
		x.books[t.Market] = newBook(t)
	case command.UpdateMarket:
		b, ok := x.books[t.Market]
		if !ok {
			return Outcome{Reason: NoMarket}
		}
		b.status = t.Status
		recorded := *t
		recorded.Explicit = false // no payload has it
		t = &recorded
	case command.Deposit, command.Withdraw, command.RegisterAsset, command.ImportAccount, command.ImportBalance,
		command.EndImport, command.Transfer, command.OpenAccount, command.Return, command.InboxExit:
		// Money and its registers are not modelled.
	default:
		return Outcome{Reason: Malformed}
	}
	return x.accept(Outcome{}, *t)
}

// accept counts and records one accepted transition.
func (x *Exchange) accept(o Outcome, t command.Transition) Outcome {
	x.sequence++
	o.Payload = append(o.Payload, t)
	return o
}

// MaxTouched is how many resting orders one transition may trade with, shrink or remove.
const MaxTouched = 4096

// step is a taker's effect on one resting order: a trade, or self-trade prevention's shrinking or cancelling.
type step struct {
	maker *resting
	size  uint64
	trade bool
}

// plan is what a taker would do.
type plan struct {
	steps  []step
	filled uint64
	left   uint64 // the part of the taker that may rest
}

// plan walks the opposite side from its best order on and returns the steps that the taker would cause, without
// doing them. A taker without a price is a market order.
func (x *Exchange) plan(b *book, taker Order, stp command.STP) plan {
	p := plan{left: taker.Remaining}
	var pay Budget
	if taker.Price == 0 && taker.Side == command.Bid {
		pay = x.funds.Budget(b.market, taker.Account)
	}
	b.each(taker.Side.Opposite(), func(maker *resting) bool {
		if taker.Price != 0 && !crosses(taker, maker.Order) {
			return false
		}
		size := min(p.left, maker.Remaining)
		switch {
		case len(p.steps) == MaxTouched:
			p.left = 0
		case maker.Account != taker.Account || stp == command.STPOff:
			p.trade(maker, size, pay)
		case stp == command.STPCancelNewest:
			p.left = 0
		case stp == command.STPCancelOldest:
			p.steps = append(p.steps, step{maker: maker, size: maker.Remaining})
		case stp == command.STPCancelBoth:
			p.steps, p.left = append(p.steps, step{maker: maker, size: maker.Remaining}), 0
		default: // decrement
			p.steps, p.left = append(p.steps, step{maker: maker, size: size}), p.left-size
		}
		return p.left > 0
	})
	return p
}

// trade adds a trade of size, or of the part that the budget pays for. The taker ends with its budget.
func (p *plan) trade(maker *resting, size uint64, pay Budget) {
	p.left -= size
	if pay != nil {
		if paid := pay(maker.Price, size); paid < size {
			size, p.left = paid, 0
		}
	}
	if size > 0 {
		p.steps = append(p.steps, step{maker: maker, size: size, trade: true})
		p.filled += size
	}
}

func crosses(taker, maker Order) bool {
	if taker.Side == command.Bid {
		return taker.Price >= maker.Price
	}
	return taker.Price <= maker.Price
}

// usable checks market, price and size of an order. An import needs no open market.
func (x *Exchange) usable(t *command.Transition, priced bool) (*book, Reason) {
	b, ok := x.books[t.Market]
	switch {
	case !ok:
		return nil, NoMarket
	case b.status != command.Open && t.Kind != command.ImportOrder:
		return nil, Closed
	case priced && (t.Price == 0 || t.Price%b.tick != 0):
		return nil, BadPrice
	case t.Size == 0 || t.Size%b.lot != 0:
		return nil, BadSize
	}
	return b, ""
}

func (x *Exchange) place(t *command.Transition, replay bool) Outcome {
	if t.Side > command.Ask || t.Type > command.Market || t.TIF > command.PostOnly || t.STP > command.STPDecrement {
		return Outcome{Reason: Malformed}
	}
	market := t.Kind == command.Place && t.Type == command.Market
	b, reason := x.usable(t, !market)
	if reason != "" {
		return Outcome{Reason: reason}
	}
	if market && t.TIF == command.PostOnly {
		return Outcome{Reason: BadTIF}
	}
	payload := *t
	if market {
		payload.Price = 0
		if t.TIF == command.GTC {
			payload.TIF = command.IOC
		}
	}
	tif := payload.TIF
	if t.Kind == command.ImportOrder {
		tif = command.PostOnly
	}
	if tif == command.IOC || tif == command.FOK {
		payload.ClientID = 0 // nothing will rest under it
	}
	if !replay && x.find(t.Account, 0, payload.ClientID) != nil {
		return Outcome{Reason: Duplicate}
	}
	taker := Order{
		ID: x.sequence + 1, Account: t.Account, ClientID: payload.ClientID, Side: t.Side, Price: payload.Price,
		Remaining: t.Size, PostOnly: t.Kind == command.Place && t.TIF == command.PostOnly,
	}
	if !x.funds.Admit(b.market, &taker, Order{}) {
		return Outcome{Reason: Unfunded}
	}
	p := x.plan(b, taker, t.STP)
	switch {
	case tif == command.PostOnly && b.meets(taker):
		return Outcome{Reason: WouldTrade}
	case tif == command.FOK && p.filled < taker.Remaining:
		return Outcome{Reason: NotWhole}
	case len(p.steps) == 0 && (p.left == 0 || !mayRest(tif)):
		return Outcome{Reason: NothingLeft}
	}
	return x.accept(x.enter(b, taker, p, mayRest(tif)), payload)
}

func mayRest(tif command.TIF) bool {
	return tif == command.GTC || tif == command.PostOnly
}

// enter executes a taker's plan, and lets the remainder rest if it may.
func (x *Exchange) enter(b *book, taker Order, p plan, rests bool) Outcome {
	o := Outcome{Order: taker.ID, Filled: p.filled}
	for _, s := range p.steps {
		if s.trade {
			o.Fills = append(o.Fills, Fill{Maker: s.maker.ID, Taker: taker.ID, Price: s.maker.Price, Size: s.size})
			x.funds.Traded(b.market, s.maker.Order, taker, s.size)
		}
		x.shrink(s.maker, s.size)
	}
	if rests && p.left > 0 {
		taker.Remaining, o.Remaining = p.left, p.left
		x.insert(b, taker)
	}
	return o
}

func (x *Exchange) cancel(t *command.Transition) Outcome {
	r := x.find(t.Account, t.Order, t.ClientID)
	switch {
	case r == nil:
		return Outcome{Reason: NoOrder}
	case r.book.status == command.Halted:
		return Outcome{Reason: Closed}
	}
	x.shrink(r, r.Remaining)
	return x.accept(Outcome{Order: r.ID}, command.Transition{Kind: command.Cancel, Order: r.ID})
}

func (x *Exchange) cancelAll(t *command.Transition) Outcome {
	var ids []uint64
	for id, r := range x.byID {
		if r.Account == t.Account && (t.Market == 0 || t.Market == r.book.market) && r.book.status != command.Halted {
			ids = append(ids, id)
		}
	}
	if len(ids) == 0 {
		return Outcome{Reason: NoOrder}
	}
	slices.Sort(ids)
	var o Outcome
	for _, id := range ids[:min(len(ids), MaxTouched)] {
		x.shrink(x.byID[id], x.byID[id].Remaining)
		o = x.accept(o, command.Transition{Kind: command.Cancel, Order: id})
	}
	return o
}

// amend shrinks an order in place if nothing but its size goes down; any other change queues it again as a taker.
func (x *Exchange) amend(t *command.Transition) Outcome {
	r := x.find(t.Account, t.Order, t.ClientID)
	if r == nil {
		return Outcome{Reason: NoOrder}
	}
	b, order := r.book, r.Order
	if t.KeepsSize() {
		t = &command.Transition{Price: t.Price, Size: order.Remaining, STP: t.STP &^ command.KeepSize}
	}
	price := cmp.Or(t.Price, order.Price)
	switch {
	case b.status == command.Halted:
		return Outcome{Reason: Closed}
	case t.STP > command.STPDecrement:
		return Outcome{Reason: Malformed}
	case price%b.tick != 0:
		return Outcome{Reason: BadPrice}
	case t.Size == 0 || t.Size%b.lot != 0:
		return Outcome{Reason: BadSize}
	case price == order.Price && t.Size == order.Remaining:
		return Outcome{Reason: NoDifference}
	}
	payload := command.Transition{Kind: command.Amend, Order: order.ID, Size: t.Size}
	if price != order.Price {
		payload.Price = price
	}
	if price == order.Price && t.Size < order.Remaining {
		x.shrink(r, order.Remaining-t.Size)
		return x.accept(Outcome{Order: order.ID, Remaining: t.Size}, payload)
	}
	if b.status != command.Open {
		return Outcome{Reason: Closed}
	}
	payload.STP = t.STP
	taker := order
	taker.ID, taker.Price, taker.Remaining = x.sequence+1, price, t.Size
	switch {
	case !x.funds.Admit(b.market, &taker, order):
		return Outcome{Reason: Unfunded}
	case order.PostOnly && b.meets(taker):
		return Outcome{Reason: WouldTrade}
	}
	// Taking it out is a change of its own, so that self-trade prevention may leave nothing of it.
	x.shrink(r, order.Remaining)
	return x.accept(x.enter(b, taker, x.plan(b, taker, t.STP), true), payload)
}
