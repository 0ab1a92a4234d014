package effects

import (
	"cmp"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

// Effects are those of one accepted transition. Compute reuses the lists' memory.
type Effects struct {
	Orders      []OrderChange // those of one order are in the order in which they happened
	Fills       []state.Fill  // the receipt's
	Postings    []Posting
	Deposits    []Deposit    // at most one
	Withdrawals []Withdrawal // at most one
}

// Event is a step in the life of an order.
type Event string

// The events.
const (
	Placed    Event = "placed"    // also an order that an amend has entered under a new id
	Filled    Event = "filled"    // in part or whole
	Reduced   Event = "reduced"   // by an amend that keeps its id
	Replaced  Event = "replaced"  // by an amend; the next change places its successor
	Cancelled Event = "cancelled" // by its owner, an operator, an exit or the dead man's switch

	// The order lost size that nobody had asked to remove.
	SelfTrade           Event = "self_trade"
	NoLiquidity         Event = "no_liquidity"
	InsufficientBalance Event = "insufficient_balance"
	MatchLimit          Event = "match_limit"
)

var eventOfCause = [...]Event{
	state.CauseCancel: Cancelled, state.CauseAmend: Reduced, state.CauseReplace: Replaced,
	state.CauseSelfTrade: SelfTrade, state.CauseNoLiquidity: NoLiquidity,
	state.CauseInsufficientBalance: InsufficientBalance, state.CauseMatchLimit: MatchLimit,
}

// OrderChange is one event of one order.
type OrderChange struct {
	Event                    Event
	Order, Account, ClientID uint64
	Market                   uint32
	Side                     command.Side
	Price                    uint64 // of the trade if it was filled, otherwise its limit; 0 for a market order
	Size                     uint64 // that the event placed or took
	Remaining                uint64 // afterwards
	Replaces                 uint64 // the id that an amended order had before it was placed again
}

// Reason says why a balance changed.
type Reason string

// The reasons.
const (
	ReasonTrade      Reason = "trade"
	ReasonFee        Reason = "fee"
	ReasonDeposit    Reason = "deposit"
	ReasonWithdrawal Reason = "withdrawal"
	ReasonExit       Reason = "exit"
	ReasonTransfer   Reason = "transfer"
	ReasonImport     Reason = "import"
	// ReasonReturn is that of a withdrawal that pays back a deposit which could not be credited. It has no posting.
	ReasonReturn Reason = "return"
)

// Posting is a change of an account's total balance of an asset.
type Posting struct {
	Account uint64
	Asset   uint32
	Amount  uint64 // never 0
	Debit   bool   // the account lost the amount
	Reason  Reason
	Order   uint64 // the account's order that traded; 0 for other reasons, and for the fee account
}

// Deposit is an entry of the L1 queue that was credited.
type Deposit struct {
	Index, Account uint64
	Asset          uint32
	Amount         uint64
	Address        command.Address
}

// Withdrawal is a payment that the contract owes.
type Withdrawal struct {
	state.Withdrawal
	Account uint64 // that it debited, unless the reason is ReasonReturn
	Reason  Reason
}

// WithdrawalOf returns the withdrawal that a payload's transition has left, if [command.Transition.Withdraws] says
// that it has left one.
func WithdrawalOf(t *command.Transition, index uint64) Withdrawal {
	reason := ReasonWithdrawal
	switch t.Kind {
	case command.InboxExit:
		reason = ReasonExit
	case command.Return:
		reason = ReasonReturn
	default:
	}
	return Withdrawal{Index: index, Asset: t.Asset, Address: t.Address, Amount: t.Amount, Account: t.Account, Reason: reason}
}

// Markets reads the markets of the state after the transition.
type Markets interface {
	Market(id uint32) (state.Market, bool)
}

// Compute replaces e by the effects of a payload's transition. The transition may have the client id that its annex
// knows.
func (e *Effects) Compute(t *command.Transition, r *state.Receipt, markets Markets) {
	*e = Effects{
		Orders: e.Orders[:0], Fills: r.Fills, Postings: e.Postings[:0], Deposits: e.Deposits[:0],
		Withdrawals: e.Withdrawals[:0],
	}
	switch t.Kind {
	case command.Place, command.ImportOrder:
		e.enter(OrderChange{
			Account: t.Account, ClientID: t.ClientID, Market: t.Market, Side: t.Side, Price: t.Price, Size: t.Size,
		}, r, r.Reductions, markets)
	case command.Amend, command.Cancel, command.CancelAll:
		old := &r.Reductions[0]
		if old.Cause != state.CauseReplace {
			e.reduce(r.Reductions)
			break
		}
		e.reduce(r.Reductions[:1])
		e.enter(OrderChange{
			Account: old.Account, ClientID: old.ClientID, Market: old.Market, Side: old.Side,
			Price: cmp.Or(t.Price, old.Price), Size: t.Size, Replaces: old.Order,
		}, r, r.Reductions[1:], markets)
	case command.Deposit:
		e.Deposits = append(e.Deposits,
			Deposit{Index: t.Inbox, Account: t.Account, Asset: t.Asset, Amount: t.Amount, Address: t.Address})
		e.post(Posting{Account: t.Account, Asset: t.Asset, Amount: t.Amount, Reason: ReasonDeposit})
	case command.Withdraw, command.InboxExit, command.Return:
		if t.Withdraws() {
			e.withdraw(WithdrawalOf(t, r.Order))
		}
	case command.Transfer:
		e.post(Posting{Account: t.Account, Asset: t.Asset, Amount: t.Amount, Debit: true, Reason: ReasonTransfer})
		e.post(Posting{Account: t.Recipient(), Asset: t.Asset, Amount: t.Amount, Reason: ReasonTransfer})
	case command.ImportBalance:
		e.post(Posting{Account: t.Account, Asset: t.Asset, Amount: t.Amount, Reason: ReasonImport})
	case command.RegisterAsset, command.CreateMarket, command.UpdateMarket, command.ImportAccount, command.OpenAccount,
		command.EndImport:
	}
}

// enter adds the effects of an incoming order. prevented are the resting orders that self-trade prevention has reduced.
func (e *Effects) enter(taker OrderChange, r *state.Receipt, prevented []state.Reduction, markets Markets) {
	taker.Event, taker.Order, taker.Remaining = Placed, r.Order, taker.Size
	e.Orders = append(e.Orders, taker)
	limit := taker.Price
	taker.Replaces = 0
	for i := range r.Fills {
		f := &r.Fills[i]
		taker.Event, taker.Price, taker.Size, taker.Remaining = Filled, f.Price, f.Size, taker.Remaining-f.Size
		e.Orders = append(e.Orders, taker, OrderChange{
			Event: Filled, Order: f.Maker, Account: f.MakerAccount, ClientID: f.MakerClientID, Market: f.Market,
			Side: f.TakerSide.Opposite(), Price: f.Price, Size: f.Size, Remaining: f.MakerRemaining,
		})
		m, _ := markets.Market(f.Market)
		e.trade(f, &m, f.Taker, f.TakerAccount, f.TakerSide, f.TakerFee)
		e.trade(f, &m, f.Maker, f.MakerAccount, f.TakerSide.Opposite(), f.MakerFee)
		e.post(Posting{Account: state.FeeAccount, Asset: m.Quote, Amount: f.MakerFee + f.TakerFee, Reason: ReasonFee})
	}
	e.reduce(prevented)
	if r.Dropped > 0 {
		taker.Event, taker.Price, taker.Size, taker.Remaining = eventOfCause[r.DropCause], limit, r.Dropped, r.Remaining
		e.Orders = append(e.Orders, taker)
	}
}

func (e *Effects) reduce(reductions []state.Reduction) {
	for i := range reductions {
		x := &reductions[i]
		e.Orders = append(e.Orders, OrderChange{
			Event: eventOfCause[x.Cause], Order: x.Order, Account: x.Account, ClientID: x.ClientID, Market: x.Market,
			Side: x.Side, Price: x.Price, Size: x.Size, Remaining: x.Remaining,
		})
	}
}

// trade posts one side of a fill.
func (e *Effects) trade(f *state.Fill, m *state.Market, order, account uint64, side command.Side, fee uint64) {
	sells := side == command.Ask
	e.post(Posting{Account: account, Asset: m.Base, Amount: f.Size, Debit: sells, Reason: ReasonTrade, Order: order})
	e.post(Posting{Account: account, Asset: m.Quote, Amount: f.Quote, Debit: !sells, Reason: ReasonTrade, Order: order})
	e.post(Posting{Account: account, Asset: m.Quote, Amount: fee, Debit: true, Reason: ReasonFee, Order: order})
}

func (e *Effects) withdraw(w Withdrawal) {
	e.Withdrawals = append(e.Withdrawals, w)
	if w.Reason != ReasonReturn {
		e.post(Posting{Account: w.Account, Asset: w.Asset, Amount: w.Amount, Debit: true, Reason: w.Reason})
	}
}

func (e *Effects) post(p Posting) {
	if p.Amount != 0 {
		e.Postings = append(e.Postings, p)
	}
}
