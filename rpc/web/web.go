package web

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"

	"connectrpc.com/connect/v2"
	"connectrpc.com/connect/v2/connecthttp"
	"connectrpc.com/connect/v2/connectproto"
	"connectrpc.com/vanguard"
	"google.golang.org/genproto/googleapis/api/annotations"
	"google.golang.org/grpc/status"

	"github.com/holdfast-rollup/holdfast/cluster/mtls"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/server"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// The handler reads each request whole, within the limits of package server, before the libraries see it. So they
// need no limits of their own.

// Options decide who may call.
type Options struct {
	// Credentials verify the certificates of callers; nil without TLS.
	Credentials *mtls.Store
	// Closed, if set, closes the API: every caller gets this text, which gives the reason and a way out.
	Closed string
	// Origins are the origins of other pages that may call, in the form that CheckOrigin accepts. By default there are
	// none. A request may also name one of them as its host, as it does behind a proxy.
	Origins []string
}

// Handler serves the API over HTTP.
type Handler struct {
	api        *server.Server
	options    Options
	services   []string
	procedures routes // of Connect and gRPC-Web
	rest       http.Handler
	origins    *http.CrossOriginProtection
	errors     *connecthttp.ErrorWriter
	parameters *parameters
}

// New makes the handler of a replica's services.
func New(api *server.Server, o Options) (*Handler, error) {
	backend, names := api.Backend()
	h := &Handler{
		api: api, options: o, services: names, procedures: routes{},
		origins: http.NewCrossOriginProtection(), errors: connecthttp.NewErrorWriter(),
	}
	for _, origin := range o.Origins {
		if err := h.origins.AddTrustedOrigin(origin); err != nil {
			return nil, fmt.Errorf("allow pages to call the API: %w", err)
		}
	}
	rest, err := rules()
	if err == nil {
		h.parameters, err = newParameters(rest)
	}
	if err == nil {
		err = h.mount(backend, rest)
	}
	if err != nil {
		return nil, fmt.Errorf("serve the API over HTTP: %w", err)
	}
	return h, nil
}

// routes collects the handlers that a library mounts, by their paths.
type routes map[string]http.Handler

// Handle implements connecthttp.ServeMux.
func (r routes) Handle(path string, handler http.Handler) { r[path] = handler }

// mount makes the handlers of the protocols, which relay their calls to backend.
func (h *Handler) mount(backend http.Handler, rest []*annotations.HttpRule) error {
	calls := connect.NewServer()
	for _, name := range h.services {
		methods, err := relayedMethods(backend, name)
		if err != nil {
			return err
		}
		calls.Register(methods...)
	}
	connecthttp.Mount(h.procedures, calls, connecthttp.WithCodecs(newRawCodec(), newJSONCodec(nil)),
		connecthttp.WithCompressors(), connecthttp.WithReadMaxBytes(0))
	mounted, unary := routes{}, slices.DeleteFunc(rest, h.parameters.streams) // vanguard has no server-sent events
	err := vanguard.Mount(mounted, calls, vanguard.WithRules(unary...), vanguard.WithCodec(newJSONCodec),
		vanguard.WithCompressors(), vanguard.WithMaxReadBytes(0))
	h.rest = mounted["/"]
	return err
}

// Register puts the API on mux, beside the replica's other pages.
func (h *Handler) Register(mux *http.ServeMux) {
	for _, name := range h.services {
		mux.Handle("POST /"+name+"/", h)
		mux.HandleFunc("OPTIONS /"+name+"/", h.preflight)
	}
	mux.Handle("GET "+restPrefix, h)
	mux.Handle("POST "+restPrefix, h)
	mux.HandleFunc("OPTIONS "+restPrefix, h.preflight)
	mux.HandleFunc("GET /openapi.json", serveOpenAPI)
}

// ServeHTTP implements http.Handler.
func (h *Handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	h.share(w, r)
	ctx, err := h.admit(r)
	if err != nil {
		h.refuse(w, r, err)
		return
	}
	r = r.WithContext(ctx)
	exchange, err := h.api.Begin(w, r)
	if err != nil {
		h.refuse(w, r, err)
		return
	}
	defer exchange.End()
	if err = h.prepare(r, exchange.Body); err != nil {
		h.refuse(w, r, err)
		return
	}
	if !isREST(r) {
		h.serveProcedure(exchange, r)
		return
	}
	switch method := h.parameters.method(r); {
	case method == nil:
		h.unknown(exchange, r)
	case method.IsStreamingServer():
		stream, err := asStream(r, method)
		if err != nil {
			h.refuse(w, r, err)
			return
		}
		events := &eventWriter{flushWriter: exchange}
		defer events.end()
		h.serveProcedure(events, stream)
	default:
		serve(h.rest, exchange, r)
	}
}

// isREST reports whether a request has a REST path, and JSON or no body.
func isREST(r *http.Request) bool {
	return strings.HasPrefix(r.URL.Path, restPrefix) &&
		(r.Method == http.MethodGet || strings.HasPrefix(r.Header.Get("Content-Type"), "application/json"))
}

