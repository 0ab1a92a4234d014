package node

import (
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// cores reports the newest attestation of each trading core. The cursor keeps at most cursor.MaxCores of them.
func (w writer) cores(c *cursor.Cursor, now time.Time) {
	w.flag("core_required", "Whether a batch is anchored only once the trading core has attested it.", c.AwaitsCore())
	age := math.Inf(1)
	if d, differed := c.LastDifference(); differed {
		age = max(0, now.Sub(time.UnixMilli(d.TimeMs)).Seconds())
	}
	w.gauge("core_difference_age_seconds",
		"Time since an attestation or a claim of any trading core last differed; +Inf if none has.", age)
	w.leaseEnds(c)
	for _, a := range c.Attestations() {
		// Callers choose the names. Escaping keeps two names from becoming one label value, which would fail the
		// scrape.
		name := strings.TrimSuffix(strings.TrimPrefix(strconv.Quote(a.Core), `"`), `"`)
		w.gauge("core_batch", "Batch of a trading core's newest attestation.", float64(a.Batch), "core", name)
		w.flag("core_agrees", "Whether the checksums in a trading core's newest attestation were equal to Holdfast's.",
			a.Equal, "core", name)
		w.flag("core_counts", "Whether a trading core's attestations move the attested head; 0 for a standby.",
			a.Core == c.CountingCore(), "core", name)
	}
}

// leaseEnds reports every cause, so that the first end by a cause shows as an increase.
func (w writer) leaseEnds(c *cursor.Cursor) {
	counts := map[fsm.EndCause]uint64{}
	for _, e := range c.LeaseEnds() {
		counts[fsm.EndCause(e.Cause)] = e.Count
	}
	for _, cause := range fsm.EndCauses() {
		w.counter("lease_ends_total", "Leases of the sequencer that have ended, by cause.",
			counts[cause], "cause", string(cause))
	}
}
