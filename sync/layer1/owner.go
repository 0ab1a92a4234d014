package layer1

// A delayed owner (contract/Owner.sol) stands between the contract and its admin. The admin signs the owner's orders,
// and sends them to the delayed owner, which passes them on.

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/ethereum/go-ethereum/common"

	"github.com/holdfast-rollup/holdfast/sync/layer1/contract"
)

var ownerBinding = sync.OnceValue(contract.NewDelayedOwner)

// Role is what a delayed owner can approve an account for.
type Role uint8

// The roles, as Owner.sol numbers them.
const (
	RoleSubmitter Role = iota
	RoleProver
	RoleGuardian
	RoleOwner
	RoleAdmin // of the delayed owner
)

var roleNames = []string{"submitter", "prover", "guardian", "owner", "admin"}

func (r Role) String() string {
	if int(r) >= len(roleNames) {
		return fmt.Sprint("role ", uint8(r))
	}
	return roleNames[r]
}

// ParseRole reads the name of a role.
func ParseRole(name string) (Role, bool) {
	i := slices.Index(roleNames, name)
	return Role(max(i, 0)), i >= 0
}

// Approval lets the admin give a role to an account once.
type Approval struct {
	Role         Role
	Account      [20]byte
	Block        uint64 // in which it was given
	TimeMs       int64
	UsableFromMs int64
}

// DelayedOwner is such an owner at one block.
type DelayedOwner struct {
	// Contract estimates and sends the orders that the methods return.
	Contract         *Contract
	Admin, NextAdmin [20]byte
	Delay            time.Duration
	Approvals        []Approval
}

// DeployDelayedOwner creates a delayed owner for this contract, which does not belong to it yet.
func (c *Contract) DeployDelayedOwner(
	ctx context.Context, signer Signer, admin [20]byte, delay time.Duration,
) ([20]byte, error) {
	arguments := ownerBinding().PackConstructor(c.address, admin, uint32(delay/time.Second))
	r, err := Transact(ctx, c.client, signer, nil, nil, append(common.FromHex(contract.DelayedOwnerMetaData.Bin), arguments...))
	if err != nil {
		return [20]byte{}, fmt.Errorf("deploy the delayed owner: %w", c.decodeRevert(err))
	}
	return r.Contract, nil
}

// DelayedOwnerAt reads the delayed owner of this contract at an address. ok is false if anything else is there.
func (c *Contract) DelayedOwnerAt(ctx context.Context, address [20]byte, at Tag) (_ DelayedOwner, ok bool, _ error) {
	code, err := c.client.code(ctx, address, at)
	// The creation code ends with the contract's code, which is by far its larger part.
	creation := common.FromHex(contract.DelayedOwnerMetaData.Bin)
	if err != nil || len(code) < len(creation)/2 || !bytes.HasSuffix(creation, code) {
		return DelayedOwner{}, false, err
	}
	o, b := DelayedOwner{Contract: NewContract(c.client, address)}, ownerBinding()
	s, err := read(ctx, o.Contract, at, b.PackDescribe(), b.UnpackDescribe)
	if err != nil || s.Owned != c.address {
		return DelayedOwner{}, false, err
	}
	o.Admin, o.NextAdmin, o.Delay = s.Admin, s.NextAdmin, time.Duration(s.Wait)*time.Second
	for _, a := range s.Approved {
		o.Approvals = append(o.Approvals, Approval{
			Role: Role(a.Role), Account: a.Account, Block: a.BlockNumber,
			TimeMs: int64(a.Time) * 1000, UsableFromMs: int64(a.UsableFrom) * 1000,
		})
	}
	return o, true, nil
}

// PendingOwner returns the account to which ownership is offered; zero for none.
func (c *Contract) PendingOwner(ctx context.Context, at Tag) ([20]byte, error) {
	return read(ctx, c, at, c.binding.PackPendingOwner(), c.binding.UnpackPendingOwner)
}

