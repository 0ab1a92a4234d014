// Package simtime runs a package's ordinary tests in simulated time, so that a busy machine cannot fail them and a
// failure happens again in the next run. It is support for this module's tests.
//
//	func TestMain(m *testing.M) { simtime.Main(m, "TestThatStartsAProcess") }
//
//	make test SLOW=1 PKGS=./cluster TEST_FLAGS='-run TestStories'   # the same run each time
//	HOLDFAST_SCHEDULE=7 make test SLOW=1 PKGS=./cluster             # another order of goroutines
//	go test ./cluster                                               # the real clock, and the kernel's TCP
//
// Each top-level test gets a process of its own, which is one testing/synctest bubble. The clock begins in the year
// 2000, and advances when all goroutines wait. One goroutine runs at a time, and a seed decides which. The seed also
// decides selects, timers of the same instant, the order of maps, math/rand and crypto/rand. Every TCP connection is in
// memory, and a message takes about a millisecond. Files are real, but a sync only takes a simulated millisecond.
//
// # Why an overlay
//
// Go has no seed for its scheduler, for select or for maps, so a bubble alone does not repeat, even on one thread. The
// command in ./overlay makes a few dozen one-line edits to a copy of the standard library, for the flag -overlay of
// `go test`. No other build gets that flag, so the product needs no seam and ships with Go's own runtime. The price is
// that Go compiles all that these tests import a second time. The overlay needs Linux and an installed Go; elsewhere
// `make test` says so and uses the real clock.
//
// # Limits
//
//   - A run belongs to one source tree and one version of Go. One more lock, log call or selected subtest changes all
//     that follows, so debug with println. Coverage and profiles need a plain `go test`.
//   - Computing takes no time. A loop that waits for the clock without blocking never ends.
//   - Nothing outside the process can be reached. Name a test that starts a program in the call of [Main].
//   - A map cannot have more than about 900 pointers as keys, and a context as many children. The process says so.
//   - The times of files, free disk space and memory statistics are real. Finalizers, and goroutines that a package
//     starts while it is initialized, run outside the bubble. A test that depends on any of these may not replay.
//   - A goroutine is interrupted only at locks and channel operations. The race detector finds the other races.
package simtime
