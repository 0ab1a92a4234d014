package state

// Administration, withdrawals, transfers and the genesis import: transitions
// that move funds without a trade, or that create assets, markets and accounts.

import "github.com/holdfast-rollup/holdfast/fsm/command"

func (e *engine) registerAsset() Code {
	t := e.t
	if t.Asset == 0 {
		return InvalidID
	}
	if t.Decimals > MaxDecimals {
		return InvalidDecimals
	}
	if _, ok := e.s.Asset(t.Asset); ok {
		return AssetExists
	}
	e.s.PutAsset(t.Asset, Asset{Decimals: t.Decimals, Token: t.Address})
	e.record(command.Transition{
		Kind: command.RegisterAsset, Asset: t.Asset, Decimals: t.Decimals, Address: t.Address,
	})
	return Accepted
}

func (e *engine) createMarket() Code {
	t := e.t
	if t.Status > command.CancelOnly {
		return Malformed
	}
	if t.Market == 0 {
		return InvalidID
	}
	if _, ok := e.s.Market(t.Market); ok {
		return MarketExists
	}
	base, ok := e.s.Asset(t.Asset)
	if !ok {
		return UnknownAsset
	}
	if _, ok := e.s.Asset(t.Quote); !ok {
		return UnknownAsset
	}
	m := Market{
		Base: t.Asset, Quote: t.Quote, Tick: t.Tick, Lot: t.Lot,
		MakerFee: t.MakerFee, TakerFee: t.TakerFee, Status: t.Status, Decimals: base.Decimals,
	}
	if !m.validTerms() {
		return InvalidMarket
	}
	e.s.PutMarket(t.Market, m)
	e.record(command.Transition{
		Kind: command.CreateMarket, Market: t.Market, Asset: t.Asset, Quote: t.Quote, Tick: t.Tick, Lot: t.Lot,
		MakerFee: t.MakerFee, TakerFee: t.TakerFee, Status: t.Status,
	})
	return Accepted
}

func (e *engine) updateMarket() Code {
	t := e.t
	if t.Status > command.CancelOnly {
		return Malformed
	}
	m, ok := e.s.Market(t.Market)
	if !ok {
		return UnknownMarket
	}
	m.MakerFee, m.TakerFee, m.Status = t.MakerFee, t.TakerFee, t.Status
	e.s.PutMarket(t.Market, m)
	e.record(command.Transition{
		Kind: command.UpdateMarket, Market: t.Market, MakerFee: t.MakerFee, TakerFee: t.TakerFee, Status: t.Status,
	})
	return Accepted
}

// withdraw records a withdrawal. The fee account may withdraw too, because fees
// are paid out in this way.
func (e *engine) withdraw() Code {
	t := e.t
	asset, ok := e.s.Asset(t.Asset)
	if !ok {
		return UnknownAsset
	}
	if !e.holdsFunds(t.Account) {
		return UnknownAccount
	}
	if t.Amount == 0 {
		return InvalidAmount
	}
	if t.Address == (command.Address{}) {
		return InvalidAddress
	}
	if e.s.Balance(t.Account, t.Asset).Available < t.Amount {
		return InsufficientBalance
	}
	if !e.release(asset, t.Amount) {
		return StoreFailed
	}
	e.record(command.Transition{
		Kind: command.Withdraw, Account: t.Account, Asset: t.Asset, Amount: t.Amount, Address: t.Address,
	})
	return Accepted
}

// holdsFunds reports whether an account can have balances: it exists, or is the fee account.
func (e *engine) holdsFunds(account uint64) bool {
	if account == FeeAccount {
		return true
	}
	_, ok := e.s.Account(account)
	return ok
}

// release takes an available amount out of the transition's account and the supply of its asset, and pays it out. It
// returns false if the store has failed.
func (e *engine) release(asset Asset, amount uint64) bool {
	if asset.Supply < amount {
		e.corrupt("balances exceed the supply")
		return false
	}
	e.debit(e.t.Account, e.t.Asset, amount, 0)
	asset.Supply -= amount
	e.s.PutAsset(e.t.Asset, asset)
	e.payOut(amount)
	return true
}

// payOut records a withdrawal of the transition's asset to its address.
func (e *engine) payOut(amount uint64) {
	e.r.Order = e.c.Withdrawals
	e.s.PutWithdrawal(Withdrawal{Index: e.c.Withdrawals, Asset: e.t.Asset, Address: e.t.Address, Amount: amount})
	e.c.Withdrawals++
}

func (e *engine) transfer() Code {
	t, to := e.t, e.t.Recipient()
	if _, ok := e.s.Asset(t.Asset); !ok {
		return UnknownAsset
	}
	switch {
	case !e.holdsFunds(t.Account) || !e.holdsFunds(to):
		return UnknownAccount
	case t.Amount == 0:
		return InvalidAmount
	case t.Account == to:
		return NoChange
	case e.s.Balance(t.Account, t.Asset).Available < t.Amount:
		return InsufficientBalance
	}
	e.debit(t.Account, t.Asset, t.Amount, 0)
	e.credit(to, t.Asset, t.Amount)
	e.record(command.NewTransfer(t.Account, to, t.Asset, t.Amount))
	return Accepted
}

// openAccount refuses the zero address, because nobody could force an exit from such an account.
func (e *engine) openAccount() Code {
	if e.t.Address == (command.Address{}) {
		return InvalidAddress
	}
	return e.createAccount()
}

// createAccount executes an ImportAccount or an OpenAccount.
func (e *engine) createAccount() Code {
	t := e.t
	if t.Account == FeeAccount {
		return InvalidID
	}
	if _, ok := e.s.Account(t.Account); ok {
		return AccountExists
	}
	e.s.PutAccount(t.Account, Account{Address: t.Address})
	e.record(command.Transition{Kind: t.Kind, Account: t.Account, Address: t.Address})
	return Accepted
}

func (e *engine) importBalance() Code {
	t := e.t
	asset, ok := e.s.Asset(t.Asset)
	if !ok {
		return UnknownAsset
	}
	if _, known := e.s.Account(t.Account); !known {
		return UnknownAccount
	}
	if t.Amount == 0 {
		return InvalidAmount
	}
	supply, ok := add(asset.Supply, t.Amount)
	if !ok {
		return Overflow
	}
	e.credit(t.Account, t.Asset, t.Amount)
	asset.Supply = supply
	e.s.PutAsset(t.Asset, asset)
	e.record(command.Transition{
		Kind: command.ImportBalance, Account: t.Account, Asset: t.Asset, Amount: t.Amount,
	})
	return Accepted
}
