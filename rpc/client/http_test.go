package client_test

import (
	"bytes"
	"crypto/tls"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	"github.com/holdfast-rollup/holdfast/cluster/mtls"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/server"
	"github.com/holdfast-rollup/holdfast/rpc/web"
)

// httpAPI is a replica's API over HTTP.
type httpAPI struct {
	t *testing.T
	*httptest.Server
}

func serveHTTP(t *testing.T, r *replica, o web.Options) *httpAPI {
	t.Helper()
	h, err := web.New(r.api, o)
	if err != nil {
		t.Fatal(err)
	}
	mux := http.NewServeMux()
	h.Register(mux)
	s := &httpAPI{t: t, Server: httptest.NewUnstartedServer(mux)}
	if o.Credentials != nil {
		s.TLS = o.Credentials.HTTPConfig()
		s.StartTLS()
		s.Client().Transport.(*http.Transport).TLSClientConfig.InsecureSkipVerify = true
	} else {
		s.Start()
	}
	t.Cleanup(s.Close)
	return s
}

// answer is the answer to one request: its status, and the code of its error.
type answer struct {
	status int
	code   string
	body   string
}

func (s *httpAPI) post(method, body string, headers ...string) answer {
	s.t.Helper()
	req, err := http.NewRequestWithContext(s.t.Context(), http.MethodPost, s.URL+method, strings.NewReader(body))
	if err != nil {
		s.t.Fatal(err)
	}
	req.Header.Set("Content-Type", "application/json")
	for i := 0; i < len(headers); i += 2 {
		req.Header.Set(headers[i], headers[i+1])
	}
	return s.do(req)
}

func (s *httpAPI) do(req *http.Request) answer {
	s.t.Helper()
	resp, err := s.Client().Do(req)
	if err != nil {
		s.t.Fatal(err)
	}
	defer func() { _ = resp.Body.Close() }()
	b, err := io.ReadAll(resp.Body)
	if err != nil {
		s.t.Fatal(err)
	}
	var failure struct{ Code string }
	_ = json.Unmarshal(b, &failure) // an answer without an error has none
	return answer{resp.StatusCode, failure.Code, string(b)}
}

// call makes a call that succeeds.
func (s *httpAPI) call(method string, req, resp proto.Message) {
	s.t.Helper()
	text, err := protojson.Marshal(req)
	if err != nil {
		s.t.Fatal(err)
	}
	a := s.post(method, string(text))
	if a.status != http.StatusOK {
		s.t.Fatalf("%s: %+v", method, a)
	}
	if err := protojson.Unmarshal([]byte(a.body), resp); err != nil {
		s.t.Fatalf("%s: %v in %s", method, err, a.body)
	}
}

// useCertificate makes the next requests show a client certificate with these organizational units.
func (s *httpAPI) useCertificate(v *testCA, units ...string) {
	s.t.Helper()
	name := "x" + strings.Join(units, "")
	v.issue(mtls.Client, name, time.Hour, units...)
	dir := filepath.Join(v.dir, string(mtls.Client), name)
	pair, err := tls.LoadX509KeyPair(filepath.Join(dir, mtls.CertificateFile), filepath.Join(dir, mtls.KeyFile))
	if err != nil {
		s.t.Fatal(err)
	}
	s.Client().CloseIdleConnections()
	s.Client().Transport.(*http.Transport).TLSClientConfig.Certificates = []tls.Certificate{pair}
}

