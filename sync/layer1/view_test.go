package layer1_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math/big"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
	"github.com/holdfast-rollup/holdfast/sync/layer1/quirk"
	"github.com/holdfast-rollup/holdfast/sync/solvency"
)

// fronts puts new endpoints before the chain, and has the rig use them.
func (r *rig) fronts(quorum, n int) (all []*quirk.Endpoint) {
	var urls []string
	for range n {
		e := quirk.Before(r.t, r.chain.URL())
		all, urls = append(all, e), append(urls, e.URL)
	}
	r.useEndpoints(quorum, urls...)
	return all
}

// always gives one answer to every call of a method.
func always(method string, answer *quirk.Answer) quirk.Quirk {
	return quirk.Instead(func(q quirk.Request) *quirk.Answer {
		if q.Method == method {
			return answer
		}
		return nil
	})
}

// stateAt answers the calls whose block parameter begins with a prefix from the state of another block.
func stateAt(prefix string, block uint64) quirk.Quirk {
	return quirk.Instead(func(q quirk.Request) *quirk.Answer {
		if q.Method == "eth_call" && strings.HasPrefix(q.Param(1), prefix) {
			q.Params[1] = json.RawMessage(strconv.Quote(hexutil.EncodeUint64(block)))
		}
		return nil
	})
}

// A false log is never recorded: the contract's state exposes it even without a quorum, and the next endpoint is asked.
func TestFalseLogsCreditNothing(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	c := r.listEther()
	early := r.chain.Head()
	r.deposit(c, 1000)
	r.poll()
	want, _ := r.rep.cursors().Deposit(0)
	forged := want
	forged.Amount = 999e9
	for name, lie := range map[string]map[string]any{
		"amount": {"data": fmt.Sprintf("0x%064x%064x%x", 0, forged.Amount, forged.Extend(cursor.Hash{}))},
		"block":  {"blockNumber": hexutil.Uint64(early.Number), "blockHash": common.Hash(early.Hash)},
	} {
		for quorum := 1; quorum <= 2; quorum++ {
			r.reset()
			liar := r.fronts(quorum, 3)[0]
			liar.With(quirk.Edited("eth_getLogs", func(_ quirk.Request, result []byte) []byte {
				var logs []map[string]any
				_ = json.Unmarshal(result, &logs)
				for _, l := range logs {
					maps.Copy(l, lie)
				}
				result, _ = json.Marshal(logs)
				return result
			}))
			if err := r.follower.Poll(t.Context()); err != nil && quorum == 1 {
				r.poll()
			}
			if got, _ := r.rep.cursors().Deposit(0); got != want || liar.Asked("eth_getLogs") == 0 {
				t.Errorf("false %s, quorum %d: recorded %+v", name, quorum, got)
			}
		}
	}
}

// A read at a view is of that block, or fails.
func TestViewsNameTheirBlock(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	before := r.chain.Head().Number
	r.rep.seal(t, 1)
	r.mustCommit(1, 1)
	r.settle("committed", committed(1))
	r.fronts(1, 1)[0].With(stateAt("0x", before))
	if !r.inspect(1).Committed() {
		t.Error("a backend of another branch answered for the block's number")
	}
	r.fronts(1, 2)[0].With(always("eth_call", quirk.Result(`"0x"`)))
	r.inspect(1) // an empty answer does not deny the contract
	old := r.fronts(1, 1)[0]
	old.With(quirk.Instead(func(q quirk.Request) *quirk.Answer {
		if strings.HasPrefix(q.Param(1), "{") {
			return quirk.Error(-32000, "Invalid params: invalid type: map, expected a string")
		}
		return nil
	}))
	seen := r.inspect(1) // by number
	asked := old.Asked("eth_call")
	if r.inspect(1); old.Asked("eth_call") != asked {
		t.Error("an answer by hash is not cached")
	}
	if _, err := r.chain.Reorg(1, 2); err != nil {
		t.Fatal(err)
	}
	old.With(stateAt("{", seen.Block.Number)) // as ethrex resolves a hash
	_, err := layer1.NewContract(r.client, r.contract).Listings(t.Context(), seen.Block)
	if !errors.Is(err, layer1.ErrReorged) {
		t.Errorf("a read at an orphan: %v", err)
	}
}

