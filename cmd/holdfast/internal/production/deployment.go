package production

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/replay"
	"github.com/holdfast-rollup/holdfast/sync/zkvm"
)

// Deployment has the facts about a cluster and its contract, planned or existing, that the rules judge.
type Deployment struct {
	Config   *config.Config      // nil for a contract alone
	Contract layer1.DeployParams // roles and terms, with the defaults filled in

	InUse      bool // the contract has a batch or a deposit
	NoSpare    bool // a program version depends on one verifier, which somebody can withdraw
	OwnerIsKey bool // the owner's account has no code, so it is no multisig

	// Under a delayed owner, Contract.Owner and OwnerIsKey are about its admin.
	NoSpareKey []layer1.Role // that it cannot replace at once
	ShortDelay bool          // users may not get out before a new role holder comes
	NextOwner  bool          // it has approved another owner, who would not have to wait
}

// Read reads the deployment of a configuration's contract.
func Read(ctx context.Context, client *layer1.Client, cfg *config.Config) (*Deployment, error) {
	c := layer1.NewContract(client, cfg.ContractAddress())
	seen, err := c.Inspect(ctx, 0, layer1.Latest)
	if err != nil {
		return nil, err
	}
	terms, err := c.Terms(ctx, layer1.Latest)
	if err != nil {
		return nil, err
	}
	genesis, err := c.GenesisRoot(ctx, seen.Block)
	if err != nil {
		return nil, err
	}
	s := seen.State
	owner, delayed, err := c.DelayedOwnerAt(ctx, s.Owner, seen.Block.View())
	if err != nil {
		return nil, err
	}
	d, err := Planned(ctx, client, cfg, layer1.DeployParams{
		Owner: cmp.Or(owner.Admin, s.Owner), Submitter: s.Submitter, Prover: s.Prover, Guardian: s.Guardian,
		ContractVersion: terms.Version, ProgramDelay: terms.ProgramDelay, ExitDeadline: terms.ExitDeadline,
		Treasury: terms.Treasury, Rollup: terms.Rollup, GenesisRoot: genesis,
	})
	if err == nil {
		d.InUse = s.LastCommitted > 0 || s.InboxLength > 0
		d.NoSpare, err = lacksSpare(ctx, c)
	}
	if err == nil && delayed {
		d.NoSpareKey, d.ShortDelay = owner.MissingSpares(seen), owner.Delay <= terms.ExitDeadline+layer1.ClaimsHold
		d.NextOwner = slices.ContainsFunc(owner.Approvals, func(a layer1.Approval) bool { return a.Role == layer1.RoleOwner })
	}
	return d, err
}

// Planned returns the deployment that a contract with these parameters would be, with a spare for a gateway.
func Planned(ctx context.Context, client *layer1.Client, cfg *config.Config, p layer1.DeployParams) (*Deployment, error) {
	multisig, err := client.HasCode(ctx, p.Owner, layer1.Latest)
	if err != nil {
		return nil, fmt.Errorf("look at the owner's account: %w", err)
	}
	return &Deployment{Config: cfg, Contract: p, OwnerIsKey: !multisig}, nil
}

// NeedsPublisher reports whether a contract keeps the promise of a rollup only if the leader publishes checkpoints.
func NeedsPublisher(p *layer1.DeployParams, cfg *config.Config) bool {
	provider, _ := da.ParseProvider(cfg.DA.Primary) // an unknown one is refused elsewhere
	return p.Rollup && replay.ExpiresFromL1(p.GenesisRoot, provider)
}

func lacksSpare(ctx context.Context, c *layer1.Contract) (bool, error) {
	for _, version := range zkvm.Versions() {
		adapters, _, err := c.Adapters(ctx, version)
		if err != nil {
			return false, err
		}
		if len(adapters) != 1 {
			continue
		}
		if alone, failed := c.Withdrawable(ctx, adapters[0]); alone || failed != nil {
			return alone, failed
		}
	}
	return false, nil
}
