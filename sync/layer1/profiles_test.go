package layer1_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/big"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/anchoring"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/counterpart"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
	"github.com/holdfast-rollup/holdfast/sync/layer1/quirk"
)

// Anchors land, deposits are found, and a history is read whole behind the endpoints of every make.
func TestProfiles(t *testing.T) {
	t.Parallel()
	if os.Getenv(counterpart.KindEnv)+os.Getenv(profileEnv) != "" {
		t.Skip("the profiles' answers stand before the embedded chain")
	}
	for _, p := range quirk.Profiles() {
		t.Run(p.Make, func(t *testing.T) {
			t.Parallel() // most of their time they wait for an endpoint's rate limit
			r := newRig(t)
			c := r.listEther()
			r.deposit(c, 5)
			for _, q := range p.Quirks() {
				r.proxy.With(q)
			}
			deposits := uint64(1)
			if p.Make != "relay" { // the relay never includes a deposit: no manager raises its tip
				r.deposit(c, 6)
				deposits++
			}
			r.rep.seal(t, 2)
			r.mustCommit(1, 1)
			r.settle("committed", committed(1))
			r.mustCommit(2, 2)
			r.failover(nil)
			r.maintain() // a new leader sends the anchors in flight again
			r.settle("committed", committed(2))
			if _, hidden := alarmed[*anchoring.LeftOutError](r); hidden != (p.Make == "relay") {
				t.Errorf("an anchor that was accepted and left out: %t, alarms %v", hidden, r.alarms)
			} else if !hidden {
				r.noAlarms()
			}
			r.mine(30) // more than the endpoints give at once
			r.rep = newReplicated()
			r.follower = r.newFollower()
			r.poll()
			if in := r.rep.cursors().Inbox(); in.To != deposits {
				t.Errorf("%d deposits recorded, want %d", in.To, deposits)
			}
			if h, err := c.History(t.Context(), layer1.Latest); err != nil || len(h.Commits) != 2 {
				t.Errorf("%d commits: %v", len(h.Commits), err)
			}
		})
	}
}

// If a query of logs takes too long, the client asks for fewer blocks, and remembers the width that the endpoint answers.
func TestQueriesOfLogsThatTakeTooLong(t *testing.T) {
	r := newRig(t)
	c := r.listEther()
	r.deposit(c, 5)
	r.mine(30)
	late := make(chan uint64, 1024) // the widths of the queries that were too much
	r.proxy.With(func(next quirk.Ask) quirk.Ask {
		return func(ctx context.Context, q quirk.Request) *quirk.Answer {
			if blocks := quirk.LogBlocks(q); blocks > 20 {
				late <- blocks
				<-ctx.Done()
				return nil
			}
			return next(ctx, q)
		}
	})
	client := newClient(t, r.chain.ChainID(), r.proxy.URL)
	client.SetTimeoutForTest(4 * impatience)
	c = layer1.NewContract(client, r.contract)
	head := r.inspect(0).Block.Number
	var widths [2][]uint64
	for scan := range widths {
		if _, err := c.Deposits(t.Context(), 0, 1, 0, head); err != nil {
			t.Fatal(err)
		}
		for len(late) > 0 {
			widths[scan] = append(widths[scan], <-late)
		}
	}
	// The second scan may go on with the search between the widths that were answered and refused.
	if first, second := widths[0], widths[1]; len(first) == 0 || len(second) > 0 && slices.Max(second) >= slices.Min(first) {
		t.Errorf("queries of %v blocks were too much, after %v: the client forgot the refused widths", second, first)
	}
}

// fixedEndpoint starts an endpoint of chain 1337 that gives this answer to every request but eth_chainId.
func fixedEndpoint(t *testing.T, status int, header http.Header, body string) (url string, asked *atomic.Int64) {
	t.Helper()
	asked = new(atomic.Int64)
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		request, err := io.ReadAll(r.Body)
		if err != nil || strings.Contains(string(request), "eth_chainId") {
			_, _ = io.WriteString(w, `{"jsonrpc":"2.0","id":1,"result":"0x539"}`)
			return
		}
		asked.Add(1)
		maps.Copy(w.Header(), header)
		w.WriteHeader(status)
		_, _ = io.WriteString(w, body)
	}))
	t.Cleanup(s.Close)
	return s.URL, asked
}

