package verifycmd

import (
	"context"
	"encoding/hex"
	"fmt"
	"io"
	"os"
	"slices"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/encoding/protojson"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/arg"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/record"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/remote"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/units"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// atFlags name a batch, directly or as the newest of a head.
type atFlags struct {
	head  string
	batch uint64
}

func (f *atFlags) add(c *cobra.Command, head string) {
	c.Flags().StringVar(&f.head, "at", head, "use the newest batch of this head: "+arg.BatchHeadsText())
	c.Flags().Uint64Var(&f.batch, "batch", 0, "an exact batch instead of a head")
}

func (f *atFlags) value() (pb.Head, error) {
	h, ok := arg.Layer(f.head)
	if !ok {
		return 0, exitcode.Usagef("--at is %q; must be %s", f.head, arg.BatchHeadsText())
	}
	return h, nil
}

func newProve(a *app.App) *cobra.Command {
	var at atFlags
	var file string
	c := &cobra.Command{
		Use: "fetch RECORD...", Short: "Get a proof that records are, or are not, in a batch's state",
		Annotations: cli.Traits(cli.OnlyReads),
		Long: "Fetch asks a replica for a proof at a head or batch.\n" + record.Help +
			"\nWith --proof-out it also writes the proof to a file for `holdfast verify file`, " +
			"which checks it against L1.\nA replica's own word is no evidence.",
		RunE: func(cmd *cobra.Command, args []string) error {
			head, err := at.value()
			if err != nil {
				return err
			}
			s, err := record.Select(cmd.Context(), a, args)
			if err != nil {
				return err
			}
			req := &pb.ProveRequest{Head: head, Batch: at.batch, Range: s.Span, FirstOnly: s.FirstOnly}
			for _, key := range s.Keys {
				req.Keys = append(req.Keys, &pb.RecordKey{Record: &pb.RecordKey_Raw{Raw: key}})
			}
			return runProve(cmd.Context(), a, req, file)
		},
	}
	at.add(c, "sealed")
	c.Flags().StringVar(&file, "proof-out", "", "file to write the proof to")
	return c
}

func runProve(ctx context.Context, a *app.App, req *pb.ProveRequest, file string) error {
	resp, err := remote.Ask(ctx, a.Cluster, pb.NewVerifyServiceClient, pb.VerifyServiceClient.Prove, req)
	if err != nil {
		return err
	}
	p := resp.GetProof()
	if n := len(p.GetRoot()); n != 32 {
		return fmt.Errorf("%w: it came with a root of %d bytes", client.ErrProofFailed, n)
	}
	records, err := wire.CheckProof([32]byte(p.GetRoot()), p)
	if err != nil {
		return fmt.Errorf("%w under the root it came with: %w", client.ErrProofFailed, err)
	}
	if file != "" {
		b, err := protojson.MarshalOptions{Multiline: true}.Marshal(p)
		if err != nil {
			return fmt.Errorf("encode proof: %w", err)
		}
		if err := os.WriteFile(file, append(b, '\n'), 0o644); err != nil {
			return fmt.Errorf("write proof: %w", err)
		}
	}
	doc := output.Document(resp)
	doc["records"] = recordDocuments(records)
	return a.Print(doc, func(w io.Writer) {
		output.Row(w, "batch", p.GetBatch())
		output.Row(w, "root", hex.EncodeToString(p.GetRoot()))
		output.Row(w, "proof", fmt.Sprintf("%d bytes", len(p.GetEncoding())))
		recordsTable(w, a.Shown(ctx), wire.ProofRange(p), records)
		if file != "" {
			output.Row(w, "written to", file)
		}
		output.Row(w, "only the replica vouches for the root; `holdfast verify` compares it with L1")
	})
}

// recordDocument is the JSON of a proved record.
type recordDocument struct {
	Key     string `json:"key"`
	Name    string `json:"name"`
	Present bool   `json:"present"`
	Value   string `json:"value"`
}

func recordDocuments(records []wire.Record) []recordDocument {
	docs := make([]recordDocument, len(records))
	for i, r := range records {
		docs[i] = recordDocument{hex.EncodeToString(r.Key), state.KeyName(r.Key), r.Present, hex.EncodeToString(r.Value)}
	}
	return docs
}

// recordsTable prints what a proof shows. span is nil for a proof of single keys.
func recordsTable(w io.Writer, names units.Catalog, span *pb.KeyRange, records []wire.Record) {
	if span != nil {
		record.RangeTable(w, names, span, records)
	}
	for _, r := range records {
		if r.Present {
			output.Row(w, "present", record.Describe(names, r.Key, r.Value))
		} else {
			output.Row(w, "absent", state.KeyName(r.Key))
		}
		output.Row(w, "  key", hex.EncodeToString(r.Key))
	}
	if names.HasSymbols() && slices.ContainsFunc(records, func(r wire.Record) bool { return r.Present }) {
		output.Row(w, "not proved", "symbols and whole units, in parentheses: a replica states them")
	}
}
