package prover

import (
	"context"
	"time"
)

// ProveWithDelay is Prove with another time for the program to exit.
func (e Exec) ProveWithDelay(ctx context.Context, job Job, delay time.Duration) ([]byte, error) {
	return e.prove(ctx, job, delay)
}
