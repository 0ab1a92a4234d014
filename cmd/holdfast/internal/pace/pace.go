// Package pace has the production settings for batches, commits and ranges: those with which a cluster can pay for its
// proofs and its gas. deploy/manual/reference/figures.md has their daily costs.
package pace

import (
	"time"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
)

// Production writes the production settings into c. They need proofs, program 2 and contract 2. It divides every time
// by speed, which is 1 except in a run in compressed time.
func Production(c *config.Config, speed float64) {
	scaled := func(d time.Duration) time.Duration { return time.Duration(float64(d) / speed) }
	full := config.ProductionDefault()
	c.Batches.MaxAge, c.ZKVM.RangeAge = scaled(full.Batches.MaxAge), scaled(full.ZKVM.RangeAge)
	c.L1.CommitWait, c.L1.BlobWait = scaled(full.L1.CommitWait), scaled(full.L1.BlobWait)
}
