package solvency

import (
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

// drawReport returns a report on some of five assets, and those assets by id.
func drawReport(t *rapid.T) (*Report, map[uint32]Asset) {
	r, byID := &Report{}, map[uint32]Asset{}
	for id := range uint32(5) {
		if f := rapid.SampledFrom(append([]Finding{Shortfall, Unknown, 0}, Findings()...)).Draw(t, "finding"); f != 0 {
			byID[id] = Asset{ID: id, Finding: f, Detail: f.String(), Held: rapid.Uint64Range(0, 1).Draw(t, "held")}
			r.Assets = append(r.Assets, byID[id])
		}
	}
	return r, byID
}

func TestEachAssetOfAReportCounts(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		last, before := drawReport(t)
		r, _ := drawReport(t)
		gravest, fresh, kept := Solvent, false, slices.Clone(r.Assets)
		for i, a := range r.Assets {
			wasShort := before[a.ID].Finding == Shortfall
			gravest, fresh = max(gravest, a.Finding), fresh || a.Finding == Shortfall && !wasShort
			if a.Finding == Unknown && wasShort && before[a.ID].Held > 0 {
				kept[i] = before[a.ID]
			}
		}
		if got, _ := r.Verdict(); got != gravest || hasNewShortfall(r, last) != fresh {
			t.Fatalf("%s, want %s; a new shortfall: want %t", got, gravest, fresh)
		}
		if r.keepShortfalls(last); !slices.Equal(r.Assets, kept) {
			t.Fatalf("%v, want %v", r.Assets, kept)
		}
	})
}

func TestEachDepositCountsForItsOwnAsset(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		assets := rapid.SliceOf(rapid.Uint32Range(1, 3)).Draw(t, "assets")
		consumed := rapid.IntRange(0, len(assets)).Draw(t, "consumed")
		q, want := queue{}, map[uint32]int64{1: 7, 2: 9, 3: 0}
		for i, asset := range assets {
			if q.entries = append(q.entries, cursor.Deposit{Asset: asset, Amount: uint64(i + 1)}); i < consumed {
				want[asset] -= int64(i + 1)
			}
		}
		b := books{assets: map[uint32]state.Asset{1: {Supply: 7}, 2: {Supply: 4}}, withdrawn: sums{2: wide(5)}}
		got := b.imported(q.deposited(uint64(consumed)))
		for asset, units := range want {
			if got.of(asset).Int64() != units {
				t.Fatalf("imported %v, want %v", got, want)
			}
		}
	})
}
