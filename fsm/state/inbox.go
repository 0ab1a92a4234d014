package state

// The transitions that consume the L1 queue. Each entry can be consumed by exactly one of them, so none stops the
// queue: a deposit is credited or else returned, and an exit request always has a result.

import (
	"crypto/sha256"
	"encoding/binary"
	"math"

	"github.com/holdfast-rollup/holdfast/fsm/command"
)

// InboxHash extends the rolling hash over the L1 queue by one deposit (reference/formats.md
// has the layout). The first entry extends 32 zero bytes.
func InboxHash(previous [32]byte, index uint64, token, address command.Address, amount uint64) [32]byte {
	var b [32 + 8 + 20 + 20 + 8]byte
	copy(b[:], previous[:])
	binary.BigEndian.PutUint64(b[32:], index)
	copy(b[40:], token[:])
	copy(b[60:], address[:])
	binary.BigEndian.PutUint64(b[80:], amount)
	return sha256.Sum256(b[:])
}

// exitTag marks an exit request in the rolling hash. Its input also differs from a deposit's in length.
const exitTag = 0x02

// ExitHash extends the rolling hash over the L1 queue by one exit request.
func ExitHash(previous [32]byte, index uint64, sender command.Address, account uint64, asset uint32) [32]byte {
	var b [32 + 8 + 1 + 20 + 8 + 4]byte
	copy(b[:], previous[:])
	binary.BigEndian.PutUint64(b[32:], index)
	b[40] = exitTag
	copy(b[41:], sender[:])
	binary.BigEndian.PutUint64(b[61:], account)
	binary.BigEndian.PutUint32(b[69:], asset)
	return sha256.Sum256(b[:])
}

// nextEntry returns the position in the L1 queue, and whether the transition names the entry there.
func (e *engine) nextEntry() (Inbox, Code) {
	inbox := e.s.Inbox()
	switch {
	case e.t.Inbox != inbox.Next:
		return inbox, InboxGap
	case inbox.Next == math.MaxUint64:
		return inbox, Overflow
	}
	return inbox, Accepted
}

// deposit credits the next entry of the L1 queue. It accepts a zero amount,
// because a refusal would stop the queue.
func (e *engine) deposit() Code {
	t := e.t
	asset, ok := e.s.Asset(t.Asset)
	if !ok {
		return UnknownAsset
	}
	if t.Account == FeeAccount {
		return UnknownAccount
	}
	inbox := e.s.Inbox()
	if t.Inbox != inbox.Next {
		return InboxGap
	}
	account, known := e.s.Account(t.Account)
	if known && account.Address != t.Address {
		return AddressMismatch
	}
	supply, ok := add(asset.Supply, t.Amount)
	next, fits := add(inbox.Next, 1)
	if !ok || !fits {
		return Overflow
	}
	if !known {
		e.s.PutAccount(t.Account, Account{Address: t.Address})
	}
	e.credit(t.Account, t.Asset, t.Amount)
	asset.Supply = supply
	e.s.PutAsset(t.Asset, asset)
	e.s.PutInbox(Inbox{Next: next, Hash: InboxHash(inbox.Hash, t.Inbox, asset.Token, t.Address, t.Amount)})
	e.record(command.Transition{
		Kind: command.Deposit, Account: t.Account, Asset: t.Asset, Amount: t.Amount, Inbox: t.Inbox, Address: t.Address,
	})
	return Accepted
}

// returnDeposit consumes a deposit that cannot be credited, and records a withdrawal of it. The funds never enter the
// rollup, so no supply changes.
func (e *engine) returnDeposit() Code {
	t, token := e.t, e.t.Token()
	inbox, code := e.nextEntry()
	if code != Accepted {
		return code
	}
	if asset, ok := e.s.Asset(t.Asset); ok && asset.Token == token && t.Amount <= math.MaxUint64-asset.Supply {
		return Creditable
	}
	if t.Amount != 0 {
		e.payOut(t.Amount)
	}
	e.s.PutInbox(Inbox{Next: t.Inbox + 1, Hash: InboxHash(inbox.Hash, t.Inbox, token, t.Address, t.Amount)})
	e.record(command.NewReturn(t.Inbox, t.Asset, token, t.Address, t.Amount))
	return Accepted
}

// exit consumes an exit request. If its sender owns the account, it withdraws the account's whole balance of the asset.
// The normalised form has that amount, so that a payload shows all its withdrawals without the state.
func (e *engine) exit() Code {
	t := e.t
	inbox, code := e.nextEntry()
	if code != Accepted {
		return code
	}
	var b Balance
	if account, ok := e.s.Account(t.Account); ok && account.Address == t.Address {
		b = e.s.Balance(t.Account, t.Asset)
	}
	if b.Locked != 0 {
		return FundsLocked
	}
	if b.Available != 0 {
		asset, _ := e.s.Asset(t.Asset) // without a record its supply is 0, which release reports
		if !e.release(asset, b.Available) {
			return StoreFailed
		}
	}
	e.s.PutInbox(Inbox{Next: t.Inbox + 1, Hash: ExitHash(inbox.Hash, t.Inbox, t.Address, t.Account, t.Asset)})
	e.record(command.Transition{
		Kind: command.InboxExit, Account: t.Account, Asset: t.Asset, Amount: b.Available, Inbox: t.Inbox,
		Address: t.Address,
	})
	return Accepted
}
