package node

import (
	"testing"
	"testing/synctest"

	"github.com/holdfast-rollup/holdfast/cluster/storage"
)

// An archive whose file system hangs holds up no scrape, and gets one question however many scrapes come.
func TestArchiveThatHangsHoldsUpNoScrape(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		answers := make(chan uint64)
		a := newArchiveRoom("archive", func(string) (storage.FileSystem, error) { return storage.FileSystem{Free: <-answers}, nil })
		for range 3 {
			if on := a.look(); on != nil {
				t.Fatalf("%+v before the first answer", on)
			}
		}
		answers <- 7
		synctest.Wait()
		if on := a.look(); on == nil || on.Free != 7 {
			t.Errorf("%+v, want 7 free bytes", on)
		}
		answers <- 8 // a further question would outlive the test, and fail it
	})
}
