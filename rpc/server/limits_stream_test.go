package server

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-rollup/holdfast/rpc/internal/stream"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

const streamHead = `
## Following the history

The call Follow streams the history, batch by batch. A reader may be any number of batches behind, because the replica
holds only one decoded batch and the next batch's payload for each reader.

A reader that asks for receipts, or for an older batch's snapshot, also needs a copy of the state. The table limits
these copies, but the first copy is always allowed, however large the state is.

One identity may use half of each limit on readers. Readers with the role ` + "`sequencer`" + ` have 256 places of their own, so
that other readers cannot lock out the exchange's matching engine.

` + tableHead

func streamLimits() []limitRow {
	pinSeconds := int(stream.MaxPin / time.Second)
	return []limitRow{
		{"Readers", maxReaders, "", "", false, "OVERLOADED", false, tryReaders(false)},
		{"Readers with a copy of the state", maxReceiptReaders, "", "", false, "OVERLOADED", false, tryReaders(true)},
		{"Records in those copies", maxCopiedRecords, "", "", false, "OVERLOADED", false, tryCopies},
		{"Time for which a version is pinned", pinSeconds, "seconds", "", false, "TOO_SLOW", false, trySlowSnapshot},
	}
}

func tryCopies(_ *testing.T, n int) string {
	const records = 1 << 20
	var q quota
	return reason(repeatUntilError((n+records-1)/records, func() error {
		return q.take(fmt.Sprint(q.total), receiptPlaces(records), "")
	}))
}

// tryReaders opens readers of two identities. Each one stays in its first item while the next one is opened.
func tryReaders(withReceipts bool) func(*testing.T, int) string {
	return func(t *testing.T, n int) string {
		t.Helper()
		service := streamOf(t, 1)
		var open func(left int) error
		open = func(left int) error {
			if left == 0 {
				return context.Canceled
			}
			ctx := context.WithValue(t.Context(), callerKey{}, caller{who: fmt.Sprint(left % 2), proven: true})
			call := followCall{ctx: ctx, read: func() error { return open(left - 1) }}
			return service.Follow(&pb.FollowRequest{FromSequence: 1, WithReceipts: withReceipts}, call)
		}
		answer := reason(open(n))
		if service.readers.total != 0 || service.receiptReaders.total != 0 {
			t.Errorf("places are still taken after their readers have gone")
		}
		return answer
	}
}

// trySlowSnapshot reads the first of two pages for almost so many seconds.
func trySlowSnapshot(t *testing.T, seconds int) (answer string) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		pages := 0
		answer = reason(streamOf(t, 3000).Follow(&pb.FollowRequest{}, followCall{ctx: t.Context(), read: func() error {
			if pages++; pages > 1 {
				return context.Canceled
			}
			time.Sleep(time.Duration(seconds)*time.Second - time.Millisecond)
			return nil
		}}))
	})
	return answer
}
