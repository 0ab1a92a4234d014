package onchain

// No flag takes a key itself: these flags name the place of a key.

import (
	"context"
	"fmt"

	"github.com/ethereum/go-ethereum/core/types"
	"github.com/spf13/pflag"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/arg"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/node"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// SignerFlags name the signer of a transaction.
type SignerFlags struct {
	Key config.Key
	Dry bool // nothing will be signed, so an account without a key will do
}

// keyless is the account of a dry run. Its key is elsewhere: in a multisig or a hardware wallet.
type keyless [20]byte

func (k keyless) Address() [20]byte { return k }

func (k keyless) Sign(context.Context, *types.Transaction, uint64) (*types.Transaction, error) {
	return nil, fmt.Errorf("no signer was named for %s", output.AddressText(k))
}

// Add adds the flags of each kind of signer.
func (f *SignerFlags) Add(flags *pflag.FlagSet) {
	flags.StringVar(&f.Key.File, "key-file", "",
		"development key: a file of 64 hexadecimal digits that only you can read")
	flags.StringVar(&f.Key.Keystore, "keystore", "", "encrypted key (Web3 Secret Storage), with --passphrase-file")
	flags.StringVar(&f.Key.Passphrase, "passphrase-file", "", "file with the passphrase of --keystore")
	flags.StringVar((*string)(&f.Key.Web3Signer), "web3signer", "",
		"URL of a Web3Signer (URL, env:NAME or file:PATH), with --signer-address")
	flags.StringVar((*string)(&f.Key.Clef), "clef", "",
		"URL of a clef (URL, env:NAME or file:PATH), with --signer-address")
	flags.StringVar(&f.Key.Account, "signer-address", "", "L1 address that the external signer signs for")
	flags.StringVar(&f.Key.TLS, "signer-tls", "",
		"directory with tls.crt, tls.key and ca.crt for the external signer")
}

// Open opens the signer of the flags, or without any the fallback.
func (f *SignerFlags) Open(fallback config.Key) (layer1.Signer, error) {
	if !f.Key.Given() && fallback.Given() {
		return node.Signer(fallback)
	}
	if f.Dry && f.Key.Account != "" && f.Key == (config.Key{Account: f.Key.Account}) {
		var account [20]byte
		err := arg.Address("--signer-address", f.Key.Account, &account)
		return keyless(account), err
	}
	if !f.Key.Given() {
		return nil, exitcode.Usagef("name the signer: --key-file, --keystore with --passphrase-file, " +
			"or --web3signer or --clef with --signer-address; or use a context with a key, as a running devnet has")
	}
	if err := arg.CheckNotAKey("--key-file", f.Key.File); err != nil {
		return nil, err
	}
	if err := f.Key.Validate(); err != nil {
		return nil, exitcode.Usagef("the signer's flags: %v", err)
	}
	return node.Signer(f.Key)
}
