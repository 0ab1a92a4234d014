package main

// Claim signs with a key file, so it is for development. A wallet claims with the proof that `withdrawals prove` prints.

import (
	"context"
	"encoding/hex"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/rpc/client"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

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
