package layer1_test

import (
	"cmp"
	"context"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"os"
	"sort"
	"strconv"
	"sync/atomic"
	"testing"
	"time"

	"github.com/ethereum/go-ethereum/accounts/abi"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/ethereum/go-ethereum/core/types"

	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/contract"
	"github.com/holdfast-rollup/holdfast/sync/layer1/quirk"
)

// longChain is a scripted endpoint of a chain with many blocks, and with commits and deposits in some of them.
type longChain struct {
	t        *testing.T
	abi      *abi.ABI
	address  common.Address
	head     uint64
	commits  []uint64 // block of batch i+1 at i
	deposits []uint64
	logs     atomic.Int64      // queries
	most     int64             // queries of logs that are answered
	others   atomic.Int64      // requests
	reverted map[uint64]uint64 // by block, the number of a batch whose commit there was reverted
	recent   uint64            // how many blocks back states are kept; 0 for all
}

func until(blocks []uint64, at uint64) uint64 {
	return uint64(sort.Search(len(blocks), func(i int) bool { return blocks[i] > at }))
}

// proofBlocks is how long after its commit a batch is verified.
const proofBlocks = 25

func (c *longChain) verified(at uint64) uint64 { return until(c.commits, at-min(at, proofBlocks)) }

func word(n uint64) (h [32]byte) {
	binary.BigEndian.PutUint64(h[24:], n)
	return h
}

func (c *longChain) pack(args abi.Arguments, values ...any) []byte {
	out, err := args.Pack(values...)
	if err != nil {
		c.t.Error(err)
	}
	return out
}

func (c *longChain) answer(q quirk.Request) *quirk.Answer {
	var at hexutil.Uint64
	if q.Method != "eth_getLogs" {
		c.others.Add(1)
		time.Sleep(time.Millisecond)
	}
	switch q.Method {
	case "eth_chainId":
		return quirk.Result(`"0x539"`)
	case "eth_getBlockByNumber":
		if at = hexutil.Uint64(c.head); q.Param(0) != "latest" {
			_ = at.UnmarshalText([]byte(q.Param(0)))
		}
		text, _ := json.Marshal(map[string]any{"number": at, "hash": common.Hash(word(uint64(at) + 1)), "parentHash": common.Hash(word(uint64(at))), "timestamp": at * 12})
		return quirk.Result(string(text))
	case "eth_call":
		return c.call(q)
	case "eth_getLogs":
		return c.events(q)
	}
	return quirk.Error(-32601, "the method does not exist")
}

func (c *longChain) call(q quirk.Request) *quirk.Answer {
	var args struct{ Input hexutil.Bytes }
	var at hexutil.Uint64
	if err := json.Unmarshal(q.Params[0], &args); err != nil {
		c.t.Error(err)
	}
	if at.UnmarshalText([]byte(q.Param(1))) != nil {
		at = hexutil.Uint64(c.head)
	}
	if c.recent > 0 && uint64(at)+c.recent < c.head {
		return quirk.Error(-32000, "missing trie node")
	}
	method, err := c.abi.MethodById(args.Input)
	if err != nil {
		c.t.Fatal(err)
	}
	var out []byte
	switch method.Name {
	case "createdBlock":
		out = c.pack(method.Outputs, uint64(1))
	case "genesisRoot":
		out = c.pack(method.Outputs, [32]byte{})
	case "inspect":
		n, last := binary.BigEndian.Uint64(args.Input[28:]), until(c.commits, uint64(at))
		state := contract.HoldfastState{LastCommitted: last, LastVerified: c.verified(uint64(at)), LastHash: word(last), InboxLength: until(c.deposits, uint64(at))}
		hash := [32]byte{}
		if n <= last {
			hash = word(n)
		}
		out = c.pack(method.Outputs, state, hash)
	default:
		c.t.Errorf("%s is called", method.Name)
	}
	return quirk.Result(`"` + hexutil.Encode(out) + `"`)
}

func (c *longChain) events(q quirk.Request) *quirk.Answer {
	var f struct{ FromBlock, ToBlock hexutil.Uint64 }
	if err := json.Unmarshal(q.Params[0], &f); err != nil {
		c.t.Error(err)
	}
	if c.logs.Add(1) > c.most {
		return quirk.Error(-32601, "the test allows no further query")
	}
	if f.ToBlock-f.FromBlock >= 10 {
		return quirk.Error(-32600, "up to a 10 block range")
	}
	time.Sleep(time.Duration(f.ToBlock-f.FromBlock+1) * time.Millisecond)
	logs := []types.Log{}
	add := func(name string, block uint64, topics []common.Hash, values ...any) {
		e := c.abi.Events[name]
		logs = append(logs, types.Log{
			Address: c.address, Topics: append([]common.Hash{e.ID}, topics...), Data: c.pack(e.Inputs.NonIndexed(), values...),
			BlockNumber: block, BlockHash: word(block + 1), TxHash: word(block),
		})
	}
	for block := uint64(f.FromBlock); block <= uint64(f.ToBlock); block++ {
		if n := until(c.commits, block); n > 0 && c.commits[n-1] == block {
			add("BatchCommitted", block, []common.Hash{word(n)}, word(n), word(n), contract.DaRef{Provider: 1, Codec: 1, Extra: []byte{}})
		}
		if n := c.verified(block); n > 0 && c.commits[n-1]+proofBlocks == block {
			add("BatchVerified", block, []common.Hash{word(n)}, word(n), word(n))
		}
		if n, ok := c.reverted[block]; ok {
			add("BatchCommitted", block, []common.Hash{word(n)}, word(n), word(^n), contract.DaRef{Extra: []byte{}})
			add("BatchReverted", block, []common.Hash{word(n)}, word(^n))
		}
	}
	for n := until(c.deposits, uint64(f.FromBlock)-1); n < until(c.deposits, uint64(f.ToBlock)); n++ {
		add("Deposited", c.deposits[n], []common.Hash{word(n), {}}, common.Address{}, uint64(5), word(n+1))
	}
	text, err := json.Marshal(logs)
	if err != nil {
		c.t.Error(err)
	}
	return quirk.Result(string(text))
}

