package setup

import (
	"path/filepath"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster/mtls"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/certs"
	"github.com/holdfast-rollup/holdfast/rpc/server"
)

// tlsDirectoryName is the name of a replica's directory of credentials, beside its configuration.
const tlsDirectoryName = "tls"

// initTLS makes an authority, and credentials for every replica and for a client of each role.
func (f *Options) initTLS(dir string, cluster string, report *initReport) error {
	now := time.Now()
	authority, err := mtls.NewAuthority(cluster, now, certs.Days(certs.AuthorityDays))
	if err != nil {
		return err
	}
	report.Authority = filepath.Join(dir, "ca")
	if err := authority.Write(report.Authority); err != nil {
		return err
	}
	r := mtls.Request{NotBefore: now.Add(-5 * time.Minute), NotAfter: now.Add(certs.Days(certs.CertificateDays))}
	for i := range f.Replicas {
		r.Identity = mtls.Identity{Cluster: cluster, Kind: mtls.Node, Name: nodeName(i)}
		r.Hosts = []string{f.hostOf(i)}
		if err := certs.IssueTo(authority, r,
			filepath.Join(filepath.Dir(f.configPath(dir, i)), tlsDirectoryName)); err != nil {
			return err
		}
	}
	r.Hosts = nil
	for _, role := range server.Roles() {
		r.Identity = mtls.Identity{Cluster: cluster, Kind: mtls.Client, Name: string(role)}
		r.Units = []string{string(role)}
		to := filepath.Join(dir, "clients", string(role))
		if err := certs.IssueTo(authority, r, to); err != nil {
			return err
		}
		report.Clients = append(report.Clients, to)
	}
	return nil
}
