package duty_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"

	"github.com/holdfast-rollup/holdfast/sync/manager/internal/duty"
)

// A step that fails is retried, and its error is in the loop's status.
func Example() {
	ctx, endLeadership := context.WithCancel(context.Background())
	defer endLeadership()
	runner, tries := duty.NewRunner(slog.New(slog.DiscardHandler)), 0
	runner.Run(ctx, duty.Loop{Name: "publish", Step: func(context.Context) (progress bool, err error) {
		if tries++; tries == 3 {
			endLeadership()
		}
		return false, errors.New("the archive is full")
	}})
	status := runner.Statuses()[0]
	fmt.Println(status.Name, status.Failures, status.Err)
	// Output:
	// publish 2 the archive is full
}
