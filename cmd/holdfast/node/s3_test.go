package node

import (
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync/atomic"
	"testing"

	"golang.org/x/sync/errgroup"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/sync/da"
)

func openTestArchive(t *testing.T, url string) *da.Archive {
	t.Helper()
	archive, err := da.OpenArchive(t.Context(), url, da.ArchiveOptions{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = archive.Close() })
	return archive
}

// S3's driver reports more than a missing key as "not found".
func TestOnlyAMissingKeyIsAbsent(t *testing.T) {
	for code, status := range map[string]int{
		"NoSuchKey": 404, "NoSuchBucket": 404, "PermanentRedirect": 301,
		"ObjectNotInActiveTierError": 403, "AccessDenied": 403,
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			writeS3Error(w, status, code)
		}))
		t.Cleanup(server.Close)
		archive := openTestArchive(t, "s3://bucket?region=none&anonymous=true&endpoint="+server.URL)
		_, err := archive.Get(t.Context(), "x", 1)
		if err == nil || errors.Is(err, da.ErrAbsent) != (code == "NoSuchKey") {
			t.Errorf("%s: %v", code, err)
		}
	}
}

// A refused list does not move an archive, whether that is below the path or, from 0.2.0, at the top level.
func TestARefusedListIsNoLocation(t *testing.T) {
	for _, prefix := range []string{"prod/", ""} {
		var refused atomic.Bool
		objects := &bucket{objects: map[string][]byte{prefix + "x": {1}}}
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			switch q := r.URL.Query(); {
			case !q.Has("list-type"):
				objects.ServeHTTP(w, r)
			case q.Get("prefix") != prefix:
				_, _ = fmt.Fprint(w, "<ListBucketResult></ListBucketResult>")
			case !refused.Swap(true):
				writeS3Error(w, http.StatusForbidden, "AccessDenied")
			default:
				_, _ = fmt.Fprintf(w, "<ListBucketResult><CommonPrefixes><Prefix>%scheckpoints/</Prefix>"+
					"</CommonPrefixes></ListBucketResult>", prefix)
			}
		}))
		t.Cleanup(server.Close)
		url := "s3://bucket/prod?region=none&anonymous=true&endpoint=" + server.URL
		if prefix != "" {
			if _, err := da.OpenArchive(t.Context(), url, da.ArchiveOptions{}); !errors.Is(err, da.ErrUnreachable) {
				t.Fatalf("while the path is refused: %v", err)
			}
		}
		archive := openTestArchive(t, url)
		if _, err := archive.Get(t.Context(), "x", 1); err != nil || !refused.Load() {
			t.Errorf("an archive below %q: %v", prefix, err)
		}
	}
}

// The archive on a real S3 server, which .ci/test-s3 starts with an empty bucket "contract".
func TestArchiveOnAnS3Server(t *testing.T) {
	endpoint := os.Getenv("HOLDFAST_S3")
	if endpoint == "" {
		t.Skip("needs an S3 server: run .ci/test-s3")
	}
	ctx := t.Context()
	open := func(path string) *da.Archive {
		return openTestArchive(t, "s3://"+path+"?region=us-east-1&endpoint="+endpoint)
	}
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	prod := open("contract/prod")
	check(prod.Probe(ctx, "probe"))

	var h batch.Header
	var payload []byte
	for _, size := range []int{20 << 20, 100} { // the first in parts
		payload = make([]byte, size)
		_, _ = rand.Read(payload) // never fails
		h = batch.Header{
			Lineage: [16]byte{1}, Number: 1, PayloadKind: batch.PayloadTransitions, PayloadHash: sha256.Sum256(payload),
			Transitions: 1, FirstSequence: 1, LastSequence: 1, FirstTimeMs: 1, SealTimeMs: 2, ProgramVersion: 1,
		}
		var publishers errgroup.Group
		for range 3 {
			publishers.Go(func() error { _, err := prod.Publish(ctx, h, payload); return err })
		}
		check(publishers.Wait())
	}

	var writers errgroup.Group
	writers.SetLimit(16)
	for i := range 1001 { // more than a page
		writers.Go(func() error { return prod.Put(ctx, fmt.Sprintf("chunks/%04d", i), nil) })
	}
	check(writers.Wait())
	listed := 0
	check(prod.Entries(ctx, "", func(da.Entry) error { listed++; return nil }))
	if listed != 1003 {
		t.Errorf("%d objects are listed", listed)
	}

	if _, err := open("contract/staging").Load(ctx, h.Hash()); !errors.Is(err, da.ErrAbsent) {
		t.Errorf("below another path: %v", err)
	}
	if _, err := open("missing").Load(ctx, h.Hash()); err == nil || errors.Is(err, da.ErrAbsent) {
		t.Errorf("in a bucket that does not exist: %v", err)
	}

	// Release 0.2.0 wrote to the top level, whatever the path.
	_, err := open("contract").Publish(ctx, h, payload)
	check(err)
	old := open("contract/old")
	if _, err = old.Load(ctx, h.Hash()); err != nil || !strings.Contains(old.Warning(), "prefix=old/") {
		t.Errorf("an archive of an earlier release: %v, warning %q", err, old.Warning())
	}
	if warning := open("contract/prod").Warning(); warning != "" {
		t.Errorf("an archive below its path: %s", warning)
	}
}
