//go:build !race

package aside

import "golang.org/x/sys/unix"

// niceness is the nice value of a thread that makes way. It gets about a tenth of the time that another thread gets, but
// never none, because all threads of a process wait for each other at times, and the garbage collector waits for every one.
const niceness = 10

// slice is how long a thread that makes way asks to run at a time, in nanoseconds: the longest that Linux grants. A thread
// that wakes up takes the core at once from one with a longer slice than its own (EEVDF, since Linux 6.12). With a nice
// value alone, the running thread may keep the core for up to a tick. Older kernels ignore the slice.
const slice = 100e6

// lowerPriority lowers the priority of this thread for good. If that fails, the work runs all the same. Under SCHED_BATCH the
// thread takes no core from another when it wakes up.
func lowerPriority() {
	if now, err := unix.SchedGetAttr(0, 0); err == nil && now.Policy == unix.SCHED_NORMAL {
		now.Policy, now.Nice, now.Runtime = unix.SCHED_BATCH, max(now.Nice, niceness), slice
		_ = unix.SchedSetAttr(0, now, 0)
	}
}
