package node

import (
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster/mtls"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/signer"
)

// Signer opens the signer of an account: a key in a file, in the environment or in a keystore, or an external signing
// program.
func Signer(k config.Key) (layer1.Signer, error) {
	if err := k.Validate(); err != nil {
		return nil, err
	}
	switch {
	case k.File != "":
		return signer.LoadRawKey(k.File)
	case k.Keystore != "":
		return signer.LoadKeystore(k.Keystore, k.Passphrase)
	case k.Web3Signer != "":
		external, err := externalSigner(k.Web3Signer, &k)
		if err != nil {
			return nil, err
		}
		return signer.NewWeb3(external)
	case k.Clef != "":
		external, err := externalSigner(k.Clef, &k)
		if err != nil {
			return nil, err
		}
		return signer.NewClef(external)
	case k.Env != "":
		text, err := config.Secret{Env: k.Env}.Read()
		if err != nil {
			return nil, err
		}
		key, err := signer.ParseRawKey([]byte(text))
		if err != nil {
			return nil, fmt.Errorf("the key in the environment variable %s: %w", k.Env, err)
		}
		return signer.NewKey(key)
	default:
		return nil, errors.New("no key is configured: set file, keystore, web3signer, clef or env")
	}
}

func externalSigner(at config.Endpoint, k *config.Key) (signer.External, error) {
	url, err := at.Resolve()
	if err != nil {
		return signer.External{}, fmt.Errorf("the signer's URL %w", err)
	}
	address, err := config.ParseAddress(strings.ToLower(k.Account))
	signer := signer.External{URL: url, Account: address}
	if err != nil || k.TLS == "" {
		return signer, err
	}
	if !strings.HasPrefix(strings.ToLower(url), "https:") {
		return signer, errors.New("the signer's URL must begin with https, because a client certificate is given")
	}
	secure, err := mtls.ForeignClientConfig(k.TLS)
	if err != nil {
		return signer, fmt.Errorf("external signer: %w", err)
	}
	signer.HTTP = &http.Client{Transport: &http.Transport{
		Proxy: http.ProxyFromEnvironment, TLSClientConfig: secure, IdleConnTimeout: time.Minute,
	}}
	return signer, nil
}
