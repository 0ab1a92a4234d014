package node

import (
	"testing"

	"github.com/prometheus/client_golang/prometheus"
)

// peer is a collector of one figure about a peer.
type peer string

func (peer) Describe(chan<- *prometheus.Desc) {}

func (p peer) Collect(out chan<- prometheus.Metric) {
	writer{out}.gauge("lag", "Test.", 1, "peer", string(p))
}

// Control characters and invalid UTF-8 in a label are escaped, so they break neither a scrape nor a terminal.
func TestLabelsAreText(t *testing.T) {
	r := prometheus.NewPedanticRegistry()
	r.MustRegister(peer("n\x1b[2J\u202e\n\xff"))
	families, err := r.Gather()
	if err != nil {
		t.Fatal(err)
	}
	if got, want := families[0].GetMetric()[0].GetLabel()[0].GetValue(), `n\x1b[2J\u202e\n\xff`; got != want {
		t.Errorf("the label is %q, want %q", got, want)
	}
}
