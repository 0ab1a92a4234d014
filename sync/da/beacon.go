package da

// Invariants of this file: every returned blob has one of the requested versioned hashes. A blob counts as absent only if every
// endpoint answered so.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// BeaconConfig names the consensus clients whose Beacon API serves blobs.
type BeaconConfig struct {
	// Endpoints are base URLs, in order of preference.
	Endpoints []string
	// SlotIsBlock is for development nodes that use block numbers as slots, such as anvil. Otherwise a block's slot is
	// computed from its timestamp and the chain's genesis time and slot duration. An endpoint that states neither, such as a
	// blob archive, is tried with the slot that ChainID or another endpoint gives, and with the block's number. No answer
	// of it counts as "absent".
	SlotIsBlock bool
	// ChainID of the L1; 0 if it is unknown.
	ChainID uint64
	Web     WebOptions
}

// Validate reports everything that is wrong with the configuration.
func (c *BeaconConfig) Validate() error {
	var errs []error
	if len(c.Endpoints) == 0 {
		errs = append(errs, errors.New("no beacon endpoint"))
	}
	for i, e := range c.Endpoints {
		if _, err := newWeb(e, c.Web); err != nil {
			errs = append(errs, fmt.Errorf("beacon endpoint %d is %w", i, err))
		}
	}
	return errors.Join(append(errs, c.Web.Validate())...)
}

// Beacon reads blobs from consensus clients. It may be used concurrently.
type Beacon struct {
	config    BeaconConfig
	hash      BlobHasher
	endpoints []*beaconEndpoint
	failures  atomic.Uint64
	clock     atomic.Pointer[slotClock] // the last one that an endpoint has stated
}

type beaconEndpoint struct {
	web    *web
	failed atomic.Uint64 // the number of its last failure among those of all endpoints; 0 for none

	mu    sync.Mutex // guards clock; not held while the endpoint is asked
	clock slotClock  // zero until the endpoint has stated it
}

// slotClock has the genesis time and the slot duration of an L1.
type slotClock struct{ genesisMs, slotMs int64 }

// knownClocks has the clocks of Ethereum, Sepolia and Hoodi, by chain id.
var knownClocks = map[uint64]slotClock{ //nolint:gochecknoglobals // a constant
	1: {1606824023_000, 12_000}, 11155111: {1655733600_000, 12_000}, 560048: {1742213400_000, 12_000},
}

// slot returns the slot of a block with this timestamp.
func (c slotClock) slot(timeMs int64) (uint64, error) {
	since := timeMs - c.genesisMs
	if since < 0 || since%c.slotMs != 0 {
		return 0, fmt.Errorf("da: no slot begins at %d ms: genesis is at %d ms and a slot has %d ms; the beacon endpoint serves another chain",
			timeMs, c.genesisMs, c.slotMs)
	}
	return uint64(since / c.slotMs), nil
}

// NewBeacon makes a reader; it sends nothing yet.
func NewBeacon(config BeaconConfig, hash BlobHasher) (*Beacon, error) {
	if err := config.Validate(); err != nil {
		return nil, fmt.Errorf("da: beacon configuration: %w", err)
	}
	b := &Beacon{config: config, hash: hash}
	for _, e := range config.Endpoints {
		w, err := newWeb(e, config.Web)
		if err != nil {
			return nil, fmt.Errorf("da: beacon endpoint: %w", err)
		}
		b.endpoints = append(b.endpoints, &beaconEndpoint{web: w})
	}
	return b, nil
}

// beaconGrace is how long an endpoint may take before the next one is asked too.
const beaconGrace = 10 * time.Second

