//go:build linux

package process_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"

	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
	"github.com/holdfast-rollup/holdfast/sync/layer1/signer"
)

func exitIncidents() []incident {
	return []incident{{
		name: "exit request is ignored", fires: []string{"HoldfastExitRequestLate"},
		options: options{init: []string{"--program", "2", "--exit-deadline", "100s"}},
		cause: func(w *watched) func() {
			w.ignoreExitRequest()
			return func() { w.operate("cluster resume --scope all --reason test") }
		},
	}, {
		name: "book is not on L1", fires: []string{"HoldfastRebuildAtRisk"}, standing: true, book: true,
		options: options{init: []string{"--rollup"}, env: []string{"HOLDFAST_CONSISTENCY_VERIFICATION_INTERVAL=1s"}},
		prepare: func(w *watched) { // the publisher has no ether
			for _, r := range w.replicas {
				key := filepath.Join(filepath.Dir(r.config), "publisher.key")
				must(w.t, errors.Join(os.Remove(key), signer.WriteRawKey(key, [32]byte{1})))
			}
		},
		cause: func(w *watched) func() {
			return func() {
				w.operate("backup checkpoint publish --key-file keys/guardian --config cluster/node1/holdfast.yaml")
			}
		},
	}, {
		name: "contract is frozen", fires: []string{"HoldfastContractFrozen"}, spares: []string{"HoldfastDivergence"},
		options: options{init: []string{"--program", "2", "--exit-deadline", "1s"}},
		cause: func(w *watched) func() {
			w.ignoreExitRequest()
			resumeFinality, before := w.stopFinality(), w.l1.Head().Number
			await(w.t, "the freeze", w.freeze)
			return func() { // only a reorg ends a freeze
				w.l1.Stall(true)
				depth := w.l1.Head().Number - before
				_, err := w.l1.Reorg(depth, int(depth)+1)
				must(w.t, err)
				w.l1.DropPending() // or L1 would mine the freeze again
				w.l1.Stall(false)
				resumeFinality()
			}
		},
	}}
}

func (w *watched) stranger() layer1.Signer {
	signer, err := signer.NewKey(embedded.DevKey(strangerKey))
	must(w.t, err)
	return signer
}

// ignoreExitRequest requests an exit while intake is halted.
func (w *watched) ignoreExitRequest() {
	w.operate("contract list-token --asset 1 --token eth --scale 9 --key-file keys/guardian " +
		"--config cluster/node1/holdfast.yaml")
	w.operate("cluster halt --scope intake --drain finalized --reason test")
	_, err := w.contract.Send(w.t.Context(), w.stranger(), w.contract.RequestExitOrder(1, 1))
	must(w.t, err)
}

// freeze tries to freeze the contract by its first entry.
func (w *watched) freeze(ctx context.Context) error {
	seen, err := w.contract.Inspect(ctx, 0, layer1.Latest)
	if err != nil {
		return err
	}
	if seen.State.LastVerified == 0 {
		return errors.New("no batch is verified")
	}
	_, err = w.contract.Send(ctx, w.stranger(), w.contract.FreezeOrder(0))
	return err
}
