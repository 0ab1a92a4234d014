package roots

import (
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/holdfast-rollup/holdfast/cluster/internal/peers"
	peerv1 "github.com/holdfast-rollup/holdfast/cluster/proto/holdfast/peer/v1"
)

// keptSeals is the number of seals whose claims are kept.
const keptSeals = 1024

// Root is one replica's claim about one seal.
type Root struct {
	Node       string
	Lineage    [16]byte
	Index      uint64 // Raft index of the seal
	Batch      uint64
	Root       [32]byte
	Digest     [32]byte // of the replicated state outside the root
	HeaderHash [32]byte
}

// claim has the parts of a Root that must be equal among replicas.
type claim struct{ root, digest, header [32]byte }

func (r Root) claim() claim { return claim{r.Root, r.Digest, r.HeaderHash} }

func (r Root) proto() *peerv1.Root {
	return &peerv1.Root{
		Node: r.Node, Lineage: r.Lineage[:], Index: r.Index, Batch: r.Batch,
		Root: r.Root[:], Digest: r.Digest[:], HeaderHash: r.HeaderHash[:],
	}
}

func rootFromProto(p *peerv1.Root) (Root, error) {
	if len(p.GetLineage()) != 16 || len(p.GetRoot()) != 32 || len(p.GetDigest()) != 32 ||
		len(p.GetHeaderHash()) != 32 {
		return Root{}, fmt.Errorf("cluster: claim of %q about batch %d has fields of wrong length",
			p.GetNode(), p.GetBatch())
	}
	return Root{
		Node: p.GetNode(), Lineage: [16]byte(p.GetLineage()), Index: p.GetIndex(), Batch: p.GetBatch(),
		Root: [32]byte(p.GetRoot()), Digest: [32]byte(p.GetDigest()), HeaderHash: [32]byte(p.GetHeaderHash()),
	}, nil
}

// verdict is the result of comparing the claims about one seal.
type verdict uint8

const (
	undecided  verdict = iota // a majority is still possible
	agreed                    // a majority agrees
	noMajority                // no majority is possible any more
)

type sealKey struct{ batch, index uint64 }

// claimTable keeps the claims about the newest seals.
type claimTable struct {
	mu      sync.Mutex // guards all
	seals   map[sealKey]map[string]Root
	indices map[uint64][]uint64 // of each batch's seals, ascending; thousands are looked up while L1 is down
	order   []sealKey
	// outvoted are the claims that a majority has contradicted. Their replica is replaced under the same name, so among
	// fewer voters they could otherwise deny a batch the majority that it has had.
	outvoted map[sealKey][]Root
}

func newClaimTable() *claimTable {
	return &claimTable{
		seals: map[sealKey]map[string]Root{}, indices: map[uint64][]uint64{}, outvoted: map[sealKey][]Root{},
	}
}

// add records a claim. A node's newest claim about a seal counts, because a node that has replayed its log may state
// another one.
func (b *claimTable) add(r Root) {
	b.mu.Lock()
	defer b.mu.Unlock()
	k := sealKey{r.Batch, r.Index}
	claims := b.seals[k]
	if claims == nil {
		claims = map[string]Root{}
		b.seals[k] = claims
		b.order = append(b.order, k)
		at, _ := slices.BinarySearch(b.indices[k.batch], k.index)
		b.indices[k.batch] = slices.Insert(b.indices[k.batch], at, k.index)
		if len(b.order) > keptSeals {
			b.forget(b.order[0])
			b.order = b.order[1:]
		}
	}
	claims[r.Node] = r
}

// forget removes a seal; mu is held.
func (b *claimTable) forget(k sealKey) {
	delete(b.seals, k)
	delete(b.outvoted, k)
	left := slices.DeleteFunc(b.indices[k.batch], func(index uint64) bool { return index == k.index })
	if b.indices[k.batch] = left; len(left) == 0 {
		delete(b.indices, k.batch)
	}
}

// newest returns the claims about the newest seal of a batch, by node; nil if none is kept.
func (b *claimTable) newest(batch uint64) map[string]Root {
	b.mu.Lock()
	defer b.mu.Unlock()
	indices := b.indices[batch]
	if len(indices) == 0 {
		return nil
	}
	return maps.Clone(b.seals[sealKey{batch, indices[len(indices)-1]}])
}

// keys returns all kept seals, in order of arrival.
func (b *claimTable) keys() []sealKey {
	b.mu.Lock()
	defer b.mu.Unlock()
	return slices.Clone(b.order)
}

func (b *claimTable) get(k sealKey, node string) (Root, bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	r, ok := b.seals[k][node]
	return r, ok
}

// judge counts the voters' claims about a seal. A replica that waits to be resynced knows no voters, and judges
// nothing.
func (b *claimTable) judge(k sealKey, voters []string) (v verdict, majority claim, minority []Root) {
	b.mu.Lock()
	defer b.mu.Unlock()
	counts := map[claim]int{}
	reported, largest := 0, 0
	for _, id := range voters {
		r, ok := b.seals[k][id]
		if !ok || slices.Contains(b.outvoted[k], r) {
			continue
		}
		reported++
		counts[r.claim()]++
		if c := counts[r.claim()]; c > largest {
			largest, majority = c, r.claim()
		}
	}
	need := peers.Quorum(len(voters))
	if len(voters) > 0 && largest+len(voters)-reported < need {
		return noMajority, claim{}, nil
	}
	if largest < need {
		return undecided, claim{}, nil
	}
	for _, id := range slices.Sorted(maps.Keys(b.seals[k])) { // a member without a vote serves reads, and may get one
		if r := b.seals[k][id]; r.claim() != majority {
			minority = append(minority, r)
		}
	}
	if len(minority) > 0 {
		b.outvoted[k] = minority
	}
	return agreed, majority, minority
}
