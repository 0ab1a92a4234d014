package inprocess_test

import (
	"context"
	"fmt"

	"github.com/holdfast-rollup/holdfast/jepsen/inprocess"
)

// A replica that is stopped and opened again continues its history, and what a test attaches comes and goes with it.
func Example() {
	check := func(err error) {
		if err != nil {
			panic(err)
		}
	}
	c, err := inprocess.Start(inprocess.Options{Attach: func(r *inprocess.Replica) (func(), error) {
		fmt.Println("attached to", r.ID)
		return func() { fmt.Println("detached") }, nil
	}})
	check(err)
	r, err := c.Leader(context.Background())
	check(err)
	before := r.Machine.Position()

	check(r.Stop())
	check(r.Open())
	r, err = c.Leader(context.Background())
	check(err)
	after := r.Machine.Position()
	fmt.Println(after.Lineage == before.Lineage, after.Index > before.Index)
	check(c.Close())
	// Output:
	// attached to node1
	// detached
	// attached to node1
	// true true
	// detached
}
