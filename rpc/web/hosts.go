package web

import (
	"fmt"
	"net"
	"net/http"
	"net/url"
	"strings"
)

// A page can point its own DNS name at loopback (DNS rebinding). The browser then takes the page and the replica for
// one origin, and only the request's Host header shows the page's name.

// CheckHost refuses a request that came to a loopback address under a DNS name, unless the name is localhost or that of
// one of the origins. It is for plaintext: with TLS the browser checks the name itself.
func CheckHost(r *http.Request, origins []string) error {
	at, ok := r.Context().Value(http.LocalAddrContextKey).(*net.TCPAddr)
	if !ok || !at.IP.IsLoopback() || isLocalName(r.Host) {
		return nil
	}
	for _, origin := range origins {
		// A proxy may pass the host on without its port.
		u, err := url.Parse(origin)
		if err == nil && (strings.EqualFold(r.Host, u.Host) || strings.EqualFold(r.Host, u.Hostname())) {
			return nil
		}
	}
	return fmt.Errorf("a web page may have made %q a name of this host: call localhost or 127.0.0.1, "+
		"or add the origin of your proxy to http.allow_origins", r.Host)
}

// isLocalName reports whether a host is localhost or an IP address, and not another DNS name.
func isLocalName(host string) bool {
	if name, _, err := net.SplitHostPort(host); err == nil {
		host = name
	}
	return host == "localhost" || strings.HasSuffix(host, ".localhost") || net.ParseIP(strings.Trim(host, "[]")) != nil
}
