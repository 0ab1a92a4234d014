package main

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
	"github.com/holdfast-rollup/holdfast/fsm/textfile"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
	"github.com/holdfast-rollup/holdfast/sync/layer1/anchor"
)

// trustedL1Flags name the L1 that the caller trusts.
type trustedL1Flags struct {
	urls     []string
	contract string
	chainID  uint64
	level    string
}

func (f *trustedL1Flags) add(c *cobra.Command) {
	c.Flags().StringSliceVar(&f.urls, "l1", nil, "L1 JSON-RPC URLs that you trust (URL, env:NAME or file:PATH)")
	c.Flags().StringVar(&f.contract, "contract", "", "address of the Holdfast contract")
	c.Flags().Uint64Var(&f.chainID, "chain-id", 1337, "chain id of that L1")
	c.Flags().StringVar(&f.level, "level", "latest", "read L1 at this block: latest, safe or finalized")
}

func (f *trustedL1Flags) open() (*anchor.Reader, anchor.Level, error) {
	levels := map[string]anchor.Level{"latest": anchor.Latest, "safe": anchor.Safe, "finalized": anchor.Finalized}
	level, ok := levels[f.level]
	if !ok {
		return nil, 0, usage("--level is %q; must be latest, safe or finalized", f.level)
	}
	if len(f.urls) == 0 || f.contract == "" {
		return nil, 0, usage("verifying needs an L1 that you trust: give --l1 URL and --contract ADDRESS (`holdfast config print` shows the ones that a replica uses)")
	}
	cfg := anchor.Config{ChainID: f.chainID, Timeout: 5 * time.Second}
	address, ok := hexOf(f.contract, len(cfg.Contract))
	if !ok {
		return nil, 0, usage("--contract is not an address: 0x and 40 hexadecimal digits")
	}
	copy(cfg.Contract[:], address)
	for _, u := range f.urls {
		url, resolveErr := config.Endpoint(u).Resolve()
		if resolveErr != nil {
			return nil, 0, usage("--l1: %v", resolveErr)
		}
		cfg.Endpoints = append(cfg.Endpoints, url)
	}
	r, err := anchor.Open(cfg)
	return r, level, err
}

// check runs fn with a client that reads this L1, and prints the records that it has verified.
func (f *trustedL1Flags) check(
	cmd *cobra.Command, a *app, fn func(context.Context, *client.Client, anchor.Level) (*client.Verified, error),
) error {
	reader, level, err := f.open()
	if err != nil {
		return err
	}
	defer reader.Close()
	return a.trusting(reader).withClient(cmd.Context(), func(ctx context.Context, c *client.Client) error {
		v, err := fn(ctx, c, level)
		if err != nil {
			return err
		}
		contract, _ := hexOf(f.contract, 20) // open has checked it
		a.lookUp(ctx, cmd, "", f.chainID, [20]byte(contract))
		return printVerified(a, v)
	})
}

func newVerify(a *app) *cobra.Command {
	return group("verify", "Check records and batches against L1, and the layers against each other",
		newVerifyRecord(a), newProve(a), newVerifyProof(a), newVerifyBatch(a),
		newConsistency(a), newVerifyLayers(a), newVerifyRecoverable(a))
}

func newVerifyRecord(a *app) *cobra.Command {
	var at atFlags
	var l1 trustedL1Flags
	c := &cobra.Command{
		Use: "record RECORD...", Short: "Get a proof of records and check it against L1",
		Annotations: traits(takesL1, onlyReads),
		Long: "Record gets a proof from a replica, and checks it in this process against the root on L1.\n" +
			recordHelp,
		RunE: func(cmd *cobra.Command, args []string) error {
			s, err := a.selectNamedRecords(cmd.Context(), args)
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
				v, failed := s.verify(ctx, c, client.At{Head: head, Batch: at.batch}, l)
				if failed == nil {
					a.learn(ctx, c)
				}
				return v, failed
			})
		},
	}
	at.add(c, "committed")
	l1.add(c)
	return c
}

// verify gets a proof of the selection, and checks it against L1.
func (s selection) verify(ctx context.Context, c *client.Client, at client.At, level anchor.Level) (*client.Verified, error) {
	switch {
	case s.firstOnly:
		return c.ProveFirst(ctx, at, level, s.span.GetFrom(), s.span.GetTo())
	case s.span != nil:
		return c.ProveRange(ctx, at, level, s.span.GetFrom(), s.span.GetTo())
	default:
		return c.Prove(ctx, at, level, s.keys...)
	}
}

// maxProofFile is above the size of the largest proof that a replica gives.
const maxProofFile = 64 << 20

