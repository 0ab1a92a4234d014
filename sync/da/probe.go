package da

// A probe finds out whether a server or a store can do what a replica will ask of it.

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"math"
	"net/http"
	"sync"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// Probe asks each endpoint for the blobs of an L1 block, and returns how each one answered, in the order of the configuration.
func (b *Beacon) Probe(ctx context.Context, at cursor.BlockRef) []Attempt {
	return b.ProbeBlobs(ctx, at, nil)
}

// ProbeBlobs is [Beacon.Probe], and counts only an answer that has the blobs with these versioned hashes.
func (b *Beacon) ProbeBlobs(ctx context.Context, at cursor.BlockRef, hashes [][32]byte) []Attempt {
	out := make([]Attempt, len(b.endpoints))
	var all sync.WaitGroup
	for i, e := range b.endpoints {
		all.Go(func() {
			_, err := b.ask(ctx, e, at, hashes)
			e.mu.Lock()
			defer e.mu.Unlock()
			if errors.Is(err, context.DeadlineExceeded) && ctx.Err() != nil && e.clock.slotMs != 0 {
				err = fmt.Errorf("%w: %w", ErrLate, err)
			}
			out[i] = Attempt{Provider: e.web.host(), Err: err}
		})
	}
	all.Wait()
	return out
}

// Probe asks the server for an input that it does not have, and stores nothing. Any answer shows that the server works,
// unless it is overloaded or refuses access. The servers of Celestia and EigenDA answer an unknown commitment with 403
// or 500, so for a generic server a good answer at /health outweighs those.
func (p *AltDA) Probe(ctx context.Context) error {
	get := func(path string) error {
		return p.web.do(ctx, request{method: http.MethodGet, path: path}, func(string, io.Reader) error { return nil })
	}
	form := byte(altKeccak)
	if p.config.Generic {
		form = altGeneric
	}
	err := get(fmt.Sprintf("/get/0x%02x%x", form, keccak256(nil)))
	status, answered := errors.AsType[*StatusError](err)
	switch {
	case !answered || status.Status == http.StatusUnauthorized:
		return err
	case !status.overloaded() && status.Status != http.StatusForbidden, p.config.Generic && get("/health") == nil:
		return nil
	}
	return err
}

// Probe makes each kind of call that a replica makes, on an object with an unused name, and removes that object. Its
// error says which call failed, and what needs that call.
func (a *Archive) Probe(ctx context.Context, name string) (err error) {
	if _, err = a.Get(ctx, name, 1); !errors.Is(err, ErrAbsent) {
		return fmt.Errorf("an unused name is not reported as absent (on S3 that needs s3:ListBucket): %w",
			cmp.Or(err, errTaken))
	}
	first, second := []byte("first"), []byte("second")
	if _, err = a.write(ctx, name, first, true); err != nil {
		return fmt.Errorf("a conditional put (If-None-Match: *) fails, so no batch can be published: %w", err)
	}
	defer func() {
		if failed := a.Remove(context.WithoutCancel(ctx), name); failed != nil {
			err = errors.Join(err, fmt.Errorf("a delete fails, so old checkpoints and this object stay: %w", failed))
		}
	}()
	if _, err = a.write(ctx, name, second, true); err != nil {
		return fmt.Errorf("a conditional put of an existing name fails with another status than 412: %w", err)
	}
	if err = a.expect(ctx, name, first); err != nil {
		return fmt.Errorf("after a second conditional put, which must change nothing: %w", err)
	}
	if err = a.Put(ctx, name, second); err == nil {
		err = a.expect(ctx, name, second)
	}
	if err != nil {
		return fmt.Errorf("an object cannot be replaced, as marks are: %w", err)
	}
	if a.dir != "" {
		return nil // listing it would read the names of all batches
	}
	missed := errors.New("a new object is not listed")
	if err = a.Entries(ctx, name, func(Entry) error { missed = nil; return nil }); err != nil || missed != nil {
		return fmt.Errorf("a listing fails, which checkpoints and recoveries need: %w", cmp.Or(err, missed))
	}
	return nil
}

// expect reads an object as a whole and by range, and compares it.
func (a *Archive) expect(ctx context.Context, name string, want []byte) error {
	got, err := a.Get(ctx, name, math.MaxInt16)
	if err != nil {
		return err
	}
	if !bytes.Equal(got, want) {
		return fmt.Errorf("the object holds %q instead of %q", got, want)
	}
	_, err = a.Head(ctx, name, 1)
	return err
}

// ProbePut stores a few bytes, always the same, and reads them back.
func (p *AltDA) ProbePut(ctx context.Context) error {
	payload := []byte("holdfast doctor")
	e, err := Pack(CodecRaw, payload)
	if err != nil {
		return err
	}
	upload := Upload{server: p, header: batch.Header{PayloadHash: sha256.Sum256(payload)}, envelope: e}
	_, err = upload.Publish(ctx)
	return err
}