// Blobs returns the blobs of the L1 block at that have these versioned hashes, in this order. It asks a further
// endpoint for each that fails or is late, and still waits for the late one, which may be the only one that has the
// blobs. If no endpoint has all of them, the error is a *FetchError.
func (b *Beacon) Blobs(ctx context.Context, at cursor.BlockRef, hashes [][32]byte) ([]Blob, error) {
	type answer struct {
		rank  int
		blobs []Blob
		err   error
	}
	ranked := b.ranked()
	answers, attempts := make(chan answer, len(ranked)), []Attempt(nil)
	var asking sync.WaitGroup
	defer asking.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	for pending := 0; ; {
		var late <-chan time.Time
		if rank := len(attempts); rank < len(ranked) && (rank == 0 || ctx.Err() == nil) {
			asking.Go(func() {
				blobs, err := b.ask(ctx, ranked[rank], at, hashes)
				answers <- answer{rank, blobs, err}
			})
			attempts = append(attempts, Attempt{Provider: ranked[rank].web.host()})
			pending, late = pending+1, time.After(beaconGrace)
		} else if pending == 0 {
			return nil, &FetchError{Attempts: attempts}
		}
		select {
		case <-late:
		case a := <-answers:
			if a.err == nil {
				for rank, e := range ranked[:a.rank] {
					if attempts[rank].Err == nil { // a later endpoint has overtaken it
						b.demote(e)
					}
				}
				return a.blobs, nil
			}
			pending, attempts[a.rank].Err = pending-1, a.err
			b.noteFailure(ranked[a.rank], a.err)
		}
	}
}

// noteFailure drops an endpoint's clock, because it may have served another chain. It demotes an endpoint that was
// silent or overloaded.
func (b *Beacon) noteFailure(e *beaconEndpoint, err error) {
	e.mu.Lock()
	e.clock = slotClock{}
	e.mu.Unlock()
	status, answered := errors.AsType[*StatusError](err)
	if (!answered || status.overloaded()) && !errors.Is(err, ErrAbsent) && !errors.Is(err, context.Canceled) {
		b.demote(e)
	}
}

// demote moves an endpoint behind all others.
func (b *Beacon) demote(e *beaconEndpoint) { e.failed.Store(b.failures.Add(1)) }

// ranked returns the endpoints in order of preference.
func (b *Beacon) ranked() []*beaconEndpoint {
	return slices.SortedStableFunc(slices.Values(b.endpoints), func(x, y *beaconEndpoint) int {
		return cmp.Compare(x.failed.Load(), y.failed.Load())
	})
}

// ask asks one endpoint for the blobs of a block.
func (b *Beacon) ask(ctx context.Context, e *beaconEndpoint, at cursor.BlockRef, hashes [][32]byte) ([]Blob, error) {
	if b.config.SlotIsBlock {
		return b.askSlot(ctx, e, at.Number, nil, hashes)
	}
	query := url.Values{}
	for _, h := range hashes {
		query.Add("versioned_hashes", fmt.Sprintf("0x%x", h))
	}
	slot, err := b.slotBy(ctx, e, at)
	if err == nil {
		return b.askSlot(ctx, e, slot, query, hashes)
	}
	if status, ok := errors.AsType[*StatusError](err); ok && status.unknown() {
		for _, guess := range b.guessSlots(ctx, at) {
			if guess == at.Number {
				query = nil
			}
			blobs, failed := b.askSlot(ctx, e, guess, query, hashes)
			if failed == nil { // their hashes confirm the guess
				return blobs, nil
			}
			err = fmt.Errorf("%w; %s", err, failed.Error())
		}
	}
	return nil, err
}

// guessSlots returns a block's slot by the chain's clock, if that is known, and the block's number.
func (b *Beacon) guessSlots(ctx context.Context, at cursor.BlockRef) []uint64 {
	clock, known := knownClocks[b.config.ChainID]
	for _, e := range b.ranked() {
		if !known && b.clock.Load() == nil {
			_, _ = b.slotBy(ctx, e, at)
		}
	}
	if stated := b.clock.Load(); !known && stated != nil {
		clock, known = *stated, true
	}
	if known {
		if slot, err := clock.slot(at.TimeMs); err == nil {
			return []uint64{slot, at.Number}
		}
	}
	return []uint64{at.Number}
}

