package node

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/sync/da"
)

// bucket is an S3 bucket in memory. It supports the requests of an archive: conditional puts, and gets of whole objects.
type bucket struct {
	mu            sync.Mutex // guards the fields below
	objects       map[string][]byte
	unconditional int // puts without a condition
}

func (b *bucket) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	b.mu.Lock()
	defer b.mu.Unlock()
	name := strings.TrimPrefix(r.URL.Path, "/bucket/")
	stored, ok := b.objects[name]
	switch {
	case r.Method == http.MethodPut:
		body, err := io.ReadAll(r.Body)
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		if r.Header.Get("If-None-Match") != "*" {
			b.unconditional++
		}
		if ok {
			writeS3Error(w, http.StatusPreconditionFailed, "PreconditionFailed")
			return
		}
		b.objects[name] = body
		w.Header().Set("ETag", fmt.Sprintf("%q", sha256.Sum256(body)))
	case !ok:
		writeS3Error(w, http.StatusNotFound, "NoSuchKey")
	default:
		w.Header().Set("Last-Modified", "Mon, 23 Nov 2026 00:00:00 GMT")
		w.Header().Set("Content-Length", fmt.Sprint(len(stored)))
		if r.Method == http.MethodGet {
			w.Write(stored) //nolint:errcheck // the client notices
		}
	}
}

func writeS3Error(w http.ResponseWriter, status int, code string) {
	w.Header().Set("Content-Type", "application/xml")
	w.WriteHeader(status)
	fmt.Fprintf(w, `<?xml version="1.0"?><Error><Code>%s</Code></Error>`, code) //nolint:errcheck // the client notices
}

// container is an Azure container in memory. It supports the requests of an archive.
type container struct {
	bucket

	blocks map[string][]byte // of objects that come in several, by name and id
}

// azureVersion is the version of Azure's API that the releases ask for. A server that works with it need not know a
// later one, and refuses a version that it does not know.
const azureVersion = "2026-06-06"

func (c *container) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.Header.Get("X-Ms-Version") > azureVersion {
		w.Header().Set("X-Ms-Error-Code", "InvalidHeaderValue")
		w.WriteHeader(http.StatusBadRequest)
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	name := strings.TrimPrefix(r.URL.Path, "/account/container/")
	stored, ok := c.objects[name]
	if r.Method != http.MethodPut {
		if !ok {
			w.Header().Set("X-Ms-Error-Code", "BlobNotFound")
			w.WriteHeader(http.StatusNotFound)
			return
		}
		w.Header().Set("Content-Type", "application/octet-stream")
		w.Header().Set("Last-Modified", "Mon, 23 Nov 2026 00:00:00 GMT")
		w.Header().Set("Content-Length", fmt.Sprint(len(stored)))
		if r.Method == http.MethodGet {
			w.Write(stored) //nolint:errcheck // the client notices
		}
		return
	}
	body, err := io.ReadAll(r.Body)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	switch r.URL.Query().Get("comp") {
	case "block":
		c.blocks[name+r.URL.Query().Get("blockid")] = body
		w.WriteHeader(http.StatusCreated)
		return
	case "blocklist":
		var list struct{ Latest []string }
		if err := xml.Unmarshal(body, &list); err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		body = nil
		for _, id := range list.Latest {
			body = append(body, c.blocks[name+id]...)
		}
	}
	if r.Header.Get("If-None-Match") != "*" {
		c.unconditional++
	}
	if ok {
		w.Header().Set("X-Ms-Error-Code", "BlobAlreadyExists")
		w.WriteHeader(http.StatusConflict)
		return
	}
	c.objects[name] = body
	w.WriteHeader(http.StatusCreated)
}

// The archive creates each object with the store's own "only if absent" condition. It leaves a damaged object alone, and
// still publishes and fetches that batch.
func TestArchiveOnS3(t *testing.T) {
	store := &bucket{objects: map[string][]byte{}}
	server := httptest.NewServer(store)
	t.Cleanup(server.Close)
	query := url.Values{
		"endpoint": {server.URL}, "region": {"none"}, "use_path_style": {"true"}, "anonymous": {"true"},
		"request_checksum_calculation": {"when_required"}, "response_checksum_validation": {"when_required"},
	}
	checkArchiveOn(t, store, "s3://bucket?"+query.Encode())
}

// The same on Azure. Publishing an object that exists already must not end the program.
func TestArchiveOnAzure(t *testing.T) {
	store := &container{objects: map[string][]byte{}, blocks: map[string][]byte{}}
	server := httptest.NewServer(store)
	t.Cleanup(server.Close)
	t.Setenv("AZURE_STORAGE_ACCOUNT", "account")
	t.Setenv("AZURE_STORAGE_SAS_TOKEN", "sv=1&sig=1")
	t.Setenv("AZURE_STORAGE_DOMAIN", strings.TrimPrefix(server.URL, "http://"))
	t.Setenv("AZURE_STORAGE_PROTOCOL", "http")
	checkArchiveOn(t, &store.bucket, "azblob://container")
}

func checkArchiveOn(t *testing.T, store *bucket, where string) {
	t.Helper()
	archive, err := da.OpenArchive(t.Context(), where, da.ArchiveOptions{Codec: da.CodecRaw})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if cerr := archive.Close(); cerr != nil {
			t.Error(cerr)
		}
	})
	for n := range uint64(2) {
		payload := binary.BigEndian.AppendUint64(bytes.Repeat([]byte("payload"), 1+int(n)*1<<20), n) // the second in parts
		h := batch.Header{
			Lineage: [16]byte{1}, Number: n + 1, PayloadKind: batch.PayloadTransitions, PayloadHash: sha256.Sum256(payload),
			Transitions: 1, FirstSequence: n + 1, LastSequence: n + 1, FirstTimeMs: 1, SealTimeMs: 2, ProgramVersion: 1,
		}
		if _, err = archive.Load(t.Context(), h.Hash()); !errors.Is(err, da.ErrAbsent) {
			t.Fatalf("before publishing: %v", err)
		}
		if n == 1 {
			store.mu.Lock()
			store.objects[da.ObjectName(h.Hash())] = []byte("damaged")
			store.mu.Unlock()
		}
		for range 2 {
			ref, perr := archive.Publish(t.Context(), h, payload)
			if perr != nil {
				t.Fatal(perr)
			}
			if got, ferr := archive.Fetch(t.Context(), ref, h); ferr != nil || !bytes.Equal(got, payload) {
				t.Fatalf("fetched %d bytes, %v", len(got), ferr)
			}
		}
	}
	store.mu.Lock()
	defer store.mu.Unlock()
	if store.unconditional != 0 || len(store.objects) != 3 {
		t.Fatalf("%d puts without a condition, %d objects", store.unconditional, len(store.objects))
	}
}
