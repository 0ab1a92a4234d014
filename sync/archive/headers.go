package archive

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"strings"
	"sync"

	"golang.org/x/sync/errgroup"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/sync/da"
)

// headerConcurrency is how many headers are read concurrently, because an object store needs a round trip for each.
const headerConcurrency = 64

// Headers reads the header of every batch in the archive, without payloads, and returns them by hash. They may belong to
// several clusters and lineages. It leaves out objects that cannot be read, such as those in an archive tier, because
// the caller may not need them. It fails if the store does not answer for many.
// It reads only the wanted objects, or with nil all.
func Headers(
	ctx context.Context, archive *da.Archive, wanted func(headerHash [32]byte, e da.Entry) bool,
) (map[[32]byte]batch.Header, UnreadObjects, error) {
	var mu sync.Mutex // guards all and unread
	var unread UnreadObjects
	all := map[[32]byte]batch.Header{}
	reads, ctx := errgroup.WithContext(ctx)
	reads.SetLimit(headerConcurrency)
	err := archive.Entries(ctx, "", func(e da.Entry) error {
		if hash, ok := headerHashOf(e.Name); !ok || wanted != nil && !wanted(hash, e) {
			return nil
		}
		reads.Go(func() error {
			head, err := archive.Head(ctx, e.Name, int64(da.ObjectHead))
			if err != nil {
				mu.Lock()
				defer mu.Unlock()
				return unread.add(ctx, err)
			}
			h, err := da.DecodeObjectHead(head)
			if err != nil {
				return nil // a damaged object is left out
			}
			if hash := h.Hash(); strings.HasPrefix(e.Name, hex.EncodeToString(hash[:])) {
				mu.Lock()
				defer mu.Unlock()
				all[hash] = h // several copies of a batch have the same hash
			}
			return nil
		})
		return nil
	})
	if failed := reads.Wait(); failed != nil { // it has ended the listing too
		err = failed
	}
	return all, unread, err
}

// UnreadObjects counts the objects whose headers could not be read.
type UnreadObjects struct {
	Count, unanswered int
	first             error
}

// add counts a failed read. It returns an error if further reads are pointless.
func (u *UnreadObjects) add(ctx context.Context, err error) error {
	if errors.Is(err, da.ErrAbsent) { // removed meanwhile
		return nil
	}
	u.Count, u.first = u.Count+1, cmp.Or(u.first, err)
	if errors.Is(err, da.ErrUnreachable) {
		u.unanswered++
	}
	if u.unanswered >= headerConcurrency || ctx.Err() != nil {
		return err
	}
	return nil
}

// Err describes them.
func (u *UnreadObjects) Err() error {
	return fmt.Errorf("%d objects cannot be read; the first: %w", u.Count, u.first)
}

// headerHashOf returns the header hash in the name of a batch's object.
func headerHashOf(name string) (hash [32]byte, ok bool) {
	digits, _, _ := strings.Cut(name, ".")
	if !da.IsBatch(name) || len(digits) != hex.EncodedLen(len(hash)) {
		return hash, false
	}
	_, err := hex.Decode(hash[:], []byte(digits))
	return hash, err == nil
}
