package simulation

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"net/url"
	"reflect"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/ethereum/go-ethereum/common"
	"gocloud.dev/blob"
	"gocloud.dev/blob/driver"
	"gocloud.dev/gcerrors"

	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/da/altserver"
)

// The archive is an object store in memory that all replicas share. sync/da opens it as it opens any other, by a URL.

const (
	archiveScheme      = "holdfast-simulation"
	longestArchiveHang = 3 * time.Second // of one operation
)

var errArchive = errors.New("simulation: the object store fails")

func init() { blob.DefaultURLMux().RegisterBucket(archiveScheme, bucketOpener{}) }

// hungArchive has no call to the archive return, while leadership moves and the former leader restarts. The cluster must
// be whole before the archive is back.
func hungArchive(s *simulation, _ *replica) {
	if !s.stopFaults() {
		return
	}
	ended, cast := make(chan struct{}), s.leaderFirst()
	s.archiveHung.Store(&ended)
	defer close(ended)
	time.Sleep(time.Second) // a batch is sealed, and its publication hangs
	s.makeLeader(cast[1])
	s.restart(cast[0])
	s.recovers()
}

func outageOfArchive(s *simulation, _ *replica) {
	s.archiveDown.Store(true)
	s.sleepRandom()
	s.archiveDown.Store(false)
}

// archiveLosesBatch deletes or overwrites the object of a finalized batch. The leader must fetch it from the provider
// that L1 names, and archive it again.
func archiveLosesBatch(s *simulation) {
	if s.day.pruned { // the refill ends at the pruned batches
		return
	}
	if s.primary == inArchive || !await(reportLimit, func() bool { return s.newest().Cursor().Heads().Finalized > 0 }) {
		return
	}
	hash := s.l1.state().Committed[s.schedule.below(int(s.newest().Cursor().Heads().Finalized))].Hash()
	if s.schedule.chance(50) {
		s.archive.Delete(da.ObjectName(hash))
	} else {
		s.archive.Store(da.ObjectName(hash), object{content: []byte("another program's file"), written: time.Now()})
	}
	defer s.unreliable.Store(s.unreliable.Swap(false)) // after an error, the leader's walk through the archive begins again
	archive := da.NewArchive(blob.NewBucket(bucket{process: s.outside, objects: &s.archive}), da.ArchiveOptions{})
	s.within(settleLimit, "refill of the archive", func() error {
		_, err := archive.Load(s.outside.power, hash)
		return err
	})
	s.trace.reach("path", "archive refilled")
	s.must(archive.Close())
}

// archiveLosesRecords deletes the marks and the decisions, which the leader must write again although nothing changes.
func archiveLosesRecords(s *simulation) {
	s.deleteObjects(fmt.Sprintf("marks/%x/", s.current().id), fmt.Sprintf("decisions/%x/", s.current().id))
	defer s.unreliable.Store(s.unreliable.Swap(false))
	s.within(markInterval+recoveryLimit, "refill of the archive", func() error {
		if s.lastWritten("marks", s.current().id).IsZero() || s.lastWritten("decisions", s.current().id).IsZero() {
			return errors.New("it lacks the leader's mark or its decisions")
		}
		return nil
	})
}

// lastWritten returns when the write of a lineage's newest object in a folder began; zero if it has none. An
// object of a former submitter does not count.
func (s *simulation) lastWritten(folder string, lineage [16]byte) (last time.Time) {
	prefix := fmt.Sprintf("%s/%x/", folder, lineage)
	for name, stored := range s.archive.Range {
		x := stored.(object)
		if strings.HasPrefix(name.(string), prefix) && x.signer == s.submitter().Address() && x.written.After(last) {
			last = x.written
		}
	}
	return last
}

// archiveFailed reports whether a fault has hit an operation in a folder since a time.
func (s *simulation) archiveFailed(folder string, since time.Time) bool {
	at, ever := s.archiveFaults.Load(folder)
	return ever && !at.(time.Time).Before(since)
}

// deleteObjects deletes all objects whose names begin with one of the prefixes.
func (s *simulation) deleteObjects(prefixes ...string) {
	for name := range s.archive.Range {
		if slices.ContainsFunc(prefixes, func(p string) bool { return strings.HasPrefix(name.(string), p) }) {
			s.archive.Delete(name)
		}
	}
}

// serveAltDA starts an alt-DA server, which runs until the end of the run. It fails as the archive does.
func (s *simulation) serveAltDA() error {
	socket, err := s.outside.listen("127.0.0.1:0")
	if err != nil {
		return err
	}
	s.altDA = "http://" + socket.Addr().String()
	store := altserver.New(altserver.Options{})
	server := &http.Server{ReadHeaderTimeout: runLimit, Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch s.drawFault(4, archiveError, archiveLostAnswer) {
		case archiveError:
			w.WriteHeader(http.StatusServiceUnavailable)
		case archiveLostAnswer:
			store.ServeHTTP(httptest.NewRecorder(), r)
			panic(http.ErrAbortHandler)
		default:
			store.ServeHTTP(w, r)
		}
	})}
	go func() { _ = server.Serve(socket) }()
	return nil
}

// Each process has its own URL for the archive, so that it loses the archive with its power.
var (
	buckets    sync.Map // a bucket by the host in its URL
	lastBucket atomic.Uint64
)

