package client

import (
	"fmt"
	"net"
	"strings"

	"github.com/holdfast-rollup/holdfast/rpc/contextformat"
)

// ReadContext returns a Config with the endpoints and the credentials of a context: the file context.yaml that
// `holdfast init` and `holdfast devnet` write. The place is that file or its directory.
func ReadContext(place string) (Config, error) {
	file, err := contextformat.Read[any](place, nil)
	if err != nil {
		return Config{}, err
	}
	cfg := Config{Credentials: file.Credentials}
	for _, e := range file.Endpoints {
		e = strings.TrimSpace(e)
		if _, _, err = net.SplitHostPort(e); err != nil || strings.Contains(e, "/") {
			return Config{}, fmt.Errorf("context %s: endpoints has %q; write host:port", file.Path, e)
		}
		cfg.Endpoints = append(cfg.Endpoints, e)
	}
	return cfg, nil
}