// One endpoint's word decides nothing under a quorum, not even that something is absent.
func TestALoneRefusalIsNoFact(t *testing.T) {
	t.Parallel()
	r := newRigFor(t, embedded.Config{}, 2)
	for _, lie := range []*quirk.Answer{quirk.Error(3, "execution reverted"), quirk.Result(`"0x"`)} {
		r.fronts(2, 2)[0].With(always("eth_call", lie))
		terms, err := layer1.NewContract(r.client, r.contract).Terms(t.Context(), layer1.Latest)
		if err == nil || errors.Is(err, layer1.ErrNoContract) {
			t.Errorf("version %d, %v", terms.Version, err)
		}
	}
}

// An ordinary node lacks old states and the index of old transactions. If it lacks old logs too, the error says so.
func TestOrdinaryNodesAreEnough(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	r.rep.seal(t, 1)
	r.finish()
	old := r.inspect(1).Block
	r.rep.seal(t, 1)
	r.finish()
	node, numbers := r.fronts(1, 1)[0], r.numbers()
	node.With(always("eth_getTransactionByHash", quirk.Result("null")))
	node.With(quirk.Instead(func(q quirk.Request) *quirk.Answer {
		if numbers[q.Param(1)] == hexutil.EncodeUint64(old.Number) {
			return quirk.Error(-32000, "historical state is not available")
		}
		return nil
	}))
	c := layer1.NewContract(r.client, r.contract)
	if n, err := c.VerifiedAt(t.Context(), old, r.inspect(0)); n != 1 || err != nil || node.Asked("eth_getLogs") == 0 {
		t.Errorf("%d batches verified at a pruned block: %v", n, err)
	}
	if h, err := c.HeaderOf(t.Context(), 1); err != nil || h.Hash() != r.rep.headers[0].Hash() {
		t.Errorf("header without an index: %v", err)
	}
	for _, gone := range []*quirk.Answer{quirk.Result("[]"), quirk.Error(4444, "pruned history unavailable")} {
		node.With(always("eth_getLogs", gone))
		if _, err := c.History(t.Context(), layer1.Latest); !strings.Contains(fmt.Sprint(err), "add an endpoint") {
			t.Errorf("expired history: %v", err)
		}
	}
}

// Neither missing logs nor a downtime hide a change of a role or an adapter, and no event is reported twice.
func TestNothingHidesAChange(t *testing.T) {
	t.Parallel()
	r := newRigFor(t, embedded.Config{SafeDepth: safeDepth, FinalizedDepth: finalizedDepth}, 2)
	path, c := filepath.Join(t.TempDir(), "contract.json"), layer1.NewContract(r.client, r.contract)
	afterRestart := func(want string, orders ...layer1.Order) *solvency.ChangeWatch {
		t.Helper()
		for _, o := range orders {
			r.foreignTx(ownerKey, r.contract, o.Data)
			r.mine(6)
		}
		w := solvency.OpenChangeWatch(c, path)
		w.Poll(t.Context())
		changes, err := w.Recent(0)
		got := ""
		for _, change := range changes {
			got += change.Text + ";"
		}
		if !regexp.MustCompile("^"+strings.ReplaceAll(want, ";", "[^;]*;")+"$").MatchString(got) || err != nil {
			t.Fatalf("%q, %v; want %q", got, err, want)
		}
		return w
	}
	guardian := func(a byte) layer1.Order {
		return c.RolesOrder(embedded.DevAddress(submitterKey), embedded.DevAddress(proverKey), [20]byte{a})
	}
	r.pause(true)
	r.mine(1)
	afterRestart("")
	want := "RolesChanged;ProgramScheduled;OwnershipOffered;"
	afterRestart(want, guardian(0xab), c.ScheduleProgramOrder(3, r.contract), c.OfferOwnershipOrder([20]byte{0xcd}))
	r.proxy.With(always("eth_getLogs", quirk.Result("[]")))
	want += "StateDiffers guardian;StateDiffers version=3;"
	afterRestart(want, guardian(2), c.RetireProgramOrder(3))
	r.proxy.With(quirk.Edited("eth_getBlockByNumber", func(_ quirk.Request, block []byte) []byte {
		return bytes.Replace(block, []byte(`"timestamp":"0x`), []byte(`"timestamp":"0x1`), 1) // years later
	}))
	r.mine(1)
	if afterRestart(want).PausedSince() == 0 {
		t.Error("the pause is not shown")
	}
}

