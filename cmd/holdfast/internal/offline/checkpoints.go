package offline

import (
	"context"
	"errors"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/sync/archive"
	"github.com/holdfast-rollup/holdfast/sync/da"
)

// WithCheckpoints runs fn on the archive of a configuration.
func WithCheckpoints(
	ctx context.Context, a *app.App, file string, fn func(*config.Config, *archive.Checkpoints) error,
) (err error) {
	if file == "" {
		return exitcode.Usagef("--config must name a replica's configuration: its section da names the archive")
	}
	cfg, err := a.LoadConfig(file, nil)
	if err != nil {
		return err
	}
	var set *da.Set
	if set, err = OpenArchive(ctx, cfg); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, set.Close()) }()
	return exitcode.WrapRecovery(fn(cfg, archive.NewCheckpoints(set.Archive())))
}
