package node

import (
	"path/filepath"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/holdfast-rollup/holdfast/cluster/storage"
)

// collector returns a watcher's metrics. They are those of a replica that say something about L1 and the state, under
// the same names, so that the same alert rules apply.
func (w *watcherNode) collector() prometheus.Collector {
	archive := newArchiveSpace(filepath.Join(w.Dir, "archive"), storage.FileSystemOf)
	return scraper(func(out writer) {
		machine := w.follower.Machine()
		c, status := machine.Cursor(), machine.Status()
		out.flag("watcher_ready", "Whether this watcher has caught up with L1 since its start.", w.follower.Current())
		out.gauge("records", "Records of the state at the newest seal.", float64(status.Records))
		out.gauge("versions_kept", "Batches whose state is kept.", float64(len(status.Versions)))
		out.counter("rollbacks_total", "Rollbacks.", machine.Stats().Rollbacks)
		out.heads(c, status.Heads, time.Now())
		out.verdicts(c)
		out.l1Blocks(c.Follow(), time.Now())
		out.contract(c, time.Now())
		out.money(w.money, c)
		out.rebuild(&w.rebuild)
		out.archive(archive)
	})
}

// scraper is a prometheus.Collector that makes its metrics anew at each scrape.
type scraper func(writer)

// Describe implements prometheus.Collector.
func (scraper) Describe(chan<- *prometheus.Desc) {}

// Collect implements prometheus.Collector.
func (s scraper) Collect(out chan<- prometheus.Metric) { s(writer{out}) }
