// Package batchcmd is `holdfast batch`, which shows batches, their finality, L1 transactions and data.
package batchcmd

import (
	"encoding/hex"
	"fmt"
	"io"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/arg"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/remote"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
	"github.com/holdfast-rollup/holdfast/sync/da"
)

// New returns `holdfast batch`.
func New(a *app.App) *cobra.Command {
	return cli.Group("batch", "Show batches, their finality, L1 transactions and data",
		newBatchList(a), newBatchShow(a), newFinality(a), newSynchronize(a), newAnchor(a), newDA(a))
}

func newBatchList(a *app.App) *cobra.Command {
	var limit uint32
	var newest uint64
	c := &cobra.Command{
		Use: "list", Short: "List sealed batches, newest first, with the furthest head that reached each",
		Args:        cli.NoArgs,
		Annotations: cli.Traits(cli.OnlyReads),
		RunE: func(cmd *cobra.Command, _ []string) error {
			resp,
				err := remote.Ask(cmd.Context(), a.Cluster, pb.NewStateServiceClient, pb.StateServiceClient.ListBatches,
				&pb.ListBatchesRequest{Newest: newest, Limit: limit})
			if err != nil {
				return err
			}
			return a.Print(output.Document(resp), func(w io.Writer) {
				name := a.HeadNamer(cmd.Context())
				output.Row(w, "BATCH", "HEAD", "TRANSITIONS", "SEQUENCES", "SEALED", "ROOT", "HEADER", "L1 BLOCK")
				for _, b := range resp.GetBatches() {
					output.Row(w, b.GetNumber(), name(b.GetHead()), b.GetTransitions(),
						sequencesText(b), output.TimeText(b.GetSealTimeMs()),
						output.ShortHash(b.GetPostRoot()), output.ShortHash(b.GetHeaderHash()), output.DashZero(b.GetCommitBlock()))
				}
			})
		},
	}
	c.Flags().Uint32Var(&limit, "limit", 20, "most batches to list")
	c.Flags().Uint64Var(&newest, "newest", 0, "newest batch to list; 0 for the newest sealed")
	return c
}

func newBatchShow(a *app.App) *cobra.Command {
	var file string
	c := &cobra.Command{
		Use: "show NUMBER", Short: "Show one batch (0 or \"latest\": the newest) with its evidence on L1 and from DA",
		Args:        cli.ExactArgs("NUMBER"),
		Annotations: cli.Traits(cli.OnlyReads),
		Long: `Show prints a batch as a replica has it: its header, the places of its payload,
and the transactions that commit and verify it. A replica reads an old batch from the
archive and L1. With --config the command also asks L1 and every DA provider of that
configuration itself, and trusts no replica.`,
		RunE: func(cmd *cobra.Command, args []string) error {
			n, err := arg.BatchNumber(args[0])
			if err != nil {
				return err
			}
			resp, err := remote.Ask(cmd.Context(), a.Cluster, pb.NewStateServiceClient, pb.StateServiceClient.GetBatch,
				&pb.GetBatchRequest{Number: n})
			released := wire.ErrorDetails(err).Reason == wire.ReasonVersionReleased
			if released && file == "" && a.Context != nil {
				file = a.Context.Config
			}
			switch {
			case released && file == "":
				return exitcode.NotFoundf(
					"no replica keeps batch %d any more: read it from L1 and the archive with --config FILE", n)
			case released:
				resp = &pb.GetBatchResponse{}
			case err != nil:
				return err
			}
			var found *batchEvidence
			if file != "" {
				if found, err = askEvidence(cmd.Context(), a, file, n, resp); err != nil {
					return err
				}
			}
			doc := output.Document(resp)
			if found != nil {
				doc["evidence"] = found
			}
			err = a.Print(doc, func(w io.Writer) {
				batchTable(w, resp.GetBatch(), a.HeadNamer(cmd.Context()))
				if found != nil {
					found.table(w)
				}
			})
			if err == nil && found != nil && found.Committed && !found.Matches {
				err = exitcode.Inconsistentf("L1 holds another batch %d than the replica", resp.GetBatch().GetNumber())
			}
			return err
		},
	}
	c.Flags().StringVar(&file, "config", "", "a replica's configuration: ask its L1 and DA providers as well")
	return c
}

func batchTable(w io.Writer, b *pb.Batch, name func(pb.Head) string) {
	output.Row(w, "batch", b.GetNumber())
	output.Row(w, "head", name(b.GetHead()))
	output.Row(w, "header hash", hex.EncodeToString(b.GetHeaderHash()))
	output.Row(w, "root before", hex.EncodeToString(b.GetPreRoot()))
	output.Row(w, "root after", hex.EncodeToString(b.GetPostRoot()))
	output.Row(w, "payload hash", hex.EncodeToString(b.GetPayloadHash()))
	output.Row(w, "transitions", b.GetTransitions())
	output.Row(w, "sequences", sequencesText(b))
	output.Row(w, "first transition", output.TimeText(b.GetFirstTimeMs()))
	output.Row(w, "sealed", output.TimeText(b.GetSealTimeMs()))
	for _, d := range b.GetDa() {
		output.Row(w, "published",
			fmt.Sprintf("%s, %d bytes (%s), %s", da.ProviderID(d.GetProvider()), d.GetLength(), da.Codec(d.GetCodec()),
				hex.EncodeToString(d.GetCommitment())))
	}
	if len(b.GetCommitTx()) > 0 {
		output.Row(w, "commit transaction", hex.EncodeToString(b.GetCommitTx()))
		output.Row(w, "commit block",
			fmt.Sprintf("%d %s", b.GetCommitBlock(), hex.EncodeToString(b.GetCommitBlockHash())))
	}
	if p := b.GetProof(); p != nil {
		text := fmt.Sprintf("%s, program %s, by %s at %s",
			p.GetSystem(), hex.EncodeToString(p.GetProgram()), p.GetProver(), output.TimeText(p.GetRecordedTimeMs()))
		if p.GetFirstBatch() < p.GetLastBatch() {
			text += fmt.Sprintf(", of batches %d to %d", p.GetFirstBatch(), p.GetLastBatch())
		}
		if p.GetSystem() == config.ProofsDevelopment {
			text += " (" + config.Caveat(p.GetSystem()) + ")"
		}
		output.Row(w, "proof", text)
	}
	if len(b.GetVerifyTx()) > 0 {
		output.Row(w, "verify transaction", hex.EncodeToString(b.GetVerifyTx()))
		output.Row(w, "verify block",
			fmt.Sprintf("%d %s", b.GetVerifyBlock(), hex.EncodeToString(b.GetVerifyBlockHash())))
	}
	if len(b.GetReportedBy()) > 0 {
		output.Row(w, "root stated by", strings.Join(b.GetReportedBy(), ", "))
	}
}

func sequencesText(b *pb.Batch) string {
	return strconv.FormatUint(b.GetFirstSequence(), 10) + "-" + strconv.FormatUint(b.GetLastSequence(), 10)
}
