package backupcmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/offline"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/onchain"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/sync/archive"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// All of these commands but create read the archive themselves, so they work while no replica runs.

func newCheckpoint(a *app.App) *cobra.Command {
	return cli.Group("checkpoint", "Make, list, verify, export, publish and remove checkpoints",
		newCheckpointCreate(a), newCheckpointList(a), newCheckpointInspect(a), newCheckpointVerify(a), newCheckpointExport(a), newCheckpointPrune(a),
		newCheckpointPublish(a))
}

func newCheckpointCreate(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use: "create", Short: "Have a replica make a checkpoint now", Args: cli.NoArgs,
		Long: `Create has the first replica of --endpoints that answers take a snapshot and put it into
the archive. It does not write chunks again that the archive has already, from another
checkpoint or from an interrupted transfer. A large state may need a longer --timeout.`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			var made *pb.CreateCheckpointResponse
			err := a.WithClient(cmd.Context(), func(ctx context.Context, c *client.Client) error {
				return c.CreateCheckpoint(ctx, func(next *pb.CreateCheckpointResponse) error {
					made = next
					a.Progress("%d bytes are in the archive", next.GetDoneBytes())
					return nil
				})
			})
			if err != nil {
				return err
			}
			return a.Print(output.Document(made), func(w io.Writer) {
				c := made.GetCheckpoint()
				output.Row(w, "checkpoint", c.GetName())
				output.Row(w, "batch", c.GetBatch())
				output.Row(w, "bytes",
					fmt.Sprintf("%d, of which %d were not in the archive yet", c.GetBytes(), made.GetMovedBytes()))
			})
		},
	}
}

func newCheckpointList(a *app.App) *cobra.Command {
	var file string
	c := &cobra.Command{
		Use: "list", Short: "List the archive's checkpoints, newest first", Args: cli.NoArgs,
		Annotations: cli.Traits(cli.OnlyReads),
		Long: `List shows the archive's checkpoints. ON L1 says whether the contract holds a checkpoint's
batch now, and is "unknown" if L1 does not answer. The command then exits with status 1,
as it does if a manifest cannot be read.`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return offline.WithCheckpoints(cmd.Context(), a, file,
				func(cfg *config.Config, cs *archive.Checkpoints) error {
					list, err := cs.List(cmd.Context())
					if err != nil {
						return err
					}
					var manifests []*archive.Manifest
					for _, l := range list {
						if l.Err == nil {
							manifests = append(manifests, l.Manifest)
						}
					}
					onL1, unknown := checkpointsOnL1(cmd.Context(), a, file, cfg.Anchoring(), manifests)
					if unread := len(list) - len(manifests); unread > 0 {
						unknown = errors.Join(unknown, fmt.Errorf("%d manifests cannot be read", unread))
					}
					docs := make([]map[string]any, len(list))
					for i, l := range list {
						docs[i] = map[string]any{"name": l.Name}
						if l.Err != nil {
							docs[i]["error"] = l.Err.Error()
							continue
						}
						m := l.Manifest
						docs[i]["batch"], docs[i]["root"], docs[i]["bytes"], docs[i]["made_ms"], docs[i]["node"] = m.Batch, m.Root, m.Bytes, m.MadeMs, m.Node
						docs[i]["chunks"], docs[i]["sequence"], docs[i]["l1"] = len(m.Chunks), m.Sequence, m.L1
						docs[i]["on_l1"] = onL1[m]
					}
					err = a.Print(map[string]any{"checkpoints": docs}, func(w io.Writer) {
						output.Row(w, "NAME", "BATCH", "BYTES", "MADE", "BY", "ON L1")
						for _, l := range list {
							if l.Err != nil {
								output.Row(w, l.Name, whyUnlisted(l.Err), l.Err)
								continue
							}
							m := l.Manifest
							output.Row(w, l.Name, m.Batch, m.Bytes, time.UnixMilli(m.MadeMs).UTC().Format(time.RFC3339),
								m.Node, onL1[m])
						}
					})
					return errors.Join(err, unknown)
				})
		},
	}
	c.Flags().StringVar(&file, "config", "", "a replica's configuration, whose archive and L1 are read")
	return c
}

// whyUnlisted tells a damaged manifest from one that the store did not give.
func whyUnlisted(err error) string {
	if errors.Is(err, archive.ErrDamaged) {
		return "damaged"
	}
	return "unreadable"
}