// A script trades through any replica: it opens a session, submits, and reads the result. Amounts are strings.
func TestHTTPTrades(t *testing.T) {
	t.Parallel()
	g := startGroup(t, options{replicas: 3})
	s := serveHTTP(t, g.follower(), web.Options{})
	opened := &pb.OpenSessionResponse{}
	s.call(pb.SequencerService_OpenSession_FullMethodName, &pb.OpenSessionRequest{Nonce: bytes.Repeat([]byte{1}, 16)}, opened)
	submit := fmt.Sprintf(`{"session":"%d","submission":{"sequence":"1","transition":{"registerAsset":{"asset":7,"decimals":6,"token":"%s"}}}}`,
		opened.GetReference(), "AQEBAQEBAQEBAQEBAQEBAQEBAQE=")
	for _, status := range []string{"RECEIPT_STATUS_EXECUTED", "RECEIPT_STATUS_DUPLICATE"} { // a retry executes nothing
		if a := s.post(pb.SequencerService_SubmitOne_FullMethodName, submit); a.status != http.StatusOK || !strings.Contains(a.body, status) {
			t.Errorf("submitted: %+v, want %s", a, status)
		}
	}
	if a := s.post(pb.StateService_GetAsset_FullMethodName, `{"asset":7}`); !strings.Contains(a.body, `"supply":"0"`) {
		t.Errorf("asset: %+v", a)
	}
}

// A malformed request gets a status that blames the caller, and a text that names the fault.
func TestHTTPRefuses(t *testing.T) {
	g := startGroup(t, options{replicas: 1})
	s := serveHTTP(t, g.leader(), web.Options{})
	const market = pb.StateService_GetMarket_FullMethodName
	for _, c := range []struct {
		name, method, body string
		headers            []string
		status             int
		code, says         string
	}{
		{"what is not there", market, `{"market":9}`, nil, 404, "not_found", "no market 9"},
		{"a misspelled field", market, `{"marke":9}`, nil, 400, "invalid_argument", "marke"},
		{"half a request", market, `{"market":`, nil, 400, "invalid_argument", ""},
		{"a number that is too large", market, `{"market":4294967296}`, nil, 400, "invalid_argument", "market"},
		{"a form", market, `market=9`, []string{"Content-Type", "application/x-www-form-urlencoded"}, 400, "invalid_argument", "application/json"},
		{"text", market, `{}`, []string{"Content-Type", "text/plain"}, 400, "invalid_argument", "application/json"},
		{"no method", "/holdfast.v1.StateService/Gone", `{}`, nil, 501, "unimplemented", "Gone"},
		{"a stream of requests", pb.SequencerService_Submit_FullMethodName, `{}`, nil, 501, "unimplemented", "SubmitOne"},
		{"another page", market, `{"market":9}`, []string{"Origin", "https://elsewhere.example"}, 403, "permission_denied", "elsewhere"},
		{"another page, by what browsers add", market, `{"market":9}`, []string{"Sec-Fetch-Site", "cross-site"}, 403, "permission_denied", ""},
		{"compressed", market, `{"market":9}`, []string{"Content-Encoding", "gzip"}, 501, "unimplemented", "gzip"},
		{"a long list", pb.VerifyService_VerifyProof_FullMethodName, `{"proof":{"keys":[` + strings.Repeat(`"",`, 1e6) + `""]}}`, nil, 400, "invalid_argument", "1000000 commas"},
		{"a long request", market, strings.Repeat(" ", 2*server.SmallRequest+1), nil, 400, "invalid_argument", "131072"},
		{
			"an envelope that claims more", pb.SequencerService_WatchHeads_FullMethodName, "\x00\xff\xff\xff\xff{}",
			[]string{"Content-Type", "application/connect+json"},
			200, "", "envelope",
		},
	} {
		t.Run(strings.ReplaceAll(c.name, " ", "_"), func(t *testing.T) {
			a := s.post(c.method, c.body, c.headers...)
			if a.status != c.status || a.code != c.code || !strings.Contains(a.body, c.says) {
				t.Errorf("%+v, want %d %s: %s", a, c.status, c.code, c.says)
			}
		})
	}
	req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, s.URL+"/v1/markets", http.NoBody)
	if err != nil {
		t.Fatal(err)
	}
	if req.Host = "elsewhere.example"; s.do(req).status != http.StatusForbidden {
		t.Error("a name that a stranger may have pointed at loopback is served")
	}
	if a := serveHTTP(t, g.leader(), web.Options{Closed: "set http.tls"}).post(market, `{}`); a.status != http.StatusForbidden || !strings.Contains(a.body, "set http.tls") {
		t.Errorf("closed: %+v", a)
	}
}

