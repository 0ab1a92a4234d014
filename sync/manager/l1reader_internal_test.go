package manager

import (
	"errors"
	"fmt"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/internal/batches"
)

// A batch counts as missing only if every source that could be asked says so.
func TestWhenABatchIsMissing(t *testing.T) {
	lost, expired := fmt.Errorf("lost: %w", da.ErrAbsent), fmt.Errorf("expired: %w", da.ErrAbsent)
	header := batch.Header{Number: 1}
	for name, c := range map[string]struct {
		read    batches.Batch
		err     error
		missing bool
	}{
		"both lack it":      {batches.Batch{Header: header, Unarchived: lost}, expired, true},
		"no other provider": {batches.Batch{Header: header, Unarchived: lost}, da.ErrNoProvider, true},
		"no header":         {batches.Batch{Unarchived: lost}, batches.ErrDamaged, true},
		"archive down":      {batches.Batch{Header: header, Unarchived: da.ErrUnreachable}, expired, false},
		"provider down":     {batches.Batch{Header: header, Unarchived: lost}, da.ErrUnreachable, false},
	} {
		if err := withArchiveError(c.read, c.err); err == nil || errors.Is(err, da.ErrAbsent) != c.missing {
			t.Errorf("%s: %v", name, err)
		}
	}
}
