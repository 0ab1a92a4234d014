package anchoring

// AtDepth returns the number of the newest block that has depth blocks after it, up to head. ok is false while the
// chain is too short. head is the follow point wherever a result is recorded, so that each replica can check it.
func AtDepth(head, depth uint64) (number uint64, ok bool) {
	return head - min(head, depth), head >= depth
}

// buried reports whether a block has depth blocks after it, up to head.
func buried(block, head, depth uint64) bool {
	deep, ok := AtDepth(head, depth)
	return ok && block <= deep
}