// onL1Timeout is short, because the list is also needed while L1 is down.
const onL1Timeout = 10 * time.Second

// checkpointsOnL1 says of each checkpoint whether the contract holds its batch now: "yes", "no" or "unknown". A
// manifest knows only what was so when it was written.
func checkpointsOnL1(
	ctx context.Context, a *app.App, file string, anchoring bool, manifests []*archive.Manifest,
) (map[*archive.Manifest]string, error) {
	onL1, unasked := map[*archive.Manifest]string{}, "no"
	if anchoring {
		unasked = "unknown"
	}
	for _, m := range manifests {
		onL1[m] = unasked
	}
	if !anchoring || len(manifests) == 0 {
		return onL1, nil
	}
	chain := onchain.Flags{Config: file, Timeout: onL1Timeout}
	err := chain.WithChain(ctx, a, true, func(ctx context.Context, _ *layer1.Client, c *layer1.Contract) error {
		for _, m := range manifests {
			held, failed := holdsCheckpoint(ctx, c, m)
			if failed != nil {
				return failed
			}
			onL1[m] = output.YesNo(held)
		}
		return nil
	})
	if err != nil {
		return onL1, &exitcode.Error{Code: exitcode.Failed, Err: fmt.Errorf("ask L1 which batches it holds: %w", err)}
	}
	return onL1, nil
}

func holdsCheckpoint(ctx context.Context, c *layer1.Contract, m *archive.Manifest) (bool, error) {
	seen, err := c.Inspect(ctx, m.Batch, layer1.Latest)
	if err != nil || m.Batch > 0 {
		return seen.Committed() && seen.HeaderHash == m.HeaderHash, err
	}
	root, err := c.GenesisRoot(ctx, seen.Block)
	return root == m.Root, err
}

func newCheckpointInspect(a *app.App) *cobra.Command {
	var file string
	c := &cobra.Command{
		Use: "inspect NAME", Short: "Show a checkpoint's manifest", Args: cli.ExactArgs("NAME"),
		Annotations: cli.Traits(cli.OnlyReads),
		RunE: func(cmd *cobra.Command, args []string) error {
			return offline.WithCheckpoints(cmd.Context(), a, file,
				func(_ *config.Config, cs *archive.Checkpoints) error {
					m, err := cs.Load(cmd.Context(), args[0])
					if err != nil {
						return err
					}
					return a.Print(m, func(w io.Writer) { manifestRows(w, m) })
				})
		},
	}
	c.Flags().StringVar(&file, "config", "", "a replica's configuration, whose archive is read")
	return c
}

func manifestRows(w io.Writer, m *archive.Manifest) {
	output.Row(w, "checkpoint", m.Name())
	output.Row(w, "batch", fmt.Sprintf("%d, root %x", m.Batch, m.Root[:]))
	output.Row(w, "header", fmt.Sprintf("%x", m.HeaderHash[:]))
	output.Row(w, "sequence", m.Sequence)
	output.Row(w, "made", fmt.Sprintf("%s by %s, index %d of term %d",
		time.UnixMilli(m.MadeMs).UTC().Format(time.RFC3339), m.Node, m.Index, m.Term))
	output.Row(w, "bytes", fmt.Sprintf("%d in %d chunks, SHA-256 %x", m.Bytes, len(m.Chunks), m.SHA256[:]))
	if m.L1 != nil {
		output.Row(w, "on L1", fmt.Sprintf("block %d, transaction %x", m.L1.Block, m.L1.Transaction[:]))
	}
}

func newCheckpointVerify(a *app.App) *cobra.Command {
	var file string
	var noL1 bool
	c := &cobra.Command{
		Use: "verify NAME", Short: "Read a checkpoint whole, build its state, and compare it with L1",
		Args:        cli.ExactArgs("NAME"),
		Annotations: cli.Traits(cli.OnlyReads),
		Long: `Verify reads every chunk and names each that is damaged, builds the state, recomputes
every root and digest, and compares the batch's header hash with the contract's
(--no-l1 leaves that out).`,
		RunE: func(cmd *cobra.Command, args []string) error {
			return offline.WithCheckpoints(cmd.Context(), a, file,
				func(cfg *config.Config, cs *archive.Checkpoints) error {
					return verifyCheckpoint(cmd.Context(), a, cs, args[0], file, cfg.Anchoring() && !noL1)
				})
		},
	}
	c.Flags().StringVar(&file, "config", "", "a replica's configuration, whose archive and L1 are read")
	c.Flags().BoolVar(&noL1, "no-l1", false, "do not ask L1")
	return c
}

