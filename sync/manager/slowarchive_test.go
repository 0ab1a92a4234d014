package manager

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"net/url"
	"testing"
	"testing/synctest"
	"time"

	"gocloud.dev/blob"
	"gocloud.dev/blob/driver"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// farBucket holds one object.
type farBucket struct {
	driver.Bucket

	object *bytes.Reader
}

func (b farBucket) OpenBucketURL(context.Context, *url.URL) (*blob.Bucket, error) {
	return blob.NewBucket(b), nil
}

func (b farBucket) NewRangeReader(context.Context, string, int64, int64, *driver.ReaderOptions) (driver.Reader, error) {
	return farObject{object: b.object}, nil
}

func (farBucket) Close() error { return nil }

// farObject takes a second for each read.
type farObject struct {
	driver.Reader

	object *bytes.Reader
}

func (b farObject) Read(p []byte) (int, error) {
	time.Sleep(time.Second)
	return b.object.Read(p)
}

func (b farObject) Attributes() *driver.ReaderAttributes {
	return &driver.ReaderAttributes{Size: b.object.Size()}
}
func (farObject) Close() error { return nil }

// A batch counts as committed only once it is read back from the archive, however large it is.
func TestALargeBatchIsConfirmedOverASlowLink(t *testing.T) {
	payload := make([]byte, 2<<20)
	header := batch.Header{
		Lineage: [16]byte{1}, Number: 1, PayloadKind: batch.PayloadTransitions, PayloadHash: sha256.Sum256(payload),
		Transitions: 1, FirstSequence: 1, LastSequence: 1, FirstTimeMs: 1, SealTimeMs: 2, ProgramVersion: 1,
	}
	object, err := da.EncodeObject(nil, header, da.CodecRaw, payload)
	if err != nil {
		t.Fatal(err)
	}
	bucket := farBucket{object: bytes.NewReader(object)}
	scheme := fmt.Sprintf("far%p", bucket.object) // a scheme can be registered only once
	blob.DefaultURLMux().RegisterBucket(scheme, bucket)
	synctest.Test(t, func(t *testing.T) {
		defer time.Sleep(time.Hour) // an abandoned read ends
		set, err := da.Open(t.Context(), da.Config{Primary: da.ProviderArchive, ArchiveURL: scheme + "://x"}, nil, nil)
		if err != nil {
			t.Fatal(err)
		}
		defer set.Close() //nolint:errcheck // memory
		r, began := &replica{parts: Parts{DA: set}}, time.Now()
		_, _, err = r.ensureArchived(t.Context(), layer1.CommitEvent{HeaderHash: header.Hash()})
		if took := time.Since(began); err != nil || took < time.Minute {
			t.Errorf("%v after %v", err, took)
		}
	})
}
