package simulation

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math/big"
	"slices"

	"github.com/ethereum/go-ethereum/accounts/abi"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core/types"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/jepsen/simulation/internal/chain"
	"github.com/holdfast-rollup/holdfast/jepsen/simulation/internal/ledger"
	"github.com/holdfast-rollup/holdfast/sync/layer1/contract"
)

// The checks learn the contract's state from the receipts of each block, not through sync/layer1.

// contractState is the contract's state after one block. It never changes.
type contractState struct {
	ledger.Contract
	epoch     uint64
	submitter common.Address // zero for the first
	paused    bool
	reverted  []cursor.Hash // header hashes
}

func newContractState() *contractState {
	return &contractState{Paid: map[uint64]batch.Withdrawal{}}
}

// record notes a new block of any branch. mu is held.
func (l *l1) record(b *chain.Block) {
	after, err := l.stateAfter(l.states[b.Ancestor(1)], b)
	l.states[b] = after
	l.sim.must(err)
	l.sim.ledger.Mined(&after.Contract)
	l.sim.ledger.Finalized(&l.final().Contract)
}

// stateAfter returns the state after a block, and the invariants that the block breaks.
func (l *l1) stateAfter(before *contractState, b *chain.Block) (_ *contractState, err error) {
	c := *before
	c.Committed, c.Queue, c.Paid = slices.Clip(c.Committed), slices.Clip(c.Queue), maps.Clone(c.Paid)
	for _, r := range b.Receipts {
		if r.Failed() {
			err = errors.Join(err, l.judgeFailure(r))
			continue
		}
		irrevocable := slices.Contains(l.irrevocable, r.Tx)
		for _, h := range committedBy(r.Data) {
			l.irrevocable = append(l.irrevocable, r.Tx)
			if h.Number != uint64(len(c.Committed))+1 {
				err = fmt.Errorf("invariant 5: L1 takes a commit of batch %d after batch %d",
					h.Number, len(c.Committed))
			}
			err = cmp.Or(err, l.sim.day.checkDecided(h, irrevocable))
			c.Committed = append(c.Committed, h)
		}
		if commits(r.Tx) { // a later transaction of the block may revert its batches
			l.sim.ledger.Mined(&c.Contract)
		}
		for _, log := range r.Logs {
			err = errors.Join(err, l.applyLog(&c, log))
		}
	}
	return &c, err
}

func (l *l1) applyLog(c *contractState, log *types.Log) error {
	if e, err := holdfast.UnpackEpochAdvancedEvent(log); err == nil {
		c.epoch = e.Epoch
	}
	if e, err := holdfast.UnpackBatchRevertedEvent(log); err == nil {
		c.Committed = slices.Clip(c.Committed[:min(len(c.Committed), int(e.Number-1))])
		c.reverted = append(slices.Clip(c.reverted), e.HeaderHash)
	}
	if e, err := holdfast.UnpackTakenOverEvent(log); err == nil {
		c.epoch, c.Takers = 0, append(slices.Clip(c.Takers), e.To)
	}
	if e, err := holdfast.UnpackRolesChangedEvent(log); err == nil && e.Submitter != c.submitter {
		if c.submitter = e.Submitter; l.sim.program >= state.Version2 {
			c.epoch = 0
		}
	}
	if _, err := holdfast.UnpackPausedEvent(log); err == nil {
		c.paused = true
	}
	if _, err := holdfast.UnpackUnpausedEvent(log); err == nil {
		c.paused = false
	}
	if e, err := holdfast.UnpackBatchVerifiedEvent(log); err == nil {
		c.Verified = e.Number
	}
	if e, err := holdfast2.UnpackRangeVerifiedEvent(log); err == nil {
		c.Verified = e.Last
	}
	if e, err := holdfast.UnpackDepositedEvent(log); err == nil {
		c.Queue = append(c.Queue, command.Transition{
			Kind: command.Deposit, Inbox: e.Index, Asset: l.assets[e.Token], Address: command.Address(e.Account),
			Amount: e.Amount,
		})
	}
	if e, err := holdfast2.UnpackExitRequestedEvent(log); err == nil {
		c.Queue = append(c.Queue, command.Transition{
			Kind: command.InboxExit, Inbox: e.Index, Asset: e.Asset, Address: command.Address(e.Sender), Account: e.Account,
		})
	}
	if e, err := holdfast.UnpackClaimedEvent(log); err == nil {
		if _, again := c.Paid[e.Index]; again {
			return fmt.Errorf("invariant 7: L1 pays withdrawal %d twice", e.Index)
		}
		c.Paid[e.Index] = batch.Withdrawal{
			Index: e.Index, Asset: e.Asset, Address: command.Address(e.Recipient), Amount: e.Amount,
		}
	}
	return nil
}

