// Package verifycmd is `holdfast verify`, which checks records and batches against L1, and the layers against each
// other.
package verifycmd

import (
	"context"
	"encoding/hex"
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/encoding/protojson"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/arg"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/record"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/remote"
	"github.com/holdfast-rollup/holdfast/fsm/textfile"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
	"github.com/holdfast-rollup/holdfast/sync/layer1/anchor"
)

// TrustedL1Flags name the L1 that the caller trusts.
type TrustedL1Flags struct {
	urls     []string
	contract string
	chainID  uint64
	level    string
	quorum   int
}

// Add adds the flags to a command.
func (f *TrustedL1Flags) Add(c *cobra.Command) {
	c.Flags().StringSliceVar(&f.urls, "l1", nil, "L1 JSON-RPC URLs that you trust (URL, env:NAME or file:PATH)")
	c.Flags().IntVar(&f.quorum, "l1-quorum", 0, "how many of those URLs must agree (default: a majority)")
	c.Flags().StringVar(&f.contract, "contract", "", "address of the Holdfast contract")
	c.Flags().Uint64Var(&f.chainID, "chain-id", 1337, "chain id of that L1")
	c.Flags().StringVar(&f.level, "level", "latest", "read L1 at this block: latest, safe or finalized")
}

func (f *TrustedL1Flags) open() (*anchor.Reader, anchor.Level, error) {
	levels := map[string]anchor.Level{"latest": anchor.Latest, "safe": anchor.Safe, "finalized": anchor.Finalized}
	level, ok := levels[f.level]
	if !ok {
		return nil, 0, exitcode.Usagef("--level is %q; must be latest, safe or finalized", f.level)
	}
	if len(f.urls) == 0 || f.contract == "" {
		return nil, 0, exitcode.Usagef("verifying needs an L1 that you trust: give --l1 URL and --contract ADDRESS (`holdfast config print` shows the ones that a replica uses)")
	}
	if err := arg.Quorum(f.quorum, len(f.urls)); err != nil {
		return nil, 0, err
	}
	cfg := anchor.Config{ChainID: f.chainID, Quorum: f.quorum, Timeout: 5 * time.Second}
	address, ok := arg.Hex(f.contract, len(cfg.Contract))
	if !ok {
		return nil, 0, exitcode.Usagef("--contract is not an address: 0x and 40 hexadecimal digits")
	}
	copy(cfg.Contract[:], address)
	for _, u := range f.urls {
		url, resolveErr := config.Endpoint(u).Resolve()
		if resolveErr != nil {
			return nil, 0, exitcode.Usagef("--l1: %v", resolveErr)
		}
		cfg.Endpoints = append(cfg.Endpoints, url)
	}
	r, err := anchor.Open(cfg)
	return r, level, err
}

// check runs fn with a client that reads this L1, and prints the records that it has verified.
func (f *TrustedL1Flags) check(
	cmd *cobra.Command, a *app.App, fn func(context.Context, *client.Client, anchor.Level) (*client.Verified, error),
) error {
	reader, level, err := f.open()
	if err != nil {
		return err
	}
	defer reader.Close()
	return a.Trusting(reader).WithClient(cmd.Context(), func(ctx context.Context, c *client.Client) error {
		v, err := fn(ctx, c, level)
		if err != nil {
			return err
		}
		contract, _ := arg.Hex(f.contract, 20) // open has checked it
		a.LookUp(ctx, cmd.Flags(), "", f.chainID, [20]byte(contract))
		return printVerified(a, v)
	})
}

// New returns `holdfast verify`.
func New(a *app.App) *cobra.Command {
	return cli.Group("verify", "Check records and batches against L1, and the layers against each other",
		newVerifyRecord(a), newProve(a), newVerifyProof(a), newVerifyBatch(a),
		newConsistency(a), newVerifyLayers(a), newVerifyRecoverable(a))
}

func newVerifyRecord(a *app.App) *cobra.Command {
	var at atFlags
	var l1 TrustedL1Flags
	c := &cobra.Command{
		Use: "record RECORD...", Short: "Get a proof of records and check it against L1",
		Annotations: cli.Traits(cli.TakesL1, cli.OnlyReads),
		Long: "Record gets a proof from a replica, and checks it in this process against the root on L1.\n" +
			record.Help,
		RunE: func(cmd *cobra.Command, args []string) error {
			s, err := record.Select(cmd.Context(), a, args)
			if err != nil {
				return err
			}
			head, err := at.value()
			if err != nil {
				return err
			}
			return l1.check(cmd, a, func(
				ctx context.Context, c *client.Client, l anchor.Level,
			) (*client.Verified, error) {
				v, failed := verifySelection(ctx, s, c, client.At{Head: head, Batch: at.batch}, l)
				if failed == nil {
					a.Learn(ctx, c)
				}
				return v, failed
			})
		},
	}
	at.add(c, "committed")
	l1.Add(c)
	return c
}

