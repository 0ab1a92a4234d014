package contractcmd

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"math"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/arg"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/onchain"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

func newContractOwner(a *app.App) *cobra.Command {
	return cli.Group("owner", "Make new role holders wait until users can leave, by a delayed owner",
		newOwnerDeploy(a), newOwnerShow(a),
		newApprovalOrder(a, "approve", "Approve an account for one change of a role, after the delay (the admin)",
			(*layer1.DelayedOwner).ApproveOrder),
		newApprovalOrder(a, "revoke", "End an approval at once (the admin)", (*layer1.DelayedOwner).RevokeOrder),
		newOwnerAdmin(a))
}

func newOwnerDeploy(a *app.App) *cobra.Command {
	var chain onchain.Flags
	var sign onchain.SignerFlags
	var admin string
	var delay time.Duration
	c := &cobra.Command{
		Use: "deploy", Short: "Deploy a delayed owner for the contract", Args: cli.NoArgs,
		Long: `Deploy creates a delayed owner; any account may pay. It has no effect until it owns the contract:
offer it ownership, approve a spare submitter, prover and guardian, which then do not wait, and
accept ownership as its admin. From then on the admin signs all of the owner's commands.`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			var account [20]byte
			if err := arg.Address("--admin", admin, &account); err != nil {
				return err
			}
			if delay < 0 || delay%time.Second != 0 || delay > math.MaxUint32*time.Second {
				return exitcode.Usagef("--delay must be a number of whole seconds, up to 136 years")
			}
			return chain.WithWallet(cmd.Context(), a, &sign, func(ctx context.Context, x *onchain.Wallet) error {
				return deployOwner(ctx, a, x, cmp.Or(account, x.Now.State.Owner), delay)
			})
		},
	}
	chain.Add(c.Flags(), true)
	sign.Add(c.Flags())
	c.Flags().StringVar(&admin, "admin", "", "address of its admin (default: the contract's present owner)")
	c.Flags().DurationVar(&delay, "delay", 0, "time that an approval waits; it cannot be changed later "+
		"(default: the program delay, and at least the exit deadline and eight days)")
	a.AddForce(c.Flags(), "deploy although a pause can outlast the delay")
	return c
}

func deployOwner(ctx context.Context, a *app.App, x *onchain.Wallet, admin [20]byte, delay time.Duration) error {
	terms, err := x.Contract.Terms(ctx, layer1.Latest)
	if err != nil {
		return err
	}
	if terms.Version == layer1.ContractVersion1 {
		return exitcode.Usagef("a delay protects nobody on contract version 1, which users cannot leave by themselves")
	}
	if _, delayed, failed := x.Contract.DelayedOwnerAt(ctx, admin, layer1.Latest); delayed || failed != nil {
		return cmp.Or(failed, exitcode.Usagef("%s is a delayed owner, and cannot act as an admin: name one with --admin",
			output.AddressText(admin)))
	}
	window := terms.ExitDeadline + layer1.ClaimsHold
	guard := app.Guard{Refusal: "nothing was deployed"}
	if delay = cmp.Or(delay, max(terms.ProgramDelay, window+24*time.Hour)); delay <= window {
		guard.Problems = append(guard.Problems, fmt.Sprintf("a pause can keep users from leaving in time, "+
			"because --delay must exceed the exit deadline and the hold on claims, together %s", window))
	}
	if err = a.Pass(guard); err != nil {
		return err
	}
	address, err := x.Contract.DeployDelayedOwner(ctx, x.Signer, admin, delay)
	if err != nil {
		return err
	}
	owner, _, err := x.Contract.DelayedOwnerAt(ctx, address, layer1.Latest)
	if err != nil {
		return fmt.Errorf("read the new owner %s: %w", output.AddressText(address), err)
	}
	a.Progress("next, as the present owner: holdfast contract roles --offer-ownership %s", output.AddressText(address))
	return printOwner(a.Printer, address, &owner, x.Now)
}

// checkSpares refuses to hand the contract to a delayed owner that could not replace a stolen key in time.
func checkSpares(ctx context.Context, x *onchain.Wallet) error {
	pending, err := x.Contract.PendingOwner(ctx, x.Now.Block.View())
	if err != nil {
		return err
	}
	owner, delayed, err := x.Contract.DelayedOwnerAt(ctx, pending, x.Now.Block.View())
	if missing := owner.MissingSpares(x.Now); delayed && len(missing) > 0 {
		return exitcode.Usagef("the delayed owner has no spare %s, so a thief of that key could have the contract frozen: "+
			"first run `holdfast contract owner approve %[1]s ADDRESS --offered`", missing[0])
	}
	return err
}

const offeredHelp = "mean the delayed owner to which the contract is offered, although another one owns it"

// delayedOwner returns the delayed owner that has the contract, or else the one to which it is offered.
func delayedOwner(
	ctx context.Context, c *layer1.Contract, seen layer1.Inspection, offered bool,
) (*layer1.DelayedOwner, error) {
	pending, err := c.PendingOwner(ctx, seen.Block.View())
	if err != nil {
		return nil, err
	}
	candidates := [][20]byte{seen.State.Owner, pending}
	if offered {
		candidates = candidates[1:]
	}
	for _, address := range candidates {
		if owner, ok, failed := c.DelayedOwnerAt(ctx, address, seen.Block.View()); ok || failed != nil {
			return &owner, failed
		}
	}
	if offered {
		return nil, exitcode.NotFoundf("ownership is offered to no delayed owner")
	}
	return nil, exitcode.NotFoundf("the contract's owner %s is no delayed owner, and ownership is offered to none: "+
		"see `holdfast contract owner deploy --help`", output.AddressText(seen.State.Owner))
}

