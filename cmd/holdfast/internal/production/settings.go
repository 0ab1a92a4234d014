package production

import (
	"time"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/pace"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

const (
	blockTime = 12 * time.Second
	// confirmations is deeper than the reorgs that Ethereum has in normal operation.
	confirmations = 3
	// proofTime is how long a real proof may take before that counts as lag.
	proofTime = time.Hour
	// rehearsalSpeed is by how much a rehearsal shortens the waits for batches, commits and ranges.
	rehearsalSpeed = 60
)

// Rehearses reports whether a cluster has the production settings, but development proofs on a development chain.
func Rehearses(c *config.Config) bool {
	return c.L1.Confirmations >= confirmations && c.ZKVM.RangeAge > 0 &&
		c.ZKVM.Proofs == config.ProofsDevelopment && layer1.IsDevelopmentChain(c.L1.ChainID)
}

// Shorten shortens the waits of the production settings for a rehearsal.
func Shorten(c *config.Config) { pace.Production(c, rehearsalSpeed) }

// RehearsalNotice says how a rehearsal differs.
const RehearsalNotice = "this is a REHEARSAL, with proofs that prove nothing and shortened waits"
