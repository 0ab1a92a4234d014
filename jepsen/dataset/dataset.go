// Package dataset finds the test data that the repository does not contain. README.md lists its sources.
//
//	flow, err := workload.Bitstamp(dataset.OrderFlow.Unpack(t))
//	dir := dataset.Proofs.Require(t)
//
// The data is in the directory that HOLDFAST_SHARED names, or else in "shared" next to the checkout. A test whose data
// is missing fails if HOLDFAST_SHARED is set. Otherwise it skips, and says where the data comes from.
package dataset

import (
	"bytes"
	"cmp"
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/ulikunitz/xz"
)

const directoryEnv = "HOLDFAST_SHARED"

// Set is a file or a directory of test data.
type Set struct {
	name   string // its path in the data directory
	source string
}

// The data sets. Each has a row in README.md.
var (
	OrderFlow = Set{"orderflow/orders.csv.xz", "inst/extdata/orders.csv.xz of https://github.com/phil8192/ob-analytics"}
	Proofs    = Set{"fixtures/zkvm", "Groth16 proofs and keys from the repositories of SP1, RISC Zero and Ziren"}
	Beacon    = Set{"fixtures/beacon", "recorded responses of a beacon node, https://github.com/OffchainLabs/prysm"}
)

// checkout is found at startup, because some tests change the working directory.
var checkout = findCheckout()

// findCheckout returns the closest directory that has .ci, from the working directory upwards. A go.mod would not do:
// the checkout has several modules.
func findCheckout() string {
	dir, _ := os.Getwd() // without one, the data is reported as missing
	for dir != filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, ".ci")); err == nil {
			break
		}
		dir = filepath.Dir(dir)
	}
	return dir
}

// Path returns where the set is expected, whether or not it is there.
func (s Set) Path() string {
	return filepath.Join(cmp.Or(os.Getenv(directoryEnv), filepath.Join(checkout, "..", "shared")), s.name)
}

// Require returns the set's path. If the set is missing, it skips or fails the test.
func (s Set) Require(tb testing.TB) string {
	tb.Helper()
	path := s.Path()
	if _, err := os.Stat(path); err != nil {
		end := tb.Skipf
		if os.Getenv(directoryEnv) != "" {
			end = tb.Fatalf
		}
		end("needs %s (see jepsen/dataset/README.md): %v", s.source, err)
	}
	return path
}

// Unpack returns the content of a set that is one xz file. Like Require, it skips or fails the test without it.
func (s Set) Unpack(tb testing.TB) io.Reader {
	tb.Helper()
	packed, err := os.ReadFile(s.Require(tb))
	if err != nil {
		tb.Fatal(err)
	}
	content, err := xz.NewReader(bytes.NewReader(packed))
	if err != nil {
		tb.Fatal(err)
	}
	return content
}
