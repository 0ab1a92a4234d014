package main

import (
	"context"
	"encoding/hex"
	"fmt"
	"io"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

func newWithdrawalsList(a *app) *cobra.Command {
	var address string
	var first uint64
	var limit uint32
	c := &cobra.Command{
		Use: "list", Short: "List withdrawals with the furthest head that reached each, and whether it is paid",
		Args:        noArgs,
		Annotations: traits(onlyReads),
		RunE: func(cmd *cobra.Command, _ []string) error {
			req := &pb.ListWithdrawalsRequest{First: first, Limit: limit, AskL1: true}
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
			if resp.L1Error != nil {
				a.progress("warning: L1 does not say which are paid: %s", resp.GetL1Error())
			}
			return a.print(document(resp), func(w io.Writer) {
				names := a.shown(cmd.Context())
				head := a.headNamer(cmd.Context())
				row(w, "WITHDRAWAL", "ASSET", "AMOUNT", "ADDRESS", "BATCH", "HEAD", "PAID")
				for _, x := range resp.GetWithdrawals() {
					paid := "-"
					if x.Paid != nil {
						paid = yesNo(x.GetPaid())
					}
					asset := names.Asset(x.GetAsset())
					row(w, x.GetIndex(), asset, asset.Format(x.GetAmount()), "0x"+hex.EncodeToString(x.GetAddress()),
						dashZero(x.GetBatch()), head(x.GetHead()), paid)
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
	var chain chainFlags
	var history historyFlags
	var batch uint64
	c := &cobra.Command{
		Use: "prove WITHDRAWAL", Short: "Print the arguments of the contract's claim", Args: exactArgs("WITHDRAWAL"),
		Annotations: traits(takesCluster, onlyReads),
		Long: "Prove asks the server at --endpoints. If none answers and the L1 is named, it makes the proof\n" +
			"from L1 and its data, as `holdfast claim` does.",
		RunE: func(cmd *cobra.Command, args []string) error {
			index, err := withdrawalIndex(args[0])
			if err != nil {
				return err
			}
			claim, err := proveWithdrawal(cmd.Context(), a, &history, &chain, index, batch)
			if err == nil && chain.named() {
				err = checkAgainstL1(cmd.Context(), a, &chain, &claim)
			}
			if err != nil {
				return err
			}
			return printClaim(cmd.Context(), a, &claim)
		},
	}
	chain.add(c, true)
	history.addFallback(c)
	c.Flags().Uint64Var(&batch, "batch", 0, batchOfWithdrawalHelp)
	return c
}

func withdrawalIndex(s string) (uint64, error) {
	n, err := strconv.ParseUint(s, 10, 64)
	if err != nil {
		return 0, usage("%q is not a withdrawal's index", s)
	}
	return n, nil
}

func printClaim(ctx context.Context, a *app, claim *client.Claim) error {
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
	return a.print(doc, func(w io.Writer) {
		row(w, "withdrawal", x.Index)
		row(w, "asset", x.Asset)
		row(w, "amount", x.Amount)
		row(w, "account", hex.EncodeToString(x.Address[:]))
		row(w, "batch", claim.Header.Number)
		if claim.Head == pb.Head_HEAD_PROVEN && !*a.asked { // no server has answered
			row(w, "head", "proven (verified on L1; only a replica can say whether that took a proof)")
		} else {
			row(w, "head", a.headNamer(ctx)(claim.Head))
		}
		row(w, "header", header)
		row(w, "position", fmt.Sprintf("%d of %d", p.Position, p.Count))
		for _, s := range siblings {
			row(w, "sibling", s)
		}
		row(w, "the contract pays the withdrawal once the batch is verified on L1")
	})
}
