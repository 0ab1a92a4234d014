package mtls

import (
	"bytes"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm/textfile"
)

// A rotation never leaves a directory that its own bundle would refuse.

// Credentials describe the content of a directory to people, even if a store
// cannot use it.
type Credentials struct {
	Leaf        *x509.Certificate
	Identity    Identity
	Authorities []*x509.Certificate
	// Problem says why a store would not take the directory now; nil if it would.
	Problem error
}

// Inspect reads a directory without needing its key to be readable.
func Inspect(dir string) (Credentials, error) {
	var c Credentials
	text, err := textfile.Read(filepath.Join(dir, CertificateFile), maxFile)
	if err != nil {
		return c, fmt.Errorf("read credentials: %w", err)
	}
	block, _ := pem.Decode(text)
	if block == nil {
		return c, fmt.Errorf("%w: %s holds no certificate", ErrMaterial, filepath.Join(dir, CertificateFile))
	}
	if c.Leaf, err = x509.ParseCertificate(block.Bytes); err != nil {
		return c, fmt.Errorf("%w: %s: %w", ErrMaterial, filepath.Join(dir, CertificateFile), err)
	}
	_, c.Problem = Open(dir)
	var identityErr, bundleErr error
	c.Identity, identityErr = IdentityOf(c.Leaf)
	if text, bundleErr = textfile.Read(filepath.Join(dir, AuthorityFile), maxFile); bundleErr == nil {
		c.Authorities, bundleErr = Authorities(text)
	}
	if c.Problem == nil {
		c.Problem = errors.Join(identityErr, bundleErr)
	}
	return c, nil
}

// Renew gives a directory a new key and certificate of the same identity, units
// and hosts. The directory's bundle must trust the authority already.
func (a *Authority) Renew(dir string, notBefore, notAfter time.Time) error {
	c, err := Inspect(dir)
	if err != nil {
		return err
	}
	if c.Identity, err = IdentityOf(c.Leaf); err != nil {
		return fmt.Errorf("%s: %w", dir, err)
	}
	if !slices.ContainsFunc(c.Authorities, a.cert.Equal) {
		return fmt.Errorf("%w: %s does not hold the authority %q: add it everywhere first", ErrMaterial, filepath.Join(dir, AuthorityFile), a.cert.Subject.CommonName)
	}
	r := Request{Identity: c.Identity, Units: c.Leaf.Subject.OrganizationalUnit, Hosts: c.Leaf.DNSNames, NotBefore: notBefore, NotAfter: notAfter}
	for _, ip := range c.Leaf.IPAddresses {
		r.Hosts = append(r.Hosts, ip.String())
	}
	cert, key, err := a.Issue(r)
	if err != nil {
		return err
	}
	return WriteCredentials(dir, cert, key, nil)
}

// Trust adds an authority to a directory's bundle. With only, it removes every
// other one, and refuses if the directory's own certificate would then lead to no
// authority.
func Trust(dir string, authority []byte, only bool) error {
	added, err := Authorities(authority)
	if err != nil {
		return fmt.Errorf("%w: the authority %w", ErrMaterial, err)
	}
	path := filepath.Join(dir, AuthorityFile)
	bundle, err := textfile.Read(path, maxFile)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("read credentials: %w", err)
	}
	if only {
		return trustOnly(dir, authority)
	}
	var known []*x509.Certificate
	if len(bundle) > 0 {
		if known, err = Authorities(bundle); err != nil {
			return fmt.Errorf("%w: %s %w", ErrMaterial, path, err)
		}
	}
	for _, c := range added {
		if !slices.ContainsFunc(known, c.Equal) {
			bundle = append(bytes.TrimRight(bundle, "\n"), '\n')
			bundle = append(bundle, pemBlock("CERTIFICATE", c.Raw)...)
		}
	}
	return WriteBundle(dir, bytes.TrimLeft(bundle, "\n"))
}

func trustOnly(dir string, authority []byte) error {
	f, err := readFiles(dir)
	if err != nil {
		return err
	}
	f.authority = authority
	if _, err := f.load(); err != nil {
		return fmt.Errorf("%s would be of no use without the other authorities (rotate its certificate first): %w", dir, err)
	}
	return WriteBundle(dir, authority)
}
