package statediff_test

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/statediff"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/units"
	"github.com/holdfast-rollup/holdfast/fsm/book"
)

const (
	ledger = `asset,1,2,0x0000000000000000000000000000000000000001,500
market,1,1,2,100,10,100,500,open
account,7,0x0000000000000000000000000000000000000007
balance,0,1,3
balance,7,1,497
`
	orders = `order,1,7,ask,200,30,1
order,1,8,ask,200,40,0
order,1,8,ask,200,50,0
order,1,7,bid,100,10,2
`
)

func add(t *testing.T, c *statediff.Comparison, from statediff.Source, records string) {
	t.Helper()
	in := book.NewReader(strings.NewReader(fmt.Sprintf("holdfast book 1\n%send,%d\n", records, strings.Count(records, "\n"))))
	for {
		r, err := in.Next()
		if errors.Is(err, io.EOF) {
			return
		}
		if err != nil {
			t.Fatal(err)
		}
		c.Add(from, r)
	}
}

func TestDifferencesAreNamed(t *testing.T) {
	for name, c := range map[string]struct {
		old, changed string // in the core's book
		want         []string
	}{
		"equal":           {},
		"a wrong fee":     {"balance,0,1,3", "balance,0,1,4", []string{"balance|account 0 asset 1|4|3"}},
		"a lost balance":  {"balance,0,1,3\n", "", []string{"balance|account 0 asset 1||3"}},
		"a zero balance":  {"balance,0,1,3\n", "balance,0,1,3\nbalance,9,1,0\n", nil},
		"a split balance": {"balance,7,1,497\n", "balance,7,1,400\nbalance,7,1,97\n", nil},
		"a wrong size":    {"ask,200,30", "ask,200,20", []string{"order|market 1 ask at 200, account 7 client id 1|20|30"}},
		"a wrong price": {"bid,100", "bid,90", []string{
			"order|market 1 bid at 90, account 7 client id 2|10|", "order|market 1 bid at 100, account 7 client id 2||10",
		}},
		"a lost priority": {
			"order,1,7,ask,200,30,1\norder,1,8,ask,200,40,0\n", "order,1,8,ask,200,40,0\norder,1,7,ask,200,30,1\n",
			[]string{"queue|market 1 ask at 200, place 1|account 8 client id 0 size 40|account 7 client id 1 size 30"},
		},
		"two orders as one": {
			"order,1,8,ask,200,40,0\norder,1,8,ask,200,50,0\n", "order,1,8,ask,200,90,0\n",
			[]string{"queue|market 1 ask at 200, place 2|account 8 client id 0 size 90|account 8 client id 0 size 40"},
		},
		"a market's status": {"open", "halted", []string{
			"market|1|base 1, quote 2, tick 100, lot 10, fees 100 and 500, halted|" +
				"base 1, quote 2, tick 100, lot 10, fees 100 and 500, open",
		}},
	} {
		t.Run(name, func(t *testing.T) {
			var comparison statediff.Comparison
			add(t, &comparison, statediff.Core, strings.Replace(ledger+orders, c.old, c.changed, 1))
			add(t, &comparison, statediff.Holdfast, ledger+orders)
			differences, skipped := comparison.Result(units.Catalog{})
			var got []string
			for _, d := range differences {
				got = append(got, strings.Join([]string{d.Kind, d.Record, d.Core, d.Holdfast}, "|"))
			}
			if !slices.Equal(got, c.want) || len(skipped) > 0 {
				t.Errorf("differences %q, skipped %q; want %q", got, skipped, c.want)
			}
		})
	}
}

func TestACoreWithoutALedgerIsComparedByItsOrders(t *testing.T) {
	for core, want := range map[string]int{orders: 0, "": 3} {
		var c statediff.Comparison
		add(t, &c, statediff.Core, core)
		add(t, &c, statediff.Holdfast, ledger+orders)
		differences, skipped := c.Result(units.Catalog{})
		if len(differences) != want || !slices.Equal(skipped, []string{"asset", "market", "account", "balance"}) {
			t.Errorf("differences %v, want %d; skipped %q", differences, want, skipped)
		}
	}
}
