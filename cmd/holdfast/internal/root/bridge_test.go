package root

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"path/filepath"
	"reflect"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
)

// bridgeFixture is a replica that credits deposits one block deep. The contract's owner is not the submitter.
type bridgeFixture struct {
	*anchoredReplica
	owner, trader string // key files
}

const (
	ownerKey = 3 + iota
	traderKey
)

func newBridgeFixture(t *testing.T) *bridgeFixture {
	t.Helper()
	chain := startChain(t, embedded.Config{Interval: 100 * time.Millisecond, SafeDepth: 20, FinalizedDepth: 40})
	x := &bridgeFixture{
		anchoredReplica: initReplica(t, chain, "--contract",
			output.AddressText(deployFirstContract(t, chain, ownerKey, "").Contract)),
		owner: writeKey(t, embedded.DevKey(ownerKey)), trader: writeKey(t, embedded.DevKey(traderKey)),
	}
	x.editConfig(t, func(c *config.Config) { c.Risk.ShallowDeposits, c.Risk.DepositDepth, c.Versions.Recent = true, 1, 1 })
	startNode(t, x.config)
	return x
}

// on returns a command's arguments with the flags for the configuration, the replica and a key.
func (x *bridgeFixture) on(key string, args ...string) []string {
	return append(args, "--config", x.config, "--endpoints", x.endpoint, "--key-file", key)
}

// withdraw submits a withdrawal until it is accepted, because the deposit may not be credited yet. It debits the first account
// that a deposit opened.
func (x *bridgeFixture) withdraw(t *testing.T, amount uint64) {
	t.Helper()
	s := openSession(t, x.endpoint)
	what := command.Transition{Kind: command.Withdraw, Account: 1 << 32, Asset: 1, Amount: amount, Address: embedded.DevAddress(traderKey)}
	for deadline := time.Now().Add(time.Minute); time.Now().Before(deadline); {
		r, err := s.Submit(t.Context(), what)
		if err != nil {
			t.Fatal(err)
		}
		if client.Accepted(r) {
			return
		}
		time.Sleep(50 * time.Millisecond) // the chain's blocks come on the real clock
	}
	t.Fatal("the deposit is not credited")
}

