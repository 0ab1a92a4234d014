package deadline

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"
)

func TestOnlyATransferThatAdvancesMayLast(t *testing.T) {
	const timeout = 10 * time.Second
	for name, c := range map[string]struct {
		upload           int
		silent           time.Duration // before the answer
		perSecond, parts int           // of the answer; then it ends, or hangs
		hangs            bool
		failsAfter       time.Duration // 0 if it succeeds
	}{
		"a late and slow answer":   {silent: timeout - 1, perSecond: slowestDownload, parts: 100},
		"no answer":                {silent: time.Hour, failsAfter: timeout},
		"a trickle":                {perSecond: 1, parts: 1000, failsAfter: timeout},
		"half of the slowest rate": {perSecond: slowestDownload / 2, parts: 1000, failsAfter: 2 * timeout},
		"a fast answer that stops": {perSecond: 1 << 20, parts: 1, hangs: true, failsAfter: timeout},
		"a slow upload":            {upload: 50 * slowestUpload, silent: 50 * time.Second},
		"an upload that hangs":     {upload: 50 * slowestUpload, silent: time.Hour, failsAfter: time.Minute},
	} {
		synctest.Test(t, func(t *testing.T) {
			server := httptest.NewTestServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				_, _ = io.Copy(io.Discard, r.Body)
				time.Sleep(c.silent)
				for range c.parts {
					_, _ = w.Write(make([]byte, c.perSecond))
					_ = http.NewResponseController(w).Flush()
					time.Sleep(time.Second)
				}
				if c.hangs {
					time.Sleep(time.Hour)
				}
			}))
			defer time.Sleep(2 * time.Hour) // the handler ends
			client, began := server.Client(), time.Now()
			upload := bytes.NewReader(make([]byte, c.upload))
			req, _ := http.NewRequestWithContext(t.Context(), http.MethodPost, server.URL, upload)
			resp, err := Do(req, timeout, client.Do)
			if err == nil {
				_, err = io.Copy(io.Discard, resp.Body)
				_ = resp.Body.Close()
			}
			took := time.Since(began)
			timedOut := errors.Is(err, context.DeadlineExceeded) && (took-c.failsAfter).Abs() <= time.Second
			if c.failsAfter == 0 && err != nil || c.failsAfter != 0 && !timedOut {
				t.Errorf("%s: %v after %v", name, err, took)
			}
		})
	}
}
