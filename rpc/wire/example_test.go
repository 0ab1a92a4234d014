package wire_test

import (
	"fmt"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// An order passes from the client to the server unchanged. An invalid one is refused with the name of its field.
func Example() {
	const session = 3
	order := command.Transition{Kind: command.Place, Market: 1, Account: 7, Price: 100, Size: 5}
	body, err := wire.AppendSubmission(nil, &command.Submission{Sequence: 1, Transition: order}) // in the client
	if err != nil {
		panic(err)
	}
	request, err := wire.DecodeSubmitOne(wire.AppendRequest(nil, session, body, 0)) // in the server
	if err != nil {
		panic(err)
	}
	fmt.Println("session", request.Session, "same order:", request.Submissions[0].Transition == order)

	order.Size = 0
	_, err = wire.AppendSubmission(nil, &command.Submission{Sequence: 2, Transition: order})
	fmt.Println(err)
	// Output:
	// session 3 same order: true
	// size: must not be 0
}
