package simulation

import (
	"context"
	"errors"
	"fmt"
	"runtime/pprof"

	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/ethereum/go-ethereum/core/types"
	"github.com/ethereum/go-ethereum/crypto"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/jepsen/simulation/internal/chain"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1/contract"
)

// An anchor passes three fences: the cursor, the quorum and the contract (ARCHITECTURE.md). They back each other up, so
// a run would end well without any one of them. Therefore each is checked on its own. A correct manager never runs into
// the first and the third, so probes do, on copies of the states that the run reaches.

// probeCursor offers copies of a cursor the next commit, and if that is accepted, variants of it that must be refused.
func (s *simulation) probeCursor(cur *cursor.Cursor) error {
	accepts := func(epoch, number, nonce uint64) bool {
		b, ok := cur.Batch(number)
		return ok && cur.Clone().Apply(cursor.Intent{
			Epoch: epoch, Kind: cursor.Commit, First: number, Last: number, HeaderHashes: []cursor.Hash{b.HeaderHash},
			Account: s.submitter().Address(), Nonce: nonce, TxHash: cursor.Hash{1}, RawTx: []byte{1},
		}, cursor.Context{}) == nil
	}
	epoch := cur.Epoch().Counter
	next, _ := cur.NextAnchor(cursor.Commit)
	nonce, used := cur.NextNonce(cursor.Commit, s.submitter().Address())
	if !accepts(epoch, next, nonce) {
		return nil
	}
	s.count(cursorProbed)
	b, _ := cur.Batch(next)
	var wrong string
	switch {
	case s.leased && (!s.upgraded || cur.CoreRequired()) && b.LastSequence > s.vouched.Load():
		return fmt.Errorf("invariant 15: the cursor accepts a commit of batch %d, which no core has attested", next)
	case next > min(cur.Heads().Executed, cur.Heads().Published):
		wrong = "of a batch that is not executed and published"
	case accepts(epoch-1, next, nonce):
		wrong = "of an earlier epoch"
	case accepts(epoch, next-1, nonce):
		wrong = "of a batch that another commit has"
	case accepts(epoch, next+1, nonce):
		wrong = "that skips a batch"
	case used && accepts(epoch, next, nonce-1):
		wrong = "at a used nonce"
	default:
		return nil
	}
	return fmt.Errorf("fence 1: the cursor accepts an intent %s", wrong)
}

// observation is the last moment at which the anchor duty waited before its fence: for an answer of L1, or for a
// record. A send may be delayed for any time after the fence, so the fence answers only for what was true by then.
type observation struct {
	term   uint64 // the highest of any committed entry
	led    uint64 // the newest term in which the process has led
	cursor *cursor.Cursor
}

func inAnchorDuty(ctx context.Context) bool {
	duty, _ := pprof.Label(ctx, "duty")
	return duty == "anchor"
}

// observe notes that a duty continues after a wait.
func (p *process) observe(ctx context.Context) {
	if !inAnchorDuty(ctx) || ctx.Err() != nil {
		return
	}
	now := &observation{p.lineage.term.Load(), p.led.Load(), p.machine.Cursor()}
	if p.observed.Store(now); now.term > now.led && !p.isOff() {
		p.sim.count(deposedAnchoring)
	}
}

// checkSend checks a transaction as it leaves a process: it is recorded, its sender led, and it has no removed batches.
func (p *process) checkSend(ctx context.Context, q chain.Request) error {
	if !inAnchorDuty(ctx) {
		return fmt.Errorf("%s sends a transaction outside the anchor duty", p.replica.id)
	}
	raw := chain.Param[hexutil.Bytes](q, 0)
	if _, recorded := p.sim.anchors.recorded.Load(cursor.Hash(crypto.Keccak256(raw))); !recorded {
		return fmt.Errorf("%s sends a transaction that the cursor has not recorded", p.replica.id)
	}
	last := p.observed.Load()
	if last.term > last.led {
		return fmt.Errorf("fence 2: %s, leader of term %d, sends after term %d began",
			p.replica.id, last.led, last.term)
	}
	var tx types.Transaction
	if err := tx.UnmarshalBinary(raw); err != nil {
		return err
	}
	for _, h := range committedBy(tx.Data()) {
		b, _ := last.cursor.Batch(h.Number)
		if h.Number > last.cursor.Heads().Finalized && b.HeaderHash != h.Hash() {
			return fmt.Errorf("invariant 5: %s sends batch %d after a rollback removed it", p.replica.id, h.Number)
		}
	}
	return nil
}

// probeContract calls the contract with the next commit, and if that succeeds, with variants of it that must revert. mu
// is held.
func (l *l1) probeContract(c *contractState) error {
	if len(c.Committed) == 0 {
		return nil // the contract has no lineage and no epoch yet
	}
	next, ok := l.sim.lineage.Load().Header(uint64(len(c.Committed)) + 1)
	accepts := func(epoch uint64, change func(h *batch.Header)) bool {
		h := next
		change(&h)
		ref := contract.DaRef{Provider: uint8(da.ProviderArchive), Commitment: h.PayloadHash}
		data := holdfast.PackCommitBatches(epoch, [][]byte{h.Append(nil)}, []contract.DaRef{ref})
		_, err := l.chain.Call(l.chain.Head(), l.sim.submitter().Address(), l.address, data)
		return err == nil
	}
	unchanged := func(*batch.Header) {}
	if !ok || !accepts(c.epoch, unchanged) {
		return nil
	}
	l.sim.count(contractProbed)
	if c.epoch > 0 && accepts(c.epoch-1, unchanged) {
		return errors.New("fence 3: the contract accepts a commit of an earlier epoch")
	}
	for field, change := range map[string]func(h *batch.Header){
		"lineage":     func(h *batch.Header) { h.Lineage[0] ^= 1 },
		"number":      func(h *batch.Header) { h.Number-- },
		"parent hash": func(h *batch.Header) { h.ParentHash[0] ^= 1 },
		"pre-root":    func(h *batch.Header) { h.PreRoot[0] ^= 1 },
	} {
		if accepts(c.epoch, change) {
			return fmt.Errorf("fence 3: the contract accepts a commit with a wrong %s", field)
		}
	}
	return nil
}
