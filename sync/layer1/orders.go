package layer1

// The calls of the contract's owner and guardian, and of accounts that fund it. Each can be estimated before it is sent. The
// estimate executes the call, so a call that the contract refuses costs no gas.

import (
	"bytes"
	"context"
	"fmt"
	"math/big"
	"slices"

	"github.com/ethereum/go-ethereum/common"

	"github.com/holdfast-rollup/holdfast/sync/layer1/cost"
)

// Order is a call of the contract by one of its roles, or by an account that funds it.
type Order struct {
	Name  string
	Data  []byte   // call data
	Value *big.Int // wei sent along; nil for none
}

// PauseOrder stops commits, verifications, deposits and claims. For the guardian.
func (c *Contract) PauseOrder() Order { return Order{Name: "pause", Data: c.binding.PackPause()} }

// UnpauseOrder ends a pause. For the owner.
func (c *Contract) UnpauseOrder() Order { return Order{Name: "unpause", Data: c.binding.PackUnpause()} }

// RolesOrder sets the accounts of the submitter, the prover and the guardian. For the owner.
func (c *Contract) RolesOrder(submitter, prover, guardian [20]byte) Order {
	return Order{Name: "set roles", Data: c.binding.PackSetRoles(submitter, prover, guardian)}
}

// OfferOwnershipOrder offers ownership to an account, which takes it by AcceptOwnershipOrder. For the owner.
func (c *Contract) OfferOwnershipOrder(next [20]byte) Order {
	return Order{Name: "offer ownership", Data: c.binding.PackTransferOwnership(next)}
}

// AcceptOwnershipOrder takes offered ownership.
func (c *Contract) AcceptOwnershipOrder() Order {
	return Order{Name: "accept ownership", Data: c.binding.PackAcceptOwnership()}
}

// TakeOverOrder hands the contract to another lineage, if its last batch still is the expected one. For the guardian.
func (c *Contract) TakeOverOrder(lineage [16]byte, last uint64, hash [32]byte) Order {
	return Order{Name: "take over", Data: c.binding.PackTakeOver(lineage, last, hash)}
}

// RevertOrder removes the unverified batches from a number on, in one transaction. parent is the encoded header of the
// batch before that number, or nil for batch 1. For the guardian. [Contract.PlanRevert] handles any number of batches.
func (c *Contract) RevertOrder(from uint64, parent []byte) Order {
	return Order{Name: "revert", Data: c.binding.PackRevertBatches(from, parent)}
}

// MaxScale is the highest scale that the contract takes.
const MaxScale = 36

// ListTokenOrder lists a token (zero is ether) for deposits and withdrawals: a unit of the asset is 10^scale of the token's
// smallest units. A listing never changes. The cluster must have registered the asset with this token before. For the owner.
func (c *Contract) ListTokenOrder(asset uint32, token [20]byte, scale uint8) Order {
	return Order{Name: "list token", Data: c.binding.PackListToken(asset, token, scale)}
}

// OpenDepositsOrder opens or closes deposits of a listed asset. For the owner.
func (c *Contract) OpenDepositsOrder(asset uint32, open bool) Order {
	name := "close deposits"
	if open {
		name = "open deposits"
	}
	return Order{Name: name, Data: c.binding.PackOpenDeposits(asset, open)}
}

// ScheduleProgramOrder schedules the verifier's adapter of a new program version. For the owner.
func (c *Contract) ScheduleProgramOrder(version uint32, verifier [20]byte) Order {
	return Order{Name: "schedule program", Data: c.binding.PackScheduleProgram(version, verifier)}
}

// RetireProgramOrder ends a program version, at once and for good. For the owner.
func (c *Contract) RetireProgramOrder(version uint32) Order {
	return Order{Name: "retire program", Data: c.binding.PackRetireProgram(version)}
}

// ScheduleVerifierOrder schedules a spare adapter of a program version. After the program delay, a proof is valid if any
// of the version's adapters accepts it. For the owner, on contract version 2.
func (c *Contract) ScheduleVerifierOrder(version uint32, verifier [20]byte) Order {
	return Order{Name: "schedule spare verifier", Data: binding2().PackScheduleVerifier(version, verifier)}
}

// RetireVerifierOrder ends one adapter of a program version at once, and the version too if it has no other. For the
// owner, on contract version 2.
func (c *Contract) RetireVerifierOrder(version uint32, verifier [20]byte) Order {
	return Order{Name: "retire verifier", Data: binding2().PackRetireVerifier(version, verifier)}
}

// FundOrder adds units of a listed asset to the contract's holdings, and credits no account. It pays for the balances of a book
// that the history began with, because nobody deposited those. The order names the amount that the listing shows as funded, and
// the contract refuses it once that has changed. So it counts once, even if it is sent several times. Any account may send it;
// for a token, the account must have approved the amount.
func (c *Contract) FundOrder(l Listing, units uint64) Order {
	o := Order{Name: fmt.Sprintf("fund asset %d", l.Asset)}
	if amount := l.Amount(units); l.Address == ([20]byte{}) {
		o.Data, o.Value = c.binding.PackFundETH(l.Funded), amount
	} else {
		o.Data = c.binding.PackFundToken(l.Address, amount, l.Funded)
	}
	return o
}

// Estimate returns the gas that an order would use, and the prices of the next block. The node executes the order for it: if the
// contract would refuse the order, the error is a [RevertError].
func (c *Contract) Estimate(ctx context.Context, from [20]byte, o Order) (cost.Estimate, cost.Prices, error) {
	to := common.Address(c.address)
	gas, err := c.client.estimateGas(ctx, from, &to, o.Value, o.Data)
	if err != nil {
		return cost.Estimate{}, cost.Prices{}, fmt.Errorf("%s: %w", o.Name, c.decodeRevert(err))
	}
	base, tip, _, err := c.client.Market(ctx)
	if err != nil {
		return cost.Estimate{}, cost.Prices{}, fmt.Errorf("%s: %w", o.Name, err)
	}
	return cost.Estimate{Gas: gas}, cost.Prices{BaseFee: base, Tip: tip}, nil
}

// isEmergency reports whether a call is one with which the guardian or the owner races a thief.
func (c *Contract) isEmergency(data []byte) bool {
	const wrapped = 4 + 2*32 // where the order begins in a call of a delayed owner
	if bytes.HasPrefix(data, ownerBinding().PackExecute(nil)[:4]) && len(data) > wrapped {
		data = data[wrapped:]
	}
	var nobody [20]byte
	return slices.ContainsFunc([]Order{
		c.PauseOrder(), c.RevertOrder(0, nil), c.TakeOverOrder([16]byte{}, 0, [32]byte{}), c.RolesOrder(nobody, nobody, nobody),
	}, func(o Order) bool { return bytes.HasPrefix(data, o.Data[:4]) })
}

// Send has an order mined.
func (c *Contract) Send(ctx context.Context, signer Signer, o Order) (Receipt, error) {
	r, err := c.transact(ctx, signer, o.Value, o.Data)
	if err != nil {
		return r, fmt.Errorf("%s: %w", o.Name, err)
	}
	return r, nil
}
