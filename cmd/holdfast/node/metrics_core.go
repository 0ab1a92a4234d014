package node

import (
	"strconv"
	"strings"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// cores reports the newest attestation of each trading core. The cursor keeps at most cursor.MaxCores of them.
func (w writer) cores(c *cursor.Cursor) {
	w.flag("core_required", "Whether a batch is anchored only once the trading core has attested it.", c.CoreRequired())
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
