package solvency

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// If a control of the contract differs from the last comparison, and no event explains that, the difference itself is
// reported.

// adaptersEvery is after how many blocks a watch compares the controls that cost requests of their own, as they do on a
// chain without slots.
const adaptersEvery = 24

// control is what a watch remembers of one.
type control struct {
	Holders           []string // addresses
	Compared          uint64   // block of the last comparison
	Before            []string // the holders at the block BeforeAt, which were found changed at the block Changed
	BeforeAt, Changed uint64
}

// explainedBy reports whether the events since a control's last comparison lead to its new holders.
func (c *control) explainedBy(changes []layer1.Change, name string, holders []string) bool {
	since := func(fits func(layer1.Change) bool) bool {
		return slices.ContainsFunc(changes, func(e layer1.Change) bool { return e.Block > c.Compared && fits(e) })
	}
	unnamed := func(holder string) bool {
		return !slices.Contains(c.Holders, holder) && !since(func(e layer1.Change) bool { return e.Gives[name] == holder })
	}
	return !slices.ContainsFunc(holders, unnamed) &&
		(len(holders) >= len(c.Holders) || since(func(e layer1.Change) bool { return slices.Contains(e.Takes, name) }))
}

// compare adds a change for each control that differs without an event, and for each approval of a delayed owner.
func (w *ChangeWatch) compare(ctx context.Context, seen layer1.Inspection) error {
	k, head := &w.known, seen.Block
	first, compared := k.Controls[layer1.ProgramControl(1)]
	// Whoever reviews a change reviews all earlier blocks, so everything in them must be listed with it.
	fresh := slices.ContainsFunc(k.Changes, func(c layer1.Change) bool { return c.Block > first.Compared })
	all := !compared || !w.running || fresh || head.Number-first.Compared >= adaptersEvery
	if all = all || w.contract.Client().Slot(head) > 0; all {
		terms, err := w.contract.Terms(ctx, head.View())
		if err != nil {
			return err
		}
		w.version = terms.Version
	}
	now, approvals, err := w.contract.Controls(ctx, seen, w.version, all)
	if err != nil {
		return fmt.Errorf("read the contract's roles and adapters: %w", err)
	}
	for _, a := range approvals {
		if !slices.ContainsFunc(k.Changes, a.Same) {
			k.Changes = append(k.Changes, a)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(now)) {
		c, known := k.Controls[name]
		if known && !slices.Equal(c.Holders, now[name]) {
			c.Before, c.BeforeAt, c.Changed = c.Holders, c.Compared, head.Number
			if !c.explainedBy(k.Changes, name, now[name]) {
				k.Changes = append(k.Changes, layer1.Change{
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
