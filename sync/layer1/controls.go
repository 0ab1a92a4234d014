package layer1

// A control is a part of the contract's state that decides over money: a role, or the adapters of a program version.

import (
	"context"
	"fmt"

	"github.com/ethereum/go-ethereum/common"
)

// comparedPrograms is the last program version whose adapters are compared, because the state has no list of versions.
// Only events show a change of a later one.
const comparedPrograms = 4

// ProgramControl names the control that holds the adapters of a program version.
func ProgramControl(version uint32) string { return fmt.Sprint("version=", version) }

// Controls returns the addresses that hold each role. If all is set, it adds the other controls, which depend on the
// contract's version, and returns the approvals of a delayed owner.
func (c *Contract) Controls(
	ctx context.Context, seen Inspection, version uint32, all bool,
) (map[string][]string, []Change, error) {
	one := func(a common.Address) []string { return []string{a.String()} }
	s, at := seen.State, seen.Block.View()
	now := map[string][]string{
		"owner": one(s.Owner), "submitter": one(s.Submitter), "prover": one(s.Prover), "guardian": one(s.Guardian),
	}
	if !all {
		return now, nil, nil
	}
	owner, _, err := c.DelayedOwnerAt(ctx, s.Owner, at)
	if err != nil {
		return nil, nil, err
	}
	now["admin"] = owner.admins()
	pending, err := c.PendingOwner(ctx, at)
	if now["pendingOwner"] = nil; pending != ([20]byte{}) {
		now["pendingOwner"] = one(pending)
	}
	for v := uint32(1); err == nil && v <= comparedPrograms; v++ {
		now[ProgramControl(v)], err = c.adapterAddresses(ctx, version, v, at)
	}
	return now, owner.changes(), err
}

func (c *Contract) adapterAddresses(ctx context.Context, contract, program uint32, at Tag) (all []string, _ error) {
	add := func(adapter common.Address, activeFrom uint64) {
		if adapter != (common.Address{}) && activeFrom != retired {
			all = append(all, adapter.String())
		}
	}
	if contract == ContractVersion1 {
		p, err := read(ctx, c, at, c.binding.PackPrograms(program), c.binding.UnpackPrograms)
		add(p.Verifier, p.ActiveFrom)
		return all, err
	}
	scheduled, err := read(ctx, c, at, binding2().PackVerifiers(program), binding2().UnpackVerifiers)
	for _, p := range scheduled {
		add(p.Verifier, p.ActiveFrom)
	}
	return all, err
}
