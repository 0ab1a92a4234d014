package layer1_test

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"math/big"
	"net/http"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/ethereum/go-ethereum/core/types"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/contract"
	"github.com/holdfast-rollup/holdfast/sync/layer1/quirk"
)

var blockHash = regexp.MustCompile(`"hash":"0x[0-9a-f]{64}"`)

func withHash(block []byte, hash [32]byte) []byte {
	return blockHash.ReplaceAll(block, fmt.Appendf(nil, `"hash":"0x%x"`, hash))
}

// otherHashes answers with a false hash for every block.
func otherHashes(mark byte) quirk.Quirk {
	return quirk.Edited("eth_getBlockByNumber", func(_ quirk.Request, block []byte) []byte { return withHash(block, [32]byte{mark}) })
}

// fixedResult answers every call of a method with one value.
func fixedResult(method, value string) quirk.Quirk {
	return quirk.Edited(method, func(quirk.Request, []byte) []byte { return []byte(`"` + value + `"`) })
}

// finalityAnswer gives this answer to every request for the safe or the finalized block.
func finalityAnswer(answer *quirk.Answer) quirk.Quirk {
	return quirk.Instead(func(q quirk.Request) *quirk.Answer {
		if q.Method == "eth_getBlockByNumber" && (q.Param(0) == "finalized" || q.Param(0) == "safe") {
			return answer
		}
		return nil
	})
}

// An endpoint without finality tags answers null, or one of several errors. The follower goes on, and records no block as final
// before the chain says so.
func TestFinalityTags(t *testing.T) {
	t.Parallel()
	for name, answer := range map[string]*quirk.Answer{
		"null":           quirk.Result("null"),
		"unknown block":  quirk.Error(-39001, "Unknown block"),
		"not finalized":  quirk.Error(-32000, "finalized block not found"),
		"invalid params": quirk.Error(-32602, "invalid block tag"),
	} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t)
			r.proxy.With(finalityAnswer(answer))
			r.mine(10)
			r.poll()
			if f := r.rep.cursors().Follow(); f.Latest.Hash != r.chain.Head().Hash || f.Finalized != (cursor.BlockRef{}) {
				t.Fatalf("follow point %+v", f)
			}
			r.rep.seal(t, 1)
			r.mustCommit(1, 1)
			r.settle("committed", committed(1))
			r.proxy.Mend()
			r.mine(1)
			r.poll()
			if f := r.rep.cursors().Follow(); f.Finalized.Number != r.chain.Head().Number-finalizedDepth {
				t.Errorf("follow point %+v once the tags are there", f)
			}
		})
	}
}

// noBlocksAbove answers null for every block above a number.
func noBlocksAbove(above uint64) quirk.Quirk {
	return quirk.Edited("eth_getBlockByNumber", func(q quirk.Request, block []byte) []byte {
		if n, err := hexutil.DecodeUint64(q.Param(0)); err == nil && n > above {
			return []byte("null")
		}
		return block
	})
}

// pinHead makes an endpoint name an old block as the latest.
func (r *rig) pinHead(p *quirk.Endpoint, at uint64) {
	r.t.Helper()
	b, err := r.chain.BlockAt(at)
	if err != nil {
		r.t.Fatal(err)
	}
	parent, err := r.chain.BlockAt(at - 1)
	if err != nil {
		r.t.Fatal(err)
	}
	p.With(quirk.Edited("eth_getBlockByNumber", func(q quirk.Request, block []byte) []byte {
		if q.Param(0) != "latest" {
			return block
		}
		return fmt.Appendf(nil, `{"number":"%s","hash":"0x%x","parentHash":"0x%x","timestamp":"%s","baseFeePerGas":"0x1"}`,
			hexutil.EncodeUint64(at), b.Hash, parent.Hash, hexutil.EncodeUint64(uint64(b.TimeMs)/1000))
	}))
}

// The follower switches from an endpoint that lags to one that does not.
func TestLaggingEndpointIsLeft(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	behind := quirk.Before(t, r.chain.URL())
	r.mine(5)
	r.poll()
	old, err := r.chain.BlockAt(r.chain.Head().Number - 3)
	if err != nil {
		t.Fatal(err)
	}
	replay := quirk.Before(t, r.chain.URL())
	r.pinHead(replay, old.Number)
	r.useEndpoints(1, replay.URL, behind.URL)
	r.mine(2)
	r.poll()
	if got := r.rep.cursors().Follow().Latest; got.Hash != r.chain.Head().Hash {
		t.Errorf("follow point at %d, head %d", got.Number, r.chain.Head().Number)
	}
	// One endpoint has backends that are out of step: one serves the head, and a lagging one the blocks. That is no
	// reorganization either.
	behind.With(noBlocksAbove(r.chain.Head().Number - 2))
	r.mine(1)
	r.poll()
	if r.rep.reorgs != 0 {
		t.Errorf("%d reorganizations recorded on one chain", r.rep.reorgs)
	}
}

