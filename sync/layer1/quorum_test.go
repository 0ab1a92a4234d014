package layer1_test

import (
	"bytes"
	"errors"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/quirk"
)

// With a quorum, n of m endpoints must agree on a block's hash. One lying endpoint changes nothing. Without a quorum, the
// follower records nothing.
func TestQuorum(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	var ps [3]*quirk.Endpoint
	var urls []string
	for i := range ps {
		ps[i] = quirk.Before(t, r.chain.URL())
		urls = append(urls, ps[i].URL)
	}
	r.useEndpoints(2, urls...)
	r.rep.seal(t, 3)
	ps[0].With(otherHashes(1)) // the preferred one
	r.mustCommit(1, 1)
	r.settle("committed", committed(1))
	r.noAlarms()
	if got := r.rep.cursors().Follow().Latest; got.Hash != r.chain.Head().Hash || r.rep.reorgs != 0 {
		t.Fatalf("recorded %x, %d reorganizations", got.Hash, r.rep.reorgs)
	}
	before := r.rep.index
	ps[1].With(otherHashes(2)) // three opinions
	r.mine(1)
	var none *layer1.QuorumError
	if err := r.follower.Poll(t.Context()); !errors.As(err, &none) || !none.Split || none.Need != 2 || len(none.Stated) != 3 {
		t.Errorf("poll: %v", err)
	}
	if _, ok := alarmed[*layer1.QuorumError](r); !ok {
		t.Errorf("alarms: %v", r.alarms)
	}
	ps[0].Mend()
	ps[1].Mend()
	r.poll()
	for _, p := range ps[1:] { // silence of two of three
		p.With(quirk.Instead(func(quirk.Request) *quirk.Answer { return quirk.Error(-32005, "limit exceeded") }))
	}
	r.mine(1)
	r.impatiently(func() { // the timeout also bounds the client's wait for the rate limits
		if err := r.follower.Poll(t.Context()); !errors.As(err, &none) || none.Split {
			t.Errorf("poll: %v", err)
		}
	})
	if r.rep.index != before+1 {
		t.Errorf("%d records without a quorum", r.rep.index-before-1)
	}
	ps[2].Mend()
	r.mustCommit(2, 3)
	r.settle("committed", committed(3))
	r.checkContract(3)
	if _, err := layer1.NewClient(layer1.ClientConfig{Endpoints: urls, ChainID: 1337, Quorum: 4}); err == nil {
		t.Error("a quorum of four among three endpoints")
	}
}

// The quorum also covers receipts and the contract's state. An endpoint that tells the truth about blocks can neither invent
// nor hide these.
func TestQuorumOfEvidence(t *testing.T) {
	t.Parallel()
	for what, lie := range map[string]quirk.Quirk{
		"a failure": quirk.Edited("eth_getTransactionReceipt", func(_ quirk.Request, receipt []byte) []byte {
			return bytes.Replace(receipt, []byte(`"status":"0x1"`), []byte(`"status":"0x0"`), 1)
		}),
		"no receipt": quirk.Edited("eth_getTransactionReceipt", func(quirk.Request, []byte) []byte { return []byte("null") }),
		"an empty contract": quirk.Edited("eth_call", func(_ quirk.Request, result []byte) []byte {
			if len(result) < len(`"0x"`)+64 {
				return result
			}
			return []byte(`"0x` + strings.Repeat("0", len(result)-len(`"0x"`)) + `"`)
		}),
	} {
		t.Run(what, func(t *testing.T) {
			r := newRig(t)
			liar := quirk.Before(t, r.chain.URL())
			r.useEndpoints(2, liar.URL, r.proxy.URL, quirk.Before(t, r.chain.URL()).URL)
			r.rep.seal(t, 2)
			r.mustCommit(1, 1)
			liar.With(lie)
			r.settle("committed", committed(1))
			r.mustCommit(2, 2)
			r.settle("committed", committed(2))
			r.checkContract(2)
			r.noAlarms()
			if used := r.used(submitterKey); used != 2 {
				t.Errorf("%d transactions for 2 batches", used)
			}
		})
	}
}

// The safe and finalized blocks are those that a quorum has reached. One endpoint without these tags does not take them back.
func TestQuorumFinality(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	silent := quirk.Before(t, r.chain.URL())
	silent.With(finalityAnswer(quirk.Result("null")))
	r.useEndpoints(2, silent.URL, r.proxy.URL, quirk.Before(t, r.chain.URL()).URL)
	r.mine(10)
	r.poll()
	if f, head := r.rep.cursors().Follow(), r.chain.Head().Number; f.Finalized.Number != head-finalizedDepth || f.Safe.Number != head-safeDepth {
		t.Errorf("follow point %+v at %d", f, head)
	}
	r.useEndpoints(3, silent.URL, r.proxy.URL, quirk.Before(t, r.chain.URL()).URL)
	if _, err := r.client.Block(t.Context(), layer1.Finalized); !errors.Is(err, layer1.ErrNoFinality) {
		t.Errorf("finality that one of three does not have: %v", err)
	}
}

// A quorum waits for an endpoint that limits the rate. Otherwise a poll, which has many requests, might never end.
func TestQuorumUnderARateLimit(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	limited := quirk.Before(t, r.chain.URL())
	var asked atomic.Int64
	limited.With(quirk.Instead(func(quirk.Request) *quirk.Answer {
		if asked.Add(1)%4 == 0 {
			return quirk.Error(429, "too many requests").With(http.StatusTooManyRequests)
		}
		return nil
	}))
	r.useEndpoints(2, limited.URL, r.proxy.URL)
	r.mine(10)
	r.poll()
	if f, head := r.rep.cursors().Follow(), r.chain.Head().Number; f.Finalized.Number != head-finalizedDepth {
		t.Errorf("follow point %+v at %d", f, head)
	}
}