// newLongChain has 40 commits and deposits, far apart. recent is how many states it keeps; 0 for all.
func newLongChain(t *testing.T, head, recent uint64) *longChain {
	t.Helper()
	parsed, err := contract.HoldfastMetaData.ParseABI()
	if err != nil {
		t.Fatal(err)
	}
	c := &longChain{t: t, abi: parsed, address: common.Address{7}, head: head, recent: recent, most: 2000}
	for i := range uint64(40) {
		c.commits = append(c.commits, 100+i*i*head/1700)
		c.deposits = append(c.deposits, 50+i*head/50)
	}
	return c
}

// reader is a new client's view of the contract, with these quirks before the chain.
func (c *longChain) reader(quirks ...quirk.Quirk) *layer1.Contract {
	answer := quirk.Instead(c.answer)(nil)
	for _, q := range quirks {
		answer = q(answer)
	}
	endpoint := quirk.Before(c.t, "")
	endpoint.With(func(quirk.Ask) quirk.Ask { return answer })
	return layer1.NewContract(newClient(c.t, 1337, endpoint.URL), c.address)
}

// sealed states that each batch was sealed so many blocks before its commit.
func (c *longChain) sealed(before int64) layer1.SealTimes {
	return func(_ context.Context, n uint64, hash [32]byte) (int64, bool) {
		return (int64(c.commits[n-1]) - before) * 12_000, hash == word(n)
	}
}

func (c *longChain) report(what string, began time.Time) {
	c.t.Logf("%s: %s, %d queries of logs, %d other requests", what, time.Since(began).Round(time.Millisecond), c.logs.Swap(0), c.others.Swap(0))
}

func (c *longChain) checkHistory(r *layer1.Contract) {
	c.t.Helper()
	defer c.report(fmt.Sprintf("history of %d commits", len(c.commits)), time.Now())
	h, err := r.History(c.t.Context(), layer1.Latest)
	if err != nil || len(h.Commits) != len(c.commits) {
		c.t.Fatalf("history of %d commits: %v", len(h.Commits), err)
	}
	for i, e := range h.Commits {
		if e.Block != c.commits[i] || e.HeaderHash != word(e.Number) {
			c.t.Fatalf("batch %d is in block %d, want %d", i+1, e.Block, c.commits[i])
		}
	}
}

func (c *longChain) checkCommit(r *layer1.Contract, n uint64) {
	c.t.Helper()
	defer c.report(fmt.Sprintf("commit of batch %d", n), time.Now())
	seen, err := r.Inspect(c.t.Context(), n, layer1.Latest)
	if err != nil {
		c.t.Fatal(err)
	}
	if e, err := r.CommitOf(c.t.Context(), seen); err != nil || e.Block != c.commits[n-1] {
		c.t.Fatalf("commit of batch %d: %+v, %v", n, e, err)
	}
}

func (c *longChain) checkDeposit(r *layer1.Contract, i uint64) {
	c.t.Helper()
	defer c.report(fmt.Sprintf("deposit of %d blocks ago", c.head-c.deposits[i]), time.Now())
	if found, err := r.Deposits(c.t.Context(), i, i+1, 1, c.head); err != nil || found[0].Block.Number != c.deposits[i] {
		c.t.Fatalf("deposit %d: %v, %v", i, found, err)
	}
}

// The client finds a history, a deposit and an old batch on a chain of ten million blocks without reading every block. The
// endpoint returns the logs of ten blocks at a time, and takes a millisecond for each.
func TestHistoryOfALongChain(t *testing.T) {
	t.Parallel()
	t.Run("all states", func(t *testing.T) {
		c := newLongChain(t, 10_000_000, 0)
		r := c.reader()
		c.checkCommit(r, 2)
		c.checkHistory(r)
		c.checkDeposit(r, 3)
	})
	t.Run("128 states", func(t *testing.T) {
		c := newLongChain(t, 10_000_000, 128)
		c.deposits = append(c.deposits, c.head-7200, c.head-5)
		c.reverted = map[uint64]uint64{c.commits[20] + 1: 22, c.commits[20] + 2: 22}
		r := c.reader()
		c.checkCommit(r.Hinted(c.sealed(3)), 2)
		c.checkHistory(r.Hinted(c.sealed(3)))
		c.checkDeposit(r, 40)
		c.checkDeposit(r, 41)
	})
}

