package wire

import (
	"fmt"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// Every field that a kind uses is checked for range here. A required enum is refused if it is 0, so that a missing field is
// never a silent choice.

// MaxDecimals is the most decimals of an asset.
const MaxDecimals = 18

// MaxGroup is the most submissions of one request.
const MaxGroup = 2048

// CommandLine is the owner that the command line asks for when it opens a session. A few such sessions are opened even in a
// full session table.
const CommandLine = "holdfast command line"

// MaxFee is the highest fee that fits its field, in hundredths of a basis point.
const MaxFee = 1<<16 - 1

// FieldError names the wrong field of a message, and says how to correct it.
type FieldError struct {
	Field   string
	Problem string
}

func (e *FieldError) Error() string { return e.Field + ": " + e.Problem }

// Under puts the path of the enclosing message before the field.
func (e *FieldError) Under(path string) *FieldError {
	return &FieldError{Field: path + "." + e.Field, Problem: e.Problem}
}

// checker keeps the first fault; later checks of the same message are still safe to call.
type checker struct {
	err     *FieldError
	claimed bool // a core has executed the transition, and its claim comes with it
}

func (c *checker) fail(field, format string, args ...any) {
	if c.err == nil {
		c.err = &FieldError{Field: field, Problem: fmt.Sprintf(format, args...)}
	}
}

// omitted takes a field whose absence keeps a value. A core may have read it as 0 instead, and its state would then
// differ from Holdfast's. So a transition with a claim must confirm the meaning.
func (c *checker) omitted(field, confirmation string) {
	if c.claimed {
		c.fail(field, "must be given in checked mode, unless %s is set", confirmation)
	}
}

func (c *checker) notZero(field string, v uint64) {
	if v == 0 {
		c.fail(field, "must not be 0")
	}
}

func (c *checker) fee(field string, v uint32) uint16 {
	if v > MaxFee {
		c.fail(field, "is %d; at most %d hundredths of a basis point", v, MaxFee)
	}
	return uint16(v & MaxFee)
}

func (c *checker) address(field string, b []byte) (a command.Address) {
	if len(b) != len(a) {
		c.fail(field, "has %d bytes; an address has 20", len(b))
		return a
	}
	return command.Address(b)
}

// holder takes exactly one of an account's id and the field that names the fee account. It returns flag for the latter.
func (c *checker) holder(
	field string, id uint64, feesField string, fees bool, flag command.MarketStatus,
) command.MarketStatus {
	if !fees {
		if id == 0 {
			c.fail(field, "must not be 0; for the fee account set %s", feesField)
		}
		return 0
	}
	if id != 0 {
		c.fail(field, "must be 0 if %s is set", feesField)
	}
	return flag
}

// orderID takes exactly one of the two ways to name an order.
func (c *checker) orderID(order, client uint64) {
	if (order == 0) == (client == 0) {
		c.fail("order_id", "give exactly one of order_id and client_order_id")
	}
}

// enum takes a given value of an enumeration whose core value is one less.
func enum[T ~uint8, E ~int32](c *checker, field string, v, last E) T {
	if v <= 0 || v > last {
		c.fail(field, "is %d; must be a known value", int32(v))
		return 0
	}
	return T(v - 1)
}

func (c *checker) stp(field string, v pb.SelfTradePrevention) command.STP {
	if v == pb.SelfTradePrevention_SELF_TRADE_PREVENTION_UNSPECIFIED {
		return command.STPOff
	}
	return enum[command.STP](c, field, v, pb.SelfTradePrevention_SELF_TRADE_PREVENTION_DECREMENT)
}

func (c *checker) side(v pb.Side) command.Side {
	return enum[command.Side](c, "side", v, pb.Side_SIDE_ASK)
}

func (c *checker) status(v pb.MarketStatus) command.MarketStatus {
	return enum[command.MarketStatus](c, "status", v, pb.MarketStatus_MARKET_STATUS_CANCEL_ONLY)
}

// Transition checks m and gives its core value. The error is a *FieldError.
func Transition(m *pb.Transition) (command.Transition, error) {
	c := &checker{}
	t := transition(c, m)
	if c.err != nil {
		return command.Transition{}, c.err
	}
	return t, nil
}

// AcceptedTransition gives the core value of a transition of the history. That has the normalized form, in which
// Transition would miss fields, such as the account of a cancel. The only error is a kind that this release lacks.
func AcceptedTransition(m *pb.Transition) (command.Transition, error) {
	t := transition(&checker{err: &FieldError{}}, m) // a checker that has a fault records no other
	if t.Kind == 0 {
		return t, &FieldError{Field: "kind", Problem: "is unknown; upgrade this program"}
	}
	if t.Kind == command.UpdateMarket { // the history has the fees that were set, and older replicas leave out a 0
		t.Status, t.Explicit = t.Status&^command.KeepFees, false
	}
	return t, nil
}

func transition(c *checker, m *pb.Transition) command.Transition {
	switch k := m.GetKind().(type) {
	case *pb.Transition_Place:
		return place(c, k.Place)
	case *pb.Transition_Cancel:
		return cancel(c, k.Cancel)
	case *pb.Transition_CancelAll:
		c.notZero("account", k.CancelAll.GetAccount())
		return command.Transition{Kind: command.CancelAll, Account: k.CancelAll.GetAccount(), Market: k.CancelAll.GetMarket()}
	case *pb.Transition_Amend:
		return amend(c, k.Amend)
	case *pb.Transition_Deposit:
		return deposit(c, k.Deposit)
	case *pb.Transition_Withdraw:
		return withdraw(c, k.Withdraw)
	case *pb.Transition_RegisterAsset:
		return registerAsset(c, k.RegisterAsset)
	case *pb.Transition_CreateMarket:
		return createMarket(c, k.CreateMarket)
	case *pb.Transition_UpdateMarket:
		return updateMarket(c, k.UpdateMarket)
	case *pb.Transition_ImportAccount:
		c.notZero("account", k.ImportAccount.GetAccount())
		return command.Transition{
			Kind: command.ImportAccount, Account: k.ImportAccount.GetAccount(),
			Address: c.address("address", k.ImportAccount.GetAddress()),
		}
	case *pb.Transition_ImportBalance:
		return importBalance(c, k.ImportBalance)
	case *pb.Transition_ImportOrder:
		return importOrder(c, k.ImportOrder)
	case *pb.Transition_EndImport:
		return command.Transition{Kind: command.EndImport}
	case *pb.Transition_Transfer:
		return transfer(c, k.Transfer)
	case *pb.Transition_OpenAccount:
		c.notZero("account", k.OpenAccount.GetAccount())
		return command.Transition{
			Kind: command.OpenAccount, Account: k.OpenAccount.GetAccount(),
			Address: c.address("address", k.OpenAccount.GetAddress()),
		}
	case *pb.Transition_ReturnDeposit:
		r := k.ReturnDeposit
		token, address := c.address("token", r.GetToken()), c.address("address", r.GetAddress())
		return command.NewReturn(r.GetInbox(), r.GetAsset(), token, address, r.GetAmount())
	case *pb.Transition_InboxExit:
		x := k.InboxExit
		return command.Transition{
			Kind: command.InboxExit, Inbox: x.GetInbox(), Account: x.GetAccount(), Asset: x.GetAsset(),
			Address: c.address("address", x.GetAddress()), Amount: x.GetAmount(),
		}
	default:
		c.fail("kind", "must be given; this server knows place to inbox_exit")
		return command.Transition{}
	}
}

func place(c *checker, m *pb.Place) command.Transition {
	t := command.Transition{
		Kind: command.Place, Market: m.GetMarket(), Account: m.GetAccount(), Side: c.side(m.GetSide()),
		Type:  enum[command.OrderType](c, "type", m.GetType(), pb.OrderType_ORDER_TYPE_MARKET),
		TIF:   enum[command.TIF](c, "time_in_force", m.GetTimeInForce(), pb.TimeInForce_TIME_IN_FORCE_POST_ONLY),
		STP:   c.stp("self_trade_prevention", m.GetSelfTradePrevention()),
		Price: m.GetPrice(), Size: m.GetSize(), ClientID: m.GetClientOrderId(),
	}
	c.notZero("market", uint64(t.Market))
	c.notZero("account", t.Account)
	c.notZero("size", t.Size)
	if t.Type == command.Limit {
		c.notZero("price", t.Price)
		return t
	}
	if t.Price != 0 {
		c.fail("price", "must be 0 for a market order")
	}
	if t.TIF == command.PostOnly {
		c.fail("time_in_force", "a market order never rests and cannot be post-only")
	}
	return t
}

func cancel(c *checker, m *pb.Cancel) command.Transition {
	c.notZero("account", m.GetAccount())
	c.orderID(m.GetOrderId(), m.GetClientOrderId())
	return command.Transition{Kind: command.Cancel, Account: m.GetAccount(), Order: m.GetOrderId(), ClientID: m.GetClientOrderId()}
}

func amend(c *checker, m *pb.Amend) command.Transition {
	c.notZero("account", m.GetAccount())
	c.orderID(m.GetOrderId(), m.GetClientOrderId())
	if m.GetSize() == 0 && !m.GetKeepSize() {
		c.omitted("size", "keep_size")
		if m.GetPrice() == 0 {
			c.fail("size", "must not be 0 without a new price; to remove the order, cancel it")
		}
	}
	t := command.Transition{
		Kind: command.Amend, Account: m.GetAccount(), Order: m.GetOrderId(), ClientID: m.GetClientOrderId(),
		Price: m.GetPrice(), Size: m.GetSize(), STP: c.stp("self_trade_prevention", m.GetSelfTradePrevention()),
	}
	// A size has precedence. A core of 0.4.0 may pass on a trader's unknown field, and claim acceptance.
	if t.Size == 0 {
		t.STP |= command.KeepSize
	}
	if m.GetAddSize() {
		t.Status = command.AddSize
	}
	return t
}

func deposit(c *checker, m *pb.Deposit) command.Transition {
	c.notZero("account", m.GetAccount())
	c.notZero("asset", uint64(m.GetAsset()))
	c.notZero("amount", m.GetAmount())
	return command.Transition{
		Kind: command.Deposit, Account: m.GetAccount(), Asset: m.GetAsset(), Amount: m.GetAmount(), Inbox: m.GetInbox(),
		Address: c.address("address", m.GetAddress()),
	}
}

func transfer(c *checker, m *pb.Transfer) command.Transition {
	t := command.NewTransfer(m.GetFromAccount(), m.GetToAccount(), m.GetAsset(), m.GetAmount())
	t.Status = c.holder("from_account", t.Account, "from_fees", m.GetFromFees(), command.FromFees) |
		c.holder("to_account", t.Recipient(), "to_fees", m.GetToFees(), command.ToFees)
	c.notZero("asset", uint64(t.Asset))
	c.notZero("amount", t.Amount)
	if t.Account == t.Recipient() {
		c.fail("to_account", "must differ from from_account")
	}
	return t
}

func withdraw(c *checker, m *pb.Withdraw) command.Transition {
	flag := c.holder("account", m.GetAccount(), "from_fees", m.GetFromFees(), command.FromFees)
	c.notZero("asset", uint64(m.GetAsset()))
	c.notZero("amount", m.GetAmount())
	return command.Transition{
		Kind: command.Withdraw, Account: m.GetAccount(), Asset: m.GetAsset(), Amount: m.GetAmount(), Status: flag,
		Address: c.address("address", m.GetAddress()),
	}
}

func registerAsset(c *checker, m *pb.RegisterAsset) command.Transition {
	c.notZero("asset", uint64(m.GetAsset()))
	if m.GetDecimals() > MaxDecimals {
		c.fail("decimals", "is %d; at most %d", m.GetDecimals(), MaxDecimals)
	}
	return command.Transition{
		Kind: command.RegisterAsset, Asset: m.GetAsset(), Decimals: uint8(m.GetDecimals() & 0xff),
		Address: c.address("token", m.GetToken()),
	}
}

func createMarket(c *checker, m *pb.CreateMarket) command.Transition {
	c.notZero("market", uint64(m.GetMarket()))
	c.notZero("base", uint64(m.GetBase()))
	c.notZero("quote", uint64(m.GetQuote()))
	c.notZero("tick", m.GetTick())
	c.notZero("lot", m.GetLot())
	if m.GetBase() == m.GetQuote() {
		c.fail("quote", "must differ from base")
	}
	return command.Transition{
		Kind: command.CreateMarket, Market: m.GetMarket(), Asset: m.GetBase(), Quote: m.GetQuote(), Tick: m.GetTick(), Lot: m.GetLot(),
		MakerFee: c.fee("maker_fee", m.GetMakerFee()), TakerFee: c.fee("taker_fee", m.GetTakerFee()), Status: c.status(m.GetStatus()),
	}
}

func updateMarket(c *checker, m *pb.UpdateMarket) command.Transition {
	c.notZero("market", uint64(m.GetMarket()))
	t := command.Transition{
		Kind: command.UpdateMarket, Market: m.GetMarket(), Status: c.status(m.GetStatus()),
		MakerFee: c.fee("maker_fee", m.GetMakerFee()), TakerFee: c.fee("taker_fee", m.GetTakerFee()),
	}
	switch maker, taker := m != nil && m.MakerFee != nil, m != nil && m.TakerFee != nil; {
	case m.GetKeepFees():
		if t.Status |= command.KeepFees; t.MakerFee != 0 || t.TakerFee != 0 {
			c.fail("keep_fees", "must not be set together with a fee")
		}
	case !maker && !taker:
		c.omitted("maker_fee", "keep_fees")
		t.Status |= command.KeepFees
	case !maker:
		c.fail("maker_fee", "must be given together with taker_fee, also if it is 0")
	case !taker:
		c.fail("taker_fee", "must be given together with maker_fee, also if it is 0")
	}
	t.Explicit = hasZeroValues(&t)
	return t
}

// hasZeroValues reports whether t is an UpdateMarket that sets a value which a forgotten field would have too.
func hasZeroValues(t *command.Transition) bool {
	return t.Kind == command.UpdateMarket && t.Status&command.KeepFees == 0 &&
		(t.Status == command.Open || t.MakerFee == 0 || t.TakerFee == 0)
}

func importBalance(c *checker, m *pb.ImportBalance) command.Transition {
	c.notZero("account", m.GetAccount())
	c.notZero("asset", uint64(m.GetAsset()))
	c.notZero("amount", m.GetAmount())
	return command.Transition{Kind: command.ImportBalance, Account: m.GetAccount(), Asset: m.GetAsset(), Amount: m.GetAmount()}
}

func importOrder(c *checker, m *pb.ImportOrder) command.Transition {
	c.notZero("market", uint64(m.GetMarket()))
	c.notZero("account", m.GetAccount())
	c.notZero("price", m.GetPrice())
	c.notZero("size", m.GetSize())
	return command.Transition{
		Kind: command.ImportOrder, Market: m.GetMarket(), Account: m.GetAccount(), Side: c.side(m.GetSide()),
		Price: m.GetPrice(), Size: m.GetSize(), ClientID: m.GetClientOrderId(),
	}
}

// Submission checks m and gives its core value. The error is a *FieldError.
func Submission(session uint64, m *pb.Submission) (command.Submission, error) {
	s, fault := submission(session, m)
	if fault != nil {
		return command.Submission{}, fault
	}
	return s, nil
}

func submission(session uint64, m *pb.Submission) (command.Submission, *FieldError) {
	c := &checker{claimed: m.GetClaim() != nil}
	c.notZero("sequence", m.GetSequence())
	t, claim := transition(c, m.GetTransition()), c.claim(m.GetClaim())
	return command.Submission{Session: session, Sequence: m.GetSequence(), Transition: t, Claim: claim}, c.err
}
