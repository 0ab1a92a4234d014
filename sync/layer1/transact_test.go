package layer1_test

import (
	"context"
	"errors"
	"math/big"
	"os"
	"sync/atomic"
	"testing"
	"time"

	"github.com/ethereum/go-ethereum/params"

	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
	"github.com/holdfast-rollup/holdfast/sync/layer1/quirk"
)

const sendRaw = "eth_sendRawTransaction"

// miningChain returns an endpoint of a chain that builds blocks by itself, with a client.
func miningChain(t *testing.T) (*embedded.Chain, *quirk.Endpoint, *layer1.Client) {
	t.Helper()
	chain, err := embedded.Start(t.Context(), embedded.Config{Interval: 100 * time.Millisecond})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = chain.Close() })
	if _, err = chain.Mine(1); err != nil { // notes name a development chain by its first block
		t.Fatal(err)
	}
	e := quirk.Before(t, chain.URL())
	return chain, e, newClient(t, chain.ChainID(), e.URL)
}

// Blocks are full of higher tips than the endpoint suggests.
func TestACommandOutbidsWithinItsCap(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		pause  bool
		needed int64 // gwei
		lands  bool
	}{
		"ordinary": {false, 4, true}, "above its cap": {false, 6, false},
		"emergency": {true, 49, true}, "above that cap": {true, 51, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			_, e, client := miningChain(t)
			e.With(quirk.Hidden(big.NewInt(c.needed * params.GWei)))
			e.With(quirk.Edited("eth_maxPriorityFeePerGas", func(quirk.Request, []byte) []byte { return []byte(`"0x3b9aca00"`) }))
			ctx, cancel := context.WithTimeout(t.Context(), patience)
			defer cancel()
			ctx = layer1.WithJournal(ctx, "", func(_ string, args ...any) {
				if err, _ := args[0].(error); errors.Is(err, layer1.ErrFeeCap) && !c.lands {
					cancel()
				}
			})
			to := layer1.NewContract(client, [20]byte{9, 9})
			order := to.UnpauseOrder()
			if c.pause {
				order = to.PauseOrder()
			}
			_, err := to.Send(ctx, devSigner(t, ownerKey), order)
			if c.lands && err != nil || !c.lands && !errors.Is(err, context.Canceled) {
				t.Errorf("after %d sends: %v", e.Asked(sendRaw), err)
			}
		})
	}
}

func TestASecondRunContinuesAPendingTransaction(t *testing.T) {
	t.Parallel()
	chain, e, client := miningChain(t)
	dir, payee := t.TempDir(), [20]byte{9, 9}
	pay := func(ctx context.Context, wei int64) error {
		_, err := layer1.Transact(layer1.WithJournal(ctx, dir, nil), client, devSigner(t, ownerKey), &payee, big.NewInt(wei), nil)
		return err
	}
	afterASend := func(do func()) (mend func()) {
		before := e.Asked(sendRaw)
		return e.With(quirk.Instead(func(q quirk.Request) *quirk.Answer {
			if q.Method != sendRaw && e.Asked(sendRaw) > before {
				do()
			}
			return nil
		}))
	}
	chain.Stall(true)
	for _, wei := range []int64{1, 1, 10} {
		ctx, cancel := context.WithCancel(t.Context())
		mend := afterASend(cancel)
		if err := pay(ctx, wei); !errors.As(err, new(*layer1.SentError)) {
			t.Fatalf("an interrupted run: %v", err)
		}
		mend()
	}
	afterASend(func() { chain.Stall(false) })
	// The first continues a pending payment, the second finds its own just mined, and only the third is new.
	if err := errors.Join(pay(t.Context(), 10), pay(t.Context(), 1), pay(t.Context(), 1)); err != nil {
		t.Fatal(err)
	}
	if paid, err := client.Balance(t.Context(), payee, layer1.Latest); err != nil || paid.Int64() != 12 {
		t.Errorf("%v wei were paid, want 12: %v", paid, err)
	}
	if left, _ := os.ReadDir(dir); len(left) > 0 {
		t.Errorf("the journal keeps %v", left)
	}
}

func TestTheFirstRequestWaitsOutARateLimit(t *testing.T) {
	t.Parallel()
	chain, e, client := miningChain(t)
	var asked atomic.Int64
	e.With(quirk.Instead(func(q quirk.Request) *quirk.Answer {
		if q.Method == "eth_chainId" && asked.Add(1)%3 != 0 {
			return quirk.Error(429, "Too Many Requests")
		}
		return nil
	}))
	_, err := newClient(t, chain.ChainID(), e.URL).Block(t.Context(), layer1.Latest)
	if err = errors.Join(err, client.CheckChain(t.Context())); err != nil {
		t.Error(err)
	}
}

