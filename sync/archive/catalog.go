package archive

// Replicas forget a batch soon after it is final. The contract keeps the hash of every header, and the archive has the
// header and the batch's L1 transactions under that hash. What the archive lacks is read from L1.

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/bits"
	"slices"
	"sync"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/internal/ahead"
	"github.com/holdfast-rollup/holdfast/sync/internal/batches"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// cachedHeaders is how many headers a catalog keeps: 1.5 MB.
const cachedHeaders = 4096

// Catalog finds final batches by their numbers. It may be used concurrently.
type Catalog struct {
	reader batches.Reader

	mu      sync.Mutex // guards headers
	headers map[uint64]batch.Header
}

// NewCatalog returns the catalog of the history that a contract holds.
func NewCatalog(contract *layer1.Contract, set *da.Set) *Catalog {
	hinted := contract.Hinted(set.Archive().SealTime)
	return &Catalog{reader: batches.Reader{Set: set, Contract: hinted}, headers: map[uint64]batch.Header{}}
}

// Header returns the header of batch n, which must be final.
func (c *Catalog) Header(ctx context.Context, n uint64) (batch.Header, error) {
	c.mu.Lock()
	h, known := c.headers[n]
	hash := c.headers[n+1].ParentHash
	c.mu.Unlock()
	if known {
		return h, nil
	}
	if hash == ([32]byte{}) {
		seen, err := c.reader.Contract.Inspect(ctx, n, layer1.Latest)
		if err != nil {
			return h, err
		}
		if hash = seen.HeaderHash; !seen.Committed() {
			return h, fmt.Errorf("batch %d is %w: L1 is at %d", n, layer1.ErrUncommitted, seen.State.LastCommitted)
		}
	}
	h, err := c.reader.Set.Archive().Header(ctx, hash)
	if err != nil {
		commit, failed := c.reader.Contract.CommitOfBatch(ctx, n)
		if failed != nil {
			return h, fmt.Errorf("%w (the archive: %s)", failed, err.Error())
		}
		if h, err = c.reader.Header(ctx, commit); err != nil {
			return h, err
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.headers) >= cachedHeaders {
		clear(c.headers)
	}
	c.headers[n] = h
	return h, nil
}

// LastWith returns the last batch up to newest whose header has a property, or 0. All earlier batches must have it too.
// The search tries round numbers, so that searches share the headers that a [Catalog] has cached.
func LastWith(
	newest uint64, header func(n uint64) (batch.Header, error), has func(*batch.Header) bool,
) (found uint64, _ error) {
	for bit := bits.Len64(newest) - 1; bit >= 0; bit-- {
		n := found | 1<<bit
		if n > newest {
			continue
		}
		h, err := header(n)
		if err != nil {
			return 0, err
		}
		if has(&h) {
			found = n
		}
	}
	return found, nil
}

// ErrReplaced says that L1 holds another batch under a number than the caller has.
var ErrReplaced = errors.New("archive: L1 holds another batch now")

// Anchorings returns the L1 transactions of consecutive batches from first on, which have these header hashes. They
// need not be final. A batch has no Commit if the archive has no record of it, and L1's endpoints no events any more.
// Those that come from L1 are without their costs.
func (c *Catalog) Anchorings(ctx context.Context, first uint64, hashes [][32]byte) ([]layer1.Anchorings, error) {
	var all []layer1.Anchorings
	recorded := func(ctx context.Context, i int) (a layer1.Anchorings, _ error) {
		raw, err := readCompanion(ctx, c.reader.Set.Archive(), companionName(anchoringsPrefix, hashes[i]))
		if err != nil || json.Unmarshal(raw, &a) != nil {
			return layer1.Anchorings{}, err
		}
		return a, nil
	}
	var unread error
	for a, err := range ahead.Read(ctx, len(hashes), ahead.Width, recorded).All() {
		if all = append(all, a); MayPass(err) {
			unread = err
		}
	}
	lacks := func(a layer1.Anchorings) bool { return a.Commit == nil }
	from := slices.IndexFunc(all, lacks)
	if from < 0 {
		return all, nil
	}
	read, err := c.reader.Contract.AnchoringsOf(ctx, first+uint64(from), first+uint64(len(all))-1)
	if layer1.IsExpired(err) {
		return all, unread
	}
	if err != nil {
		return nil, err
	}
	for i, a := range read {
		if a.HeaderHash != hashes[from+i] {
			return nil, fmt.Errorf("%w: batch %d", ErrReplaced, first+uint64(from+i))
		}
		if lacks(all[from+i]) {
			all[from+i] = a
		}
	}
	return all, nil
}

// KeepAnchorings writes the L1 transactions of a final batch.
func KeepAnchorings(ctx context.Context, store *da.Archive, a layer1.Anchorings) error {
	raw, err := json.Marshal(a)
	if err != nil {
		return fmt.Errorf("archive: %w", err)
	}
	return writeCompanion(ctx, store, companionName(anchoringsPrefix, a.HeaderHash), raw)
}

// catalogNote says up to which batch the leaders of a contract have written the L1 transactions.
type catalogNote struct {
	Batch uint64 `json:"batch"`
}

func catalogNoteName(of Authority) string {
	return fmt.Sprintf("catalogued/%d-%x", of.ChainID, of.Contract)
}

// Catalogued returns the batch of the last [NoteCatalogued]. found is false if there is no intact note.
func Catalogued(ctx context.Context, store *da.Archive, of Authority) (n uint64, found bool, _ error) {
	raw, err := store.Get(ctx, catalogNoteName(of), maxManifest)
	if MayPass(err) {
		return 0, false, err
	}
	var note catalogNote
	found = json.Unmarshal(raw, &note) == nil
	return note.Batch, found, nil
}

// NoteCatalogued tells the next leader where to continue with [KeepAnchorings].
func NoteCatalogued(ctx context.Context, store *da.Archive, of Authority, n uint64) error {
	return writeNote(ctx, store, catalogNoteName(of), catalogNote{n})
}
