package da_test

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"gocloud.dev/blob"
	"gocloud.dev/blob/driver"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/da/altserver"
)

// slowLink passes on 10 KiB a second.
type slowLink struct{ from io.Reader }

func (l slowLink) Read(p []byte) (int, error) {
	n, err := l.from.Read(p[:min(len(p), 10<<10)])
	time.Sleep(time.Duration(n) * time.Second / (10 << 10))
	return n, err
}

// flushing sends each write at once.
type flushing struct{ http.ResponseWriter }

func (f flushing) Write(p []byte) (int, error) {
	n, err := f.ResponseWriter.Write(p)
	return n, errors.Join(err, http.NewResponseController(f.ResponseWriter).Flush())
}

// A consensus client that is slow serves its blobs. One that hangs delays another one only briefly, and only once.
func TestASlowBeaconIsNotDead(t *testing.T) {
	blobs := make([]byte, 9*da.BlobSize)
	hash, _ := quickHash(new(da.Blob))
	for name, c := range map[string]struct {
		endpoints    []string
		took, second time.Duration // of the first and the second read, in whole seconds
		want         error
	}{
		"it rebuilds the blob":  {[]string{"http://late"}, 45 * time.Second, 45 * time.Second, nil},
		"its link is slow":      {[]string{"http://far"}, 115 * time.Second, 115 * time.Second, nil},
		"it hangs":              {[]string{"http://hung"}, time.Minute, time.Minute, context.DeadlineExceeded},
		"the first one hangs":   {[]string{"http://hung", "http://good"}, 10 * time.Second, 0, nil},
		"only the first has it": {[]string{"http://late", "http://empty"}, 45 * time.Second, 45 * time.Second, nil},
	} {
		synctest.Test(t, func(t *testing.T) {
			server := httptest.NewTestServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				w.Header().Set("Content-Type", "application/octet-stream")
				var answer io.Reader = bytes.NewReader(blobs)
				switch r.Host {
				case "late":
					time.Sleep(45 * time.Second)
				case "far":
					answer = slowLink{answer}
				case "hung":
					<-r.Context().Done()
				case "empty":
					w.WriteHeader(http.StatusNotFound)
				}
				_, _ = io.Copy(flushing{w}, answer)
			}))
			defer time.Sleep(time.Hour) // the handlers end
			b, _ := da.NewBeacon(da.BeaconConfig{
				Endpoints: c.endpoints, SlotIsBlock: true, Web: da.WebOptions{Client: server.Client()},
			}, quickHash)
			for _, want := range []time.Duration{c.took, c.second} {
				began := time.Now()
				_, err := b.Blobs(t.Context(), cursor.BlockRef{Number: 1}, [][32]byte{hash})
				if took := time.Since(began).Truncate(time.Second); !errors.Is(err, c.want) || took != want {
					t.Errorf("%s: %v after %v", name, err, took)
				}
			}
		})
	}
}

func TestAProbeTellsALateBeaconFromAHungOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := httptest.NewTestServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.Host == "hung" || strings.Contains(r.URL.Path, "blob") {
				<-r.Context().Done()
			}
			_, _ = io.WriteString(w, `{"data": {"genesis_time": "12", "SECONDS_PER_SLOT": "12"}}`)
		}))
		b, _ := da.NewBeacon(da.BeaconConfig{
			Endpoints: []string{"http://late", "http://hung"}, Web: da.WebOptions{Client: server.Client()},
		}, quickHash)
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		defer cancel()
		for _, a := range b.Probe(ctx, cursor.BlockRef{TimeMs: 24_000}) {
			if a.Err == nil || errors.Is(a.Err, da.ErrLate) != (a.Provider == "late") {
				t.Errorf("%s: %v", a.Provider, a.Err)
			}
		}
	})
}

func TestAnAltDAServerOnASlowLinkIsNotDead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		store := altserver.New(altserver.Options{})
		server := httptest.NewTestServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			answer := httptest.NewRecorder()
			store.ServeHTTP(answer, r)
			w.WriteHeader(answer.Code)
			_, _ = io.Copy(flushing{w}, slowLink{answer.Body})
		}))
		defer time.Sleep(time.Hour) // the handlers end
		p, _ := da.NewAltDA(da.AltDAConfig{URL: "http://far", Web: da.WebOptions{Client: server.Client()}})
		payload := make([]byte, 1<<20)
		header := batch.Header{PayloadHash: sha256.Sum256(payload)}
		envelope, _ := da.Pack(da.CodecRaw, payload)
		u, err := p.NewUpload(da.Object{Header: header, Envelope: envelope})
		if err == nil {
			_, err = u.Publish(t.Context())
		}
		if err != nil {
			t.Error(err)
		}
	})
}

// farStore holds one object, behind a slow link.
type farStore struct {
	hungStore

	content []byte
}

func (s farStore) NewRangeReader(context.Context, string, int64, int64, *driver.ReaderOptions) (driver.Reader, error) {
	return farObject{io.NopCloser(slowLink{bytes.NewReader(s.content)}), int64(len(s.content))}, nil
}

type farObject struct {
	io.ReadCloser

	size int64
}

func (o farObject) Attributes() *driver.ReaderAttributes {
	return &driver.ReaderAttributes{Size: o.size}
}
func (farObject) As(any) bool { return false }

func TestAnArchiveOnASlowLinkIsNotDead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		archive := da.NewArchive(blob.NewBucket(farStore{content: make([]byte, 1<<20)}), da.ArchiveOptions{})
		defer time.Sleep(time.Hour) // an abandoned read ends
		if got, err := archive.Get(t.Context(), "x", 1<<20); err != nil || len(got) != 1<<20 {
			t.Errorf("%d bytes, %v", len(got), err)
		}
		closed(t, archive)
	})
}