// A head that stands still makes the follower turn to the next endpoint.
func TestStalledEndpointIsLeft(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	good := r.chain
	r.mine(1)
	r.poll()
	head := r.rep.cursors().Follow().Latest
	still := quirk.Before(t, good.URL())
	r.pinHead(still, head.Number)
	also := quirk.Before(t, good.URL()) // stands at the same head
	r.pinHead(also, head.Number)
	r.useEndpoints(1, still.URL, also.URL, good.URL())
	r.poll()
	r.mine(3)
	r.poll()
	r.noAlarms()
	if got := r.rep.cursors().Follow().Latest; got.Hash != good.Head().Hash {
		t.Errorf("follow point at %d after the stall, head %d", got.Number, good.Head().Number)
	}
}

// An endpoint that accepts a transaction and does not pass it on does not stop anchoring, because the client sends to all
// endpoints.
func TestSendsReachEveryEndpoint(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	r.rep.seal(t, 1)
	keeper := quirk.Before(t, r.chain.URL())
	keeper.With(quirk.Instead(func(q quirk.Request) *quirk.Answer {
		if q.Method != "eth_sendRawTransaction" {
			return nil
		}
		return quirk.Result(fmt.Sprintf(`"0x%x"`, [32]byte{1}))
	}))
	r.useEndpoints(1, keeper.URL, r.proxy.URL)
	r.mustCommit(1, 1)
	r.settle("committed", committed(1))
	r.noAlarms()
}

// Two endpoints of one node both get a blob transaction, but never at the same time.
func TestBlobsAreSentInTurn(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	var sends, atOnce atomic.Int32
	var urls []string
	for range 2 {
		front := quirk.Before(t, r.chain.URL())
		front.With(quirk.Instead(func(q quirk.Request) *quirk.Answer {
			if q.Method != "eth_sendRawTransaction" {
				return nil
			}
			sends.Add(1)
			defer atOnce.Add(-1)
			if atOnce.Add(1) > 1 {
				t.Error("the node gets the transaction twice at the same time")
			}
			time.Sleep(100 * time.Millisecond) // it verifies the blobs
			return quirk.Result(fmt.Sprintf(`"0x%x"`, [32]byte{1}))
		}))
		urls = append(urls, front.URL)
	}
	client, err := layer1.NewClient(layer1.ClientConfig{
		Endpoints: urls, ChainID: r.chain.ChainID(), Quorum: 1, Timeout: 10 * time.Minute,
	})
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	if err = client.SendRaw(t.Context(), []byte{types.BlobTxType}); err != nil || sends.Load() != 2 {
		t.Errorf("%d sends: %v", sends.Load(), err)
	}
}

// A gateway that sends a transaction to a node twice answers "already known". That is no refusal: a caller that sent a new
// transaction would pay twice.
func TestKnownIsNoRefusal(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	for _, code := range []int{-32000, -32603} {
		mend := r.proxy.With(func(next quirk.Ask) quirk.Ask {
			return func(ctx context.Context, q quirk.Request) *quirk.Answer {
				a := next(ctx, q)
				if q.Method == "eth_sendRawTransaction" {
					a = quirk.Error(code, "already known")
				}
				return a
			}
		})
		before := r.used(ownerKey)
		r.pay([20]byte{1}, big.NewInt(1))
		if n := r.used(ownerKey) - before; n != 1 {
			t.Errorf("%d transactions", n)
		}
		mend()
	}
	throttled := false
	r.proxy.With(quirk.Instead(func(q quirk.Request) *quirk.Answer { // no node has it until it is sent again
		if q.Method != "eth_sendRawTransaction" || throttled {
			return nil
		}
		throttled = true
		return quirk.Error(-32005, "limit exceeded")
	}))
	r.pay([20]byte{1}, big.NewInt(1))
}

// While no node accepts a transaction, the manager does not raise its fees.
func TestNobodyToSendTo(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	r.rep.seal(t, 1)
	mend := r.proxy.With(quirk.Instead(func(q quirk.Request) *quirk.Answer {
		if q.Method != "eth_sendRawTransaction" {
			return nil
		}
		return quirk.Error(-32000, "daily quota reached")
	}))
	r.mustCommit(1, 1)
	for range 40 {
		r.mine(1)
		r.maintain()
	}
	if n := len(r.anchorAt(0).Attempts); n != 1 {
		t.Errorf("%d attempts, each dearer, that no node has seen", n)
	}
	mend()
	r.settle("committed", committed(1))
}

