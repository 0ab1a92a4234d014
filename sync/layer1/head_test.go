package layer1_test

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ethereum/go-ethereum/common/hexutil"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/quirk"
)

const slot = 12 * time.Second

// backend is a node of a scripted chain, as it answers one request.
type backend struct {
	head    uint64
	fork    uint64   // its blocks above this one are of another branch; 0 for none
	boast   uint64   // its latest block is so far above those that it serves by number
	parent  [32]byte // if set, the false parent hash of its blocks
	silent  bool
	slow    bool
	limited bool
	broken  bool   // it states its chain id, and answers everything else with an internal error
	nonce   uint64 // of every account
}

// slotChain is a chain of empty blocks, one in each slot, behind the hosts a, b and c. It needs a synctest bubble.
type slotChain struct {
	id      uint64
	genesis time.Time
	mu      sync.Mutex // guards the fields below
	serve   func(host string, honest backend) backend
	asked   int
}

func newSlotChain(t *testing.T, id uint64, quorum, endpoints int) (*slotChain, *layer1.Client) {
	t.Helper()
	s := &slotChain{id: id, genesis: time.Now().Add(-1000 * slot)}
	s.route(func(_ string, b backend) backend { return b })
	c, err := layer1.NewClient(layer1.ClientConfig{
		Endpoints: []string{"http://a", "http://b", "http://c"}[:endpoints], ChainID: id, Quorum: quorum, Transport: s,
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return s, c
}

func (s *slotChain) route(serve func(host string, honest backend) backend) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.serve = serve
}

func (s *slotChain) height() uint64 { return uint64(time.Since(s.genesis) / slot) }

func (b backend) hash(n uint64) [32]byte {
	if b.fork > 0 && n > b.fork {
		n = ^n
	}
	return word(n)
}

func (s *slotChain) RoundTrip(r *http.Request) (*http.Response, error) {
	var q quirk.Request
	if err := json.NewDecoder(r.Body).Decode(&q); err != nil {
		return nil, err
	}
	s.mu.Lock()
	b := s.serve(r.URL.Host, backend{head: s.height()})
	s.asked++
	s.mu.Unlock()
	n, err := hexutil.DecodeUint64(q.Param(0))
	if err != nil {
		b.head += b.boast
		n = b.head
	}
	if b.slow {
		time.Sleep(time.Second)
	}
	w, result := httptest.NewRecorder(), "null"
	switch {
	case b.silent:
		<-r.Context().Done()
		return nil, r.Context().Err()
	case b.limited:
		w.WriteHeader(http.StatusTooManyRequests)
	case q.Method == "eth_getLogs" && b.slow:
		result = `null,"error":{"code":-32602,"message":"block range is too wide"}`
	case q.Method == "eth_getLogs":
		result = "[]"
	case q.Method == "eth_chainId":
		result = fmt.Sprintf(`"%#x"`, s.id)
	case b.broken:
		result = `null,"error":{"code":-32603,"message":"internal error"}`
	case q.Method == "eth_getTransactionCount":
		result = fmt.Sprintf(`"%#x"`, b.nonce)
	case q.Method == "eth_getBlockByNumber" && n <= b.head:
		result = fmt.Sprintf(`{"number":"%#x","hash":"%#x","parentHash":"%#x","timestamp":"%#x"}`,
			n, b.hash(n), cmp.Or(b.parent, b.hash(n-1)), s.genesis.Add(time.Duration(n)*slot).Unix())
	}
	_, err = fmt.Fprintf(w, `{"jsonrpc":"2.0","id":1,"result":%s}`, result)
	return w.Result(), err
}

// The client follows another branch only if the chain has really gone there. The fault begins at block 1000.
func TestHeadLeavesOnlyAReplacedBranch(t *testing.T) {
	stuck := func(backend) backend { return backend{head: 981, fork: 980} }
	forked := func(b backend) backend { return backend{head: b.head, fork: 995} }
	rewound := func(b backend) backend { return backend{head: b.head - 200, fork: 700} }
	ahead := func(b backend) backend { return backend{head: b.head + 100, fork: 995} }
	for _, c := range []struct {
		name              string
		id                uint64
		quorum, endpoints int
		thirds            int // of the first endpoint's requests get the fault
		fault             func(backend) backend
		leaves, advances  bool
	}{
		{"one backend is stuck on an orphan", 1, 1, 1, 1, stuck, false, true},
		{"all are", 1, 1, 1, 3, stuck, false, false},
		{"all are, on a development chain", 1337, 1, 1, 3, stuck, false, false},
		{"the first endpoint is", 1, 1, 2, 3, stuck, false, true},
		{"one backend is on a fork", 1, 1, 1, 1, forked, false, true},
		{"one backend is far ahead on a fork", 1, 1, 1, 1, ahead, false, true},
		{"one endpoint of three is on a fork", 1, 2, 3, 3, forked, false, true},
		{"one endpoint of three invents blocks", 1, 2, 3, 3, ahead, false, true},
		{"a reorganization", 1, 1, 1, 3, forked, true, true},
		{"a development chain is rewound", 1337, 1, 1, 3, rewound, true, false},
		{"a public chain cannot be", 1, 1, 1, 3, rewound, false, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			s, client := newSlotChain(t, c.id, c.quorum, c.endpoints)
			var last cursor.BlockRef
			left, dice := false, rand.New(rand.NewPCG(1, 1))
			for range 50 {
				if head, err := client.Head(t.Context(), last); err == nil {
					last, left = head.Ref(), left || head.Hash != word(head.Number)
				}
				s.route(func(host string, b backend) backend {
					if host == "a" && dice.IntN(3) < c.thirds {
						return c.fault(b)
					}
					return b
				})
				time.Sleep(slot)
			}
			if left != c.leaves || last.Number > 1040 != c.advances {
				t.Errorf("%s: at block %d, left the branch: %t", c.name, last.Number, left)
			}
		})
	}
}