// registerBucket returns the URL at which the process reaches the archive.
func (p *process) registerBucket() string {
	host := fmt.Sprint("bucket", lastBucket.Add(1))
	buckets.Store(host, bucket{process: p, objects: &p.sim.archive})
	context.AfterFunc(p.power, func() { buckets.Delete(host) })
	return archiveScheme + "://" + host
}

type bucketOpener struct{}

// OpenBucketURL implements blob.BucketURLOpener.
func (bucketOpener) OpenBucketURL(_ context.Context, u *url.URL) (*blob.Bucket, error) {
	if b, ok := buckets.Load(u.Host); ok {
		return blob.NewBucket(b.(bucket)), nil
	}
	return nil, errArchive
}

// object is one of the archive.
type object struct {
	content []byte
	written time.Time      // when the write began
	signer  common.Address // the submitter of the process that wrote it
}

// bucket is the archive as one process reaches it. It has the methods of driver.Bucket that sync/da calls.
type bucket struct {
	driver.Bucket
	process *process
	objects *sync.Map // an object by name
}

// request performs one operation on a name or a prefix, unless it fails first.
func (b bucket) request(ctx context.Context, name string, operation func() error) error {
	p, d := b.process, b.process.sim.random
	if ended := p.sim.archiveHung.Load(); ended != nil {
		<-*ended // like a system call on a lost network file system, it ignores ctx
	}
	if err := p.wait(ctx, d.upTo(10*time.Millisecond)); err != nil {
		return err
	}
	fault := p.sim.drawFault(4, archiveError, archiveHang, archiveLostAnswer)
	if p.sim.archiveDown.Load() {
		fault = archiveError
	}
	if folder, _, _ := strings.Cut(name, "/"); fault != noFault {
		p.sim.archiveFaults.Store(folder, time.Now())
	}
	switch fault {
	case archiveError:
		return errArchive
	case archiveLostAnswer:
		_ = operation() // the caller never learns the outcome
		return errArchive
	case archiveHang: // the operation takes effect late, even if the caller is gone by then
		done := make(chan error, 1)
		takes := d.upTo(longestArchiveHang)
		time.AfterFunc(takes, func() { done <- operation() })
		if err := p.wait(ctx, takes); err != nil {
			return err
		}
		return <-done
	default:
		return operation()
	}
}

func (b bucket) NewRangeReader(
	ctx context.Context, name string, offset, length int64, _ *driver.ReaderOptions,
) (driver.Reader, error) {
	r := &objectReader{}
	err := b.request(ctx, name, func() error {
		stored, ok := b.objects.Load(name)
		if !ok {
			return fs.ErrNotExist
		}
		content := stored.(object).content
		if r.size = int64(len(content)); length < 0 {
			length = r.size
		}
		r.Reader = io.NewSectionReader(bytes.NewReader(content), offset, length)
		return nil
	})
	return r, err
}

func (b bucket) NewTypedWriter(ctx context.Context, name, _ string, o *driver.WriterOptions) (driver.Writer, error) {
	return &objectWriter{store: func(content []byte) error {
		x := object{content, time.Now(), b.process.submitter}
		return b.request(ctx, name, func() error {
			if !o.IfNotExist {
				b.objects.Store(name, x)
			} else if _, exists := b.objects.LoadOrStore(name, x); exists {
				return fs.ErrExist
			}
			return nil
		})
	}}, nil
}

func (b bucket) ListPaged(ctx context.Context, o *driver.ListOptions) (*driver.ListPage, error) {
	page := &driver.ListPage{}
	return page, b.request(ctx, o.Prefix, func() error {
		for name, stored := range b.objects.Range {
			if x := stored.(object); strings.HasPrefix(name.(string), o.Prefix) {
				page.Objects = append(page.Objects, &driver.ListObject{
					Key: name.(string), Size: int64(len(x.content)), ModTime: x.written,
				})
			}
		}
		slices.SortFunc(page.Objects, func(x, y *driver.ListObject) int { return cmp.Compare(x.Key, y.Key) })
		// Not every store lists in the order of the names. The sort only makes the shuffle the same in each run of a seed.
		newRandom(uint64(time.Now().UnixNano())).r.Shuffle(len(page.Objects), reflect.Swapper(page.Objects))
		return nil
	})
}

func (b bucket) Delete(ctx context.Context, name string, _ *driver.DeleteOptions) error {
	return b.request(ctx, name, func() error {
		if _, existed := b.objects.LoadAndDelete(name); !existed {
			return fs.ErrNotExist
		}
		return nil
	})
}

func (bucket) ErrorAs(error, any) bool { return false }

func (bucket) ErrorCode(err error) gcerrors.ErrorCode {
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return gcerrors.NotFound
	case errors.Is(err, fs.ErrExist):
		return gcerrors.FailedPrecondition
	}
	return gcerrors.Unknown
}

func (bucket) Close() error { return nil }

type objectReader struct {
	io.Reader
	size int64
}

func (r *objectReader) Attributes() *driver.ReaderAttributes {
	return &driver.ReaderAttributes{Size: r.size}
}

func (*objectReader) As(any) bool { return false }

func (*objectReader) Close() error { return nil }

// objectWriter stores an object as a whole when it is closed.
type objectWriter struct {
	bytes.Buffer
	store func(content []byte) error
}

func (w *objectWriter) Close() error { return w.store(w.Bytes()) }
