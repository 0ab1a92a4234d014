package consistency

// What must hold here: a replica contradicts the leader only about a state of L1 that both have had the time to see. A
// finalized block needs no such time. Before it reports any other difference, the replica's own chain has to grow
// (grace).

import (
	"context"
	"fmt"
	"maps"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// View reads L1 through a replica's own endpoints.
type View interface {
	// Tip returns the newest and the newest finalized block, which is zero if the endpoints do not say.
	Tip(ctx context.Context) (latest, finalized cursor.BlockRef, err error)
	// BlockHash returns the hash of the canonical block at a height.
	BlockHash(ctx context.Context, number uint64) (cursor.Hash, error)
}

// Record names a part of the leader's record of L1.
type Record string

// Records, the gravest first.
const (
	RecordFinalized   Record = "finalized"    // the newest finalized block
	RecordInclusion   Record = "inclusion"    // the block that an anchor stands in
	RecordContract    Record = "contract"     // what the contract holds
	RecordFollowPoint Record = "follow_point" // the newest block
)

// maxBehind is how many blocks two honest endpoints may be apart for long.
const maxBehind = 8

// Disagreement is a record that this replica's own view of L1 contradicts.
type Disagreement struct {
	What   Record
	Batch  uint64 // 0 if none
	Block  uint64 // 0 if none
	Detail string
}

// Auditor compares the leader's record of L1 with a replica's own view. One goroutine uses it.
type Auditor struct {
	local Local
	view  View
	seen  map[cursor.BlockRef]bool // blocks of inclusions that were found canonical
	swept uint64                   // the last batch of the last window; 0 to begin with the oldest
	since map[Record]suspicion
	epoch uint64 // of the leader whose records since is about
	turn  int
}

// suspicion is a record that differs, perhaps only because one side is slower.
type suspicion struct {
	tip    uint64          // own tip when it was first found
	audits int             // in a row that found it
	block  cursor.BlockRef // that it was about, as the leader had recorded it; zero if there is none
}

// withdrawn reports whether the leader has followed a reorganization that removed the block. The replica was then only
// faster, and a new difference is about another reorganization.
func (s suspicion) withdrawn(cur *cursor.Cursor) bool {
	now, kept := cur.Block(s.block.Number)
	return s.block != cursor.BlockRef{} && (kept && now != s.block || cur.Follow().Latest.Number < s.block.Number)
}

// grace returns how long a difference must last before the replica reports it: for how many blocks of its own L1, and in
// how many audits in a row. The leader follows within a block, and needs another one to compare the contract. A new
// leader compares anew before it records a finding.
func grace(r Record) (blocks uint64, audits int) {
	if r == RecordContract {
		return 2, 4
	}
	return 1, 2
}

// NewAuditor returns an Auditor.
func NewAuditor(local Local, view View) *Auditor {
	return &Auditor{local: local, view: view, seen: map[cursor.BlockRef]bool{}, since: map[Record]suspicion{}}
}

// Audit compares once. own is the replica's own comparison with the contract. It returns nil while nothing is known to
// differ, and an error where its own L1 cannot be read.
func (a *Auditor) Audit(ctx context.Context, own Report) (*Disagreement, error) {
	cur := a.local.Cursor()
	if cur.Follow().Latest == (cursor.BlockRef{}) {
		return nil, nil //nolint:nilnil // nothing is recorded, so nothing differs
	}
	if epoch := cur.Epoch().Counter; epoch != a.epoch { // a new leader gets the whole time again
		a.epoch = epoch
		clear(a.since)
	}
	tip, final, err := a.view.Tip(ctx)
	if err != nil {
		return nil, fmt.Errorf("audit: %w", err)
	}
	steps := []func() (*Disagreement, bool, error){
		func() (*Disagreement, bool, error) { return a.finalized(ctx, cur, tip, final) },
		func() (*Disagreement, bool, error) { return a.inclusions(ctx, cur, tip) },
		func() (*Disagreement, bool, error) { return contradicted(cur, own), false, nil },
		func() (*Disagreement, bool, error) { return a.followPoint(ctx, cur, tip) },
	}
	var worst *Disagreement
	for i, record := range []Record{RecordFinalized, RecordInclusion, RecordContract, RecordFollowPoint} {
		d, certain, err := steps[i]()
		if err != nil {
			return nil, fmt.Errorf("audit of %s: %w", record, err)
		}
		if d == nil {
			delete(a.since, record)
			continue
		}
		s, known := a.since[record]
		if !known || s.withdrawn(cur) {
			s = suspicion{tip: tip.Number}
			s.block, _ = cur.Block(d.Block)
		}
		s.audits++
		a.since[record] = s
		if blocks, least := grace(record); worst == nil && (certain || tip.Number >= s.tip+blocks && s.audits >= least) {
			worst = d
		}
	}
	return worst, nil
}

// finalized compares the newest finalized block. If both sides have finalized that height with different hashes, the
// difference is certain.
func (a *Auditor) finalized(ctx context.Context, cur *cursor.Cursor, tip, final cursor.BlockRef) (d *Disagreement, certain bool, err error) {
	f := cur.Follow()
	recorded := f.Finalized
	if recorded.Number == 0 || tip.Number < recorded.Number {
		return nil, false, nil
	}
	hash, err := a.view.BlockHash(ctx, recorded.Number)
	if err != nil {
		return nil, false, err
	}
	if hash != recorded.Hash {
		return &Disagreement{
			What: RecordFinalized, Block: recorded.Number,
			Detail: fmt.Sprintf("block %d is recorded as finalized with hash %x, this replica's L1 has %x", recorded.Number, recorded.Hash, hash),
		}, final.Number >= recorded.Number, nil
	}
	if final.Number > 0 && final.Number < recorded.Number && tip.Number >= f.Latest.Number {
		return &Disagreement{
			What: RecordFinalized, Block: recorded.Number,
			Detail: fmt.Sprintf("block %d is recorded as finalized, this replica's L1 has finalized %d", recorded.Number, final.Number),
		}, false, nil
	}
	return nil, false, nil
}

// inclusionsPerAudit is how many blocks an audit asks for again that were found canonical before.
const inclusionsPerAudit = 2

// inclusions compares the blocks that anchors stand in. It asks for every block once, and then for a few again in turn.
// If more than a window of batches is not final, audits take the windows in turn, and stay with one that differs.
func (a *Auditor) inclusions(ctx context.Context, cur *cursor.Cursor, tip cursor.BlockRef) (d *Disagreement, certain bool, err error) {
	live := map[cursor.BlockRef]uint64{} // the first batch of each block
	var known []cursor.BlockRef
	heads := cur.Heads()
	first := max(heads.Finalized, a.swept) + 1
	last := min(heads.Sealed, first+window-1)
	for n := first; n <= last; n++ {
		record, _ := cur.Batch(n)
		for _, in := range []*cursor.Inclusion{record.Commit, record.Verify} {
			if in == nil || in.Block.Number > tip.Number {
				continue
			}
			if _, ok := live[in.Block]; ok {
				continue
			}
			live[in.Block] = n
			if a.seen[in.Block] {
				known = append(known, in.Block)
			} else if d, err = a.included(ctx, n, in.Block); d != nil || err != nil {
				return d, false, err
			}
		}
	}
	if first == heads.Finalized+1 && last == heads.Sealed {
		maps.DeleteFunc(a.seen, func(block cursor.BlockRef, _ bool) bool { return live[block] == 0 })
	} else if final, _ := cur.Batch(heads.Finalized); a.swept == 0 && final.Commit != nil {
		maps.DeleteFunc(a.seen, func(block cursor.BlockRef, _ bool) bool { return block.Number < final.Commit.Block.Number })
	}
	for range min(inclusionsPerAudit, len(known)) {
		a.turn++
		block := known[a.turn%len(known)]
		if d, err = a.included(ctx, live[block], block); d != nil || err != nil {
			return d, false, err
		}
	}
	if a.swept = last; last == heads.Sealed {
		a.swept = 0
	}
	return nil, false, nil
}

func (a *Auditor) included(ctx context.Context, n uint64, block cursor.BlockRef) (*Disagreement, error) {
	hash, err := a.view.BlockHash(ctx, block.Number)
	if err != nil {
		return nil, err
	}
	a.seen[block] = hash == block.Hash
	if hash == block.Hash {
		return nil, nil //nolint:nilnil // the same
	}
	return &Disagreement{
		What: RecordInclusion, Batch: n, Block: block.Number,
		Detail: fmt.Sprintf("an anchor of batch %d is recorded in block %d %x, this replica's L1 has %x there", n, block.Number, block.Hash, hash),
	}, nil
}

// contradicted compares this replica's finding about the contract with the one that the leader recorded. Lag and a layer
// that cannot be read contradict nothing.
func contradicted(cur *cursor.Cursor, own Report) *Disagreement {
	recorded, known := cur.LastVerdict(cursor.LocalL1)
	for _, v := range own.Verdicts {
		if v.Pair != cursor.LocalL1 || v.Finding == cursor.Unknown || known && recorded.Finding == cursor.Unknown {
			continue
		}
		says := cursor.Consistent
		if known {
			says = recorded.Finding
		}
		if v.Finding.Stops() == says.Stops() && (!says.Stops() || v.Finding == says) {
			continue
		}
		return &Disagreement{
			What: RecordContract, Batch: max(v.Batch, recorded.Batch),
			Detail: fmt.Sprintf("the leader records %s of the contract, this replica finds it %s at batch %d: %s", says, v.Finding, v.Batch, v.Detail),
		}
	}
	return nil
}

// followPoint compares the newest block that both have.
func (a *Auditor) followPoint(ctx context.Context, cur *cursor.Cursor, tip cursor.BlockRef) (d *Disagreement, certain bool, err error) {
	recorded := cur.Follow().Latest
	if tip.Number < recorded.Number {
		ours, ok := cur.Block(tip.Number)
		switch {
		case recorded.Number-tip.Number > maxBehind:
			return &Disagreement{
				What: RecordFollowPoint, Block: recorded.Number,
				Detail: fmt.Sprintf("L1 is recorded up to block %d, this replica's has come to %d", recorded.Number, tip.Number),
			}, false, nil
		case !ok:
			return nil, false, nil
		}
		recorded = ours
	}
	hash := tip.Hash
	if tip.Number != recorded.Number {
		if hash, err = a.view.BlockHash(ctx, recorded.Number); err != nil {
			return nil, false, err
		}
	}
	if hash == recorded.Hash {
		return nil, false, nil
	}
	return &Disagreement{
		What: RecordFollowPoint, Block: recorded.Number,
		Detail: fmt.Sprintf("block %d is recorded as %x, this replica's L1 has %x", recorded.Number, recorded.Hash, hash),
	}, false, nil
}