// Spending is what the anchors cost, whatever else moves the balance, and a replica that knows nothing finds it again.
func TestSpendingIsCountedFromReceipts(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	account, c := embedded.DevAddress(submitterKey), layer1.NewContract(r.client, r.contract)
	balance := func() *big.Int {
		b, err := r.client.Balance(t.Context(), account, layer1.Latest)
		if err != nil {
			t.Fatal(err)
		}
		return b
	}
	expect := func(s *layer1.Spending, now layer1.Inspection, cur *cursor.Cursor, want *big.Int) {
		t.Helper()
		var err error
		for more := true; more; {
			more, err = s.Poll(t.Context(), now, cur)
		}
		if got, _ := s.Spent(account); got.Cmp(want) != 0 || err != nil {
			t.Errorf("%s wei spent, %v; want %s", got, err, want)
		}
	}
	running, fees := layer1.NewSpending(c), balance()
	expect(running, r.inspect(0), cursor.New(), new(big.Int))
	r.rep.seal(t, 3)
	r.mustCommit(1, 1)
	r.mustCommit(2, 3)
	r.settle("committed", committed(3))
	fees.Sub(fees, balance())
	r.pay(account, big.NewInt(5e18))
	now := r.inspect(0)
	expect(running, now, cursor.New(), fees)
	expect(layer1.NewSpending(c), now, cursor.New(), fees)
	r.proxy.With(always("eth_getLogs", quirk.Result("[]")))
	expect(layer1.NewSpending(c), now, r.rep.cursors(), fees)
	now.Block.TimeMs += (25 * time.Hour).Milliseconds()
	expect(running, now, r.rep.cursors(), new(big.Int))
}

// The commit of a batch is searched anew until the batch is finalized, and never after that.
func TestFinalCommitsAreCached(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	r.rep.seal(t, 1)
	r.finish()
	r.rep.seal(t, 1)
	r.mustCommit(2, 2)
	r.settle("committed", committed(2))
	c := layer1.NewContract(r.client, r.contract)
	for i, n := range []uint64{1, 1, 2, 2} {
		before := r.proxy.Asked("eth_getLogs")
		e, err := c.CommitOfBatch(t.Context(), n)
		if cached := r.proxy.Asked("eth_getLogs") == before; err != nil || e.Number != n || cached != (i == 1) {
			t.Errorf("read %d, of batch %d: cached %t, %v", i, n, cached, err)
		}
	}
}

// An answer by number may be a sibling's, even if it equals the parent's.
func TestViewsByNumberAreAlwaysChecked(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	node := r.fronts(1, 1)[0]
	node.With(quirk.Instead(func(q quirk.Request) *quirk.Answer {
		if strings.HasPrefix(q.Param(1), "{") {
			return quirk.Error(-32000, "Invalid params: invalid type: map, expected a string")
		}
		return nil
	}))
	r.inspect(0)
	r.mine(1)
	head, err := r.client.Block(t.Context(), layer1.Latest)
	if err != nil {
		t.Fatal(err)
	}
	node.With(otherHashes(1))
	_, err = layer1.NewContract(r.client, r.contract).Inspect(t.Context(), 0, head.View())
	if !errors.Is(err, layer1.ErrReorged) {
		t.Errorf("a read at an orphan: %v", err)
	}
}

// A cached state that lacks a deposit is read again before it counts as a fork of the queue.
func TestCachedStateForksNoQueue(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	c := r.listEther()
	before := r.chain.Head().Number
	r.deposit(c, 5)
	r.poll()
	r.mine(depth)
	r.proxy.With(stateAt("{", before))
	r.inspect(0)
	r.proxy.Mend()
	if err := r.follower.Poll(t.Context()); err != nil {
		t.Error(err)
	}
}
