package da_test

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/da"
)

// A payload goes to the archive, and comes back by its header and the reference that the commit transaction carries.
func Example() {
	ctx := context.Background()
	check := func(err error) {
		if err != nil {
			panic(err)
		}
	}
	dir, err := os.MkdirTemp("", "archive")
	check(err)
	set, err := da.Open(ctx, da.Config{Primary: da.ProviderArchive, Codec: da.CodecRange, ArchiveURL: "file://" + dir}, nil, nil)
	check(err)
	defer func() { check(errors.Join(set.Close(), os.RemoveAll(dir))) }()

	payload := []byte("the transitions of batch 1")
	header := batch.Header{
		Lineage: [16]byte{7}, Number: 1, PayloadKind: batch.PayloadTransitions, PayloadHash: sha256.Sum256(payload),
		Transitions: 1, FirstSequence: 1, LastSequence: 1, FirstTimeMs: 1, SealTimeMs: 2, ProgramVersion: 1,
	}
	ref, err := set.Archive().Publish(ctx, header, payload)
	check(err)
	cargo, err := set.Load([]da.Parcel{{Header: header, Payload: payload, Refs: []cursor.Ref{ref}}})
	check(err)
	got, err := set.Reader.Fetch(ctx, header, cargo.Refs)
	check(err)
	fmt.Printf("%s: %s\n", got.Provider, got.Payload)
	// Output:
	// archive: the transitions of batch 1
}