// A commit that the guardian has reverted is found too, although no state shows it. Otherwise it would pass for one that a
// reorganization has removed, and be sent again.
func TestRevertedCommitIsFound(t *testing.T) {
	t.Parallel()
	c := newLongChain(t, 3000, 0)
	c.commits, c.deposits, c.reverted = []uint64{100}, nil, map[uint64]uint64{2700: 2}
	r := c.reader()
	seen, err := r.Inspect(t.Context(), 2, layer1.Latest)
	if err != nil {
		t.Fatal(err)
	}
	seen.HeaderHash = word(^uint64(2))
	if e, err := r.CommitOf(t.Context(), seen); err != nil || e.Block != 2700 {
		t.Errorf("%+v, %v", e, err)
	}
}

// An endpoint without logs does not show that a batch was never committed.
func TestGapsHideNoCommit(t *testing.T) {
	t.Parallel()
	c := newLongChain(t, 1000, 128)
	c.commits, c.deposits, c.reverted = []uint64{100}, nil, map[uint64]uint64{300: 2}
	lacking := func(method string) string {
		endpoint := quirk.Before(t, "")
		endpoint.With(quirk.Instead(func(q quirk.Request) *quirk.Answer {
			if q.Method == method {
				return quirk.Result("[]")
			}
			return c.answer(q)
		}))
		return endpoint.URL
	}
	r := layer1.NewContract(newClient(t, 1337, lacking("eth_getLogs"), lacking("")), c.address)
	seen, err := r.Inspect(t.Context(), 2, layer1.Latest)
	if err != nil {
		t.Fatal(err)
	}
	seen.HeaderHash = word(^uint64(2))
	if found, err := layer1.CommitsFrom(r, t.Context(), seen, 265); err != nil || len(found) != 1 {
		t.Errorf("the first endpoint has no logs: %d commits, %v", len(found), err)
	}
}

// A hint that leads past a commit costs time but changes no result, even if a reverted commit of that number was read.
func TestWrongHints(t *testing.T) {
	t.Parallel()
	c := newLongChain(t, 3000, 128)
	c.commits = []uint64{100, 1000, 2000}
	for _, reverted := range []map[uint64]uint64{nil, {101: 2}} {
		c.reverted = reverted
		r := c.reader().Hinted(func(ctx context.Context, n uint64, hash [32]byte) (int64, bool) {
			if n == 2 {
				return c.sealed(-500)(ctx, n, hash)
			}
			return c.sealed(3)(ctx, n, hash)
		})
		c.checkCommit(r, 2)
		c.checkHistory(r)
	}
}

// With a commit in every tenth block all logs are read. HOLDFAST_SCAN_BLOCKS sets the chain's length, for a measurement.
func TestScanOfEveryBlock(t *testing.T) {
	t.Parallel()
	head, err := strconv.ParseUint(cmp.Or(os.Getenv("HOLDFAST_SCAN_BLOCKS"), "5000"), 10, 64)
	if err != nil {
		t.Fatal(err)
	}
	c := busyChain(t, head)
	c.checkHistory(c.reader())
}

func busyChain(t *testing.T, head uint64) *longChain {
	t.Helper()
	c := newLongChain(t, head, 128)
	c.commits, c.most = nil, int64(head)
	for block := uint64(5); block < head; block += 10 {
		c.commits = append(c.commits, block)
	}
	return c
}

// A scan leaves no block out if some of its concurrent queries are refused, in either direction.
func TestScanUnderARateLimit(t *testing.T) {
	t.Parallel()
	c := busyChain(t, 2000)
	var asked atomic.Int64
	r := c.reader(quirk.Instead(func(q quirk.Request) *quirk.Answer {
		if q.Method == "eth_getLogs" && asked.Add(1)%23 == 0 {
			return quirk.Error(429, "too many requests")
		}
		return nil
	}))
	c.checkHistory(r)
	if _, err := r.Deposits(t.Context(), 0, 40, 1, c.head); err != nil {
		t.Error(err)
	}
}

// The watcher of a frozen contract asks only for the verified batches.
func TestCommitsUpToALoweredBatch(t *testing.T) {
	t.Parallel()
	c := newLongChain(t, 100, 0)
	c.commits, c.deposits = []uint64{10, 20, 90}, nil
	r := c.reader()
	seen, err := r.Inspect(t.Context(), 0, layer1.Latest)
	if err != nil {
		t.Fatal(err)
	}
	seen.State.LastCommitted, seen.State.LastHash = 2, word(2)
	for _, recent := range []uint64{0, 1, 50} {
		if commits, err := r.CommitsAfter(t.Context(), seen, 1, recent); err != nil || len(commits) != 1 || commits[0].Block != 20 {
			t.Errorf("from block %d: %+v, %v", recent, commits, err)
		}
	}
}
