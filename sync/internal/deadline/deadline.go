// Package deadline tells a slow transfer from a dead one.
//
//	resp, err := deadline.Do(req, time.Minute, client.Do)
//
//	ctx, d := deadline.Start(ctx, time.Minute, errTimeout)
//	defer d.Stop()
//	content, err := io.ReadAll(d.Reader(open(ctx)))
//
// A fixed limit for a whole transfer fails each object above some size on a slow link, at every retry. A limit on
// silence alone lets a server hold its caller for ever, with a byte now and then. So a deadline moves on with the bytes
// that arrive, by their time at the slowest accepted rate, and never lies more than one timeout ahead. The caller
// bounds how much it reads.
package deadline

import (
	"context"
	"errors"
	"io"
	"net/http"
	"time"
)

const (
	// slowestDownload is the rate, in bytes per second, below which a download fails in the end.
	slowestDownload = 8 << 10
	// slowestUpload is the same for an upload. Buffers hide an upload's progress, so it gets all its time in advance.
	// The rate is higher because a server that hangs uses that time up.
	slowestUpload = 32 << 10
	// maxRead limits one read, because a reader may fill the whole buffer before it returns.
	maxRead = 32 << 10
)

// Deadline cancels the context of a transfer that does not advance. Stop may be called concurrently with the other
// methods.
type Deadline struct {
	timeout time.Duration
	at      time.Time
	timer   *time.Timer
	cancel  context.CancelCauseFunc
}

// Start returns a context that ends with cause after the timeout, unless the deadline is moved. The caller calls Stop.
func Start(ctx context.Context, timeout time.Duration, cause error) (context.Context, *Deadline) {
	ctx, cancel := context.WithCancelCause(ctx)
	timer := time.AfterFunc(timeout, func() { cancel(cause) })
	return ctx, &Deadline{timeout: timeout, at: time.Now().Add(timeout), timer: timer, cancel: cancel}
}

// Stop ends the context, and releases the timer.
func (d *Deadline) Stop() {
	d.timer.Stop()
	d.cancel(nil)
}

// Restart begins the timeout anew, and adds the time to upload so many bytes.
func (d *Deadline) Restart(upload int64) {
	d.moveIn(d.timeout + time.Duration(upload/slowestUpload)*time.Second)
}

func (d *Deadline) moveIn(left time.Duration) {
	d.at = time.Now().Add(left)
	d.timer.Reset(left)
}

// Reader restarts the deadline, and returns a reader of r whose bytes move it on.
func (d *Deadline) Reader(r io.Reader) io.Reader {
	d.Restart(0)
	return download{r, d}
}

type download struct {
	from     io.Reader
	deadline *Deadline
}

func (r download) Read(p []byte) (int, error) {
	n, err := r.from.Read(p[:min(len(p), maxRead)])
	d := r.deadline
	d.moveIn(min(d.timeout, time.Until(d.at)+time.Duration(n)*time.Second/slowestDownload))
	return n, err
}

// Do sends an HTTP request under a deadline, which lasts until the body of the response is closed. If the deadline
// passes, the error of the request or of a read is [context.DeadlineExceeded].
func Do(
	req *http.Request, timeout time.Duration, send func(*http.Request) (*http.Response, error),
) (*http.Response, error) {
	ctx, d := Start(req.Context(), timeout, context.DeadlineExceeded)
	d.Restart(req.ContentLength)
	explain := func(err error) error { // a transport may report only that the context was cancelled
		if err != nil && !errors.Is(err, io.EOF) && errors.Is(context.Cause(ctx), context.DeadlineExceeded) {
			return context.DeadlineExceeded
		}
		return err
	}
	resp, err := send(req.WithContext(ctx))
	if err != nil {
		defer d.Stop()
		return nil, explain(err)
	}
	resp.Body = &body{from: d.Reader(resp.Body), closer: resp.Body, deadline: d, explain: explain}
	return resp, nil
}

type body struct {
	from     io.Reader
	closer   io.Closer
	deadline *Deadline
	explain  func(error) error
}

func (b *body) Read(p []byte) (int, error) {
	n, err := b.from.Read(p)
	return n, b.explain(err)
}

func (b *body) Close() error {
	defer b.deadline.Stop()
	return b.closer.Close()
}

// Sleep waits for a time. It returns the cause if ctx ends first.
func Sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-ctx.Done():
		return context.Cause(ctx)
	case <-time.After(d):
		return nil
	}
}
