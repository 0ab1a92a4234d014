package child_test

import (
	"os"
	"path/filepath"
	"strconv"
	"testing"

	"github.com/holdfast-rollup/holdfast/sync/child"
)

// RemoveAll removes a directory that another goroutine keeps writing to.
func TestRemoveAllOutlivesWriters(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "data")
	if err := os.Mkdir(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	began, ended := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(ended)
		for i := 0; i < 20_000 && os.WriteFile(filepath.Join(dir, strconv.Itoa(i)), nil, 0o600) == nil; i++ {
			if i == 100 {
				close(began)
			}
		}
	}()
	<-began
	if err := child.RemoveAll(dir); err != nil {
		t.Error(err)
	}
	<-ended
}