// verifySelection gets a proof of the selection, and checks it against L1.
func verifySelection(
	ctx context.Context, s record.Selection, c *client.Client, at client.At, level anchor.Level,
) (*client.Verified, error) {
	switch {
	case s.FirstOnly:
		return c.ProveFirst(ctx, at, level, s.Span.GetFrom(), s.Span.GetTo())
	case s.Span != nil:
		return c.ProveRange(ctx, at, level, s.Span.GetFrom(), s.Span.GetTo())
	default:
		return c.Prove(ctx, at, level, s.Keys...)
	}
}

// maxProofFile is above the size of the largest proof that a replica gives.
const maxProofFile = 64 << 20

func newVerifyProof(a *app.App) *cobra.Command {
	var l1 TrustedL1Flags
	c := &cobra.Command{
		Use: "file FILE", Short: "Check a proof from a file against L1, without a replica", Args: cli.ExactArgs("FILE"),
		Annotations: cli.Traits(cli.TakesL1, cli.OnlyReads),
		RunE: func(cmd *cobra.Command, args []string) error {
			b, err := textfile.Read(args[0], maxProofFile)
			if err != nil {
				return fmt.Errorf("read proof: %w", err)
			}
			p := &pb.Proof{}
			if err = protojson.Unmarshal(b, p); err != nil {
				return exitcode.Usagef("%s is not a proof that `holdfast verify fetch --proof-out` wrote: %v",
					args[0], err)
			}
			if p.GetVersion() > wire.ProofVersion {
				return exitcode.Usagef("%s has version %d, and this program reads version %d; use a newer holdfast",
					args[0], p.GetVersion(), wire.ProofVersion)
			}
			return l1.check(cmd, a, func(
				ctx context.Context, c *client.Client, l anchor.Level,
			) (*client.Verified, error) {
				return c.VerifyProof(ctx, p, l)
			})
		},
	}
	l1.Add(c)
	return c
}

func printVerified(a *app.App, v *client.Verified) error {
	doc := map[string]any{"verified": true, "anchor": anchorDocument(v.Anchor), "records": recordDocuments(v.Records)}
	if v.Range != nil {
		doc["range"] = output.Document(v.Range)
	}
	return a.Print(doc, func(w io.Writer) {
		output.Row(w, "verified against L1", fmt.Sprintf("block %d (%s)", v.Anchor.BlockNumber, v.Anchor.Level))
		output.Row(w, "batch", v.Anchor.Number)
		output.Row(w, "root on L1", hex.EncodeToString(v.Anchor.PostRoot[:]))
		recordsTable(w, a.Known(), v.Range, v.Records)
	})
}

func anchorDocument(b anchor.Batch) map[string]any {
	return map[string]any{
		"batch": b.Number, "header_hash": hex.EncodeToString(b.HeaderHash[:]), "root": hex.EncodeToString(b.PostRoot[:]),
		"lineage": hex.EncodeToString(b.Lineage[:]), "verified": b.Verified,
		"level": b.Level.String(), "block": b.BlockNumber,
	}
}

func newVerifyBatch(a *app.App) *cobra.Command {
	var l1 TrustedL1Flags
	c := &cobra.Command{
		Use: "batch NUMBER", Short: "Compare every replica's header hash and root of a batch with L1's",
		Args:        cli.ExactArgs("NUMBER"),
		Annotations: cli.Traits(cli.OnlyReads),
		Long:        "Without --l1 a replica compares the batch with its own L1.",
		RunE: func(cmd *cobra.Command, args []string) error {
			n, err := arg.BatchNumber(args[0])
			if err != nil {
				return err
			}
			if len(l1.urls) == 0 {
				return askAnchor(cmd.Context(), a, n)
			}
			if n == 0 {
				return exitcode.Usagef(
					"name the batch by number: with --l1 the command does not ask for the newest one")
			}
			reader, level, err := l1.open()
			if err != nil {
				return err
			}
			defer reader.Close()
			return compareBatch(cmd.Context(), a, reader, level, n)
		},
	}
	l1.Add(c)
	return c
}

