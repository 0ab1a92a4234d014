//go:build race

package manager_test

// slow is the factor on all times under the race detector: blocks and timeouts.
const slow = 2