// On a development chain an older head may be a rewind, but only if no endpoint can still have the newer one.
func TestARewindNeedsEveryEndpoint(t *testing.T) {
	orphan := backend{head: 999, fork: 998}
	for name, other := range map[string]backend{
		"agrees": orphan, "is silent": {silent: true}, "is limited": {limited: true}, "is broken": {broken: true},
	} {
		synctest.Test(t, func(t *testing.T) {
			s, client := newSlotChain(t, 1337, 1, 2)
			last, err := client.Head(t.Context(), cursor.BlockRef{})
			if err != nil {
				t.Fatal(err)
			}
			s.route(func(host string, _ backend) backend { return map[string]backend{"a": orphan, "b": other}[host] })
			head, err := client.Head(t.Context(), last.Ref())
			if rewound := head.Hash == orphan.hash(999); rewound != (other == orphan) {
				t.Errorf("the other endpoint %s: block %d, %v", name, head.Number, err)
			}
			time.Sleep(slot) // for the silent one's requests to end
		})
	}
}

// Without a quorum, only a second endpoint can expose an invented nonce. It is worth a short wait, but not a long one.
func TestANonceWaitsForALimitedEndpoint(t *testing.T) {
	for limited, want := range map[time.Duration]uint64{500 * time.Millisecond: 3, time.Hour: 9} {
		synctest.Test(t, func(t *testing.T) {
			s, client := newSlotChain(t, 1, 1, 2)
			began := time.Now()
			s.route(func(host string, _ backend) backend {
				return map[string]backend{"a": {nonce: 9}, "b": {nonce: 3, limited: time.Since(began) < limited}}[host]
			})
			least, _, err := client.NonceRange(t.Context(), [20]byte{1}, layer1.Latest)
			if took := time.Since(began); err != nil || least != want || took > time.Second {
				t.Errorf("limited for %s: nonce %d after %s, %v", limited, least, took, err)
			}
		})
	}
}

// A silent endpoint costs one short grace, and nothing after that, even for an answer that the others lack.
func TestHeadWaitsForNoSilentEndpoint(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, client := newSlotChain(t, 1, 2, 3)
		s.route(func(host string, b backend) backend { return backend{head: b.head, silent: host == "a"} })
		began := time.Now()
		for range 20 {
			_, err := client.Head(t.Context(), cursor.BlockRef{})
			if _, none := client.Receipt(t.Context(), [32]byte{}); err != nil || !errors.Is(none, layer1.ErrNotFound) {
				t.Fatal(err, none)
			}
		}
		if took := time.Since(began); took > time.Second {
			t.Errorf("waited for %s", took)
		}
	})
}

// An endpoint that is stuck and quick does not hold the head back, although the quorum needs a slow one.
func TestHeadWaitsForASlowQuorum(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, client := newSlotChain(t, 1, 2, 3)
		s.route(func(host string, b backend) backend {
			return map[string]backend{"a": {head: 995}, "b": b, "c": {head: b.head, slow: true}}[host]
		})
		if head, err := client.Head(t.Context(), cursor.BlockRef{}); err != nil || head.Number != 1000 {
			t.Errorf("block %d, %v", head.Number, err)
		}
		time.Sleep(slot) // for the slow one's requests to end
	})
}

// However many callers poll, the client asks about once in a slot, and sees each block at the first poll after it.
func TestHeadRestsBetweenSlots(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, client := newSlotChain(t, 1, 1, 1)
		for range 100 * 6 {
			time.Sleep(slot / 6)
			for range 3 {
				if head, err := client.Head(t.Context(), cursor.BlockRef{}); err != nil || head.Number != s.height() {
					t.Fatalf("block %d of %d: %v", head.Number, s.height(), err)
				}
			}
		}
		if s.asked > 54+120 { // every call asks until three slots have shown the interval
			t.Errorf("%d requests in 100 slots", s.asked)
		}
	})
}

