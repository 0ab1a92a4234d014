package cursor

import (
	"fmt"
	"slices"
	"strings"
)

// A batch goes to L1 only with evidence: the result of the zkVM, a DA reference, and the roots that replicas report.

// Executed states the zkVM layer's result for a batch. If the guest refused the
// batch, the hashes are zero.
type Executed struct {
	Batch       uint64
	Sealed      Hash // header hash of the executed batch: after a rollback the result must not count for the batch that took its number
	Root        Hash
	HeaderHash  Hash
	JournalHash Hash
	Node        string // replica whose executor computed the result
	Detail      string // its difference from the replica's own result, at most MaxDetail bytes; empty if there is none
}

func (e *Executed) fields(c *codec) {
	c.uint(&e.Batch)
	c.hash(&e.Sealed)
	c.hash(&e.Root)
	c.hash(&e.HeaderHash)
	c.hash(&e.JournalHash)
	c.text(&e.Node)
	c.text(&e.Detail)
}

func (e Executed) apply(c *Cursor, at Context) error {
	b, err := c.unfinalizedWithHeader(e.Batch, e.Sealed)
	if err != nil {
		return err
	}
	if len(e.Detail) > MaxDetail {
		return fmt.Errorf("a detail of %d bytes: %w", len(e.Detail), ErrMalformed)
	}
	stated := Execution{Root: e.Root, HeaderHash: e.HeaderHash, JournalHash: e.JournalHash, Node: e.Node, Detail: e.Detail}
	if e.Root == b.Root && e.HeaderHash == b.HeaderHash && e.Detail == "" {
		if b.Execution != nil {
			return errRepeat
		}
		c.editBatch(e.Batch, func(b *Batch) { b.Execution = &stated })
		return nil
	}
	if len(b.Mismatches) > 1 && slices.Contains(b.Mismatches, stated) && c.Halted(ScopeAnchoring) {
		return errRepeat
	}
	if len(b.Mismatches) < maxMismatches {
		c.editBatch(e.Batch, func(b *Batch) { b.Mismatches = append(slices.Clip(b.Mismatches), stated) })
	}
	detail := fmt.Sprintf("the zkVM on %.255q states another result: %s", e.Node, e.Detail)
	c.setVerdict(Verdict{Pair: LocalZKVM, Batch: e.Batch, Finding: Divergent, Cause: CauseContradiction, Detail: detail}, at)
	if len(b.Mismatches) > 0 { // the difference remained after another execution
		c.HaltFor(Halting{
			Scope: ScopeAnchoring, Kind: HaltExecution, Batch: e.Batch,
			Reason: fmt.Sprintf("batch %d: %s", e.Batch, detail),
		}, haltExit, at)
	}
	return nil
}

// Published states that a DA provider holds a batch, and returned it intact.
type Published struct {
	Batch  uint64
	Sealed Hash // header hash of the batch, because another one may have its number by now
	Ref    Ref
}

func (e *Published) fields(c *codec) {
	c.uint(&e.Batch)
	c.hash(&e.Sealed)
	c.ref(&e.Ref)
}

func (e Published) apply(c *Cursor, _ Context) error {
	b, err := c.unfinalizedWithHeader(e.Batch, e.Sealed)
	if err != nil {
		return err
	}
	for _, r := range b.Refs {
		if r.Provider == e.Ref.Provider && r.Commitment == e.Ref.Commitment {
			return errRepeat
		}
	}
	if len(b.Refs) >= maxRefs {
		return fmt.Errorf("more than %d references: %w", maxRefs, ErrMalformed)
	}
	c.editBatch(e.Batch, func(b *Batch) { b.Refs = append(slices.Clip(b.Refs), e.Ref) })
	return nil
}

// ReplicaRoot is one replica's report of its root and digest at a batch.
type ReplicaRoot struct {
	Node   string
	Batch  uint64
	Sealed Hash // header hash of the reporter's batch, because another one may have the number by now
	Root   Hash
	Digest Hash
}

func (e *ReplicaRoot) fields(c *codec) {
	c.text(&e.Node)
	c.uint(&e.Batch)
	c.hash(&e.Sealed)
	c.hash(&e.Root)
	c.hash(&e.Digest)
}

// apply records a replica's report about a batch. A later report replaces the first one only if the first had another
// root than the batch: the replica may have replayed its log in between, or was replaced. A report with the batch's root
// stays, because a majority may rest on it.
func (e ReplicaRoot) apply(c *Cursor, _ Context) error {
	b, err := c.unfinalizedWithHeader(e.Batch, e.Sealed)
	if err != nil {
		return err
	}
	if e.Node == "" || len(e.Node) > MaxText {
		return ErrMalformed
	}
	report := Report{Node: e.Node, Root: e.Root, Digest: e.Digest}
	i, known := slices.BinarySearchFunc(b.Reports, e.Node, func(r Report, node string) int {
		return strings.Compare(r.Node, node)
	})
	switch {
	case known && b.Reports[i] == report:
		return errRepeat
	case known && b.Reports[i].Root == b.Root:
		return fmt.Errorf("node %s: %w", e.Node, ErrContradiction)
	case !known && len(b.Reports) >= maxReports:
		return ErrMalformed
	}
	c.editBatch(e.Batch, func(b *Batch) {
		b.Reports = slices.Clone(b.Reports)
		if known {
			b.Reports[i] = report
		} else {
			b.Reports = slices.Insert(b.Reports, i, report)
		}
	})
	return nil
}

// unfinalized returns the record of a batch for further evidence. A finalized batch needs none.
func (c *Cursor) unfinalized(n uint64) (*Batch, error) {
	if n != 0 && n <= c.heads.Finalized {
		return nil, errRepeat
	}
	b := c.record(n)
	if b == nil {
		return nil, fmt.Errorf("batch %d of %d sealed: %w", n, c.heads.Sealed, ErrUnknownBatch)
	}
	return b, nil
}

// unfinalizedWithHeader is unfinalized with a check of the header. Since the evidence was gathered, a rollback may have
// given the batch's number to another one.
func (c *Cursor) unfinalizedWithHeader(n uint64, sealed Hash) (*Batch, error) {
	b, err := c.unfinalized(n)
	if err == nil && b.HeaderHash != sealed {
		return nil, fmt.Errorf("the evidence is of %x, sealed is %x: %w", sealed[:4], b.HeaderHash[:4], ErrHeaderMismatch)
	}
	return b, err
}

// reports counts the replicas that reported the batch's root, and those that reported another one. Quarantined replicas do not
// count.
func (c *Cursor) reports(b *Batch) (agree, against int) {
	for _, r := range b.Reports {
		switch {
		case c.Quarantined(r.Node):
		case r.Root == b.Root:
			agree++
		default:
			against++
		}
	}
	return agree, against
}
