package manager_test

import (
	"strings"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/sync/consistency"
	"github.com/holdfast-rollup/holdfast/sync/layer1/quirk"
	"github.com/holdfast-rollup/holdfast/sync/remedy"
)

// If the endpoints serve a chain without the contract, anchoring halts until the chain is back. The halt names that cause and
// its exits.
func TestAnotherChainHaltsUntilItIsBack(t *testing.T) {
	t.Parallel()
	r := &rig{t: t, strategy: consistency.L1Wins}
	e := r.startBehindOneEndpoint()
	r.submitAndCommit(200)
	mend := e.With(quirk.Instead(func(q quirk.Request) *quirk.Answer {
		if q.Method == "eth_call" {
			return quirk.Result(`"0x"`)
		}
		return nil
	}))
	r.awaitHalt(command.ScopeAnchoring)
	for _, h := range remedy.Causes(r.cursor()) {
		if !strings.Contains(h.Reason, "another chain") || h.Exit != anotherChainExit {
			t.Errorf("%+v", h)
		}
	}
	r.eventually("the leader's own word", func() bool { return r.leader().manager.Anchorer.AnotherChain() })
	mend()
	r.eventually("anchoring goes on", func() bool { return !r.cursor().Halted(command.ScopeAnchoring) })
	r.submitAndCommit(100)
}

const anotherChainExit = "correct l1.endpoints and restart the replicas, or restore a development chain's data: " +
	"`holdfast recover reconcile`; or if the chain is gone for good, export the book, and begin a new contract " +
	"with it: `holdfast market book export --help`"
