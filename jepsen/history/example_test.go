package history_test

import (
	"fmt"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/jepsen/history"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// One receipt accounts for a history of one transition. If it had the number 2, number 1 would be missing.
func Example() {
	s := &history.Session{ID: 7}
	s.Submit(command.Transition{Kind: command.CreateMarket, Market: 1, Asset: 2, Quote: 1, Tick: 1, Lot: 1})
	s.Answer(&pb.Receipt{Session: 7, Sequence: 1, Status: pb.ReceiptStatus_RECEIPT_STATUS_EXECUTED, AcceptedSequence: 1})
	all, err := history.Accepted([]*history.Session{s})
	if err != nil {
		panic(err)
	}
	exchange, _, err := history.Replay(all)
	if err != nil {
		panic(err)
	}
	fmt.Println("receipts account for", exchange.Sequence(), "transition")

	all[0].Receipt.AcceptedSequence = 2
	_, _, err = history.Replay(all)
	fmt.Println("a gap is found:", err != nil)
	// Output:
	// receipts account for 1 transition
	// a gap is found: true
}