// Route returns where an order of this contract must be sent, and in which form. If the order needs an owner who is a
// delayed one, it goes through that one.
func (c *Contract) Route(ctx context.Context, seen Inspection, o Order) (to *Contract, _ Order, err error) {
	is := func(other Order) bool { return bytes.HasPrefix(o.Data, other.Data[:4]) }
	var nobody [20]byte
	caller := seen.State.Owner
	if is(c.AcceptOwnershipOrder()) {
		if caller, err = c.PendingOwner(ctx, Latest); err != nil {
			return nil, o, err
		}
	} else if !slices.ContainsFunc([]Order{
		c.UnpauseOrder(), c.RolesOrder(nobody, nobody, nobody), c.OfferOwnershipOrder(nobody),
		c.ListTokenOrder(0, nobody, 0), c.OpenDepositsOrder(0, true), c.ScheduleProgramOrder(0, nobody),
		c.RetireProgramOrder(0), c.ScheduleVerifierOrder(0, nobody), c.RetireVerifierOrder(0, nobody),
	}, is) {
		return c, o, nil
	}
	owner, delayed, err := c.DelayedOwnerAt(ctx, caller, Latest)
	if !delayed {
		return c, o, err
	}
	return owner.Contract, Order{Name: o.Name, Data: ownerBinding().PackExecute(o.Data)}, nil
}

// ApproveOrder approves an account for a role. For the admin.
func (o *DelayedOwner) ApproveOrder(r Role, account [20]byte) Order {
	return Order{Name: "approve " + r.String(), Data: ownerBinding().PackApprove(uint8(r), account)}
}

// RevokeOrder ends an approval. For the admin.
func (o *DelayedOwner) RevokeOrder(r Role, account [20]byte) Order {
	return Order{Name: "revoke " + r.String(), Data: ownerBinding().PackRevoke(uint8(r), account)}
}

// OfferAdminOrder offers the admin's place to an approved account, which takes it by AcceptAdminOrder. For the admin.
func (o *DelayedOwner) OfferAdminOrder(next [20]byte) Order {
	return Order{Name: "offer the admin's place", Data: ownerBinding().PackTransferOwnership(next)}
}

// AcceptAdminOrder takes the offered place of the admin.
func (o *DelayedOwner) AcceptAdminOrder() Order {
	return Order{Name: "accept the admin's place", Data: ownerBinding().PackAcceptOwnership()}
}

// MissingSpares returns the roles whose holders cannot be replaced at once. A thief of such a key can stop all commits or
// proofs for longer than the exit deadline.
func (o *DelayedOwner) MissingSpares(seen Inspection) (missing []Role) {
	for role, holder := range [][20]byte{seen.State.Submitter, seen.State.Prover, seen.State.Guardian} {
		if !slices.ContainsFunc(o.Approvals, func(a Approval) bool {
			return a.Role == Role(role) && a.Account != holder && a.UsableFromMs <= seen.Block.TimeMs
		}) {
			missing = append(missing, Role(role))
		}
	}
	return missing
}

// admins returns the admin, and the account that may take its place.
func (o *DelayedOwner) admins() (all []string) {
	for _, a := range []common.Address{o.Admin, o.NextAdmin} {
		if a != (common.Address{}) {
			all = append(all, a.String())
		}
	}
	return all
}

// changes returns the approvals as changes, which take effect when they become usable.
func (o *DelayedOwner) changes() (changes []Change) {
	for _, a := range o.Approvals {
		changes = append(changes, Change{
			Block: a.Block, TimeMs: a.TimeMs, EffectiveMs: a.UsableFromMs,
			Text: fmt.Sprintf("Approved %s as %s from %s", common.Address(a.Account), a.Role,
				time.UnixMilli(a.UsableFromMs).UTC().Format(time.RFC3339)),
		})
	}
	return changes
}

// ownerRefusal puts an error of a delayed owner into words. It returns "" for any other reason.
func ownerRefusal(reason any) string {
	switch e := reason.(type) {
	case *contract.DelayedOwnerNotApproved:
		return fmt.Sprintf("%s is not approved as %s", e.Account, Role(e.Role))
	case *contract.DelayedOwnerAlreadyApproved:
		return fmt.Sprintf("%s is approved as %s already", e.Account, Role(e.Role))
	case *contract.DelayedOwnerStillWaiting:
		return fmt.Sprintf("%s cannot become %s before %s", e.Account, Role(e.Role),
			time.Unix(int64(e.UsableFrom), 0).UTC().Format(time.RFC3339))
	case *contract.DelayedOwnerOwnableUnauthorizedAccount:
		return fmt.Sprintf("%s is not its admin", e.Account)
	case *contract.DelayedOwnerTooManyApprovals:
		return "it has 32 approvals, which is the limit; revoke one"
	case *contract.DelayedOwnerDelayTooShort:
		return fmt.Sprintf("the delay must exceed the exit deadline of %s", time.Duration(e.ExitDeadline)*time.Second)
	}
	return ""
}
