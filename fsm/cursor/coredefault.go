package cursor

// Unless an operator has chosen otherwise, anchoring waits for the trading core whenever one is counted. The leader
// enforces that default, and no event depends on it. So stored logs replay as before, and an upgraded cluster needs no
// new minimum version to be safe.
//
// Waiting is not enough once the core disputes a batch: it reloads, agrees, and would release the batch itself. So the
// leader sets SettingCoreRequired before it records a dispute, and the rules in core.go then keep the dispute and its
// halt until an operator ends them. The setting stays, because the cursor cannot tell it from an operator's.

// coreIsDefault reports whether neither the genesis nor the setting says if the core is required.
func (c *Cursor) coreIsDefault() bool {
	_, given := c.Setting(SettingCoreRequired, 0)
	return !given && !c.core.required
}

// AwaitsCore reports whether the leader anchors only attested batches.
func (c *Cursor) AwaitsCore() bool {
	return c.CoreRequired() || c.coreIsDefault() && c.CountingCore() != ""
}

// Anchorable returns the newest batch that the trading core lets go to L1.
func (c *Cursor) Anchorable() uint64 {
	if c.AwaitsCore() {
		return c.heads.Attested
	}
	return c.heads.Sealed
}

// HasAttestedHead reports whether the attested head means something, and so is shown among the heads.
func (c *Cursor) HasAttestedHead() bool { return c.UsesCore() || c.AwaitsCore() }

// RequireCore returns the event that keeps a dispute from ending without an operator, and whether the leader must record
// it now. next is the attestation that the leader is about to record, with its Own checksums, or nil.
func (c *Cursor) RequireCore(next *Attested) (e Configured, due bool) {
	_, disputed := c.Dispute()
	due = c.coreIsDefault() && (disputed || next != nil && c.Contests(next))
	return Configured{Setting: SettingCoreRequired, Value: 1}, due
}

// WaiveCore returns the event for a configuration that turns the default off, and whether the cursor lacks it.
func (c *Cursor) WaiveCore() (e Configured, due bool) {
	return Configured{Setting: SettingCoreRequired}, c.coreIsDefault()
}