// askSlot asks for blobs, and for blob sidecars if the endpoint does not know the newer route. Without a query it gets all
// blobs of the slot; anvil reads only one of several hashes.
func (b *Beacon) askSlot(ctx context.Context, e *beaconEndpoint, slot uint64, query url.Values, hashes [][32]byte) ([]Blob, error) {
	id := strconv.FormatUint(slot, 10)
	newer := request{
		method: http.MethodGet, path: "/eth/v1/beacon/blobs/" + id, accept: "application/octet-stream;q=1,application/json;q=0.9",
		query: query,
	}
	var wanted *blobCollector
	err := e.web.do(ctx, newer, func(contentType string, body io.Reader) error {
		wanted = newBlobCollector(b.hash, hashes)
		return decodeBlobs(contentType, body, wanted.take)
	})
	if status, ok := errors.AsType[*StatusError](err); ok && status.unknown() {
		err = e.web.do(ctx, request{
			method: http.MethodGet, path: "/eth/v1/beacon/blob_sidecars/" + id, accept: "application/json",
		}, func(_ string, body io.Reader) error {
			wanted = newBlobCollector(b.hash, hashes)
			return decodeSidecars(body, wanted.take)
		})
		if older, ok := errors.AsType[*StatusError](err); ok && older.unknown() && (status.absent() || older.absent()) {
			return nil, fmt.Errorf("%w: slot %d: %w; %w", ErrAbsent, slot, status, older) // the answers may name the option that helps
		}
	}
	if err != nil {
		return nil, err
	}
	return wanted.blobs(e.web.host(), slot)
}

// unknown says whether a Beacon API lacks the block, its blobs, or the route.
func (e *StatusError) unknown() bool {
	return e.absent() || slices.Contains([]int{
		http.StatusMethodNotAllowed, http.StatusNotAcceptable, http.StatusGone, http.StatusNotImplemented,
	}, e.Status)
}

// absent says whether the answer may mean that the blobs are missing. If a client keeps too few of a block's data columns, or
// none, Lighthouse answers 400, and Prysm and Lodestar answer 404. The slot in the request is always well formed, so 400 has no
// other cause.
func (e *StatusError) absent() bool {
	return e.Status == http.StatusNotFound || e.Status == http.StatusBadRequest
}

// slotBy returns a block's slot by the clock that an endpoint states.
func (b *Beacon) slotBy(ctx context.Context, e *beaconEndpoint, at cursor.BlockRef) (uint64, error) {
	e.mu.Lock()
	clock := e.clock
	e.mu.Unlock()
	if clock.slotMs == 0 {
		for path, read := range map[string]func(io.Reader) error{
			"/eth/v1/beacon/genesis": func(r io.Reader) (err error) { clock.genesisMs, err = decodeGenesis(r); return err },
			"/eth/v1/config/spec":    func(r io.Reader) (err error) { clock.slotMs, err = decodeSpec(r); return err },
		} {
			err := e.web.do(ctx, request{method: http.MethodGet, path: path, accept: "application/json"},
				func(_ string, body io.Reader) error { return read(body) })
			if err != nil {
				return 0, fmt.Errorf("how slots are counted: %w", err)
			}
		}
		e.mu.Lock()
		e.clock = clock
		e.mu.Unlock()
	}
	slot, err := clock.slot(at.TimeMs)
	if err == nil {
		b.clock.Store(&clock)
	}
	return slot, err
}

// blobCollector picks the wanted blobs out of an answer.
type blobCollector struct {
	hash   BlobHasher
	hashes [][32]byte
	found  []Blob
	have   []bool
}

func newBlobCollector(hash BlobHasher, hashes [][32]byte) *blobCollector {
	return &blobCollector{hash: hash, hashes: hashes, found: make([]Blob, len(hashes)), have: make([]bool, len(hashes))}
}

// take is a blobVisitor: it keeps a blob if it is wanted. It ignores blobs with another commitment or another hash, because they
// belong to other rollups.
func (c *blobCollector) take(b *Blob, commitment []byte) {
	if !slices.Contains(c.have, false) || commitment != nil && !slices.Contains(c.hashes, versionedHash(commitment)) {
		return
	}
	h, err := c.hash(b)
	if err != nil {
		return // bytes that are no blob are not the wanted blob
	}
	for i := range c.hashes {
		if c.hashes[i] == h && !c.have[i] {
			c.found[i], c.have[i] = *b, true
		}
	}
}

func (c *blobCollector) blobs(host string, slot uint64) ([]Blob, error) {
	if i := slices.Index(c.have, false); i >= 0 {
		return nil, fmt.Errorf("%w: %s gives no blob %x in slot %d", ErrAbsent, host, c.hashes[i], slot)
	}
	return c.found, nil
}