// numbers maps the parameter that names a block by its hash to the block's number, for the chain as it is now.
func (r *rig) numbers() map[string]string {
	all := map[string]string{}
	for n := range r.chain.Head().Number + 1 {
		if b, err := r.chain.BlockAt(n); err == nil {
			all[fmt.Sprintf(`{"blockHash":"0x%x"}`, b.Hash)] = hexutil.EncodeUint64(n)
		}
	}
	return all
}

// prune makes an endpoint forget the blocks, receipts and states below a block.
func (r *rig) prune(p *quirk.Endpoint, below uint64, answer *quirk.Answer) {
	numbers := r.numbers()
	old := func(text string) bool {
		n, err := hexutil.DecodeUint64(cmp.Or(numbers[text], text))
		return err == nil && n < below
	}
	p.With(quirk.Instead(func(q quirk.Request) *quirk.Answer {
		switch {
		case q.Method == "eth_getBlockByNumber" && old(q.Param(0)):
			return answer
		case (q.Method == "eth_call" || q.Method == "eth_getTransactionCount") && old(q.Param(1)):
			return quirk.Error(-32000, "missing trie node")
		}
		return nil
	}))
	p.With(quirk.Edited("eth_getTransactionReceipt", func(_ quirk.Request, result []byte) []byte {
		var receipt struct{ BlockNumber string }
		if json.Unmarshal(result, &receipt) == nil && old(receipt.BlockNumber) {
			return []byte("null")
		}
		return result
	}))
}

// L1 has pruned the blocks and receipts from the time of an outage. The contract's state at depth shows which anchors landed,
// and none is sent twice.
func TestPrunedHistory(t *testing.T) {
	t.Parallel()
	for name, answer := range map[string]*quirk.Answer{
		"null": quirk.Result("null"), "error": quirk.Error(4444, "pruned history unavailable"),
	} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t)
			r.rep.seal(t, 3)
			r.mustCommit(1, 1)
			if err := func() error { r.settle("committed", committed(1)); return r.verify(1, 1) }(); err != nil {
				t.Fatal(err)
			}
			r.settle("finalized", func(h cursor.Heads) bool { return h.Finalized == 1 })
			r.mustCommit(2, 2)
			for r.nonce(submitterKey) < 2 {
				r.mine(1)
			}
			r.mine(150)
			r.prune(r.proxy, r.chain.Head().Number-100, answer)
			r.failover(nil)
			r.finish()
			if b, ok := r.rep.cursors().Batch(2); !ok || b.Commit == nil || len(r.rep.headers) != 3 {
				t.Errorf("batch 2: %+v", b)
			}
			if r.nonce(submitterKey) != 3 {
				t.Errorf("%d commits on L1 for three batches", r.nonce(submitterKey))
			}
		})
	}
}

// A commit lands, the guardian reverts it, and the states of that time are pruned before the next poll. The transaction may
// have left the index too. The follower must still record that the commit landed, or reconciliation would not see the revert.
func TestRevertedWhileNobodyLooked(t *testing.T) {
	t.Parallel()
	for name, indexed := range map[string]bool{"with a receipt": true, "without": false} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t)
			r.rep.seal(t, 1)
			r.mustCommit(1, 1)
			r.mine(1)
			landed := r.chain.Head()
			r.foreignTx(guardianKey, r.contract, contract.NewHoldfast().PackRevertBatches(1, nil))
			r.mine(1 + depth)
			r.proxy.With(quirk.Instead(func(q quirk.Request) *quirk.Answer {
				switch {
				case q.Method == "eth_call" && strings.Contains(q.Param(1), fmt.Sprintf("%x", landed.Hash)):
					return quirk.Error(-32000, "missing trie node")
				case q.Method == "eth_getTransactionReceipt" && !indexed:
					return quirk.Result("null")
				}
				return nil
			}))
			r.poll()
			r.poll()
			b, _ := r.rep.cursors().Batch(1)
			if h := r.rep.cursors().Heads(); h.Committed != 1 || b.Commit.Block.Hash != landed.Hash || r.inspect(1).Committed() {
				t.Errorf("heads %+v, in flight %s, alarms %v", h, describe(r.rep.cursors()), r.alarms)
			}
			r.noAlarms()
		})
	}
}

