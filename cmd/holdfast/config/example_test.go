package config_test

import (
	"fmt"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
)

// A flag overrides the environment, and Load reports all faults at once.
func Example() {
	cfg, err := config.Load(config.Sources{
		Env: []string{"HOLDFAST_NODE_ID=node2", "HOLDFAST_BATCHES_MAX_AGE=5s"},
		Set: []string{"batches.max_age=250ms"},
	})
	if err != nil {
		panic(err)
	}
	fmt.Println(cfg.Node.ID, cfg.Batches.MaxAge)

	_, err = config.Load(config.Sources{Set: []string{"batches.max_aeg=1s", "log.format=xml"}})
	fmt.Println(err)
	// Output:
	// node2 250ms
	// the configuration has 2 fault(s):
	//   batches.max_aeg (--set): unknown key; did you mean batches.max_age?
	//   log.format (--set): is "xml"; must be text or json
}
