package da

// Invariants of this file: no function here overwrites, moves or removes a batch's object, not even a damaged one. A reference is
// returned only after the object was read back and checked. On a file system the object is synced before that.

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"net/url"
	"time"

	"github.com/ethereum/go-ethereum/common/lru" //nolint:depguard // a cache, which does not speak to L1
	"gocloud.dev/blob"
	"gocloud.dev/gcerrors"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/tree"
	"github.com/holdfast-rollup/holdfast/sync/internal/deadline"
)

// DefaultLimitBytes is the size in bytes of the largest payload, unless a configuration says otherwise.
const DefaultLimitBytes = 64 << 20

// An archive keeps unpackedBytes of payloads: about 35 full batches. Each counts unpackedOverhead more.
const unpackedBytes, unpackedOverhead = 4 << 20, 256

func limitOr(limit int) int { return cmp.Or(limit, DefaultLimitBytes) }

// ArchiveOptions configure an archive. The zero value stores raw payloads of at most DefaultLimitBytes.
type ArchiveOptions struct {
	Codec      Codec
	LimitBytes int // largest payload in bytes that is written or read; 0 = DefaultLimitBytes
	// Timeout is how long a call to the store may make no progress; 0 means 30 s.
	Timeout time.Duration
	// Lazy makes OpenArchive return without contacting the store. The first call that reaches the store opens it.
	Lazy bool
}

// Archive is the provider on a bucket. Its objects are named by header hash and are self-describing.
type Archive struct {
	store store
	codec Codec
	limit int
	dir   string // directory of a bucket on a file system that OpenArchive opened, else empty

	// unpacked is the cache of decode. As a generic type, every package that uses an Archive would compile it again.
	unpacked interface {
		Get(sum [sha256.Size]byte) (payload string, ok bool)
		Add(sum [sha256.Size]byte, payload string) (evicted bool)
	}
}

// OpenArchive opens the bucket at rawURL, for example file:///var/lib/holdfast/archive. A directory must exist, unless
// the URL has create_dir=true. Schemes other than file need their gocloud.dev driver linked in. Close closes the bucket.
func OpenArchive(ctx context.Context, rawURL string, options ArchiveOptions) (*Archive, error) {
	u, err := url.Parse(rawURL)
	if err != nil {
		return nil, fmt.Errorf("da: archive URL: %w", withoutURL(err))
	}
	a := newArchive(options)
	a.dir, _ = ArchiveDirectory(u)
	a.store.open = func(ctx context.Context) (*connection, error) { return openBucket(ctx, u) }
	if options.Lazy {
		return a, nil
	}
	if _, err = a.store.connect(ctx); err != nil {
		return nil, fmt.Errorf("da: open archive %s: %w", u.Redacted(), err)
	}
	return a, nil
}

// NewArchive returns an archive on bucket, which Close closes. It does not sync files: for a directory use OpenArchive.
func NewArchive(bucket *blob.Bucket, options ArchiveOptions) *Archive {
	a := newArchive(options)
	a.store.opened.Store(&connection{bucket: bucket})
	return a
}

func newArchive(options ArchiveOptions) *Archive {
	return &Archive{
		store: store{slots: make(chan struct{}, maxCalls), timeout: cmp.Or(options.Timeout, defaultArchiveTimeout)},
		codec: options.Codec, limit: limitOr(options.LimitBytes),
		unpacked: lru.NewSizeConstrainedCacheWithKeySize[[sha256.Size]byte, string](unpackedBytes,
			func([sha256.Size]byte) uint64 { return unpackedOverhead }),
	}
}

// Connect opens the store of a lazy archive now. An error other than ErrUnreachable or that of ctx means that the URL
// is unusable.
func (a *Archive) Connect(ctx context.Context) error {
	if _, err := a.store.connect(ctx); err != nil {
		return fmt.Errorf("da: open archive: %w", err)
	}
	return nil
}

// Warning tells an operator if the archive is not where its URL suggests. It is empty otherwise, and before the store
// is open.
func (a *Archive) Warning() string {
	if c := a.store.opened.Load(); c != nil {
		return c.warning
	}
	return ""
}

// IsDirectory reports whether OpenArchive opened the archive on a file system.
func (a *Archive) IsDirectory() bool { return a.dir != "" }

// Close closes the bucket. It does not wait for a store that hangs.
func (a *Archive) Close() error { return a.store.close() }

