package da

// This file has what differs between the drivers of gocloud.dev/blob: their URLs and their errors.

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/http"
	"net/url"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"gocloud.dev/blob"
	"gocloud.dev/blob/fileblob" // file:// is the default archive
	"gocloud.dev/gcerrors"
)

// ErrNoDirectory says that an archive's directory is missing. Making it would begin a second archive on the local disk
// if the real one is only not mounted.
var ErrNoDirectory = errors.New("mount it, or make an empty directory if the cluster is new or the archive is lost")

// ArchiveDirectory returns the directory of an archive on the file system; local is false for another archive.
func ArchiveDirectory(u *url.URL) (dir string, local bool) {
	if u.Scheme != fileblob.Scheme {
		return "", false
	}
	if dir = u.Path; u.Host == "." { // as fileblob has it
		dir = strings.TrimPrefix(dir, "/")
	}
	return filepath.FromSlash(dir), true
}

// withDriverOptions returns the URL with the options that an archive needs from its driver.
func withDriverOptions(u url.URL) string {
	query := u.Query()
	switch u.Scheme {
	case fileblob.Scheme:
		// Temporary files lie beside the object, so that the final rename neither crosses file systems nor escapes
		// the directory's sync. There are no attribute files, because the object describes itself.
		query.Set("no_tmp_dir", "1")
		query.Set("metadata", "skip")
	case "s3":
		// Readers check hashes themselves, and the SDK would print a warning for each answer without a checksum.
		if !query.Has("response_checksum_validation") {
			query.Set("response_checksum_validation", "when_required")
		}
		if !query.Has("use_path_style") && !query.Has("s3ForcePathStyle") && hasNoSubdomains(query.Get("endpoint")) {
			query.Set("use_path_style", "true")
		}
	default:
		return u.String()
	}
	u.RawQuery = query.Encode()
	return u.String()
}

// hasNoSubdomains reports whether an endpoint's host is an IP address or a single label, so that BUCKET.HOST cannot be
// resolved.
func hasNoSubdomains(endpoint string) bool {
	u, err := url.Parse(endpoint)
	return err == nil && u.Host != "" && (net.ParseIP(u.Hostname()) != nil || !strings.Contains(u.Hostname(), "."))
}

// openers open the URLs whose driver's own opener is not used.
var openers blob.URLMux

// RegisterOpener makes archives with a scheme open through opener, and not through that of the scheme's driver. Call
// it from an init function.
func RegisterOpener(scheme string, opener blob.BucketURLOpener) {
	openers.RegisterBucket(scheme, opener)
}

// openBucket opens the bucket at u. The path of an object store's URL is the prefix of all names. Releases up to 0.2.0
// ignored it, so an archive at the bucket's top level stays in use as long as there is none below the path.
func openBucket(ctx context.Context, u *url.URL) (*connection, error) {
	mux := blob.DefaultURLMux()
	if openers.ValidBucketScheme(u.Scheme) {
		mux = &openers
	}
	bucket, err := mux.OpenBucket(ctx, withDriverOptions(*u))
	if dir, local := ArchiveDirectory(u); local && errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("%w: %s does not exist: %w", ErrUnreachable, dir, ErrNoDirectory)
	}
	if err != nil {
		return nil, err
	}
	prefix := strings.Trim(u.Path, "/") + "/"
	if prefix == "/" || u.Scheme != "s3" && u.Scheme != "azblob" {
		return &connection{bucket: bucket}, nil
	}
	if u.Query().Get("prefix") != "" {
		return &connection{bucket: bucket, warning: "the URL's path is ignored, because it has prefix= too"}, nil
	}
	top, err := staysAtTopLevel(ctx, bucket, prefix)
	if err != nil {
		_ = bucket.Close() // nothing was written
		return nil, fmt.Errorf("%w: look for an archive below %s: %w", ErrUnreachable, prefix, withoutURL(err))
	}
	if top {
		return &connection{bucket: bucket, warning: fmt.Sprintf(
			"the URL's path is ignored, because the bucket's top level may hold an archive and none is found "+
				"below %[1]s: remove the path if that archive is this cluster's, "+
				"and otherwise write ?prefix=%[1]s instead", prefix)}, nil
	}
	return &connection{bucket: blob.PrefixedBucket(bucket, prefix)}, nil
}

// staysAtTopLevel reports whether the bucket's top level holds an archive, and the prefix none. A refused list says
// nothing about either, so the next call asks again.
func staysAtTopLevel(ctx context.Context, bucket *blob.Bucket, prefix string) (bool, error) {
	below, err := holdsArchive(ctx, bucket, prefix)
	if below || err != nil {
		return false, err
	}
	// Credentials that are limited to the prefix are refused at the top level every time, and never below it. A refusal
	// that passes, or that has spread to the prefix, is a policy that changes.
	for range 3 {
		top, err := holdsArchive(ctx, bucket, "")
		if gcerrors.Code(err) != gcerrors.PermissionDenied {
			return top, err
		}
		if _, err = holdsArchive(ctx, bucket, prefix); err != nil {
			return false, err
		}
	}
	return false, nil
}

// holdsArchive reports whether the first names directly below a prefix include a batch or checkpoints.
func holdsArchive(ctx context.Context, bucket *blob.Bucket, prefix string) (bool, error) {
	options := &blob.ListOptions{Prefix: prefix, Delimiter: "/"}
	page, _, err := bucket.ListPage(ctx, blob.FirstPageToken, pageSize, options)
	return slices.ContainsFunc(page, func(o *blob.ListObject) bool {
		name := strings.TrimPrefix(o.Key, prefix)
		return strings.HasPrefix(name, "checkpoints/") || IsBatch(name) && !strings.Contains(name, "/")
	}), err
}

// httpError is an error of the AWS SDK that has a response.
type httpError interface {
	error
	HTTPStatusCode() int
}

// missing reports whether err means that a store has no such object. The drivers use the same code for a bucket that
// does not exist or has moved, for an object in an archive tier, and for a host name that cannot be resolved.
func missing(err error) bool {
	if gcerrors.Code(err) != gcerrors.NotFound || unanswered(err) {
		return false
	}
	if answer, ok := errors.AsType[httpError](err); ok && answer.HTTPStatusCode() != http.StatusNotFound {
		return false
	}
	return !strings.Contains(err.Error(), "NoSuchBucket") && !strings.Contains(err.Error(), "ContainerNotFound")
}

// unanswered reports whether err is a failure of the network or of the whole store.
func unanswered(err error) bool {
	_, request := errors.AsType[*url.Error](err)
	_, connect := errors.AsType[*net.OpError](err)
	_, resolve := errors.AsType[*net.DNSError](err)
	if answer, ok := errors.AsType[httpError](err); ok && answer.HTTPStatusCode() >= http.StatusInternalServerError {
		return answer.HTTPStatusCode() != http.StatusNotImplemented
	}
	errno, _ := errors.AsType[syscall.Errno](err)
	return request || connect || resolve || slices.Contains([]syscall.Errno{
		syscall.EIO, syscall.ESTALE, syscall.ENOTCONN, syscall.ETIMEDOUT, syscall.EHOSTDOWN, syscall.EHOSTUNREACH,
		syscall.ECONNABORTED, syscall.ECONNREFUSED,
	}, errno)
}

// withoutURL removes the URL from a store's error. The URL may be signed, and would let a reader of the log write to
// the store.
func withoutURL(err error) error {
	if u, ok := errors.AsType[*url.Error](err); ok {
		return u.Err
	}
	return err
}
