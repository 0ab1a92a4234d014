// Package fast has the parts of a tree that need a whole machine: the vectorised hasher, all cores and huge pages. Package tree
// is also built for guests, which have none of these.
//
//	var memory fast.Memory
//	t := tree.New(tree.Options{Hasher: fast.Hash, Parallel: fast.Parallel, Memory: memory.Take})
//
// The package's example runs this. The tree has the same roots as one without these options.
package fast
