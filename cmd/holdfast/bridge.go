package main

import (
	"context"
	"encoding/hex"
	"fmt"
	"io"
	"math/big"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// These commands send deposits and claims to L1 from a key file. They are for development. A wallet claims with the
// proof that `withdrawals prove` prints.

// walletFlags name an account on L1 and the contract.
type walletFlags struct {
	chain chainFlags
	key   string
}

func (f *walletFlags) add(c *cobra.Command) {
	f.chain.add(c, true)
	c.Flags().StringVar(&f.key, "key-file", "", "file with the key of the account that pays, 64 hexadecimal digits; not a submitter's or prover's key")
}

// wallet is an opened account.
type wallet struct {
	client   *layer1.Client
	contract *layer1.Contract
	signer   layer1.Signer
	now      layer1.Inspection // of the contract, when the wallet was opened
}

// withWallet runs fn with the signer's account on the L1, for at most --wait.
func (f *chainFlags) withWallet(ctx context.Context, a *app, sign *signerFlags, fn func(context.Context, *wallet) error) error {
	signer, err := sign.open()
	if err != nil {
		return err
	}
	return f.withChain(ctx, a, true, func(ctx context.Context, l1 *layer1.Client, c *layer1.Contract) error {
		now, err := c.Inspect(ctx, 0, layer1.Latest)
		if err != nil {
			return err
		}
		return fn(ctx, &wallet{l1, c, signer, now})
	})
}

// covers converts listed units to the token's smallest units, and checks that the account has that amount.
func (x *wallet) covers(ctx context.Context, token layer1.Token, asset uint32, units uint64) (*big.Int, error) {
	amount := token.Amount(units)
	have, err := x.client.TokenBalance(ctx, token.Address, x.signer.Address(), layer1.Latest)
	if err != nil {
		return nil, err
	}
	if have.Cmp(amount) < 0 {
		return nil, fmt.Errorf("nothing was sent: %d units of asset %d are %s of the token's smallest units, but %s has only %s",
			units, asset, amount, addressText(x.signer.Address()), have)
	}
	return amount, nil
}

func notListed(asset uint32) error {
	return notFound("the contract does not list asset %d: its owner lists it with `holdfast contract list-token`", asset)
}

// run opens the account. It refuses the submitter's and the prover's account, because the cluster manages their
// nonces.
func (f *walletFlags) run(ctx context.Context, a *app, fn func(ctx context.Context, x *wallet) error) error {
	if f.key == "" {
		return usage("--key-file must name the file with the key of the account that pays")
	}
	return f.chain.withWallet(ctx, a, &signerFlags{key: config.Key{File: f.key}}, func(ctx context.Context, x *wallet) error {
		if role := x.role(); role != "" {
			return usage("--key-file is the %s's key, whose nonces are the cluster's: use an account of your own", role)
		}
		return fn(ctx, x)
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

func newDeposit(a *app) *cobra.Command {
	var w walletFlags
	var asset uint32
	var account string
	var wait time.Duration
	c := &cobra.Command{
		Use: "deposit AMOUNT", Short: "Queue a deposit on L1, for development", Args: exactArgs("AMOUNT"),
		Long: "Deposit sends AMOUNT, in the asset's listed units, to the contract's queue. The cluster credits it to the account\n" +
			"that has the address once its block is finalized (or as deep as the cluster's risk.deposit_depth says).\n" +
			"The command asks the cluster at --endpoints for the id of that account. The first deposit to an address opens one.",
		RunE: func(cmd *cobra.Command, args []string) error {
			units, err := strconv.ParseUint(args[0], 10, 64)
			if err != nil || units == 0 {
				return usage("AMOUNT is %q; must be a whole number of listed units, above 0; `holdfast contract inspect` shows the size of a unit", args[0])
			}
			if asset == 0 {
				return usage("--asset must name the asset's id, above 0")
			}
			var to [20]byte
			if err = addressFlag("--account", account, &to); err != nil {
				return err
			}
			return w.run(cmd.Context(), a, func(ctx context.Context, x *wallet) error {
				if account == "" {
					to = x.signer.Address()
				}
				return sendDeposit(ctx, a.output, x, asset, units, to, func() (*uint64, string) {
					// Not ctx: the wait may go beyond the time limit of L1.
					return depositAccount(cmd.Context(), a.remote, addressText(to), x.now.State.Lineage, wait)
				})
			})
		},
	}
	w.add(c)
	c.Flags().Uint32Var(&asset, "asset", 0, "the asset's id")
	c.Flags().StringVar(&account, "account", "", "address to credit; by default the key's own")
	c.Flags().DurationVar(&wait, "wait-account", 0, "how long to wait for a first deposit to open its account")
	return c
}

func sendDeposit(ctx context.Context, out *output, x *wallet, asset uint32, units uint64, to [20]byte, account func() (*uint64, string)) error {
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
	amount, err := x.covers(ctx, token, asset, units)
	if err != nil {
		return err
	}
	if err = allowPayment(ctx, out, x, asset, units, amount, token.Address); err != nil {
		return err
	}
	index, receipt, err := x.contract.Deposit(ctx, x.signer, token.Address, to, amount)
	if err != nil {
		return err
	}
	doc := map[string]any{"index": index, "block": receipt.Block, "transaction": "0x" + hex.EncodeToString(receipt.TxHash[:]), "account": addressText(to)}
	out.progress("deposit %d is in L1 block %d; asking the cluster for its account", index, receipt.Block)
	var accountText string
	doc["account_id"], accountText = account()
	return out.print(doc, func(w io.Writer) {
		row(w, "deposit", index)
		row(w, "L1 block", receipt.Block)
		row(w, "transaction", doc["transaction"])
		row(w, "credited to", addressText(to)+", once the block is finalized or as deep as risk.deposit_depth")
		row(w, "account", accountText)
	})
}

func newClaim(a *app) *cobra.Command {
	var w walletFlags
	var batch uint64
	var to string
	c := &cobra.Command{
		Use: "claim WITHDRAWAL", Short: "Claim a withdrawal of a verified batch on L1, for development", Args: exactArgs("WITHDRAWAL"),
		Long: "Claim asks a replica for the proof of the withdrawal with this index, checks it, and sends it to the contract.\n" +
			"Any account may claim a withdrawal for the withdrawal's own address. Only that address may name another with --to.",
		RunE: func(cmd *cobra.Command, args []string) error {
			index, err := withdrawalIndex(args[0])
			if err != nil {
				return err
			}
			var recipient *[20]byte
			if to != "" {
				recipient = new([20]byte)
				if err := addressFlag("--to", to, recipient); err != nil {
					return err
				}
			}
			return w.run(cmd.Context(), a, func(ctx context.Context, x *wallet) error {
				claim, err := proveWithdrawal(ctx, a.remote, index, batch)
				if err != nil {
					return err
				}
				if recipient == nil {
					recipient = (*[20]byte)(&claim.Withdrawal.Address)
				}
				return sendClaim(ctx, a.output, x, &claim, *recipient)
			})
		},
	}
	w.add(c)
	c.Flags().Uint64Var(&batch, "batch", 0, "batch of the withdrawal, from its receipt; needed only if the replica does not know it")
	c.Flags().StringVar(&to, "to", "", "address to pay to; by default the withdrawal's own")
	return c
}

func sendClaim(ctx context.Context, out *output, x *wallet, claim *client.Claim, to [20]byte) error {
	paid, err := x.contract.IsClaimed(ctx, claim.Withdrawal.Index, layer1.Latest)
	if err != nil {
		return err
	}
	if paid {
		return fmt.Errorf("withdrawal %d: it is paid already", claim.Withdrawal.Index)
	}
	out.progress("withdrawal %d: %d units of asset %d to %s", claim.Withdrawal.Index, claim.Withdrawal.Amount, claim.Withdrawal.Asset, addressText(to))
	receipt, err := x.contract.Claim(ctx, x.signer, claim.Header, claim.Withdrawal, claim.Proof, to)
	if err != nil {
		return err
	}
	doc := map[string]any{
		"index": claim.Withdrawal.Index, "batch": claim.Header.Number, "block": receipt.Block,
		"transaction": "0x" + hex.EncodeToString(receipt.TxHash[:]), "paid_to": addressText(to),
	}
	return out.print(doc, func(w io.Writer) {
		row(w, "withdrawal", claim.Withdrawal.Index)
		row(w, "batch", claim.Header.Number)
		row(w, "asset", claim.Withdrawal.Asset)
		row(w, "amount", claim.Withdrawal.Amount)
		row(w, "paid to", addressText(to))
		row(w, "L1 block", receipt.Block)
		row(w, "transaction", doc["transaction"])
	})
}

func proveWithdrawal(ctx context.Context, rem *remote, index, batch uint64) (client.Claim, error) {
	return obtain(ctx, rem, func(ctx context.Context, c *client.Client) (client.Claim, error) {
		return c.ProveWithdrawal(ctx, index, batch)
	})
}

func withdrawalIndex(s string) (uint64, error) {
	n, err := strconv.ParseUint(s, 10, 64)
	if err != nil {
		return 0, usage("%q is not a withdrawal's index", s)
	}
	return n, nil
}

func newWithdrawals(a *app) *cobra.Command {
	return group("withdrawals", "List withdrawals, or prove one for a claim on L1", newWithdrawalsList(a), newWithdrawalsProve(a))
}

func newWithdrawalsList(a *app) *cobra.Command {
	var address string
	var first uint64
	var limit uint32
	c := &cobra.Command{
		Use: "list", Short: "List withdrawals with the furthest head that reached each", Args: noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			req := &pb.ListWithdrawalsRequest{First: first, Limit: limit}
			if address != "" {
				req.Address = make([]byte, 20)
				if err := addressFlag("--address", address, (*[20]byte)(req.GetAddress())); err != nil {
					return err
				}
			}
			resp, err := ask(cmd.Context(), a.remote, pb.NewVerifyServiceClient, pb.VerifyServiceClient.ListWithdrawals, req)
			if err != nil {
				return err
			}
			return a.print(document(resp), func(w io.Writer) {
				row(w, "WITHDRAWAL", "ASSET", "AMOUNT", "ADDRESS", "BATCH", "HEAD")
				for _, x := range resp.GetWithdrawals() {
					row(w, x.GetIndex(), x.GetAsset(), x.GetAmount(), "0x"+hex.EncodeToString(x.GetAddress()), dashZero(x.GetBatch()), nameOf(x.GetHead()))
				}
			})
		},
	}
	c.Flags().StringVar(&address, "address", "", "only withdrawals to this L1 address")
	c.Flags().Uint64Var(&first, "first", 0, "from this index on")
	c.Flags().Uint32Var(&limit, "limit", 100, "most withdrawals to list")
	return c
}

func newWithdrawalsProve(a *app) *cobra.Command {
	var batch uint64
	c := &cobra.Command{
		Use: "prove WITHDRAWAL", Short: "Print the arguments of the contract's claim", Args: exactArgs("WITHDRAWAL"),
		RunE: func(cmd *cobra.Command, args []string) error {
			index, err := withdrawalIndex(args[0])
			if err != nil {
				return err
			}
			claim, err := proveWithdrawal(cmd.Context(), a.remote, index, batch)
			if err != nil {
				return err
			}
			return printClaim(a.output, &claim)
		},
	}
	c.Flags().Uint64Var(&batch, "batch", 0, "batch of the withdrawal, from its receipt; needed only if the replica does not know it")
	return c
}

func printClaim(out *output, claim *client.Claim) error {
	header, x, p := hex.EncodeToString(claim.Header.Append(nil)), &claim.Withdrawal, &claim.Proof
	siblings := make([]string, len(p.Siblings))
	for i := range p.Siblings {
		siblings[i] = hex.EncodeToString(p.Siblings[i][:])
	}
	doc := map[string]any{
		"batch": claim.Header.Number, "head": nameOf(claim.Head), "header": header,
		"withdrawal": map[string]any{"index": x.Index, "asset": x.Asset, "account": hex.EncodeToString(x.Address[:]), "amount": x.Amount},
		"proof":      map[string]any{"position": p.Position, "count": p.Count, "siblings": siblings},
	}
	return out.print(doc, func(w io.Writer) {
		row(w, "withdrawal", x.Index)
		row(w, "asset", x.Asset)
		row(w, "amount", x.Amount)
		row(w, "account", hex.EncodeToString(x.Address[:]))
		row(w, "batch", claim.Header.Number)
		row(w, "head", nameOf(claim.Head))
		row(w, "header", header)
		row(w, "position", fmt.Sprintf("%d of %d", p.Position, p.Count))
		for _, s := range siblings {
			row(w, "sibling", s)
		}
		row(w, "the contract pays the withdrawal once the batch is verified on L1")
	})
}
