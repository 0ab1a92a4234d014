package child_test

import (
	"fmt"
	"os"
	"os/exec"

	"github.com/holdfast-rollup/holdfast/sync/child"
)

// On Linux the program would also end if this process were killed.
func Example() {
	cmd := exec.Command("echo", "running")
	cmd.Stdout = os.Stdout
	ended := make(chan error, 1)
	if err := child.Start(cmd, func(err error) { ended <- err }); err != nil {
		panic(err)
	}
	fmt.Println("ended:", <-ended)
	// Output:
	// running
	// ended: <nil>
}
