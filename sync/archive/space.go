package archive

import (
	"context"
	"strings"
	"time"

	"github.com/holdfast-rollup/holdfast/sync/da"
)

// Usage is a number of objects and their size.
type Usage struct {
	Objects int   `json:"objects"`
	Bytes   int64 `json:"bytes"`
}

// Space says what an archive holds.
type Space struct {
	Payloads    Usage `json:"payloads"`
	Checkpoints Usage `json:"checkpoints"`
	Other       Usage `json:"other"`
	// LastDay are the payloads that were written in the last 24 hours. Checkpoints replace each other, so only payloads add up.
	LastDay Usage `json:"last_day"`
	// WholeDay says whether the archive has older payloads, so that LastDay is a rate.
	WholeDay bool `json:"whole_day"`
}

// MeasureSpace lists an archive. Each object counts as a whole number of blocks of so many bytes.
func MeasureSpace(ctx context.Context, archive *da.Archive, blockBytes int64, now time.Time) (s Space, err error) {
	err = archive.Entries(ctx, "", func(e da.Entry) error {
		add := func(u *Usage) {
			u.Objects++
			u.Bytes += (e.Bytes + blockBytes - 1) / blockBytes * blockBytes
		}
		switch {
		case strings.HasPrefix(e.Name, checkpointPrefix), strings.HasPrefix(e.Name, chunkPrefix):
			add(&s.Checkpoints)
		case !da.IsBatch(e.Name):
			add(&s.Other)
		case now.Sub(e.Modified) > 24*time.Hour:
			add(&s.Payloads)
			s.WholeDay = true
		default:
			add(&s.Payloads)
			add(&s.LastDay)
		}
		return nil
	})
	return s, err
}
