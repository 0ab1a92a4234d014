// Package certs writes the credentials that the development authority issues.
//
//	err := certs.IssueTo(authority, request, dir)
package certs

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster/mtls"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
)

// Keys are written to files that only their owner can read. They are never printed.

// Validity of the certificates of the development authority, in days.
const (
	AuthorityDays   = 3650
	CertificateDays = 90
)

// Days returns the duration of n days.
func Days(n int) time.Duration { return time.Duration(n) * 24 * time.Hour }

// IssueTo writes new credentials to dir. It overwrites none.
func IssueTo(authority *mtls.Authority, r mtls.Request, dir string) error {
	if _, err := os.Stat(filepath.Join(dir, mtls.KeyFile)); !errors.Is(err, fs.ErrNotExist) {
		return exitcode.Usagef("%s holds credentials already: `holdfast cluster tls rotate` renews them", dir)
	}
	cert, key, err := authority.Issue(r)
	if err != nil {
		return err
	}
	return mtls.WriteCredentials(dir, cert, key, authority.Certificate())
}
