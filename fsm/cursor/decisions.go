package cursor

import "slices"

// Decisions returns a cursor without batches that has only what operators and safeguards have decided. Its encoding
// does not change as batches pass through the layers.
func (c *Cursor) Decisions() *Cursor {
	d := &Cursor{
		haltSet: c.haltSet, rollbacks: c.rollbacks, settings: c.settings, outflows: c.outflows, symbols: c.symbols,
		core: coreRecord{required: c.core.required, name: c.core.name, holder: c.core.holder}, shared: true,
		holders: holderRecord{tenures: c.holders.tenures},
		reverts: revertRecord{stored: c.reverts.stored, open: c.reverts.open},
	}
	d.unshare()
	if v, disputed := c.Dispute(); disputed {
		d.verdicts = []VerdictRecord{{Verdict: v}}
	}
	for i, r := range d.rollbacks {
		d.rollbacks[i].Evidence, d.rollbacks[i].RemovedHashes = nil, slices.Clone(r.RemovedHashes)
		for k, hash := range r.RemovedHashes {
			if b := c.record(r.To + 1 + uint64(k)); b != nil && b.HeaderHash == hash {
				d.rollbacks[i].RemovedHashes[k] = Hash{} // it was adopted from L1 again
			}
		}
	}
	return d
}

// Inherit replaces the decisions of a recovered cursor by those of another, before [Cursor.Renew]. It leaves out the
// halts of the ended kinds, and a dispute about a batch above newest. The decisions come from another log with another
// clock, so their indices and times are moved back to at, if they are later. A record that halts share stays, but no
// longer names a recovery without L1: this recovery adds that halt itself if it applies.
func (c *Cursor) Inherit(from *Cursor, ended []HaltKind, newest uint64, at Context) {
	d := from.Decisions()
	c.unshare()
	c.haltSet, c.settings, c.symbols = d.haltSet, d.settings, d.symbols
	c.removeHalts(func(h HaltRecord) bool { return slices.Contains(ended, h.Kind) && !h.NamesOthers() })
	for i, h := range c.halts {
		h.Index, h.TimeMs = min(h.Index, at.Index), min(h.TimeMs, at.TimeMs)
		c.halts[i] = h.confirmedByL1()
	}
	for _, r := range d.rollbacks[min(len(c.rollbacks), len(d.rollbacks)):] {
		r.Index, r.TimeMs = min(r.Index, at.Index), min(r.TimeMs, at.TimeMs)
		c.rollbacks, c.revertedAck = append(c.rollbacks, r), r.Number // what it removed can no longer be read
	}
	c.verdicts, c.core.differs, c.core.holder = nil, 0, d.core.holder
	c.holders.tenures = d.holders.tenures
	if v, disputed := d.Dispute(); disputed && v.Batch <= newest {
		c.core.differs = v.Batch
		c.setVerdict(v, at)
	}
	c.outflows = nil
	for _, o := range d.outflows {
		c.outflows = append(c.outflows, outflow{asset: o.asset, daily: o.daily})
		for _, h := range o.hours {
			ms := min(h.hour*hourMs, at.TimeMs)
			c.CountOutflow(o.asset, h.withdrawn, false, ms)
			c.CountOutflow(o.asset, h.forced, true, ms)
		}
	}
}
