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
	c.Batches.MaxAge = scaled(time.Minute)
	c.L1.CommitWait = scaled(2 * time.Minute)
	c.L1.BlobWait = scaled(4 * time.Minute) // of the oldest batch too, so it includes the wait for more batches
	c.ZKVM.RangeAge = scaled(10 * time.Minute)
}
