package setup

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/arg"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/node"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/signer"
)

// SignerForms lists, for help and errors, the ways to name a signer other than a plain key.
const SignerForms = "keystore=FILE,passphrase=FILE or web3signer=URL,account=ADDRESS or clef=URL,account=ADDRESS"

// keyReference reads the value of --submitter-key or --prover-key. Its errors do not repeat the value.
func keyReference(flag, given string) (k config.Key, _ error) {
	if name, ok := strings.CutPrefix(given, "env:"); ok {
		return config.Key{Env: name}, nil
	}
	fields := map[string]*string{
		"keystore": &k.Keystore, "passphrase": &k.Passphrase, "account": &k.Account, "tls": &k.TLS,
		"web3signer": (*string)(&k.Web3Signer), "clef": (*string)(&k.Clef),
	}
	first, _, isList := strings.Cut(given, "=")
	if _, err := os.Stat(given); err == nil || !isList || fields[first] == nil {
		return config.Key{File: given}, arg.CheckNotAKey(flag, given)
	}
	for pair := range strings.SplitSeq(given, ",") {
		name, value, _ := strings.Cut(pair, "=")
		field := fields[strings.TrimSpace(name)]
		if field == nil || *field != "" || value == "" {
			return k, exitcode.Usagef("%s must be %s, with each name once; an external signer may also have tls=DIR",
				flag, SignerForms)
		}
		*field = value
	}
	if err := k.Validate(); err != nil {
		return k, exitcode.Usagef("%s: %v", flag, err)
	}
	return k, nil
}

// takeKey opens the signer that a flag names, or makes a new key. A second run of init finds the new key in the file
// made.
func takeKey(flag, given, made string, into *config.Key) (_ layer1.Signer, err error) {
	if *into, err = keyReference(flag, given); err != nil {
		return nil, err
	}
	if given == "" {
		into.File = made
		var key [32]byte
		rand.Read(key[:])
		if err = signer.WriteRawKey(made, key); err != nil && !errors.Is(err, fs.ErrExist) {
			return nil, fmt.Errorf("write a new key: %w", err)
		}
	}
	return node.Signer(*into)
}