// A node's JSON-RPC error counts as its answer under any HTTP status. A gateway's page is no answer. Neither error shows the
// key.
func TestErrorsUnderAnyStatus(t *testing.T) {
	for _, status := range []int{200, 400, 403, 413, 500, 503} {
		url, _ := fixedEndpoint(t, status, nil, `{"jsonrpc":"2.0","id":null,"error":{"code":-32602,"message":"no key sesame42 for this"}}`)
		_, err := newClient(t, 1337, url+"/v3/sesame42").Nonce(t.Context(), [20]byte{}, layer1.Latest)
		var answer *layer1.AnswerError
		if !errors.As(err, &answer) || answer.Code != -32602 || strings.Contains(err.Error(), "sesame42") {
			t.Errorf("status %d: %v", status, err)
		}
	}
	for _, status := range []int{400, 404, 500, 502} {
		url, _ := fixedEndpoint(t, status, nil, "<html>sesame42</html>")
		_, err := newClient(t, 1337, url+"/v3/sesame42").Nonce(t.Context(), [20]byte{}, layer1.Latest)
		var answer *layer1.AnswerError
		var silent *layer1.TransportError
		if errors.As(err, &answer) || !errors.As(err, &silent) || strings.Contains(err.Error(), "sesame42") || !strings.Contains(err.Error(), fmt.Sprint(status)) {
			t.Errorf("page with status %d: %v", status, err)
		}
	}
}

// A revoked key or a broken backend sends the client to the next endpoint, although the refusal is a JSON-RPC error.
func TestRefusedKeyIsLeft(t *testing.T) {
	good, _ := fixedEndpoint(t, http.StatusOK, nil, `{"jsonrpc":"2.0","id":1,"result":"0x7"}`)
	for _, status := range []int{401, 403, 500, 502, 503} {
		bad, _ := fixedEndpoint(t, status, nil, `{"jsonrpc":"2.0","id":1,"error":{"code":-32600,"message":"not for you"}}`)
		if n, err := newClient(t, 1337, bad, good).Nonce(t.Context(), [20]byte{}, layer1.Latest); err != nil || n != 7 {
			t.Errorf("status %d: nonce %d: %v", status, n, err)
		}
	}
}

// Every make of node answers a call at a block that it lacks. The client takes each of these answers for an AnswerError.
func TestCallAtAnUnknownBlock(t *testing.T) {
	t.Parallel()
	null, _ := fixedEndpoint(t, http.StatusOK, nil, `{"jsonrpc":"2.0","id":1,"result":null}`)
	for _, url := range []string{startChain(t, embedded.Config{}).URL(), null} {
		_, err := newClient(t, 1337, url).Call(t.Context(), [20]byte{1}, nil, layer1.AtNumber(1000))
		if _, ok := errors.AsType[*layer1.AnswerError](err); !ok {
			t.Errorf("not an answer: %v", err)
		}
	}
}

// The client leaves an endpoint with a rate limit alone for as long as the endpoint says, and asks others meanwhile. It does
// not wait for a daily quota.
func TestRateLimits(t *testing.T) {
	busy, asked := fixedEndpoint(t, http.StatusTooManyRequests, http.Header{"Retry-After": {"60"}}, "slow down")
	good, _ := fixedEndpoint(t, http.StatusOK, nil, `{"jsonrpc":"2.0","id":1,"result":"0x7"}`)
	c := newClient(t, 1337, busy, good)
	for range 3 {
		if n, err := c.Nonce(t.Context(), [20]byte{}, layer1.Latest); err != nil || n != 7 {
			t.Errorf("nonce %d: %v", n, err)
		}
	}
	if _, err := newClient(t, 1337, busy).Nonce(t.Context(), [20]byte{}, layer1.Latest); err == nil {
		t.Error("an endpoint that refuses everything answered")
	}
	if n := asked.Load(); n != 2 {
		t.Errorf("%d requests to an endpoint that wants none for a minute, want one of each client", n)
	}
	for _, body := range []string{
		`{"error":{"code":402,"message":"Payment Required"}}`, `{"error":{"code":-32003,"message":"daily request limit reached"}}`,
	} {
		spent, calls := fixedEndpoint(t, http.StatusPaymentRequired, nil, body)
		began := time.Now()
		if _, err := newClient(t, 1337, spent).Nonce(t.Context(), [20]byte{}, layer1.Latest); err == nil || calls.Load() != 1 {
			t.Errorf("%s: %v after %d requests in %s", body, err, calls.Load(), time.Since(began))
		}
	}
}

