package mtls

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
)

// ForeignClientConfig returns the configuration of a client of a server outside the cluster, such as a signer. The
// server must have a certificate for its host name under the authorities in dir. The certificates need no identity of
// Holdfast. Each handshake reads the client's certificate again; the authorities are read once.
func ForeignClientConfig(dir string) (*tls.Config, error) {
	_, authorities, err := readForeign(dir)
	if err != nil {
		return nil, err
	}
	return &tls.Config{
		MinVersion: tls.VersionTLS12, RootCAs: authorities,
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			cert, _, readErr := readForeign(dir)
			return cert, readErr
		},
	}, nil
}

func readForeign(dir string) (*tls.Certificate, *x509.CertPool, error) {
	f, err := readFiles(dir)
	if err != nil {
		return nil, nil, err
	}
	cert, err := tls.X509KeyPair(f.cert, f.key)
	if err != nil {
		return nil, nil, fmt.Errorf("%w: %s and %s in %s: %w", ErrMaterial, CertificateFile, KeyFile, dir, err)
	}
	authorities := x509.NewCertPool()
	if !authorities.AppendCertsFromPEM(f.authority) { // a server's self-signed certificate will do too
		return nil, nil, fmt.Errorf("%w: %s in %s holds no certificate", ErrMaterial, AuthorityFile, dir)
	}
	return &cert, authorities, nil
}
