package web

import (
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"
)

// A silent stream gets comments, never inside an event, and none after its end.
func TestKeepalive(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const message = `{"mark":1}`
		whole := envelope([]byte(message))
		out := httptest.NewRecorder()
		w := &eventWriter{flushWriter: out}
		w.WriteHeader(http.StatusOK)
		for _, part := range [][]byte{whole[:8], whole[8:]} {
			if _, err := w.Write(part); err != nil {
				t.Fatal(err)
			}
			time.Sleep(keepaliveInterval + time.Second)
		}
		w.end()
		time.Sleep(time.Hour)
		want := ": keepalive\nid: 1\ndata: " + message + "\n\n: keepalive\n"
		if got := out.Body.String(); got != want || !out.Flushed {
			t.Errorf("flushed: %t, %q, want %q", out.Flushed, got, want)
		}
	})
}
