package batchcmd

import (
	"context"
	"encoding/hex"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/literal"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/remote"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

func newAnchor(a *app.App) *cobra.Command {
	return cli.Group("anchor", "List L1 transactions in flight, show one, send it again or cancel it",
		newAnchorList(a), newAnchorShow(a), newAnchorRetry(a), newAnchorCancel(a))
}

// listAnchors asks any replica, because all replicas have the same anchors in flight.
func listAnchors(ctx context.Context, rem *remote.Cluster) (*pb.ListAnchorsResponse, error) {
	return remote.Ask(ctx, rem, pb.NewAdminServiceClient, pb.AdminServiceClient.ListAnchors, &pb.ListAnchorsRequest{})
}

func newAnchorList(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use: "list", Short: "List L1 transactions whose block is not finalized", Args: cli.NoArgs,
		Annotations: cli.Traits(cli.OnlyReads),
		RunE: func(cmd *cobra.Command, _ []string) error {
			resp, err := listAnchors(cmd.Context(), a.Cluster)
			if err != nil {
				return err
			}
			return a.Print(output.Document(resp), func(w io.Writer) {
				output.Row(w, "KIND", "NONCE", "BATCHES", "STATUS", "ATTEMPTS", "AGE", "L1 BLOCK", "TRANSACTION")
				for _, x := range resp.GetAnchors() {
					output.Row(w, output.NameOf(x.GetKind()), x.GetNonce(), anchorBatches(x),
						anchorStatus(x), len(x.GetAttempts()),
						time.Since(time.UnixMilli(x.GetIntentTimeMs())).Round(time.Second), output.DashZero(x.GetBlock()), output.ShortHash(anchorTx(x)))
				}
				if len(resp.GetAnchors()) == 0 {
					output.Row(w, "nothing is in flight")
				}
			})
		},
	}
}

func anchorStatus(x *pb.InFlightAnchor) string {
	text := output.NameOf(x.GetStatus())
	if x.GetStale() {
		text += ", rolled back"
	}
	if at := x.GetAttempts(); x.GetStatus() == pb.AnchorStatus_ANCHOR_STATUS_PENDING && len(at) > 0 && at[len(at)-1].GetCancel() {
		text += ", being cancelled"
	}
	return text
}

func anchorBatches(x *pb.InFlightAnchor) string {
	if x.GetFirstBatch() == 0 {
		return "none"
	}
	return fmt.Sprintf("%d-%d", x.GetFirstBatch(), x.GetLastBatch())
}

// anchorTx returns the hash of the transaction that landed, or else of the newest attempt.
func anchorTx(x *pb.InFlightAnchor) []byte {
	if len(x.GetTxHash()) > 0 {
		return x.GetTxHash()
	}
	if at := x.GetAttempts(); len(at) > 0 {
		return at[len(at)-1].GetTxHash()
	}
	return nil
}

// anchorArgs reads the arguments KIND NONCE.
func anchorArgs(args []string) (pb.AnchorKind, uint64, error) {
	value, ok := pb.AnchorKind_value["ANCHOR_KIND_"+strings.ToUpper(args[0])]
	if !ok || value == 0 {
		return 0, 0, exitcode.Usagef("KIND is %q; must be commit or verify", args[0])
	}
	nonce, err := literal.Uint(args[1], 64)
	if err != nil {
		return 0, 0, exitcode.Usagef("NONCE is %q; must be a number, as `holdfast batch anchor list` shows it", args[1])
	}
	return pb.AnchorKind(value), nonce, nil
}

func newAnchorShow(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use: "show KIND NONCE", Short: "Show one transaction with all its attempts and its estimate (KIND: commit or verify)", Args: cli.ExactArgs(
			"KIND", "NONCE"),
		Annotations: cli.Traits(cli.OnlyReads),
		RunE: func(cmd *cobra.Command, args []string) error {
			kind, nonce, err := anchorArgs(args)
			if err != nil {
				return err
			}
			resp, err := listAnchors(cmd.Context(), a.Cluster)
			if err != nil {
				return err
			}
			i := slices.IndexFunc(resp.GetAnchors(), func(x *pb.InFlightAnchor) bool { return x.GetKind() == kind && x.GetNonce() == nonce })
			if i < 0 {
				return exitcode.NotFoundf("no %s anchor in flight has nonce %d: it is final already or never existed; "+
					"see `holdfast batch anchor list`", args[0], nonce)
			}
			return printAnchor(a.Printer, resp.GetAnchors()[i])
		},
	}
}

