package proofcmd

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/remote"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

func newProofQueue(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use: "queue", Short: "Show the batches that wait for a proof, with the provers that lease them",
		Args:        cli.NoArgs,
		Annotations: cli.Traits(cli.OnlyReads),
		Long:        "Queue asks the leader. The list of provers and their counts begin anew with each leader.",
		RunE: func(cmd *cobra.Command, _ []string) error {
			resp, err := remote.Obtain(cmd.Context(), a.Cluster,
				func(ctx context.Context, c *client.Client) (*pb.ProofQueueResponse, error) {
					return c.ProofQueue(ctx)
				})
			if err != nil {
				return err
			}
			return a.Print(output.Document(resp), func(w io.Writer) { queueTable(w, resp) })
		},
	}
}

func queueTable(w io.Writer, q *pb.ProofQueueResponse) {
	output.Row(w, "proofs", cmp.Or(config.Caveat(q.GetProofPolicy()), q.GetProofPolicy()))
	if q.GetProofPolicy() == config.ProofsExecution {
		return
	}
	output.Row(w, "leader", fmt.Sprintf("%s, term %d", q.GetLeader(), q.GetTerm()))
	output.Row(w, "waiting", q.GetWaitingTotal())
	output.Row(w, "proved, not verified on L1", q.GetProved())
	if q.GetGraceMs() > 0 {
		output.Row(w, "kept for resuming workers", milliseconds(q.GetGraceMs()))
	}
	_, _ = fmt.Fprintln(w)
	output.Row(w, "BATCH", "HEADER", "AGE", "PROVER", "HELD", "EXPIRES IN", "FAILURES")
	for _, x := range q.GetWaiting() {
		holder, held, expires := "-", "-", "-"
		if x.GetProver() != "" {
			holder = strings.Join(append([]string{x.GetProver()}, x.GetOtherProvers()...), ",")
			held, expires = milliseconds(x.GetHeldMs()), milliseconds(x.GetExpiresMs())
		}
		output.Row(w, jobBatches(x), output.ShortHash(x.GetHeaderHash()), milliseconds(x.GetAgeMs()),
			holder, held, expires, x.GetFailures())
	}
	if len(q.GetWaiting()) == 0 {
		output.Row(w, "no batch waits")
	}
	_, _ = fmt.Fprintln(w)
	output.Row(w, "PROVER", "LEASES", "PROVED", "INVALID", "MALFORMED", "EXPIRED", "BACK-OFF", "FAILED")
	for _, p := range q.GetProvers() {
		output.Row(w, p.GetProver(), p.GetLeases(), p.GetProved(), p.GetRefusedInvalid(),
			p.GetRefusedMalformed(), p.GetExpired(),
			milliseconds(p.GetBackoffMs()), p.GetFailed())
	}
	if len(q.GetProvers()) == 0 {
		output.Row(w, "no prover has asked this leader for a batch")
	}
	troubleRows(w, q.GetWaiting())
}

// troubleRows lists the jobs that are overdue or have failed.
func troubleRows(w io.Writer, jobs []*pb.QueuedProof) {
	header := sync.OnceFunc(func() {
		_, _ = fmt.Fprintln(w)
		output.Row(w, "JOB", "TROUBLE")
	})
	for _, x := range jobs {
		if x.GetOverdue() {
			header()
			output.Row(w, "batch "+jobBatches(x), "overdue")
		}
		if x.GetLastFailure() != "" {
			header()
			output.Row(w, "batch "+jobBatches(x), "last failure: "+x.GetLastFailure())
		}
	}
}

// jobBatches formats the batches of a job: "7", or "7-12".
func jobBatches(x *pb.QueuedProof) string {
	if x.GetFirstBatch() == 0 {
		return strconv.FormatUint(x.GetBatch(), 10)
	}
	return fmt.Sprintf("%d-%d", x.GetFirstBatch(), x.GetBatch())
}

func newProofRevoke(a *app.App) *cobra.Command {
	var batch uint64
	c := &cobra.Command{
		Use: "revoke", Short: "Take a job away from its provers, so that another one gets it", Args: cli.NoArgs,
		Long: `Revoke ends the leases on the job that contains a batch. Their workers stop proving at their
next keepalive, and their provers get no job for the time of zkvm.lease.`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if batch == 0 {
				return exitcode.Usagef("--batch must name a batch of the job; `holdfast proof queue` lists them")
			}
			var resp *pb.RevokeLeasesResponse
			err := a.WithClient(cmd.Context(), func(ctx context.Context, c *client.Client) (err error) {
				resp, err = c.RevokeLeases(ctx, batch)
				return err
			})
			if err != nil {
				return err
			}
			return a.Print(output.Document(resp), func(w io.Writer) {
				output.Row(w, "revoked from",
					cmp.Or(strings.Join(resp.GetProvers(), ", "), "nobody: the job has no lease"))
			})
		},
	}
	c.Flags().Uint64Var(&batch, "batch", 0, "any batch of the job")
	return c
}

// milliseconds formats a time in milliseconds for people.
func milliseconds(ms uint64) string {
	if ms == 0 {
		return "-"
	}
	d := time.Duration(ms) * time.Millisecond
	if d > 10*time.Second {
		d = d.Round(time.Second)
	}
	return d.String()
}
