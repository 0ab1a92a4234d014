// Package recovercmd is `holdfast recover`, which recovers a lost cluster or removes a divergence from L1.
package recovercmd

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/arg"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/recoverplan"
	"github.com/holdfast-rollup/holdfast/sync/recovery"
)

// New returns `holdfast recover`.
func New(a *app.App) *cobra.Command {
	c := cli.Group("recover", "Recover a lost cluster, or remove a divergence from L1",
		newRecoverL1(a), newRecoverCheckpoint(a), newRecoverDA(a), newRecoverQuorum(a), newRecoverRange(a),
		newReconcile(a), newReverted(a))
	c.Long = `Recover brings a lost cluster back, and loses as little as it can. It asks the replicas,
and reads L1, the archive, the configuration's data directory, and any --survivor and
--backup. It shows what each holds, what comes back and what is lost, or says that no
recovery is needed. It changes nothing until you confirm, or give --accept-data-loss.

Stop all replicas first. Afterwards start them all: each takes the recovered state from
the archive. The cluster begins closed, until ` + "`holdfast cluster resume`" + ` opens it. Until
then you can recover again with a further source. If the command is interrupted, run it
again.` + recoverplan.TakeOverHelp
	var newest recoverplan.Newest
	newest.Add(c.Flags())
	c.RunE = func(cmd *cobra.Command, args []string) error {
		switch {
		case len(args) > 0:
			return cli.NeedsCommand(cmd, args)
		case newest.File == "":
			return fmt.Errorf("%w; or --config, to recover a lost cluster", cli.NeedsCommand(cmd, nil))
		}
		return newest.Run(cmd.Context(), a)
	}
	return c
}

func newRecoverL1(a *app.App) *cobra.Command {
	return addRecoveryFromL1(a, &cobra.Command{
		Use: "l1", Short: "Recover a lost cluster from L1 and DA", Args: cli.NoArgs,
		Long: `L1 reads the anchors from the contract, and fetches the payloads from the archive or
from the places that L1 names. It executes every batch, compares each root, and writes
the state to a new data directory. It begins at the newest checkpoint that L1 anchors,
if there is one.

` + recoverplan.Help + recoverplan.TakeOverHelp,
	})
}

func newRecoverCheckpoint(a *app.App) *cobra.Command {
	return addRecoveryFromL1(a, &cobra.Command{
		Use: "checkpoint NAME", Short: "Recover a lost cluster from one checkpoint, completed from DA",
		Args: cli.ExactArgs("NAME"),
		Long: `Checkpoint works like recover l1, but always begins at the named checkpoint.
` + "`holdfast backup checkpoint list`" + ` shows the names.

` + recoverplan.Help + recoverplan.TakeOverHelp,
	})
}

// addRecoveryFromL1 gives a command the flags and the work of a recovery from L1. Its argument, if it takes one, names the
// checkpoint to begin at.
func addRecoveryFromL1(a *app.App, c *cobra.Command) *cobra.Command {
	var f recoverplan.Flags
	var to string
	c.RunE = func(cmd *cobra.Command, _ []string) error {
		target, err := recovery.ParseTarget(to)
		if err != nil {
			return exitcode.Usagef("--to: %v", err)
		}
		if err = f.NeedsDir(); err != nil {
			return err
		}
		return f.Recover(cmd.Context(), a,
			recovery.Request{Goal: recovery.AnchoredState, Target: target, From: cmd.Flags().Arg(0)})
	}
	f.Add(c.Flags(), true)
	c.Flags().StringVar(&to, "to", "latest", `state to recover: latest, finalized, "batch N", "block N" (of L1) or "root 0x..."`)
	c.Flags().StringVar(&f.Evidence, "evidence", "", "data directory of an old replica, to count what is lost")
	return c
}

func newRecoverDA(a *app.App) *cobra.Command {
	var f recoverplan.Flags
	var root string
	c := &cobra.Command{
		Use: "da", Short: "Recover a state from the archive alone, while L1 is down", Args: cli.NoArgs,
		Long: `DA recovers the state under --root without asking L1. From the batch that ends at this
root it follows the archive's headers from parent to parent. Nothing then confirms that
L1 anchors this state. So the cluster begins with intake and anchoring halted, for
reading only. When L1 answers, recover again with ` + "`holdfast recover`" + `.

` + recoverplan.Help,
		RunE: func(cmd *cobra.Command, _ []string) (err error) {
			b, ok := arg.Hex(root, 32)
			if !ok {
				return exitcode.Usagef("--root must be 64 hexadecimal digits: the root of the state to recover")
			}
			if err = f.NeedsDir(); err != nil {
				return err
			}
			return f.Recover(cmd.Context(), a, recovery.Request{
				Goal: recovery.ArchivedState, Target: recovery.Target{Kind: recovery.ToRoot, Root: [32]byte(b)},
			})
		},
	}
	f.Add(c.Flags(), false)
	c.Flags().StringVar(&root, "root", "", "root of the state to recover")
	c.Flags().StringVar(&f.Evidence, "evidence", "", "data directory of an old replica, to count what is lost")
	return c
}

func newRecoverQuorum(a *app.App) *cobra.Command {
	var f recoverplan.Flags
	var survivor string
	var quarantined bool
	c := &cobra.Command{
		Use: "quorum", Short: "Continue with one surviving replica after the majority is lost for good",
		Args: cli.NoArgs,
		Long: `Quorum begins a new lineage with every entry in a survivor's log, including entries that
perhaps were never committed. It adds nothing from the archive, so use the survivor with
the newest log: with --dry-run the command shows how far a log goes. Stop the survivor
first. The command reads its directory and does not change it.

` + recoverplan.Help + recoverplan.TakeOverHelp,
		RunE: func(cmd *cobra.Command, _ []string) (err error) {
			if survivor == "" {
				return exitcode.Usagef("--survivor must name the data directory of the replica with the newest log")
			}
			if err = f.NeedsDir(); err != nil {
				return err
			}
			return f.Recover(cmd.Context(), a, recovery.Request{
				Goal: recovery.SurvivorsState, Directories: []string{survivor}, AcceptQuarantined: quarantined,
			})
		},
	}
	f.Add(c.Flags(), true)
	c.Flags().StringVar(&survivor, "survivor", "", "data directory of the stopped survivor with the newest log")
	c.Flags().BoolVar(&quarantined, "accept-quarantined", false,
		"continue with a survivor that is quarantined, because its root was right and the majority's was wrong")
	return c
}
