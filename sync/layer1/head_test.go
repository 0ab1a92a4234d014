package layer1_test

import (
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
	fork    uint64 // its blocks above this one are of another branch; 0 for none
	silent  bool
	slow    bool
	limited bool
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
	case q.Method == "eth_chainId":
		result = fmt.Sprintf(`"%#x"`, s.id)
	case q.Method == "eth_getBlockByNumber" && n <= b.head:
		result = fmt.Sprintf(`{"number":"%#x","hash":"%#x","parentHash":"%#x","timestamp":"%#x"}`,
			n, b.hash(n), b.hash(n-1), s.genesis.Add(time.Duration(n)*slot).Unix())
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

// However many callers poll, the client asks a few times in a slot, and sees each block at the first poll after it.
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
		if s.asked > 300 {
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
