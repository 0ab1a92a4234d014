package devnet

// A run that users watch has an account for them, which no flow touches, and a context that signs with its key.

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/contextfile"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
	"github.com/holdfast-rollup/holdfast/sync/layer1/signer"
)

const (
	// traderAccount is the user's account. Its id is above those of every flow, also of `bench submit`.
	traderAccount = 1234567
	// traderKey is the development key that owns it. The cluster uses the keys before it.
	traderKey = 2
)

// hasTrader reports whether the run sets up the user's account. On another L1 the development keys have no ether, and a
// book's tokens are its owner's to fund.
func (o *Options) hasTrader() bool { return o.Ready != nil && o.L1 == "" && o.Beginning == nil }

// withTrader adds the user's empty account to a setup, before the transition that ends the import.
func withTrader(setup []command.Transition) []command.Transition {
	return slices.Insert(setup, len(setup)-1, command.Transition{
		Kind: command.ImportAccount, Account: traderAccount, Address: embedded.DevAddress(traderKey),
	})
}

// funded returns the accounts on the chain in this process that the cluster does not use, the trader's first.
func (x *l1) funded() (accounts []Funded) {
	for i := traderKey; x.embedded != nil && i < embedded.DevKeys; i++ {
		if i != publisherKey || x.publisher == "" {
			accounts = append(accounts, Funded{embedded.DevAddress(i), embedded.DevKey(i)})
		}
	}
	return accounts
}

// writeContext writes the run's context. It returns its path, and whether commands use it without being told to.
func (r *run) writeContext(ctx context.Context) (path string, published bool, err error) {
	c := &contextfile.Context{Endpoints: r.replicas.endpoints(), Config: r.replicas.members[0].path}
	if r.chain.embedded != nil {
		c.Key = config.Key{File: filepath.Join(r.dir, "trader.key")}
		if err = signer.WriteRawKey(c.Key.File, embedded.DevKey(traderKey)); err != nil {
			return "", false, fmt.Errorf("write the trader's key: %w", err)
		}
	}
	if path, err = contextfile.Write(r.dir, c); err != nil {
		return "", false, err
	}
	// This fails on other ports than the default ones, and in a directory that others can write. The opening then says
	// how to select the context.
	if withdraw, refused := contextfile.Publish(ctx, r.o.PublishIn, path); refused == nil {
		r.atClose(withdraw)
		published = true
	}
	return path, published, nil
}