// ID implements Fetcher.
func (a *Archive) ID() ProviderID { return ProviderArchive }

// Name implements Fetcher.
func (a *Archive) Name() string { return "archive" }

// MaxCopies is how many names a batch may have in an archive. A further name is used only if the objects under those before it are
// damaged or cannot be read.
const MaxCopies = 8

// ObjectName is the name under which the batch with this header hash is archived.
func ObjectName(headerHash tree.Hash) string { return copyName(headerHash, 0) }

// copyName returns the k-th name of a batch, from 0: its header hash and, from 1 on, the copy's number.
func copyName(headerHash tree.Hash, k int) string {
	if k == 0 {
		return fmt.Sprintf("%x%s", headerHash, batchSuffix)
	}
	return fmt.Sprintf("%x.%d%s", headerHash, k, batchSuffix)
}

// ArchiveRef returns a reference to a batch in an archive, with the fields that follow from its header. They are enough to fetch
// it.
func ArchiveRef(header batch.Header) cursor.Ref {
	return cursor.Ref{Provider: uint8(ProviderArchive), Commitment: header.PayloadHash}
}

// Publish stores the payload that header names, reads it back, and returns its reference. If the archive holds the batch already,
// that is success, and the reference describes the stored object. If the object under the batch's name is damaged or cannot be
// read, it is left alone, and the batch is written under its next name. The error is a ConflictError if this is so for all names.
func (a *Archive) Publish(ctx context.Context, header batch.Header, payload []byte) (cursor.Ref, error) {
	if len(payload) > a.limit {
		return cursor.Ref{}, fmt.Errorf("%w: payload of %d bytes, the archive's limit is %d", ErrTooLarge, len(payload), a.limit)
	}
	object, err := EncodeObject(nil, header, a.codec, payload)
	if err != nil {
		return cursor.Ref{}, fmt.Errorf("da: archive batch %d: %w", header.Number, err)
	}
	return a.publish(ctx, header, object)
}

// Store is Publish for a batch that was loaded from another archive. It does not pack the payload again.
func (a *Archive) Store(ctx context.Context, o Object) error {
	_, err := a.publish(ctx, o.Header, appendObject(nil, o.Header, o.Envelope))
	return err
}

func (a *Archive) publish(ctx context.Context, header batch.Header, object []byte) (cursor.Ref, error) {
	hash := header.Hash()
	var conflict error
	for k := range MaxCopies {
		created, err := a.write(ctx, copyName(hash, k), object, true)
		if err != nil {
			return cursor.Ref{}, fmt.Errorf("da: archive batch %d: %w", header.Number, err)
		}
		stored, err := a.loadCopy(ctx, hash, k)
		if err == nil {
			return cursor.Ref{
				Provider:   uint8(ProviderArchive),
				Codec:      uint8(stored.Envelope.Codec),
				Commitment: stored.Header.PayloadHash,
				Bytes:      uint32(len(stored.Envelope.Data)),
			}, nil
		}
		if created || ctx.Err() != nil {
			return cursor.Ref{}, fmt.Errorf("da: read batch %d back: %w", header.Number, err)
		}
		conflict = errors.Join(conflict, err)
	}
	return cursor.Ref{}, &ConflictError{Provider: a.Name(), Object: ObjectName(hash), Cause: conflict}
}

// Fetch implements Fetcher. The archive's commitment is the payload hash, so a reference stays valid if a damaged batch is
// archived again with another codec.
func (a *Archive) Fetch(ctx context.Context, ref cursor.Ref, header batch.Header) ([]byte, error) {
	if ProviderID(ref.Provider) != ProviderArchive {
		return nil, fmt.Errorf("%w: %d", ErrForeignReference, ref.Provider)
	}
	hash := header.Hash()
	if ref.Commitment != header.PayloadHash {
		return nil, &WrongBytesError{Provider: a.Name(), Object: ObjectName(hash), Want: ref.Commitment, Got: header.PayloadHash}
	}
	object, err := a.Load(ctx, hash)
	if err != nil {
		return nil, err
	}
	return object.Payload, nil
}

