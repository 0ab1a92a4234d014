package state

import (
	"strconv"

	"github.com/holdfast-rollup/holdfast/fsm/command"
)

// Code says whether a transition was accepted, or why it was not. A number
// never changes its meaning.
type Code uint16

// The codes.
const (
	Accepted            Code = 0
	Malformed           Code = 1  // a kind, side, type, mode or status that does not exist
	UnknownMarket       Code = 2  // no such market
	UnknownAsset        Code = 3  // no such asset
	UnknownAccount      Code = 4  // no such account, or the reserved account 0
	UnknownOrder        Code = 5  // no such resting order of this account
	MarketHalted        Code = 6  // the market accepts nothing
	MarketCancelOnly    Code = 7  // the market accepts only cancels, and amends that reduce an order
	InvalidPrice        Code = 8  // zero or not a multiple of the tick
	InvalidSize         Code = 9  // zero or not a multiple of the lot
	InvalidAmount       Code = 10 // zero
	InvalidTIF          Code = 11 // a market order cannot be post-only
	InsufficientBalance Code = 12 // the account has not enough available
	Overflow            Code = 13 // an amount exceeds 64 bits
	DuplicateClientID   Code = 14 // a live order of the account has this client id
	WouldCross          Code = 15 // a post-only or imported order would trade
	Unfillable          Code = 16 // a fill-or-kill order cannot fill completely
	NoLiquidity         Code = 17 // an order that cannot rest found nothing to trade with
	SelfTrade           Code = 18 // self-trade prevention left nothing of the order
	NoChange            Code = 19 // the amend would change nothing, or the transfer is from an account to itself
	NothingToCancel     Code = 20 // cancel-all found no order that it may cancel
	InvalidID           Code = 21 // the reserved id 0
	AssetExists         Code = 22 // registered before
	MarketExists        Code = 23 // created before
	AccountExists       Code = 24 // created before
	InvalidDecimals     Code = 25 // more than MaxDecimals
	InvalidMarket       Code = 26 // base and quote are equal, tick or lot is zero, or tick x lot has no whole quote amount
	InvalidAddress      Code = 27 // a withdrawal to the zero address, or an account for it
	AddressMismatch     Code = 28 // the account has another L1 address
	InboxGap            Code = 29 // not the next index of the L1 queue
	ImportClosed        Code = 30 // the genesis import has ended
	NotSubmittable      Code = 31 // a client submitted a kind that only the L1 queue brings; set by package fsm
	StateFull           Code = 32 // the state has its most records, and the transition would add one; set by package fsm
	LeaseRequired       Code = 33 // only the session of the lease's holder may trade; set by package fsm
	ClaimDiffers        Code = 34 // the trading core claimed another result, and the transition was undone; set by package fsm

	// RollbackUnacknowledged says that a rollback has stopped the session; set by package session.
	RollbackUnacknowledged Code = 35

	WithdrawalLimit Code = 36 // the withdrawal would exceed the asset's daily limit; set by package fsm
	Creditable      Code = 37 // a deposit that can be credited is not returned
	FundsLocked     Code = 38 // an exit must wait until the orders that lock the account's balance are cancelled

	// StoreFailed marks a receipt without meaning, because the store failed
	// (Store.Err). It is never replicated.
	StoreFailed Code = 65535
)

var codeNames = [...]string{
	"accepted", "malformed", "unknown_market", "unknown_asset", "unknown_account", "unknown_order",
	"market_halted", "market_cancel_only", "invalid_price", "invalid_size", "invalid_amount", "invalid_tif",
	"insufficient_balance", "overflow", "duplicate_client_id", "would_cross", "unfillable", "no_liquidity",
	"self_trade", "no_change", "nothing_to_cancel", "invalid_id", "asset_exists", "market_exists",
	"account_exists", "invalid_decimals", "invalid_market", "invalid_address", "address_mismatch",
	"inbox_gap", "import_closed", "not_submittable", "state_full", "lease_required", "claim_differs",
	"rollback_unacknowledged", "withdrawal_limit", "creditable", "funds_locked",
}

func (c Code) String() string {
	switch {
	case int(c) < len(codeNames):
		return codeNames[c]
	case c == StoreFailed:
		return "store_failed"
	}
	return "code_" + strconv.Itoa(int(c))
}

// Fill is one trade between a resting order (maker) and an incoming one
// (taker), at the maker's price. Quote = Price x Size / 10^decimals(base),
// exactly; fees are in quote units, each rounded up.
type Fill struct {
	Maker, Taker               uint64 // order ids
	MakerAccount, TakerAccount uint64
	Market                     uint32
	Price, Size, Quote         uint64
	MakerFee, TakerFee         uint64
	TakerSide                  command.Side

	// MakerClientID and TakerClientID are 0 for an order without one. A payload omits the client id of an order that
	// cannot rest, so after Replay that is 0 too.
	MakerClientID, TakerClientID uint64
	// MakerRemaining is the size of the maker that rests afterwards.
	MakerRemaining uint64
}

// Cause says why an order lost size without trading it. A number never changes its meaning, and 0 is no cause.
type Cause uint8

// The causes.
const (
	CauseCancel              Cause = 1 // a cancel or a cancel-all removed the order
	CauseAmend               Cause = 2 // an amend made it smaller, and it keeps its id
	CauseReplace             Cause = 3 // an amend entered it again under the id Receipt.Order
	CauseSelfTrade           Cause = 4 // self-trade prevention
	CauseNoLiquidity         Cause = 5 // it may not rest, and the book had nothing more at its price
	CauseInsufficientBalance Cause = 6 // a market bid could not pay for another lot
	CauseMatchLimit          Cause = 7 // it met MaxTouched resting orders
)

// Reduction is a resting order that a transition removed, shrank or replaced without a trade.
type Reduction struct {
	Order, Account, ClientID uint64
	Price                    uint64
	Size                     uint64 // taken from the order
	Remaining                uint64 // rests afterwards; 0 if the order has left the book
	Market                   uint32
	Side                     command.Side
	Cause                    Cause
}

// Receipt is the result of one transition. After a rejection every field but Code and RemainingOrders is zero.
type Receipt struct {
	Code Code
	// Order is the id of the order that was placed, cancelled or amended (the new
	// id if an amend lost the priority). After a withdrawal of any kind it is that one's index.
	Order uint64
	// Sequence is the number of the accepted transition. A cancel-all uses one for
	// each order, and this is the last one.
	Sequence uint64
	// Remaining is the size that rests under Order afterwards.
	Remaining uint64
	// Filled and QuoteFilled are the sums of the fills, without fees.
	Filled, QuoteFilled uint64
	// Fills are in order of execution. Apply reuses the slice's memory.
	Fills []Fill
	// Reductions are in order of execution. With Fills they are all changes of orders that rested before. Apply reuses
	// the slice's memory.
	Reductions []Reduction
	// Dropped is the size of the incoming order that neither traded nor rests, so its whole size is Filled + Remaining
	// + Dropped. DropCause is the cause for the last part of it.
	Dropped   uint64
	DropCause Cause
	// RemainingOrders counts the orders that a cancel-all named and left in the book: those in halted markets, and
	// those beyond MaxTouched.
	RemainingOrders uint32
}

// CancelledOrders returns how many orders a cancel or a cancel-all removed.
func (r *Receipt) CancelledOrders() int {
	if len(r.Reductions) == 0 || r.Reductions[0].Cause != CauseCancel {
		return 0
	}
	return len(r.Reductions) // a cancel has no other reductions
}

func (r *Receipt) reset() { *r = Receipt{Fills: r.Fills[:0], Reductions: r.Reductions[:0]} }