// serveProcedure serves a request of Connect or gRPC-Web.
func (h *Handler) serveProcedure(w flushWriter, r *http.Request) {
	if handler, known := h.procedures[r.URL.Path]; known {
		serve(handler, w, r)
	} else {
		h.unknown(w, r)
	}
}

// serve has a library's handler answer a request.
func serve(handler http.Handler, w flushWriter, r *http.Request) {
	answer := &answerWriter{flushWriter: w}
	handler.ServeHTTP(answer, r.WithContext(context.WithValue(r.Context(), requestKey{}, r)))
	answer.end()
}

// admit adds the caller's identity to the request's context, or refuses a request that no role could permit.
func (h *Handler) admit(r *http.Request) (context.Context, error) {
	if h.options.Closed != "" {
		return nil, connect.NewError(connect.CodePermissionDenied, h.options.Closed)
	}
	if err := h.origins.Check(r); err != nil {
		return nil, foreign(r)
	}
	if err := CheckHost(r, h.options.Origins); err != nil && h.options.Credentials == nil {
		return nil, connect.NewError(connect.CodePermissionDenied, err.Error())
	}
	if h.options.Credentials == nil || r.TLS == nil || len(r.TLS.PeerCertificates) == 0 {
		return r.Context(), nil // with TLS, the interceptors refuse a caller without an identity
	}
	p, err := h.options.Credentials.PeerOfState(r.TLS)
	if err != nil {
		return nil, connect.NewError(connect.CodeUnauthenticated, err.Error())
	}
	return server.WithPeer(r.Context(), p), nil
}

// Content types whose messages are in envelopes of flags u8 | length u32.
const (
	connectStream = "application/connect+"
	grpcWeb       = "application/grpc-web"
	envelopeHead  = 5
)

// prepare checks the request's encoding, parameters and body, and gives r the body that was read.
func (h *Handler) prepare(r *http.Request, body []byte) error {
	for _, header := range []string{"Content-Encoding", "Connect-Content-Encoding", "Grpc-Encoding"} {
		if e := r.Header.Get(header); e != "" && e != connect.CompressionNameIdentity {
			return connect.Errorf(connect.CodeUnimplemented, "%s is %q; requests must not be compressed", header, e)
		}
	}
	if r.URL.Path == pb.SequencerService_Submit_FullMethodName || r.URL.Path == pb.SequencerService_SubmitShared_FullMethodName {
		return connect.NewError(connect.CodeUnimplemented,
			"a stream in both directions needs gRPC: over HTTP use SubmitOne instead of Submit")
	}
	if r.Method == http.MethodGet && len(body) > 0 {
		return connect.NewError(connect.CodeInvalidArgument, "a GET request takes parameters, not a body")
	}
	if err := h.parameters.check(r); err != nil {
		return err
	}
	r.Body, r.ContentLength = io.NopCloser(bytes.NewReader(body)), int64(len(body))
	switch kind := r.Header.Get("Content-Type"); {
	case r.Method == http.MethodGet:
	case strings.HasPrefix(kind, connectStream), strings.HasPrefix(kind, grpcWeb):
		if len(body) < envelopeHead || int64(binary.BigEndian.Uint32(body[1:])) != int64(len(body)-envelopeHead) {
			return connect.NewError(connect.CodeInvalidArgument, "the request must be one message in one envelope")
		}
	case isREST(r):
		r.Header.Set(wire.HeaderRefuseReusedKey, "1") // scripts read the HTTP status, not the receipt's
	case strings.HasPrefix(kind, "application/json"), kind == "application/proto":
	default:
		return connect.Errorf(connect.CodeInvalidArgument,
			"the content type is %q; send JSON as application/json (`curl --json` does)", kind)
	}
	return nil
}

// unknown answers a request for a method that does not exist.
func (h *Handler) unknown(w http.ResponseWriter, r *http.Request) {
	other := r.Clone(r.Context())
	if other.Method = http.MethodGet; r.Method == http.MethodGet {
		other.Method = http.MethodPost
	}
	if isREST(r) && h.parameters.method(other) != nil {
		w.Header().Set("Allow", other.Method)
		http.Error(w, http.StatusText(http.StatusMethodNotAllowed), http.StatusMethodNotAllowed)
		return
	}
	h.refuse(w, r, connect.Errorf(connect.CodeUnimplemented, "there is no method %s", r.URL.Path))
}

// refuse answers a request that never became a call.
func (h *Handler) refuse(w http.ResponseWriter, r *http.Request, err error) {
	w.Header().Set("Connection", "close") // part of the body may be unread
	_ = h.errors.Write(w, r, connectError(err))
}

// connectError gives err the code, message and details that it has over gRPC.
func connectError(err error) error {
	if errors.As(err, new(*connect.Error)) {
		return err
	}
	st := status.Convert(err)
	out := connect.NewError(connect.Code(st.Code()), st.Message())
	for _, d := range st.Proto().GetDetails() {
		if detail, err := connectproto.NewErrorDetail(d); err == nil {
			out = out.WithDetail(detail)
		}
	}
	return out
}
