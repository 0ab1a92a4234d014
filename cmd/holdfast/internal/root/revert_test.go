package root

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/ethereum/go-ethereum/common"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/contract"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
	"github.com/holdfast-rollup/holdfast/sync/layer1/quirk"
	"github.com/holdfast-rollup/holdfast/sync/zkvm"
)

// stolenSubmitter is a contract without replicas, whose submitter's key a thief has. Key 0 is the guardian's.
type stolenSubmitter struct {
	t        *testing.T
	client   *layer1.Client
	contract *layer1.Contract
	endpoint *quirk.Endpoint // of the commands
	flags    []string
}

func newStolenSubmitter(t *testing.T) *stolenSubmitter {
	t.Helper()
	chain := startChain(t, embedded.Config{Interval: 50 * time.Millisecond, AllStates: true})
	x := &stolenSubmitter{t: t, client: dialChain(t, chain), endpoint: quirk.Before(t, chain.URL())}
	x.flags = []string{"--key-file", writeKey(t, embedded.DevKey(0)), "--l1", x.endpoint.URL}
	deployed := mustRun(t, x.command("deploy", "--submitter", output.AddressText(embedded.DevAddress(1)),
		"--prover", output.AddressText(embedded.DevAddress(2)))...)
	address, err := config.ParseAddress(deployed["contract"].(string))
	if err != nil {
		t.Fatal(err)
	}
	x.contract, x.flags = layer1.NewContract(x.client, address), append(x.flags, "--contract", deployed["contract"].(string))
	return x
}

func (x *stolenSubmitter) command(args ...string) []string {
	return slices.Concat([]string{"contract"}, args, x.flags)
}

func (x *stolenSubmitter) state() layer1.State {
	x.t.Helper()
	seen, err := x.contract.Inspect(x.t.Context(), 0, layer1.Latest)
	if err != nil {
		x.t.Fatal(err)
	}
	return seen.State
}

// nextCommit returns the call that commits more batches. The contract takes their headers, but they do not decode.
func (x *stolenSubmitter) nextCommit(count int) []byte {
	s := x.state()
	parent, headers := s.LastHash, [][]byte{}
	for i := range count {
		h := batch.Header{Lineage: [16]byte{1}, Number: s.LastCommitted + 1 + uint64(i), ParentHash: parent}
		h.ProgramVersion = zkvm.ProgramVersion
		headers = append(headers, h.Append(nil))
		parent = sha256.Sum256(headers[i])
	}
	if _, err := batch.DecodeHeader(headers[0]); err == nil {
		x.t.Fatal("the thief's header is a valid one")
	}
	return contract.NewHoldfast().PackCommitBatches(1, headers, slices.Repeat([]contract.DaRef{{Provider: 1}}, count))
}

func (x *stolenSubmitter) commit(count int) {
	for ; count > 0; count -= 100 {
		x.send(1, x.contract.Address(), x.nextCommit(min(count, 100)))
	}
}

func (x *stolenSubmitter) send(key int, to [20]byte, data []byte) {
	x.t.Helper()
	if _, err := layer1.Transact(x.t.Context(), x.client, signerOf(x.t, key), &to, nil, data); err != nil {
		x.t.Fatal(err)
	}
}

func (x *stolenSubmitter) wantLast(n uint64) {
	x.t.Helper()
	if got := x.state().LastCommitted; got != n {
		x.t.Fatalf("L1's last batch is %d, want %d", got, n)
	}
}

// stepsOf returns the documents of a revert's transactions, in their order.
func stepsOf(doc map[string]any) (steps []map[string]any) {
	earlier, _ := doc["earlier_steps"].([]any)
	for _, step := range earlier {
		steps = append(steps, step.(map[string]any))
	}
	return append(steps, doc)
}

// The guardian needs L1 alone, because a lost cluster has no replica to ask. No transaction can remove 2,600 batches.
func TestRevertOfAnySize(t *testing.T) {
	t.Parallel()
	x := newStolenSubmitter(t)
	x.commit(2603)
	if doc := mustRun(t, x.command("revert", "--from", "2601")...); len(stepsOf(doc)) != 1 || doc["order"] != "revert" {
		t.Errorf("a short revert: %v", doc)
	}
	x.wantLast(2600)

	// A multisig sends the first call of a dry run, which leaves what an interrupted command leaves.
	planned := stepsOf(mustRun(t, x.command("revert", "--from", "2", "--dry-run")...))
	x.wantLast(2600)
	x.send(0, x.contract.Address(), common.FromHex(planned[0]["call_data"].(string)))
	sent := stepsOf(mustRun(t, x.command("revert", "--from", "2")...))
	x.wantLast(1)
	if len(planned) < 3 || len(sent) != len(planned)-1 {
		t.Errorf("%d steps were planned, and %d sent after the first", len(planned), len(sent))
	}
	again := mustRun(t, x.command("revert", "--from", "2")...)
	if want := sent[len(sent)-1]["transaction"]; again["transaction"] != want {
		t.Errorf("a second run names transaction %v, want %v", again["transaction"], want)
	}
	mustRefuse(t, exitcode.NotFound, "no batch 2", x.command("revert", "--from", "3")...)
}

