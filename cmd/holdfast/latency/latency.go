// Package latency computes percentiles of latencies in bounded memory, however long a load runs.
//
//	var h latency.Histogram
//	h.Add(300 * time.Microsecond)
//	h.Percentile(50) // 0.3, in milliseconds
//
// A Histogram has 256 buckets for each power of two of microseconds (the layout of HdrHistogram). So a percentile is at
// most 0.4 % below the true latency. Below 512 µs, and at 100 %, it is exact.
//
// A Histogram is not safe for concurrent use. Give each goroutine its own, and [Histogram.Merge] them at the end.
package latency

import (
	"math/bits"
	"time"
)

const (
	linear = 512 // latencies below this many microseconds have a bucket each
	steps  = 256 // buckets for each power of two above linear
)

// Histogram counts latencies. The zero value is empty.
type Histogram struct {
	counts []uint64 // grows to the largest bucket in use, at most to 55 * steps
	total  uint64
	max    uint64 // microseconds
}

// Add counts one latency. A negative one counts as 0.
func (h *Histogram) Add(d time.Duration) {
	us := uint64(max(d, 0).Microseconds())
	i := bucket(us)
	if i >= len(h.counts) {
		h.counts = append(h.counts, make([]uint64, i+1-len(h.counts))...)
	}
	h.counts[i]++
	h.total++
	h.max = max(h.max, us)
}

// Merge adds the latencies of other.
func (h *Histogram) Merge(other *Histogram) {
	if n := len(other.counts); n > len(h.counts) {
		h.counts = append(h.counts, make([]uint64, n-len(h.counts))...)
	}
	for i, n := range other.counts {
		h.counts[i] += n
	}
	h.total += other.total
	h.max = max(h.max, other.max)
}

// Count returns the number of latencies.
func (h *Histogram) Count() uint64 { return h.total }

// Percentile returns the p-th percentile in milliseconds, for 0 <= p <= 100. It returns 0 if the histogram is empty.
func (h *Histogram) Percentile(p int) float64 {
	if h.total == 0 {
		return 0
	}
	if p >= 100 {
		return float64(h.max) / 1000
	}
	rank := (h.total - 1) * uint64(max(p, 0)) / 100 // rank of the wanted latency, from 0
	for i, n := range h.counts {
		if rank < n {
			return float64(least(i)) / 1000
		}
		rank -= n
	}
	return float64(h.max) / 1000
}

func bucket(us uint64) int {
	if us < linear {
		return int(us)
	}
	shift := bits.Len64(us) - bits.Len64(linear-1)
	return shift*steps + int(us>>shift)
}

// least returns the smallest latency of a bucket, in microseconds.
func least(bucket int) uint64 {
	if bucket < linear {
		return uint64(bucket)
	}
	shift := bucket/steps - 1
	return uint64(bucket-shift*steps) << shift
}
