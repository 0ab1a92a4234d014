package solvency_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/jepsen/simtime"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/quirk"
	"github.com/holdfast-rollup/holdfast/sync/solvency"
)

// withSlots lists further tokens, and returns a function that makes the next slot's block by a change, or an empty one
// for nil, and polls once.
func (w *world) withSlots(tokens uint32) (next func(change func()) *solvency.Report) {
	if !simtime.Active() {
		w.t.Skip("it waits for slots")
	}
	var assets []layer1.DevelopmentAsset
	for i := range tokens {
		assets = append(assets, layer1.DevelopmentAsset{Asset: 10 + i, Decimals: 6, Supply: 5})
	}
	_, err := w.bank.StockDevelopmentAssets(w.t.Context(), w.owner, assets)
	w.check(err)
	w.endpoint.With(quirk.Edited("eth_getBlockByNumber", twelveSecondsApart))
	w.monitor = w.restart()
	next = func(change func()) *solvency.Report {
		if time.Sleep(14 * time.Second); change != nil {
			change()
		} else {
			_, err = w.chain.Mine(1)
			w.check(err)
		}
		r := w.monitor.Poll(w.t.Context())
		w.check(r.Err)
		return r
	}
	for range 6 + tokens/4 {
		next(nil)
	}
	return next
}

func TestManyTokensCostOneCallABlock(t *testing.T) {
	w := newWorld(t, 2)
	w.seal(w.deposit(coin, 500))
	next, bank := w.withSlots(20), w.bank.Address()
	before := w.endpoint.Asked("eth_call")
	for range 5 {
		next(nil)
	}
	if calls := w.endpoint.Asked("eth_call") - before; calls != 5 {
		t.Errorf("%d calls in 5 blocks", calls)
	}
	const loops = 2
	for _, c := range []struct {
		signature string
		args      [][]byte
		want      solvency.Finding
	}{
		{"setBlacklisted(address,bool)", [][]byte{bank[:], number(1)}, solvency.Shortfall},
		{"setBlacklisted(address,bool)", [][]byte{bank[:], nil}, solvency.Solvent},
		{"setReading(uint8)", [][]byte{number(loops)}, solvency.Unknown},
		{"setReading(uint8)", [][]byte{nil}, solvency.Solvent},
		{"setBalance(address,uint256)", [][]byte{bank[:], number(499)}, solvency.Shortfall},
	} {
		for _, a := range next(func() { w.tell(c.signature, c.args...) }).Assets {
			if a.ID == coin && a.Finding != c.want || a.ID > coin && a.Payable != 5 {
				t.Errorf("in the block of %s %x: %+v", c.signature, c.args, a)
			}
		}
	}
}

// The token refuses payments, but not a transfer of nothing.
func TestARefusalThatNoProbeShowsIsFoundInTurn(t *testing.T) {
	w := newWorld(t, 2)
	w.seal(w.deposit(coin, 500))
	next := w.withSlots(0)
	w.endpoint.With(answersTransfers("execution reverted"))
	for range 50 {
		next(nil)
	}
	if finding, detail := w.monitor.Report().Verdict(); finding != solvency.Shortfall {
		t.Error(finding, detail)
	}
}

func answersTransfers(message string) quirk.Quirk {
	return quirk.Instead(func(q quirk.Request) *quirk.Answer {
		if q.Method == "eth_call" && strings.Contains(q.Param(0), `"0xa9059cbb`) {
			return quirk.Error(-32015, message)
		}
		return nil
	})
}

// ethrex simulates no call from a contract, and may state the balance of another block.
func TestGapsOfEthrex(t *testing.T) {
	w := newWorld(t, 2)
	bank := w.bank.Address()
	w.seal(w.deposit(coin, 500), w.deposit(ether, 3))
	w.endpoint.With(answersTransfers("Sender account 0x01 shouldn't be a contract"))
	w.endpoint.With(quirk.Edited("eth_getBalance", func(quirk.Request, []byte) []byte { return []byte(`"0x0"`) }))
	w.expect(ether, "solvent: 3 (3) of 3", "")
	w.tell("setBlacklisted(address,bool)", bank[:], number(1))
	w.expect(coin, "shortfall: 500 (500) of 0", "refuses")
}

func TestAnEndpointWithoutBundles(t *testing.T) {
	w := newWorld(t, 2)
	w.seal(w.deposit(coin, 500))
	w.endpoint.With(refusesBundles())
	w.withSlots(0)
	w.expect(coin, "solvent: 500 (500) of 500", "")
}

func twelveSecondsApart(_ quirk.Request, result []byte) []byte {
	var b map[string]any
	if json.Unmarshal(result, &b) != nil || b == nil {
		return result
	}
	number, _ := strconv.ParseUint(b["number"].(string), 0, 64)
	b["timestamp"] = fmt.Sprintf("%#x", 2_000_000_000+number*12)
	result, _ = json.Marshal(b) // it came from JSON
	return result
}

// One endpoint serves bundles, one refuses them, and one is at its rate limit.
func TestAQuorumOfSingleCalls(t *testing.T) {
	w := newWorld(t, 2)
	plain, limited := quirk.Before(t, w.chain.URL()), quirk.Before(t, w.chain.URL())
	plain.With(refusesBundles())
	limited.With(quirk.Instead(func(quirk.Request) *quirk.Answer {
		return quirk.Error(http.StatusTooManyRequests, "Too Many Requests").With(http.StatusTooManyRequests)
	}))
	client, err := layer1.NewClient(layer1.ClientConfig{
		Endpoints: []string{w.endpoint.URL, plain.URL, limited.URL}, Quorum: 2, ChainID: w.chain.ChainID(),
	})
	w.check(err)
	defer client.Close()
	head, err := client.Block(t.Context(), layer1.Latest)
	w.check(err)
	if reserves, _, err := layer1.NewContract(client, w.bank.Address()).Reserves(t.Context(), head); len(reserves) == 0 {
		t.Errorf("no reserves: %v", err)
	}
}

func refusesBundles() quirk.Quirk {
	return quirk.Instead(func(q quirk.Request) *quirk.Answer {
		if q.Method == "eth_call" && !strings.Contains(q.Param(0), `"to"`) {
			return quirk.Error(-32000, "contract creation is not allowed")
		}
		return nil
	})
}
