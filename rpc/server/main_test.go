package server

import (
	"testing"

	"github.com/holdfast-rollup/holdfast/jepsen/simtime"
)

// TestMain keeps two tests in real time, because they have thousands of connections or contexts in one map.
func TestMain(m *testing.M) { simtime.Main(m, "TestCallsAreBounded", "TestLimits") }
