package production_test

import (
	"context"
	"math/big"
	"net/http"
	"sync"
	"testing"
	"time"

	"github.com/ethereum/go-ethereum/params"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/pace"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/counterpart"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
	"github.com/holdfast-rollup/holdfast/sync/layer1/quirk"
)

// tenASecond is a provider's rate limit.
func tenASecond(int) quirk.Quirk {
	var mu sync.Mutex
	asked := map[int64]int{}
	return quirk.Instead(func(quirk.Request) *quirk.Answer {
		mu.Lock()
		defer mu.Unlock()
		second := time.Now().Unix()
		if asked[second]++; asked[second] > 10 {
			return quirk.Error(http.StatusTooManyRequests, "Too Many Requests").With(http.StatusTooManyRequests)
		}
		return nil
	})
}

// A guardian and a user share limited endpoints with a cluster of 50 tokens, while blocks are full and finality stalls.
// Then a fork comes while a blob commit is pending.
func TestOnABusyChain(t *testing.T) {
	if must(counterpart.Chosen()) != counterpart.Geth {
		t.Skip("needs geth: make test-full STEPS=geth")
	}
	const fork = 40
	x := deploy(t, counterpart.Geth, embedded.Config{Interval: slot, SafeDepth: 2, FinalizedDepth: 4, AmsterdamBlock: fork}, 50)
	crowd := func(gwei int64) {
		c := counterpart.Conditions{MissEvery: 9, Epoch: 4, FinalityStalls: gwei > 0}
		if gwei > 0 {
			c.CrowdTip = big.NewInt(gwei * params.GWei)
		}
		must(c, counterpart.SetConditions(x.chain, c))
	}
	await := func(what string, done func() bool) {
		for began := time.Now(); !done(); time.Sleep(time.Second) {
			if time.Since(began) > 40*slot {
				t.Fatalf("no %s; the heads are %+v", what, x.progress().Heads())
			}
		}
	}
	reach := func(block uint64) { await("block", func() bool { return x.chain.Head().Number >= block }) }
	crowd(0)
	urls := x.providers(tenASecond)
	c := x.settings(urls)
	pace.Production(c, 6)
	x.open(c)
	await("commit", func() bool { return x.progress().Heads().Committed > 0 })

	crowd(2)
	reach(x.chain.Head().Number + 2)
	send := func(key int, order layer1.Order, blocks uint64) {
		ctx, cancel := context.WithTimeout(t.Context(), 20*slot)
		defer cancel()
		before := must(x.contract.Client().Block(ctx, layer1.Latest))
		r := must(layer1.NewContract(x.dial(2, urls...), x.contract.Address()).Send(ctx, devSigner(key), order))
		full := must(x.contract.Client().Block(ctx, layer1.AtNumber(r.Block))).BaseFee.Cmp(before.BaseFee) > 0
		if t.Logf("%s: %d blocks", order.Name, r.Block-before.Number); r.Block > before.Number+blocks || !full {
			t.Errorf("%s may take %d blocks; the base fee has risen: %t", order.Name, blocks, full)
		}
	}
	send(userKey, x.contract.RequestExitOrder(1, 1), 10)
	send(guardianKey, x.contract.PauseOrder(), 3)
	crowd(0)
	must(x.contract.Send(t.Context(), devSigner(ownerKey), x.contract.UnpauseOrder()))

	reach(fork - 6)
	crowd(60) // above the cap on an anchor's tip
	reach(fork - 1)
	waiting := uint64(0)
	for _, a := range x.progress().Anchors(cursor.Commit) {
		if a.Status == cursor.StatusPending {
			waiting = a.Last
		}
	}
	if head := x.chain.Head().Number; waiting == 0 || head >= fork {
		t.Fatalf("at block %d, batch %d is pending", head, waiting)
	}
	reach(fork)
	crowd(0)
	await("finality after the fork", func() bool { return x.progress().Heads().Finalized >= waiting })
}
