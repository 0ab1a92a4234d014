//go:build !linux || race

package aside

// lowerPriority does nothing. Only on Linux does a thread have a priority of its own, and under the race detector a low one
// stalls the whole process: the detector's work cannot be preempted, and the garbage collector stops all other threads until
// that work ends. On a busy machine such a pause outlasts Raft's timeouts.
func lowerPriority() {}
