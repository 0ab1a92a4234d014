package contractcmd

// A listing cannot be undone, and a deposit that the cluster cannot credit holds up all later ones. So list-token
// first checks two conditions that the contract cannot know: the cluster registered the asset with this token, and
// their units fit.

import (
	"cmp"
	"context"
	"fmt"

	"github.com/spf13/cobra"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/arg"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/onchain"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/remote"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/units"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/solvency"
)

func newContractListToken(a *app.App) *cobra.Command {
	var f onchain.OrderFlags
	var named arg.Reference
	var text string
	var l listing
	c := &cobra.Command{
		Use: "list-token", Short: "List an asset for deposits and withdrawals, for good (the owner)", Args: cli.NoArgs,
		Long: `List-token lists a token under the id of an asset. This cannot be undone. Users can then
deposit the token and claim it. The owner signs. The replicas of --endpoints must have the asset
with this token (` + "`holdfast market asset register`" + `): a deposit that they cannot credit
is returned, after it has held up later ones for a while.

One base unit of the asset is 10^--scale of the token's smallest units. The scale follows from the
decimals of both and from the asset's symbol, so only a token that states no decimals needs the flag.

If the contract could hold too little of the token, or the scale contradicts the symbol,
list-token refuses, unless you give --force.

If the asset has imported balances, list-token closes its deposits in a second transaction,
because they would pay the withdrawals of those balances. They open after ` + "`holdfast contract fund`.",
		RunE: func(cmd *cobra.Command, _ []string) (err error) {
			switch l.hasScale = cmd.Flags().Changed("scale"); {
			case named == "":
				return exitcode.Usagef("--asset must name the asset's id, above 0, or its symbol")
			case text == "":
				return exitcode.Usagef("--token must be eth or the token's address")
			case l.scale > layer1.MaxScale:
				return exitcode.Usagef("--scale is %d; must be 0 to %d", l.scale, layer1.MaxScale)
			}
			if l.token, err = arg.Token(text); err != nil {
				return err
			}
			if l.asset, err = a.AssetID(cmd.Context(), named); err != nil {
				return err
			}
			return f.Start(cmd.Context(), a, func(ctx context.Context, x *onchain.Wallet) error {
				return l.run(ctx, depositGate{a, cmd.Flags(), &f, x, l.asset})
			})
		},
	}
	f.Add(c.Flags())
	c.Flags().Var(&named, "asset", "the asset's id or symbol")
	c.Flags().StringVar(&text, "token", "", "the token's address, or eth")
	c.Flags().Uint8Var(&l.scale, "scale", 0,
		"a unit of the asset is 10^scale of the token's smallest units (default: derived)")
	a.AddForce(c.Flags(), "list although the units seem wrong, or cannot be checked")
	return c
}

func newContractDeposits(a *app.App) *cobra.Command {
	return cli.Group("deposits", "Close deposits of an asset, or open them again (the owner)",
		newContractOpenDeposits(a, "close", "Take no deposits of an asset any more", false),
		newContractOpenDeposits(a, "open", "Take deposits of an asset again", true))
}

func newContractOpenDeposits(a *app.App, use, short string, open bool) *cobra.Command {
	var f onchain.OrderFlags
	var named arg.Reference
	c := &cobra.Command{
		Use: use, Short: short, Args: cli.NoArgs,
		Long: short + ". The owner signs. Earlier deposits are credited all the same:\n`holdfast contract inspect` shows how many are.",
		RunE: func(cmd *cobra.Command, _ []string) error {
			if named == "" {
				return exitcode.Usagef("--asset must name the asset's id, above 0, or its symbol")
			}
			asset, err := a.AssetID(cmd.Context(), named)
			if err != nil {
				return err
			}
			return f.Run(cmd.Context(), a, func(ctx context.Context, x *onchain.Wallet) (layer1.Order, error) {
				o := x.Contract.OpenDepositsOrder(asset, open)
				if failed := onchain.CheckAsset(ctx, a, x, asset); failed != nil || !open {
					return o, failed
				}
				problems, failed := depositGate{a, cmd.Flags(), &f, x, asset}.problems(ctx)
				return o, cmp.Or(failed, a.Pass(app.Guard{Problems: problems, Refusal: "deposits stay closed"}))
			})
		},
	}
	f.Add(c.Flags())
	c.Flags().Var(&named, "asset", "the asset's id or symbol")
	if open {
		a.AddForce(c.Flags(), "open although imported balances may not be funded")
	}
	return c
}

// listing has the flags of list-token.
type listing struct {
	asset    uint32
	token    [20]byte
	scale    uint8
	hasScale bool
	supply   uint64 // in the cluster; check reads it
}

