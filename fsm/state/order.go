package state

// Place, cancel, cancel-all and amend. All checks come before the first write.
// An order that would neither trade, nor rest, nor remove another one is
// rejected, so every accepted order changes the book.

import "github.com/holdfast-rollup/holdfast/fsm/command"

// terms checks the fields that Place and ImportOrder share, and returns the market.
func (e *engine) terms() (Market, Code) {
	t := e.t
	if t.Side > command.Ask {
		return Market{}, Malformed
	}
	m, ok := e.s.Market(t.Market)
	if !ok {
		return m, UnknownMarket
	}
	if _, ok := e.s.Account(t.Account); !ok {
		return m, UnknownAccount
	}
	if t.Size == 0 || t.Size%m.Lot != 0 {
		return m, InvalidSize
	}
	return m, Accepted
}

// duplicate reports whether a live order of the account has this client id. Only intake refuses that: the zkVM program
// cannot see client ids, and a replay must accept every payload that the program accepts.
func (e *engine) duplicate(account, clientID uint64) bool {
	if clientID == 0 || e.replay {
		return false
	}
	_, ok := e.s.ClientOrder(account, clientID)
	return ok
}

func validPrice(m *Market, price uint64) bool { return price != 0 && price%m.Tick == 0 }

func placeable(m *Market) Code {
	switch m.Status {
	case command.Open:
		return Accepted
	case command.Halted:
		return MarketHalted
	case command.CancelOnly:
		return MarketCancelOnly
	}
	return MarketHalted
}

func (e *engine) place() Code {
	t := e.t
	if t.Type > command.Market || t.TIF > command.PostOnly || t.STP > command.STPDecrement {
		return Malformed
	}
	m, code := e.terms()
	if code != Accepted {
		return code
	}
	if code := placeable(&m); code != Accepted {
		return code
	}
	n := command.Transition{
		Kind: command.Place, Side: t.Side, Type: t.Type, TIF: t.TIF, STP: t.STP,
		Market: t.Market, Account: t.Account, ClientID: t.ClientID, Price: t.Price, Size: t.Size,
	}
	if t.Type == command.Market {
		if t.TIF == command.PostOnly {
			return InvalidTIF
		}
		n.Price = 0
		if n.TIF == command.GTC {
			n.TIF = command.IOC
		}
	} else if !validPrice(&m, t.Price) {
		return InvalidPrice
	}
	if n.TIF == command.IOC || n.TIF == command.FOK {
		n.ClientID = 0 // it never rests, so the state does not need it
	}
	if e.duplicate(n.Account, n.ClientID) {
		return DuplicateClientID
	}
	o := entry{
		market: &m, id: t.Market, side: t.Side, account: t.Account, clientID: t.ClientID,
		price: n.Price, size: t.Size, isMarket: t.Type == command.Market,
		stp: t.STP, tif: n.TIF, order: e.c.Sequence + 1,
	}
	if code := e.enter(&o, 0, nil); code != Accepted {
		return code
	}
	e.record(n)
	return Accepted
}

func (e *engine) importOrder() Code {
	t := e.t
	m, code := e.terms()
	if code != Accepted {
		return code
	}
	if !validPrice(&m, t.Price) {
		return InvalidPrice
	}
	if e.duplicate(t.Account, t.ClientID) {
		return DuplicateClientID
	}
	o := entry{
		market: &m, id: t.Market, side: t.Side, account: t.Account, clientID: t.ClientID,
		price: t.Price, size: t.Size, tif: command.PostOnly, order: e.c.Sequence + 1, imported: true,
	}
	if code := e.enter(&o, 0, nil); code != Accepted {
		return code
	}
	e.record(command.Transition{
		Kind: command.ImportOrder, Side: t.Side, Market: t.Market, Account: t.Account,
		ClientID: t.ClientID, Price: t.Price, Size: t.Size,
	})
	return Accepted
}

// resting returns the order that a cancel or an amend names.
func (e *engine) resting() (OrderKey, Order, bool) {
	t := e.t
	id := t.Order
	if id == 0 && t.ClientID != 0 && !e.replay {
		id, _ = e.s.ClientOrder(t.Account, t.ClientID)
	}
	if id == 0 {
		return OrderKey{}, Order{}, false
	}
	k, o, ok := e.s.Order(id)
	if !ok || (!e.replay && o.Account != t.Account) {
		return OrderKey{}, Order{}, false
	}
	return k, o, true
}

// marketOf reads the market of a resting order, which must exist.
func (e *engine) marketOf(k OrderKey) (Market, bool) {
	m, ok := e.s.Market(k.Market)
	if !ok {
		e.corrupt("an order rests in no market")
	}
	return m, ok
}

func (e *engine) cancel() Code {
	k, o, ok := e.resting()
	if !ok {
		return UnknownOrder
	}
	m, ok := e.marketOf(k)
	if !ok {
		return StoreFailed
	}
	if m.Status == command.Halted {
		return MarketHalted
	}
	e.reduce(&m, k, o, o.Remaining, CauseCancel)
	e.r.Order = k.ID
	e.record(command.Transition{Kind: command.Cancel, Order: k.ID})
	return Accepted
}

