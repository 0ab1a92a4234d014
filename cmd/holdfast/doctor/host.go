package doctor

import (
	"context"
	"errors"
	"net"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster/mtls"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/production"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/shell"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/node"
)

// FewDays is the number of days before the expiry of a certificate at which Holdfast begins to warn.
const FewDays = 14

// ports checks whether the replica can listen on its addresses, unless it runs already.
func (x *examination) ports(ctx context.Context) []Finding {
	var out []Finding
	for _, p := range []struct{ key, addr string }{
		{"raft.bind", x.cfg.Raft.Bind}, {"rpc.bind", x.cfg.RPC.Bind}, {"http.bind", x.cfg.HTTP.Bind},
	} {
		switch {
		case p.addr == "": // no HTTP
		case x.directory.Running && x.directory.err == nil:
			out = append(out, good(p.key, "%s is this replica's", p.addr))
		default:
			out = append(out, tryPort(ctx, p.key, p.addr))
		}
	}
	return out
}

func tryPort(ctx context.Context, key, addr string) Finding {
	l, err := new(net.ListenConfig).Listen(ctx, "tcp", addr)
	switch {
	case errors.Is(err, syscall.EADDRINUSE):
		return wrong(key, "stop that process, or set "+key+" to a free address", "another process listens on %s", addr)
	case err != nil:
		return wrong(key, "set "+key+" to an address of this host", "cannot listen on %s: %v", addr, err)
	}
	_ = l.Close() // no connection was accepted
	return good(key, "%s is free", addr)
}

// foreignKeys looks for the keys that init wrote for others, which stay next to a replica's directory if init ran on
// its machine. Replicas that all share one machine are a trial, whose operator works there too.
func (x *examination) foreignKeys(context.Context) (out []Finding) {
	if !x.cfg.TLS.Given() || production.CountHosts(x.cfg.Raft.Peers) < 2 {
		return nil
	}
	top := filepath.Dir(filepath.Dir(x.cfg.TLS.Directory))
	for _, name := range []string{"ca/ca.key", "clients/operator/tls.key", "clients/sequencer/tls.key"} {
		path := filepath.Join(top, name)
		if _, err := os.Stat(path); err == nil {
			out = append(out, wrong("keys", "move the directories ca and clients off the replicas' machines",
				"whoever breaks into this replica also gets %s", path))
		}
	}
	return out
}

// certificate checks the replica's credentials.
func (x *examination) certificate(context.Context) []Finding {
	const key = "tls.directory"
	dir, own := x.cfg.TLS.Directory, x.cfg.Node
	if !x.cfg.TLS.Given() {
		return []Finding{good(key, "none: Raft and the API are plaintext")}
	}
	issue := "issue a new one: `holdfast cluster tls issue --authority DIR --cluster " + own.Cluster +
		" --node " + own.ID + " --out DIR`, and set tls.directory to it"
	rotate := "renew it: `holdfast cluster tls rotate --authority DIR " + shell.Word(dir) + "`"
	c, err := mtls.Inspect(dir)
	if err != nil {
		return []Finding{wrong(key, issue, "%v", err)}
	}
	left := time.Until(c.Leaf.NotAfter)
	switch {
	case left <= 0:
		return []Finding{wrong(key, rotate, "the certificate in %s expired on %s", dir, c.Leaf.NotAfter.Format(time.DateOnly))}
	case time.Now().Before(c.Leaf.NotBefore):
		return []Finding{wrong(key, "set this host's clock right", "the certificate in %s is valid from %s on", dir, c.Leaf.NotBefore.Format(time.DateTime))}
	case c.Problem != nil:
		return []Finding{wrong(key, issue, "no replica accepts these credentials: %v", c.Problem)}
	}
	store, err := node.OpenCredentials(x.cfg)
	if err != nil { // the certificate is another replica's
		return []Finding{wrong(key, issue, "%v", err)}
	}
	days := int(left / (24 * time.Hour))
	if days < FewDays {
		return []Finding{wrong(key, rotate, "the certificate in %s expires in %d days", dir, days)}
	}
	out := []Finding{good(key, "the certificate of %s is valid for %d days", c.Identity, days)}
	if left := time.Until(store.Status().AuthorityNotAfter); left < FewDays*24*time.Hour {
		out = append(out, note(key, "the certificate's authority expires in %d days, and all connections with it: "+
			"see deploy/manual/runbooks/HoldfastCertificateExpiring.md", int(left/(24*time.Hour))))
	}
	host, _, _ := net.SplitHostPort(x.cfg.HTTP.Bind)
	if ip := net.ParseIP(host); x.cfg.HTTP.TLS && (ip == nil || !ip.IsUnspecified()) && c.Leaf.VerifyHostname(host) != nil {
		out = append(out, note("http.tls", "the certificate does not name %s: programs that check the name, "+
			"such as Prometheus, refuse it; `holdfast cluster tls issue --host %s` makes one with this name",
			host, shell.Word(host)))
	}
	return out
}
