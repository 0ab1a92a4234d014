package root

import (
	"bytes"
	"context"
	"encoding/hex"
	"fmt"
	"io"
	"math/big"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/arg"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/payout"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
)

// eventuallyHolds waits until a condition holds.
func eventuallyHolds(t *testing.T, what string, holds func() bool) {
	t.Helper()
	// L1 runs on the real clock
	for deadline := time.Now().Add(scriptTimeout); !holds(); time.Sleep(50 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("%s: not within %v", what, scriptTimeout)
		}
	}
}

// startWatcher runs `holdfast exit watcher` until the test ends, and returns its addresses once it is ready.
func startWatcher(t *testing.T, args ...string) (rpc, site string) {
	t.Helper()
	rpc, site = freeAddress(t), freeAddress(t)
	ctx, stop := context.WithCancel(context.WithoutCancel(t.Context()))
	var log bytes.Buffer
	ended := make(chan int)
	go func() {
		ended <- run(ctx, append([]string{"exit", "watcher", "--rpc", rpc, "--http", site, "--poll", "50ms"}, args...),
			io.Discard, &log)
	}()
	t.Cleanup(func() {
		if stop(); <-ended != exitcode.OK {
			t.Errorf("the watcher failed: %s", &log)
		}
	})
	eventuallyHolds(t, "the watcher is ready",
		func() bool { return strings.HasPrefix(pageText(t, site, "/readyz"), "ok") })
	return rpc, site
}

// pageText returns a page, or the error of its request.
func pageText(t *testing.T, site, path string) string {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+site+path, http.NoBody)
	if err != nil {
		t.Fatal(err)
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return err.Error()
	}
	defer resp.Body.Close() //nolint:errcheck // read only
	text, _ := io.ReadAll(resp.Body)
	return string(text)
}

