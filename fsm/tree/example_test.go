package tree_test

import (
	"fmt"

	"github.com/holdfast-rollup/holdfast/fsm/tree"
)

// A sealed version keeps its records while the tree changes. A verifier needs only the version's root and a proof.
func Example() {
	must := func(err error) {
		if err != nil {
			panic(err)
		}
	}
	t := tree.New(tree.Options{})
	must(t.Put([]byte("ann"), []byte("10")))
	must(t.Put([]byte("bob"), []byte("20")))
	version, root := t.Seal()
	must(t.Put([]byte("ann"), []byte("99"))) // in the next version

	view, err := t.View(version)
	must(err)
	defer view.Close()
	for _, key := range []string{"ann", "eve"} {
		var proof tree.Proof
		proof, err = view.Prove([]byte(key))
		must(err)
		value, present, refusal := tree.Verify(root, []byte(key), proof)
		must(refusal)
		fmt.Printf("%s: present %t, value %q\n", key, present, value)
	}
	// Output:
	// ann: present true, value "10"
	// eve: present false, value ""
}
