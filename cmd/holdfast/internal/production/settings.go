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

// Configure writes the settings for a chain with 12-second blocks into c.
func Configure(c *config.Config) {
	pace.Production(c, 1)
	c.L1.Confirmations, c.L1.PollInterval = confirmations, 2*time.Second
	c.ZKVM.OverdueAfter = proofTime
	c.Consistency.VerificationInterval = blockTime
	// The proven head waits for a range to close and for its proof. Two hours of blocks match HoldfastProofsWaiting, and
	// 4,096 full batches are an hour at 20,000 transitions a second.
	c.Consistency.ToleranceThreshold = config.Tolerance{Batches: 4096, Blocks: uint64(2 * time.Hour / blockTime)}
}

// Rehearses reports whether a cluster has the production settings, but development proofs on a development chain.
func Rehearses(c *config.Config) bool {
	return c.L1.Confirmations >= confirmations && c.ZKVM.RangeAge > 0 &&
		c.ZKVM.Proofs == config.ProofsDevelopment && layer1.IsDevelopmentChain(c.L1.ChainID)
}

// Shorten shortens the waits of the production settings for a rehearsal.
func Shorten(c *config.Config) { pace.Production(c, rehearsalSpeed) }

// RehearsalNotice says how a rehearsal differs.
const RehearsalNotice = "this is a REHEARSAL, with proofs that prove nothing and shortened waits"
