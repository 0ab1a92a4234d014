package layer1_test

import (
	"context"
	"encoding/json"
	"errors"
	"math/big"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/ethereum/go-ethereum/common/hexutil"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/anchoring"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
	"github.com/holdfast-rollup/holdfast/sync/layer1/quirk"
)

const depositorKey = 7

// listEther lists ether on the rig's contract, with one gwei as the listed unit.
func (r *rig) listEther() *layer1.Contract {
	c := layer1.NewContract(r.client, r.contract)
	whileMining(r.t, r.chain, func(ctx context.Context) error {
		_, err := c.Send(ctx, devSigner(r.t, ownerKey), c.ListTokenOrder(1, [20]byte{}, 9))
		return err
	})
	return c
}

func (r *rig) deposit(c *layer1.Contract, gwei int64) (index uint64) {
	whileMining(r.t, r.chain, func(ctx context.Context) (err error) {
		amount := new(big.Int).Mul(big.NewInt(gwei), big.NewInt(1e9))
		index, _, err = c.Deposit(ctx, devSigner(r.t, depositorKey), [20]byte{}, embedded.DevAddress(depositorKey), amount)
		return err
	})
	return index
}

// Invariant 10: the cursor gets every deposit once, with the asset that the contract lists. A reorganization removes a deposit,
// and it returns with the same hash when it is mined again.
func TestDepositsAreRecorded(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	c := r.listEther()
	if n, known, err := r.client.TokenDecimals(t.Context(), [20]byte{}, layer1.Latest); n != 18 || !known || err != nil {
		t.Errorf("decimals of ether: %d %v %v", n, known, err)
	}
	if _, known, err := r.client.TokenDecimals(t.Context(), r.contract, layer1.Latest); known || err != nil {
		t.Errorf("decimals of a contract that is no token: %v %v", known, err)
	}
	for i := range uint64(3) {
		if got := r.deposit(c, int64(i)+10); got != i {
			t.Fatalf("deposit %d has index %d", i, got)
		}
	}
	r.poll()
	r.poll()
	in := r.rep.cursors().Inbox()
	held, err := c.InboxAt(t.Context(), 3, layer1.Latest)
	if err != nil || in.To != 3 || held.Length != 3 || in.ToHash != held.Hash {
		t.Fatalf("recorded %+v, L1 has %+v: %v", in, held, err)
	}
	last, _ := r.rep.cursors().Deposit(2)
	if last.Asset != 1 || last.Amount != 12 || last.Address != embedded.DevAddress(depositorKey) || last.Block.TimeMs == 0 {
		t.Errorf("deposit %+v", last)
	}
	if n := r.proxy.Asked("eth_getLogs"); n > 4 && os.Getenv(profileEnv) == "" { // a make may refuse some
		t.Errorf("%d queries of logs", n)
	}

	deep := r.chain.Head().Number - last.Block.Number + 1
	if _, err := r.chain.Reorg(deep, int(deep)+1); err != nil {
		t.Fatal(err)
	}
	r.poll()
	if got := r.rep.cursors().Inbox(); got.To != 2 {
		t.Errorf("%d deposits are recorded after the reorganization", got.To)
	}
	r.mine(2) // from the pool
	r.poll()
	again, _ := r.rep.cursors().Deposit(2)
	if again.Hash != last.Hash || again.Block == last.Block {
		t.Errorf("the deposit came back as %+v, was %+v", again, last)
	}
	r.noAlarms()
}

// The contract's own state shows when an endpoint leaves logs out, or returns those of another block. The follower then records
// nothing.
func TestLogsThatLackDeposits(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	c := r.listEther()
	r.deposit(c, 5)
	r.deposit(c, 6)
	logs := func(edit func([]map[string]any) []map[string]any) {
		r.proxy.Mend()
		r.proxy.With(quirk.Edited("eth_getLogs", func(_ quirk.Request, result []byte) []byte {
			var logs []map[string]any
			if err := json.Unmarshal(result, &logs); err != nil {
				t.Error(err)
			}
			out, err := json.Marshal(edit(logs))
			if err != nil {
				t.Error(err)
			}
			return out
		}))
	}
	for name, edit := range map[string]func([]map[string]any) []map[string]any{
		"none":      func([]map[string]any) []map[string]any { return []map[string]any{} },
		"the first": func(l []map[string]any) []map[string]any { return l[1:] },
		"the last":  func(l []map[string]any) []map[string]any { return l[:len(l)-1] },
	} {
		logs(edit)
		if err := r.follower.Poll(t.Context()); !errors.Is(err, layer1.ErrInboxLogs) {
			t.Errorf("%s left out: %v", name, err)
		}
	}
	logs(func(l []map[string]any) []map[string]any {
		l[0]["transactionHash"], l[0]["blockHash"] = l[1]["transactionHash"], l[1]["blockHash"]
		return l
	})
	if err := r.follower.Poll(t.Context()); err == nil {
		t.Error("a deposit of another block was recorded")
	}
	if in := r.rep.cursors().Inbox(); in.To != 0 {
		t.Errorf("%d deposits recorded", in.To)
	}
	r.proxy.Mend()
	r.poll()
	if in := r.rep.cursors().Inbox(); in.To != 2 {
		t.Errorf("%d deposits recorded by an honest endpoint", in.To)
	}
}

