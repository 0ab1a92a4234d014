package recovery_test

import (
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/quirk"
	"github.com/holdfast-rollup/holdfast/sync/recovery"
)

// Without the archive, every reader finds the batches at an endpoint that has no index of transactions.
func TestNoReaderNeedsAnIndex(t *testing.T) {
	for name, read := range map[string]func(*world) error{
		"l1": func(w *world) error {
			_, _, err := w.run("latest", "", func(c *recovery.Config) { c.TakeOver = nil })
			return err
		},
		"range": func(w *world) error {
			span, err := recovery.PlanSpan(t.Context(), w.config(""), spanOf(at(0), at(w.ms), t.TempDir()+"/range"))
			if err == nil {
				_, err = span.Run(t.Context())
			}
			return err
		},
	} {
		w := newWorld(t, da.ProviderCalldata, batch.PayloadTransitions)
		w.batches(2)
		w.anchor(2)
		w.loseArchive()
		w.dropTransactionIndex()
		if err := read(w); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func (w *world) dropTransactionIndex() {
	w.through(quirk.Instead(func(q quirk.Request) *quirk.Answer {
		if q.Method != "eth_getTransactionByHash" {
			return nil
		}
		return quirk.Result("null")
	}))
}

// through reads L1 from now on at an endpoint with a quirk.
func (w *world) through(q quirk.Quirk) {
	t := w.t
	t.Helper()
	proxy := quirk.Before(t, w.chain.URL())
	proxy.With(q)
	var err error
	w.client, err = layer1.NewClient(layer1.ClientConfig{
		Endpoints: []string{proxy.URL}, ChainID: w.chain.ChainID(), Timeout: time.Minute,
	})
	w.check(err)
	t.Cleanup(w.client.Close)
	w.contract = layer1.NewContract(w.client, w.contract.Address())
	w.open()
}
