package da

// Invariants of this file: the consumer of an answer bounds how much of it is read. No error repeats a URL, because its path or
// query may be a secret. A definite answer ends the retries. Requests go only to the configured server.

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/holdfast-rollup/holdfast/sync/internal/deadline"
)

// Defaults of WebOptions.
const (
	// defaultTimeout is long, because a consensus client may have to rebuild blobs from their columns before it answers.
	defaultTimeout = time.Minute
	defaultPause   = 250 * time.Millisecond
)

// WebOptions set the timeouts and retries for an HTTP server.
type WebOptions struct {
	// Timeout is how long a request may make no progress; 0 means a minute. One that stores data gets six times as long.
	Timeout time.Duration
	// Retries after the first request if the server does not answer or is overloaded (429, or 5xx except 501).
	Retries int
	// Pause before the first retry, doubled before each further one; 0 means 250 ms.
	Pause time.Duration
	// Client to use; nil means a new one that honours the environment's proxy. Redirects are not followed, unless the client has
	// a CheckRedirect of its own.
	Client *http.Client
}

// Validate reports everything that is wrong with the options.
func (o *WebOptions) Validate() error {
	var errs []error
	if o.Timeout < 0 {
		errs = append(errs, fmt.Errorf("timeout %s is negative", o.Timeout))
	}
	if o.Retries < 0 || o.Retries > 10 {
		errs = append(errs, fmt.Errorf("%d retries, 0 to 10 are possible", o.Retries))
	}
	if o.Pause < 0 {
		errs = append(errs, fmt.Errorf("pause %s is negative", o.Pause))
	}
	return errors.Join(errs...)
}

// web asks one HTTP server. It may be used concurrently.
type web struct {
	base    *url.URL
	options WebOptions
}

// newWeb makes a client for the server at rawURL, to which each request appends its path.
func newWeb(rawURL string, o WebOptions) (*web, error) {
	u, err := url.Parse(rawURL)
	if err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https" {
		return nil, errors.New("not an http or https URL")
	}
	o.Timeout = cmp.Or(o.Timeout, defaultTimeout)
	o.Pause = cmp.Or(o.Pause, defaultPause)
	if o.Client == nil {
		o.Client = &http.Client{Transport: &http.Transport{
			Proxy: http.ProxyFromEnvironment, MaxIdleConnsPerHost: 4, IdleConnTimeout: time.Minute, ForceAttemptHTTP2: true,
		}}
	}
	if o.Client.CheckRedirect == nil { // a server must not choose which other server this machine asks
		own := *o.Client
		own.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
		o.Client = &own
	}
	return &web{base: u, options: o}, nil
}

// host names the server in errors and logs.
func (w *web) host() string { return w.base.Host }

// hasNoSecrets says whether the URL has no part that may be an access key.
func (w *web) hasNoSecrets() bool {
	return w.base.User == nil && strings.Trim(w.base.Path, "/") == "" && w.base.RawQuery == ""
}

// StatusError is a definite answer with a status other than 200.
type StatusError struct {
	Host    string
	Status  int
	Message string // beginning of the answer; empty if the URL may hold a secret, because the answer may repeat it
}

func (e *StatusError) Error() string {
	return fmt.Sprintf("da: %s answered with status %d: %q", e.Host, e.Status, e.Message)
}

// overloaded says whether a retry may help.
func (e *StatusError) overloaded() bool {
	return e.Status == http.StatusTooManyRequests || e.Status >= 500 && e.Status != http.StatusNotImplemented
}

// turnedAway says whether the server did not begin to work on the request.
func (e *StatusError) turnedAway() bool {
	return e.Status == http.StatusTooManyRequests || e.Status == http.StatusServiceUnavailable
}

// request is one HTTP request; path is appended to the base URL.
type request struct {
	method, path string
	query        url.Values
	accept       string
	body         []byte // to be stored
	paid         bool   // it may cost a fee even if it fails, so it is retried only after the server has turned it away
}

// do sends a request and passes an answer with status 200 to consume, which must bound how much it reads. If consume fails
// because the connection broke, do retries, and consume gets the next answer from its beginning. ErrMalformed and ErrTooLarge
// end the retries.
func (w *web) do(ctx context.Context, r request, consume func(contentType string, body io.Reader) error) error {
	pause := w.options.Pause
	for attempt := 0; ; attempt++ {
		err := w.once(ctx, r, consume)
		var status *StatusError
		final := err == nil || errors.Is(err, ErrMalformed) || errors.Is(err, ErrTooLarge) ||
			errors.As(err, &status) && !status.overloaded()
		if r.paid && (status == nil || !status.turnedAway()) {
			final = true
		}
		if final || attempt == w.options.Retries || ctx.Err() != nil {
			return err
		}
		select {
		case <-ctx.Done():
			return errors.Join(err, ctx.Err())
		case <-time.After(pause):
		}
		pause *= 2
	}
}

func (w *web) once(ctx context.Context, r request, consume func(string, io.Reader) error) (err error) {
	timeout := w.options.Timeout
	if r.body != nil {
		timeout *= 6
	}
	u := w.base.JoinPath(r.path)
	if len(r.query) > 0 {
		q := u.Query()
		for k, values := range r.query {
			q[k] = append(q[k], values...)
		}
		u.RawQuery = q.Encode()
	}
	req, err := http.NewRequestWithContext(ctx, r.method, u.String(), bytes.NewReader(r.body))
	if err != nil {
		return fmt.Errorf("da: %s: the request is malformed", w.host())
	}
	if r.accept != "" {
		req.Header.Set("Accept", r.accept)
	}
	if r.body != nil {
		req.Header.Set("Content-Type", "application/octet-stream")
	}
	resp, err := deadline.Do(req, timeout, w.options.Client.Do)
	if err != nil {
		return fmt.Errorf("da: %s: %w", w.host(), withoutURL(err))
	}
	defer func() { err = errors.Join(err, resp.Body.Close()) }()
	if resp.StatusCode != http.StatusOK {
		status := &StatusError{Host: w.host(), Status: resp.StatusCode}
		if w.hasNoSecrets() { // many servers repeat an unknown URL in their answer
			begin, _ := io.ReadAll(io.LimitReader(resp.Body, 256)) // the text only helps, so a read error does not matter
			status.Message = string(begin)
		}
		return status
	}
	if err := consume(resp.Header.Get("Content-Type"), resp.Body); err != nil {
		return fmt.Errorf("da: %s: %w", w.host(), err)
	}
	return nil
}
