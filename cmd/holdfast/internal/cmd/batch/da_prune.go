package batchcmd

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/recoverplan"
	"github.com/holdfast-rollup/holdfast/sync/recovery"
)

func newDAPrune(a *app.App) *cobra.Command {
	var f recoverplan.Flags
	var age string
	c := &cobra.Command{
		Use: "prune", Short: "Remove old payloads from the archive, as far as checkpoints stand in for them",
		Args: cli.NoArgs,
		Long: `Prune removes the payloads of finalized batches that are older than --older-than and lie
before the two newest intact checkpoints of finalized batches. It pins these checkpoints, so
that they stay. Batches with withdrawals stay too, because claims need them. The newest state
can still be recovered. But unless another provider has the payloads, nobody can read these
orders again, or rebuild the state without a checkpoint. Replicas may run meanwhile, if none
is of the first release: that one removes pinned checkpoints.`,
		RunE: func(cmd *cobra.Command, _ []string) (err error) {
			older, err := config.Duration(age)
			if err != nil || older < 0 {
				return exitcode.Usagef("--older-than is %q; must be a duration with its unit, such as 90d", age)
			}
			if !f.Dry && !f.Accept {
				return exitcode.Usagef(
					"pruned payloads may be lost for good: look at --dry-run, then give --accept-data-loss")
			}
			s, err := f.Open(cmd.Context(), a, true)
			if err != nil {
				return err
			}
			defer func() { err = errors.Join(err, s.Close()) }()
			p, err := recovery.PrunePayloads(cmd.Context(), s.Config, time.Now().Add(-older), f.Dry)
			if err != nil {
				return exitcode.WrapRecovery(err)
			}
			return a.Print(p, func(w io.Writer) {
				output.Row(w, output.RemovedText(f.Dry),
					fmt.Sprintf("%d payloads of %d bytes, up to batch %d", p.Batches, p.Bytes, p.Last))
				output.Row(w, "kept for withdrawals", p.Withdrawing)
				output.Row(w, "checkpoints in their place", strings.Join(p.Checkpoints, ", "))
			})
		},
	}
	c.Flags().StringVar(&f.File, "config", "", "a replica's configuration, whose sections l1 and da are used")
	c.Flags().StringVar(&age, "older-than", "", "least age of a batch whose payload is removed, such as 90d")
	c.Flags().BoolVar(&f.Dry, "dry-run", false, "print what would be removed, and remove nothing")
	c.Flags().BoolVar(&f.Accept, "accept-data-loss", false, "remove payloads although no other provider may have them")
	return c
}
