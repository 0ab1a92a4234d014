package cluster

import (
	"context"
	"log/slog"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster/internal/task"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
)

// The leader times the sequencer's lease (fsm/lease.go) on its monotonic clock. Its timers begin with its term, so time
// without a leader does not count, and a failover does not end the lease. A timer only proposes a command. The state
// machine refuses that if the timer's reason is gone by then, so a late or wrong clock cannot give two sessions the
// lease.

const (
	// leasePoll is how often the leader looks at the lease, and so how late a timer may start.
	leasePoll = 20 * time.Millisecond
	// leaseStall is how late a look may be before the leader takes itself to have been suspended. It could take no
	// renewal meanwhile, so its timers begin again.
	leaseStall = time.Second
	// depositTolerance is how long a holder in checked mode may ignore a deposit that could be credited.
	depositTolerance = 10 * time.Second
)

// leaseTimer is a command that the leader will propose at a time. The zero value is stopped.
type leaseTimer struct {
	change command.LeaseChange
	due    time.Time
}

// leaseTimers are the timers of one term.
type leaseTimers struct {
	lease    leaseTimer // its expiry, or after its end the dead man's switch
	deposits leaseTimer
	looked   time.Time
}

// watchLease runs the timers until ctx ends.
func (n *Node) watchLease(ctx context.Context) {
	var timers leaseTimers
	for ctx.Err() == nil {
		status := n.machine.Status()
		var creditable uint64
		if status.Lease.Checked() {
			creditable = n.dueUntil(&status)
		}
		change, wait := timers.look(&status, creditable, time.Now())
		if wait > 0 {
			task.Sleep(ctx, wait)
			continue
		}
		change.TimeMs = n.TimeMs()
		result, err := n.Propose(ctx, command.TypeLeaseChange, change.Append(nil))
		if err == nil {
			err = result.Err
		}
		if err != nil {
			n.logger.DebugContext(ctx, "a timer of the lease had no effect", slog.Any("error", err))
			task.Sleep(ctx, leasePoll)
		}
	}
}

// dueUntil returns the index at which the due entries of the L1 queue end. A blocked entry must not be timed, because
// the holder cannot take it yet. A Machine that cannot tell has all entries timed that are deep enough on L1.
func (n *Node) dueUntil(s *fsm.Status) uint64 {
	if m, ok := n.machine.(interface{ Creditable() fsm.Creditable }); ok {
		return m.Creditable().To
	}
	return n.machine.Cursor().Creditable(s.Genesis.DepositDepth)
}

// look brings the timers up to date with the state, in which the entries of the L1 queue below an index are due. It
// returns how long to wait, or 0 and the command of a timer that is due. That timer then begins again: if the leader
// cannot commit an expiry, the holder could not commit a renewal either.
func (t *leaseTimers) look(s *fsm.Status, creditable uint64, now time.Time) (command.LeaseChange, time.Duration) {
	if now.Sub(t.looked) > leaseStall {
		*t = leaseTimers{}
	}
	t.looked = now
	t.timeLease(s, now)
	t.timeDeposits(s, creditable, now)
	wait := leasePoll
	for _, timer := range []*leaseTimer{&t.lease, &t.deposits} {
		if timer.due.IsZero() {
			continue
		}
		if !now.Before(timer.due) {
			change := timer.change
			*timer = leaseTimer{}
			return change, 0
		}
		wait = min(wait, timer.due.Sub(now))
	}
	return command.LeaseChange{}, wait
}

func (t *leaseTimers) timeLease(s *fsm.Status, now time.Time) {
	l := &s.Lease
	change, afterMs := command.LeaseChange{Action: command.LeaseSwitch, Session: l.Session}, l.GraceMs
	switch {
	case l.State == fsm.LeaseHeld:
		change.Action, change.Seen, afterMs = command.LeaseExpire, l.Renewed, l.DurationMs
	case !l.SwitchPending() || s.IntakeHalted:
		t.lease = leaseTimer{}
		return
	case l.SwitchPhase == fsm.SwitchRunning:
		afterMs = 0
	}
	if change != t.lease.change {
		t.lease = leaseTimer{change: change, due: now.Add(time.Duration(afterMs) * time.Millisecond)}
	}
}

// timeDeposits times the deposits that were creditable when the timer began. The timer outlasts a lease, so that a core
// gains no time by leading again.
func (t *leaseTimers) timeDeposits(s *fsm.Status, creditable uint64, now time.Time) {
	d := &t.deposits
	if s.Deposits >= d.change.Seen || s.IntakeHalted {
		*d = leaseTimer{}
	}
	if d.due.IsZero() && s.Deposits < creditable && !s.IntakeHalted {
		d.change, d.due = command.LeaseChange{Action: command.LeaseCredit, Seen: creditable}, now.Add(depositTolerance)
	}
	d.change.Session = s.Lease.Session
}
