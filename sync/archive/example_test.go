package archive_test

import (
	"context"
	"fmt"

	"gocloud.dev/blob/memblob"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/archive"
	"github.com/holdfast-rollup/holdfast/sync/da"
)

// Each format is a pair of functions over the store.
func Example() {
	ctx, store := context.Background(), da.NewArchive(memblob.OpenBucket(nil), da.ArchiveOptions{})
	defer func() { _ = store.Close() }()
	lineage, block := [16]byte{7}, []cursor.AuditEntry{{Number: archive.AuditBlock, Detail: "a drill"}}
	if err := archive.WriteAudit(ctx, store, lineage, block); err != nil {
		panic(err)
	}
	fmt.Println(must(archive.ReadAudit(ctx, store, lineage, 0))[0].Detail)
	// Output: a drill
}