// The calls of a dry run are all that a multisig needs.
func TestRevertByTheCallsOfADryRun(t *testing.T) {
	t.Parallel()
	x := newStolenSubmitter(t)
	x.commit(1400)
	steps := stepsOf(mustRun(t, x.command("revert", "--from", "1", "--dry-run")...))
	for _, step := range steps {
		x.send(0, x.contract.Address(), common.FromHex(step["call_data"].(string)))
	}
	if x.wantLast(0); len(steps) < 2 {
		t.Errorf("%d steps", len(steps))
	}
}

// The thief commits between the estimate and the transaction, which then runs out of gas.
func TestRevertWhileTheThiefCommits(t *testing.T) {
	t.Parallel()
	x := newStolenSubmitter(t)
	x.commit(3)
	var once sync.Once
	x.endpoint.With(quirk.Instead(func(q quirk.Request) *quirk.Answer {
		if q.Method == "eth_sendRawTransaction" {
			once.Do(func() { x.commit(100) })
		}
		return nil
	}))
	before := x.endpoint.Asked("eth_sendRawTransaction")
	mustRun(t, x.command("revert", "--from", "2")...)
	if x.wantLast(1); x.endpoint.Asked("eth_sendRawTransaction") < before+2 {
		t.Error("the first transaction did not fail")
	}
}

// The command is interrupted, its transaction is mined, and the thief commits the same batches again.
func TestRevertOfBatchesThatReturnAfterAnInterruption(t *testing.T) {
	t.Parallel()
	x := newStolenSubmitter(t)
	x.commit(3)
	var said strings.Builder
	revert := func(ctx context.Context, env string) int {
		return Execute(ctx, "", x.command("revert", "--from", "3"), []string{env}, &said, &said)
	}
	cache := "XDG_CACHE_HOME=" + t.TempDir()
	ctx, interrupt := context.WithCancel(t.Context())
	mend := x.endpoint.With(quirk.Edited("eth_sendRawTransaction", func(_ quirk.Request, hash []byte) []byte {
		interrupt()
		return hash
	}))
	if code := revert(ctx, cache); code != exitcode.Unknown {
		t.Fatalf("status %d: %s", code, said.String())
	}
	for mend(); x.state().LastCommitted != 2; {
		time.Sleep(10 * time.Millisecond)
	}
	x.commit(1)
	if revert(t.Context(), cache) != 0 || !strings.Contains(said.String(), "an earlier run's transaction") {
		t.Fatal(said.String())
	}
	x.wantLast(2)
}

// The thief commits through code that inverts its input, so the transaction does not show the headers.
func TestRevertToAHeaderThatCodeHasComputed(t *testing.T) {
	t.Parallel()
	x := newStolenSubmitter(t)
	inverter := fmt.Sprintf("60328060095f395ff3"+ // returns the rest as its code
		"5f5b8035198152602001803611600157"+ // copies the inverted input to memory
		"5f5f365f5f73%x5af1603057fe5b00", x.contract.Address()) // calls the contract with it
	created, err := layer1.Transact(t.Context(), x.client, signerOf(t, 1), nil, nil, common.FromHex(inverter))
	if err != nil {
		t.Fatal(err)
	}
	mustRun(t, x.command("roles", "--submitter", output.AddressText(created.Contract))...)
	call := x.nextCommit(3)
	inverted := slices.Clone(call)
	for i := range inverted {
		inverted[i] ^= 0xff
	}
	x.send(1, created.Contract, inverted)
	mustRefuse(t, exitcode.NotFound, "can trace", x.command("revert", "--from", "3")...)
	if refused := x.endpoint.Refused(); !slices.Contains(refused, "debug_traceTransaction") {
		t.Fatalf("the plain node has refused %v", refused)
	}

	tracing := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		if r.Body = io.NopCloser(bytes.NewReader(body)); !bytes.Contains(body, []byte(`{"tracer":"callTracer"}`)) {
			x.endpoint.ServeHTTP(w, r)
			return
		}
		_, _ = fmt.Fprintf(w, `{"jsonrpc":"2.0","id":1,"result":{"input":"%#x","calls":[{"input":"%#x"}]}}`, inverted, call)
	}))
	defer tracing.Close()
	x.flags[slices.Index(x.flags, x.endpoint.URL)] = tracing.URL
	mustRun(t, x.command("revert", "--from", "3")...)
	x.wantLast(2)
}
