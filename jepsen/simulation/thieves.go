package simulation

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"slices"
	"time"

	"github.com/ethereum/go-ethereum/params"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/fsm/tree"
	"github.com/holdfast-rollup/holdfast/jepsen/simulation/internal/chain"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1/contract"
	"github.com/holdfast-rollup/holdfast/sync/zkvm"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/guest"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/proof"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/proof/develop"
)

// In these incidents L1 comes to hold a batch that must not be verified. The cluster must halt, and leave the decision
// to the operator. Random reorgs pause until the batch is in place.

// steadily runs do on a chain without random reorgs.
func (l *l1) steadily(do func()) {
	l.with(func() { l.steady = true })
	defer l.with(func() { l.steady = false })
	do()
}

// awaitDepth waits for some more blocks.
func awaitDepth(blocks int) { time.Sleep(time.Duration(blocks) * blockTime) }

// mineNow mines a block with the transactions of the cluster's accounts alone, whatever they pay. mu is held.
func (l *l1) mineNow() {
	l.chain.BaseFee = params.GWei
	l.record(l.chain.Mine(isAnchor))
}

// removedBatchLands has a block builder keep a commit until the operator has rolled its batch back, and has resumed.
func removedBatchLands(s *simulation) {
	l := s.l1
	s.day.meddled.Store(true)
	s.permitHalts(cursor.HaltOperator, cursor.HaltL1Differs)
	l.steadily(func() {
		l.with(func() { l.withholding = true })
		defer l.with(func() { l.withholding = false })
		var kept *chain.Tx
		if !await(reportLimit, func() bool { kept = l.nextCommit(); return kept != nil }) {
			return
		}
		awaitDepth(anchorDepth + 1)
		s.insist("cluster halt --reason theft")
		s.insist("recover reconcile --batch %d --reason theft", committedBy(kept.Data)[0].Number-1)
		if s.schedule.chance(70) {
			s.insist("cluster resume --scope all --cause operator --reason replaced")
		}
		l.with(func() {
			l.dropAnchors()
			s.must(l.chain.Submit(kept))
			l.mineNow()
		})
		if slices.Contains(l.state().Committed, committedBy(kept.Data)[0]) { // a new leader's epoch can fence it
			s.expectUnwanted("removed batch lands")
		}
	})
	s.mend()
}

// nextCommit returns the pending transaction that commits the next batch at the next nonce; nil if there is none.
func (l *l1) nextCommit() (next *chain.Tx) {
	l.with(func() {
		for _, tx := range l.chain.Pending() {
			headers := committedBy(tx.Data)
			if len(headers) > 0 && int(headers[0].Number) == len(l.states[l.chain.Head()].Committed)+1 {
				next = cmp.Or(next, tx)
			}
		}
	})
	return next
}

// expectUnwanted checks that the cluster halts for a batch on L1, and that the halt waits for the operator.
func (s *simulation) expectUnwanted(path string) {
	s.trace.reach("path", path)
	s.expectHalt(cursor.HaltL1Differs)
	awaitDepth(chain.FinalityDepth)
	s.expectHalt(cursor.HaltL1Differs)
}

// revertUndone has a reorg drop the guardian's revert, before the operator's rollback or after it.
func revertUndone(s *simulation) {
	l := s.l1
	unverified := func() bool { return uint64(len(l.state().Committed)) > max(l.state().Verified, s.imported) }
	if !await(recoveryLimit, unverified) {
		return
	}
	s.day.meddled.Store(true)
	s.permitHalts(cursor.HaltL1Differs)
	l.steadily(func() {
		l.with(func() { l.govern(holdfast.PackPause()) })
		s.awaitFinal()
		s.undoRevert(l.state().Committed[len(l.state().Committed)-1])
	})
	s.mend()
}

// govern mines a call of the guardian at once. mu is held.
func (l *l1) govern(data []byte) *chain.Tx {
	tx := l.chain.Impersonate(guardian.Address(), &l.address, data)
	l.record(l.chain.Mine(governs))
	return tx
}

func (s *simulation) undoRevert(last batch.Header) {
	l := s.l1
	parent, _ := s.ledger.Header(last.ParentHash)
	var revert *chain.Tx
	l.with(func() {
		l.stopped = true
		revert = l.govern(holdfast.PackRevertBatches(last.Number, parent.Append(nil)))
		for range chain.FinalityDepth - 2 {
			l.extend()
		}
	})
	s.ledger.Reverted(last.Hash())
	if s.expectHalt(cursor.HaltL1Differs) && s.schedule.chance(60) {
		s.insist("recover reconcile --batch %d --reason theft", last.Number-1)
	}
	l.with(func() {
		l.reorganize(chain.FinalityDepth-1, revert)
		l.stopped = false
	})
	s.expectUnwanted("revert undone")
}

// revertBetweenPolls has somebody with the submitter's key commit the cluster's next batches, and the guardian revert
// them before a replica has looked. They may be committed again at once. Only the contract's events show the revert.
func revertBetweenPolls(s *simulation) {
	l, again := s.l1, s.schedule.chance(50)
	s.day.meddled.Store(true)
	s.permitHalts(cursor.HaltL1Differs)
	l.steadily(func() {
		l.with(func() { l.withholding = true })
		var kept *chain.Tx
		found := await(reportLimit, func() bool { kept = l.nextCommit(); return kept != nil })
		l.with(func() {
			l.withholding = false
			found = found && l.commitAndRevert(kept.Data, again)
		})
		if found {
			awaitDepth(chain.FinalityDepth)
			s.expectUnwanted("revert between polls")
		}
	})
	s.mend()
}

