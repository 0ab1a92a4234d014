package reconcile_test

import (
	"fmt"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/fsm/tree"
	"github.com/holdfast-rollup/holdfast/sync/reconcile"
)

func TestKeysHaveNames(t *testing.T) {
	for want, key := range map[string][]byte{
		"order 3 (market 1, ask, price 2)": state.AppendOrderKey(nil,
			state.OrderKey{Market: 1, Side: command.Ask, Price: 2, ID: 3}),
		"balance of account 1, asset 2": state.AppendBalanceKey(nil, 1, 2),
		"account 1":                     state.AppendAccountKey(nil, 1),
		"asset 1":                       state.AppendAssetKey(nil, 1),
		"market 1":                      state.AppendMarketKey(nil, 1),
		"counters":                      state.AppendCountersKey(nil),
		"inbox":                         state.AppendInboxTailKey(nil),
		"key ff":                        {0xff},
	} {
		if got, _ := reconcile.Name(key); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}

func TestDifferenceIsBounded(t *testing.T) {
	records := tree.New(tree.Options{})
	with := func(keys ...[]byte) *tree.View {
		for _, key := range keys {
			if err := records.Put(key, []byte{1}); err != nil {
				t.Fatal(err)
			}
		}
		version, _ := records.Seal()
		view, err := records.View(version)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(view.Close)
		return view
	}
	d, err := reconcile.Keys(with(), with(state.AppendAssetKey(nil, 1), state.AppendAssetKey(nil, 2),
		state.AppendMarketKey(nil, 1), state.AppendMarketKey(nil, 2)), 1, 3)
	const want = "{[asset 1] 3 true [{asset asset 1 asset 2 2} {market market 1 market 1 1}]}"
	if err != nil || fmt.Sprint(d) != want {
		t.Errorf("%v, %v", d, err)
	}
}
