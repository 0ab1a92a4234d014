package claimcmd

import (
	"context"
	"encoding/hex"
	"fmt"
	"io"
	"strconv"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/proto"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/arg"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/history"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/literal"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/onchain"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/remote"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

func newWithdrawalsList(a *app.App) *cobra.Command {
	var address string
	var first, account uint64
	var limit uint32
	c := &cobra.Command{
		Use: "list", Short: "List withdrawals with the furthest head that reached each, and whether it is paid",
		Args:        cli.NoArgs,
		Annotations: cli.Traits(cli.OnlyReads),
		Long: "List prints the withdrawals of all sealed batches, the oldest first. It says so if the open batch has\n" +
			"transitions, whose withdrawals appear once it is sealed.",
		RunE: func(cmd *cobra.Command, _ []string) error {
			req := &pb.ListWithdrawalsRequest{First: first, Limit: limit, AskL1: true}
			if cmd.Flags().Changed("account") {
				req.Account = &account
			}
			if address != "" {
				req.Address = make([]byte, 20)
				if err := arg.Address("--address", address, (*[20]byte)(req.GetAddress())); err != nil {
					return err
				}
			}
			resp, err := listWithdrawals(cmd.Context(), a, req)
			if err != nil {
				return err
			}
			err = a.Print(output.Document(resp), func(w io.Writer) {
				names := a.Shown(cmd.Context())
				head := a.HeadNamer(cmd.Context())
				output.Row(w, "WITHDRAWAL", "ASSET", "AMOUNT", "ADDRESS", "BATCH", "HEAD", "PAID", "ACCOUNT")
				for _, x := range resp.GetWithdrawals() {
					paid, debited := "-", "-"
					if x.Account != nil {
						debited = strconv.FormatUint(x.GetAccount(), 10)
					}
					if x.Paid != nil {
						paid = output.YesNo(x.GetPaid())
					}
					asset := names.Asset(x.GetAsset())
					output.Row(w, x.GetIndex(), asset, asset.Format(x.GetAmount()),
						"0x"+hex.EncodeToString(x.GetAddress()),
						output.DashZero(x.GetBatch()), head(x.GetHead()), paid, debited)
				}
			})
			if err == nil && resp.L1Error != nil {
				err = fmt.Errorf("the list is incomplete, because L1 does not say which are paid: %s", resp.GetL1Error())
			}
			return err
		},
	}
	c.Flags().StringVar(&address, "address", "", "only withdrawals to this L1 address")
	c.Flags().Uint64Var(&account, "account", 0, "only withdrawals that debited this account")
	c.Flags().Uint64Var(&first, "first", 0, "from this index on")
	c.Flags().Uint32Var(&limit, "limit", 0, "most withdrawals to list (default: all)")
	return c
}

// listWithdrawals returns all pages as one answer. An operator looks for a theft here, which is among the newest.
func listWithdrawals(
	ctx context.Context, a *app.App, req *pb.ListWithdrawalsRequest,
) (*pb.ListWithdrawalsResponse, error) {
	all := &pb.ListWithdrawalsResponse{}
	return all, a.WithClient(ctx, func(ctx context.Context, c *client.Client) error {
		status, err := client.Ask(ctx, c, pb.NewAdminServiceClient, pb.AdminServiceClient.Status, &pb.StatusRequest{})
		if open := status.GetOpenBatch().GetTransitions(); err == nil && open > 0 {
			a.Progress("%d transitions are not sealed yet, and their withdrawals are not listed: "+
				"`holdfast batch synchronize --until sealed` seals them", open)
		}
		return remote.EachWithdrawalPage(ctx, c, req, func(page *pb.ListWithdrawalsResponse) error {
			proto.Merge(all, page)
			all.Next = page.Next
			return nil
		})
	})
}

func newWithdrawalsProve(a *app.App) *cobra.Command {
	var chain onchain.Flags
	var data history.Flags
	var batch uint64
	c := &cobra.Command{
		Use: "prove WITHDRAWAL", Short: "Print the arguments of the contract's claim",
		Args:        cli.ExactArgs("WITHDRAWAL"),
		Annotations: cli.Traits(cli.TakesCluster, cli.OnlyReads),
		Long: "Prove asks the server at --endpoints. If none answers and the L1 is named, it makes the proof\n" +
			"from L1 and its data, as `holdfast claim` does.",
		RunE: func(cmd *cobra.Command, args []string) error {
			index, err := withdrawalIndex(args[0])
			if err != nil {
				return err
			}
			claim, err := history.ProveWithdrawal(cmd.Context(), a, &data, &chain, index, batch)
			if err == nil && chain.Named() {
				err = history.CheckAgainstL1(cmd.Context(), a, &chain, &claim)
			}
			if err != nil {
				return err
			}
			return printClaim(cmd.Context(), a, &claim)
		},
	}
	chain.Add(c.Flags(), true)
	data.AddFallback(c.Flags())
	c.Flags().Uint64Var(&batch, "batch", 0, batchOfWithdrawalHelp)
	return c
}

func withdrawalIndex(s string) (uint64, error) {
	n, err := literal.Uint(s, 64)
	if err != nil {
		return 0, exitcode.Usagef("%q is not a withdrawal's index", s)
	}
	return n, nil
}

func printClaim(ctx context.Context, a *app.App, claim *client.Claim) error {
	header, x, p := hex.EncodeToString(claim.Header.Append(nil)), &claim.Withdrawal, &claim.Proof
	siblings := make([]string, len(p.Siblings))
	for i := range p.Siblings {
		siblings[i] = hex.EncodeToString(p.Siblings[i][:])
	}
	doc := map[string]any{
		"batch": claim.Header.Number, "head": output.NameOf(claim.Head), "header": header,
		"withdrawal": map[string]any{"index": x.Index, "asset": x.Asset, "account": hex.EncodeToString(x.Address[:]), "amount": x.Amount},
		"proof":      map[string]any{"position": p.Position, "count": p.Count, "siblings": siblings},
	}
	return a.Print(doc, func(w io.Writer) {
		output.Row(w, "withdrawal", x.Index)
		output.Row(w, "asset", x.Asset)
		output.Row(w, "amount", x.Amount)
		output.Row(w, "account", hex.EncodeToString(x.Address[:]))
		output.Row(w, "batch", claim.Header.Number)
		if claim.Head == pb.Head_HEAD_PROVEN && !*a.Asked { // no server has answered
			output.Row(w, "head", "proven (verified on L1; only a replica can say whether that took a proof)")
		} else {
			output.Row(w, "head", a.HeadNamer(ctx)(claim.Head))
		}
		output.Row(w, "header", header)
		output.Row(w, "position", fmt.Sprintf("%d of %d", p.Position, p.Count))
		for _, s := range siblings {
			output.Row(w, "sibling", s)
		}
		output.Row(w, "the contract pays the withdrawal once the batch is verified on L1")
	})
}
