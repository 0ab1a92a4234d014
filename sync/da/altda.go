package da

// Invariants of this file: a reference is returned only after the server returned the bytes intact. The keccak256 commitment in
// it is computed here, and never taken from the server.

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

const (
	// altTimeout gives a put seven minutes. Celestia's server needs up to one, and EigenDA's proxy makes three attempts
	// of two.
	altTimeout = 70 * time.Second
	// altLostAfter is how long the server's reading side may lag behind a put.
	altLostAfter = 10 * time.Minute
)

// AltDAConfig says which server to use and how.
type AltDAConfig struct {
	// URL of the server, to which /put and /get are appended.
	URL string
	// Generic servers choose their own commitments. The others store an input under its keccak256.
	Generic bool
	// LimitBytes is the size of the largest payload that is published or read; 0 means DefaultLimitBytes.
	LimitBytes int
	// Web has the timeouts and retries. A Timeout of 0 means 70 s here.
	Web WebOptions
}

// Validate reports everything that is wrong with the configuration.
func (c *AltDAConfig) Validate() error {
	var errs []error
	if _, err := newWeb(c.URL, c.Web); err != nil {
		errs = append(errs, fmt.Errorf("alt-DA server is %w", err))
	}
	if c.LimitBytes < 0 {
		errs = append(errs, fmt.Errorf("limit of %d bytes", c.LimitBytes))
	}
	return errors.Join(append(errs, c.Web.Validate())...)
}

// AltDA is the provider on a server with the interface of OP's alt-DA servers: POST /put/0x<commitment>, or POST /put, which
// answers with the commitment; and GET /get/0x<commitment>. The server's inputs are encoded envelopes.
type AltDA struct {
	config AltDAConfig
	web    *web
}

// NewAltDA makes the provider; it sends nothing yet.
func NewAltDA(config AltDAConfig) (*AltDA, error) {
	if err := config.Validate(); err != nil {
		return nil, fmt.Errorf("da: alt-DA configuration: %w", err)
	}
	config.Web.Timeout = cmp.Or(config.Web.Timeout, altTimeout)
	w, err := newWeb(config.URL, config.Web)
	if err != nil {
		return nil, fmt.Errorf("da: alt-DA server is %w", err)
	}
	config.LimitBytes = limitOr(config.LimitBytes)
	return &AltDA{config: config, web: w}, nil
}

// ID implements Fetcher.
func (p *AltDA) ID() ProviderID { return ProviderAltDA }

// Name implements Fetcher.
func (p *AltDA) Name() string { return ProviderAltDA.String() }

// Upload is one batch on its way to the server. It keeps the server's commitment between attempts, so a retry does
// not pay again. It must not be used concurrently.
type Upload struct {
	server   *AltDA
	header   batch.Header
	envelope Envelope
	ref      cursor.Ref
	stored   time.Time // when the server accepted the put; zero before
}

// NewUpload prepares the upload of an archived batch's envelope. It sends nothing yet.
func (p *AltDA) NewUpload(archived Object) (*Upload, error) {
	if size := archived.Envelope.Size; uint64(size) > uint64(p.config.LimitBytes) {
		return nil, fmt.Errorf("%w: payload of %d bytes, the limit is %d", ErrTooLarge, size, p.config.LimitBytes)
	}
	return &Upload{server: p, header: archived.Header, envelope: archived.Envelope}, nil
}

// Publish puts the envelope unless the server has accepted it already, reads it back, and returns its reference. It
// puts the envelope again only after the server has answered, ten minutes or more after the put, that it is absent.
func (u *Upload) Publish(ctx context.Context) (_ cursor.Ref, err error) {
	if u.stored.IsZero() {
		if u.ref, err = u.server.put(ctx, u.envelope); err != nil {
			return cursor.Ref{}, fmt.Errorf("da: put batch %d: %w", u.header.Number, err)
		}
		u.stored = time.Now()
	}
	if _, err = u.server.Fetch(ctx, u.ref, u.header); err != nil {
		if errors.Is(err, ErrAbsent) && time.Since(u.stored) >= altLostAfter {
			u.stored = time.Time{}
		}
		return cursor.Ref{}, fmt.Errorf("da: read batch %d back: %w", u.header.Number, err)
	}
	return u.ref, nil
}

// Stored returns when the server accepted the put; zero if it has not.
func (u *Upload) Stored() time.Time { return u.stored }

