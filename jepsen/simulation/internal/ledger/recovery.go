package ledger

import (
	"cmp"
	"math"
	"slices"
	"time"
)

// Sources is the permit for destroyed disks: what the fault has left intact, and the operator has given to a recovery.
// The recovered history must reach as far as these do.
type Sources struct {
	// L1 has the heads that endpoints showed meanwhile. The recovery may have seen any one of them.
	L1       []*Contract
	Newest   bool     // the archive's batches count, and so does every disk that continues them
	Survivor *Disk    // from which the cluster continues
	Evidence *Disk    // from which the loss is counted
	Backup   *Disk    // with which the archive's batches count too
	Batch    [32]byte // the header hash of the batch that the operator has named; zero for none
	Archived func(headerHash [32]byte) bool
	// Marked says when the writing of each lineage's newest high-water mark began. It is nil if a fault has kept the
	// recovery from reading marks, and its report admits that.
	Marked map[[16]byte]time.Time
}

// Disk is a data directory or a backup.
type Disk struct {
	Cluster *Cluster
	Index   uint64 // up to which it has the entries that the cluster applied
	Further uint64 // entries that it may have after those
}

// entryLimit is more than the transitions that one entry of a run can bring.
const entryLimit = 128

// most returns the highest sequence that the disk can show.
func (d *Disk) most() uint64 { return d.Cluster.at(d.Index).tip.sequence + d.Further*entryLimit }

// Report is what a recovery tells the operator.
type Report struct {
	Sequence uint64     // of the newest recovered transition
	Lost     uint64     // how many transitions came after it
	Named    [][16]byte // the lineage that is counted, and those that are said to be missing from the count
	Unknown  bool       // it says that it cannot count
}

// Recovered checks that a cluster has begun with all that its sources have, and returns its last sequence then.
func (c *Cluster) Recovered(s Sources) uint64 {
	defer c.l.lock()()
	tip := c.steps[0].tip
	if !slices.ContainsFunc(s.L1, func(l1 *Contract) bool { return c.before.floor(s, l1).keptBy(tip) }) {
		due := c.before.floor(s, s.L1[len(s.L1)-1]).tip
		c.l.failf("rule 2: a recovery keeps %d transitions, although its sources have %d",
			due.common(tip).sequence, due.sequence)
	}
	return tip.sequence
}

// floor is a state that a recovery must reach.
type floor struct {
	step
	// log is set if a source may have a rollback of that cluster which no replica had applied yet.
	log *Cluster
	// queue is set if the recovery leaves out that cluster's batches from a deposit on that L1 has lost.
	queue *Cluster
}

func (f floor) keptBy(tip *node) bool {
	return slices.ContainsFunc(f.alternatives(), tip.contains)
}

// alternatives returns the floor's history, and those to which a permit lets it go back.
func (f floor) alternatives() []*node {
	all := []*node{f.tip}
	for b, c := f.batch, cmp.Or(f.log, f.queue); c != nil && b != nil; b = b.parent {
		if c.followsL1(f.step, b.end) || f.log != nil && c.commandFor(f.step, b.end) != nil {
			all = append(all, b.end)
		}
	}
	return all
}

func (d *Disk) floor() floor {
	f := floor{step: d.Cluster.at(d.Index)}
	if d.Further > 0 {
		f.log = d.Cluster
	}
	return f
}

// floor returns what a recovery of the lost cluster must reach if it sees a contract.
func (c *Cluster) floor(s Sources, l1 *Contract) floor {
	end, holder := c.l.last(l1), c.holder(l1)
	switch {
	case s.Survivor != nil && !s.Newest:
		return s.Survivor.floor()
	case s.Batch != hash{}:
		end = c.l.batch(s.Batch)
	case (s.Backup != nil || s.Newest) && holder.now().batch.at(end.Number) == end:
		return holder.restorable(s, end)
	}
	return floor{batch: end, tip: end.end}
}

// restorable returns how far the disks and the archive continue L1's batches in the cluster's last history.
func (c *Cluster) restorable(s Sources, end *sealed) floor {
	now, onL1 := c.now(), end
	for next := end; next != now.batch; {
		if next = now.batch.at(next.Number + 1); !s.Archived(next.Hash()) {
			break
		}
		if next.Lineage == c.lineage { // a predecessor's batches count if the cluster has continued them
			end = next
		}
	}
	f := floor{step: now}
	if f.tip = end.end; s.Newest {
		f.queue = c
	}
	for _, d := range []*Disk{s.Backup, s.Survivor} {
		if d == nil || d.Cluster != c {
			continue
		}
		saved := d.floor()
		if saved.batch.Number >= onL1.Number && saved.tip.contains(f.tip) && !c.lost(saved.tip, saved.index) {
			f.tip = saved.tip
		}
	}
	if d := cmp.Or(s.Evidence, s.Survivor); d != nil && d.Further > 0 {
		f.log = d.Cluster
	}
	return f
}

// holder returns the newest cluster up to c that has had the contract.
func (c *Cluster) holder(l1 *Contract) *Cluster {
	for c.before != nil && (c.copied || !slices.Contains(l1.Takers, c.lineage)) {
		c = c.before
	}
	return c
}

// Reported compares the report of a recovery of the cluster with its loss.
func (c *Cluster) Reported(s Sources, r Report) {
	defer c.l.lock()()
	least, most := uint64(math.MaxUint64), r.Sequence
	for _, l1 := range s.L1 {
		low, high := c.holder(l1).countable(s)
		least, most = min(least, low), max(most, high)
	}
	if s.Survivor != nil && !s.Newest && r.Unknown { // it has continued a cluster of the operator's choice
		least = 0
	}
	if s.Survivor != nil && s.Survivor.Further > 0 {
		most = max(most, s.Survivor.most())
	}
	switch last := r.Sequence + r.Lost; {
	case last < least:
		c.l.failf("rule 6: the sources show that transition %d is lost, and the report says %+v", least, r)
	case last > most:
		c.l.failf("rule 6: there was no transition after %d, and the report says %+v", most, r)
	case !r.Unknown && !s.Marked[c.lineage].IsZero() && !slices.Contains(r.Named, c.lineage):
		c.l.failf("rule 6: lineage %x is lost, and the report counts only for an earlier one", c.lineage)
	}
}

// markDelay is how long a leader may take from reading its state to writing the mark. It covers a stall.
const markDelay = time.Second

// countable returns the bounds of the last sequence that the sources show of a lost cluster.
func (c *Cluster) countable(s Sources) (least, most uint64) {
	marked, known := s.Marked[c.lineage].Add(-markDelay), c.at(0).tip
	for _, x := range c.steps {
		if most = max(most, x.tip.sequence); x.time.Before(marked) {
			known = x.tip
		}
	}
	least = known.common(c.now().tip).sequence
	if e := s.Evidence; e != nil && e.Cluster == c {
		shortest := slices.MinFunc(e.floor().alternatives(), func(a, b *node) int {
			return cmp.Compare(a.sequence, b.sequence)
		})
		least, most = max(least, shortest.sequence), max(most, e.most())
	}
	return least, most
}
