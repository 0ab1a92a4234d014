package roots

import (
	"maps"
	"testing"

	"pgregory.net/rapid"
)

// Invariant 1, as a property: a quorum that agrees wins, in any order of the claims. A verdict stands as long as the
// claims do.
func TestJudgeNeverContradictsItself(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		n := rapid.SampledFrom([]int{1, 3, 5}).Draw(t, "voters")
		voters := ids(n)
		order := rapid.Permutation(voters).Draw(t, "order")
		b := newClaimTable()
		k := sealKey{7, 70}
		counts := map[byte]int{}
		if v, _, _ := b.judge(k, nil); v != undecided {
			t.Fatalf("without voters the verdict is %d", v)
		}
		var last verdict
		var lastMajority claim
		for _, id := range order {
			root := rapid.ByteRange(1, 3).Draw(t, "root")
			counts[root]++
			b.add(Root{Node: id, Batch: 7, Index: 70, Root: [32]byte{9}}) // the newest claim counts
			b.add(Root{Node: id, Batch: 7, Index: 70, Root: [32]byte{root}})
			b.add(Root{Node: id, Batch: 7, Index: 71, Root: [32]byte{8}})  // nor one about another seal
			b.add(Root{Node: "x", Batch: 7, Index: 70, Root: [32]byte{6}}) // nor a stranger's
			v, majority, minority := b.judge(k, voters)
			if last != undecided && (v != last || majority != lastMajority) {
				t.Fatalf("verdict %d became %d", last, v)
			}
			last, lastMajority = v, majority
			for _, m := range minority {
				if m.claim() == majority {
					t.Fatal("the majority is in the minority")
				}
			}
		}
		best := max(counts[1], counts[2], counts[3])
		want := noMajority
		if best > n/2 {
			want = agreed
		}
		if last != want {
			t.Fatalf("%v of %d: verdict %d, want %d", counts, n, last, want)
		}
	})
}

// Replica c is outvoted and replaced. While a is replaced too, c's old claim is that of one of the two voters.
func TestAnOutvotedClaimDisputesNothingLater(t *testing.T) {
	b, k := newClaimTable(), sealKey{7, 70}
	for node, root := range map[string]byte{"a": 1, "b": 1, "c": 2} {
		b.add(Root{Node: node, Batch: 7, Index: 70, Root: [32]byte{root}})
	}
	for _, c := range []struct {
		voters []string
		want   verdict
	}{{[]string{"a", "b", "c"}, agreed}, {[]string{"b", "c"}, undecided}, {[]string{"a", "b", "c"}, agreed}} {
		if v, _, _ := b.judge(k, c.voters); v != c.want {
			t.Errorf("among %v the verdict is %d, want %d", c.voters, v, c.want)
		}
	}
}

// newest returns the same claims as a scan of all kept seals, in any order of arrival and after old seals were dropped.
func TestNewestClaims(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		b := newClaimTable()
		first := rapid.Uint64Range(1, 50).Draw(t, "first")
		for n := range uint64(keptSeals) { // the table is full
			b.add(Root{Node: "a", Batch: first + n, Index: 1000 + n})
		}
		for range rapid.IntRange(1, 200).Draw(t, "claims") {
			b.add(Root{
				Node:  rapid.SampledFrom([]string{"a", "b"}).Draw(t, "node"),
				Batch: rapid.Uint64Range(1, 60).Draw(t, "batch"), Index: rapid.Uint64Range(1, 9).Draw(t, "index"),
			})
		}
		for batch := range uint64(70) {
			var newest sealKey
			for k := range b.seals {
				if k.batch == batch && k.index > newest.index {
					newest = k
				}
			}
			if got := b.newest(batch); !maps.Equal(got, b.seals[newest]) {
				t.Fatalf("batch %d: %v, want %v", batch, got, b.seals[newest])
			}
		}
		if len(b.seals) != keptSeals || len(b.order) != keptSeals {
			t.Fatalf("%d seals are kept in an order of %d", len(b.seals), len(b.order))
		}
	})
}
