package models_test

import (
	"fmt"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/jepsen/models"
)

// An ask crosses a resting bid, and trades at the bid's price.
func Example() {
	x := models.NewExchange()
	x.Apply(&command.Transition{Kind: command.CreateMarket, Market: 1, Tick: 1, Lot: 1})
	x.Apply(&command.Transition{Kind: command.Place, Market: 1, Account: 5, Side: command.Bid, Price: 10, Size: 4})
	o := x.Apply(&command.Transition{Kind: command.Place, Market: 1, Account: 6, Side: command.Ask, Price: 9, Size: 3})
	fmt.Printf("%+v, %d left of the bid\n", o.Fills, x.Book(1)[0].Remaining)
	// Output: [{Maker:2 Taker:3 Price:10 Size:3}], 1 left of the bid
}
