package batchcmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cluster/storage"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/offline"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/sync/archive"
	"github.com/holdfast-rollup/holdfast/sync/da"
)

// blockBytes is the least space that a file takes on the usual file systems. Most payloads of a quiet market are smaller.
const blockBytes = 4096

// spaceReport has the size of an archive. For a directory it also says how long the disk lasts.
type spaceReport struct {
	archive.Space

	FreeBytes  *uint64 `json:"free_bytes,omitempty"`
	FreeInodes *uint64 `json:"free_inodes,omitempty"`
	DaysLeft   *uint64 `json:"days_left,omitempty"`
}

func newDASpace(a *app.App) *cobra.Command {
	var file string
	c := &cobra.Command{
		Use: "space", Short: "Show what the archive holds, how fast it grows, and how long its disk lasts",
		Args:        cli.NoArgs,
		Annotations: cli.Traits(cli.OnlyReads),
		Long: "Space lists the archive, and needs neither L1 nor a replica. In a directory it counts whole blocks of 4 KiB. It says\n" +
			"how many days the disk lasts once the archive is a day old. `da prune` and `checkpoint prune` free space.",
		RunE: func(cmd *cobra.Command, _ []string) error {
			if file == "" {
				return exitcode.Usagef(
					"--config must name a replica's configuration: its key da.archive names the archive")
			}
			r, err := archiveSpace(cmd.Context(), a, file)
			if err != nil {
				return err
			}
			return a.Print(r, r.table)
		},
	}
	c.Flags().StringVar(&file, "config", "", "a replica's configuration, whose section da is used")
	return c
}

func archiveSpace(ctx context.Context, a *app.App, file string) (_ *spaceReport, err error) {
	cfg, err := a.LoadConfig(file, nil)
	if err != nil {
		return nil, err
	}
	set, err := offline.OpenArchive(ctx, cfg)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, set.Close()) }()
	r, dir := &spaceReport{}, cfg.ArchiveDirectory()
	if dir == "" {
		r.Space, err = archive.MeasureSpace(ctx, set.Archive(), 1, time.Now())
		return r, err
	}
	if r.Space, err = archive.MeasureSpace(ctx, set.Archive(), blockBytes, time.Now()); err != nil {
		return nil, err
	}
	disk, err := da.InDirectory(ctx, dir, storage.FileSystemOf)
	if err != nil || disk.Total == math.MaxInt64 { // the platform does not say
		return r, err
	}
	r.FreeBytes = &disk.Free
	if disk.Inodes > 0 {
		r.FreeInodes = &disk.FreeInodes
	}
	if r.WholeDay && r.LastDay.Bytes > 0 {
		r.DaysLeft = new(disk.Free / uint64(r.LastDay.Bytes))
		if r.FreeInodes != nil {
			*r.DaysLeft = min(*r.DaysLeft, disk.FreeInodes/uint64(r.LastDay.Objects))
		}
	}
	return r, nil
}

func (r *spaceReport) table(w io.Writer) {
	output.Row(w, "ARCHIVE", "OBJECTS", "BYTES")
	output.Row(w, "payloads", r.Payloads.Objects, r.Payloads.Bytes)
	output.Row(w, "of the last 24 hours", r.LastDay.Objects, r.LastDay.Bytes)
	output.Row(w, "checkpoints", r.Checkpoints.Objects, r.Checkpoints.Bytes)
	output.Row(w, "other", r.Other.Objects, r.Other.Bytes)
	if r.FreeBytes != nil {
		var files any = "-"
		if r.FreeInodes != nil {
			files = *r.FreeInodes
		}
		output.Row(w, "free", files, *r.FreeBytes)
	}
	if r.DaysLeft != nil {
		output.Row(w)
		output.Row(w, fmt.Sprintf("at the last day's pace the disk lasts %d days", *r.DaysLeft))
	}
}