// After a definite refusal the caller may send another transaction. So a refusal is definite only if no pool and no block can
// have the transaction.
func TestDefiniteRefusals(t *testing.T) {
	for message, want := range map[string]bool{
		"insufficient funds for gas * price + value": true, "Upfront gas cost exceeds account balance": true,
		"replacement transaction underpriced": true, "intrinsic gas too low": true, "Transaction fee cap exceeded": true,
		"AlreadyKnown": false, "already known": false, "Known transaction": false, "existing txn with same hash": false,
		"nonce too low": false, "OldNonce": false, "Nonce for account too low": false, "request timed out": false, "unknown error": false,

		// of ethrex
		"Invalid params: Account does not have enough balance to cover the tx cost":                 true,
		"Invalid params: Sender's cumulative pending-tx cost (30) exceeds balance (20)":             true,
		"Invalid params: Transaction encoded size (131073 bytes) exceeds the 131072-byte limit":     true,
		"Invalid params: Transaction max init code size exceeded":                                   true,
		"Invalid params: Attempted to replace a pooled transaction with an underpriced transaction": true,
		"Invalid params: Nonce already used":                                                        false,
	} {
		refuses, _ := fixedEndpoint(t, 200, nil, fmt.Sprintf(`{"jsonrpc":"2.0","id":1,"error":{"code":-32000,"message":%q}}`, message))
		if err := newClient(t, 1337, refuses).SendRaw(t.Context(), []byte{1}); layer1.Refused(err) != want {
			t.Errorf("%s is definite: %t", message, !want)
		}
		page, _ := fixedEndpoint(t, 502, nil, "")
		if err := newClient(t, 1337, refuses, page).SendRaw(t.Context(), []byte{1}); layer1.Refused(err) {
			t.Errorf("%s: definite, though another endpoint may have taken it", message)
		}
	}
}

// The manager compares an endpoint's suggested tip with the tips of recent blocks.
func TestTipBeyondRecentBlocks(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	r.rep.seal(t, 1)
	r.proxy.With(fixedResult("eth_maxPriorityFeePerGas", "0x2c3ce1ec00")) // 190 gwei
	r.mustCommit(1, 1)
	tip, _ := attemptFees(t, r.anchorAt(0).Attempts[0])
	if e, ok := alarmed[*layer1.TipError](r); !ok || tip.Cmp(e.Paid) != 0 || tip.Cmp(big.NewInt(10e9)) > 0 {
		t.Errorf("a tip of %s is paid, alarms %v", tip, r.alarms)
	}
	r.settle("committed", committed(1))
}

// reth includes the possible cost of blobs in its limit of one ether for a transaction.
func TestBlobsCountTowardsTheMostThatNodesTake(t *testing.T) {
	t.Parallel()
	r := blobRig(t)
	r.rep.seal(t, 16)
	market, err := r.client.Block(t.Context(), layer1.Latest)
	if err != nil {
		t.Fatal(err)
	}
	spike(r.proxy, 250e9/market.BaseFee.Int64())
	for _, p := range quirk.Profiles() {
		if p.Make == "reth" {
			for _, q := range p.Quirks() {
				r.proxy.With(q)
			}
		}
	}
	r.mustCommitBlobs(1, 16)
	r.noAlarms()
}

var timestamp = regexp.MustCompile(`"timestamp":"0x[0-9a-f]+"`)

