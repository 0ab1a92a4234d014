package guest

// Invariants of this file: a journal copies no value from the header that the guest can compute. The recording of a
// witness runs the same execute as the guest, so the witness holds every node that the guest will need.

import (
	"crypto/sha256"
	"errors"
	"fmt"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/fsm/tree"
)

// pulseEvery is how many transitions run between two calls of Host.Pulse.
const pulseEvery = 256

// Host provides the functions that differ between the places where the guest runs.
type Host struct {
	Hasher tree.Hasher // nil for crypto/sha256
	Pulse  func()      // called regularly, so that the host can stop the guest; may be nil
}

// result has every value that the execution of a batch's transitions determines.
type result struct {
	PostRoot        tree.Hash
	FirstSequence   uint64
	LastSequence    uint64
	InboxFrom       uint64
	InboxTo         uint64
	InboxHash       tree.Hash
	WithdrawalsRoot tree.Hash
	Diff            []byte // batch.EncodeDiff of the net diff between pre- and post-version
}

// Run executes an encoded Input. It returns the encoded Journal, followed by the diff to the post-state
// (batch.EncodeDiff). For the input of a range it returns the encoded RangeJournal alone. An error has a Code.
func Run(input []byte, host Host) ([]byte, error) {
	if IsRange(input) {
		return runRange(input, host)
	}
	_, journal, diff, err := runBatch(input, host)
	if err != nil {
		return nil, err
	}
	return append(journal.Append(make([]byte, 0, JournalSize+len(diff))), diff...), nil
}

// runBatch executes an encoded Input, and returns the header that it supplies, the journal and the diff.
func runBatch(input []byte, host Host) (header batch.Header, journal Journal, diff []byte, err error) {
	in, err := DecodeInput(input)
	if err != nil {
		return header, journal, nil, refuse(CodeInput, err)
	}
	if header, err = batch.DecodeHeader(in.Header); err != nil {
		return header, journal, nil, refuse(CodeInput, err)
	}
	limits := batch.DefaultLimits()
	transitions, err := batch.DecodePayload(in.Transitions, limits)
	if err != nil {
		return header, journal, nil, refuse(CodeInput, err)
	}
	if len(transitions) == 0 && rulesOf(header.ProgramVersion) >= state.Version2 {
		// No replica could decode the header that they give.
		return header, journal, nil, refuse(CodeInput, errors.New("no transitions"))
	}
	hints, err := state.DecodeHints(in.Hints, limits.Transitions)
	if err != nil {
		return header, journal, nil, refuse(CodeInput, err)
	}
	t, root, err := tree.FromWitness(in.Witness, host.Hasher)
	if err != nil {
		return header, journal, nil, refuse(CodeWitness, err)
	}
	if root != header.PreRoot {
		err = fmt.Errorf("witness has root %x, the header's pre-root is %x", root, header.PreRoot)
		return header, journal, nil, refuse(CodePreRoot, err)
	}
	outcome, err := execute(rulesOf(header.ProgramVersion), t, state.NewHintIndex(hints), transitions, host.Pulse)
	if err != nil {
		return header, journal, nil, err
	}
	outcome.PostRoot, outcome.Diff = t.Root(), batch.EncodeDiff(nil, t.Changes())
	return header, outcome.journal(header, in, root, len(transitions)), outcome.Diff, nil
}

