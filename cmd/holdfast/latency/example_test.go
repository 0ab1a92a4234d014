package latency_test

import (
	"fmt"
	"time"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/latency"
)

// Two clients count their latencies, and the report merges them.
func Example() {
	var h, other latency.Histogram
	h.Add(300 * time.Microsecond)
	h.Add(200 * time.Microsecond)
	other.Add(40 * time.Millisecond)
	h.Merge(&other)
	fmt.Println(h.Count(), "latencies; median", h.Percentile(50), "ms, maximum", h.Percentile(100), "ms")
	// Output: 3 latencies; median 0.3 ms, maximum 40 ms
}
