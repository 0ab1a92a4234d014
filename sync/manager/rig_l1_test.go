package manager_test

// The rig's helpers that read L1 or act on it.

import (
	"context"
	"errors"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/anchoring"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/contract"
	"github.com/holdfast-rollup/holdfast/sync/layer1/counterpart"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
	"github.com/holdfast-rollup/holdfast/sync/layer1/quirk"
)

// dialL1 returns a client that is closed with the test.
func (r *rig) dialL1(timeout time.Duration, endpoints ...string) *layer1.Client {
	r.t.Helper()
	c, err := layer1.NewClient(layer1.ClientConfig{
		Endpoints: endpoints, ChainID: r.chain.ChainID(), Quorum: 1, Timeout: timeout,
	})
	r.check(err)
	r.t.Cleanup(c.Close)
	return c
}

// startBehindOneEndpoint starts the rig. All replicas reach L1 through the returned endpoint, which the test can make faulty.
func (r *rig) startBehindOneEndpoint() (e *quirk.Endpoint) {
	r.t.Helper()
	r.clientOf = func(string) *layer1.Client {
		if e == nil {
			e = quirk.Before(r.t, r.chain.URL())
		}
		return r.dialL1(5*time.Second, e.URL)
	}
	startRig(r)
	return e
}

// l1Contract reaches the contract through the test's own client.
func (r *rig) l1Contract() *layer1.Contract { return layer1.NewContract(r.client, r.contract) }

// commitEvents returns every commit on L1, also those that the guardian took back.
func (r *rig) commitEvents() []layer1.CommitEvent {
	r.t.Helper()
	head, err := r.client.Block(r.t.Context(), layer1.Latest)
	r.check(err)
	events, err := r.l1Contract().Commits(r.t.Context(), 0, head.Number)
	r.check(err)
	return events
}

func (r *rig) onL1(n uint64) (seen layer1.Inspection) {
	r.t.Helper()
	r.eventually("an answer of L1", func() bool {
		var err error
		seen, err = r.l1Contract().Inspect(r.t.Context(), n, layer1.Latest)
		if _, silent := errors.AsType[*layer1.TransportError](err); silent {
			return false
		}
		r.check(err)
		return true
	})
	return seen
}

// sender returns a transaction manager outside the cluster: it records no intents.
func (r *rig) sender(kind cursor.Kind, key int) *anchoring.TxManager {
	r.t.Helper()
	foreign := cursor.New()
	m, err := anchoring.NewTxManager(anchoring.TxConfig{Kind: kind, Contract: r.contract}, r.client, r.signer(key),
		func() *cursor.Cursor { return foreign },
		func(context.Context, cursor.Event) error { return nil }, func(context.Context) error { return nil })
	r.check(err)
	return m
}

// commit brings batches to L1 with the submitter's key.
func (r *rig) commit(batches ...*fsm.SealedBatch) {
	r.t.Helper()
	headers, cargo := make([]batch.Header, len(batches)), da.Cargo{}
	for i, b := range batches {
		headers[i] = b.Header
		cargo.Refs = append(cargo.Refs, da.ArchiveRef(b.Header))
	}
	r.check(r.sender(cursor.Commit, submitterKey).Commit(r.t.Context(), r.cursor().Epoch().Counter, headers, cargo))
	last := headers[len(headers)-1]
	r.eventually("L1 holds the batches", func() bool { return r.onL1(last.Number).HeaderHash == last.Hash() })
}

// guardianReverts has the contract's guardian take back everything from a batch on.
func (r *rig) guardianReverts(from uint64, parent *batch.Header) {
	r.t.Helper()
	c := r.l1Contract()
	var encoded []byte
	if parent != nil {
		encoded = parent.Append(nil)
	}
	_, err := c.Send(r.t.Context(), r.signer(guardianKey), c.RevertOrder(from, encoded))
	r.check(err)
}

// verifyRangeElsewhere has L1 verify the batches up to last, without the cluster.
func (r *rig) verifyRangeElsewhere(last uint64, proof []byte) {
	r.t.Helper()
	data := contract.NewHoldfast2().PackVerifyRange(r.sealedHeader(last).Header.Append(nil), proof)
	_, err := r.l1Contract().Send(r.t.Context(), r.signer(proverKey), layer1.Order{Name: "verifyRange", Data: data})
	r.check(err)
}

// foreignCommit commits one more batch on L1 that this cluster knows nothing of, with the submitter's key.
func (r *rig) foreignCommit() {
	r.t.Helper()
	r.foreignCommitAt(r.cursor().Epoch().Counter)
}

// foreignCommitAt is foreignCommit under an epoch.
func (r *rig) foreignCommitAt(epoch uint64) {
	r.t.Helper()
	leader := r.leader()
	heads := leader.machine.Cursor().Heads()
	last, err := leader.machine.Sealed(heads.Sealed)
	r.check(err)
	h := last.Header
	h.Number, h.ParentHash, h.PreRoot = h.Number+1, last.Hash, h.PostRoot
	h.PostRoot[31] ^= 1
	h.FirstSequence, h.LastSequence = h.LastSequence+1, h.LastSequence+uint64(h.Transitions)
	r.check(r.sender(cursor.Commit, submitterKey).Commit(r.t.Context(), epoch,
		[]batch.Header{h}, da.Cargo{Refs: []cursor.Ref{{Provider: uint8(da.ProviderArchive), Commitment: h.PayloadHash}}}))
}

// mineFor mines a block if a transaction of an account waits for one.
func (r *rig) mineFor(key int) {
	r.t.Helper()
	next := func(at layer1.Tag) uint64 {
		n, err := r.client.Nonce(r.t.Context(), embedded.DevAddress(key), at)
		r.check(err)
		return n
	}
	if next("pending") > next(layer1.Latest) {
		_, err := r.chain.Mine(1)
		r.check(err)
	}
}

// mineAlone stalls the chain and mines one transaction of an account. So the transaction is in the newest block however slow the
// machine is, and a reorganization can take it back before finality.
func (r *rig) mineAlone(key int, send func() error) {
	r.t.Helper()
	r.chain.Stall(true)
	done := make(chan error, 1)
	go func() { done <- send() }()
	r.eventually("a transaction in a block", func() bool {
		r.mineFor(key)
		select {
		case err := <-done:
			r.check(err)
			return true
		default:
			return false
		}
	})
}

// reorgFrom replaces L1's blocks from one on by empty ones, and lets the chain go on.
func (r *rig) reorgFrom(block uint64) {
	r.t.Helper()
	r.reorgAndStall(block)
	r.chain.Stall(false)
}

// reorgAndStall is reorgFrom, but leaves the chain stalled.
func (r *rig) reorgAndStall(block uint64) {
	r.t.Helper()
	r.chain.Stall(true) // no block comes between Head and Reorg
	deep := r.chain.Head().Number - block + 1
	_, err := r.chain.Reorg(deep, int(deep)+1)
	if errors.Is(err, counterpart.ErrCannot) { // ethrex never leaves a finalized block
		r.t.Skip(err)
	}
	r.check(err)
}
