package rv64im_test

import (
	"context"
	"fmt"

	"github.com/holdfast-rollup/holdfast/sync/zkvm"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/rv64im"
)

// The program that SP1 proves refuses an input of an unknown version. With a batch's input, run.Output is the journal.
func Example() {
	elf, _, err := zkvm.SP1Program(zkvm.ProgramVersion)
	if err != nil {
		panic(err)
	}
	program, err := rv64im.Load(elf)
	if err != nil {
		panic(err)
	}
	run, err := program.Run(context.Background(), []byte{99})
	if err != nil {
		panic(err)
	}
	fmt.Printf("status %d: %s", run.Status, run.Messages)
	// Output: status 1: input version 99
}
