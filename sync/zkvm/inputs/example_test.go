package inputs_test

import (
	"errors"
	"fmt"
	"os"

	"github.com/holdfast-rollup/holdfast/sync/zkvm/inputs"
)

// The store is full with one input, and has room again when that batch is proved.
func Example() {
	dir, err := os.MkdirTemp("", "holdfast-example")
	if err != nil {
		panic(err)
	}
	defer func() { _ = os.RemoveAll(dir) }()
	store, err := inputs.Open(dir, 10) // bytes
	if err != nil {
		panic(err)
	}
	first, second := inputs.Key{Batch: 1, HeaderHash: [32]byte{1}}, inputs.Key{Batch: 2, HeaderHash: [32]byte{2}}
	fmt.Println("saved:", store.Save(first, []byte("input 1")))
	fmt.Println("full:", errors.Is(store.Save(second, []byte("input 2")), inputs.ErrFull))
	input, _, err := store.Load(first)
	fmt.Println("loaded:", string(input), err)

	err = store.Keep(func(k inputs.Key) bool { return k.Batch > 1 }) // batch 1 is proved
	fmt.Println("full:", store.Full(second), err)
	// Output:
	// saved: <nil>
	// full: true
	// loaded: input 1 <nil>
	// full: false <nil>
}
