package rangecoder_test

import (
	"bytes"
	"fmt"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/sync/da/rangecoder"
)

// Orders that resemble each other pack well. The caller keeps the payload's size beside the packed bytes.
func Example() {
	var orders []command.Transition
	for i := range uint64(1000) {
		orders = append(orders, command.Transition{
			Kind: command.Place, Type: command.Limit, TIF: command.GTC, Market: 1, Account: 1 + i%5, Price: 100 + i%7, Size: 10,
		})
	}
	payload := batch.EncodePayload(nil, orders)
	packed := rangecoder.Encode(nil, payload)
	back, err := rangecoder.Decode(packed, len(payload))
	if err != nil {
		panic(err)
	}
	fmt.Println("less than a tenth:", 10*len(packed) < len(payload), "the same again:", bytes.Equal(back, payload))
	// Output:
	// less than a tenth: true the same again: true
}