// interrupt runs a command until an endpoint has its transaction, and returns the context of the next run.
func interrupt(t *testing.T, e *quirk.Endpoint, command func(context.Context) error) context.Context {
	t.Helper()
	noted, before := layer1.WithJournal(t.Context(), t.TempDir(), nil), e.Asked(sendRaw)
	ctx, cancel := context.WithCancel(noted)
	defer cancel()
	defer e.With(quirk.Instead(func(q quirk.Request) *quirk.Answer {
		if q.Method != sendRaw && e.Asked(sendRaw) > before {
			cancel()
		}
		return nil
	}))()
	if err := command(ctx); !errors.As(err, new(*layer1.SentError)) {
		t.Fatalf("an interrupted run: %v", err)
	}
	return noted
}

// The first run's transaction is mined after that run has ended.
func TestASecondRunRepeatsOnlyAPause(t *testing.T) {
	t.Parallel()
	orders := layer1.NewContract(nil, [20]byte{})
	for name, c := range map[string]struct {
		order layer1.Order
		mined uint64
	}{
		"pause": {orders.PauseOrder(), 2}, "unpause": {orders.UnpauseOrder(), 1},
		"revert": {orders.RevertOrder(1, nil), 1}, "payment": {layer1.Order{Value: big.NewInt(1)}, 1},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			chain, e, client := miningChain(t)
			send := func(ctx context.Context) error {
				_, err := layer1.NewContract(client, [20]byte{9, 9}).Send(ctx, devSigner(t, ownerKey), c.order)
				return err
			}
			chain.Stall(true)
			ctx := interrupt(t, e, send)
			_, unmined := chain.Mine(1)
			e.With(quirk.Instead(func(q quirk.Request) *quirk.Answer {
				if q.Method == sendRaw {
					chain.Stall(false)
				}
				return nil
			}))
			failed := send(ctx)
			mined, err := client.Nonce(ctx, devSigner(t, ownerKey).Address(), layer1.Latest)
			if err = errors.Join(unmined, failed, err); err != nil || mined != c.mined {
				t.Errorf("%d transactions, want %d: %v", mined, c.mined, err)
			}
		})
	}
}

// The preferred endpoint of three lies during an interrupted payment, and during the run that continues it.
func TestOneEndpointCannotMakeACommandPayMore(t *testing.T) {
	t.Parallel()
	for name, lies := range map[string]map[string]string{
		"nonce": {"eth_getTransactionCount": `"0x1"`},
		"tip":   {"eth_maxPriorityFeePerGas": `"0x10000000000"`, "eth_feeHistory": `{"reward":[["0x10000000000"]]}`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			chain, liar, honest := miningChain(t)
			liar.With(quirk.Instead(func(q quirk.Request) *quirk.Answer {
				if lie, ok := lies[q.Method]; ok {
					return quirk.Result(lie)
				}
				return nil
			}))
			payer, payee := devSigner(t, ownerKey), [20]byte{9, 9}
			pay := func(ctx context.Context) error {
				client, err := layer1.NewClient(layer1.ClientConfig{
					Endpoints: []string{liar.URL, chain.URL(), quirk.Before(t, chain.URL()).URL}, ChainID: chain.ChainID(),
				})
				if err == nil {
					defer client.Close()
					_, err = layer1.Transact(ctx, client, payer, &payee, big.NewInt(1), nil)
				}
				return err
			}
			balance := func(of [20]byte) *big.Int {
				wei, err := honest.Balance(t.Context(), of, layer1.Latest)
				if err != nil {
					t.Fatal(err)
				}
				return wei
			}
			chain.Stall(true)
			spent := balance(payer.Address())
			ctx, cancel := context.WithTimeout(interrupt(t, liar, pay), patience)
			defer cancel()
			time.AfterFunc(time.Second, func() { chain.Stall(false) })
			err := pay(ctx)
			spent.Sub(spent, balance(payer.Address()))
			if paid := balance(payee); err != nil || paid.Int64() != 1 || spent.Uint64() > params.TxGas*10*params.GWei {
				t.Errorf("%s wei paid, %s spent: %v", paid, spent, err)
			}
		})
	}
}
