// Package clock shifts the wall clock of another Go process, on Linux for amd64. The caller must be allowed to trace that
// process.
//
//	make jepsen FAULTS=clock    calls Shift(pid, time.Hour) and the like on running replicas
//
// A Go program reads the time through the vDSO, a page of kernel code in its own memory. Shift replaces that code, so that
// CLOCK_REALTIME is off by an offset; CLOCK_MONOTONIC is not. Shift stops the process meanwhile, at a moment when no thread is
// within the page.
package clock
