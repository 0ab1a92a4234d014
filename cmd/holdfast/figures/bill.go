package figures

// A bill is calculated from the production settings. Cycles and bytes are measured on two batches of the size that
// these settings give, and gas is the estimate that the cluster makes for its own transactions.

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/pace"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/jepsen/workload"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/contract"
	"github.com/holdfast-rollup/holdfast/sync/layer1/cost"
	"github.com/holdfast-rollup/holdfast/sync/manager"
	"github.com/holdfast-rollup/holdfast/sync/zkvm"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/guest"
)

const (
	secondsPerDay = 86_400
	gweiPerEther  = 1e9
	groth16Bytes  = 356 // of SP1's proof on L1
)

// Bill is a day's cost of a rollup with the production settings, at Amsterdam's gas prices. A cost is 0 if a price
// for it was not given.
type Bill struct {
	BatchTransitions    int     `json:"batch_transitions"`
	CommitBatches       int     `json:"commit_batches"`
	RangeBatches        int     `json:"range_batches"`
	CyclesPerTransition float64 `json:"cycles_per_transition"` // in a range

	Proofs        float64 `json:"proofs"`
	BillionCycles float64 `json:"billion_cycles"`
	Gas           float64 `json:"gas"`
	Blobs         float64 `json:"blobs"`
	GasEther      float64 `json:"gas_ether"`
	BlobEther     float64 `json:"blob_ether"`

	RequestCost float64 `json:"request_cost"`
	WorkCost    float64 `json:"work_cost"`
	GasCost     float64 `json:"gas_cost"`
	BlobCost    float64 `json:"blob_cost"`
	Total       float64 `json:"total"`
}

// errFlowEnded says that a flow has too few transitions for a bill.
var errFlowEnded = errors.New("the flow has ended")

// bill measures a range of the flow's next transitions, and calculates a day of such ranges.
func (b *Store) bill(ctx context.Context, o ProveOptions, flow workload.Flow, progress Progress) (*Bill, error) {
	c := config.Default()
	pace.Production(&c, 1)
	size := min(int(math.Ceil(o.Rate*c.Batches.MaxAge.Seconds())), c.Batches.MaxTransitions)
	progress("running a range of two batches of %d transitions", size)
	cycles, last, err := b.proveRange(ctx, o, flow, size)
	if err != nil {
		return nil, err
	}
	codec, err := da.ParseCodec(c.DA.Codec)
	if err != nil {
		return nil, err
	}
	envelope, err := da.Pack(codec, last.Transitions)
	if err != nil {
		return nil, err
	}
	perSecond := o.Rate / float64(size)
	within := func(seconds float64) int { return int(min(math.Ceil(seconds*perSecond-1e-9), cursor.MaxRange)) }
	commit, carried, err := commitOf(last.Header, envelope, min(within(c.L1.CommitWait.Seconds()), c.L1.BatchesPerAnchor))
	if err != nil {
		return nil, err
	}
	x := &Bill{
		BatchTransitions: size, CommitBatches: len(carried.Refs), CyclesPerTransition: float64(cycles) / float64(2*size),
		RangeBatches: max(1, min(within(c.ZKVM.RangeAge.Seconds()), (manager.DefaultRangeTransitions+size-1)/size)),
	}
	proof := bytes.Repeat([]byte{1}, groth16Bytes)
	call := contract.NewHoldfast2().PackVerifyRange(last.Header, proof)
	verify := cost.Model{}.Estimate(cost.VerifyWork(call, [][]byte{proof}, layer1.ContractVersion2))
	commits := secondsPerDay * perSecond / float64(x.CommitBatches)
	x.Proofs = secondsPerDay * perSecond / float64(x.RangeBatches)
	x.BillionCycles = x.CyclesPerTransition * o.Rate * secondsPerDay / 1e9
	x.Gas, x.Blobs = commits*float64(commit.Gas)+x.Proofs*float64(verify.Gas), commits*float64(len(carried.Blobs))
	x.GasEther, x.BlobEther = x.Gas*o.GasPrice/gweiPerEther, commits*float64(commit.BlobGas)*o.BlobPrice/gweiPerEther
	x.RequestCost, x.WorkCost = x.Proofs*o.RequestPrice, x.BillionCycles*o.Price
	x.GasCost, x.BlobCost = x.GasEther*o.EtherPrice, x.BlobEther*o.EtherPrice
	x.Total = x.RequestCost + x.WorkCost + x.GasCost + x.BlobCost
	return x, nil
}

