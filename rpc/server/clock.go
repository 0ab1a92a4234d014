package server

import (
	"time"

	"github.com/holdfast-rollup/holdfast/cluster"
)

// agreedTimeMs returns the time by the voters' clocks, against which a replica measures the ages that it reports. Its
// own clock may be wrong. The log's time would not do either: after an outage it is behind, and stays so without a quorum.
func agreedTimeMs(c cluster.Clock) int64 { return time.Now().Add(-c.Skew).UnixMilli() }