// If a leader dies between two records of deposits, the next leader records the rest.
func TestRecordingDepositsIsResumable(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	c := r.listEther()
	r.deposit(c, 5)
	r.poll()
	r.deposit(c, 6)
	crash := errors.New("crash")
	r.rep.refuse = func(ev cursor.Event) error {
		if _, ok := ev.(cursor.Deposited); ok {
			return crash
		}
		return nil
	}
	if err := r.follower.Poll(t.Context()); !errors.Is(err, crash) {
		t.Errorf("poll: %v", err)
	}
	r.rep.refuse = nil
	r.follower = r.newFollower() // another leader
	r.poll()
	if in := r.rep.cursors().Inbox(); in.To != 2 {
		t.Errorf("%d deposits recorded", in.To)
	}
}

// A reorganization that no parent hash shows replaces a recorded deposit, or moves it to another block. The follower detects it
// by the deposit's own block, and records the queue anew.
func TestMissedReorgOfADeposit(t *testing.T) {
	t.Parallel()
	for name, replaced := range map[string]bool{"another amount": true, "another block": false} {
		t.Run(name, func(t *testing.T) {
			r := newRigOn(t, embedded.Config{SafeDepth: 150, FinalizedDepth: 150})
			r.mine(150)
			c := r.listEther()
			r.deposit(c, 5)
			r.poll()
			was, _ := r.rep.cursors().Deposit(0)
			if _, err := r.chain.Reorg(r.chain.Head().Number-was.Block.Number+1, 1); err != nil {
				t.Fatal(err)
			}
			amount := was.Amount
			if replaced {
				r.chain.DropPending()
				amount++
				r.deposit(c, int64(amount))
			}
			r.mine(90)
			r.followBlindly()
			if err := r.follower.Poll(t.Context()); err == nil || r.rep.reorgs != 1 {
				t.Fatalf("poll: %v, %d reorganizations", err, r.rep.reorgs)
			}
			r.poll()
			r.onChain()
			if d, ok := r.rep.cursors().Deposit(0); !ok || d.Amount != amount || d.Block == was.Block {
				t.Errorf("recorded %+v, was %+v", d, was)
			}
		})
	}
}

// A backend on another branch lacks the newest deposit. Waiting may fix that, so the follower reports an InboxForkError only if
// the deposit is still missing at depth.
func TestQueueOfAnotherBranch(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	c := r.listEther()
	r.deposit(c, 5)
	r.poll()
	word := regexp.MustCompile(`^"0x[0-9a-f]{64}"$`)
	r.proxy.With(quirk.Edited("eth_call", func(_ quirk.Request, result []byte) []byte {
		return word.ReplaceAll(result, []byte(`"0x`+strings.Repeat("0", 64)+`"`))
	}))
	r.client.Forget()
	var fork *anchoring.InboxForkError
	if err := r.follower.Poll(t.Context()); err == nil || errors.As(err, &fork) {
		t.Errorf("poll: %v", err)
	}
	r.mine(depth)
	if err := r.follower.Poll(t.Context()); !errors.As(err, &fork) || fork.Held != [32]byte{} {
		t.Errorf("poll at depth: %v", err)
	}
	r.proxy.Mend()
	r.poll()
	r.onChain()
}

// Endpoints refuse queries of logs for their range or for the length of the answer, each by its own limits. The client still
// finds deposits and batches.
func TestQueriesOfLogsThatAreRefused(t *testing.T) {
	t.Parallel()
	for name, refusal := range map[string]*quirk.Answer{
		"range":    quirk.Error(-32602, "block range is too wide"),
		"results":  quirk.Error(-32005, "query returned more than 10000 results"),
		"too long": quirk.Result("[" + strings.Repeat(" ", 17<<20) + "]"),
	} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t)
			c := r.listEther()
			r.deposit(c, 5)
			r.rep.seal(t, 2)
			r.mustCommit(1, 1)
			r.settle("committed", committed(1))
			r.mustCommit(2, 2)
			r.deposit(c, 6)
			r.settle("committed", committed(2))
			r.rep = newReplicated() // a new follower reads everything at once
			r.follower = r.newFollower()
			r.proxy.With(quirk.Instead(func(q quirk.Request) *quirk.Answer {
				var filter struct{ FromBlock, ToBlock hexutil.Uint64 }
				if q.Method != "eth_getLogs" || json.Unmarshal(q.Params[0], &filter) == nil && filter.ToBlock-filter.FromBlock < 3 {
					return nil
				}
				return refusal
			}))
			r.poll()
			if in := r.rep.cursors().Inbox(); in.To != 2 {
				t.Errorf("%d deposits recorded", in.To)
			}
			if h, err := c.History(t.Context(), layer1.Latest); err != nil || len(h.Commits) != 2 {
				t.Errorf("%d commits: %v", len(h.Commits), err)
			}
			if e, err := c.CommitOf(t.Context(), r.inspect(1)); err != nil || e.Number != 1 {
				t.Errorf("commit of batch 1: %+v, %v", e, err)
			}
		})
	}
}
