package consistency

// What must hold here: a verdict never says more than was compared. An unreadable layer is unknown, absent data is missing, and
// a head that is behind is lagging. Only two different statements about one batch are divergent.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// Local is this replica: *fsm.Machine.
type Local interface {
	Cursor() *cursor.Cursor
	SealedHeader(batch uint64) (*fsm.SealedBatch, error)
}

// Replicas returns the roots that replicas reported for a batch with a number and a header hash, by node. It returns
// none if another batch has the number by now.
type Replicas func(batch uint64, sealed cursor.Hash) map[string][32]byte

// Tolerance is how much lag is still called consistent. It does not apply to roots.
type Tolerance struct {
	Batches uint64 // a layer may be behind the sealed head by so many batches
	Blocks  uint64 // a head that is behind at all and has stood still for so many L1 blocks is stalled
}

// defaultTolerance suits batches of a second and an L1 that finalizes within minutes.
var defaultTolerance = Tolerance{Batches: 64, Blocks: 32}

// blockTime is the time that counts as an L1 block if there is no L1: a slot of Ethereum's.
const blockTime = 12 * time.Second

// Config of a Checker. L1, DA and Replicas may be nil: their pairs are then left out.
type Config struct {
	Local Local
	L1    L1
	DA    DA
	// View, if set, returns L1 as of one block, the newest one after the followed block. The comparison with the contract
	// then reads that alone.
	View func(ctx context.Context, followed cursor.BlockRef) (L1, error)
	// Forget, if set, drops the cached answers of L1. A new verdict that stops anchoring is read again after it.
	Forget func()
	// ReadBatch reads an old batch as a recovery would. Its error matches da.ErrAbsent if no source has the batch.
	ReadBatch func(ctx context.Context, n uint64) error
	// Headers gives the headers of old batches if ReadBatch is nil. Without both, old batches are not sampled.
	Headers Headers
	// MaySample, if set, is asked before a further old batch is read. One that was missing is read again without it.
	MaySample func() bool
	// Pruned gives the batch up to which payloads may have been removed on purpose; nil: none were.
	Pruned   func(context.Context) (uint64, error)
	Replicas Replicas
	// Barrier returns when this replica has applied all entries that were committed before the call. It must be set if L1 is: it
	// keeps a replica that is behind from calling a batch foreign that it has not applied yet.
	Barrier   func(ctx context.Context) error
	Tolerance Tolerance // zero: 64 batches, 32 blocks
	// Seed chooses which old batches are sampled first: replicas with different seeds sample different ones.
	Seed uint64
}

// Report is the result of one check.
type Report struct {
	Verdicts []cursor.Verdict // sorted by pair, one each
	Heads    cursor.Heads     // that the verdicts are about
	Began    time.Time        // the check has seen all that the replica had applied by then
	Took     time.Duration
}

// Worst returns the verdict with the gravest finding.
func (r Report) Worst() cursor.Verdict {
	if len(r.Verdicts) == 0 {
		return cursor.Verdict{Finding: cursor.Consistent, Cause: cursor.CauseNone}
	}
	return slices.MaxFunc(r.Verdicts, func(a, b cursor.Verdict) int {
		return cmp.Compare(severity(a.Finding), severity(b.Finding))
	})
}

// severity orders findings from harmless to grave.
func severity(f cursor.Finding) int {
	return slices.Index([]cursor.Finding{
		cursor.Consistent, cursor.Lagging, cursor.Unknown, cursor.Stalled, cursor.Missing,
		cursor.Reverted, cursor.Foreign, cursor.Divergent,
	}, f)
}

// Checker compares the layers. One goroutine uses it.
type Checker struct {
	config Config
	read   map[place]bool        // payloads that were read back, with where
	named  map[cursor.Hash]place // payloads that L1 names, by header hash, with the block that names them
	moved  map[string]headRun    // since when each head has not moved, by its name
	blocks uint64                // L1 blocks so far, the measure of time for moved
	began  time.Time
	old    sample
	lastL1 cursor.Verdict // of the last comparison with the contract

	readTo, namedTo frontier  // of read and of named
	forgotten       [2]uint64 // the finalized head and the number of rollbacks at the last forget
}

type headRun struct {
	head  uint64
	since uint64 // by the checker's count of blocks
}

// New returns a Checker.
func New(config Config) *Checker {
	if config.Tolerance == (Tolerance{}) {
		config.Tolerance = defaultTolerance
	}
	return &Checker{
		config: config, read: map[place]bool{}, named: map[cursor.Hash]place{}, moved: map[string]headRun{},
		began: time.Now(), old: sample{state: config.Seed},
	}
}

// Check compares all layers once.
func (c *Checker) Check(ctx context.Context) Report {
	start := time.Now()
	cur := c.config.Local.Cursor()
	c.blocks = c.count(cur, start)
	report := Report{Heads: cur.ValidHeads(), Began: start}
	report.Verdicts = append(report.Verdicts, c.checkZKVM(cur))
	if c.config.DA != nil {
		c.forget(cur)
		report.Verdicts = append(report.Verdicts, c.checkDA(ctx, cur))
	}
	if c.config.L1 != nil {
		report.Verdicts = append(report.Verdicts, c.checkL1(ctx, cur))
	}
	if c.config.L1 != nil && c.config.DA != nil {
		report.Verdicts = append(report.Verdicts, c.checkL1DA(ctx, cur))
	}
	if c.config.Replicas != nil {
		report.Verdicts = append(report.Verdicts, c.checkReplicas(cur))
	}
	if cur.UsesCore() {
		report.Verdicts = append(report.Verdicts, c.checkCore(cur))
	} else {
		delete(c.moved, "attested")
	}
	slices.SortFunc(report.Verdicts, func(a, b cursor.Verdict) int { return cmp.Compare(a.Pair, b.Pair) })
	report.Took = time.Since(start)
	return report
}

