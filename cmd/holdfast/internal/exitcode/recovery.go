package exitcode

import (
	"errors"

	"github.com/holdfast-rollup/holdfast/cluster/storage"
	"github.com/holdfast-rollup/holdfast/sync/archive"
	"github.com/holdfast-rollup/holdfast/sync/recovery"
	"github.com/holdfast-rollup/holdfast/sync/replay"
	"github.com/holdfast-rollup/holdfast/sync/tables"
)

// WrapRecovery gives an error of a recovery its exit status.
func WrapRecovery(err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, recovery.ErrNotOnL1), errors.Is(err, archive.ErrNoCheckpoint), errors.Is(err, recovery.ErrNoRoot),
		errors.Is(err, recovery.ErrEmptySpan), errors.Is(err, recovery.ErrNothing), errors.Is(err, replay.ErrNoBook):
		return &Error{NotFound, err}
	case errors.Is(err, replay.ErrUnanchored), errors.Is(err, archive.ErrDamaged),
		errors.Is(err, storage.ErrChecksum), errors.Is(err, storage.ErrDamagedLog),
		errors.Is(err, storage.ErrDamagedSnapshot):
		return &Error{Inconsistent, err}
	case errors.Is(err, recovery.ErrTarget), errors.Is(err, storage.ErrNotEmpty),
		errors.Is(err, recovery.ErrSpan), errors.Is(err, tables.ErrEdited),
		errors.Is(err, recovery.ErrQuarantined), errors.As(err, new(*recovery.RefusedError)):
		return &Error{Usage, err}
	}
	return err
}