// run lists the asset. Its deposits stay open only if it is known to have no imported balances.
func (l *listing) run(ctx context.Context, g depositGate) error {
	if g.leftOpen(ctx) {
		return g.close(ctx)
	}
	if err := l.check(ctx, g.app, g.wallet); err != nil {
		return err
	}
	problems, err := g.problems(ctx)
	if err != nil {
		return err
	}
	list := g.wallet.Contract.ListTokenOrder(l.asset, l.token, l.scale)
	// An unlisted asset has had no deposits, so its whole supply is imported. The replica's report may be older.
	if l.supply > 0 || len(problems) > 0 {
		return g.listClosed(ctx, list)
	}
	return g.send(ctx, g.app.Printer, list)
}

// check returns the reason why the asset cannot be listed, or nil. It derives the scale if none is given.
func (l *listing) check(ctx context.Context, a *app.App, x *onchain.Wallet) error {
	id, token := l.asset, l.token
	now, err := x.Contract.Token(ctx, id, layer1.Latest)
	if err != nil {
		return err
	}
	if now.Listed {
		return fmt.Errorf("asset %d is listed already, with token %s and units of %s: a listing cannot be changed; deposit, or register another asset",
			id, output.TokenText(now.Address), now.Unit)
	}
	asset, err := registeredAsset(ctx, a.Cluster, id)
	if err != nil {
		return err
	}
	if held := [20]byte(asset.GetToken()); held != token {
		return exitcode.Usagef(
			"the cluster registered asset %d with token %s, not %s: list that one, or register another asset",
			id, output.TokenText(held), output.TokenText(token))
	}
	l.supply = asset.GetSupply()
	decimals, known, err := x.Client.TokenDecimals(ctx, token, layer1.Latest)
	own := units.NewCatalog([]*pb.Asset{asset}, nil).Asset(id)
	if err == nil {
		err = l.fitScale(own, decimals, known)
	}
	if err != nil {
		return err
	}
	a.Progress("with a scale of %d, the contract holds at most %s", l.scale, own.Capacity())
	problems := remote.CheckAsset(ctx, a.Cluster, own).GetProblems()
	if digits := solvency.UnitDigits(own.Symbol); digits > 0 && known && own.Decimals+l.scale == decimals {
		problems = append(problems, fmt.Sprintf("with --scale %d one %s is a single token; the symbol declares 10^%d, "+
			"for which the scale is %d", l.scale, own.Symbol, digits, int(l.scale)+digits))
	}
	// An asset with a supply stays closed until it is funded.
	if l.supply == 0 && x.Now.State.LastVerified == 0 && !layer1.IsDevelopmentChain(x.Client.ChainID()) {
		problems = append(problems, "L1 has verified no batch yet, so nobody knows that the contract can pay a deposit "+
			"back: wait with `holdfast batch synchronize --until finalized`")
	}
	return a.Pass(app.Guard{Problems: problems, Refusal: "nothing was listed"})
}

func (l *listing) fitScale(own units.Asset, decimals uint8, known bool) error {
	switch want := int(decimals) + solvency.UnitDigits(own.Symbol) - int(own.Decimals); {
	case l.hasScale && (!known || solvency.UnitsFit(own.Symbol, own.Decimals, l.scale, decimals)):
		return nil
	case !known:
		return exitcode.Usagef("the token states no decimals, so give --scale: its decimals less %d",
			int(own.Decimals)-solvency.UnitDigits(own.Symbol))
	case want < 0:
		return exitcode.Usagef("asset %d has %d decimals and its token %d: an asset cannot have more than its token; "+
			"register another asset", own.ID, own.Decimals, decimals)
	case want > layer1.MaxScale:
		return exitcode.Usagef("asset %d needs a scale of %d, and the contract allows %d; register another asset",
			own.ID, want, layer1.MaxScale)
	case l.hasScale:
		return exitcode.Usagef("--scale is %d; must be %d: the token has %d decimals, asset %d has %d",
			l.scale, want, decimals, own.ID, own.Decimals)
	default:
		l.scale = uint8(want)
		return nil
	}
}

// registeredAsset asks the replicas for an asset.
func registeredAsset(ctx context.Context, rem *remote.Cluster, id uint32) (*pb.Asset, error) {
	resp, err := remote.Ask(ctx, rem, pb.NewStateServiceClient, pb.StateServiceClient.GetAsset,
		&pb.GetAssetRequest{Asset: id})
	if status.Code(err) == codes.NotFound {
		return nil, exitcode.NotFoundf(
			"the cluster has no asset %d: register it first with `holdfast market asset register`", id)
	}
	if err != nil {
		return nil, err
	}
	if n := len(resp.GetAsset().GetToken()); n != len(command.Address{}) {
		return nil, exitcode.Inconsistentf("a replica returned asset %d with a token of %d bytes", id, n)
	}
	return resp.GetAsset(), nil
}
