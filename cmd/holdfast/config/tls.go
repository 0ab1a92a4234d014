package config

import (
	"cmp"
	"fmt"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/cluster/mtls"
	"github.com/holdfast-rollup/holdfast/rpc/server"
	"github.com/holdfast-rollup/holdfast/rpc/web"
)

// Plaintext off loopback needs an explicit setting.

// mayLeaveLoopback reports whether Raft and the API may listen off loopback.
func (c *Config) mayLeaveLoopback() bool { return c.TLS.Given() || c.Raft.Insecure }

func (c *Config) validateTLS(v *validator) {
	if c.HTTP.Bind != "" {
		v.address("http.bind", c.HTTP.Bind, true)
		if !c.HTTP.TLS && !c.HTTP.Insecure && !cluster.IsLoopback(c.HTTP.Bind) {
			v.fault("http.bind", fmt.Sprintf("%q is not loopback: bind to loopback, set http.tls: true, or set http.insecure: true if anybody who reaches that address may read the metrics", c.HTTP.Bind))
		}
	}
	for i, o := range c.HTTP.AllowOrigins {
		v.check(fmt.Sprintf("http.allow_origins[%d]", i), web.CheckOrigin(o))
	}
	v.positive("tls.reload_interval", c.TLS.ReloadInterval)
	switch {
	case c.TLS.Given() && c.Raft.Insecure:
		v.fault("raft.insecure", "contradicts tls.directory, with which nothing is plaintext: remove one of them")
	case !c.TLS.Given() && c.HTTP.TLS:
		v.fault("http.tls", "needs tls.directory")
	case !c.TLS.Given() && len(c.TLS.Roles) > 0:
		v.fault("tls.roles", "needs tls.directory: without TLS callers have no identity")
	case !c.TLS.Given() && c.TLS.AdminRole == string(server.RoleOperator):
		v.fault("tls.admin_role", "needs tls.directory: without TLS every caller has every role")
	}
	v.oneOf("tls.admin_role", cmp.Or(c.TLS.AdminRole, string(server.RoleSequencer)),
		string(server.RoleSequencer), string(server.RoleOperator))
	seen := map[string]bool{}
	for i, g := range c.TLS.Roles {
		at := fmt.Sprintf("tls.roles[%d]", i)
		id, err := mtls.ParseIdentity(c.Node.Cluster, g.Identity)
		switch {
		case err != nil || id.Kind != mtls.Client:
			v.fault(at+".identity", fmt.Sprintf("%q is not of the form client/NAME", g.Identity))
		case seen[g.Identity]:
			v.fault(at+".identity", fmt.Sprintf("%q has a row already", g.Identity))
		}
		seen[g.Identity] = true
		for _, r := range g.Roles {
			_, unknown := server.ParseRole(r)
			v.check(at+".roles", unknown)
		}
	}
}

// HTTPOnLoopback reports whether only this host can reach HTTP.
func (c *Config) HTTPOnLoopback() bool { return cluster.IsLoopback(c.HTTP.Bind) }

// RolesOf returns tls.roles in the form of the server's configuration.
func (c *Config) RolesOf() map[string][]server.Role {
	out := make(map[string][]server.Role, len(c.TLS.Roles))
	for _, g := range c.TLS.Roles {
		roles := make([]server.Role, len(g.Roles))
		for i, r := range g.Roles {
			roles[i] = server.Role(r)
		}
		out[g.Identity] = roles
	}
	return out
}