// cancelAll cancels an account's orders, in one market or in all. Orders in
// halted markets stay. If there are more than MaxTouched, only the oldest are
// cancelled, and the next cancel-all cancels more.
func (e *engine) cancelAll() Code {
	t := e.t
	if e.replay {
		return Malformed // a payload records the single cancels instead
	}
	if _, ok := e.s.Account(t.Account); !ok {
		return UnknownAccount
	}
	rejection := NothingToCancel
	if t.Market != 0 {
		m, ok := e.s.Market(t.Market)
		if !ok {
			return UnknownMarket
		}
		if m.Status == command.Halted {
			rejection = MarketHalted
		}
	}
	ids := e.s.AccountOrders(t.Account)
	named, cancelled := len(ids), 0
	for _, id := range ids {
		if cancelled == MaxTouched && t.Market == 0 {
			break // all others are named, so they need not be read
		}
		k, o, ok := e.s.Order(id)
		if !ok {
			e.corrupt("the index names an order that does not rest")
			return StoreFailed
		}
		if t.Market != 0 && k.Market != t.Market {
			named--
			continue
		}
		m, ok := e.marketOf(k)
		if !ok {
			return StoreFailed
		}
		if m.Status == command.Halted || cancelled == MaxTouched {
			continue
		}
		e.reduce(&m, k, o, o.Remaining, CauseCancel)
		e.record(command.Transition{Kind: command.Cancel, Order: id})
		cancelled++
	}
	e.r.RemainingOrders = uint32(named - cancelled)
	if cancelled == 0 {
		return rejection
	}
	return Accepted
}

// amend changes an order's price and remaining size. With the same price and a
// smaller size, the order keeps its id and priority. Any other change removes
// the order, and enters it again as a taker under a new id.
func (e *engine) amend() Code {
	t := e.t
	if t.STP > command.STPDecrement {
		return Malformed
	}
	k, o, ok := e.resting()
	if !ok {
		return UnknownOrder
	}
	m, ok := e.marketOf(k)
	if !ok {
		return StoreFailed
	}
	if m.Status == command.Halted {
		return MarketHalted
	}
	price := t.Price
	if price == 0 {
		price = k.Price
	}
	if !validPrice(&m, price) {
		return InvalidPrice
	}
	if t.Size == 0 || t.Size%m.Lot != 0 {
		return InvalidSize
	}
	n := command.Transition{Kind: command.Amend, Order: k.ID, Size: t.Size}
	if price != k.Price {
		n.Price = price
	}
	if price == k.Price && t.Size == o.Remaining {
		return NoChange
	}
	if price == k.Price && t.Size < o.Remaining {
		e.reduce(&m, k, o, o.Remaining-t.Size, CauseAmend)
		e.r.Order, e.r.Remaining = k.ID, t.Size
		e.record(n)
		return Accepted
	}
	return e.requeue(&m, k, o, n)
}

func (e *engine) requeue(m *Market, k OrderKey, o Order, n command.Transition) Code {
	if code := placeable(m); code != Accepted {
		return code
	}
	n.STP = e.t.STP
	price := n.Price
	if price == 0 {
		price = k.Price
	}
	anew := entry{
		market: m, id: k.Market, side: k.Side, account: o.Account, clientID: o.ClientID,
		price: price, size: n.Size, stp: n.STP, order: e.c.Sequence + 1,
	}
	if o.PostOnly {
		anew.tif = command.PostOnly
	}
	freed, ok := m.lock(k, &o, o.Remaining)
	if !ok {
		e.corrupt("an order's lock overflows")
		return StoreFailed
	}
	remove := func() { e.reduce(m, k, o, o.Remaining, CauseReplace) }
	if code := e.enter(&anew, freed, remove); code != Accepted {
		return code
	}
	e.record(n)
	return Accepted
}

// lock returns the amount that the order at k has locked for a part size of it:
// quote units for a bid, base units for an ask.
func (m *Market) lock(k OrderKey, o *Order, size uint64) (uint64, bool) {
	if k.Side == command.Ask {
		return size, true
	}
	return m.bidLock(k.Price, size, o.FeeCap)
}

func (m *Market) lockedAsset(side command.Side) uint32 {
	if side == command.Ask {
		return m.Base
	}
	return m.Quote
}

// reduce takes size from a resting order without a fill, and frees the funds
// that were locked for it. An order of size zero is removed.
func (e *engine) reduce(m *Market, k OrderKey, o Order, size uint64, cause Cause) {
	freed, ok := m.lock(k, &o, size)
	if !ok || size > o.Remaining {
		e.corrupt("an order's lock overflows")
		return
	}
	e.unlock(o.Account, m.lockedAsset(k.Side), freed, freed)
	e.shrink(k, o, size)
	e.r.Reductions = append(e.r.Reductions, Reduction{
		Order: k.ID, Account: o.Account, ClientID: o.ClientID, Market: k.Market, Side: k.Side, Price: k.Price,
		Size: size, Remaining: o.Remaining - size, Cause: cause,
	})
}

func (e *engine) shrink(k OrderKey, o Order, size uint64) {
	o.Remaining -= size
	if o.Remaining == 0 {
		e.s.RemoveOrder(k, o)
		return
	}
	e.s.UpdateOrder(k, o)
}
