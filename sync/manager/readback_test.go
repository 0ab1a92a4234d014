package manager

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

func TestAReadThatHangsDoesNotHoldUpThePoll(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		answers, down := make(chan error), errors.New("down")
		r := &readBack{read: func(ctx context.Context, _ cursor.Anchor) error {
			select {
			case err := <-answers:
				return err
			case <-ctx.Done():
				return ctx.Err()
			}
		}}
		defer r.stop()
		expect := func(block uint64, wantRead bool, want error) {
			t.Helper()
			synctest.Wait()
			began := time.Now()
			read, err := r.outcome(t.Context(), cursor.Anchor{Block: cursor.BlockRef{Number: block}})
			if read != wantRead || !errors.Is(err, want) || time.Since(began) > time.Second {
				t.Fatalf("read %t, error %v, after %v", read, err, time.Since(began))
			}
		}
		expect(1, false, nil)
		answers <- down
		expect(1, false, down)
		expect(1, false, down) // while it is tried again
		answers <- nil
		expect(2, false, nil) // a reorg has moved the commit, so that success does not count
		answers <- nil
		expect(2, true, nil)
	})
}

// A commit of many batches may take long at a slow provider, and each new read would begin with its first batch again.
func TestASlowReadBackEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := &readBack{read: func(ctx context.Context, _ cursor.Anchor) error {
			time.Sleep(time.Hour)
			return ctx.Err()
		}}
		defer r.stop()
		_, _ = r.outcome(t.Context(), cursor.Anchor{})
		time.Sleep(time.Hour / 2)
		if _, err := r.outcome(t.Context(), cursor.Anchor{}); !errors.Is(err, errReadBackOverdue) {
			t.Errorf("after half an hour: %v", err)
		}
		time.Sleep(time.Hour / 2)
		if read, err := r.outcome(t.Context(), cursor.Anchor{}); !read {
			t.Error(err)
		}
	})
}