func newOwnerShow(a *app.App) *cobra.Command {
	var chain onchain.Flags
	var offered bool
	c := &cobra.Command{
		Use: "show", Short: "Show the delayed owner's admin, delay and approvals", Args: cli.NoArgs,
		Annotations: cli.Traits(cli.OnlyReads),
		RunE: func(cmd *cobra.Command, _ []string) error {
			return chain.WithChain(cmd.Context(), a, true, func(ctx context.Context, _ *layer1.Client, c *layer1.Contract) error {
				seen, err := c.Inspect(ctx, 0, layer1.Latest)
				if err != nil {
					return err
				}
				owner, err := delayedOwner(ctx, c, seen, offered)
				if err != nil {
					return err
				}
				return printOwner(a.Printer, owner.Contract.Address(), owner, seen)
			})
		},
	}
	chain.Add(c.Flags(), true)
	c.Flags().BoolVar(&offered, "offered", false, offeredHelp)
	return c
}

type ownerDocument struct {
	Address   string             `json:"delayed_owner"`
	Owns      bool               `json:"owns_contract"`
	Admin     string             `json:"admin"`
	NextAdmin string             `json:"offered_admin,omitempty"`
	Delay     int64              `json:"delay_seconds"`
	Approvals []approvalDocument `json:"approvals"`
}

type approvalDocument struct {
	Role         string `json:"role"`
	Address      string `json:"address"`
	Usable       bool   `json:"usable"`
	UsableFromMs int64  `json:"usable_from_ms"`
}

func printOwner(out *output.Printer, address [20]byte, o *layer1.DelayedOwner, seen layer1.Inspection) error {
	doc := ownerDocument{
		Address: output.AddressText(address), Owns: seen.State.Owner == address, Admin: output.AddressText(o.Admin),
		Delay: int64(o.Delay / time.Second), Approvals: []approvalDocument{},
	}
	if o.NextAdmin != ([20]byte{}) {
		doc.NextAdmin = output.AddressText(o.NextAdmin)
	}
	for _, x := range o.Approvals {
		doc.Approvals = append(doc.Approvals, approvalDocument{
			x.Role.String(), output.AddressText(x.Account), x.UsableFromMs <= seen.Block.TimeMs, x.UsableFromMs,
		})
	}
	return out.Print(doc, func(w io.Writer) {
		output.Row(w, "delayed owner", doc.Address)
		output.Row(w, "owns the contract", output.YesNo(doc.Owns))
		output.Row(w, "admin", doc.Admin)
		if doc.NextAdmin != "" {
			output.Row(w, "offered to", doc.NextAdmin)
		}
		output.Row(w, "delay", o.Delay)
		for _, x := range doc.Approvals {
			when := "usable now"
			if !x.Usable {
				when = "usable from " + output.TimeText(x.UsableFromMs)
			}
			output.Row(w, "approved "+x.Role, x.Address+", "+when)
		}
	})
}

// runOwnerOrder sends an order to the delayed owner itself.
func runOwnerOrder(
	ctx context.Context, a *app.App, f *onchain.OrderFlags, offered bool, order func(*layer1.DelayedOwner) layer1.Order,
) error {
	return f.Start(ctx, a, func(ctx context.Context, x *onchain.Wallet) error {
		owner, err := delayedOwner(ctx, x.Contract, x.Now, offered)
		if err != nil {
			return err
		}
		return f.Send(ctx, a.Printer, owner.Contract, x.Signer, order(owner))
	})
}

func newApprovalOrder(
	a *app.App, use, short string, order func(*layer1.DelayedOwner, layer1.Role, [20]byte) layer1.Order,
) *cobra.Command {
	var f onchain.OrderFlags
	var offered bool
	c := &cobra.Command{
		Use: use + " ROLE ADDRESS", Short: short, Args: cli.ExactArgs("ROLE", "ADDRESS"),
		Long: short + ".\nROLE is submitter, prover, guardian, owner or admin. A delayed owner holds up to 32 approvals.",
		RunE: func(cmd *cobra.Command, args []string) error {
			role, ok := layer1.ParseRole(args[0])
			if !ok {
				return exitcode.Usagef("ROLE is %q; must be submitter, prover, guardian, owner or admin", args[0])
			}
			var account [20]byte
			if err := arg.Address("ADDRESS", cmp.Or(args[1], "none"), &account); err != nil {
				return err
			}
			return runOwnerOrder(cmd.Context(), a, &f, offered,
				func(o *layer1.DelayedOwner) layer1.Order { return order(o, role, account) })
		},
	}
	f.Add(c.Flags())
	c.Flags().BoolVar(&offered, "offered", false, offeredHelp)
	return c
}

func newOwnerAdmin(a *app.App) *cobra.Command {
	var f onchain.OrderFlags
	var offer string
	var accept bool
	c := &cobra.Command{
		Use: "admin", Short: "Hand the delayed owner to another admin, who must be approved", Args: cli.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if arg.CountGiven(offer != "", accept) != 1 {
				return exitcode.Usagef("give --offer ADDRESS as the admin, and then --accept as the new one")
			}
			var next [20]byte
			if err := arg.Address("--offer", offer, &next); err != nil {
				return err
			}
			return runOwnerOrder(cmd.Context(), a, &f, false, func(o *layer1.DelayedOwner) layer1.Order {
				if accept {
					return o.AcceptAdminOrder()
				}
				return o.OfferAdminOrder(next)
			})
		},
	}
	f.Add(c.Flags())
	c.Flags().StringVar(&offer, "offer", "", "address of the next admin")
	c.Flags().BoolVar(&accept, "accept", false, "take the place that was offered to the signing account")
	return c
}
