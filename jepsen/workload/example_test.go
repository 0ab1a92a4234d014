package workload_test

import (
	"fmt"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/jepsen/workload"
)

// A seed and the options fix every transition.
func Example() {
	flow, err := workload.Generator(1, workload.Options{Accounts: 10, Markets: 1, Transitions: 3})
	if err != nil {
		panic(err)
	}
	fmt.Println(len(flow.Setup()), "transitions of setup")
	for t := new(command.Transition); flow.Next(t); {
		fmt.Println(t.Kind, "by account", t.Account, "with client id", t.ClientID)
	}
	// Output:
	// 34 transitions of setup
	// place by account 2 with client id 1
	// cancel by account 2 with client id 1
	// place by account 7 with client id 1
}
