package fsm

import (
	"fmt"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

// If a lease has ended and no successor comes within its grace time, the leader runs the dead man's switch that the
// holder chose. The switch consists of ordinary transitions, so it is executed and proved like any order. Each command
// makes a bounded number of them, and finds its work in the state alone, so any leader can continue. A Lead or a
// release stops the switch where it is. It waits while intake is halted.

// SwitchPhase says how far the dead man's switch of an ended lease has come. Its values never change their meaning.
type SwitchPhase uint8

// The phases.
const (
	SwitchArmed   SwitchPhase = iota // the grace time runs
	SwitchRunning                    // further steps follow at once
	SwitchDone
	switchPhases
)

// switchStep is the most transitions of one step.
const switchStep = 1024

// SwitchPending reports whether the dead man's switch will run unless a successor comes.
func (l *Lease) SwitchPending() bool {
	return l.State == LeaseEnded && l.Switch != command.SwitchOff && l.SwitchPhase != SwitchDone
}

// stepSwitch makes the next transitions of the dead man's switch.
func (a *applier) stepSwitch(c command.LeaseChange, result *Result) error {
	r, l := a.r, &a.r.lease
	switch {
	case !l.SwitchPending() || l.Session != c.Session:
		result.Err = ErrStaleTimer
		return nil
	case r.cursor.Halted(cursor.ScopeIntake):
		result.Err = ErrIntakeHalted
		return nil
	}
	var err error
	if result.Err, err = a.reserve(switchStep, cancelCost); err != nil || result.Err != nil {
		return err
	}
	r.clamp(c.TimeMs)
	if l.SwitchPhase == SwitchArmed {
		l.SwitchPhase = SwitchRunning
		r.auditLease("has no successor: the dead man's switch begins, " + l.Switch.String())
	}
	step, err := r.switchTransitions()
	if err != nil {
		return err
	}
	r.beginRecording()
	for i := range step {
		if err = a.execute(step[i]); err != nil {
			return fmt.Errorf("dead man's switch: %w", err)
		}
	}
	a.endOwn()
	if len(step) < switchStep {
		l.SwitchPhase = SwitchDone
		r.auditLease("has no successor: the dead man's switch is done")
	}
	return nil
}

// switchTransitions returns the first switchStep transitions that the dead man's switch has yet to make.
func (r *replica) switchTransitions() (step []command.Transition, err error) {
	err = state.AscendMarkets(r.store, func(id uint32, m state.Market) bool {
		switch {
		case r.lease.Switch == command.SwitchCancelOnly && m.Status == command.Open:
			step = append(step, statusUpdate(id, &m, command.CancelOnly))
		case r.lease.Switch == command.SwitchCancelAll && m.Status != command.Halted:
			for _, side := range []command.Side{command.Bid, command.Ask} {
				for k, o, ok := r.store.Best(id, side); ok && len(step) < switchStep; k, o, ok = r.store.After(k) {
					step = append(step, command.Transition{Kind: command.Cancel, Account: o.Account, Order: k.ID})
				}
			}
		}
		return len(step) < switchStep
	})
	return step, err
}
