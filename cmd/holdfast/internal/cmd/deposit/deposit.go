// Package depositcmd is `holdfast deposit`, which pays money into the contract.
package depositcmd

import (
	"bytes"
	"context"
	"encoding/hex"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/arg"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/onchain"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/poll"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/remote"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// New returns `holdfast deposit`.
func New(a *app.App) *cobra.Command {
	var w walletFlags
	var named arg.Reference
	var account string
	var wait time.Duration
	var allowRepeat bool
	c := &cobra.Command{
		Use: "deposit AMOUNT", Short: "Queue a deposit on L1, for development", Args: cli.ExactArgs("AMOUNT"),
		Annotations: cli.Traits(cli.TakesL1),
		Long: "Deposit sends AMOUNT to the contract's queue. The cluster credits it to the account\n" +
			"that has the address once its block is finalized (or as deep as the cluster's risk.deposit_depth says).\n" +
			"The command asks the cluster at --endpoints for the id of that account. The first deposit to an address\n" +
			"opens one. With a devnet's context it waits until the deposit is credited." +
			arg.AmountHelp,
		Example: "  holdfast deposit 1000USDC",
		RunE: func(cmd *cobra.Command, args []string) error {
			amount, err := arg.Amount(args[0])
			if err != nil {
				return err
			}
			asset, units, err := a.AssetAmount(cmd.Context(), named, amount)
			if err != nil {
				return err
			}
			if asset == 0 {
				return exitcode.Usagef("--asset or a symbol after the amount must name the asset")
			}
			to, err := findRecipient(cmd.Context(), a, account)
			if err != nil {
				return err
			}
			return w.run(cmd.Context(), a, func(ctx context.Context, x *onchain.Wallet) error {
				if failed := onchain.CheckAsset(ctx, a, x, asset); failed != nil {
					return failed
				}
				if to.lineage != nil && !bytes.Equal(to.lineage, x.Now.State.Lineage[:]) {
					return exitcode.Usagef("the cluster that has account %s has not anchored in this contract: "+
						"give the account's address", account)
				}
				if account == "" {
					to.address = x.Signer.Address()
				}
				return sendDeposit(ctx, a, x, asset, units, to.address, allowRepeat, func() (*uint64, string) {
					// Not ctx: the wait may go beyond the time limit of L1.
					return depositAccount(cmd.Context(), a.Cluster, output.AddressText(to.address),
						x.Now.State.Lineage, wait)
				})
			})
		},
	}
	w.add(c)
	arg.AddAllowRepeat(c.Flags(), &allowRepeat)
	c.Flags().Var(&named, "asset", arg.AssetHelp)
	c.Flags().StringVar(&account, "account", "", "L1 address or id of the account to credit; by default the key's own")
	c.Flags().DurationVar(&wait, "wait-account", 0, "how long to wait for a first deposit to open its account")
	return c
}

func sendDeposit(
	ctx context.Context, a *app.App, x *onchain.Wallet, asset uint32, units uint64,
	to [20]byte, allowRepeat bool, account func() (*uint64, string),
) (err error) {
	token, err := x.Contract.Token(ctx, asset, layer1.Latest)
	if err != nil {
		return err
	}
	if !token.Listed {
		return onchain.NotListed(asset)
	}
	payment, err := x.Contract.OpenDeposit(ctx, x.Signer, token, to, units, allowRepeat)
	if err != nil {
		return err
	}
	defer func() { payment.Close(err == nil) }()
	if !payment.Continues() {
		if err = allowDeposit(ctx, a, x, token, asset, units); err != nil {
			return err
		}
	}
	receipt, err := payment.Send(ctx)
	if err != nil {
		return fmt.Errorf("deposit: %w", err)
	}
	index, err := x.Contract.DepositIndex(ctx, receipt)
	if err != nil {
		return err
	}
	doc := map[string]any{
		"index": index, "block": receipt.Block, "transaction": "0x" + hex.EncodeToString(receipt.TxHash[:]),
		"account": output.AddressText(to),
	}
	credit := output.AddressText(to) + ", once the block is finalized or as deep as risk.deposit_depth"
	a.Progress("deposit %d is in L1 block %d; asking the cluster for its account", index, receipt.Block)
	if x.Waits {
		a.Progress("waiting until L1 has finalized the block and the deposit is credited")
		if awaitCredit(ctx, a.Cluster, x, asset, receipt.Block) {
			credit = output.AddressText(to)
		}
	}
	var accountText string
	doc["account_id"], accountText = account()
	return a.Print(doc, func(w io.Writer) {
		output.Row(w, "deposit", index)
		output.Row(w, "L1 block", receipt.Block)
		output.Row(w, "transaction", doc["transaction"])
		output.Row(w, "credited to", credit)
		output.Row(w, "account", accountText)
	})
}

// allowDeposit checks that the contract takes the deposit and that the account has the amount, and approves a token.
func allowDeposit(
	ctx context.Context, a *app.App, x *onchain.Wallet, token layer1.Token, asset uint32, units uint64,
) error {
	if !token.Open {
		return fmt.Errorf("the contract takes no deposits of asset %d: "+
			"its owner has closed them, or has yet to run `holdfast contract deposits open`", asset)
	}
	amount, err := x.Covers(ctx, token, a.Known().Asset(asset), units)
	if err != nil {
		return err
	}
	return onchain.AllowPayment(ctx, a.Printer, x, a.Known().Asset(asset).Describe(units), amount, token.Address)
}

// awaitCredit waits until the cluster has credited the deposits of an asset up to an L1 block, and reports whether it
// has. As in depositAccount, a failure is no error.
func awaitCredit(ctx context.Context, rem *remote.Cluster, x *onchain.Wallet, asset uint32, block uint64) bool {
	credited := func(s *pb.AssetSolvency) bool { return s.GetAsset() == asset && s.GetQueued() == 0 }
	for contract := x.Contract.Address(); ; poll.Pause(ctx, app.LookupInterval) {
		resp, err := remote.Ask(ctx, rem, pb.NewVerifyServiceClient, pb.VerifyServiceClient.Consistency,
			&pb.ConsistencyRequest{})
		switch s := resp.GetSolvency(); {
		case err != nil || s == nil || s.GetL1Block() > 0 && !bytes.Equal(s.GetContract(), contract[:]):
			return false
		case s.GetL1Block() >= block && slices.ContainsFunc(s.GetAssets(), credited):
			return true
		}
	}
}

// depositAccount finds the account of an address in the cluster of a lineage, and waits for a first deposit to open it.
// The id is nil if the account is not known. text says the result in words.
//
// The deposit is on L1 by now, so a failed lookup is no error: a script would deposit again.
func depositAccount(
	ctx context.Context, rem *remote.Cluster, address string, lineage [16]byte, wait time.Duration,
) (id *uint64, text string) {
	later := "; `holdfast account " + address + "` shows it"
	brief := rem.Within(min(rem.Timeout, app.LookupLimit))
	for end := time.Now().Add(wait); ; poll.Pause(ctx, app.LookupInterval) {
		found, err := remote.FindAccount(ctx, brief, address)
		switch {
		case err == nil && lineage != [16]byte{} && !bytes.Equal(found.GetPosition().GetLineage(), lineage[:]):
			return nil, "unknown, because the cluster at --endpoints does not anchor in this contract"
		case err == nil:
			return new(found.GetAccount().GetId()), fmt.Sprint(found.GetAccount().GetId())
		case time.Now().Before(end) && ctx.Err() == nil:
		case wire.ErrorDetails(err).Reason == wire.ReasonNotFound:
			return nil, "a new one, which gets its id when the deposit is credited" + later
		default:
			return nil, "unknown, because the cluster at --endpoints gave no answer" + later
		}
	}
}
