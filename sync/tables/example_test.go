package tables_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/sync/tables"
)

func must(err error) {
	if err != nil {
		panic(err)
	}
}

// write executes a payload as batch 1, and exports it as one part.
func write(export *tables.Export, payload ...command.Transition) {
	w, err := tables.Open(export, 1, nil)
	must(err)
	store := state.NewNative(1)
	must(state.Version2.ReplayEach(store, payload, func(i int, r *state.Receipt) {
		w.Transition(&batch.Header{Number: 1}, 1767312000123, &payload[i], r, store)
	}))
	_, err = w.Close()
	must(err)
	must(export.WriteState(tables.Closing, store))
}

func Example() {
	dir, err := os.MkdirTemp("", "tables")
	must(err)
	defer func() { must(os.RemoveAll(dir)) }()
	write(&tables.Export{Directory: dir, Formats: []tables.Format{tables.CSV}},
		command.Transition{Kind: command.RegisterAsset, Asset: 1, Decimals: 9},
		command.Transition{Kind: command.Deposit, Account: 7, Asset: 1, Amount: 1_500_000_000},
		command.Transition{Kind: command.Withdraw, Account: 7, Asset: 1, Amount: 1, Address: command.Address{1}})
	for _, name := range []string{"postings.csv", "closing_balances.csv"} {
		text, failed := os.ReadFile(filepath.Join(dir, name))
		must(failed)
		fmt.Print(strings.ReplaceAll(string(text), "\r", ""))
	}
	// Output:
	// sequence,step,batch,time,account,asset,symbol,amount,reason,order_id
	// 2,0,1,2026-01-02T00:00:00.123Z,7,1,,1.5,deposit,
	// 3,0,1,2026-01-02T00:00:00.123Z,7,1,,-0.000000001,withdrawal,
	// account,asset,symbol,total,available,locked
	// 7,1,,1.499999999,1.499999999,0
}