// The command line registers and lists an asset, then deposits, withdraws, proves and claims it. Every refusal names the next
// step.
func TestBridgeByCommand(t *testing.T) {
	t.Parallel()
	x := newBridgeFixture(t)
	list := func(key string, more ...string) []string {
		return x.on(key, append([]string{"contract", "list-token", "--asset", "1"}, more...)...)
	}
	eth := []string{"--token", "eth", "--scale", "9"}
	register := strings.Fields("market asset register --asset 1 --token eth --decimals 9 --endpoints " + x.endpoint)
	mustRefuse(t, exitcode.NotFound, "asset register", list(x.owner, eth...)...)
	mustRun(t, register...)
	mustRefuse(t, exitcode.Failed, "asset 1", register...)
	mustRefuse(t, exitcode.Usage, "--scale is 8; must be 9", list(x.owner, "--token", "eth", "--scale", "8")...)
	mustRefuse(t, exitcode.Usage, "with token eth", list(x.owner, "--token", x.contract, "--scale", "9")...)
	mustRefuse(t, exitcode.Failed, "NotOwner", list(x.trader, eth...)...)
	mustRefuse(t, exitcode.NotFound, "list-token", x.on(x.trader, "deposit", "1000", "--asset", "1")...)
	if dry := mustRun(t, list(x.owner, append(eth, "--dry-run")...)...); dry["gas"].(float64) == 0 {
		t.Errorf("%v", dry)
	}
	mustRun(t, list(x.owner, eth...)...)
	mustRefuse(t, exitcode.Failed, "listed already, with token eth", list(x.owner, eth...)...)

	eventuallyHolds(t, "a refusal names the decimals", func() bool { // it does not wait long for the replica's answer
		_, code, text := runJSON(t, x.on(x.trader, "deposit", "0.5", "--asset", "1")...)
		if code != exitcode.Usage {
			t.Fatalf("a deposit without a unit: status %d: %s", code, text)
		}
		return strings.Contains(text, "write 500000000, because asset 1 has 9 decimals")
	})
	mustRefuse(t, exitcode.Usage, "submitter's key", x.on(x.keys[0], "deposit", "1000", "--asset", "1")...)
	mustRefuse(t, exitcode.Failed, "nothing was sent",
		x.on(x.trader, "deposit", "18000000000000000000", "--asset", "1")...)
	d := mustRun(t, x.on(x.trader, "deposit", "1000", "--asset", "1", "--wait-account", "3m")...)
	if d["index"].(float64) != 0 || d["account_id"] != "4294967296" {
		t.Errorf("%v", d)
	}
	mustRun(t, x.on(x.owner, "contract", "deposits", "close", "--asset", "1")...)
	mustRefuse(t, exitcode.Failed, "closed them", x.on(x.trader, "deposit", "1000", "--asset", "1")...)
	mustRun(t, x.on(x.owner, "contract", "deposits", "open", "--asset", "1")...)
	x.withdraw(t, 400)
	mustRefuse(t, exitcode.NotFound, "9", "claim", "prove", "9", "--endpoints", x.endpoint)
	x.awaitWithdrawal(t, "proven", "finalized")
	x.checkRangeProofs(t)
	listed := mustRun(t, "claim", "list", "--endpoints", x.endpoint)["withdrawals"].([]any)
	if w := listed[0].(map[string]any); len(listed) != 1 || w["amount"] != "400" {
		t.Fatalf("%v", listed)
	}
	proof := mustRun(t, "claim", "prove", "0", "--endpoints", x.endpoint)
	x.checkProofsWithoutReplica(t, proof)
	for endpoint, want := range map[string]string{x.endpoint: "(executed, not proven)", "": "(verified on L1;"} {
		var out strings.Builder
		run(t.Context(), []string{
			"claim", "prove", "0", "--batch", fmt.Sprint(proof["batch"]), "--timeout=1m",
			"--config", x.config, "--endpoints=" + endpoint,
		}, &out, io.Discard)
		if text := out.String(); !strings.Contains(text, want) && !strings.Contains(text, "finalized") {
			t.Errorf("want %q in\n%s", want, text)
		}
	}
	claimed := mustRun(t, x.on(x.trader, "claim", "0")...)
	if claimed["batch"] != proof["batch"] || claimed["paid_to"] != output.AddressText(embedded.DevAddress(traderKey)) {
		t.Errorf("claimed %v, proved %v", claimed, proof)
	}
	mustRefuse(t, exitcode.Failed, "paid already", x.on(x.trader, "claim", "0")...)
	mustRefuse(t, exitcode.NotFound, "holdfast: no sealed batch holds withdrawal 9", x.on(x.trader, "claim", "9")...)
	x.chain.SetFault(embedded.FaultRefuse)
	mustRefuse(t, exitcode.Unreachable, "check --l1", x.on(x.trader, "deposit", "1", "--asset", "1")...)
	mustRefuse(t, exitcode.Unreachable, "check --l1", list(x.owner, append(eth, "--wait", "2s")...)...)
	x.chain.SetFault(embedded.FaultNone)

	x.rollBack(t)
	x.checkReleasedWithdrawal(t)
}

// checkProofsWithoutReplica checks that L1 and the archive give the replica's proof of the first withdrawal.
func (x *bridgeFixture) checkProofsWithoutReplica(t *testing.T, proof map[string]any) {
	t.Helper()
	alone := func(args ...string) []string {
		return append(args, "--config", x.config, "--endpoints", freeAddress(t))
	}
	batch := strconv.Itoa(int(proof["batch"].(float64)))
	for _, args := range [][]string{
		alone("claim", "prove", "0"), alone("claim", "prove", "0", "--batch", batch),
	} {
		got := mustRun(t, args...)
		if got["head"] = proof["head"]; !reflect.DeepEqual(got, proof) {
			t.Errorf("%v gives %v, the replica %v", args, got, proof)
		}
	}
	mustRefuse(t, exitcode.NotFound, "does not hold withdrawal 1",
		alone("claim", "prove", "1", "--batch", batch)...)
	mustRefuse(t, exitcode.NotFound, "--archive", "claim", "prove", "0", "--batch", batch, "--endpoints=",
		"--l1", x.chain.URL(), "--contract", x.contract)
	all := mustRun(t,
		alone("claim", "all", "--dry-run", "--signer-address", output.AddressText(embedded.DevAddress(traderKey)))...)
	if orders := all["orders"].([]any); len(orders) != 1 || orders[0].(map[string]any)["call_data"] == nil {
		t.Errorf("%v", all)
	}
	mustRefuse(t, exitcode.Failed, "version 1, which has no exits", x.on(x.trader, "exit", "request")...)
}