func verifyCheckpoint(ctx context.Context, a *app.App, cs *archive.Checkpoints, name, file string, askL1 bool) error {
	m, err := cs.Load(ctx, name)
	if err != nil {
		return err
	}
	v, err := cs.Verify(ctx, m, offline.MachineConfig())
	if err != nil {
		for _, d := range v.Damaged {
			a.Progress("%v", d)
		}
		return err
	}
	anchored := "not asked"
	if askL1 {
		chain := onchain.Flags{Config: file, Timeout: onchain.DefaultWait}
		err = chain.WithChain(ctx, a, true, func(ctx context.Context, _ *layer1.Client, c *layer1.Contract) error {
			seen, ierr := c.Inspect(ctx, m.Batch, layer1.Latest)
			switch {
			case ierr != nil:
				return ierr
			case !seen.Committed():
				anchored = "not on L1 yet"
			case seen.HeaderHash != m.HeaderHash:
				return exitcode.Inconsistentf("L1 holds header %x of batch %d, the checkpoint %x",
					seen.HeaderHash, m.Batch, m.HeaderHash[:])
			default:
				anchored = "the same on L1"
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return a.Print(map[string]any{
		"name": name, "ok": true, "l1": anchored, "leaves": v.Summary.Leaves, "bytes": v.Summary.Bytes,
	}, func(w io.Writer) {
		output.Row(w, "checkpoint", name+" is whole")
		output.Row(w, "state", fmt.Sprintf("%d leaves in all versions, root %x", v.Summary.Leaves, m.Root[:]))
		output.Row(w, "L1", anchored)
	})
}

func newCheckpointExport(a *app.App) *cobra.Command {
	var file, out string
	c := &cobra.Command{
		Use: "export NAME", Short: "Write a checkpoint's snapshot into a file", Args: cli.ExactArgs("NAME"),
		Annotations: cli.Traits(cli.OnlyReads),
		Long: `Export checks each chunk of a checkpoint and writes its snapshot to --out. An
interrupted export resumes after the last whole chunk when it is run again.`,
		RunE: func(cmd *cobra.Command, args []string) error {
			if out == "" {
				return exitcode.Usagef("--out must name a file")
			}
			return offline.WithCheckpoints(cmd.Context(), a, file,
				func(_ *config.Config, cs *archive.Checkpoints) error {
					m, err := cs.Load(cmd.Context(), args[0])
					if err != nil {
						return err
					}
					t, err := cs.Export(cmd.Context(), m, out)
					if err != nil {
						return err
					}
					return a.Print(t, func(w io.Writer) {
						output.Row(w, "file", out)
						output.Row(w, "bytes", fmt.Sprintf("%d, of which %d were read now", t.Bytes, t.Moved))
					})
				})
		},
	}
	c.Flags().StringVar(&file, "config", "", "a replica's configuration, whose archive is read")
	c.Flags().StringVar(&out, "out", "", "file to write")
	return c
}

func newCheckpointPrune(a *app.App) *cobra.Command {
	var file string
	var r archive.Retention
	var dry bool
	c := &cobra.Command{
		Use: "prune", Short: "Remove old checkpoints, and chunks that none names", Args: cli.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if r.Keep < 1 {
				return exitcode.Usagef("--keep must be at least 1")
			}
			return offline.WithCheckpoints(cmd.Context(), a, file,
				func(_ *config.Config, cs *archive.Checkpoints) error {
					p, err := cs.Prune(cmd.Context(), r, time.Now(), dry)
					if err != nil {
						return err
					}
					return a.Print(p, func(w io.Writer) {
						for _, name := range p.Checkpoints {
							output.Row(w, output.RemovedText(dry), name)
						}
						output.Row(w, output.RemovedText(dry), fmt.Sprintf("%d chunks of %d bytes", p.Chunks, p.Bytes))
					})
				})
		},
	}
	c.Flags().StringVar(&file, "config", "", "a replica's configuration, whose archive is pruned")
	c.Flags().IntVar(&r.Keep, "keep", 3, "how many checkpoints of each lineage to keep, the newest ones")
	c.Flags().DurationVar(&r.Grace, "grace", time.Hour, "minimum age of a chunk to remove: younger ones may belong to a transfer in flight")
	c.Flags().BoolVar(&dry, "dry-run", false, "list what would be removed, and remove nothing")
	return c
}