// Restore stores an archived batch again that the server has lost, so that ref is valid again. The error is ErrAbsent
// if the same commitment cannot be reached. That is so for every generic server, because it makes a new one.
func (p *AltDA) Restore(ctx context.Context, ref cursor.Ref, archived Object) error {
	n := archived.Header.Number
	if p.config.Generic {
		return fmt.Errorf("%w: batch %d: a generic alt-DA server gives no commitment twice", ErrAbsent, n)
	}
	e, err := publishedEnvelope(ref, archived)
	if err != nil {
		return fmt.Errorf("da: restore batch %d: %w", n, err)
	}
	if _, err = p.put(ctx, e); err != nil {
		return fmt.Errorf("da: put batch %d back: %w", n, err)
	}
	_, err = p.Fetch(ctx, ref, archived.Header)
	return err
}

// publishedEnvelope returns the envelope that an alt-DA reference commits to. That is the archived one, unless the
// archive has lost the batch too and got it again, or a release up to 0.5.0 packed the payload a second time for the
// server. Packing with the reference's codec is then the last chance.
func publishedEnvelope(ref cursor.Ref, archived Object) (Envelope, error) {
	if keccak256(archived.Envelope.Append(nil)) == ref.Commitment {
		return archived.Envelope, nil
	}
	e, err := Pack(Codec(ref.Codec), archived.Payload)
	if err == nil && keccak256(e.Append(nil)) != ref.Commitment {
		return Envelope{}, fmt.Errorf("%w: the archive holds another envelope than the published one", ErrAbsent)
	}
	return e, err
}

func (p *AltDA) put(ctx context.Context, e Envelope) (cursor.Ref, error) {
	encoded := e.Append(make([]byte, 0, EnvelopeHeaderSize+len(e.Data)))
	sum := keccak256(encoded)
	key := append([]byte{altKeccak}, sum[:]...)
	path := fmt.Sprintf("/put/0x%x", key)
	if p.config.Generic {
		path = "/put"
	}
	put := request{method: http.MethodPost, path: path, body: encoded, paid: p.config.Generic}
	err := p.web.do(ctx, put, func(_ string, body io.Reader) error {
		if !p.config.Generic {
			return nil
		}
		var err error
		if key, err = io.ReadAll(&limitedReader{body, maxAltCommitment}); err == nil && (len(key) == 0 || key[0] != altGeneric) {
			err = fmt.Errorf("%w: alt-DA commitment %x is not generic", ErrMalformed, key)
		}
		return err
	})
	if err != nil {
		return cursor.Ref{}, err
	}
	return altRef(e, encoded, key)
}

// Fetch implements Fetcher.
func (p *AltDA) Fetch(ctx context.Context, ref cursor.Ref, header batch.Header) ([]byte, error) {
	if ProviderID(ref.Provider) != ProviderAltDA {
		return nil, fmt.Errorf("%w: %s", ErrForeignReference, ProviderID(ref.Provider))
	}
	key, err := altKey(ref)
	if err != nil {
		return nil, fmt.Errorf("da: batch %d: %w", header.Number, err)
	}
	object := fmt.Sprintf("0x%x", key)
	size := uint64(EnvelopeHeaderSize) + uint64(ref.Bytes)
	// A codec may enlarge a payload that it cannot compress, by far less than a sixteenth.
	if most := uint64(p.config.LimitBytes) + uint64(p.config.LimitBytes)/16 + 1024; size > most {
		return nil, fmt.Errorf("%w: batch %d: envelope of %d bytes, at most %d are read", ErrTooLarge, header.Number, size, most)
	}
	wrong := &WrongBytesError{Provider: p.Name(), Object: object, Want: ref.Commitment}
	var encoded bytes.Buffer
	err = p.web.do(ctx, request{method: http.MethodGet, path: "/get/" + object}, func(_ string, body io.Reader) error {
		encoded.Reset()
		_, cerr := io.Copy(&encoded, &limitedReader{body, int64(size)})
		return cerr
	})
	var status *StatusError
	switch {
	case errors.As(err, &status) && status.Status == http.StatusNotFound:
		return nil, fmt.Errorf("%w: %s has no %s", ErrAbsent, p.web.host(), object)
	case errors.Is(err, ErrTooLarge):
		wrong.Cause = err
		return nil, wrong
	case err != nil:
		return nil, err
	}
	if wrong.Got = keccak256(encoded.Bytes()); wrong.Got != ref.Commitment {
		return nil, wrong
	}
	return openEnvelope(p.Name(), object, ref, header, encoded.Bytes(), p.config.LimitBytes)
}
