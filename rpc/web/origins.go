package web

import (
	"fmt"
	"net/http"
	"slices"

	"connectrpc.com/connect/v2"
)

// A browser calls a replica for any page that its user opens. It gives the answer only to a page whose origin the answer
// names. Before a request that a plain form could not send, it asks for permission (CORS). Options.Origins has the
// origins that a replica names; by default there are none.

// CheckOrigin checks that a text is an origin, such as "https://trade.example:8443".
func CheckOrigin(origin string) error {
	if err := http.NewCrossOriginProtection().AddTrustedOrigin(origin); err != nil {
		return fmt.Errorf("%q is not an origin: give the scheme and host of the page, such as https://trade.example", origin)
	}
	return nil
}

// foreign returns the error for a page whose origin may not call.
func foreign(r *http.Request) error {
	return connect.Errorf(connect.CodePermissionDenied,
		"a page of %s may not call this replica; http.allow_origins names those that may", r.Header.Get("Origin"))
}

// share lets pages of the allowed origins read the answer.
func (h *Handler) share(w http.ResponseWriter, r *http.Request) (shared bool) {
	if len(h.options.Origins) == 0 {
		return false
	}
	header := w.Header()
	header.Add("Vary", "Origin")
	origin := r.Header.Get("Origin")
	if !slices.Contains(h.options.Origins, origin) {
		return false
	}
	header.Set("Access-Control-Allow-Origin", origin)
	header.Set("Access-Control-Allow-Credentials", "true") // a client certificate counts as a credential
	header.Set("Access-Control-Expose-Headers", "Grpc-Status, Grpc-Message, Grpc-Status-Details-Bin")
	return true
}

// preflight answers a browser that asks whether a page may send a request.
func (h *Handler) preflight(w http.ResponseWriter, r *http.Request) {
	switch {
	case r.Header.Get("Origin") == "":
		h.refuse(w, r, connect.NewError(connect.CodeInvalidArgument,
			"an OPTIONS request must name the origin of a page in its Origin header"))
	case !h.share(w, r):
		h.refuse(w, r, foreign(r))
	default:
		w.Header().Set("Access-Control-Allow-Methods", "GET, POST")
		w.Header().Set("Access-Control-Allow-Headers",
			"Content-Type, Connect-Protocol-Version, Connect-Timeout-Ms, Grpc-Timeout, Last-Event-ID, Traceparent, Tracestate, X-Grpc-Web, X-User-Agent")
		w.Header().Set("Access-Control-Max-Age", "7200") // in seconds; Chromium accepts no more
		w.WriteHeader(http.StatusNoContent)
	}
}
