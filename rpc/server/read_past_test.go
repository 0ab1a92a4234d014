package server

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-rollup/holdfast/rpc/internal/share"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

func TestASilentArchiveEndsItsTurn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		reader, began := &stateReader{past: share.NewSlots(1, MaxWaitingReads)}, time.Now()
		ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
		defer cancel()
		silent := make(chan error)
		go func() {
			silent <- reader.inTurn(ctx, func(ctx context.Context) error {
				<-ctx.Done()
				return ctx.Err()
			})
		}()
		synctest.Wait()
		err := reader.askCatalog(ctx, 1, func(context.Context) error { return nil })
		if waited := time.Since(began); err != nil || waited != turnTimeout {
			t.Errorf("the next caller got %v after %v, want an answer after %v", err, waited, turnTimeout)
		}
		if err := <-silent; reasonOf(err) != wire.ReasonUnavailableL1 {
			t.Errorf("the silent search ended with %v, want %s", err, wire.ReasonUnavailableL1)
		}
	})
}
