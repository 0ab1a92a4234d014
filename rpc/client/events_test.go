package client_test

import (
	"bufio"
	"net/http"
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/protojson"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/web"
)

// events opens a stream of server-sent events. The result reads the fields of the next event.
func (s *httpAPI) events(path, lastID string) func() map[string]string {
	s.t.Helper()
	req, err := http.NewRequestWithContext(s.t.Context(), http.MethodGet, s.URL+path, http.NoBody)
	if err != nil {
		s.t.Fatal(err)
	}
	req.Header.Set("Last-Event-ID", lastID)
	resp, err := s.Client().Do(req)
	if err != nil || resp.StatusCode != http.StatusOK || resp.Header.Get("Content-Type") != "text/event-stream" {
		s.t.Fatalf("%s: %v, %v", path, resp, err)
	}
	s.t.Cleanup(func() { _ = resp.Body.Close() })
	lines := bufio.NewScanner(resp.Body)
	return func() map[string]string {
		event := map[string]string{}
		for lines.Scan() && lines.Text() != "" {
			name, value, _ := strings.Cut(lines.Text(), ": ")
			event[name] = value
		}
		return event
	}
}

// A watch as server-sent events resumes after an event's id. A bad request gets an error.
func TestHTTPServerSentEvents(t *testing.T) {
	t.Parallel()
	g := startGroup(t, options{replicas: 1})
	s := serveHTTP(t, g.leader(), web.Options{})
	session, err := g.client(nil).OpenSession(t.Context(), "")
	if err != nil {
		t.Fatal(err)
	}
	submit := func(ts ...command.Transition) {
		for _, x := range ts {
			if r, err := session.Submit(t.Context(), x); err != nil || !client.Accepted(r) {
				t.Fatalf("%v: %v, %v", x, r, err)
			}
		}
	}
	submit(setup()...)
	live := s.events("/v1/watch/book?market=1", "")
	first := live()
	submit(bid(10, 5, 1))
	for _, event := range []map[string]string{live(), s.events("/v1/watch/book?market=1&after.index=1", first["id"])()} {
		book := &pb.WatchBookResponse{}
		if err := protojson.Unmarshal([]byte(event["data"]), book); err != nil || book.GetUpdate() != pb.BookUpdate_BOOK_UPDATE_CHANGE || len(book.GetBids()) != 1 {
			t.Errorf("behind %v: %v, %v", first, event, err)
		}
	}
	for _, path := range []string{"/v1/watch/heads", "/v1/watch/fills?account=1"} {
		if event := s.events(path, "")(); event["id"] == "" {
			t.Errorf("%s: %v", path, event)
		}
	}
	for query, code := range map[string]string{"market=9": "not_found", "market=one": "invalid_argument", "market=1%0A%0A": "invalid_argument"} {
		if event := s.events("/v1/watch/book?"+query, "")(); event["event"] != "failure" || !strings.Contains(event["data"], code) {
			t.Errorf("%s: %v", query, event)
		}
	}
	for _, query := range []string{"markt=1", "market=1&market=2", "after=1&after.index=2"} {
		if a := s.get("/v1/watch/book?" + query); a.status != http.StatusBadRequest {
			t.Errorf("%s: %+v", query, a)
		}
	}
}