// Load reads the batch with this header hash from the first intact copy. The error is ErrAbsent if all copies are missing,
// damaged, or hold another batch (WrongBytesError). Other errors do not mean that the archive lacks the batch. Load also looks
// behind a free name, because an operator may have removed a damaged copy.
func (a *Archive) Load(ctx context.Context, headerHash tree.Hash) (Object, error) {
	var failed FetchError
	unread := 0
	for k := range MaxCopies {
		object, err := a.loadCopy(ctx, headerHash, k)
		if err == nil {
			return object, nil
		}
		failed.Attempts = append(failed.Attempts, Attempt{Provider: a.Name(), Err: err})
		if !errors.Is(err, ErrAbsent) {
			unread++
		}
		if unread > 1 || ctx.Err() != nil { // two copies that cannot be read: the store is down
			break
		}
	}
	if first := failed.Attempts[0].Err; failed.Is(ErrAbsent) || !errors.Is(first, ErrAbsent) {
		return Object{}, first
	}
	return Object{}, &failed
}

// Header reads the header with this hash. It reads whole objects, with their payloads, only if the first copy is
// missing or damaged. The errors are those of Load.
func (a *Archive) Header(ctx context.Context, headerHash tree.Hash) (batch.Header, error) {
	head, err := a.Head(ctx, ObjectName(headerHash), int64(ObjectHead))
	if err == nil {
		if h, derr := DecodeObjectHead(head); derr == nil && h.Hash() == headerHash {
			return h, nil
		}
	}
	object, err := a.Load(ctx, headerHash)
	return object.Header, err
}

// loadCopy reads one copy of a batch.
func (a *Archive) loadCopy(ctx context.Context, headerHash tree.Hash, k int) (Object, error) {
	name := copyName(headerHash, k)
	b, err := a.read(ctx, name)
	if err != nil {
		return Object{}, err
	}
	wrong := &WrongBytesError{Provider: a.Name(), Object: name, Want: headerHash}
	object, err := a.decode(b)
	if err != nil {
		wrong.Cause = err
		return Object{}, wrong
	}
	if wrong.Got = object.Header.Hash(); wrong.Got != headerHash {
		return Object{}, wrong
	}
	return object, nil
}

// decode reads an object. Publishing, confirming and comparing read the same objects, and unpacking takes a hundred
// times as long as checking an object's SHA-256. So the payloads of recent objects are kept under that checksum.
func (a *Archive) decode(b []byte) (Object, error) {
	o, err := decodePacked(b)
	if err != nil {
		return Object{}, err
	}
	sum := [sha256.Size]byte(b[len(b)-sha256.Size:]) // decodePacked has checked it
	if payload, ok := a.unpacked.Get(sum); ok {
		o.Payload = []byte(payload)
		return o, nil
	}
	if o, err = o.unpack(a.limit); err == nil && len(o.Payload) <= unpackedBytes {
		a.unpacked.Add(sum, string(o.Payload))
	}
	return o, err
}

// read returns a batch object's bytes. It checks the object's size first.
func (a *Archive) read(ctx context.Context, name string) ([]byte, error) {
	// A codec may enlarge a payload that it cannot compress, by far less than a sixteenth.
	b, err := a.Get(ctx, name, int64(a.limit)+int64(a.limit)/16+int64(objectOverhead)+1024)
	if errors.Is(err, ErrTooLarge) {
		return nil, &WrongBytesError{Provider: a.Name(), Object: name, Cause: err}
	}
	return b, err
}

// write writes an object, and may still read content after it has failed. With onlyNew it leaves an existing object
// alone, and written is false. On a file system the object is synced when write returns.
func (a *Archive) write(ctx context.Context, name string, content []byte, onlyNew bool) (written bool, err error) {
	written, err = call(ctx, &a.store, func(ctx context.Context, b *blob.Bucket, due *deadline.Deadline) (bool, error) {
		var failed error
		due.Restart(int64(len(content)))
		options := &blob.WriterOptions{ContentType: "application/octet-stream", IfNotExist: onlyNew}
		if a.dir != "" {
			failed = a.writeFile(ctx, b, name, content, options)
		} else {
			// Upload and not NewWriter: when a write fails, the writer of Azure's driver ends the program (gocloud.dev
			// v0.47.0).
			failed = b.Upload(ctx, name, bytes.NewReader(content), options)
		}
		if onlyNew && (gcerrors.Code(failed) == gcerrors.FailedPrecondition || errors.Is(failed, errTaken)) {
			return false, nil
		}
		return true, failed
	})
	if err != nil {
		return false, fmt.Errorf("write %s: %w", name, err)
	}
	return written, nil
}