// stream begins a watch. The result reads the next message.
func (s *httpAPI) stream(method string, request proto.Message) func(into proto.Message) {
	s.t.Helper()
	text, err := protojson.Marshal(request)
	if err != nil {
		s.t.Fatal(err)
	}
	body := append(binary.BigEndian.AppendUint32([]byte{0}, uint32(len(text))), text...)
	req, err := http.NewRequestWithContext(within(s.t, time.Minute), http.MethodPost, s.URL+method, bytes.NewReader(body))
	if err != nil {
		s.t.Fatal(err)
	}
	req.Header.Set("Content-Type", "application/connect+json")
	resp, err := s.Client().Do(req)
	if err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(func() { _ = resp.Body.Close() })
	return func(into proto.Message) {
		s.t.Helper()
		var head [5]byte
		if _, err := io.ReadFull(resp.Body, head[:]); err != nil {
			s.t.Fatal(err)
		}
		text := make([]byte, binary.BigEndian.Uint32(head[1:]))
		if _, err := io.ReadFull(resp.Body, text); err != nil {
			s.t.Fatal(err)
		}
		if err := protojson.Unmarshal(text, into); err != nil {
			s.t.Fatalf("%v in %s", err, text)
		}
	}
}

// Watches work over HTTP as over gRPC. A resumed watch sends its headers at once, before it has any message.
func TestHTTPWatches(t *testing.T) {
	t.Parallel()
	g := startGroup(t, options{replicas: 1})
	s := serveHTTP(t, g.leader(), web.Options{})
	heads, next := &pb.WatchHeadsResponse{}, s.stream(pb.SequencerService_WatchHeads_FullMethodName, &pb.WatchHeadsRequest{})
	if next(heads); heads.GetMove() != pb.HeadsMove_HEADS_MOVE_CURRENT {
		t.Errorf("first: %v", heads)
	}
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
	g.seal()
	if next(heads); heads.GetHeads().GetSealed() != 1 {
		t.Errorf("after a seal: %v", heads)
	}

	book := &pb.WatchBookResponse{}
	s.stream(pb.SequencerService_WatchBook_FullMethodName, &pb.WatchBookRequest{Market: 1})(book)
	resumed := s.stream(pb.SequencerService_WatchBook_FullMethodName, &pb.WatchBookRequest{Market: 1, After: book.GetMark()})
	submit(bid(10, 5, 1))
	if resumed(book); book.GetUpdate() != pb.BookUpdate_BOOK_UPDATE_CHANGE || len(book.GetBids()) != 1 || book.GetBids()[0].GetSize() != 5 {
		t.Errorf("behind the mark: %v", book)
	}
}

// The roles of a certificate are the same as over gRPC.
func TestHTTPAsksForRoles(t *testing.T) {
	t.Parallel()
	g := startTLSGroup(t, 1, nil)
	own := g.ca.issue(mtls.Node, "n1", time.Hour)
	s := serveHTTP(t, g.leader(), web.Options{Credentials: own})
	if a := s.post(pb.AdminService_Status_FullMethodName, `{}`); a.status != http.StatusUnauthorized {
		t.Errorf("nobody asks for the status: %+v", a)
	}
	if event := s.events("/v1/watch/heads", "")(); event["event"] != "failure" || !strings.Contains(event["data"], "unauthenticated") {
		t.Errorf("nobody watches: %v", event)
	}
	const status, resume = pb.AdminService_Status_FullMethodName, pb.AdminService_Resume_FullMethodName
	const order = `{"scope":"HALT_SCOPE_INTAKE","reason":"test"}`
	for _, c := range []struct {
		units            []string
		status, resuming int
	}{
		{nil, 403, 403},
		{[]string{"reader"}, 200, 403},
		{[]string{"guardian"}, 200, 200},
	} {
		s.useCertificate(g.ca, c.units...)
		if a := s.post(status, `{}`); a.status != c.status {
			t.Errorf("%v asks for the status: %+v, want %d", c.units, a, c.status)
		}
		if a := s.post(resume, order); a.status != c.resuming {
			t.Errorf("%v resumes: %+v, want %d", c.units, a, c.resuming)
		}
	}
	if a := s.post(pb.AuditService_Audit_FullMethodName, `{}`); !strings.Contains(a.body, "client/xguardian") {
		t.Errorf("the trail does not name the caller: %+v", a)
	}
}