// commitOf estimates a commit with blobs of as many batches like this one as fit, at most n.
func commitOf(header []byte, envelope da.Envelope, n int) (cost.Estimate, da.Cargo, error) {
	var envelopes []da.Envelope
	for range max(n, 1) {
		envelopes = append(envelopes, envelope)
	}
	anyHash := func(*da.Blob) ([32]byte, error) { return [32]byte(bytes.Repeat([]byte{1}, 32)), nil }
	cargo, err := da.LoadBlobs(envelopes, da.MaxBlobs, anyHash)
	if err != nil {
		return cost.Estimate{}, cargo, err
	}
	var headers [][]byte
	var refs []contract.DaRef
	for _, r := range cargo.Refs {
		headers = append(headers, header)
		refs = append(refs, contract.DaRef{
			Provider: r.Provider, Codec: r.Codec, Commitment: r.Commitment, Size: r.Bytes, Extra: r.Extra,
		})
	}
	call := contract.NewHoldfast().PackCommitBatches(1, headers, refs)
	return cost.Model{}.Estimate(cost.CommitWork(call, len(refs), len(cargo.Blobs))), cargo, nil
}

// proveRange runs the newest program over a range of two batches with so many accepted transitions each. It returns the
// cycles, and the input of the second batch.
func (b *Store) proveRange(
	ctx context.Context, o ProveOptions, flow workload.Flow, size int,
) (cycles uint64, last guest.Input, err error) {
	program, err := o.load(zkvm.NewestVersion, "range.elf")
	if err != nil {
		return 0, last, err
	}
	input := guest.AppendRangePrefix(nil, 2)
	headers := []batch.Header{{Number: 2}, {Number: 3}}
	for i := range headers {
		if headers[i].ProgramVersion = zkvm.NewestVersion; i > 0 {
			headers[i].ParentHash = headers[i-1].Hash()
		}
		last, err = b.nextBatch(&headers[i], func() ([]command.Transition, error) { return b.acceptExactly(flow, size) })
		if err != nil {
			return 0, last, err
		}
		input = guest.AppendRangeBatch(input, last.Append(nil))
	}
	want := zkvm.ExpectedRange(headers[0], headers[1], guest.Deployment{})
	run, err := runTo(ctx, program, input, want.Append(nil))
	if err != nil {
		return 0, last, err
	}
	return run.ProvenCycles(), last, o.write("range.input", input)
}

// acceptExactly executes transitions of a flow until n are accepted. A cancel-all may add a few more.
func (b *Store) acceptExactly(flow workload.Flow, n int) (accepted []command.Transition, err error) {
	for len(accepted) < n {
		ts := Take(flow, n-len(accepted))
		if len(ts) == 0 {
			return nil, errFlowEnded
		}
		if ts, err = b.Accept(ts); err != nil {
			return nil, err
		}
		accepted = append(accepted, ts...)
	}
	return accepted, nil
}

func (x *Bill) writeTable(w io.Writer) {
	priced := func(cost float64, flags string) string {
		if cost == 0 {
			return "give " + flags
		}
		return fmt.Sprintf("%.2f", cost)
	}
	ether := func(amount float64) string {
		if amount == 0 {
			return ""
		}
		return fmt.Sprintf(" = %.4g ETH", amount)
	}
	Line(w)
	Line(w, "with the production settings", "a day", "cost")
	Line(w, "proof requests", fmt.Sprintf("%.0f", x.Proofs), priced(x.RequestCost, "--request-price"))
	Line(w, "proving work", fmt.Sprintf("%.1f billion cycles", x.BillionCycles), priced(x.WorkCost, "--cycle-price"))
	Line(w, "L1 gas", fmt.Sprintf("%.3f billion%s", x.Gas/1e9, ether(x.GasEther)),
		priced(x.GasCost, "--gas-price and --ether-price"))
	Line(w, "blobs", fmt.Sprintf("%.0f%s", x.Blobs, ether(x.BlobEther)),
		priced(x.BlobCost, "--blob-price and --ether-price"))
	total := "total"
	if min(x.RequestCost, x.WorkCost, x.GasCost, x.BlobCost) == 0 {
		total = "total of the priced rows"
	}
	Line(w, total, "", fmt.Sprintf("%.2f", x.Total))
	Line(w, fmt.Sprintf("%d transitions a batch, %d batches a commit, %d a range; %.0f cycles a transition in a range",
		x.BatchTransitions, x.CommitBatches, x.RangeBatches, x.CyclesPerTransition))
}
