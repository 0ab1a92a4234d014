package command

// The numbers in this file never change their meaning, because stored data has
// them. New ones may be added.

import "strconv"

// Kind is the kind of a transition.
type Kind uint8

// The kinds of transition.
const (
	Place Kind = 1 + iota
	Cancel
	CancelAll
	Amend
	Deposit
	Withdraw
	RegisterAsset
	CreateMarket
	UpdateMarket
	ImportAccount
	ImportBalance
	ImportOrder
	EndImport
	Transfer // this kind and the later ones need program version 2
	OpenAccount
	Return
	InboxExit
)

// NewestKind is the highest kind. Kind 0 does not exist.
const NewestKind = InboxExit

// Side of the book.
type Side uint8

// The two sides.
const (
	Bid Side = 0
	Ask Side = 1
)

// Opposite returns the side that s trades with.
func (s Side) Opposite() Side { return s ^ 1 }

// OrderType distinguishes limit orders from market orders.
type OrderType uint8

// The order types.
const (
	Limit  OrderType = 0
	Market OrderType = 1
)

// TIF is an order's time in force.
type TIF uint8

// The times in force.
const (
	GTC      TIF = 0 // rests until filled or cancelled
	IOC      TIF = 1 // the part that does not fill at once is dropped
	FOK      TIF = 2 // fills completely at once, or is rejected
	PostOnly TIF = 3 // rests without a trade, or is rejected
)

// STP says what happens when an order would trade with another one of its account.
type STP uint8

// The self-trade prevention modes. The taker's mode decides.
const (
	STPOff          STP = 0 // the orders trade
	STPCancelNewest STP = 1 // the rest of the taker is cancelled
	STPCancelOldest STP = 2 // the resting order is cancelled, and the taker continues
	STPCancelBoth   STP = 3 // both are cancelled
	STPDecrement    STP = 4 // both shrink by the smaller size, without a fill
)

// KeepSize may be added to the STP of a submitted Amend that has no Size. From minimum version 5 on, the replicas then
// put in the order's remaining size before they execute it. No payload has the flag, and package state rejects it.
const KeepSize = 0x80

// AddSize is the Status of a submitted Amend whose Size may be above the order's remaining size. Without it the
// replicas reject such an amend, except in checked mode. No payload has the flag, and package state ignores it.
const AddSize = 0x10

// MarketStatus says which transitions a market accepts.
type MarketStatus uint8

// The market statuses.
const (
	Open       MarketStatus = 0 // everything
	Halted     MarketStatus = 1 // nothing, not even cancels
	CancelOnly MarketStatus = 2 // cancels, and amends that reduce in place
)

// KeepFees may be added to the Status of a submitted UpdateMarket: Halted | KeepFees. From minimum version 3 on, the
// replicas then put in the market's fees before they execute it. No payload has the flag, and package state rejects it.
const KeepFees = 0x80

// Address is an L1 address.
type Address [20]byte

// Transition is one input to the order book. It is flat, so that a columnar
// codec can store each field as a column. doc.go lists the fields of each kind.
type Transition struct {
	Kind     Kind
	Side     Side
	Type     OrderType
	TIF      TIF
	STP      STP
	Status   MarketStatus
	Decimals uint8 // RegisterAsset: digits of one whole unit

	// Explicit says that an UpdateMarket means its zero values: a fee of 0, or the status Open next to fees. The client
	// refuses them otherwise, because they may be forgotten fields. Neither the log nor a payload has this field.
	Explicit bool

	MakerFee, TakerFee uint16 // in 1/100 bp (millionths) of the quote amount

	Market, Asset, Quote uint32 // Asset is CreateMarket's base

	Account  uint64
	Order    uint64 // Cancel, Amend: the order's id; 0 to name it by ClientID
	ClientID uint64 // 0 for none; unique among an account's live orders

	Price  uint64 // quote units for 10^decimals(base) base units
	Size   uint64 // base units
	Amount uint64 // units of Asset

	Tick, Lot uint64 // smallest step of Price and of Size; see also Recipient and Token

	Inbox   uint64  // index in the L1 queue, from 0 (Kind.FromInbox)
	Address Address // of the account, of the token (RegisterAsset), or of the destination (Withdraw)
}

// KeepsSize reports whether t is an Amend with KeepSize.
func (t *Transition) KeepsSize() bool { return t.Kind == Amend && t.STP&KeepSize != 0 }

// Submission is a transition with its place in a client's session.
type Submission struct {
	Session    uint64 // the session's id, or an owner's reference (fsm/session)
	Sequence   uint64 // contiguous from 1 per session
	Transition Transition
	Claim      Claim // only under a lease in checked mode
	Key        Key   // instead of Session and Sequence
}

// Ack says that a client no longer needs the receipts of its session up to Low.
type Ack struct {
	Session, Low uint64
}

// Entry is a group of submissions as the leader proposes it, with its time.
// fsm/batch encodes it.
type Entry struct {
	TimeMs      int64
	Submissions []Submission
	Acks        []Ack
}

func (k Kind) String() string {
	switch k {
	case Place:
		return "place"
	case Cancel:
		return "cancel"
	case CancelAll:
		return "cancel_all"
	case Amend:
		return "amend"
	case Deposit:
		return "deposit"
	case Withdraw:
		return "withdraw"
	case RegisterAsset:
		return "register_asset"
	case CreateMarket:
		return "create_market"
	case UpdateMarket:
		return "update_market"
	case ImportAccount:
		return "import_account"
	case ImportBalance:
		return "import_balance"
	case ImportOrder:
		return "import_order"
	case EndImport:
		return "end_import"
	case Transfer:
		return "transfer"
	case OpenAccount:
		return "open_account"
	case Return:
		return "return"
	case InboxExit:
		return "inbox_exit"
	}
	return "kind_" + strconv.Itoa(int(k))
}

func (s Side) String() string {
	switch s {
	case Bid:
		return "bid"
	case Ask:
		return "ask"
	}
	return "side_" + strconv.Itoa(int(s))
}

func (o OrderType) String() string {
	switch o {
	case Limit:
		return "limit"
	case Market:
		return "market"
	}
	return "type_" + strconv.Itoa(int(o))
}

func (t TIF) String() string {
	switch t {
	case GTC:
		return "gtc"
	case IOC:
		return "ioc"
	case FOK:
		return "fok"
	case PostOnly:
		return "post_only"
	}
	return "tif_" + strconv.Itoa(int(t))
}

func (s STP) String() string {
	switch s {
	case STPOff:
		return "off"
	case STPCancelNewest:
		return "cancel_newest"
	case STPCancelOldest:
		return "cancel_oldest"
	case STPCancelBoth:
		return "cancel_both"
	case STPDecrement:
		return "decrement"
	}
	return "stp_" + strconv.Itoa(int(s))
}

func (m MarketStatus) String() string {
	switch m {
	case Open:
		return "open"
	case Halted:
		return "halted"
	case CancelOnly:
		return "cancel_only"
	}
	return "status_" + strconv.Itoa(int(m))
}