// get reads a REST path.
func (s *httpAPI) get(path string) answer {
	s.t.Helper()
	req, err := http.NewRequestWithContext(s.t.Context(), http.MethodGet, s.URL+path, http.NoBody)
	if err != nil {
		s.t.Fatal(err)
	}
	return s.do(req)
}

// read reads a REST path that must succeed, and returns the answer as text without the position.
func (s *httpAPI) read(path string) string {
	s.t.Helper()
	a := s.get(path)
	var fields map[string]json.RawMessage
	if err := json.Unmarshal([]byte(a.body), &fields); err != nil || a.status != http.StatusOK {
		s.t.Fatalf("%s: %+v", path, a)
	}
	if len(fields["position"]) == 0 {
		s.t.Errorf("%s says of no state", path)
	}
	delete(fields, "position")
	text, err := json.Marshal(fields)
	if err != nil {
		s.t.Fatal(err)
	}
	return string(text)
}

// REST paths serve the first reads of a trading front end: markets, assets, accounts by address, and their orders.
func TestHTTPReads(t *testing.T) {
	t.Parallel()
	g := startGroup(t, options{replicas: 1})
	session, err := g.client(nil).OpenSession(t.Context(), "")
	if err != nil {
		t.Fatal(err)
	}
	for _, tr := range append(setup(), bid(10, 5, 71), bid(11, 6, 72), bid(12, 7, 73), ask(20, 8, 74)) {
		if r, err := session.Submit(t.Context(), tr); err != nil || !client.Accepted(r) {
			t.Fatalf("%+v: %v %v", tr, r, err)
		}
	}
	s := serveHTTP(t, g.leader(), web.Options{})
	address := "0x0a" + strings.Repeat("0", 38)
	for _, c := range []struct{ path, has, hasNot string }{
		{"/v1/assets", `"id":1`, `"more":true`},
		{"/v1/assets?limit=1", `"more":true`, `"id":2`},
		{"/v1/assets?after=1", `"id":2`, `"id":1`},
		{"/v1/assets/1", `"supply":"1000000000"`, ""},
		{"/v1/markets", `"tick":"1"`, `"more":true`},
		{"/v1/markets?after=1", `"markets":[]`, ""},
		{"/v1/markets/1/depth?levels=1", `"price":"12"`, `"price":"11"`},
		{"/v1/markets/1/best", `"price":"12"`, `"price":"11"`},
		{"/v1/markets/1/orders?limit=1", `"clientOrderId":"73"`, `"clientOrderId":"72"`},
		{"/v1/markets/1/trades?limit=5", `"sinceMs":"0"`, ""},
		{"/v1/markets/1/candles?intervalMs=5000", `"sinceMs":"0"`, ""},
		{"/v1/accounts/1/fills?market=1", `"sinceMs":"0"`, ""},
		{"/v1/accounts/1", `"id":"1"`, ""},
		{"/v1/addresses/" + address + "/account", `"id":"1"`, ""},
		{"/v1/accounts/1/balances", `"locked"`, ""},
		{"/v1/accounts/1/orders", `"clientOrderId":"73"`, `"clientOrderId":"74"`},
		{"/v1/accounts/1/orders?limit=2", `"more":true`, `"clientOrderId":"73"`},
		{"/v1/accounts/1/orders/72?read.consistency=CONSISTENCY_LOCAL", `"price":"11"`, ""},
	} {
		if got := s.read(c.path); !strings.Contains(got, c.has) || c.hasNot != "" && strings.Contains(got, c.hasNot) {
			t.Errorf("%s: %s; want %s and not %q", c.path, got, c.has, c.hasNot)
		}
	}
	for path, status := range map[string]int{
		"/v1/markets/9": 404, "/v1/accounts/9": 404, "/v1/accounts/9/orders": 404, "/v1/nothing": 501,
		"/v1/addresses/" + address + "0/account": 400, "/v1/addresses/0x" + strings.Repeat("9", 40) + "/account": 404,
		"/v1/markets/9/trades": 404, "/v1/accounts/9/fills": 404, "/v1/markets/1/candles?intervalMs=5": 400,
		"/v1/markets?limit=1001": 400, "/v1/markets/one": 400, "/v1/markets?read.consistency=NEW": 400,
	} {
		if a := s.get(path); a.status != status || !json.Valid([]byte(a.body)) {
			t.Errorf("%s: %+v, want %d", path, a, status)
		}
	}
	for path, name := range map[string]string{
		"/v1/markets?limits=1": "limits", "/v1/markets/1/depth?levels=1&read.level=LOCAL": "read.level", "/v1/markets?limit.x=1": "limit.x",
	} {
		if a := s.get(path); a.status != http.StatusBadRequest || !strings.Contains(a.body, name) {
			t.Errorf("%s: %+v, want 400 with the parameter's name", path, a)
		}
	}
	if a := s.get("/openapi.json"); !strings.Contains(a.body, "/v1/markets/{market}/depth") {
		t.Errorf("the OpenAPI document: %d", a.status)
	}
}

