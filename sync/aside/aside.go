// Package aside runs background work in threads of low priority, so that it does not delay submissions.
//
//	err := aside.Do(func() error {
//		sum = sha256.Sum256(data)
//		return nil
//	})
//
// Two schedulers are involved. The kernel's goes by the priority of a thread. The Go runtime's knows no priorities: a thread
// that waits for a core still holds one of the GOMAXPROCS slots in which goroutines run, and on two cores that is half of
// them. So a replica's process adds slots for such work ([MakeRoom]).
package aside

import "runtime"

// lanes limits how much work Do runs at one time, to the number of slots that the process had at its start.
var lanes = make(chan struct{}, runtime.GOMAXPROCS(0))

// Processors returns how many processors the process had at its start. After [MakeRoom], GOMAXPROCS is higher.
func Processors() int { return cap(lanes) }

// Spare returns how many calls of Run may serve one kind of reader at one time: half as many as there are lanes, but one
// at least.
func Spare() int { return max(1, cap(lanes)/2) }

// readerKinds counts the users of [Spare]: reads of sealed states, and replays for the receipts of a stream.
const readerKinds = 2

// MakeRoom adds a slot for each lane, and for each call of Run that [Spare] allows, to those that the process had at its
// start. From then on the Go runtime does not follow a limit of processor time that is changed while the process runs.
func MakeRoom() { runtime.GOMAXPROCS(2*cap(lanes) + readerKinds*Spare()) }

// Do is Run for work whose callers do not limit it. It waits while all lanes are taken, so work must not call Do.
func Do(work func() error) error {
	lanes <- struct{}{}
	defer func() { <-lanes }()
	return Run(work)
}

// Run runs work in a thread that makes way for this process's others, and returns its error. If work panics, Run panics
// with the same value. On other systems than Linux, and under the race detector, work runs at the usual priority.
func Run(work func() error) error {
	type outcome struct {
		err      error
		panicked any
	}
	done := make(chan outcome, 1)
	go func() {
		runtime.LockOSThread() // and never unlocked: the thread ends with the goroutine, and its priority with it
		lowerPriority()
		var o outcome
		defer func() {
			o.panicked = recover()
			done <- o
		}()
		o.err = work()
	}()
	o := <-done
	if o.panicked != nil {
		panic(o.panicked)
	}
	return o.err
}
