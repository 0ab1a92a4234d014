package node

import (
	"context"
	"io/fs"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"gocloud.dev/blob"
	"gocloud.dev/blob/driver"
	"gocloud.dev/gcerrors"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/sync/da"
)

func TestAnEmptyFounderRecallsItsVoters(t *testing.T) {
	archive := openTestArchive(t, "file://"+t.TempDir())
	voters := []cluster.Peer{{ID: "a", Addr: "127.0.0.1:1"}, {ID: "b", Addr: "127.0.0.1:2"}, {ID: "c", Addr: "127.0.0.1:3"}}
	for _, count := range []int{2, 3, 1} { // the cluster grows, and shrinks again
		c := cluster.Config{NodeID: "a", Cluster: "book", DataDir: t.TempDir(), Peers: voters[:1]}
		f := founderOf(&c, archive, slog.New(slog.DiscardHandler))
		if err := f.write(t.Context(), voters[1:count]); err != nil {
			t.Fatal(err)
		}
		if err := f.recall(t.Context(), &c); err != nil || len(c.Peers) != count || c.Join != (count == 2) {
			t.Errorf("%d voters: peers %v, join %t", count, c.Peers, c.Join)
		}
	}
	c := cluster.Config{NodeID: "a", Cluster: "book", DataDir: t.TempDir(), Peers: voters[:1]}
	unanswered, cancel := context.WithCancel(t.Context())
	cancel()
	f := founderOf(&c, archive, slog.New(slog.DiscardHandler))
	if err := f.recall(unanswered, &c); err == nil {
		t.Error("an empty founder starts although its archive does not answer")
	}
}

// farBucket takes ten seconds to say that it lacks an object.
type farBucket struct{ driver.Bucket }

func (farBucket) ErrorCode(error) gcerrors.ErrorCode { return gcerrors.NotFound }

func (farBucket) NewRangeReader(context.Context, string, int64, int64, *driver.ReaderOptions) (driver.Reader, error) {
	time.Sleep(10 * time.Second)
	return nil, fs.ErrNotExist
}

func TestAnEmptyFounderStartsWithASlowArchive(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		defer time.Sleep(time.Minute) // an abandoned read ends
		c := cluster.Config{NodeID: "a", DataDir: t.TempDir(), Peers: []cluster.Peer{{ID: "a", Addr: "127.0.0.1:1"}}}
		archive := da.NewArchive(blob.NewBucket(farBucket{}), da.ArchiveOptions{})
		if err := founderOf(&c, archive, slog.New(slog.DiscardHandler)).recall(t.Context(), &c); err != nil {
			t.Error(err)
		}
	})
}
