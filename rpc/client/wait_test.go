package client

import (
	"context"
	"errors"
	"testing"
)

// A caller that has given up gets no further try, even if the backoff has passed too.
func TestAnEndedContextEndsTheWait(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	c := &Client{} // its backoff is 0
	for range 64 {
		if err := c.wait(ctx, 0, errClosed); !errors.Is(err, context.Canceled) {
			t.Fatalf("the wait ended with %v", err)
		}
	}
}
