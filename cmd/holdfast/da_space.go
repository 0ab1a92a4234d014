package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cluster/storage"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/sync/recovery"
)

// blockBytes is the least space that a file takes on the usual file systems. Most payloads of a quiet market are smaller.
const blockBytes = 4096

// spaceReport is what an archive holds, and for a directory how long its disk lasts.
type spaceReport struct {
	recovery.Space

	FreeBytes *uint64 `json:"free_bytes,omitempty"`
	DaysLeft  *uint64 `json:"days_left,omitempty"`
}

func newDASpace(a *app) *cobra.Command {
	var file string
	c := &cobra.Command{
		Use: "space", Short: "Show what the archive holds, how fast it grows, and how long its disk lasts", Args: noArgs,
		Long: "Space lists the archive, and needs neither L1 nor a replica. In a directory it counts whole blocks of 4 KiB. It says\n" +
			"how many days the disk lasts once the archive is a day old. `da prune` and `checkpoint prune` make room.",
		RunE: func(cmd *cobra.Command, _ []string) error {
			if file == "" {
				return usage("--config must name a replica's configuration: its key da.archive names the archive")
			}
			r, err := archiveSpace(cmd.Context(), a, file)
			if err != nil {
				return err
			}
			return a.print(r, r.table)
		},
	}
	c.Flags().StringVar(&file, "config", "", "a replica's configuration, whose section da is used")
	return c
}

func archiveSpace(ctx context.Context, a *app, file string) (_ *spaceReport, err error) {
	cfg, err := a.loadConfig(file, nil)
	if err != nil {
		return nil, err
	}
	set, err := openArchive(ctx, cfg)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, set.Close()) }()
	r, dir := &spaceReport{}, cfg.ArchiveDirectory()
	if dir == "" {
		r.Space, err = recovery.MeasureSpace(ctx, set.Archive(), 1, time.Now())
		return r, err
	}
	if r.Space, err = recovery.MeasureSpace(ctx, set.Archive(), blockBytes, time.Now()); err != nil {
		return nil, err
	}
	disk, err := storage.FileSystemOf(dir)
	if err != nil || disk.Total == math.MaxInt64 { // the platform does not say
		return r, err
	}
	r.FreeBytes = &disk.Free
	if r.WholeDay && r.LastDay.Bytes > 0 {
		r.DaysLeft = new(disk.Free / uint64(r.LastDay.Bytes))
	}
	return r, nil
}

func (r *spaceReport) table(w io.Writer) {
	row(w, "ARCHIVE", "OBJECTS", "BYTES")
	row(w, "payloads", r.Payloads.Objects, r.Payloads.Bytes)
	row(w, "of the last 24 hours", r.LastDay.Objects, r.LastDay.Bytes)
	row(w, "checkpoints", r.Checkpoints.Objects, r.Checkpoints.Bytes)
	row(w, "other", r.Other.Objects, r.Other.Bytes)
	if r.FreeBytes != nil {
		row(w, "free", "-", *r.FreeBytes)
	}
	if r.DaysLeft != nil {
		row(w)
		row(w, fmt.Sprintf("at the last day's pace the disk lasts %d days", *r.DaysLeft))
	}
}

func newDAPrune(a *app) *cobra.Command {
	var f recoverFlags
	var age string
	c := &cobra.Command{
		Use: "prune", Short: "Remove old payloads from the archive, as far as checkpoints stand in for them", Args: noArgs,
		Long: `Prune removes the payloads of finalized batches that are older than --older-than and lie
before the two newest intact checkpoints of finalized batches. It pins these checkpoints, so
that they stay. Batches with withdrawals stay too, because claims need them. The newest state
can still be recovered. But unless another provider has the payloads, nobody can read these
orders again, or rebuild the state without a checkpoint. Replicas may run meanwhile, if none
is of the first release: that one removes pinned checkpoints.`,
		RunE: func(cmd *cobra.Command, _ []string) (err error) {
			older, err := config.Duration(age)
			if err != nil || older < 0 {
				return usage("--older-than is %q; must be a duration with its unit, such as 90d", age)
			}
			if !f.dry && !f.accept {
				return usage("pruned payloads may be lost for good: look at --dry-run, then give --accept-data-loss")
			}
			s, err := f.open(cmd.Context(), a, true)
			if err != nil {
				return err
			}
			defer func() { err = errors.Join(err, s.close()) }()
			p, err := recovery.PrunePayloads(cmd.Context(), s.config, time.Now().Add(-older), f.dry)
			if err != nil {
				return recoveryError(err)
			}
			return a.print(p, func(w io.Writer) {
				verb := "removed"
				if f.dry {
					verb = "would remove"
				}
				row(w, verb, fmt.Sprintf("%d payloads of %d bytes, up to batch %d", p.Batches, p.Bytes, p.Last))
				row(w, "kept for withdrawals", p.Withdrawing)
				row(w, "checkpoints in their place", strings.Join(p.Checkpoints, ", "))
			})
		},
	}
	c.Flags().StringVar(&f.file, "config", "", "a replica's configuration, whose sections l1 and da are used")
	c.Flags().StringVar(&age, "older-than", "", "least age of a batch whose payload is removed, such as 90d")
	c.Flags().BoolVar(&f.dry, "dry-run", false, "print what would be removed, and remove nothing")
	c.Flags().BoolVar(&f.accept, "accept-data-loss", false, "remove payloads although no other provider may have them")
	return c
}
