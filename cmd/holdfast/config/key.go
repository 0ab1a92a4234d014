package config

import (
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/goccy/go-yaml"

	"github.com/holdfast-rollup/holdfast/fsm/book"
)

// Key names the signer for an L1 account, in one of five ways. It never holds the key itself.
type Key struct {
	// File is the path of a development key: 64 hexadecimal digits. Only its owner and group may have access.
	File string `yaml:"file,omitempty"`
	// Env is the name of an environment variable that holds a development key.
	Env string `yaml:"env,omitempty"`
	// Keystore is the path of an encrypted key (Web3 Secret Storage), and Passphrase the path of its passphrase.
	Keystore   string `yaml:"keystore,omitempty"`
	Passphrase string `yaml:"passphrase,omitempty"`
	// Web3Signer and Clef are URLs of external signers, which sign for Account.
	Web3Signer Endpoint `yaml:"web3signer,omitempty"`
	Clef       Endpoint `yaml:"clef,omitempty"`
	Account    string   `yaml:"account,omitempty"`
	// TLS is a directory for an external signer that demands TLS with a client certificate: tls.crt and tls.key
	// are the client's, and ca.crt has the authority of the signer's certificate.
	TLS string `yaml:"tls,omitempty"`
}

// ErrLiteralKey says that the configuration holds a key, or a value that may be one.
var ErrLiteralKey = errors.New("a key is never written here; name it as {file: PATH}, {env: NAME}, " +
	"{keystore: PATH, passphrase: PATH}, {web3signer: URL, account: 0x…} or {clef: URL, account: 0x…}")

// UnmarshalYAML accepts only the five references. Its errors never repeat the value, which may be a key.
func (k *Key) UnmarshalYAML(b []byte) error {
	var m map[string]string
	if err := yaml.Unmarshal(b, &m); err != nil {
		return ErrLiteralKey
	}
	take := func(name string) string {
		v := m[name]
		delete(m, name)
		return v
	}
	out := Key{
		File: take("file"), Env: take("env"), Keystore: take("keystore"), Passphrase: take("passphrase"),
		Web3Signer: Endpoint(take("web3signer")), Clef: Endpoint(take("clef")), Account: take("account"),
		TLS: take("tls"),
	}
	if len(m) > 0 {
		return ErrLiteralKey
	}
	*k = out
	return nil
}

// Given reports whether the configuration names a signer.
func (k *Key) Given() bool { return *k != Key{} }

// Validate reports every fault in the reference to the key.
func (k *Key) Validate() error {
	var errs []error
	ways := 0
	for _, given := range []bool{k.File != "", k.Env != "", k.Keystore != "", k.Web3Signer != "", k.Clef != ""} {
		if given {
			ways++
		}
	}
	if ways > 1 || ways == 0 && k.Given() {
		errs = append(errs, errors.New("must name one of file, env, keystore, web3signer and clef"))
	}
	if (k.Keystore != "") != (k.Passphrase != "") {
		errs = append(errs, errors.New("keystore and passphrase need each other: name both files"))
	}
	if slices.ContainsFunc([]string{k.File, k.Env, k.Keystore, k.Passphrase}, isKey) {
		errs = append(errs, errors.New("must name a file or a variable, but its value looks like a key; use a new key, and put it into a file"))
	}
	external := k.Web3Signer != "" || k.Clef != ""
	if external != (k.Account != "") {
		errs = append(errs, errors.New("account and an external signer (web3signer or clef) need each other"))
	} else if _, err := ParseAddress(strings.ToLower(k.Account)); external && err != nil {
		errs = append(errs, fmt.Errorf("account %w", err))
	}
	if k.TLS != "" && !external {
		errs = append(errs, errors.New("tls is only for an external signer (web3signer or clef)"))
	}
	for _, e := range []Endpoint{k.Web3Signer, k.Clef} {
		if e != "" && !e.isReference() {
			if err := checkURL(string(e)); err != nil {
				errs = append(errs, fmt.Errorf("the signer's URL %w", err))
			}
		}
	}
	return errors.Join(errs...)
}

// isKey reports whether the name of a file or a variable is a key itself. An error about a missing file would print it.
func isKey(name string) bool {
	raw, err := hex.DecodeString(strings.TrimPrefix(filepath.Base(name), "0x"))
	if err != nil || len(raw) != 32 {
		return false
	}
	_, err = os.Stat(name)
	return err != nil
}

// ParseAddress is [book.ParseAddress].
func ParseAddress(text string) (a [20]byte, err error) { return book.ParseAddress(text) }
