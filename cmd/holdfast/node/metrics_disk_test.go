package node

import (
	"testing"
	"testing/synctest"

	"github.com/holdfast-rollup/holdfast/cluster/storage"
)

// A scrape does not wait for an archive whose file system hangs, and many scrapes start only one query.
func TestArchiveThatHangsHoldsUpNoScrape(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		answers := make(chan uint64)
		a := newArchiveSpace("archive", func(string) (storage.FileSystem, error) { return storage.FileSystem{Free: <-answers}, nil })
		for range 3 {
			if on := a.latest(); on != nil {
				t.Fatalf("%+v before the first answer", on)
			}
		}
		answers <- 7
		synctest.Wait()
		if on := a.latest(); on == nil || on.Free != 7 {
			t.Errorf("%+v, want 7 free bytes", on)
		}
		answers <- 8 // a further query would outlive the test, and fail it
	})
}
