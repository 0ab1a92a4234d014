package setup

import (
	"os"
	"path/filepath"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/contextfile"
	"github.com/holdfast-rollup/holdfast/rpc/server"
)

// writeContext writes the operator's context. If dir has a file of that name already, the context goes beside the first
// replica's configuration instead.
func (f *Options) writeContext(dir string, endpoints []string) (string, error) {
	up := "."
	if _, err := os.Lstat(filepath.Join(dir, contextfile.Name)); err == nil {
		dir, up = filepath.Join(dir, nodeName(0)), ".."
	}
	c := &contextfile.Context{Endpoints: endpoints, Config: f.configPath(up, 0)}
	if f.TLS {
		c.Credentials = filepath.Join(up, "clients", string(server.RoleOperator))
	}
	return contextfile.Write(dir, c)
}