// Concurrent readers share a limit of ten requests a second, and none gives up.
func TestReadersShareARateLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, client := newSlotChain(t, 1, 1, 1)
		asked := map[int64]int{}
		s.route(func(_ string, b backend) backend {
			asked[time.Now().Unix()]++
			return backend{head: b.head, limited: asked[time.Now().Unix()] > 10}
		})
		var readers sync.WaitGroup
		for range 8 {
			readers.Go(func() {
				for n := range uint64(20) {
					if _, err := client.Block(t.Context(), layer1.AtNumber(n)); err != nil {
						t.Error(err)
					}
				}
			})
		}
		readers.Wait()
	})
}

// A slow endpoint decides between two quick ones that finalize different blocks of one number.
func TestFinalityWaitsForASlowQuorum(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, client := newSlotChain(t, 1, 2, 3)
		s.route(func(host string, _ backend) backend {
			return map[string]backend{"a": {head: 900, fork: 1}, "b": {head: 900}, "c": {head: 900, slow: true}}[host]
		})
		for _, tag := range []layer1.Tag{layer1.Safe, layer1.Finalized} {
			if b, err := client.Block(t.Context(), tag); err != nil || b.Hash != word(900) {
				t.Errorf("%s: block %x, %v", tag, b.Hash, err)
			}
		}
		time.Sleep(slot) // for the slow one's requests to end
	})
}

// Without a quorum, a higher head alone is no reason to leave the preferred endpoint. Faults begin after block 1000.
func TestHeadLeavesOnlyAStuckEndpoint(t *testing.T) {
	for _, c := range []struct {
		name, host string
		fault      func(height uint64) backend
		from       uint64 // the height from which the head must be the true one
	}{
		{"the fallback is ahead on a fork", "b", func(n uint64) backend { return backend{head: n + 2, fork: 995} }, 0},
		{"it is far ahead", "b", func(n uint64) backend { return backend{head: n + 100, fork: 995} }, 0},
		{"it cannot serve its head", "b", func(n uint64) backend { return backend{head: n, boast: 5} }, 0},
		{"the first one cannot", "a", func(n uint64) backend { return backend{head: n, boast: 100} }, 1002},
		{"it stands still", "a", func(uint64) backend { return backend{head: 1000} }, 1002},
		{"it stands on an old orphan", "a", func(uint64) backend { return backend{head: 999, fork: 998} }, 0},
		{"it stands on a new orphan", "a", func(uint64) backend { return backend{head: 1001, fork: 1000} }, 1007},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s, client := newSlotChain(t, 1, 1, 2)
				for range 20 {
					head, err := client.Head(t.Context(), cursor.BlockRef{})
					if s.height() >= c.from && head.Hash != word(s.height()) {
						t.Fatalf("at height %d: block %d %x, %v", s.height(), head.Number, head.Hash, err)
					}
					s.route(func(host string, b backend) backend {
						if host == c.host {
							return c.fault(b.head)
						}
						return b
					})
					time.Sleep(slot)
				}
			})
		})
	}
}

// A false parent hash is not kept, whether it names no block or a known orphan.
func TestHeadOutlivesAFalseParent(t *testing.T) {
	orphan := backend{head: 1000, fork: 999}
	for _, parent := range [][32]byte{{1}, orphan.hash(1000)} {
		synctest.Test(t, func(t *testing.T) {
			s, client := newSlotChain(t, 1, 1, 1)
			var head layer1.Block
			var err error
			for _, b := range []backend{orphan, {head: 1000}, {head: 1001, parent: parent}, {head: 1002}} {
				s.route(func(string, backend) backend { return b })
				head, err = client.Head(t.Context(), cursor.BlockRef{})
				time.Sleep(slot)
			}
			if head.Number != 1002 {
				t.Errorf("parent %x: block %d, %v", parent, head.Number, err)
			}
		})
	}
}

// Once the others have answered a query of logs, a slow endpoint gets no further part of it.
func TestLogsEndWithTheirBallot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, client := newSlotChain(t, 1, 2, 3)
		s.route(func(host string, b backend) backend { return backend{head: b.head, slow: host == "a"} })
		if _, err := layer1.NewContract(client, [20]byte{1}).Commits(t.Context(), 1, 100); err != nil {
			t.Error(err)
		}
		synctest.Wait()
		late := 0
		s.route(func(string, backend) backend {
			if late++; late > 1 { // the request in flight may still have been waiting for the chain id
				t.Errorf("request %d after the answer", late)
			}
			return backend{slow: true}
		})
		time.Sleep(slot)
	})
}
