package config

import (
	"errors"
	"fmt"
	"net/url"
	"os"
	"reflect"
	"strings"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/mask"
	"github.com/holdfast-rollup/holdfast/fsm/textfile"
)

// Secret names the place of a secret: a file or an environment variable. It never holds the secret.
type Secret struct{ File, Env string }

// maxSecretFile is above the length of any key or URL.
const maxSecretFile = 64 << 10

// Read returns the secret without surrounding white space.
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
	v = textfile.Trim(v)
	if v == "" {
		return "", fmt.Errorf("read secret: %s is empty", from)
	}
	if isQuoted(v) {
		return "", fmt.Errorf("read secret: %s has quotes around its value: remove them", from)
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

// Masked returns a copy without access keys, which may be shown to people. It masks every value that is a URL.
func (c *Config) Masked() Config {
	return mask.Strings(*c, func(value string, of reflect.Type) string {
		literal := of == reflect.TypeFor[Endpoint]() && value != "" && !Endpoint(value).isReference()
		if literal && checkURL(value) != nil {
			return mask.Hidden // any part of a malformed endpoint may be its key
		}
		return mask.URL(value)
	})
}