// askAnchor has a replica compare a batch with its own L1.
func askAnchor(ctx context.Context, a *app.App, n uint64) error {
	resp, err := remote.Ask(ctx, a.Cluster, pb.NewVerifyServiceClient, pb.VerifyServiceClient.VerifyAnchor,
		&pb.VerifyAnchorRequest{Batch: n})
	if err != nil {
		return err
	}
	err = a.Print(output.Document(resp), func(w io.Writer) {
		output.Row(w, "batch", resp.GetBatch())
		output.Row(w, "on L1", output.YesNo(resp.GetCommitted()))
		output.Row(w, "the same", output.YesNo(resp.GetMatches()))
		output.Row(w, "verified on L1", output.YesNo(resp.GetVerified()))
		output.Row(w, "finalized", output.YesNo(resp.GetFinalized()))
		output.Row(w, "root on L1", hex.EncodeToString(resp.GetL1Root()))
		output.Row(w, "root here", hex.EncodeToString(resp.GetLocalRoot()))
		output.Row(w, "only the replica vouches for this; give --l1 and --contract to ask your own L1")
	})
	if err == nil && resp.GetCommitted() && !resp.GetMatches() {
		err = exitcode.Inconsistentf("L1 holds another batch %d than the replica", resp.GetBatch())
	}
	return err
}

// replicaBatch is the answer of one replica about a batch.
type replicaBatch struct {
	Endpoint   string `json:"endpoint"`
	Matches    bool   `json:"matches"`
	HeaderHash string `json:"header_hash,omitempty"`
	Root       string `json:"root,omitempty"`
	Error      string `json:"error,omitempty"`
}

// askBatch compares one replica's batch with L1's. If it returns an error, the result has the error's text too.
func askBatch(ctx context.Context, c *client.Client, addr string, onL1 anchor.Batch) (replicaBatch, error) {
	out := replicaBatch{Endpoint: addr}
	req := &pb.GetBatchRequest{Number: onL1.Number, Read: &pb.ReadOptions{Consistency: pb.Consistency_CONSISTENCY_LOCAL}}
	r, err := client.AskAt(ctx, c, addr, pb.NewStateServiceClient, pb.StateServiceClient.GetBatch, req)
	out.HeaderHash, out.Root = hex.EncodeToString(r.GetBatch().GetHeaderHash()), hex.EncodeToString(r.GetBatch().GetPostRoot())
	if err != nil {
		out.Error = status.Convert(err).Message()
	}
	out.Matches = out.HeaderHash == hex.EncodeToString(onL1.HeaderHash[:]) && out.Root == hex.EncodeToString(onL1.PostRoot[:])
	return out, err
}

func compareBatch(ctx context.Context, a *app.App, reader *anchor.Reader, level anchor.Level, n uint64) error {
	onL1, err := reader.Batch(ctx, n, level)
	if err != nil {
		return err
	}
	doc := struct {
		Anchor   map[string]any `json:"anchor"`
		Replicas []replicaBatch `json:"replicas"`
	}{Anchor: anchorDocument(onL1)}
	differs, silent := 0, 0
	var why error // the error of the last silent replica
	err = a.WithClient(ctx, func(ctx context.Context, c *client.Client) error {
		for _, addr := range a.Endpoints {
			r, askErr := askBatch(ctx, c, addr, onL1)
			switch {
			case askErr != nil:
				silent, why = silent+1, askErr
			case !r.Matches:
				differs++
			}
			doc.Replicas = append(doc.Replicas, r)
		}
		return nil
	})
	if err != nil {
		return err
	}
	err = a.Print(doc, func(w io.Writer) {
		output.Row(w, "SOURCE", "HEADER", "ROOT", "SAME")
		output.Row(w, "L1 block "+fmt.Sprint(onL1.BlockNumber), output.ShortHash(onL1.HeaderHash[:]),
			output.ShortHash(onL1.PostRoot[:]), "-")
		for _, r := range doc.Replicas {
			if r.Error != "" {
				output.Row(w, r.Endpoint, "-", "-", r.Error)
				continue
			}
			output.Row(w, r.Endpoint, fmt.Sprintf("%.12s", r.HeaderHash),
				fmt.Sprintf("%.12s", r.Root), output.YesNo(r.Matches))
		}
	})
	switch {
	case err != nil:
		return err
	case differs > 0:
		return exitcode.Inconsistentf("%d replicas hold another batch %d than L1", differs, n)
	case silent == len(doc.Replicas):
		return why
	}
	return nil
}