// If an endpoint keeps no logs, the client asks the next one for commits and deposits.
func TestEndpointWithoutLogsIsLeft(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	index := r.deposit(r.listEther(), 1)
	r.rep.seal(t, 1)
	r.mustCommit(1, 1)
	r.settle("committed", committed(1))
	seen := r.inspect(1)
	var asked atomic.Int64
	r.proxy.With(quirk.Instead(func(quirk.Request) *quirk.Answer { // its rate limit does not bring the first endpoint back
		if asked.Add(1)%3 == 0 {
			return quirk.Error(429, "too many requests").With(http.StatusTooManyRequests)
		}
		return nil
	}))
	for what, answer := range map[string]*quirk.Answer{"none": quirk.Result("[]"), "refused": quirk.Error(-32000, "logs are not indexed")} {
		for read, try := range map[string]func(c *layer1.Contract) error{
			"commits": func(c *layer1.Contract) error { _, err := c.CommitOf(t.Context(), seen); return err },
			"deposits": func(c *layer1.Contract) error {
				_, err := c.Deposits(t.Context(), index, index+1, 0, seen.Block.Number)
				return err
			},
		} {
			mute := quirk.Before(t, r.chain.URL())
			mute.With(quirk.Instead(func(q quirk.Request) *quirk.Answer {
				if q.Method == "eth_getLogs" {
					return answer
				}
				return nil
			}))
			r.useEndpoints(1, mute.URL, r.proxy.URL)
			c := layer1.NewContract(r.client, r.contract)
			if err := try(c); err != nil {
				t.Errorf("%s, %s: the next endpoint is not asked: %v", read, what, err)
			}
		}
	}
}

// An endpoint on another branch has the receipt of an attempt that landed only there. The follower still finds the attempt that
// landed on the canonical chain.
func TestReceiptOfAnotherBranch(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	left := quirk.Before(t, r.chain.URL())
	r.useEndpoints(1, r.proxy.URL, left.URL)
	r.rep.seal(t, 1)
	r.mustCommit(1, 1)
	r.maintain()
	r.mineEmpty(3)
	r.maintain()
	a := r.anchorAt(0)
	if len(a.Attempts) != 2 {
		t.Fatalf("not replaced: %s", describe(r.rep.cursors()))
	}
	left.With(quirk.Edited("eth_getTransactionReceipt", func(q quirk.Request, receipt []byte) []byte {
		if q.Param(0) != hexutil.Encode(a.Attempts[0].TxHash[:]) {
			return receipt
		}
		return fmt.Appendf(nil, `{"status":"0x1","blockNumber":"0x5","blockHash":"0x%x","gasUsed":"0x5208"}`, [32]byte{7})
	}))
	r.settle("committed", committed(1))
	if got := r.anchorAt(0).TxHash; got != a.Attempts[1].TxHash {
		t.Errorf("landed %x, want the replacement", got)
	}
}

// After a long outage, one poll reaches a backend that is stuck on an abandoned branch, and finds the anchor there. That block
// is final by its number, so no reorganization takes it back. The follower looks for the anchor again.
func TestFoundOnABranchThatIsGone(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	r.rep.seal(t, 1)
	r.poll()
	r.mustCommit(1, 1)
	r.mine(1)
	landed := layer1.AtNumber(r.chain.Head().Number)
	r.mine(layer1.MaxReorg + 1)
	r.proxy.With(quirk.Edited("eth_getBlockByNumber", func(q quirk.Request, block []byte) []byte {
		if q.Param(0) != string(landed) {
			return block
		}
		return withHash(block, [32]byte{7})
	}))
	r.proxy.With(quirk.Edited("eth_getTransactionReceipt", func(_ quirk.Request, receipt []byte) []byte {
		return regexp.MustCompile(`"blockHash":"0x[0-9a-f]{64}"`).ReplaceAll(receipt, fmt.Appendf(nil, `"blockHash":"0x%x"`, [32]byte{7}))
	}))
	r.poll()
	if a := r.anchorAt(0); a.Status != cursor.StatusIncluded || a.Block.Hash != [32]byte{7} {
		t.Fatalf("in flight: %s", describe(r.rep.cursors()))
	}
	r.proxy.Mend()
	r.finish()
	if r.nonce(submitterKey) != 1 {
		t.Errorf("%d transactions for one batch", r.nonce(submitterKey))
	}
}

// Deploy reads the contract at the receipt's block, and waits if a lagging backend lacks that block.
func TestDeployBehindALaggingBackend(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	lags := quirk.Before(t, r.chain.URL())
	var missing int
	lags.With(quirk.Edited("eth_getBlockByNumber", func(q quirk.Request, block []byte) []byte {
		if q.Param(0) == "latest" || missing == 2 {
			return block
		}
		missing++
		return []byte("null")
	}))
	if d := deploy(t, r.chain, newClient(t, r.chain.ChainID(), lags.URL)); d.Contract == ([20]byte{}) || missing != 2 {
		t.Errorf("deployed at %x, %d answers without the block", d.Contract, missing)
	}
}
