// Package figures measures on this machine what an operator sizes a cluster by: a large state, and the cost of proofs.
// `holdfast debug bench` prints its reports. Package bench measures a cluster through its API.
//
//	o := figures.DefaultScale()
//	o.Records = 100_000
//	report, err := figures.Scale(ctx, o, func(format string, args ...any) {}) // the function gets lines of progress
//
// Each measurement takes Options, which a Default... function returns and Validate checks. It returns a report for
// people (WriteTable) and for programs (JSON: times and rates as numbers, with units in the names). Everything is
// measured in this process, and no figure is a promise about another machine. The developers' benchmarks in jepsen/bench
// use the same stores and replicas.
//
// A measurement ends early with the error of its context. It removes its temporary files.
package figures

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-rollup/holdfast/jepsen/workload"
)

// Progress is called with the progress of a measurement, in lines for people. It must not block.
type Progress func(format string, args ...any)

// OptionError says that an option is out of range.
type OptionError struct {
	Option string
	Value  any
	Want   string
}

func (e *OptionError) Error() string {
	return fmt.Sprintf("--%s is %v; must be %s", e.Option, e.Value, e.Want)
}

// Within checks that least <= v <= most.
func Within(option string, v, least, most int) error {
	if v < least || v > most {
		return &OptionError{Option: option, Value: v, Want: fmt.Sprintf("%d to %d", least, most)}
	}
	return nil
}

// ValidFlow checks the name of a flow.
func ValidFlow(name string) error {
	if workload.ValidFlow(name) != nil {
		return &OptionError{Option: "flow", Value: name, Want: "market or bitstamp:FILE"}
	}
	return nil
}

// Median sorts v and returns its middle value, or the upper one of two. It returns 0 if v is empty.
func Median(v []float64) float64 {
	if len(v) == 0 {
		return 0
	}
	slices.Sort(v)
	return v[len(v)/2]
}

// TimeEach runs fn and returns its time divided by n, in nanoseconds.
func TimeEach(n int, fn func() error) (float64, error) {
	start := time.Now()
	err := fn()
	return float64(time.Since(start).Nanoseconds()) / float64(max(n, 1)), err
}

// Line writes one line of a table for a tabwriter.
func Line(w io.Writer, cells ...string) { _, _ = fmt.Fprintln(w, strings.Join(cells, "\t")) }
