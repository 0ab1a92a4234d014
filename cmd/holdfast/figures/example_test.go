package figures_test

import (
	"context"
	"fmt"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/figures"
)

// A measurement takes its default options with some changes, and reports its progress.
func Example() {
	o := figures.DefaultCodec()
	o.Rounds, o.Batch, o.Accounts = 1, 200, 20
	report, err := figures.Codec(context.Background(), o, func(format string, args ...any) { fmt.Printf(format+"\n", args...) })
	if err != nil {
		panic(err)
	}
	fmt.Println("columns are smaller than rows:", report.Bytes < float64(report.RowBytes))
	// Output:
	// executing 200 transitions of flow market
	// round 1 of 1
	// columns are smaller than rows: true
}
