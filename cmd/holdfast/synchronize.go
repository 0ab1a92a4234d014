package main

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

	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

func newSynchronize(a *app) *cobra.Command {
	var until string
	var wait time.Duration
	c := &cobra.Command{
		Use: "synchronize", Short: "Wait until every layer has the transitions that were accepted until now", Args: noArgs,
		Long: "Synchronize seals the open batch and waits until it has reached the layer of --until. The leader brings the layers there\n" +
			"by itself. The command reports when that is done, or the obstacle and how to remove it.",
		RunE: func(cmd *cobra.Command, _ []string) error {
			head, ok := layerFlag(until)
			if !ok {
				return usage("--until is %q; must be %s", until, batchHeadsText())
			}
			heads, err := obtain(cmd.Context(), a.allowing(wait), func(ctx context.Context, c *client.Client) (*pb.Heads, error) {
				return awaitHead(ctx, a.output, c, head)
			})
			if errors.Is(err, context.DeadlineExceeded) || status.Code(err) == codes.DeadlineExceeded {
				return notSynchronized(cmd.Context(), a.remote, until, wait)
			}
			if err != nil {
				return err
			}
			return a.print(document(heads), func(w io.Writer) { printHeads(w, heads, a.headNamer(cmd.Context())) })
		},
	}
	c.Flags().StringVar(&until, "until", "committed", "head to wait for: "+batchHeadsText())
	c.Flags().DurationVar(&wait, "wait", 5*time.Minute, "how long to wait in all")
	return c
}

// notSynchronized reports how far the layers came, and which of the leader's duties fail.
func notSynchronized(ctx context.Context, rem *remote, until string, wait time.Duration) error {
	now, err := obtain(ctx, rem, func(ctx context.Context, c *client.Client) (*statusReport, error) {
		r := collectStatus(ctx, rem, c)
		return r, r.checkLeader()
	})
	if err != nil {
		return err
	}
	h := now.layers.GetHeads()
	var text strings.Builder
	_, _ = fmt.Fprintf(&text, "not everything was %s within %s: sealed %d, executed %d, published %d, committed %d, proven %d, finalized %d",
		until, wait, h.GetSealed(), h.GetExecuted(), h.GetPublished(), h.GetCommitted(), h.GetProven(), h.GetFinalized())
	if now.layers.GetCores() != nil {
		_, _ = fmt.Fprintf(&text, ", attested %d", h.GetAttested())
	}
	if now.layers.GetCores().GetRequired() && h.GetAttested() < h.GetSealed() {
		text.WriteString("; anchoring waits for the trading core, and so do withdrawals and exit requests; " +
			"`holdfast config set core.required false` anchors without it")
	}
	next := "the layers continue by themselves: run this command again to wait longer"
	for _, r := range now.Replicas {
		for _, d := range r.reply.GetFailing() {
			_, _ = fmt.Fprintf(&text, "; duty %s fails: %s", d.GetName(), strings.ReplaceAll(d.GetError(), "\n", "; "))
			next = "the leader retries; if the failure lasts, `holdfast doctor` checks its causes"
		}
	}
	return fmt.Errorf("%s; %s", text.String(), next)
}

// awaitHead waits until all accepted transitions have reached a head, and prints the progress.
func awaitHead(ctx context.Context, out *output, c *client.Client, until pb.Head) (heads *pb.Heads, err error) {
	stages := stagePrinter{out: out}
	err = c.Synchronize(ctx, &pb.SynchronizeRequest{Until: until}, func(m *pb.SynchronizeResponse) error {
		stages.print(m.GetProgress())
		if m.GetHeads() != nil {
			heads = m.GetHeads()
		}
		return nil
	})
	return heads, err
}

func printHeads(w io.Writer, h *pb.Heads, name func(pb.Head) string) {
	row(w, "HEAD", "BATCH")
	row(w, "sealed", h.GetSealed())
	if h.GetAttested() > 0 {
		row(w, "attested", h.GetAttested())
	}
	row(w, "executed", h.GetExecuted())
	row(w, "published", h.GetPublished())
	row(w, "committed", h.GetCommitted())
	row(w, name(pb.Head_HEAD_PROVEN), h.GetProven())
	row(w, "finalized", h.GetFinalized())
}