// One request places an order. With a key it is placed once, through whichever replica it is repeated.
func TestHTTPPlacesAnOrderInOneRequest(t *testing.T) {
	t.Parallel()
	g := startGroup(t, options{replicas: 3})
	session, err := g.client(nil).OpenSession(t.Context(), "")
	if err != nil {
		t.Fatal(err)
	}
	for _, tr := range setup() {
		if _, err := session.Submit(t.Context(), tr); err != nil {
			t.Fatal(err)
		}
	}
	sites := []*httpAPI{serveHTTP(t, g.follower(), web.Options{}), serveHTTP(t, g.leader(), web.Options{})}
	route := "/v1/transitions"
	place := func(s *httpAPI, key string, size int) answer {
		return s.post(route, fmt.Sprintf(`{"key":%q,"transition":{"place":{"market":1,"account":"1","side":"SIDE_BID",
			"type":"ORDER_TYPE_LIMIT","timeInForce":"TIME_IN_FORCE_GTC","price":"10","size":"%d"}}}`, key, size))
	}
	for _, c := range []struct {
		site   int
		key    string
		size   int
		status string
	}{
		{0, "a", 1, "EXECUTED"},
		{1, "a", 1, "DUPLICATE"},
		{0, "b", 1, "EXECUTED"},
		{0, "", 1, "EXECUTED"},
		{0, "", 1, "EXECUTED"},
	} {
		if a := place(sites[c.site], c.key, c.size); a.status != http.StatusOK || !strings.Contains(a.body, "RECEIPT_STATUS_"+c.status) {
			t.Errorf("%+v: %+v", c, a)
		}
	}
	if got := strings.Count(sites[1].read("/v1/accounts/1/orders"), `"price":"10"`); got != 4 {
		t.Errorf("%d orders rest, want 4", got)
	}
	if a := sites[0].post("/v1/transitions", `{"transition":{"deposit":{"account":"1","asset":1,"amount":"5"}}}`); a.status != http.StatusBadRequest {
		t.Errorf("a deposit: %+v", a)
	}
	if a := place(sites[0], strings.Repeat("k", 65), 1); a.status != http.StatusBadRequest {
		t.Errorf("a long key: %+v", a)
	}
	if open := g.leader().machine.Status().Sessions; open != 1 {
		t.Errorf("%d sessions are open, want only the trader's", open)
	}
	for _, site := range sites {
		if a := place(site, "a", 2); a.status != http.StatusConflict || !strings.Contains(a.body, "KEY_REUSED") {
			t.Errorf("a key with another order: %+v", a)
		}
	}
	route = pb.SequencerService_SubmitOnce_FullMethodName
	if a := place(sites[0], "a", 2); a.status != http.StatusOK || !strings.Contains(a.body, "RECEIPT_STATUS_CONFLICT") {
		t.Errorf("the same as a call of the protocol: %+v", a)
	}
}