func newVerifyProof(a *app) *cobra.Command {
	var l1 trustedL1Flags
	c := &cobra.Command{
		Use: "file FILE", Short: "Check a proof from a file against L1, without a replica", Args: exactArgs("FILE"),
		Annotations: traits(takesL1, onlyReads),
		RunE: func(cmd *cobra.Command, args []string) error {
			b, err := textfile.Read(args[0], maxProofFile)
			if err != nil {
				return fmt.Errorf("read proof: %w", err)
			}
			p := &pb.Proof{}
			if err = protojson.Unmarshal(b, p); err != nil {
				return usage("%s is not a proof that `holdfast verify fetch --proof-out` wrote: %v", args[0], err)
			}
			if p.GetVersion() > wire.ProofVersion {
				return usage("%s has version %d, and this program reads version %d; use a newer holdfast", args[0], p.GetVersion(), wire.ProofVersion)
			}
			return l1.check(cmd, a, func(
				ctx context.Context, c *client.Client, l anchor.Level,
			) (*client.Verified, error) {
				return c.VerifyProof(ctx, p, l)
			})
		},
	}
	l1.add(c)
	return c
}

func printVerified(a *app, v *client.Verified) error {
	doc := map[string]any{"verified": true, "anchor": anchorDocument(v.Anchor), "records": recordDocuments(v.Records)}
	if v.Range != nil {
		doc["range"] = document(v.Range)
	}
	return a.print(doc, func(w io.Writer) {
		row(w, "verified against L1", fmt.Sprintf("block %d (%s)", v.Anchor.BlockNumber, v.Anchor.Level))
		row(w, "batch", v.Anchor.Number)
		row(w, "root on L1", hex.EncodeToString(v.Anchor.PostRoot[:]))
		recordsTable(w, a.known(), v.Range, v.Records)
	})
}

func anchorDocument(b anchor.Batch) map[string]any {
	return map[string]any{
		"batch": b.Number, "header_hash": hex.EncodeToString(b.HeaderHash[:]), "root": hex.EncodeToString(b.PostRoot[:]),
		"lineage": hex.EncodeToString(b.Lineage[:]), "verified": b.Verified,
		"level": b.Level.String(), "block": b.BlockNumber,
	}
}

func newVerifyBatch(a *app) *cobra.Command {
	var l1 trustedL1Flags
	c := &cobra.Command{
		Use: "batch NUMBER", Short: "Compare every replica's header hash and root of a batch with L1's", Args: exactArgs("NUMBER"),
		Annotations: traits(onlyReads),
		Long:        "Without --l1 a replica compares the batch with its own L1.",
		RunE: func(cmd *cobra.Command, args []string) error {
			n, err := batchNumber(args[0])
			if err != nil {
				return err
			}
			if len(l1.urls) == 0 {
				return askAnchor(cmd.Context(), a, n)
			}
			if n == 0 {
				return usage("name the batch by number: with --l1 the command does not ask for the newest one")
			}
			reader, level, err := l1.open()
			if err != nil {
				return err
			}
			defer reader.Close()
			return compareBatch(cmd.Context(), a, reader, level, n)
		},
	}
	l1.add(c)
	return c
}

// askAnchor has a replica compare a batch with its own L1.
func askAnchor(ctx context.Context, a *app, n uint64) error {
	resp, err := ask(ctx, a.remote, pb.NewVerifyServiceClient, pb.VerifyServiceClient.VerifyAnchor,
		&pb.VerifyAnchorRequest{Batch: n})
	if err != nil {
		return err
	}
	err = a.print(document(resp), func(w io.Writer) {
		row(w, "batch", resp.GetBatch())
		row(w, "on L1", yesNo(resp.GetCommitted()))
		row(w, "the same", yesNo(resp.GetMatches()))
		row(w, "verified on L1", yesNo(resp.GetVerified()))
		row(w, "finalized", yesNo(resp.GetFinalized()))
		row(w, "root on L1", hex.EncodeToString(resp.GetL1Root()))
		row(w, "root here", hex.EncodeToString(resp.GetLocalRoot()))
		row(w, "only the replica vouches for this; give --l1 and --contract to ask your own L1")
	})
	if err == nil && resp.GetCommitted() && !resp.GetMatches() {
		err = inconsistent("L1 holds another batch %d than the replica", resp.GetBatch())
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

func compareBatch(ctx context.Context, a *app, reader *anchor.Reader, level anchor.Level, n uint64) error {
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
	err = a.withClient(ctx, func(ctx context.Context, c *client.Client) error {
		for _, addr := range a.endpoints {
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
	err = a.print(doc, func(w io.Writer) {
		row(w, "SOURCE", "HEADER", "ROOT", "SAME")
		row(w, "L1 block "+fmt.Sprint(onL1.BlockNumber), shortHash(onL1.HeaderHash[:]), shortHash(onL1.PostRoot[:]), "-")
		for _, r := range doc.Replicas {
			if r.Error != "" {
				row(w, r.Endpoint, "-", "-", r.Error)
				continue
			}
			row(w, r.Endpoint, fmt.Sprintf("%.12s", r.HeaderHash), fmt.Sprintf("%.12s", r.Root), yesNo(r.Matches))
		}
	})
	switch {
	case err != nil:
		return err
	case differs > 0:
		return inconsistent("%d replicas hold another batch %d than L1", differs, n)
	case silent == len(doc.Replicas):
		return why
	}
	return nil
}