func printAnchor(out *output.Printer, x *pb.InFlightAnchor) error {
	doc := output.Document(x)
	gas := estimatedGas(x)
	doc["estimated_gas"] = gas
	return out.Print(doc, func(w io.Writer) {
		output.Row(w, "anchor",
			fmt.Sprintf("%s of batches %s, nonce %d", output.NameOf(x.GetKind()), anchorBatches(x), x.GetNonce()))
		output.Row(w, "account", "0x"+hex.EncodeToString(x.GetAccount()))
		output.Row(w, "epoch", x.GetEpoch())
		output.Row(w, "status", anchorStatus(x))
		output.Row(w, "intent", output.TimeText(x.GetIntentTimeMs()))
		output.Row(w, "estimated gas", fmt.Sprint(output.DashZero(gas), " at Amsterdam's prices"))
		if x.GetBlock() > 0 {
			output.Row(w, "L1 block", fmt.Sprintf("%d %s", x.GetBlock(), hex.EncodeToString(x.GetBlockHash())))
		}
		if x.GetReason() != "" {
			output.Row(w, "failed", x.GetReason())
		}
		for i, at := range x.GetAttempts() {
			what := "content"
			if at.GetCancel() {
				what = "uses the nonce only"
			}
			if at.GetStale() {
				what += ", rolled back"
			}
			output.Row(w, "attempt "+strconv.Itoa(i+1), hex.EncodeToString(at.GetTxHash())+" ("+what+")")
		}
	})
}

// estimatedGas returns the gas estimate of the newest attempt that carries batches, or 0 if there is none.
func estimatedGas(x *pb.InFlightAnchor) uint64 {
	kind := cursor.Commit
	if x.GetKind() == pb.AnchorKind_ANCHOR_KIND_VERIFY {
		kind = cursor.Verify
	}
	for _, at := range slices.Backward(x.GetAttempts()) {
		if !at.GetCancel() && x.GetFirstBatch() > 0 {
			e, err := layer1.EstimateAnchor(kind, x.GetFirstBatch(), int(x.GetLastBatch()-x.GetFirstBatch()+1), at.GetRawTx())
			if err == nil {
				return e.Gas
			}
		}
	}
	return 0
}

func newAnchorRetry(a *app.App) *cobra.Command {
	return newAnchorOrder(a, "retry", "Send a pending transaction again at once, at its nonce and with higher fees",
		`Retry replaces a pending transaction by one with the same content and higher fees.
The leader does this by itself after some blocks. Retry refuses transactions that
are in a block, cancelled or rolled back. It also refuses at the fee caps and while
anchoring is halted.`,
		func(ctx context.Context, c *client.Client, kind pb.AnchorKind, nonce uint64, reason string) (*pb.InFlightAnchor, error) {
			req := &pb.RetryAnchorRequest{Kind: kind, Nonce: nonce, Reason: reason}
			resp, err := client.Order(ctx, c, pb.NewAdminServiceClient, pb.AdminServiceClient.RetryAnchor, req)
			return resp.GetAnchor(), err
		})
}

func newAnchorCancel(a *app.App) *cobra.Command {
	return newAnchorOrder(a, "cancel", "Replace a pending transaction by one that only uses its nonce",
		`Cancel replaces a pending transaction by one that does nothing, at the same nonce.
L1 decides which of the two lands. The batches go out again at a later nonce, unless
anchoring is halted. Cancel refuses transactions that are in a block or already being
cancelled.`,
		func(ctx context.Context, c *client.Client, kind pb.AnchorKind, nonce uint64, reason string) (*pb.InFlightAnchor, error) {
			req := &pb.CancelAnchorRequest{Kind: kind, Nonce: nonce, Reason: reason}
			resp, err := client.Order(ctx, c, pb.NewAdminServiceClient, pb.AdminServiceClient.CancelAnchor, req)
			return resp.GetAnchor(), err
		})
}

func newAnchorOrder(a *app.App, use, short, long string,
	call func(ctx context.Context, c *client.Client, kind pb.AnchorKind, nonce uint64, reason string) (*pb.InFlightAnchor, error),
) *cobra.Command {
	var reason string
	c := &cobra.Command{
		Use: use + " KIND NONCE", Short: short + " (KIND: commit or verify)", Long: long + "\nThe leader runs the command, and the audit trail keeps the reason.",
		Args: cli.ExactArgs("KIND", "NONCE"),
		RunE: func(cmd *cobra.Command, args []string) error {
			kind, nonce, err := anchorArgs(args)
			if err != nil {
				return err
			}
			if strings.TrimSpace(reason) == "" {
				return exitcode.Usagef("--reason must say why; the audit trail keeps it")
			}
			x, err := remote.Obtain(cmd.Context(), a.Cluster,
				func(ctx context.Context, c *client.Client) (*pb.InFlightAnchor, error) {
					return call(ctx, c, kind, nonce, reason)
				})
			if err != nil {
				return err
			}
			return printAnchor(a.Printer, x)
		},
	}
	c.Flags().StringVar(&reason, "reason", "", "why; kept in the audit trail")
	return c
}
