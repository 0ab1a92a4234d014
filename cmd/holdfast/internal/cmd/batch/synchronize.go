package batchcmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/arg"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/health"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/remote"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

func newSynchronize(a *app.App) *cobra.Command {
	var until string
	var wait time.Duration
	c := &cobra.Command{
		Use: "synchronize", Short: "Wait until every layer has the transitions that were accepted until now",
		Args: cli.NoArgs,
		Long: "Synchronize seals the open batch and waits until it has reached the layer of --until.\n" +
			"The leader skips its usual waits for the commits and proofs which that layer needs. The\n" +
			"command reports when that is done, or the obstacle and how to remove it.",
		RunE: func(cmd *cobra.Command, _ []string) error {
			head, ok := arg.Layer(until)
			if !ok {
				return exitcode.Usagef("--until is %q; must be %s", until, arg.BatchHeadsText())
			}
			heads, err := remote.Obtain(cmd.Context(), a.Allowing(wait),
				func(ctx context.Context, c *client.Client) (*pb.Heads, error) {
					return remote.AwaitHead(ctx, a.Printer, c, head)
				})
			if errors.Is(err, context.DeadlineExceeded) || status.Code(err) == codes.DeadlineExceeded {
				return notSynchronized(cmd.Context(), a.Cluster, until, wait)
			}
			if err != nil {
				return err
			}
			return a.Print(output.Document(heads),
				func(w io.Writer) { printHeads(w, heads, a.HeadNamer(cmd.Context())) })
		},
	}
	c.Flags().StringVar(&until, "until", "committed", "head to wait for: "+arg.BatchHeadsText())
	c.Flags().DurationVar(&wait, "wait", 5*time.Minute, "how long to wait in all")
	return c
}

// notSynchronized reports how far the layers came, and which of the leader's duties fail.
func notSynchronized(ctx context.Context, rem *remote.Cluster, until string, wait time.Duration) error {
	now, err := remote.Obtain(ctx, rem, func(ctx context.Context, c *client.Client) (*health.Report, error) {
		r := health.Collect(ctx, rem, c)
		return r, r.CheckLeader()
	})
	if err != nil {
		return err
	}
	h := now.LayersReply.GetHeads()
	var text strings.Builder
	_, _ = fmt.Fprintf(&text, "not everything was %s within %s: sealed %d, executed %d, published %d, committed %d, proven %d, finalized %d",
		until, wait, h.GetSealed(), h.GetExecuted(), h.GetPublished(), h.GetCommitted(), h.GetProven(), h.GetFinalized())
	if now.LayersReply.GetCores() != nil {
		_, _ = fmt.Fprintf(&text, ", attested %d", h.GetAttested())
	}
	if now.LayersReply.GetCores().GetRequired() && h.GetAttested() < h.GetSealed() {
		text.WriteString("; anchoring waits for the trading core, and so do withdrawals and exit requests; " +
			"`holdfast config set core.required false` anchors without it")
	}
	next := "the layers continue by themselves: run this command again to wait longer"
	for _, r := range now.Replicas {
		for _, d := range r.Reply.GetFailing() {
			_, _ = fmt.Fprintf(&text, "; duty %s fails: %s", d.GetName(), strings.ReplaceAll(d.GetError(), "\n", "; "))
			next = "the leader retries; if the failure lasts, `holdfast doctor` checks its causes"
		}
	}
	return fmt.Errorf("%s; %s", text.String(), next)
}

func printHeads(w io.Writer, h *pb.Heads, name func(pb.Head) string) {
	output.Row(w, "HEAD", "BATCH")
	output.Row(w, "sealed", h.GetSealed())
	if h.GetAttested() > 0 {
		output.Row(w, "attested", h.GetAttested())
	}
	output.Row(w, "executed", h.GetExecuted())
	output.Row(w, "published", h.GetPublished())
	output.Row(w, "committed", h.GetCommitted())
	output.Row(w, name(pb.Head_HEAD_PROVEN), h.GetProven())
	output.Row(w, "finalized", h.GetFinalized())
}
