package kzg

import (
	"context"
	"errors"
	"testing"
)

func TestAwaitEndsWithItsContext(t *testing.T) {
	if err := Await(t.Context()); err != nil {
		t.Fatal(err)
	}
	usual := warming
	t.Cleanup(func() { warming = usual })
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	warming = func() <-chan struct{} { // a reading that outlasts the caller
		cancel()
		return nil
	}
	if err := Await(ctx); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v", err)
	}
}