// The operator funded a book and left before the first batch. An address with two accounts, and a depositor without
// one, get their money from the genesis root.
func TestExitWithoutAnyBatch(t *testing.T) {
	t.Parallel()
	const operator, holder, depositor, payee = 0, 4, 5, 6
	chain := startChain(t,
		embedded.Config{Interval: 50 * time.Millisecond, SafeDepth: 2, FinalizedDepth: 4, AllStates: true})
	client := dialChain(t, chain)
	address := func(key int) string { return output.AddressText(embedded.DevAddress(key)) }
	book := filepath.Join(t.TempDir(), "book.csv")
	text := fmt.Sprintf("holdfast book 1\nasset,1,9,%s,2500000000\naccount,7,%s\naccount,9,%[2]s\n"+
		"balance,7,1,1500000000\nbalance,9,1,1000000000\nend,5\n", output.AddressText([20]byte{}), address(holder))
	if err := os.WriteFile(book, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	root, _ := arg.Hex(mustRun(t, "market", "book", "check", book)["root"].(string), 32)
	d, err := layer1.Deploy(t.Context(), client, signerOf(t, operator), layer1.DeployParams{
		Owner: embedded.DevAddress(operator), Guardian: embedded.DevAddress(operator),
		Submitter: embedded.DevAddress(1), Prover: embedded.DevAddress(2),
		ProgramVersion: 2, ContractVersion: layer1.ContractVersion2, GenesisRoot: [32]byte(root),
		ExitDeadline: time.Second,
	})
	contract := layer1.NewContract(client, d.Contract)
	if err == nil {
		_, err = contract.Send(t.Context(), signerOf(t, operator), contract.ListTokenOrder(1, [20]byte{}, 9))
	}
	if err != nil {
		t.Fatal(err)
	}
	l1 := []string{"--l1", chain.URL(), "--contract", output.AddressText(d.Contract), "--endpoints="}
	on := func(args ...string) []string { return slices.Concat(l1[len(l1)-1:], args, l1[:len(l1)-1]) }
	by := func(key int, args ...string) []string {
		return append(on(args...), "--key-file", writeKey(t, embedded.DevKey(key)))
	}
	orders := func(args []string) []any { return mustRun(t, args...)["orders"].([]any) }
	mustRun(t, by(operator, "contract", "fund", "--book", book)...)
	if _, _, err = contract.Deposit(t.Context(), signerOf(t, depositor), [20]byte{}, embedded.DevAddress(depositor),
		big.NewInt(3e9)); err != nil {
		t.Fatal(err)
	}

	mustRefuse(t, exitcode.Usage, "--book",
		on("exit", "watcher", "--dir", t.TempDir(), "--rpc", freeAddress(t), "--http", freeAddress(t))...)
	mustRefuse(t, exitcode.Failed, "not frozen", by(holder, "exit", "withdraw")...)
	mustRefuse(t, exitcode.Unreachable, "give the asset's id", by(holder, "exit", "request", "--asset", "DAI")...)
	ether := orders(by(holder, "exit", "request", "--asset", "eth", "--account", "7", "--dry-run"))
	if ether[0].(map[string]any)["asset"] != 1.0 {
		t.Errorf("a request for ether, without a replica: %v", ether)
	}
	mustRefuse(t, exitcode.NotFound, "no exit request is pending", by(holder, "exit", "freeze")...)
	mustRefuse(t, exitcode.NotFound, "no such balance", by(payee, "exit", "request", "--book", book)...)
	for _, want := range []int{1, 0} { // the second time it is requested already
		if got := orders(by(depositor, "exit", "request", "--book", book)); len(got) != want {
			t.Errorf("%d requests, want %d: %v", len(got), want, got)
		}
	}
	const pending = "an exit request is still pending"
	mustRefuse(t, exitcode.NotFound, pending, by(depositor, "claim", "all", "--book", book)...)
	claimsWithoutHint := func(key int) {
		t.Helper()
		var said bytes.Buffer
		code := run(t.Context(), by(key, "claim", "all", "--book", book), io.Discard, &said)
		if code != exitcode.NotFound || strings.Contains(said.String(), pending) {
			t.Errorf("claim all by key %d: status %d: %s", key, code, &said)
		}
	}
	claimsWithoutHint(holder) // the request is somebody else's
	dir := t.TempDir()
	rpc, site := startWatcher(t, on("--dir", dir, "--book", book)...)
	mustRefuse(t, exitcode.Failed, "another process uses",
		on("exit", "watcher", "--dir", dir, "--rpc", freeAddress(t), "--http", freeAddress(t))...)
	l1[len(l1)-1] = "--endpoints=" + rpc
	for _, write := range [][]string{
		{"withdraw", "1", "--account", "7", "--asset", "1"}, {"cluster", "halt", "--scope", "intake", "--reason", "x"},
	} {
		mustRefuse(t, exitcode.Failed, "this is a watcher", append(write, "--endpoints", rpc)...)
	}
	eventuallyHolds(t, "the watcher names the asset", func() bool {
		return strings.Contains(fmt.Sprint(mustRun(t, "market", "asset", "list", "--endpoints", rpc)), "symbol:ETH")
	})
	var status map[string]any
	eventuallyHolds(t, "the request is late", func() bool {
		status = mustRun(t, on("exit", "status", address(holder))...)
		return status["can_freeze"] == true
	})
	if items := status["items"].([]any); len(items) != 2 || items[0].(map[string]any)["tokens"] != "1.5" {
		t.Errorf("status %v", status)
	}
	status = mustRun(t, on("exit", "status", address(depositor))...)
	if x := status["items"].([]any)[0].(map[string]any); x["kind"] != "deposit" || x["next"] != "see the request below" {
		t.Errorf("after the request: %v", status)
	}
	orders(by(payee, "exit", "freeze"))
	claimsWithoutHint(depositor) // a frozen contract serves no request
	eventuallyHolds(t, "the watcher sees the freeze", func() bool {
		return strings.Contains(pageText(t, site, "/v1/alerts"), "HoldfastContractFrozen") &&
			strings.Contains(pageText(t, site, "/metrics"), "holdfast_contract_frozen 1")
	})

	before, err := client.Balance(t.Context(), embedded.DevAddress(payee), layer1.Latest)
	if err != nil {
		t.Fatal(err)
	}
	mustRefuse(t, exitcode.Failed, "can have its money paid",
		by(operator, "exit", "withdraw", "--address", address(holder), "--to", address(payee))...)
	mustRefuse(t, exitcode.Usage, "would be lost",
		by(holder, "exit", "withdraw", "--to", output.AddressText(d.Contract))...)
	checkExitNamesItsOwner(t, contract, rpc, embedded.DevAddress(payee))
	unsigned := orders(on("exit", "withdraw", "--signer-address", address(holder), "--account", "9",
		"--to", address(payee), "--dry-run"))
	data, _ := hex.DecodeString(unsigned[0].(map[string]any)["call_data"].(string)[2:])
	if _, err = layer1.Transact(t.Context(), client, signerOf(t, holder), &d.Contract, nil, data); err != nil ||
		len(unsigned) != 1 {
		t.Fatalf("a wallet sends %v: %v", unsigned, err)
	}
	orders(by(holder, "exit", "withdraw", "--to", address(payee)))
	var table bytes.Buffer
	code := run(t.Context(), by(depositor, "exit", "refund", "--to", address(payee)), &table, io.Discard)
	if code != exitcode.OK || !strings.Contains(table.String(), "deposit 0, 0.000000003ETH") {
		t.Errorf("refund: status %d:\n%s", code, &table)
	}
	mustRefuse(t, exitcode.NotFound, "paid already", by(holder, "exit", "withdraw")...)
	mustRefuse(t, exitcode.NotFound, "paid already", by(depositor, "exit", "refund")...)
	after, err := client.Balance(t.Context(), embedded.DevAddress(payee), layer1.Latest)
	if err != nil || after.Sub(after, before).Int64() != 2_500_000_000*1e9+3e9 {
		t.Errorf("%s wei were paid: %v", after, err)
	}
}

// checkExitNamesItsOwner plays a server that lists account 7 for a stranger.
func checkExitNamesItsOwner(t *testing.T, contract *layer1.Contract, endpoint string, stranger [20]byte) {
	t.Helper()
	reading, err := payout.Read(t.Context(), contract)
	if err != nil {
		t.Fatal(err)
	}
	c, err := client.New(client.Config{Endpoints: []string{endpoint}})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close() //nolint:errcheck // it only read
	_, err = reading.Exit(t.Context(), c, payout.Balance{Account: 7, Asset: 1}, stranger)
	if err == nil || !strings.Contains(err.Error(), "belongs to") {
		t.Errorf("an exit of somebody else's account: %v", err)
	}
}

// A replica has left the genesis book, but that does not stop a request. The account has an id as after a rollback, so
// a request for another id is pointed out.
func TestExitRequestsAtAReplicaOfABook(t *testing.T) {
	t.Parallel()
	const holder, account = 4, "8589934592"
	book := filepath.Join(t.TempDir(), "book.csv")
	text := fmt.Sprintf("holdfast book 1\nasset,1,9,eth,5\naccount,%s,%s\nbalance,%[1]s,1,5\nend,3\n", account, devAddress(holder))
	if err := os.WriteFile(book, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	chain := startChain(t, embedded.Config{Interval: 100 * time.Millisecond, SafeDepth: 2, FinalizedDepth: 4})
	x := initReplica(t, chain, "--book", book, "--owner", devAddress(2))
	startNode(t, x.config)
	on := func(line string) []string {
		return append(strings.Fields(line), "--config", x.config, "--endpoints", x.endpoint)
	}
	by := func(key int, line string) []string {
		return append(on(line), "--key-file", writeKey(t, embedded.DevKey(key)))
	}
	mustRun(t, by(2, "contract list-token --asset 1 --token eth --scale 9")...)
	mustRefuse(t, exitcode.NotFound, "only a watcher serves the genesis book", on("exit status "+devAddress(holder))...)
	if orders := mustRun(t, by(holder, "exit request --dry-run")...)["orders"].([]any); len(orders) != 1 {
		t.Errorf("requests: %v", orders)
	}
	mustRun(t, by(holder, "exit request --account 4294967296 --asset 1")...)
	awaitText(t, "your request for account 4294967296 had no effect", true, on("exit status "+devAddress(holder))...)
}
