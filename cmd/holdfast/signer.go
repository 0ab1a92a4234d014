package main

// No flag takes a key itself: these flags name the place of a key.

import (
	"context"
	"fmt"

	"github.com/ethereum/go-ethereum/core/types"
	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/node"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// signerFlags name the signer of a transaction.
type signerFlags struct {
	key config.Key
	dry bool // nothing will be signed, so an account without a key will do
}

// keyless is the account of a dry run. Its key is elsewhere: in a multisig or a hardware wallet.
type keyless [20]byte

func (k keyless) Address() [20]byte { return k }

func (k keyless) Sign(context.Context, *types.Transaction, uint64) (*types.Transaction, error) {
	return nil, fmt.Errorf("no signer was named for %s", addressText(k))
}

func (f *signerFlags) add(c *cobra.Command) {
	c.Flags().StringVar(&f.key.File, "key-file", "", "development key: a file of 64 hexadecimal digits that only you can read")
	c.Flags().StringVar(&f.key.Keystore, "keystore", "", "encrypted key (Web3 Secret Storage), with --passphrase-file")
	c.Flags().StringVar(&f.key.Passphrase, "passphrase-file", "", "file with the passphrase of --keystore")
	c.Flags().StringVar((*string)(&f.key.Web3Signer), "web3signer", "",
		"URL of a Web3Signer (URL, env:NAME or file:PATH), with --signer-address")
	c.Flags().StringVar((*string)(&f.key.Clef), "clef", "",
		"URL of a clef (URL, env:NAME or file:PATH), with --signer-address")
	c.Flags().StringVar(&f.key.Account, "signer-address", "", "L1 address that the external signer signs for")
	c.Flags().StringVar(&f.key.TLS, "signer-tls", "",
		"directory with tls.crt, tls.key and ca.crt for the external signer")
}

// checkNotAKey returns an error if value is a key instead of the name of its file. The error does not repeat the key.
func checkNotAKey(flag, value string) error {
	if _, err := layer1.ParseRawKey([]byte(value)); err == nil {
		return usage("%s must name a file, but its value looks like a key; the shell's history may have kept it, so use a new key", flag)
	}
	return nil
}

// open opens the signer of the flags, or without any the fallback.
func (f *signerFlags) open(fallback config.Key) (layer1.Signer, error) {
	if !f.key.Given() && fallback.Given() {
		return node.Signer(fallback)
	}
	if f.dry && f.key.Account != "" && f.key == (config.Key{Account: f.key.Account}) {
		var account [20]byte
		err := addressFlag("--signer-address", f.key.Account, &account)
		return keyless(account), err
	}
	if !f.key.Given() {
		return nil, usage("name the signer: --key-file, --keystore with --passphrase-file, " +
			"or --web3signer or --clef with --signer-address; or use a context with a key, as a running devnet has")
	}
	if err := checkNotAKey("--key-file", f.key.File); err != nil {
		return nil, err
	}
	if err := f.key.Validate(); err != nil {
		return nil, usage("the signer's flags: %v", err)
	}
	return node.Signer(f.key)
}