// checkRangeProofs checks ranges and a best price against L1, from a file and directly.
func (x *bridgeFixture) checkRangeProofs(t *testing.T) {
	t.Helper()
	file := filepath.Join(t.TempDir(), "proof")
	for name, count := range map[string]int{"balances/4294967296": 1, "best/1/bid": 0, "range/08/": 1} {
		mustRun(t, "verify", "fetch", name, "--at", "committed", "--proof-out", file, "--endpoints", x.endpoint)
		for how, what := range map[string]string{"file": file, "record": name} {
			v := mustRun(t, "verify", how, what, "--l1", x.chain.URL(), "--contract", x.contract, "--endpoints", x.endpoint)
			if len(v["records"].([]any)) != count || v["range"] == nil {
				t.Errorf("%s: %v", name, v)
			}
		}
	}
}

// checkReleasedWithdrawal waits until no replica keeps the first withdrawal's batch. The list must still name that batch, and
// the proof must come from the archive.
func (x *bridgeFixture) checkReleasedWithdrawal(t *testing.T) {
	t.Helper()
	first := func() map[string]any {
		return mustRun(t, "claim", "list", "--endpoints", x.endpoint)["withdrawals"].([]any)[0].(map[string]any)
	}
	before := first()["batch"].(float64)
	number := strconv.Itoa(int(before))
	for asset, deadline := 2, time.Now().Add(time.Minute); time.Now().Before(deadline); asset++ {
		if !keeps(t, x.endpoint, before) {
			if now := first(); now["batch"] != before || now["head"] != "finalized" {
				t.Errorf("batch %s held it: %v", number, now)
			}
			if proof := mustRun(t, "claim", "prove", "0", "--endpoints", x.endpoint); proof["batch"] != before {
				t.Errorf("batch %s held it: %v", number, proof)
			}
			return
		}
		mustRun(t, "market", "asset", "register", "--asset", strconv.Itoa(asset), "--token", "eth", "--decimals", "9",
			"--force", "--until", "sealed", "--endpoints", x.endpoint)
	}
	t.Fatal("its batch is still kept")
}

// rollBack has L1 take back a credited deposit. Then it watches the removed transitions, and acknowledges them.
func (x *bridgeFixture) rollBack(t *testing.T) {
	t.Helper()
	x.chain.Stall(true) // however slow the machine is, the deposit is not final, and no block comes before the reorganization
	mined := whenSent(t, x.chain, traderKey, func() error { _, err := x.chain.Mine(1); return err })
	block := uint64(mustRun(t, x.on(x.trader, "deposit", "5000", "--asset", "1")...)["block"].(float64))
	mined()
	if _, err := x.chain.Mine(2); err != nil {
		t.Fatal(err)
	}
	x.withdraw(t, 4000)
	depth := x.chain.Head().Number - block + 1
	if _, err := x.chain.Reorg(depth, int(depth)+2); err != nil {
		t.Fatal(err)
	}
	x.chain.Stall(false)
	watch := func(timeout string) string {
		ctx, interrupt := context.WithCancel(t.Context())
		defer interrupt()
		var errs bytes.Buffer
		out := &interrupter{at: `"4000"`, interrupt: interrupt}
		args := []string{"recover", "reverted", "watch", "--timeout", timeout, "--endpoints", x.endpoint}
		if code := run(ctx, args, out, &errs); code != exitcode.OK {
			t.Fatalf("status %d: %s", code, errs.String())
		}
		return out.text
	}
	removed := watch("1m")
	if !strings.Contains(removed, `"4000"`) {
		t.Fatalf("the withdrawal of a deposit that L1 took back is not on the stream: %s", removed)
	}
	mustRefuse(t, exitcode.Usage, "not a rollback", "recover", "reverted", "ack", "0", "--endpoints", x.endpoint)
	mustRefuse(t, exitcode.NotFound, "reverted watch", "recover", "reverted", "ack", "99", "--endpoints", x.endpoint)
	mustRun(t, "recover", "reverted", "ack", "1", "--endpoints", x.endpoint)
	if again := watch("5s"); strings.Contains(again, `"4000"`) {
		t.Errorf("an acknowledged rollback comes again: %s", again)
	}
}

// interrupter is an output that interrupts its command once the command has written the text at.
type interrupter struct {
	at, text  string
	interrupt func()
}

func (w *interrupter) Write(b []byte) (int, error) {
	if w.text += string(b); strings.Contains(w.text, w.at) {
		w.interrupt()
	}
	return len(b), nil
}
