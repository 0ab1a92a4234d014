package node

import (
	"context"
	"fmt"
	"log/slog"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster/mtls"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
)

// OpenCredentials reads this replica's certificate from tls.directory. It returns nil without TLS.
func OpenCredentials(cfg *config.Config) (*mtls.Store, error) {
	if !cfg.TLS.Given() {
		return nil, nil //nolint:nilnil // plaintext, which the configuration allows on loopback
	}
	s, err := mtls.Open(cfg.TLS.Directory)
	if err != nil {
		return nil, fmt.Errorf("tls.directory: %w", err)
	}
	want := mtls.Identity{Cluster: cfg.Node.Cluster, Kind: mtls.Node, Name: cfg.Node.ID}
	if id := s.Identity(); id != want {
		return nil, fmt.Errorf("tls.directory: %w: the certificate in %s belongs to %s, but this replica is %s: "+
			"issue a certificate for it with `holdfast cluster tls issue`",
			mtls.ErrIdentity, cfg.TLS.Directory, id.URI(), want.URI())
	}
	return s, nil
}

// reloadCredentials reads the credentials again when their files change. Without TLS it returns at once.
func reloadCredentials(ctx context.Context, s *mtls.Store, cfg *config.Config, log *slog.Logger) error {
	if s != nil {
		s.Watch(ctx, cfg.TLS.ReloadInterval, log)
	}
	return nil
}

func (w writer) credentials(s mtls.Status, now time.Time) {
	w.gauge("tls_certificate_expires_seconds", "Time until this replica's certificate expires.", s.NotAfter.Sub(now).Seconds())
	w.gauge("tls_authority_expires_seconds", "Time until the authority of this replica's certificate expires.",
		s.AuthorityNotAfter.Sub(now).Seconds())
	if !s.ClientsNotAfter.IsZero() {
		w.gauge("tls_clients_expire_seconds", "Time until the first certificate of a connected client expires.",
			s.ClientsNotAfter.Sub(now).Seconds())
	}
	w.flag("tls_reload_failing", "Whether the files of tls.directory are unusable, so that the replica keeps its old credentials.", s.Failure != nil)
	w.counter("tls_reloads_total", "How often the replica has loaded new credentials.", s.Reloads)
}