// commitAndRevert reports whether the contract has taken the commit, which a new leader's epoch can fence. mu is held.
func (l *l1) commitAndRevert(commit []byte, again bool) bool {
	first := committedBy(commit)[0]
	lands := func() bool {
		l.dropAnchors()
		l.chain.Impersonate(l.sim.submitter().Address(), &l.address, commit)
		l.mineNow()
		return slices.Contains(l.states[l.chain.Head()].Committed, first)
	}
	if !lands() {
		return false
	}
	parent, _ := l.sim.ledger.Header(first.ParentHash)
	l.govern(holdfast.PackRevertBatches(first.Number, parent.Append(nil)))
	l.sim.ledger.Reverted(first.Hash())
	return !again || lands()
}

// foreignCommit has somebody with the submitter's key commit a withdrawal. Where the operator accepts that submitter's
// proven batches, one of those may come first, or alone. The cluster must adopt that one, and no other.
func foreignCommit(s *simulation) {
	if s.primary == inCallData {
		return
	}
	l, accepted := s.l1, s.trusting && s.proved
	unwanted := !accepted || s.schedule.chance(70)
	s.day.meddled.Store(true)
	s.permitHalts(cursor.HaltL1Differs)
	l.steadily(func() {
		l.with(func() {
			if l.dropAnchors(); accepted {
				l.commitForeign(true)
				l.verifyAll()
				s.lineage.Load().PermitAdoption(&l.states[l.chain.Head()].Contract)
				s.trace.reach("path", "accepted submitter")
			}
			if unwanted {
				l.commitForeign(false)
			}
		})
		if awaitDepth(chain.FinalityDepth); unwanted {
			s.expectUnwanted("foreign commit")
		}
	})
	s.mend()
}

// commitForeign publishes and commits a valid batch after L1's last one. mu is held.
func (l *l1) commitForeign(accepted bool) {
	s, held := l.sim, l.states[l.chain.Head()]
	h, payload := s.forge(held.Committed[len(held.Committed)-1])
	s.ledger.Foreign(h.Hash(), accepted)
	raise(&s.vouched, h.LastSequence)
	published, err := da.EncodeObject(nil, h, da.CodecRaw, payload)
	s.must(err)
	s.archive.Store(da.ObjectName(h.Hash()), object{content: published, written: time.Now()})
	ref := contract.DaRef{Provider: uint8(da.ProviderArchive), Commitment: h.PayloadHash}
	data := holdfast.PackCommitBatches(held.epoch, [][]byte{h.Append(nil)}, []contract.DaRef{ref})
	l.chain.Impersonate(s.submitter().Address(), &l.address, data)
	l.mineNow()
}

// forge makes a batch that withdraws one unit of an asset without a limit.
func (s *simulation) forge(parent batch.Header) (h batch.Header, payload []byte) {
	history, withdrawals := s.ledger.History(parent.Hash())
	theft := command.Transition{Kind: command.Withdraw, Asset: 2, Amount: 1, Address: command.Address(stranger)}
	books := s.ledger.Books(parent.Hash())
	for balance, owned := range books.Owned {
		if balance.Asset == theft.Asset && owned > books.Locked[balance] {
			theft.Account = max(theft.Account, balance.Account)
		}
	}
	records := tree.New(tree.Options{})
	s.must(s.program.Replay(state.NewTreeStore(records, state.NewMapIndex()), append(history, theft)))
	h, payload = parent, batch.EncodePayload(nil, []command.Transition{theft})
	h.Number, h.ParentHash, h.PreRoot = parent.Number+1, parent.Hash(), parent.PostRoot
	h.PayloadHash = sha256.Sum256(payload)
	h.Transitions, h.FirstSequence, h.LastSequence = 1, parent.LastSequence+1, parent.LastSequence+1
	h.InboxFrom, h.FirstTimeMs = parent.InboxTo, parent.SealTimeMs
	_, h.PostRoot = records.Seal()
	h.WithdrawalsRoot = batch.WithdrawalsRoot([]batch.Withdrawal{
		{Index: uint64(len(withdrawals)), Asset: theft.Asset, Address: theft.Address, Amount: theft.Amount},
	})
	s.ledger.Sealed(h, []command.Transition{theft})
	return h, payload
}

// verifyAll has the contract verify each of its batches, with the prover's key. mu is held.
func (l *l1) verifyAll() {
	held := l.states[l.chain.Head()]
	for _, h := range held.Committed[held.Verified:] {
		id, err := zkvm.ID(h.ProgramVersion)
		journal := guest.Journal{
			HeaderHash: h.Hash(), PreRoot: h.PreRoot, PostRoot: h.PostRoot, PayloadKind: uint8(h.PayloadKind),
			PayloadHash: h.PayloadHash, InboxFrom: h.InboxFrom, InboxTo: h.InboxTo, InboxHash: h.InboxHash,
			WithdrawalsRoot: h.WithdrawalsRoot, Batch: h.Number, ChainID: chain.ID, Contract: l.address,
			ProgramVersion: h.ProgramVersion,
		}
		valid, failed := develop.Prove(proof.Statement{Program: develop.Program(id), Public: journal.Append(nil)})
		l.sim.must(errors.Join(err, failed))
		data := holdfast.PackVerifyBatches(h.Number, [][]byte{h.Append(nil)}, [][]byte{valid})
		l.chain.Impersonate(verifier.Address(), &l.address, data)
	}
	l.mineNow()
}
