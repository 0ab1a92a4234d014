package main

// The connection to L1 and its contract, for commands that read the contract or send transactions.

import (
	"context"
	"fmt"
	"math/big"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/units"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/node"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// chainFlags name the L1 and the contract, directly or by a replica's configuration.
type chainFlags struct {
	config   string
	urls     []string
	chainID  uint64
	contract string
	timeout  time.Duration
}

func (f *chainFlags) add(c *cobra.Command, contract bool) {
	f.addNames(c, contract)
	c.Flags().DurationVar(&f.timeout, "wait", 2*time.Minute, "how long to wait for L1 in all, blocks included")
}

// addNames adds the flags that name the L1 and the contract.
func (f *chainFlags) addNames(c *cobra.Command, contract bool) {
	c.Flags().StringVar(&f.config, "config", "", "a replica's configuration, whose section l1 is used")
	c.Flags().StringSliceVar(&f.urls, "l1", nil, "L1 JSON-RPC URLs (URL, env:NAME or file:PATH), instead of the configuration's")
	c.Flags().Uint64Var(&f.chainID, "chain-id", 1337, "with --l1: chain id of the L1")
	if contract {
		c.Flags().StringVar(&f.contract, "contract", "", "with --l1: address of the contract")
	}
}

// named reports whether the flags name an L1.
func (f *chainFlags) named() bool { return f.config != "" || len(f.urls) > 0 }

// load returns a configuration whose section l1 names the L1, and the contract if needContract is set.
func (f *chainFlags) load(a *app, needContract bool) (*config.Config, error) {
	cfg := &config.Config{}
	switch {
	case f.config != "" && (len(f.urls) > 0 || f.contract != ""):
		return nil, usage("--config names the L1 and the contract already: leave out --l1 and --contract")
	case f.config != "":
		var err error
		if cfg, err = a.loadConfig(f.config, nil); err != nil {
			return nil, err
		}
		if !cfg.Anchoring() {
			return nil, usage("%s names no L1: set l1.endpoints there, or use --l1 instead of --config", f.config)
		}
	case !f.named():
		return nil, usage("name the L1: --config FILE of a replica, or --l1 URL, or a --context that has one")
	default:
		for _, u := range f.urls {
			cfg.L1.Endpoints = append(cfg.L1.Endpoints, config.Endpoint(u))
		}
		cfg.L1.ChainID, cfg.L1.Contract = f.chainID, f.contract
	}
	if _, err := config.ParseAddress(cfg.L1.Contract); needContract && err != nil {
		return nil, usage("--contract %v", err)
	}
	return cfg, nil
}

// open returns a client of the L1, and the contract if needContract is set.
func (f *chainFlags) open(ctx context.Context, a *app, needContract bool) (*layer1.Client, *layer1.Contract, error) {
	cfg, err := f.load(a, needContract)
	if err != nil {
		return nil, nil, err
	}
	return openChain(ctx, cfg)
}

// openChain returns a client of a configuration's L1, and its contract.
func openChain(ctx context.Context, cfg *config.Config) (*layer1.Client, *layer1.Contract, error) {
	clientCfg, err := node.L1ClientConfig(cfg)
	if err != nil {
		return nil, nil, usage("--l1 or the configuration: %v", err)
	}
	client, err := layer1.NewClient(clientCfg)
	if err != nil {
		return nil, nil, usage("--l1: %v", err)
	}
	if err = client.CheckChain(ctx); err != nil {
		client.Close()
		return nil, nil, fmt.Errorf("ask the L1 for its chain: %w", err)
	}
	return client, layer1.NewContract(client, cfg.ContractAddress()), nil
}

// withChain runs fn with the L1 and the contract, for at most --wait.
func (f *chainFlags) withChain(ctx context.Context, a *app, needContract bool, fn func(ctx context.Context, client *layer1.Client, c *layer1.Contract) error) error {
	ctx, cancel := context.WithTimeout(ctx, f.timeout)
	defer cancel()
	client, contract, err := f.open(ctx, a, needContract)
	if err != nil {
		return err
	}
	defer client.Close()
	return fn(ctx, client, contract)
}

// wallet is an account on L1 that can sign, with the contract that it sends to.
type wallet struct {
	client   *layer1.Client
	contract *layer1.Contract
	signer   layer1.Signer
	now      layer1.Inspection // of the contract, when the wallet was opened
	// waits says that this is a context's key on a development chain, as on a devnet. A deposit or a claim is seconds
	// away there, so commands wait for it, and the user's next command can follow at once.
	waits bool
}

// withWallet runs fn with the signer's account on the L1, for at most --wait.
func (f *chainFlags) withWallet(ctx context.Context, a *app, sign *signerFlags, fn func(context.Context, *wallet) error) error {
	signer, err := sign.open(a.signingKey)
	if err != nil {
		return err
	}
	return f.withChain(ctx, a, true, func(ctx context.Context, l1 *layer1.Client, c *layer1.Contract) error {
		now, err := c.Inspect(ctx, 0, layer1.Latest)
		if err != nil {
			return err
		}
		return fn(ctx, &wallet{
			client: l1, contract: c, signer: signer, now: now,
			waits: sign.key == config.Key{} && layer1.IsDevelopmentChain(l1.ChainID()),
		})
	})
}

// role returns the role in which the cluster sends from the account, or "" if it does not.
func (x *wallet) role() string {
	switch x.signer.Address() {
	case x.now.State.Submitter:
		return "submitter"
	case x.now.State.Prover:
		return "prover"
	default:
		return ""
	}
}

// covers converts listed units to the token's smallest units, and checks that the account has that amount.
func (x *wallet) covers(ctx context.Context, token layer1.Token, asset units.Asset, n uint64) (*big.Int, error) {
	amount := token.Amount(n)
	have, err := x.client.TokenBalance(ctx, token.Address, x.signer.Address(), layer1.Latest)
	if err != nil {
		return nil, err
	}
	if have.Cmp(amount) < 0 {
		return nil, fmt.Errorf("nothing was sent: %s are %s of the token's smallest units, but %s has only %s",
			asset.Describe(n), amount, addressText(x.signer.Address()), have)
	}
	return amount, nil
}

func notListed(asset uint32) error {
	return notFound("the contract does not list asset %d: its owner lists it with `holdfast contract list-token`", asset)
}

// allowPayment reports the amount that is about to leave the account. For a token it lets the contract take that amount.
func allowPayment(
	ctx context.Context, out *output, x *wallet, what string, amount *big.Int, token [20]byte,
) error {
	out.progress("paying %s: %s of the smallest units of %s", what, amount, tokenText(token))
	if token == ([20]byte{}) {
		return nil
	}
	return x.contract.Approve(ctx, x.signer, token, amount)
}

// walletFlags name an account on L1 and the contract.
type walletFlags struct {
	chain chainFlags
	key   string
}

func (f *walletFlags) add(c *cobra.Command) {
	f.chain.add(c, true)
	c.Flags().StringVar(&f.key, "key-file", "", "file with the key of the account that pays, 64 hexadecimal digits; not a submitter's or prover's key")
}

// run opens the account. It refuses the submitter's and the prover's account, because the cluster manages their
// nonces.
func (f *walletFlags) run(ctx context.Context, a *app, fn func(ctx context.Context, x *wallet) error) error {
	if f.key == "" && !a.signingKey.Given() {
		return usage("--key-file must name the file with the key of the account that pays")
	}
	return f.chain.withWallet(ctx, a, &signerFlags{key: config.Key{File: f.key}}, func(ctx context.Context, x *wallet) error {
		if role := x.role(); role != "" {
			return usage("--key-file is the %s's key, whose nonces are the cluster's: use an account of your own", role)
		}
		return fn(ctx, x)
	})
}
