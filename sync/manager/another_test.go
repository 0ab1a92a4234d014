package manager_test

import (
	"strings"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/sync/consistency"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/quirk"
)

// An L1 without the contract that was followed halts anchoring, under its name and with its exits, until the chain is back.
func TestAnotherChainHaltsUntilItIsBack(t *testing.T) {
	t.Parallel()
	var e *quirk.Endpoint
	r := &rig{t: t, strategy: consistency.L1Wins}
	r.clientOf = func(string) *layer1.Client {
		if e == nil {
			e = quirk.Before(t, r.chain.URL())
		}
		c, err := layer1.NewClient(layer1.ClientConfig{Endpoints: []string{e.URL}, ChainID: r.chain.ChainID(), Timeout: 5 * time.Second})
		r.check(err)
		t.Cleanup(c.Close)
		return c
	}
	newRigFrom(r, nil)
	r.committed(200)
	mend := e.With(quirk.Instead(func(q quirk.Request) *quirk.Answer {
		if q.Method == "eth_call" {
			return quirk.Result(`"0x"`)
		}
		return nil
	}))
	r.halted(command.ScopeAnchoring)
	for _, h := range r.leader().machine.Cursor().Halts() {
		if !strings.Contains(h.Reason, "another chain") || h.Exit != layer1.AnotherChainExit {
			t.Errorf("%+v", h)
		}
	}
	r.eventually("the leader's own word", func() bool { return r.leader().manager.Anchorer.AnotherChain() })
	mend()
	r.eventually("anchoring goes on", func() bool { return !r.leader().machine.Cursor().Halted(command.ScopeAnchoring) })
	r.committed(100)
}
