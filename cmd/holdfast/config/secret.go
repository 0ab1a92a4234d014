package config

import (
	"errors"
	"fmt"
	"net/url"
	"os"
	"strings"

	"github.com/holdfast-rollup/holdfast/fsm/textfile"
)

// Secret names the place of a secret: a file or an environment variable. It never holds the secret.
type Secret struct{ File, Env string }

// maxSecretFile is above the length of any key or URL.
const maxSecretFile = 64 << 10

// Read returns the secret without surrounding white space and quotes.
func (s Secret) Read() (string, error) {
	switch {
	case s.File != "":
		b, err := textfile.Read(s.File, maxSecretFile)
		if err != nil {
			return "", fmt.Errorf("read secret: %w", err)
		}
		return nonEmpty(string(b), "file "+s.File)
	case s.Env != "":
		return nonEmpty(os.Getenv(s.Env), "environment variable "+s.Env)
	default:
		return "", errors.New("no secret is named: give a file or an environment variable")
	}
}

func nonEmpty(v, from string) (string, error) {
	v = textfile.Value([]byte(v))
	if v == "" {
		return "", fmt.Errorf("read secret: %s is empty", from)
	}
	return v, nil
}

// Endpoint is a URL, or "env:NAME" or "file:PATH" for the place of one.
type Endpoint string

// Resolve returns the URL.
func (e Endpoint) Resolve() (string, error) {
	raw := string(e)
	var err error
	if name, ok := strings.CutPrefix(raw, "env:"); ok {
		raw, err = Secret{Env: name}.Read()
	} else if path, ok := strings.CutPrefix(raw, "file:"); ok {
		raw, err = Secret{File: path}.Read()
	}
	if err != nil {
		return "", err
	}
	return raw, checkURL(raw)
}

// isReference reports whether the endpoint names the place of a URL.
func (e Endpoint) isReference() bool {
	return strings.HasPrefix(string(e), "env:") || strings.HasPrefix(string(e), "file:")
}

// masked hides the parts of a URL that may hold an access key: user, path, query and fragment.
func (e Endpoint) masked() Endpoint {
	if e == "" || e.isReference() {
		return e
	}
	u, err := url.Parse(string(e))
	if err != nil {
		return "****"
	}
	plain := u.User == nil && strings.Trim(u.Path, "/") == "" && u.RawQuery == "" && u.Fragment == ""
	if plain {
		return e
	}
	return Endpoint(u.Scheme + "://" + u.Host + "/****")
}

// checkURL checks a URL. Its errors do not repeat the URL, which may hold an access key.
func checkURL(raw string) error {
	u, err := url.Parse(raw)
	if err != nil {
		return errors.New("is not a URL")
	}
	switch u.Scheme {
	case "http", "https", "ws", "wss":
	default:
		return fmt.Errorf("scheme %q is not http, https, ws or wss", u.Scheme)
	}
	if u.Host == "" {
		return errors.New("has no host")
	}
	return nil
}

// checkHTTP is like checkURL, but accepts only http and https.
func checkHTTP(raw string) error {
	if err := checkURL(raw); err != nil {
		return err
	}
	if u, _ := url.Parse(raw); u.Scheme != "http" && u.Scheme != "https" {
		return fmt.Errorf("scheme %q is not http or https", u.Scheme)
	}
	return nil
}

// Masked returns a copy without access keys, which may be shown to people.
func (c *Config) Masked() Config {
	out := *c
	out.L1.Endpoints = make([]Endpoint, len(c.L1.Endpoints))
	for i, e := range c.L1.Endpoints {
		out.L1.Endpoints[i] = e.masked()
	}
	out.L1.SubmitterKey, out.L1.ProverKey = c.L1.SubmitterKey.masked(), c.L1.ProverKey.masked()
	out.DA.Beacon = make([]Endpoint, len(c.DA.Beacon))
	for i, e := range c.DA.Beacon {
		out.DA.Beacon[i] = e.masked()
	}
	out.DA.AltDA = c.DA.AltDA.masked()
	if u, err := url.Parse(c.DA.Archive); err == nil && u.User != nil {
		out.DA.Archive = u.Scheme + "://****@" + u.Host + u.Path
	}
	return out
}
