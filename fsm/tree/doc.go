// Package tree is the ordered Merkle tree that commits to the replicated state: a binary Merkle Patricia (crit-bit) tree
// over prefix-free keys, with versions, proofs and partial trees.
//
//	t := tree.New(tree.Options{})
//	err := t.Put(key, value)
//	version, root := t.Seal()
//	view, err := t.View(version) // does not change while the tree does
//	proof, err := view.Prove(key)
//	value, present, err := tree.Verify(root, key, proof)
//
// The package's example runs this.
//
// # Duties of the caller
//
//   - Call the methods of a [Tree] from one goroutine, the writer. The exception is [Tree.View]: any goroutine may call it,
//     and all methods of a [View], at any time.
//   - Close each view. Its results are valid until then.
//   - Use a fork, its views, and a [Partial] from one goroutine.
//   - If Apply or Load fails half way, call Rollback. Until then every other call returns [ErrBroken], and Seal and Root
//     panic. Any other refused change leaves the tree as it was.
//
// Errors wrap the package's Err values. Any other panic means a broken invariant. The package starts no goroutine: Apply,
// Seal, Root and Load use Options.Parallel, if it is set, for work on disjoint parts.
//
// # Versions
//
// Changes apply to the working version. Seal hashes its dirty nodes, freezes it, and keeps it under a number that is never
// used again. Release gives up a kept version, and Rollback returns to one. A version takes memory only for the nodes that
// it does not share with its neighbours.
//
// # Encoding
//
// formats.md has the encoding of keys, values, commitments and proofs, with test vectors; a verifier needs nothing
// else. Each hash input has 64 bytes. That of a leaf begins with a byte from 1 to 31, and that of a branch with 0x00 or
// 0xFF, so the two cannot be confused. The strength against collisions is 2^120.
//
// A proof has one encoding. A verifier cannot see whether a pruned part is well formed. So a proof that a record is absent,
// or first, holds only under a root that comes from honest insertions, as a replica's root does.
//
// # Witnesses
//
// A fork ([View.Fork]) is a scratch tree above a version. Its witness is the part of that version that it has read, in the
// encoding of proofs and under the same rules, except that any node may be pruned. FromWitness computes the root, and the
// caller compares it with the one that it trusts.
//
// # Stream
//
// WriteTo writes frames of whole records in key order, then the number of records:
//
//	frame  = length (4), 1 to 65,536 | records
//	record = key length (1) | value length (1) | key | value
//	end    = zeros (4) | number of records (8)
//
// A writer fills each frame until the next record does not fit. A reader checks the order and the prefixes, and recomputes
// the root, which the caller compares.
//
// # Folds
//
// A fold stores a version as its difference from a newer one: frames of whole changes, whose keys strictly increase over
// all frames.
//
//	change = key length (1) | value length + 1 (1), or 0 if the key is absent | key | value
//
// # Memory
//
// Nodes are in chunked tables without pointers, and never move, so the garbage collector has nothing to scan. A leaf takes
// 100 bytes and a branch 48 in each version that does not share it. A tree has at most 1,073 million slots of each kind
// (ErrFull), and takes at least about 1.2 MB. The tree uses the memory of released versions again, but does not return it.
// fast.Memory provides Options.Memory in huge pages, with which large trees change about a fifth faster.
//
// # Why not hashed keys
//
// Most state trees hash their keys, which keeps paths short. But hashing loses the order of keys. Here key order is byte
// order, so the first record under a market's prefix is its best order, and a range proof shows the best price.
//
// # Sources
//
// The crit-bit shape comes from D. J. Bernstein, and versions with birth times and dead lists from ZFS snapshots. Clients
// of the beacon chain also hash by levels in blocks of 64 bytes.
package tree
