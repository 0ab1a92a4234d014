package layer1

// A control is a part of the contract's state that decides over money: a role, or the adapters of a program version. If
// one differs from the last comparison, and no event explains that, the difference itself is reported.

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/ethereum/go-ethereum/common"
)

// adaptersEvery is after how many blocks a watch compares the controls that cost requests of their own, as they do on a
// chain without slots.
const adaptersEvery = 24

// comparedPrograms is the last program version whose adapters are compared, because the state has no list of versions.
// Only events show a change of a later one.
const comparedPrograms = 4

// control is what a watch remembers of one.
type control struct {
	Holders           []string // addresses
	Compared          uint64   // block of the last comparison
	Before            []string // the holders at the block BeforeAt, which were found changed at the block Changed
	BeforeAt, Changed uint64
}

// programControl begins the names of the controls of program versions, as it begins the arguments of their events.
const programControl = "version="

// controls reads the holders of the roles and, if all is set, the other controls and the approvals of a delayed owner.
func (w *ChangeWatch) controls(ctx context.Context, seen Inspection, all bool) (map[string][]string, []Change, error) {
	one := func(a common.Address) []string { return []string{a.String()} }
	c, s, at := w.contract, seen.State, seen.Block.View()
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
		now[fmt.Sprint(programControl, v)], err = c.adapterAddresses(ctx, w.version, v, at)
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

// explainedBy reports whether the events since a control's last comparison lead to its new holders.
func (c *control) explainedBy(changes []Change, name string, holders []string) bool {
	mentioned := func(text string) bool {
		return slices.ContainsFunc(changes, func(e Change) bool {
			return e.Block > c.Compared && strings.Contains(e.Text, text)
		})
	}
	gained, lost := name+"=", "Ownership" // of the roles, only the pending owner can be nobody
	if strings.HasPrefix(name, programControl) {
		gained, lost = name+" verifier=", "Retired "+name
	}
	unnamed := func(holder string) bool { return !slices.Contains(c.Holders, holder) && !mentioned(gained+holder) }
	return !slices.ContainsFunc(holders, unnamed) && (len(holders) >= len(c.Holders) || mentioned(lost))
}

// compare adds a change for each control that differs without an event, and for each approval of a delayed owner.
func (w *ChangeWatch) compare(ctx context.Context, seen Inspection) error {
	k, head := &w.known, seen.Block
	first, compared := k.Controls[programControl+"1"]
	// Whoever reviews a change reviews all earlier blocks, so everything in them must be listed with it.
	fresh := slices.ContainsFunc(k.Changes, func(c Change) bool { return c.Block > first.Compared })
	all := !compared || !w.running || fresh || head.Number-first.Compared >= adaptersEvery
	if all = all || w.contract.client.slot(head) > 0; all {
		terms, err := w.contract.Terms(ctx, head.View())
		if err != nil {
			return err
		}
		w.version = terms.Version
	}
	now, approvals, err := w.controls(ctx, seen, all)
	if err != nil {
		return fmt.Errorf("read the contract's roles and adapters: %w", err)
	}
	for _, a := range approvals {
		if !slices.Contains(k.Changes, a) {
			k.Changes = append(k.Changes, a)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(now)) {
		c, known := k.Controls[name]
		if known && !slices.Equal(c.Holders, now[name]) {
			c.Before, c.BeforeAt, c.Changed = c.Holders, c.Compared, head.Number
			if !c.explainedBy(k.Changes, name, now[name]) {
				k.Changes = append(k.Changes, Change{
					Block: head.Number, TimeMs: head.TimeMs, EffectiveMs: head.TimeMs,
					Text: fmt.Sprintf("StateDiffers %s is %v, was %v at block %d", name, now[name], c.Holders, c.Compared),
				})
			}
		}
		c.Holders, c.Compared = now[name], head.Number
		k.Controls[name] = c
	}
	w.running = true
	return nil
}
