// Package child starts programs that end with the process that started them, however that process ends: L1 nodes of other
// makes, and the replicas of a devnet and of tests.
//
//	ended := make(chan error, 1)
//	err := child.Start(cmd, func(err error) { ended <- err }) // in place of cmd.Start and cmd.Wait
//
// Linux sends a program its parent-death signal (prctl(2), PR_SET_PDEATHSIG) when the thread that started it ends, not when
// the process does. A thread of a Go program ends with a goroutine that leaves it locked, as in package aside. So the
// thread that starts a program here does nothing but wait for the program's end. On other systems than Linux, only the
// parent can end a program.
package child

import (
	"os/exec"
	"runtime"
)

// Start starts a program as [exec.Cmd.Start] does, and waits for its end in the background. Then it calls ended with the
// result of [exec.Cmd.Wait], which no other caller may call. A program that runs costs a thread.
func Start(cmd *exec.Cmd, ended func(error)) error {
	endWithParent(cmd)
	started := make(chan error)
	go func() {
		runtime.LockOSThread()
		defer runtime.UnlockOSThread() // the program has ended, so the thread may run other goroutines
		err := cmd.Start()
		started <- err
		if err == nil {
			ended(cmd.Wait())
		}
	}()
	return <-started
}
