package devnet

// A run with the production settings has batches and ranges of their real size, in compressed time: its flow is faster
// than the one that it stands for, and every age limit is shorter by the same factor. The daily figures come from L1's
// events and receipts, and from the times in the headers.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/big"
	"time"

	"github.com/ethereum/go-ethereum"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core/types"
	"github.com/ethereum/go-ethereum/ethclient"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/pace"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/contract"
)

// Day is what a day with the production settings would cost, extrapolated from the whole ranges of a run.
type Day struct {
	Compression          float64 `json:"compression"` // seconds that one second of the run stands for
	Ranges               int     `json:"ranges"`      // that were measured; with 0 the fields below are zero
	Seconds              float64 `json:"seconds"`     // that those ranges stand for
	TransitionsPerSecond float64 `json:"transitions_per_second"`
	Batches              float64 `json:"batches"`
	Proofs               float64 `json:"proofs"`
	CommitGas            float64 `json:"commit_gas"`
	VerifyGas            float64 `json:"verify_gas"`
}

// compression returns the seconds that one second of a run with the production settings stands for.
func (o *Options) compression() float64 { return float64(o.Speed) / float64(o.ProductionRate) }

// configureProduction gives a replica the production settings. The wait for a range then counts as no lag.
func (o *Options) configureProduction(c *config.Config) {
	pace.Production(c, o.compression())
	tolerance := &c.Consistency.ToleranceThreshold
	tolerance.Batches += cursor.MaxRange
	tolerance.Blocks += uint64(2 * c.ZKVM.RangeAge / cmp.Or(o.BlockTime, time.Second))
}

// hurry has the leader commit and prove the last batches without waiting for more, until ctx ends or they are proven.
func (r *run) hurry(ctx context.Context) {
	_ = until(ctx, r.o.Drain, func(ctx context.Context) error { // the drain reports what is not final
		req := &pb.SynchronizeRequest{Until: pb.Head_HEAD_PROVEN}
		return r.client.Synchronize(ctx, req, func(*pb.SynchronizeResponse) error { return nil })
	})
}

// spent is what L1 charged for each batch, by number, and the ranges that it verified, in order.
type spent struct {
	commitGas, verifyGas map[uint64]float64
	ranges               []cursor.Range
}

// readSpent divides the gas of each transaction evenly among its batches.
func readSpent(ctx context.Context, chain *l1) (spent, error) {
	s := spent{commitGas: map[uint64]float64{}, verifyGas: map[uint64]float64{}}
	eth, err := ethclient.DialContext(ctx, chain.url)
	if err != nil {
		return s, err
	}
	defer eth.Close()
	logs, err := eth.FilterLogs(ctx, ethereum.FilterQuery{
		FromBlock: new(big.Int).SetUint64(chain.deployed), Addresses: []common.Address{chain.contract},
	})
	if err != nil {
		return s, err
	}
	commits, verifications := map[common.Hash][]uint64{}, map[common.Hash][]uint64{}
	binding, added := contract.NewHoldfast(), contract.NewHoldfast2()
	for i := range logs {
		tx := logs[i].TxHash
		if e, other := binding.UnpackBatchCommittedEvent(&logs[i]); other == nil {
			commits[tx] = append(commits[tx], e.Number)
		}
		if r, ok := verifiedBy(binding, added, &logs[i]); ok {
			s.ranges = append(s.ranges, r)
			for n := r.First; n <= r.Last; n++ {
				verifications[tx] = append(verifications[tx], n)
			}
		}
	}
	divide := func(txs map[common.Hash][]uint64, gas map[uint64]float64) error {
		for tx, batches := range txs {
			receipt, failed := chain.client.Receipt(ctx, tx)
			if failed != nil {
				return failed
			}
			for _, n := range batches {
				gas[n] = float64(receipt.GasUsed) / float64(len(batches))
			}
		}
		return nil
	}
	return s, errors.Join(divide(commits, s.commitGas), divide(verifications, s.verifyGas))
}

// verifiedBy returns the batches of one proof, if the log is of a verification.
func verifiedBy(binding *contract.Holdfast, added *contract.Holdfast2, log *types.Log) (cursor.Range, bool) {
	if e, err := added.UnpackRangeVerifiedEvent(log); err == nil {
		return cursor.Range{First: e.First, Last: e.Last}, true
	}
	if e, err := binding.UnpackBatchVerifiedEvent(log); err == nil {
		return cursor.Range{First: e.Number, Last: e.Number}, true
	}
	return cursor.Range{}, false
}

// day extrapolates the ranges to a day. headers are those of all committed batches. It leaves out the last range, which
// the end of the flow cut short, and if there are others the first, which has the flow's setup.
func (s spent) day(headers []batch.Header, compression float64) *Day {
	d := &Day{Compression: compression}
	whole := s.ranges[:max(len(s.ranges)-1, 0)]
	for len(whole) > 0 && whole[len(whole)-1].Last >= uint64(len(headers)) { // L1 went on after the audit
		whole = whole[:len(whole)-1]
	}
	if len(whole) > 1 {
		whole = whole[1:]
	}
	if len(whole) == 0 {
		return d
	}
	first, next := headers[whole[0].First-1], headers[whole[len(whole)-1].Last]
	d.Ranges, d.Seconds = len(whole), float64(max(next.FirstTimeMs-first.FirstTimeMs, 1))/1000*compression
	days := d.Seconds / (24 * time.Hour).Seconds()
	d.TransitionsPerSecond = float64(next.FirstSequence-first.FirstSequence) / d.Seconds
	d.Batches, d.Proofs = float64(next.Number-first.Number)/days, float64(len(whole))/days
	for n := first.Number; n < next.Number; n++ {
		d.CommitGas += s.commitGas[n] / days
		d.VerifyGas += s.verifyGas[n] / days
	}
	return d
}

func (d *Day) writeRows(row func(name, format string, args ...any)) {
	if d.Ranges == 0 {
		row("a day", "unknown: no range was filled; run longer, or with a higher --speed")
		return
	}
	row("production settings", "time compressed %.3g times; measured %s at %.0f transitions/s, whole ranges: %d",
		d.Compression, time.Duration(d.Seconds)*time.Second, d.TransitionsPerSecond, d.Ranges)
	row("proofs a day", "%.0f, of %.0f batches", d.Proofs, d.Batches)
	row("L1 gas a day", "%.3f billion: %.3f for commits, %.3f for verifications",
		(d.CommitGas+d.VerifyGas)/1e9, d.CommitGas/1e9, d.VerifyGas/1e9)
}

// validateProduction checks what the production settings need.
func (o *Options) validateProduction() error {
	switch {
	case o.ProductionRate == 0:
	case o.ProductionRate < 0 || o.Speed < o.ProductionRate:
		return errors.New("--production-settings needs a --speed in transitions a second that is at least --rate")
	case o.Proofs != config.ProofsDevelopment:
		return fmt.Errorf("--production-settings needs --proofs %s", config.ProofsDevelopment)
	}
	return nil
}
