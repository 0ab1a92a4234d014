package da_test

import (
	"errors"
	"net/http"
	"sync/atomic"
	"testing"

	"github.com/holdfast-rollup/holdfast/sync/da"
)

func TestAltDAProbe(t *testing.T) {
	for _, c := range []struct {
		server         string
		generic, works bool
		health, get    int
	}{
		{"OP's", true, true, 404, 404},
		{"Celestia's", true, true, 200, 500},
		{"EigenDA's", true, true, 200, 403},
		{"EigenDA's, taken for a keccak server", false, false, 200, 403},
		{"without credentials", true, false, 200, 401},
		{"broken", true, false, 500, 500},
	} {
		url := serve(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path == "/health" {
				w.WriteHeader(c.health)
			} else {
				w.WriteHeader(c.get)
			}
		}))
		if err := altda(t, da.AltDAConfig{URL: url, Generic: c.generic}).Probe(t.Context()); (err == nil) != c.works {
			t.Errorf("%s: %v", c.server, err)
		}
	}
}

// A put that failed in the server may have been paid for, so the client does not repeat it at once.
func TestAltDADoesNotRepeatAPaidPut(t *testing.T) {
	header, payload := sealed(1, 100)
	for status, want := range map[int]int64{http.StatusInternalServerError: 1, http.StatusTooManyRequests: 3} {
		var puts atomic.Int64
		url := serve(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			puts.Add(1)
			w.WriteHeader(status)
		}))
		p := altda(t, da.AltDAConfig{URL: url, Generic: true, Web: da.WebOptions{Retries: 2}})
		_, err := upload(t, p, header, payload)
		if _, answered := errors.AsType[*da.StatusError](err); !answered || puts.Load() != want {
			t.Errorf("status %d: %d puts, %v", status, puts.Load(), err)
		}
	}
}
