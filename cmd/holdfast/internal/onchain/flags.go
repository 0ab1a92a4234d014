// Package onchain connects a command to L1 and the contract, opens its signer, and sends its transactions.
//
//	err := chain.WithWallet(ctx, a, signer, func(ctx context.Context, x *onchain.Wallet) error { ... })
package onchain

import (
	"context"
	"fmt"
	"time"

	"github.com/spf13/pflag"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/arg"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/node"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// DefaultWait is the default of --wait.
const DefaultWait = 2 * time.Minute

// Flags name the L1 and the contract, directly or by a replica's configuration.
type Flags struct {
	Config   string
	urls     []string
	quorum   int
	chainID  uint64
	contract string
	Timeout  time.Duration
}

// Add adds the flags of AddNames, and --wait.
func (f *Flags) Add(flags *pflag.FlagSet, contract bool) {
	f.AddNames(flags, contract)
	flags.DurationVar(&f.Timeout, "wait", DefaultWait, "how long to wait for L1 in all, blocks included")
}

// AddNames adds the flags that name the L1 and the contract.
func (f *Flags) AddNames(flags *pflag.FlagSet, contract bool) {
	flags.StringVar(&f.Config, "config", "", "a replica's configuration, whose section l1 is used")
	flags.StringSliceVar(&f.urls, "l1", nil,
		"L1 JSON-RPC URLs (URL, env:NAME or file:PATH), instead of the configuration's")
	flags.IntVar(&f.quorum, "l1-quorum", 0,
		"how many of the L1 URLs must agree (default: the configuration's, or a majority)")
	flags.Uint64Var(&f.chainID, "chain-id", 1337, "with --l1: chain id of the L1")
	if contract {
		flags.StringVar(&f.contract, "contract", "", "with --l1: address of the contract")
	}
}

// Named reports whether the flags name an L1.
func (f *Flags) Named() bool { return f.Config != "" || len(f.urls) > 0 }

// Load returns a configuration whose section l1 names the L1, and the contract if needContract is set.
func (f *Flags) Load(a *app.App, needContract bool) (*config.Config, error) {
	cfg := &config.Config{}
	switch {
	case f.Config != "" && (len(f.urls) > 0 || f.contract != ""):
		return nil, exitcode.Usagef("--config names the L1 and the contract already: leave out --l1 and --contract")
	case f.Config != "":
		var err error
		if cfg, err = a.LoadConfig(f.Config, nil); err != nil {
			return nil, err
		}
		if !cfg.Anchoring() {
			return nil, exitcode.Usagef("%s names no L1: set l1.endpoints there, or use --l1 instead of --config",
				f.Config)
		}
	case !f.Named():
		return nil, exitcode.Usagef("name the L1: --config FILE of a replica, or --l1 URL, or a --context that has one")
	default:
		for _, u := range f.urls {
			cfg.L1.Endpoints = append(cfg.L1.Endpoints, config.Endpoint(u))
		}
		cfg.L1.ChainID, cfg.L1.Contract = f.chainID, f.contract
	}
	if f.quorum != 0 {
		if err := arg.Quorum(f.quorum, len(cfg.L1.Endpoints)); err != nil {
			return nil, err
		}
		cfg.L1.Quorum = f.quorum
	}
	if needContract && f.Config == "" {
		if _, err := config.ParseAddress(f.contract); err != nil {
			return nil, exitcode.Usagef("--contract %v", err)
		}
	}
	return cfg, nil
}

// open returns a client of the L1, and the contract if needContract is set.
func (f *Flags) open(ctx context.Context, a *app.App, needContract bool) (*layer1.Client, *layer1.Contract, error) {
	cfg, err := f.Load(a, needContract)
	if err != nil {
		return nil, nil, err
	}
	return Open(ctx, cfg)
}

// Open returns a client of a configuration's L1, and its contract.
func Open(ctx context.Context, cfg *config.Config) (*layer1.Client, *layer1.Contract, error) {
	clientCfg, err := node.L1ClientConfig(cfg)
	if err != nil {
		return nil, nil, exitcode.Usagef("--l1 or the configuration: %v", err)
	}
	client, err := layer1.NewClient(clientCfg)
	if err != nil {
		return nil, nil, exitcode.Usagef("--l1: %v", err)
	}
	if err = client.CheckChain(ctx); err != nil {
		client.Close()
		return nil, nil, fmt.Errorf("ask the L1 for its chain: %w", err)
	}
	return client, layer1.NewContract(client, cfg.ContractAddress()), nil
}

// WithChain runs fn with the L1 and the contract, for at most --wait.
func (f *Flags) WithChain(
	ctx context.Context, a *app.App, needContract bool,
	fn func(ctx context.Context, client *layer1.Client, c *layer1.Contract) error,
) error {
	ctx, cancel := context.WithTimeout(ctx, f.Timeout)
	defer cancel()
	client, contract, err := f.open(ctx, a, needContract)
	if err != nil {
		return err
	}
	defer client.Close()
	// Reading the head also leaves an endpoint that is stuck. A development chain may make blocks only on demand.
	if head, unread := client.Block(ctx, layer1.Latest); unread == nil && !layer1.IsDevelopmentChain(client.ChainID()) {
		if warning := layer1.AgeWarning(head.TimeMs); warning != "" {
			a.Progress("warning: block %d: %s", head.Number, warning)
		}
	}
	return fn(ctx, client, contract)
}
