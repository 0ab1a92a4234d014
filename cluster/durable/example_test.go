package durable_test

import (
	"fmt"
	"os"
	"path/filepath"

	"github.com/holdfast-rollup/holdfast/cluster/durable"
)

// A start removes the temporary file that a crash left, and then writes the file again.
func Example() {
	dir, err := os.MkdirTemp("", "example")
	check(err)
	defer func() { check(os.RemoveAll(dir)) }()
	path := filepath.Join(dir, "VERSION")
	check(os.WriteFile(path+durable.Suffix, []byte("half"), 0o600)) // as a crash leaves it

	removed, err := durable.Sweep(dir)
	check(err)
	check(durable.WriteFile(path, []byte("2"), 0o600))

	content, err := os.ReadFile(path)
	check(err)
	fmt.Printf("removed %s, VERSION is %s\n", filepath.Base(removed[0]), content)
	// Output: removed VERSION.tmp, VERSION is 2
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}
