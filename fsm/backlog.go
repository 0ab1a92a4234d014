package fsm

// Until a batch is final, every replica keeps what a rollback, an execution or an anchor of it needs. The leader
// refuses transitions before that fills the memory (cluster/intake.go). The estimate here is not replicated state:
// replicas differ in which versions they have folded.

// Backlog estimates the memory that a replica holds because a layer or the sequencer has not caught up. It falls as
// soon as a head moves, although only the next seal frees some of it. Otherwise refused intake would never resume.
type Backlog struct {
	Batches  uint64 // sealed and not final
	Bytes    uint64 // in all
	Reverted uint64 // the part of Bytes for rollbacks that the sequencer has not acknowledged
}

// MaxUnfinalized is the number of batches that are not final at which a Backlog is full, however small they are. It
// bounds the work of a seal, whose digest covers them all.
const MaxUnfinalized = 1 << 17

// Fill returns the share of its limits that the backlog takes: 1 or more if it is full. maxBytes may be 0 for no limit.
func (b Backlog) Fill(maxBytes uint64) float64 {
	fill := float64(b.Batches) / MaxUnfinalized
	if maxBytes > 0 {
		fill = max(fill, float64(b.Bytes)/float64(maxBytes))
	}
	return fill
}

// Bytes in memory, which BenchmarkLayerAway compares with the heap.
const (
	batchBytes  = 2048 // of a batch's header and its record in the cursor, with reports, references and a proof
	originBytes = 24
	ownerBytes  = 16
	branchBytes = 56 // of a tree's slot, with its entry in the list of a version's dead slots
	leafBytes   = 108
)

// measureBacklog leaves out the payloads of committed batches, because the genesis's RetainedBytes bounds those.
func (r *replica) measureBacklog() Backlog {
	heads := r.cursor.Heads()
	b := Backlog{Batches: heads.Sealed - heads.Finalized}
	for _, s := range r.reverted {
		b.Reverted += batchBytes + uint64(cap(s.Payload)+cap(s.receipts)+originBytes*len(s.Origins)+ownerBytes*len(s.owners))
	}
	b.Bytes = b.Reverted + b.Batches*batchBytes + r.cursor.AnchorBytes() + r.versionBytes()
	for _, s := range r.sealed {
		if s.Header.Number > heads.Finalized {
			b.Bytes += uint64(originBytes * len(s.Origins))
		}
		if s.Header.Number > heads.Committed {
			b.Bytes += uint64(cap(s.Payload) + cap(s.Diff) + cap(s.Annex))
		}
	}
	return b
}

// versionBytes estimates the folds that wait for finality, and the versions that stay in the tree until they are
// executed. The tree counts the slots of all its versions together, so each older version gets an equal share.
func (r *replica) versionBytes() (bytes uint64) {
	heads := r.cursor.Heads()
	var inTree, unexecuted uint64
	for _, v := range r.versions.kept[:len(r.versions.kept)-1] {
		if !v.folded() {
			inTree++
		}
		if !v.folded() && v.batch >= heads.Executed {
			unexecuted++
		}
		if v.batch >= heads.Finalized {
			for _, f := range v.folds {
				bytes += f.Bytes()
			}
		}
	}
	if unexecuted == 0 {
		return bytes
	}
	older := func(slots uint64) uint64 { return slots - min(slots, r.leaves) } // the newest has one of each per record
	shares := inTree + uint64(len(r.versions.releases))
	return bytes + (branchBytes*older(r.size.Branches)+leafBytes*older(r.size.Leaves))/shares*unexecuted
}
