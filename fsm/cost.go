package fsm

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

// The zkVM layer executes every batch again, in an executor with little memory. So the machine counts the cost of that while
// it applies transitions, and no batch costs more than MaxBatchCost. The leader cuts a batch at half of that, between two log
// entries. If a group of submissions costs more than is left, the machine itself cuts the batch between two of them. The
// group is then in several batches, and each receipt names its own. If the leader has meanwhile proposed a Cut, the machine
// refuses it with ErrStaleSeal.
//
// Apply does not wait for the batches that a group fills: they queue for their seals. The queue has a limit (maxCuts). Once
// it is full, each further cut first seals the oldest batch and waits for it. So under a lasting flood the machine takes
// transitions no faster than it seals batches. Several batches may then be sealed at one Raft index, and the machine refuses
// the leader's Seal of any of them with ErrStaleSeal.
//
// A single transition cannot be divided. It trades with at most state.MaxTouched resting orders. The rest of the order is then
// dropped, like that of an IOC order, and the receipt has the size that was filled.
//
// These bounds hold from minimum version 2 on (command.Genesis, command.Activate), because the entries of an older log must give
// the same batches as before. Adopted batches are not bounded.

// MaxBatchCost is the most that a batch may cost. A transition costs 1, and each record
// that the batch touches costs recordCost, because the executor needs the record's path
// in the tree. One unit takes a core up to 15 µs, and the guest 400 bytes
// (go test ./sync/zkvm -run '^$' -bench Bound).
const MaxBatchCost = 1 << 18

const recordCost = 4

// maxTransitionCost is the most that one submission adds to the cost.
const maxTransitionCost = recordCost*state.MaxRecords + state.MaxTouched

// depositCost is the most that an entry of the L1 queue adds. A deposit touches the records of an asset, an account and
// a balance. An exit touches a withdrawal in place of the account.
const depositCost = recordCost*3 + 1

// cancelCost is the most that a cancel or a market update adds: a cancel touches a balance, and an order that may count
// twice.
const cancelCost = recordCost*3 + 1

// One submission always fits into an empty batch.
var _ [MaxBatchCost - maxTransitionCost]struct{}

// cost returns the cost of the open batch.
func (r *replica) cost() int { return recordCost*r.store.Touched() + len(r.open.transitions) }

// maxCuts is how many batches may wait for their seal. Each takes up to 10 MB.
const maxCuts = 32

// makeRoom makes sure that the open batch can take a further cost and further bytes of payload (payloadsize.go), and
// cuts it if it cannot. It returns false, with nothing changed, if no further batch can be cut.
func (a *applier) makeRoom(cost, bytes int) (ok bool, err error) {
	r := a.r
	if r.trial || r.minVersion < BoundedBatches || r.cost()+cost <= MaxBatchCost && r.payloadFits(bytes) {
		return true, nil
	}
	if r.cursor.Full(len(r.cuts)) {
		return false, nil
	}
	if len(r.cuts) == maxCuts {
		r.cursor.SetApplied(r.store.Counters().Sequence)
		if err = a.sealOldest(); err != nil {
			return false, err
		}
	}
	r.enqueueSealing(true)
	return true, nil
}

// reserve makes room in the open batch for n transitions of the machine's own, each of a cost, or refuses with
// ErrBatchFull. If err is not nil, it poisons the machine.
func (a *applier) reserve(n, cost int) (refusal, err error) {
	if len(a.r.open.transitions)+n > MaxOpenTransitions {
		return ErrBatchFull, nil
	}
	room, err := a.makeRoom(n*cost, 0)
	if err == nil && !room {
		return ErrBatchFull, nil
	}
	return nil, err
}

var errOwnRefused = errors.New("the state refuses a transition that the machine has checked")

// execute applies transitions of the machine's own, in one batch. They were checked, so a rejection is a defect.
// None is an order. The caller has called reserve and beginRecording, and calls endOwn afterwards.
func (a *applier) execute(ts ...command.Transition) error {
	r, bytes := a.r, 0
	for i := range ts {
		if ts[i].Kind == command.Cancel {
			bytes += shapeNumber + binary.MaxVarintLen64
		} else {
			bytes += maxRowBytes
		}
	}
	if _, err := a.makeRoom(len(ts)*max(depositCost, cancelCost), bytes); err != nil { // a command cannot stop halfway
		return err
	}
	for i := range ts {
		var receipt state.Receipt
		if r.applyOwn(&ts[i], &receipt); receipt.Code != state.Accepted {
			return fmt.Errorf("assert that the %s is accepted: %s: %w", ts[i].Kind, receipt.Code,
				cmp.Or(r.store.Err(), errOwnRefused))
		}
	}
	return nil
}

// applyOwn applies a transition that no session has submitted, and adds it to the open batch if it is accepted.
func (r *replica) applyOwn(t *command.Transition, receipt *state.Receipt) {
	position := len(r.open.transitions)
	if r.open.transitions = r.openRules().Apply(&r.recorder, t, receipt, r.open.transitions); receipt.Code != state.Accepted {
		return
	}
	if position == 0 {
		r.open.firstTimeMs = r.clockMs
	}
	if r.noteAccepted(position, t); r.observer != nil {
		r.observer(position, &r.open.transitions[position], receipt, r.store)
	}
}

// endOwn ends a command that has called execute.
func (a *applier) endOwn() {
	a.r.cursor.SetApplied(a.r.store.Counters().Sequence)
	a.keepOrderChanges()
}