// judgeFailure returns an error unless a transaction may fail. A verification may, because a reorganization can take
// its commit away and bring it back later. With earlyCredit, or after an act of the guardian, a commit may too: one with removed batches, or one that
// follows it, may still be in flight. The verifier refuses the valid proof of a range only if the range is not the next.
func (l *l1) judgeFailure(r *chain.Receipt) error {
	var reason any = r.Err
	if len(r.Revert()) >= 4 {
		if reason, _ = holdfast.UnpackError(r.Revert()); reason == nil {
			reason, _ = holdfast2.UnpackError(r.Revert()) // nil for a verifier's error
		}
	}
	_, short := reason.(*contract.HoldfastHeldTooLittle)
	switch {
	case short:
		return fmt.Errorf("invariant 7: L1 holds less than it owes: %+v", reason)
	case !isAnchor(r.Tx):
		return nil
	case reason == nil && !l.sim.carriesValidRange(r.Data):
		return fmt.Errorf("the verifier on L1 refuses the proofs at nonce %d: %x", r.Nonce, r.Revert())
	case !errors.Is(r.Err, chain.ErrReverted), commits(r.Tx) && !l.sim.earlyCredit &&
		!l.sim.day.meddled.Load():
		return fmt.Errorf("invariant 5: the anchor at nonce %d was sent for nothing or twice: %T%+[2]v", r.Nonce, reason)
	}
	l.sim.count(anchorFailed)
	return nil
}

// carriesValidRange reports whether call data verifies a range with a proof that is valid for it.
func (s *simulation) carriesValidRange(data []byte) (valid bool) {
	s.anchors.proofs.Range(func(p, _ any) bool {
		valid = bytes.HasPrefix(data, holdfast2.PackVerifyRange(nil, nil)[:4]) && bytes.Contains(data, []byte(p.(string)))
		return !valid
	})
	return valid
}

var commitMethod = func() abi.Method {
	parsed, err := contract.HoldfastMetaData.ParseABI()
	if err != nil {
		panic(err)
	}
	return parsed.Methods["commitBatches"]
}()

// committedBy returns the headers in the call data of a commit; none for other call data.
func committedBy(data []byte) (headers []batch.Header) {
	if len(data) < 4 || !slices.Equal(data[:4], commitMethod.ID) {
		return nil
	}
	arguments, err := commitMethod.Inputs.Unpack(data[4:])
	if err != nil {
		panic(err)
	}
	for _, raw := range arguments[1].([][]byte) {
		h, malformed := batch.DecodeHeader(raw)
		if malformed != nil {
			panic(malformed)
		}
		headers = append(headers, h)
	}
	return headers
}

// held returns an address's balance of each asset, as the tokens state it.
func (l *l1) held(by common.Address) map[uint32]uint64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	held := map[uint32]uint64{}
	for token, asset := range l.assets {
		out, err := l.chain.Call(l.chain.Head(), user, token, tokenCall("balanceOf(address)", by))
		l.sim.must(err)
		held[asset] = new(big.Int).SetBytes(out).Uint64()
	}
	return held
}

// final returns the contract's state at the newest block that an endpoint may call final. mu is held.
func (l *l1) final() *contractState {
	head := l.chain.Head()
	return cmp.Or(l.states[head.Ancestor(min(chain.FinalityDepth, head.Number-l.finalAtLeast))], newContractState())
}

func (l *l1) finalState() (c *contractState) {
	l.with(func() { c = l.final() })
	return c
}
