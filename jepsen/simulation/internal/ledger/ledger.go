package ledger

import (
	"fmt"
	"math"
	"sync"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
)

// Ledger is the record of one run.
type Ledger struct {
	earlyCredit bool
	flag        func(error)

	mu        sync.Mutex // guards the fields below, and all that they point to
	nodes     []*node    // each after its parent, without the empty history
	batches   map[hash]*sealed
	models    []*model
	requests  []*Request
	newest    *Cluster
	queued    map[command.Transition]bool // the entries of L1's queue on any branch
	orphaned  map[command.Transition]bool // those that a fault has taken out
	verifying map[hash]bool               // the transactions that have been checked
	final     *Contract
	limits    map[uint32]*limit
	causes    []string // of halts, that have been injected
	reach     uint64   // by how many batches a rollback is sure to succeed

	removed           []*node // by any rollback, those of the newest first
	replays           []replay
	consentedToReplay bool
	settling          bool // the transitions that are being added have passed the limits before
}

const unlimitedReach = math.MaxUint64

// New returns an empty ledger, which calls flag with each broken promise. flag must not call the ledger. earlyCredit
// says that the operator has deposits credited before they are final.
func New(earlyCredit bool, flag func(error)) *Ledger {
	return &Ledger{
		earlyCredit: earlyCredit, flag: flag,
		batches: map[hash]*sealed{{}: {end: &node{committed: true, verified: true}}},
		queued:  map[command.Transition]bool{}, orphaned: map[command.Transition]bool{}, final: &Contract{},
		limits: map[uint32]*limit{}, verifying: map[hash]bool{}, reach: unlimitedReach,
	}
}

func (l *Ledger) lock() (unlock func()) {
	l.mu.Lock()
	return l.mu.Unlock
}

func (l *Ledger) failf(format string, args ...any) { l.flag(fmt.Errorf(format, args...)) }

// batch returns the batch with a header hash. An unknown one is flagged, and stands for batch 0.
func (l *Ledger) batch(h hash) *sealed {
	if b := l.batches[h]; b != nil {
		return b
	}
	l.failf("invariant 5: nobody has sealed the batch with header %x", h)
	return l.batches[hash{}]
}

// Sealed records a batch after its parent. A repetition changes nothing.
func (l *Ledger) Sealed(h batch.Header, transitions []command.Transition) {
	defer l.lock()()
	if l.batches[h.Hash()] != nil {
		return
	}
	b := &sealed{Header: h, parent: l.batch(h.ParentHash)}
	b.end, l.batches[h.Hash()] = l.extend(b.parent.end, transitions), b
	if h.Number != b.parent.Number+1 || h.LastSequence != b.end.sequence || h.InboxTo != b.end.entries {
		l.failf("the header of batch %d does not fit its payload and its parent: %+v", h.Number, h)
	}
}

// Header returns the header of a recorded batch.
func (l *Ledger) Header(h [32]byte) (_ batch.Header, known bool) {
	defer l.lock()()
	if b := l.batches[h]; b != nil {
		return b.Header, true
	}
	return batch.Header{}, false
}

// History returns the transitions and the withdrawals up to the end of a batch.
func (l *Ledger) History(h [32]byte) (transitions []command.Transition, withdrawals []batch.Withdrawal) {
	defer l.lock()()
	end := l.batch(h).end
	for _, n := range end.after(0) {
		transitions = append(transitions, n.Transition)
	}
	return transitions, end.payments()
}

// Credited returns the accounts that deposits have named, in any history.
func (l *Ledger) Credited() (accounts []uint64) {
	defer l.lock()()
	for _, n := range l.nodes {
		if n.Kind == command.Deposit {
			accounts = append(accounts, n.Account)
		}
	}
	return accounts
}