// checkZKVM compares local headers with the zkVM's statements, which the cursor holds.
func (c *Checker) checkZKVM(cur *cursor.Cursor) cursor.Verdict {
	heads := cur.Heads()
	for n := heads.Executed + 1; n <= min(heads.Sealed, heads.Executed+window); n++ { // no later one is executed yet
		record, ok := cur.Batch(n)
		if !ok || record.Execution != nil {
			continue // a statement that agrees came after those that did not
		}
		for _, m := range record.Mismatches {
			return cursor.Verdict{
				Pair: cursor.LocalZKVM, Batch: n, Finding: cursor.Divergent, Cause: cursor.CauseContradiction,
				Detail: fmt.Sprintf("local root %x, zkVM root %x by %.255s: %s", record.Root, m.Root, m.Node, m.Detail),
			}
		}
	}
	return c.lag(cursor.LocalZKVM, "executed", heads.Executed, heads.Sealed)
}

// checkCore judges the trading core's attestations, which the cursor has compared.
func (c *Checker) checkCore(cur *cursor.Cursor) cursor.Verdict {
	if v, disputed := cur.Dispute(); disputed {
		return v
	}
	heads := cur.Heads()
	switch core := cur.CountingCore(); {
	case core == "":
		return unknown(cursor.LocalCore, heads.Attested, cursor.CauseUnreachable, errNoCore)
	case heads.Attested == 0 && heads.Sealed > 0:
		return unknown(cursor.LocalCore, 0, cursor.CauseUnreachable, fmt.Errorf("core %s has attested no batch", core))
	}
	return c.lag(cursor.LocalCore, "attested", heads.Attested, heads.Sealed)
}

var errNoCore = errors.New("a trading core is required, but none holds the lease and core.name names none")

// checkReplicas compares the roots that the replicas reported with the recorded ones. A root commits to the whole
// state, so the newest batches suffice.
func (c *Checker) checkReplicas(cur *cursor.Cursor) cursor.Verdict {
	heads := cur.Heads()
	for n := max(heads.Finalized, heads.Sealed-min(heads.Sealed, window), 1); n <= heads.Sealed; n++ {
		record, ok := cur.Batch(n)
		if !ok {
			continue
		}
		roots := c.config.Replicas(n, record.HeaderHash)
		for _, node := range slices.Sorted(maps.Keys(roots)) {
			if roots[node] != record.Root {
				return cursor.Verdict{
					Pair: cursor.Replicas, Batch: n, Finding: cursor.Divergent, Cause: cursor.CauseContradiction,
					Detail: fmt.Sprintf("local root %x, %s reports %x", record.Root, node, roots[node]),
				}
			}
		}
	}
	return consistent(cursor.Replicas, heads.Sealed)
}

func consistent(pair cursor.Pair, n uint64) cursor.Verdict {
	return cursor.Verdict{Pair: pair, Batch: n, Finding: cursor.Consistent, Cause: cursor.CauseNone}
}

// unknown is the verdict about a layer that could not be read.
func unknown(pair cursor.Pair, n uint64, cause cursor.Cause, err error) cursor.Verdict {
	return cursor.Verdict{Pair: pair, Batch: n, Finding: cursor.Unknown, Cause: cause, Detail: err.Error()}
}

// count returns how many L1 blocks there were up to now, or how many block times without an L1.
func (c *Checker) count(cur *cursor.Cursor, now time.Time) uint64 {
	if c.config.L1 != nil {
		return cur.Follow().Latest.Number
	}
	return uint64(now.Sub(c.began) / blockTime)
}

// lag judges a head that is behind the head that it follows.
func (c *Checker) lag(pair cursor.Pair, name string, head, ahead uint64) cursor.Verdict {
	run, ok := c.moved[name]
	if c.config.L1 != nil && run.since == 0 {
		// A new or recovered cluster had followed no block yet, so the whole chain would count as the time of a stall.
		run.since = c.blocks
	}
	if !ok || run.head != head || ahead == head || c.blocks < run.since {
		run = headRun{head: head, since: c.blocks}
	}
	c.moved[name] = run
	verdict := consistent(pair, head)
	behind := ahead - head
	still := c.blocks - run.since
	switch {
	case behind > 0 && still >= c.config.Tolerance.Blocks:
		verdict.Finding, verdict.Cause = cursor.Stalled, cursor.CauseLag
		verdict.Detail = fmt.Sprintf("%s head has stood at batch %d for %d L1 blocks while %d batches wait", name, head, still, behind)
	case behind > c.config.Tolerance.Batches:
		verdict.Finding, verdict.Cause = cursor.Lagging, cursor.CauseLag
		verdict.Detail = fmt.Sprintf("%s head is %d batches behind, %d are tolerated", name, behind, c.config.Tolerance.Batches)
	}
	return verdict
}
