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

// resultOf runs an operation that reports its progress and ends with a result. It may take as long as wait.
func resultOf[M interface {
	GetProgress() *pb.Progress
	GetResult() *R
}, R any](ctx context.Context, a *app, wait time.Duration, run func(*client.Client, context.Context, func(M) error) error) (result *R, err error) {
	stages := stagePrinter{out: a.output}
	err = a.patient(wait).withClient(ctx, func(ctx context.Context, c *client.Client) error {
		return run(c, ctx, func(m M) error {
			stages.print(m.GetProgress())
			if r := m.GetResult(); r != nil {
				result = r
			}
			return nil
		})
	})
	return result, err
}

// progressInterval is the time between two lines about one stage.
const progressInterval = 10 * time.Second

// stagePrinter prints the progress of one operation on standard error: the beginning and the end of each stage, and a line
// every progressInterval between them.
type stagePrinter struct {
	out     *output
	stage   string // of the last line
	printed time.Time
}

func (s *stagePrinter) print(p *pb.Progress) {
	if p == nil {
		return
	}
	ended := p.GetTotal() > 0 && p.GetDone() >= p.GetTotal()
	if p.GetStage() == s.stage && !ended && time.Since(s.printed) < progressInterval {
		return
	}
	s.stage, s.printed = p.GetStage(), time.Now()
	if p.GetTotal() > 0 {
		s.out.progress("%s %d/%d: %s", p.GetStage(), p.GetDone(), p.GetTotal(), p.GetText())
		return
	}
	s.out.progress("%s: %s", p.GetStage(), p.GetText())
}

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
				return usage("--until is %q; must be sealed, executed, published, committed, proven or finalized", until)
			}
			heads, err := obtain(cmd.Context(), a.patient(wait), func(ctx context.Context, c *client.Client) (*pb.Heads, error) {
				return awaitHead(ctx, a.output, c, head)
			})
			if errors.Is(err, context.DeadlineExceeded) || status.Code(err) == codes.DeadlineExceeded {
				return notSynchronized(cmd.Context(), a.remote, until, wait)
			}
			if err != nil {
				return err
			}
			return a.print(document(heads), func(w io.Writer) { printHeads(w, heads) })
		},
	}
	c.Flags().StringVar(&until, "until", "committed", "layer to wait for: sealed, executed, published, committed, proven or finalized")
	c.Flags().DurationVar(&wait, "wait", 5*time.Minute, "how long to wait in all")
	return c
}

// notSynchronized reports how far the layers came, and which of the leader's duties fail.
func notSynchronized(ctx context.Context, rem *remote, until string, wait time.Duration) error {
	now, err := obtain(ctx, rem, func(ctx context.Context, c *client.Client) (*statusReport, error) {
		r := collectStatus(ctx, rem, c)
		return r, r.judge()
	})
	if err != nil {
		return err
	}
	h := now.layers.GetHeads()
	var text strings.Builder
	_, _ = fmt.Fprintf(&text, "not everything was %s within %s: sealed %d, executed %d, published %d, committed %d, proven %d, finalized %d",
		until, wait, h.GetSealed(), h.GetExecuted(), h.GetPublished(), h.GetCommitted(), h.GetProven(), h.GetFinalized())
	for _, r := range now.Replicas {
		for _, d := range r.reply.GetFailing() {
			_, _ = fmt.Fprintf(&text, "; duty %s fails: %s", d.GetName(), strings.ReplaceAll(d.GetError(), "\n", "; "))
		}
	}
	return fmt.Errorf("%s; the layers go on by themselves: run this command again to wait longer", text.String())
}

// layerFlag reads the name of a layer, which is any head but applied: that is no head of batches.
func layerFlag(text string) (pb.Head, bool) {
	head, ok := headNamed(text)
	return head, ok && head != pb.Head_HEAD_APPLIED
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

func printHeads(w io.Writer, h *pb.Heads) {
	row(w, "HEAD", "BATCH")
	row(w, "sealed", h.GetSealed())
	row(w, "executed", h.GetExecuted())
	row(w, "published", h.GetPublished())
	row(w, "committed", h.GetCommitted())
	row(w, "proven", h.GetProven())
	row(w, "finalized", h.GetFinalized())
}

func newVerifyLayers(a *app) *cobra.Command {
	var wait time.Duration
	c := &cobra.Command{
		Use: "layers", Short: "Have a replica compare all layers now", Args: noArgs,
		Long: "Layers compares, on the replica that answers, its state with the zkVM's, with DA, with L1 and with the other replicas'.\n" +
			"It ends with status 5 if a batch diverges, is foreign or was reverted; lag is no inconsistency.",
		RunE: func(cmd *cobra.Command, _ []string) error {
			result, err := resultOf(cmd.Context(), a, wait, (*client.Client).Verify)
			if err != nil {
				return err
			}
			err = a.print(document(result), func(w io.Writer) {
				row(w, "LAYERS", "BATCH", "VERDICT", "DETAIL")
				for _, v := range result.GetVerdicts() {
					row(w, v.GetLayers(), dashZero(v.GetBatch()), nameOf(v.GetKind()), v.GetDetail())
				}
			})
			if err == nil && !result.GetConsistent() {
				err = inconsistent("the layers differ; `holdfast reconcile --dry-run` shows what to do")
			}
			return err
		},
	}
	c.Flags().DurationVar(&wait, "wait", time.Minute, "how long to wait in all")
	return c
}

func newVerifyRecoverable(a *app) *cobra.Command {
	var wait time.Duration
	c := &cobra.Command{
		Use: "recoverable", Short: "Check whether this history could be recovered now", Args: noArgs,
		Long: "Recoverable asks every DA provider for the newest committed batches. Every recovery needs them, beside a checkpoint or L1.",
		RunE: func(cmd *cobra.Command, _ []string) error {
			result, err := resultOf(cmd.Context(), a, wait, (*client.Client).RecoverStatus)
			if err != nil {
				return err
			}
			err = a.print(document(result), func(w io.Writer) {
				row(w, "finalized on L1", result.GetFinalized())
				row(w, "committed on L1", result.GetCommitted())
				row(w, "batches checked", result.GetChecked())
				row(w, "held by no provider", numbers(result.GetMissing()))
				row(w, "held by one provider", numbers(result.GetAlone()))
				if result.GetReconciliation() > 0 {
					row(w, "last reconciliation", result.GetReconciliation(), result.GetOutcome(), result.GetDetail())
				}
			})
			if err == nil && len(result.GetMissing()) > 0 {
				err = inconsistent("no provider has batches %s: put them back into the archive from the data of a replica that still keeps them", numbers(result.GetMissing()))
			}
			return err
		},
	}
	c.Flags().DurationVar(&wait, "wait", 5*time.Minute, "how long to wait in all")
	return c
}
