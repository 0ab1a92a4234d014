package solvency_test

import (
	"testing"

	"github.com/holdfast-rollup/holdfast/jepsen/simtime"
)

func TestMain(m *testing.M) { simtime.Main(m) }
