package replay

import (
	"context"
	"errors"
	"io"
	"testing"
	"testing/synctest"

	"github.com/holdfast-rollup/holdfast/sync/archive"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/internal/batches"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

func TestWhichReadsAreRepeated(t *testing.T) {
	for name, c := range map[string]struct {
		archive, provider error
		reads             int
		want              error
	}{
		"the provider has it":       {io.EOF, nil, 1, nil},
		"nobody has it":             {da.ErrAbsent, da.ErrAbsent, 1, da.ErrAbsent},
		"no provider is configured": {da.ErrAbsent, da.ErrNoProvider, 1, da.ErrNoProvider},
		"the commit is damaged":     {da.ErrAbsent, archive.ErrDamaged, 1, archive.ErrDamaged},
		"the provider fails":        {da.ErrAbsent, io.EOF, 4, io.EOF},
		"the archive fails":         {io.EOF, da.ErrAbsent, 4, io.EOF},
		"only the archive can tell": {io.EOF, da.ErrNoProvider, 4, io.EOF},
		"the provider times out":    {io.EOF, context.DeadlineExceeded, 1, context.DeadlineExceeded},
		"the archive times out":     {context.DeadlineExceeded, da.ErrAbsent, 1, context.DeadlineExceeded},
	} {
		synctest.Test(t, func(t *testing.T) {
			reads := 0
			_, err := Persistently(func(context.Context, layer1.CommitEvent) (batches.Batch, error) {
				reads++
				return batches.Batch{Unarchived: c.archive}, c.provider
			})(t.Context(), layer1.CommitEvent{})
			if reads != c.reads || !errors.Is(err, c.want) || Unanswered(err) != Unanswered(c.want) {
				t.Errorf("%s: %d reads, want %d: %v", name, reads, c.reads, err)
			}
		})
	}
}
