// Package distrust is for HTTP requests to servers that may be hostile, and whose URLs may carry secrets.
package distrust

import (
	"cmp"
	"errors"
	"net/http"
	"net/url"

	"github.com/ethereum/go-ethereum/rpc"
)

// ParseURL parses an http or https URL. It returns no error, because that would repeat the URL, which may carry a secret.
func ParseURL(raw string) (u *url.URL, ok bool) {
	u, err := url.Parse(raw)
	return u, err == nil && u.Host != "" && (u.Scheme == "http" || u.Scheme == "https")
}

// maxAnswerBytes bounds the answer to one request.
const maxAnswerBytes = 16 << 20

// Client returns a copy of client that reads answers up to a limit and follows no redirects: a server must not choose which
// other server this machine asks.
func Client(client *http.Client) *http.Client {
	c := *client
	c.Transport = sizeLimitTransport{cmp.Or(c.Transport, http.DefaultTransport)}
	if c.CheckRedirect == nil {
		c.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	}
	return &c
}

// sizeLimitTransport ends the reading of an answer after maxAnswerBytes with an error.
type sizeLimitTransport struct{ next http.RoundTripper }

func (b sizeLimitTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	resp, err := b.next.RoundTrip(r)
	if err == nil {
		resp.Body = http.MaxBytesReader(nil, resp.Body, maxAnswerBytes)
	}
	return resp, err
}

// WithoutURL removes the URL from an error of an HTTP client, and the server's answer, which may repeat the URL.
func WithoutURL(err error) error {
	if u, ok := errors.AsType[*url.Error](err); ok {
		return u.Err
	}
	if answer, ok := errors.AsType[rpc.HTTPError](err); ok {
		return errors.New(answer.Status)
	}
	return err
}
