package main

import (
	"bytes"
	"context"
	"encoding/hex"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/spf13/cobra"

	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

func newDeposit(a *app) *cobra.Command {
	var w walletFlags
	var named reference
	var account string
	var wait time.Duration
	c := &cobra.Command{
		Use: "deposit AMOUNT", Short: "Queue a deposit on L1, for development", Args: exactArgs("AMOUNT"),
		Annotations: traits(takesL1),
		Long: "Deposit sends AMOUNT to the contract's queue. The cluster credits it to the account\n" +
			"that has the address once its block is finalized (or as deep as the cluster's risk.deposit_depth says).\n" +
			"The command asks the cluster at --endpoints for the id of that account. The first deposit to an address\n" +
			"opens one. With a devnet's context it waits until the deposit is credited." +
			amountHelp,
		Example: "  holdfast deposit 1000USDC",
		RunE: func(cmd *cobra.Command, args []string) error {
			amount, err := amountOf(args[0])
			if err != nil {
				return err
			}
			asset, units, err := a.assetAmount(cmd.Context(), named, amount)
			if err != nil {
				return err
			}
			if asset == 0 {
				return usage("--asset or a symbol after the amount must name the asset")
			}
			var to [20]byte
			if err = addressFlag("--account", account, &to); err != nil {
				return err
			}
			return w.run(cmd.Context(), a, func(ctx context.Context, x *wallet) error {
				if failed := a.checkOnL1(ctx, x, asset); failed != nil {
					return failed
				}
				if account == "" {
					to = x.signer.Address()
				}
				return sendDeposit(ctx, a, x, asset, units, to, func() (*uint64, string) {
					// Not ctx: the wait may go beyond the time limit of L1.
					return depositAccount(cmd.Context(), a.remote, addressText(to), x.now.State.Lineage, wait)
				})
			})
		},
	}
	w.add(c)
	c.Flags().Var(&named, "asset", assetHelp)
	c.Flags().StringVar(&account, "account", "", "address to credit; by default the key's own")
	c.Flags().DurationVar(&wait, "wait-account", 0, "how long to wait for a first deposit to open its account")
	return c
}

func sendDeposit(
	ctx context.Context, a *app, x *wallet, asset uint32, units uint64, to [20]byte, account func() (*uint64, string),
) error {
	token, err := x.contract.Token(ctx, asset, layer1.Latest)
	if err != nil {
		return err
	}
	if !token.Listed {
		return notListed(asset)
	}
	if !token.Open {
		return fmt.Errorf("the contract takes no deposits of asset %d: its owner closed them with `holdfast contract deposits close`", asset)
	}
	amount, err := x.covers(ctx, token, a.known().Asset(asset), units)
	if err != nil {
		return err
	}
	if err = allowPayment(ctx, a.output, x, a.known().Asset(asset).Describe(units), amount, token.Address); err != nil {
		return err
	}
	index, receipt, err := x.contract.Deposit(ctx, x.signer, token.Address, to, amount)
	if err != nil {
		return err
	}
	doc := map[string]any{"index": index, "block": receipt.Block, "transaction": "0x" + hex.EncodeToString(receipt.TxHash[:]), "account": addressText(to)}
	credit := addressText(to) + ", once the block is finalized or as deep as risk.deposit_depth"
	a.progress("deposit %d is in L1 block %d; asking the cluster for its account", index, receipt.Block)
	if x.waits {
		a.progress("waiting until L1 has finalized the block and the deposit is credited")
		if awaitCredit(ctx, a.remote, x, asset, receipt.Block) {
			credit = addressText(to)
		}
	}
	var accountText string
	doc["account_id"], accountText = account()
	return a.print(doc, func(w io.Writer) {
		row(w, "deposit", index)
		row(w, "L1 block", receipt.Block)
		row(w, "transaction", doc["transaction"])
		row(w, "credited to", credit)
		row(w, "account", accountText)
	})
}

const (
	lookupLimit    = 3 * time.Second // of one lookup; a deposit needs no cluster
	lookupInterval = 250 * time.Millisecond
)

// awaitCredit waits until the cluster has credited the deposits of an asset up to an L1 block, and reports whether it
// has. As in depositAccount, a failure is no error.
func awaitCredit(ctx context.Context, rem *remote, x *wallet, asset uint32, block uint64) bool {
	credited := func(s *pb.AssetSolvency) bool { return s.GetAsset() == asset && s.GetQueued() == 0 }
	for contract := x.contract.Address(); ; pause(ctx, lookupInterval) {
		resp, err := ask(ctx, rem, pb.NewVerifyServiceClient, pb.VerifyServiceClient.Consistency,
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
	ctx context.Context, rem *remote, address string, lineage [16]byte, wait time.Duration,
) (id *uint64, text string) {
	later := "; `holdfast account " + address + "` shows it"
	brief := rem.within(min(rem.timeout, lookupLimit))
	for end := time.Now().Add(wait); ; pause(ctx, lookupInterval) {
		found, err := findAccount(ctx, brief, address)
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
