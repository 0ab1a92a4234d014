package session_test

import (
	"fmt"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/session"
)

// A client sends sequence number 1 twice, skips number 2, and sends number 1 again after it has acknowledged the receipt.
func Example() {
	const nowMs = 1000 // the log's time
	table := session.New(session.Limits{MaxInFlight: 16, MaxSessions: 8, ExpiryMs: 60_000})
	id, err := table.Open([16]byte{1}, "sequencer", nowMs)
	if err != nil {
		panic(err)
	}
	submit := func(sequence uint64) session.Receipt {
		s := command.Submission{Session: id, Sequence: sequence, Transition: command.Transition{Kind: command.Cancel, Order: 42}}
		receipt, execute := table.Check(&s, nowMs)
		if execute {
			receipt.Status, receipt.Order = session.Executed, 42 // the machine calls Rules.Apply here
			table.Record(receipt, &s.Transition)
		}
		return receipt
	}

	first, retry := submit(1), submit(1)
	fmt.Println(first.Status, first.Order)
	fmt.Println(retry.Status, retry.Order)
	fmt.Println(submit(3).Status)
	table.Ack(id, 1, nowMs)
	fmt.Println(submit(1).Status)
	// Output:
	// executed 42
	// duplicate 42
	// gap
	// acknowledged
}
