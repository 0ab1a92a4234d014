package cursor

import (
	"cmp"
	"math"
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm/command"
)

// An operator may limit how much of an asset is withdrawn in a day, which bounds what a stolen sequencer key can take.
//
// Withdrawals are summed by the hour of the log's time, and count for the rest of that hour and the 24 hours after it.
// So no period of 24 hours exceeds the limit, which a counter that is reset at midnight would allow twice over. The
// sums start when an asset gets a limit, and survive a change of it. A rollback does not reduce them.

const (
	// MaxWithdrawalLimits is the number of assets that can have a limit.
	MaxWithdrawalLimits = 1024

	hourMs      = 3_600_000
	windowHours = 24
)

// WithdrawalLimited states that an operator set an asset's daily withdrawal limit, or with Unset removed it.
type WithdrawalLimited struct {
	Asset uint32
	Daily uint64 // in the asset's units; 0 stops all withdrawals, and stands with Unset
	Unset bool
}

func (e *WithdrawalLimited) fields(c *codec) {
	c.u32(&e.Asset)
	c.uint(&e.Daily)
	c.flag(&e.Unset)
}

func (e WithdrawalLimited) apply(c *Cursor, _ Context) error {
	i, found := c.findOutflow(e.Asset)
	switch {
	case e.Asset == 0, e.Unset && e.Daily != 0:
		return ErrMalformed
	case e.Unset && !found:
		return errRepeat
	case e.Unset:
		c.outflows = slices.Delete(c.outflows, i, i+1)
	case found:
		c.outflows[i].daily = e.Daily
	case len(c.outflows) == MaxWithdrawalLimits:
		return ErrMalformed
	default:
		c.outflows = slices.Insert(c.outflows, i, outflow{asset: e.Asset, daily: e.Daily})
	}
	return nil
}

// Outflow is an asset's daily withdrawal limit, and the amounts that have left within the last day.
type Outflow struct {
	Asset     uint32
	Daily     uint64
	Withdrawn uint64 // by withdrawals, which the limit applies to
	Forced    uint64 // by forced exits, which it does not
}

// outflow is the stored form of an Outflow.
type outflow struct {
	asset uint32
	daily uint64
	hours []hourlyOutflow // oldest first; replaced, never written
}

type hourlyOutflow struct {
	hour              int64 // since the Unix epoch
	withdrawn, forced uint64
}

// recent returns the hours that still count.
func (o *outflow) recent(nowMs int64) []hourlyOutflow {
	hours := o.hours
	for len(hours) > 0 && hours[0].hour < nowMs/hourMs-windowHours {
		hours = hours[1:]
	}
	return hours
}

func (o *outflow) at(nowMs int64) Outflow {
	sum := Outflow{Asset: o.asset, Daily: o.daily}
	for _, h := range o.recent(nowMs) {
		sum.Withdrawn, sum.Forced = saturatingAdd(sum.Withdrawn, h.withdrawn), saturatingAdd(sum.Forced, h.forced)
	}
	return sum
}

func saturatingAdd(a, b uint64) uint64 { return a + min(b, math.MaxUint64-a) }

func (c *Cursor) findOutflow(asset uint32) (i int, found bool) {
	return slices.BinarySearchFunc(c.outflows, asset, func(o outflow, id uint32) int { return cmp.Compare(o.asset, id) })
}

// Outflows returns the assets that have a limit, by id, at a time of the log.
func (c *Cursor) Outflows(nowMs int64) []Outflow {
	all := make([]Outflow, len(c.outflows))
	for i := range c.outflows {
		all[i] = c.outflows[i].at(nowMs)
	}
	return all
}

// MayWithdraw reports whether a withdrawal stays within its asset's limit.
func (c *Cursor) MayWithdraw(asset uint32, amount uint64, nowMs int64) bool {
	i, limited := c.findOutflow(asset)
	if !limited {
		return true
	}
	o := c.outflows[i].at(nowMs)
	return amount <= o.Daily-min(o.Withdrawn, o.Daily)
}

// CountOutflow adds an accepted withdrawal or forced exit to its asset's sums, if the asset has a limit.
func (c *Cursor) CountOutflow(asset uint32, amount uint64, forced bool, nowMs int64) {
	i, limited := c.findOutflow(asset)
	if !limited {
		return
	}
	hours := slices.Clone(c.outflows[i].recent(nowMs))
	if len(hours) == 0 || hours[len(hours)-1].hour != nowMs/hourMs {
		hours = append(hours, hourlyOutflow{hour: nowMs / hourMs})
	}
	if h := &hours[len(hours)-1]; forced {
		h.forced = saturatingAdd(h.forced, amount)
	} else {
		h.withdrawn = saturatingAdd(h.withdrawn, amount)
	}
	c.unshare()
	c.outflows[i].hours = hours
}

func (c *codec) outflows(p *[]outflow) {
	list(c, p, MaxWithdrawalLimits, 6, func(c *codec, o *outflow) {
		c.u32(&o.asset)
		c.uint(&o.daily)
		list(c, &o.hours, windowHours+1, 10, func(c *codec, h *hourlyOutflow) {
			c.ms(&h.hour)
			c.uint(&h.withdrawn)
			c.uint(&h.forced)
		})
	})
	if c.r == nil {
		return
	}
	for i, o := range *p {
		ordered := i == 0 || (*p)[i-1].asset < o.asset
		for k := 1; k < len(o.hours); k++ {
			ordered = ordered && o.hours[k-1].hour < o.hours[k].hour
		}
		if !ordered {
			c.r.Fail(command.ErrValue)
		}
	}
}
