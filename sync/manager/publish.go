package manager

// What must hold here: a batch is published only after a majority has reported its root. The archive gets it first, and
// does not wait for the alt-DA server. A leader pays for a batch once, unless the server loses it.

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/archive"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/manager/internal/duty"
)

const (
	// uploadWindow is how many consecutive batches may be on their way to the alt-DA server. At a batch a second,
	// publishing keeps up with puts of four minutes.
	uploadWindow     = 256
	firstUploadDelay = 250 * time.Millisecond
	maxUploadDelay   = 30 * time.Second
	// readLag is how long after a put a read may fail before the duty counts as failing.
	readLag = time.Minute
)

// publishDuties returns the duties that publish batches in one leadership.
func (p *publisher) publishDuties(c *continuity) []duty.Loop {
	archived := &frontier{provider: da.ProviderArchive}
	step := func(ctx context.Context) (bool, error) { return p.publishStep(ctx, archived) }
	ds := []duty.Loop{{Name: "publish", Idle: 50 * time.Millisecond, Step: c.onceConfirmed(step)}}
	if p.parts.DA == nil || p.parts.DA.PrimaryID() != da.ProviderAltDA {
		return ds
	}
	u := newUploader(p.replica)
	return append(ds, duty.Loop{
		Name: "upload", Idle: 50 * time.Millisecond, MaxBackoff: time.Second, Step: u.step, End: u.running.Wait,
	})
}

// frontier finds the first uncommitted batch that a provider lacks. It continues where it stopped, so its cost does not
// grow with the number of uncommitted batches.
type frontier struct {
	provider  da.ProviderID
	committed uint64      // the head at the last call
	last      uint64      // the provider has the batches from committed+1 to this one
	hash      cursor.Hash // of batch last, which covers those before it
}

func (f *frontier) next(cur *cursor.Cursor) uint64 {
	committed := cur.Heads().Committed
	if b, ok := cur.Batch(f.last); !ok || b.HeaderHash != f.hash || f.last < committed || committed < f.committed {
		f.last = committed
	}
	f.committed = committed
	for b, ok := cur.Batch(f.last + 1); ok && hasRef(b.Refs, f.provider); b, ok = cur.Batch(f.last + 1) {
		f.last, f.hash = b.Number, b.HeaderHash
	}
	return f.last + 1
}

// publishStep archives the first uncommitted batch that the archive lacks. It leaves out a batch whose root no majority
// of the replicas reported: its header may be wrong, and the archive finds a batch by its header's hash alone.
func (p *publisher) publishStep(ctx context.Context, archived *frontier) (bool, error) {
	cur := p.parts.Machine.Cursor()
	n := archived.next(cur)
	record, ok := cur.Batch(n)
	if !ok || n > p.newestAgreed(cur) {
		return false, nil
	}
	sealed, err := p.sealedWithContent(ctx, n)
	if err != nil {
		return false, fmt.Errorf("publish: %w", err)
	}
	if sealed.Hash != record.HeaderHash {
		return true, nil // rolled back meanwhile; the new one has no majority yet
	}
	ref, err := p.archive(ctx, sealed)
	if err != nil {
		return false, fmt.Errorf("publish batch %d: %w", n, err)
	}
	return true, p.record(ctx, cursor.Published{Batch: n, Sealed: sealed.Hash, Ref: ref})
}

// archive writes a batch to the archive. Its annex goes first, because nothing looks for that once the payload is there.
func (r *replica) archive(ctx context.Context, b *fsm.SealedBatch) (cursor.Ref, error) {
	if err := archive.KeepAnnex(ctx, r.parts.DA.Archive(), &b.Header, b.Annex); err != nil {
		return cursor.Ref{}, err
	}
	return r.parts.DA.Archive().Publish(ctx, b.Header, b.Content())
}

// archived returns a batch as the archive holds it, and writes it first if it is absent. Other providers get the
// envelope of this object, because a compressor need not make the same bytes twice.
func (r *replica) archived(ctx context.Context, b *fsm.SealedBatch) (da.Object, error) {
	object, err := r.parts.DA.Archive().Load(ctx, b.Hash)
	if !errors.Is(err, da.ErrAbsent) {
		return object, err
	}
	if _, err = r.archive(ctx, b); err != nil {
		return da.Object{}, err
	}
	return r.parts.DA.Archive().Load(ctx, b.Hash)
}

// uploader publishes archived batches to the alt-DA server, many at a time.
type uploader struct {
	*replica
	uploaded frontier
	uploads  map[uint64]*upload // by batch; only step uses the map
	running  sync.WaitGroup
}

func newUploader(r *replica) *uploader {
	return &uploader{replica: r, uploaded: frontier{provider: da.ProviderAltDA}, uploads: map[uint64]*upload{}}
}

// upload is a goroutine that publishes one batch.
type upload struct {
	hash    cursor.Hash
	cancel  context.CancelFunc
	ended   <-chan struct{}
	failure atomic.Pointer[error] // of the last attempt
}

// step starts the uploads that the window has room for, and ends those that are not needed any more. It returns the
// error of the oldest upload that fails.
func (u *uploader) step(ctx context.Context) (progress bool, failed error) {
	cur := u.parts.Machine.Cursor()
	first := u.uploaded.next(cur)
	for n, up := range u.uploads {
		if b, ok := cur.Batch(n); !ok || n < first || b.HeaderHash != up.hash || hasRef(b.Refs, da.ProviderAltDA) {
			up.cancel()
			progress = true
		}
		select {
		case <-up.ended:
			delete(u.uploads, n)
		default:
		}
	}
	for n := first; n < first+uploadWindow; n++ {
		b, ok := cur.Batch(n)
		if !ok || !hasRef(b.Refs, da.ProviderArchive) {
			break
		}
		if up := u.uploads[n]; up == nil && !hasRef(b.Refs, da.ProviderAltDA) {
			u.start(ctx, n, b.HeaderHash)
		} else if up != nil && failed == nil && up.failure.Load() != nil {
			failed = *up.failure.Load()
		}
	}
	return progress, failed
}

func (u *uploader) start(ctx context.Context, n uint64, hash cursor.Hash) {
	ctx, cancel := context.WithCancel(ctx)
	up := &upload{hash: hash, cancel: cancel, ended: ctx.Done()}
	u.uploads[n] = up
	var packed *da.Upload
	var ref *cursor.Ref
	attempt := func() error {
		if packed == nil {
			sealed, err := u.sealedWithContent(ctx, n)
			if err != nil {
				return err
			}
			if sealed.Hash != hash {
				return fmt.Errorf("batch %d was rolled back", n)
			}
			archived, err := u.archived(ctx, sealed)
			if err != nil {
				return fmt.Errorf("batch %d in the archive: %w", n, err)
			}
			if packed, err = u.parts.DA.AltDA().NewUpload(archived); err != nil {
				return err
			}
		}
		if ref == nil {
			read, err := packed.Publish(ctx)
			if err != nil {
				return err
			}
			ref = &read
		}
		return u.record(ctx, cursor.Published{Batch: n, Sealed: hash, Ref: *ref})
	}
	u.running.Go(func() {
		for delay := firstUploadDelay; ctx.Err() == nil; delay = min(2*delay, maxUploadDelay) {
			err := attempt()
			if err == nil {
				up.failure.Store(nil)
				return
			}
			if packed != nil && ref == nil && !packed.Stored().IsZero() && time.Since(packed.Stored()) < readLag {
				err = nil
			}
			up.failure.Store(&err)
			duty.Pause(ctx, delay, nil)
		}
	})
}
