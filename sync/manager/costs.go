package manager

// What must hold here: an estimate is made before the transaction is signed, from the same bytes; the receipt
// measures it, and corrects later ones. No wait for cheaper blobs outlasts its limit of lag.

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/cost"
)

// feeHistory is how many blocks the price of blobs is compared with: half an hour on a chain with slots of 12 s.
const feeHistory = 150

// sendsNow says whether a commit goes out at the prices of the next block.
func (a *Anchorer) sendsNow(ctx context.Context, cur *cursor.Cursor, headers []batch.Header, cargo da.Cargo) (bool, error) {
	if len(cargo.Hashes) == 0 || a.l1.config.Wait == (cost.Limits{}) {
		return true, nil
	}
	work, err := a.commits.CommitWork(cur.Epoch().Counter, headers, cargo)
	if err != nil {
		return false, err
	}
	var fork cost.Fork
	fees, err := a.l1.config.Client.Fees(ctx, feeHistory)
	if err == nil {
		fork, err = a.l1.config.Client.Fork(ctx, layer1.Latest)
	}
	if err != nil { // a wait only saves fees, so an unknown price must not hold up anchoring
		a.log.WarnContext(ctx, "a commit does not wait for cheaper blobs: their price is not known", slog.Any("error", err))
		return true, nil
	}
	lag := cost.Lag{Batches: cur.Heads().Sealed - headers[0].Number + 1}
	lag.AgeMs = a.ageOf(cur, headers[0].Number).Milliseconds()
	next, estimate := fees.Next(), a.costs.commitModel().Under(fork).Estimate(work)
	decision := cost.Decide(estimate, next, fees.Blob, lag, a.l1.config.Wait)
	a.costs.waits(!decision.Send)
	if !decision.Send {
		a.waiting = time.Now().Add(a.l1.config.PollInterval)
		a.log.DebugContext(ctx, "a commit waits for cheaper blobs", slog.Uint64("first_batch", headers[0].Number),
			slog.String("blob_fee_wei", next.BlobFee.String()), slog.String("accepted_wei", decision.Accept.String()))
		return false, nil
	}
	a.log.DebugContext(ctx, "commit estimated", slog.Uint64("first_batch", headers[0].Number), slog.Int("batches", len(headers)),
		slog.Uint64("gas", estimate.Gas), slog.Uint64("blob_gas", estimate.BlobGas), slog.String("wei", estimate.Wei(next).String()))
	return true, nil
}

// Cost compares the estimates of one kind of anchors with their receipts, as seen by this replica as leader.
type Cost struct {
	Kind                 cursor.Kind
	Receipts             uint64
	EstimatedGas, Gas    uint64 // sums
	BlobGas              uint64
	LastPerMille         uint64 // the newest estimate in thousandths of its receipt; 0 unless a leader has one
	WaitingForBlobs      bool   // commits only, while this replica leads
	WaitsForCheaperBlobs uint64 // looks at the market that ended with a wait
}

// costs are the sums of the measurements; the zero value is ready.
type costs struct {
	landed []cursor.Anchor // of the follow duty alone: not measured yet

	mu     sync.Mutex // guards the fields below
	sums   [2]Cost    // commits, verifications
	models [2]cost.Model
}

func (c *costs) waits(waiting bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.sums[0].WaitingForBlobs = waiting
	if waiting {
		c.sums[0].WaitsForCheaperBlobs++
	}
}

func (c *costs) commitModel() cost.Model {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.models[0]
}

func (c *costs) add(a cursor.Anchor, work cost.Work, fork cost.Fork, receipt layer1.Receipt) {
	c.mu.Lock()
	defer c.mu.Unlock()
	s, model := &c.sums[0], &c.models[0]
	if a.Kind == cursor.Verify {
		s, model = &c.sums[1], &c.models[1]
	}
	*model = model.Under(fork)
	estimate := model.Estimate(work)
	if a.First > 1 { // the first anchor fills storage slots that no later one does
		*model = model.Learned(work, receipt.GasUsed)
	}
	s.Receipts++
	s.EstimatedGas += estimate.Gas
	s.Gas += receipt.GasUsed
	s.BlobGas += estimate.BlobGas
	s.LastPerMille = cost.PerMille(estimate.Gas, receipt.GasUsed)
}

// recordFollowed records an event of the follower, and notes an anchor that landed for measure. After the poll the cursor may
// not have it any more: one poll may find both the anchor's block and its finality.
func (a *Anchorer) recordFollowed(ctx context.Context, event cursor.Event) error {
	if err := a.record(ctx, event); err != nil {
		return err
	}
	if e, ok := event.(cursor.Included); ok {
		for _, anchor := range a.parts.Machine.Cursor().Anchors(e.Kind) {
			if anchor.TxHash == e.TxHash && anchor.Status == cursor.StatusIncluded {
				a.costs.landed = append(a.costs.landed, *anchor)
			}
		}
	}
	return nil
}

// measure compares the estimates of anchors that landed with their receipts. It leaves out an anchor whose receipt it cannot get.
func (a *Anchorer) measure(ctx context.Context) error {
	for len(a.costs.landed) > 0 {
		landed := a.costs.landed[0]
		a.costs.landed = a.costs.landed[1:]
		at := slices.IndexFunc(landed.Attempts, func(at cursor.Attempt) bool { return at.TxHash == landed.TxHash })
		work, err := layer1.AnchorWork(landed.Kind, landed.First, int(landed.Last-landed.First+1), landed.Attempts[at].RawTx,
			a.parts.Machine.Cursor().ContractVersion())
		if err != nil {
			return err
		}
		receipt, err := a.l1.config.Client.Receipt(ctx, landed.TxHash)
		if errors.Is(err, layer1.ErrNotFound) {
			continue
		}
		var fork cost.Fork
		if err == nil {
			fork, err = a.l1.config.Client.Fork(ctx, layer1.AtNumber(receipt.Block))
		}
		if err != nil {
			return fmt.Errorf("measure the estimate of transaction %x: %w", landed.TxHash, err)
		}
		a.costs.add(landed, work, fork, receipt)
	}
	return nil
}

// Costs returns estimates and receipts by kind of anchor; nil without an L1.
func (a *Anchorer) Costs() []Cost {
	if a == nil {
		return nil
	}
	c := &a.costs
	c.mu.Lock()
	defer c.mu.Unlock()
	out := c.sums
	out[0].Kind, out[1].Kind = cursor.Commit, cursor.Verify
	if a.leading.Load() == nil { // only a leader waits and measures, so these values would never change again
		out[0].WaitingForBlobs, out[0].LastPerMille, out[1].LastPerMille = false, 0, 0
	}
	return out[:]
}
