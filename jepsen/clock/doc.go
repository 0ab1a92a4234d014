// Package clock sets the wall clock of another Go process off, on Linux for amd64. The caller must be allowed to trace that
// process.
//
// A Go program asks the kernel's code page in its own memory (the vDSO) for the time. Shift replaces that code, so that
// CLOCK_REALTIME is off by an offset; CLOCK_MONOTONIC is not. The process is stopped meanwhile, and no thread may be within
// the page.
package clock
