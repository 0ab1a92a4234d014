package command

// The payload's encoding has no presence bit left for another field. So a transfer's recipient and a returned deposit's
// token are stored in fields that these kinds do not use otherwise, and the functions here hide which.

import "encoding/binary"

// The API refuses account 0 in a Withdraw or a Transfer unless its Status has the matching flag, so that a forgotten
// account never means the fee account. Package state ignores the flags, and no payload has them.
const (
	FromFees = 0x40 // the funds come from account 0
	ToFees   = 0x20 // the funds of a Transfer go to account 0
)

// NewTransfer returns the transition that moves available funds from one account to another. To submit one with the
// fee account, also set its Status to [FromFees] or [ToFees].
func NewTransfer(from, to uint64, asset uint32, amount uint64) Transition {
	return Transition{Kind: Transfer, Account: from, Tick: to, Asset: asset, Amount: amount}
}

// Recipient returns the account that a Transfer credits.
func (t *Transition) Recipient() uint64 { return t.Tick }

// NewReturn returns the transition that consumes a deposit of the L1 queue and pays it back to its address. asset is
// the token's id on L1.
func NewReturn(inbox uint64, asset uint32, token, address Address, amount uint64) Transition {
	return Transition{
		Kind: Return, Inbox: inbox, Asset: asset, Address: address, Amount: amount,
		Tick: binary.BigEndian.Uint64(token[:]), Lot: binary.BigEndian.Uint64(token[8:]),
		Quote: binary.BigEndian.Uint32(token[16:]),
	}
}

// Token returns the token of a Return.
func (t *Transition) Token() (token Address) {
	binary.BigEndian.PutUint64(token[:], t.Tick)
	binary.BigEndian.PutUint64(token[8:], t.Lot)
	binary.BigEndian.PutUint32(token[16:], t.Quote)
	return token
}

// FromInbox reports whether a kind consumes an entry of the L1 queue, whose index is the transition's Inbox.
func (k Kind) FromInbox() bool { return k == Deposit || k == Return || k == InboxExit }

// Protects reports whether a recovered cluster takes a kind while it is closed. A recovery loses the last cancels and
// the last halt of a market, and these must be repeated before anybody trades against the orders that are back.
func (k Kind) Protects() bool { return k == Cancel || k == CancelAll || k == UpdateMarket }

// Withdraws reports whether a transition of a payload has left a withdrawal of its Amount and Asset to its Address.
func (t *Transition) Withdraws() bool {
	return t.Amount != 0 && (t.Kind == Withdraw || t.Kind == Return || t.Kind == InboxExit)
}
