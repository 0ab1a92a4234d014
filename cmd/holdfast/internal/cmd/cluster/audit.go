package clustercmd

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/poll"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/remote"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// followInterval is the time between two requests of --follow.
const followInterval = time.Second

func newAudit(a *app.App) *cobra.Command {
	var after uint64
	var limit uint32
	var follow bool
	c := &cobra.Command{
		Use: "audit", Short: "Show the replicated audit trail: administrative calls and events of the layers",
		Args:        cli.NoArgs,
		Annotations: cli.Traits(cli.OnlyReads),
		Long: "Audit shows each call of an administrative method with its caller (kind operator), and then how it ended (kind\n" +
			"outcome: done, failed or unknown). A call has no outcome if its replica died or found no leader. Audit also shows each halt, rollback,\n" +
			"reorganization, verdict and other event that the cluster recorded. The archive keeps the older entries. The digest\n" +
			"covers all entries ever made, and is the same on every replica. With --follow the command prints new entries until it\n" +
			"is interrupted. As JSON these are one entry a line.",
		RunE: func(cmd *cobra.Command, _ []string) error {
			if follow {
				return followAudit(cmd.Context(), a, after)
			}
			resp, err := readAudit(cmd.Context(), a, after, limit)
			if resp == nil {
				return err
			}
			return errors.Join(err, a.Print(output.Document(resp), func(w io.Writer) {
				auditRows(w, resp.GetEntries(), true)
				output.Row(w)
				output.Row(w, strconv.FormatUint(resp.GetCount(), 10)+" entries ever made",
					"digest "+hex.EncodeToString(resp.GetDigest()))
			}))
		},
	}
	c.Flags().Uint64Var(&after, "after", 0, "only entries after this number")
	c.Flags().Uint32Var(&limit, "limit", 0, "most entries to show, the oldest first; 0 for all that the cluster keeps")
	c.Flags().BoolVar(&follow, "follow", false, "print new entries until interrupted")
	return c
}

// readAudit reads the trail page by page. If the archive fails, it returns what the replica keeps, with an error.
func readAudit(ctx context.Context, a *app.App, after uint64, limit uint32) (*pb.AuditResponse, error) {
	var all []*pb.AuditEntry
	var leftOut error
	for req := (&pb.AuditRequest{After: after, Limit: limit, Archived: true}); ; {
		resp, err := remote.Ask(ctx, a.Cluster, pb.NewAuditServiceClient, pb.AuditServiceClient.Audit, req)
		if wire.ErrorDetails(err).Reason == wire.ReasonRefused && req.GetArchived() {
			leftOut = fmt.Errorf("entries are left out: %w", err)
			req.Archived = false
			continue
		}
		if err != nil {
			return nil, err
		}
		page := resp.GetEntries()
		all = append(all, page...)
		if len(page) == 0 || page[len(page)-1].GetNumber() == resp.GetCount() || len(all) == int(limit) {
			resp.Entries = all
			return resp, leftOut
		}
		req.After = page[len(page)-1].GetNumber()
		if limit > 0 {
			req.Limit = limit - uint32(len(all))
		}
	}
}

// followAudit returns nil when its context ends.
func followAudit(ctx context.Context, a *app.App, after uint64) error {
	for first := true; ; first = false {
		resp, err := readAudit(ctx, a, after, 0)
		if ctx.Err() != nil {
			return nil //nolint:nilerr // an interrupt is how following ends
		}
		if resp == nil {
			return err
		}
		if err != nil { // new entries come from the replica, so following continues
			a.Progress("%v", err)
		}
		if err := printAuditLines(a.Printer, resp.GetEntries(), first); err != nil {
			return err
		}
		if n := len(resp.GetEntries()); n > 0 {
			after = resp.GetEntries()[n-1].GetNumber()
		}
		poll.Pause(ctx, followInterval) // after an interrupt the next request fails at once
	}
}

func printAuditLines(out *output.Printer, entries []*pb.AuditEntry, heading bool) error {
	if out.Format == "json" {
		for _, e := range entries {
			if err := out.PrintCompact(output.Document(e)); err != nil {
				return err
			}
		}
		return nil
	}
	return output.Tabulate(out.Stdout, func(w io.Writer) { auditRows(w, entries, heading) })
}

func auditRows(w io.Writer, entries []*pb.AuditEntry, heading bool) {
	if heading {
		output.Row(w, "NUMBER", "TIME", "KIND", "BATCH", "SUBJECT", "DETAIL")
	}
	for _, e := range entries {
		at := "-"
		if e.GetTimeMs() > 0 {
			at = time.UnixMilli(e.GetTimeMs()).UTC().Format(time.RFC3339)
		}
		output.Row(w, e.GetNumber(), at, e.GetKind(), output.DashZero(e.GetBatch()), e.GetSubject(), e.GetDetail())
	}
}
