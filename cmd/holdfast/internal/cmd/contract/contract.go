// Package contractcmd is `holdfast contract`, which deploys, inspects and governs the contract on L1.
package contractcmd

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/arg"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/onchain"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/production"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// New returns `holdfast contract`.
func New(a *app.App) *cobra.Command {
	c := cli.Group("contract", "Deploy the contract, inspect it, or act in one of its roles",
		newContractDeploy(a), newContractVerifier(a), newContractInspect(a), newContractRoles(a), newContractPause(a), newContractUnpause(a),
		newContractTakeOver(a), newContractRevert(a), newContractListToken(a), newContractDeposits(a), newContractFund(a), newContractProgram(a),
		newContractSweep(a), newContractOwner(a))
	c.Annotations = cli.Traits(cli.TakesL1)
	return c
}

// newPlainOrder is a command for an order without parameters.
func newPlainOrder(a *app.App, use, short, long string, order func(*layer1.Contract) layer1.Order) *cobra.Command {
	var f onchain.OrderFlags
	c := &cobra.Command{
		Use: use, Short: short, Long: long, Args: cli.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return f.Run(cmd.Context(), a, func(_ context.Context, x *onchain.Wallet) (layer1.Order, error) {
				return order(x.Contract), nil
			})
		},
	}
	f.Add(c.Flags())
	return c
}

func newContractPause(a *app.App) *cobra.Command {
	return newPlainOrder(a, "pause", "Stop commits, verifications and deposits (the guardian)",
		"Pause stops commits, verifications, deposits and, for a bounded time, claims.\nThe guardian signs; `holdfast contract unpause` by the owner ends it.", (*layer1.Contract).PauseOrder)
}

func newContractUnpause(a *app.App) *cobra.Command {
	return newPlainOrder(a, "unpause", "End a pause (the owner)", "Unpause ends a pause. The owner signs.", (*layer1.Contract).UnpauseOrder)
}

func newContractRoles(a *app.App) *cobra.Command {
	var f onchain.OrderFlags
	var roles [3]string
	var offer string
	var accept bool
	c := &cobra.Command{
		Use: "roles", Short: "Change the submitter, prover, guardian or owner (the owner)", Args: cli.NoArgs,
		Long: `Roles changes the accounts of the named roles and keeps the others. The
owner signs. Ownership moves in two steps: --offer-ownership by the owner, then
--accept-ownership by the new one. ` + "`holdfast contract inspect`" + ` shows the roles.

Under a delayed owner its admin signs, and each new account must have been approved
(` + "`holdfast contract owner approve`" + `).`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if arg.CountGiven(roles != [3]string{}, offer != "", accept) != 1 {
				return exitcode.Usagef("name roles to change (--submitter, --prover, --guardian), or --offer-ownership, or --accept-ownership: one of the three")
			}
			var next [20]byte
			if err := arg.Address("--offer-ownership", offer, &next); err != nil {
				return err
			}
			if err := setRoles(roles, &layer1.State{}); err != nil { // checked before L1 is asked
				return err
			}
			return f.Run(cmd.Context(), a, func(ctx context.Context, x *onchain.Wallet) (layer1.Order, error) {
				switch s := x.Now.State; {
				case accept:
					return x.Contract.AcceptOwnershipOrder(), checkSpares(ctx, x)
				case offer != "":
					s.Owner = next
					return x.Contract.OfferOwnershipOrder(next), checkRoles(a, x, s)
				default:
					if err := setRoles(roles, &s); err != nil {
						return layer1.Order{}, err
					}
					return x.Contract.RolesOrder(s.Submitter, s.Prover, s.Guardian), checkRoles(a, x, s)
				}
			})
		},
	}
	f.Add(c.Flags())
	for i, role := range []string{"submitter", "prover", "guardian"} {
		c.Flags().StringVar(&roles[i], role, "", "new address of the "+role)
	}
	c.Flags().StringVar(&offer, "offer-ownership", "", "address to offer ownership to")
	c.Flags().BoolVar(&accept, "accept-ownership", false, "take ownership that was offered to the signing account")
	a.AddForce(c.Flags(), "give one account two roles that a real chain needs apart")
	return c
}

// checkRoles holds a change of roles on a real chain against the rules of a deployment.
func checkRoles(a *app.App, x *onchain.Wallet, after layer1.State) error {
	if layer1.IsDevelopmentChain(x.Client.ChainID()) {
		return nil
	}
	return a.Pass(app.Guard{Refusal: "no role was changed", Problems: production.RoleLacks(x.Now.State, after)})
}

// setRoles changes the roles whose addresses are given: submitter, prover and guardian.
func setRoles(given [3]string, s *layer1.State) error {
	for i, into := range []*[20]byte{&s.Submitter, &s.Prover, &s.Guardian} {
		if err := arg.Address([]string{"--submitter", "--prover", "--guardian"}[i], given[i], into); err != nil {
			return err
		}
	}
	if s.Submitter == s.Prover && s.Submitter != ([20]byte{}) {
		return exitcode.Usagef("%v", layer1.ErrSharedAccount)
	}
	return nil
}

func newContractTakeOver(a *app.App) *cobra.Command {
	var f onchain.OrderFlags
	var lineage, hash string
	var last uint64
	var force bool
	c := &cobra.Command{
		Use: "take-over", Short: "Hand the contract to a recovered cluster's lineage (the guardian)", Args: cli.NoArgs,
		Long: `Take-over hands the contract to another lineage. After that the contract refuses the
transactions that the old cluster still has in flight, and the old cluster halts as
superseded. The guardian signs, and names the last batch on L1 that the new cluster has.
If L1 has moved on since, the contract refuses.

A take-over ends the old cluster for good. So the command asks the replicas and the
archive of --config, and refuses while that cluster runs, unless you give --force.`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			to, ok := arg.Hex(lineage, 16)
			if !ok {
				return exitcode.Usagef(
					"--lineage must be 32 hexadecimal digits, as `holdfast status -o json` of the new cluster shows it")
			}
			h, ok := arg.Hex(hash, 32)
			if !ok {
				return exitcode.Usagef("--header-hash must be 64 hexadecimal digits: the last batch's hash, as `holdfast contract inspect` shows it")
			}
			if !cmd.Flags().Changed("last") {
				return exitcode.Usagef(
					"--last must name the last batch that L1 holds, as `holdfast contract inspect` shows it")
			}
			return takeOver(cmd.Context(), a, &f, [16]byte(to), last, [32]byte(h), force)
		},
	}
	f.Add(c.Flags())
	c.Flags().StringVar(&lineage, "lineage", "", "lineage of the new cluster")
	c.Flags().Uint64Var(&last, "last", 0, "number of the last batch on L1, which the new cluster has; 0 for none")
	c.Flags().StringVar(&hash, "header-hash", "", "header hash of that batch; zeros for none")
	c.Flags().BoolVar(&force, "force", false, "hand the contract over although the old cluster may still run")
	return c
}