// The follower reports a chain that was reset, another network and a missing contract as an AnotherChainError. The error ends
// when the chain is back.
func TestAnotherChain(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	r.rep.seal(t, 1)
	r.mustCommit(1, 1)
	r.settle("final", func(h cursor.Heads) bool { return h.Committed == 1 })
	r.mine(finalizedDepth)
	r.poll()
	anew := startChain(t, embedded.Config{})
	if _, err := anew.Mine(1); err != nil {
		t.Fatal(err)
	}
	young := quirk.Before(t, anew.URL())
	young.With(quirk.Edited("eth_getBlockByNumber", func(_ quirk.Request, block []byte) []byte {
		return timestamp.ReplaceAll(block, []byte(`"timestamp":"0xf0000000"`)) // the chain before was mined faster than time goes by
	}))
	other, _ := node(t, map[string]string{"eth_chainId": `"result":"0x1"`})
	old := r.client
	for what, url := range map[string]string{"reset": young.URL, "id": other} {
		r.client = newClient(t, r.chain.ChainID(), url)
		f := r.newFollower()
		var another *anchoring.AnotherChainError
		if err := f.Poll(t.Context()); !errors.As(err, &another) || another.Followed == 0 || !strings.Contains(another.What, what) {
			t.Errorf("%s: %v", what, err)
		}
		r.client = newClient(t, r.chain.ChainID(), url, r.proxy.URL)
		if err := r.newFollower().Poll(t.Context()); errors.As(err, &another) {
			t.Errorf("%s: one endpoint of two is enough: %v", what, err)
		}
	}
	r.client = old
	mend := r.proxy.With(fixedResult("eth_call", "0x"))
	var another *anchoring.AnotherChainError
	r.mine(1)
	if err := r.newFollower().Poll(t.Context()); !errors.As(err, &another) || !strings.Contains(another.What, "no contract") {
		t.Errorf("a contract that is gone: %v", err)
	}
	mend()
	r.poll()
}

// Whenever in a poll the endpoints begin or cease to serve another chain, that is no reorganization below finality or
// beyond the ring, although one chain contradicts what is recorded and the other has the contract.
func TestAnotherChainInTheMiddleOfAPoll(t *testing.T) {
	t.Parallel()
	t.Run("a finalized block", func(t *testing.T) {
		t.Parallel()
		switchChainsAtEachRequest(t, newRig(t), finalizedDepth)
	})
	t.Run("a commit below the ring, and no finality", func(t *testing.T) {
		t.Parallel()
		r := newRigOn(t, embedded.Config{SafeDepth: 500, FinalizedDepth: 500})
		skipOn(t, r.chain, "anvil's genesis is final from the start", counterpart.Anvil)
		switchChainsAtEachRequest(t, r, 70)
	})
}

// switchChainsAtEachRequest polls when a commit is some blocks deep.
func switchChainsAtEachRequest(t *testing.T, r *rig, depth int) {
	t.Helper()
	r.rep.seal(t, 1)
	r.mustCommit(1, 1)
	r.settle("committed", func(h cursor.Heads) bool { return h.Committed == 1 })
	r.mine(depth)
	r.poll()
	other := startChain(t, embedded.Config{})
	if _, err := other.Mine(int(r.chain.Head().Number) + 2*finalizedDepth); err != nil {
		t.Fatal(err)
	}
	before, after := quirk.Before(t, r.chain.URL()), quirk.Before(t, other.URL())
	var left atomic.Int64 // requests until the switch
	endpoint := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, q *http.Request) {
		if left.Add(-1) < 0 {
			after.ServeHTTP(w, q)
		} else {
			before.ServeHTTP(w, q)
		}
	}))
	t.Cleanup(endpoint.Close)
	r.mine(2)
	found := 0
	for range 2 {
		left.Store(0)
		for requests := int64(0); left.Load() <= 0; requests++ {
			left.Store(requests)
			r.client = newClient(t, r.chain.ChainID(), endpoint.URL)
			err := r.newFollower().Poll(t.Context())
			if _, another := errors.AsType[*anchoring.AnotherChainError](err); another {
				found++
			} else if errors.Is(err, anchoring.ErrFinalityReorg) || errors.Is(err, anchoring.ErrDeepReorg) {
				t.Errorf("after %d requests: %v", requests, err)
			}
		}
		before, after = after, before
	}
	if found == 0 {
		t.Error("no poll has reported another chain")
	}
}