// journal composes the header that follows from the outcome, and states its hash. It takes from the sealed header
// only the values that no execution determines: lineage, number, parent, times and payload kind.
func (o *result) journal(sealed batch.Header, in Input, preRoot tree.Hash, transitions int) Journal {
	payload := in.Transitions
	if sealed.PayloadKind == batch.PayloadDiff {
		payload = o.Diff
	}
	own := sealed
	own.PreRoot = preRoot
	own.PostRoot = o.PostRoot
	own.PayloadHash = sha256.Sum256(payload)
	own.Transitions = uint32(transitions)
	own.FirstSequence, own.LastSequence = o.FirstSequence, o.LastSequence
	own.InboxFrom, own.InboxTo, own.InboxHash = o.InboxFrom, o.InboxTo, o.InboxHash
	own.WithdrawalsRoot = o.WithdrawalsRoot
	own.ProgramVersion = uint32(rulesOf(sealed.ProgramVersion))
	return Journal{
		HeaderHash:      own.Hash(),
		PreRoot:         own.PreRoot,
		PostRoot:        own.PostRoot,
		PayloadKind:     uint8(own.PayloadKind),
		PayloadHash:     own.PayloadHash,
		InboxFrom:       own.InboxFrom,
		InboxTo:         own.InboxTo,
		InboxHash:       own.InboxHash,
		WithdrawalsRoot: own.WithdrawalsRoot,
		Batch:           own.Number,
		ChainID:         in.Deployment.ChainID,
		Contract:        in.Deployment.Contract,
		ProgramVersion:  own.ProgramVersion,
	}
}

// RecordVersion runs the transitions of a batch under its program version, on a new fork of the pre-version. The fork's
// witness then has every node that Run needs.
func RecordVersion(program uint32, fork *tree.Tree, index state.Index, transitions []command.Transition) error {
	pre, err := fork.View(fork.Versions()[0].Version)
	if err != nil {
		return err
	}
	defer pre.Close()
	if _, err = execute(rulesOf(program), fork, index, transitions, nil); err != nil {
		return err
	}
	// Provers of an older release find the diff with tree.Diff, which reads more nodes than Run does.
	version, _ := fork.Seal()
	post, err := fork.View(version)
	if err != nil {
		return err
	}
	defer post.Close()
	return tree.Diff(pre, post, func(_, _, _ []byte) error { return nil })
}

// execute runs the transitions on t. The result lacks PostRoot and Diff.
func execute(
	rules state.Rules, t state.Records, index state.Index, transitions []command.Transition, pulse func(),
) (*result, error) {
	before, inbox, err := readPosition(t)
	if err != nil {
		return nil, refuse(CodeState, err)
	}
	store := state.NewTreeStore(t, index)
	for rest := transitions; len(rest) > 0; {
		n := min(len(rest), pulseEvery)
		if err = errors.Join(rules.Replay(store, rest[:n]), store.Err()); err != nil {
			return nil, refuse(CodeTransition, fmt.Errorf("after %d transitions: %w", len(transitions)-len(rest), err))
		}
		rest = rest[n:]
		if pulse != nil {
			pulse()
		}
	}
	after, consumed, err := readPosition(t)
	if err != nil {
		return nil, refuse(CodeState, err)
	}
	outcome := &result{
		FirstSequence: before.Sequence + 1,
		LastSequence:  after.Sequence,
		InboxFrom:     inbox.Next,
		InboxTo:       consumed.Next,
		InboxHash:     consumed.Hash,
	}
	if outcome.WithdrawalsRoot, err = withdrawalsRoot(t, before, after); err != nil {
		return nil, refuse(CodeState, err)
	}
	return outcome, nil
}

func readPosition(t state.Records) (state.Counters, state.Inbox, error) {
	counters, err := state.ReadCounters(t)
	if err != nil {
		return state.Counters{}, state.Inbox{}, err
	}
	inbox, err := state.ReadInbox(t)
	return counters, inbox, err
}

// withdrawalsRoot commits to the withdrawals between the two counters.
func withdrawalsRoot(t state.Records, before, after state.Counters) (tree.Hash, error) {
	withdrawals := make([]batch.Withdrawal, 0, after.Withdrawals-before.Withdrawals)
	if len(withdrawals) < cap(withdrawals) {
		err := state.AscendWithdrawals(t, before.Withdrawals, func(w state.Withdrawal) bool {
			withdrawals = append(withdrawals, batch.Withdrawal(w))
			return true
		})
		if err != nil {
			return tree.Hash{}, err
		}
	}
	if uint64(len(withdrawals)) != after.Withdrawals-before.Withdrawals {
		return tree.Hash{}, fmt.Errorf("%d withdrawals between counters %d and %d", len(withdrawals), before.Withdrawals, after.Withdrawals)
	}
	return batch.WithdrawalsRoot(withdrawals), nil
}
