//go:build linux

package main

// The checks know nothing of the program's rules: registers are compared with the order of their writes, books and balances
// with models.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sort"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/holdfast-rollup/holdfast/jepsen/history"
	"github.com/holdfast-rollup/holdfast/jepsen/models"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// checkReads checks that each read shows the newest write at or below its Raft index or batch, and that no read is older
// than it asked for.
func checkReads(all []operation) error {
	writes := make(map[int][]operation)
	for _, o := range all {
		if o.Write {
			writes[o.Register] = append(writes[o.Register], o)
		}
	}
	for _, of := range writes {
		slices.SortFunc(of, func(a, b operation) int { return cmp.Compare(a.Sequence, b.Sequence) })
	}
	for _, o := range all {
		if o.Write || o.Index+o.Batch == 0 {
			continue
		}
		of, want := writes[o.Register], uint64(0)
		later := sort.Search(len(of), func(i int) bool { return o.Index > 0 && of[i].Index > o.Index || o.Index == 0 && of[i].Batch > o.Batch })
		if later > 0 {
			want = of[later-1].Value
		}
		if want != o.Value {
			return fmt.Errorf("%s shows %d in register %d, which had %d at that position: %+v", o.Host, o.Value, o.Register, want, o)
		}
		if o.Index < o.MinIndex {
			return fmt.Errorf("%s answered from an older state than the read asked for: %+v", o.Host, o)
		}
	}
	return nil
}

// input is the input of a register's model.
type input struct {
	register int
	write    bool
	value    uint64
}

var registerModel = porcupine.Model{
	Partition: func(all []porcupine.Operation) [][]porcupine.Operation {
		parts := make([][]porcupine.Operation, registers)
		for _, o := range all {
			register := o.Input.(input).register
			parts[register] = append(parts[register], o)
		}
		return parts
	},
	Init: func() any { return uint64(0) },
	Step: func(state, in, out any) (bool, any) {
		if i := in.(input); i.write {
			return true, i.value
		}
		return state == out, state
	},
	DescribeOperation: func(in, out any) string {
		if i := in.(input); i.write {
			return fmt.Sprintf("write %d", i.value)
		}
		return fmt.Sprintf("read %v", out)
	},
}

// checkLinearizable checks that the writes and the linearizable reads are linearizable. On a violation it writes a picture
// of the history.
func checkLinearizable(all []operation, picture string) error {
	var ops []porcupine.Operation
	for _, o := range all {
		if o.Write || o.Level == pb.Consistency_CONSISTENCY_LINEARIZABLE {
			ops = append(ops, porcupine.Operation{
				ClientId: o.Client + 1, Input: input{o.Register, o.Write, o.Value}, Output: o.Value, Call: int64(o.Called), Return: int64(o.Returned),
			})
		}
	}
	result, info := porcupine.CheckOperationsVerbose(registerModel, ops, stretched(2*time.Minute))
	switch result {
	case porcupine.Ok:
		return nil
	case porcupine.Unknown:
		return fmt.Errorf("%d operations on registers could not be checked in time", len(ops))
	default:
		return errors.Join(errors.New("registers are not linearizable: see "+picture), porcupine.VisualizePath(registerModel, info, picture))
	}
}

// errReceipts marks the findings of the checks that compare receipts with the cluster's history.
var errReceipts = errors.New("check of receipts")

// checkNotLost checks that a linearizable read has reached a receipt that a client had before the read began
// (invariant 6). Readers check this at once, because a cluster that has lost a transition often halts, and then no
// later check can run.
func checkNotLost(read operation, acknowledged *pb.Receipt) error {
	if read.Level == pb.Consistency_CONSISTENCY_LINEARIZABLE && read.Index < acknowledged.GetIndex() {
		return fmt.Errorf("%w: an acknowledged transition is lost: the history of %s ends at index %d, before %v",
			errReceipts, read.Host, read.Index, acknowledged)
	}
	return nil
}

// checkHistory checks that receipts account for the cluster's whole history (invariants 6 and 8), and that every replica's
// books and balances are those of the models (invariant 7).
func (c *cluster) checkHistory(ctx context.Context, all []history.Submission) error {
	exchange, ledger, err := history.Replay(all)
	if err != nil {
		return err
	}
	markets, accounts := map[uint32]bool{}, map[uint64]bool{0: true} // account 0 gets the fees
	for _, s := range all {
		markets[s.Transition.Market], accounts[s.Transition.Account] = true, true
	}
	delete(markets, 0)
	for _, h := range c.members {
		s, err := askUntilAnswered(ctx, c, h, pb.NewAdminServiceClient, pb.AdminServiceClient.Status, &pb.StatusRequest{})
		if err != nil {
			return err
		}
		if applied := s.GetHeads().GetApplied(); applied != exchange.Sequence() {
			return fmt.Errorf("%s has applied %d transitions, receipts account for %d", h.id, applied, exchange.Sequence())
		}
		for market := range markets {
			if err = c.checkBook(ctx, h, market, exchange); err != nil {
				return err
			}
		}
		if err = c.checkBalances(ctx, h, accounts, ledger); err != nil {
			return err
		}
	}
	return nil
}

func (c *cluster) checkBook(ctx context.Context, h *host, market uint32, exchange *models.Exchange) error {
	got, err := askUntilAnswered(ctx, c, h, pb.NewStateServiceClient, pb.StateServiceClient.GetDepth, &pb.GetDepthRequest{Market: market, Levels: 1000})
	if err != nil {
		return fmt.Errorf("read market %d of %s: %w", market, h.id, err)
	}
	bids, asks := history.Levels(exchange.Book(market))
	if !history.SameLevels(bids, got.GetBids()) || !history.SameLevels(asks, got.GetAsks()) {
		return fmt.Errorf("%s has another book of market %d than the model: %v, %v; the model %v, %v", h.id, market, got.GetBids(), got.GetAsks(), bids, asks)
	}
	return nil
}

func (c *cluster) checkBalances(ctx context.Context, h *host, accounts map[uint64]bool, ledger *models.Ledger) error {
	balances := map[models.Holding]uint64{}
	for account := range accounts {
		got, err := askUntilAnswered(ctx, c, h, pb.NewStateServiceClient, pb.StateServiceClient.ListBalances, &pb.ListBalancesRequest{Account: account})
		if err != nil {
			return fmt.Errorf("read the balances of account %d of %s: %w", account, h.id, err)
		}
		for _, b := range got.GetBalances() {
			balances[models.Holding{Account: account, Asset: b.GetAsset()}] = b.GetAvailable() + b.GetLocked()
		}
	}
	if err := ledger.Compare(balances); err != nil {
		return fmt.Errorf("%s: money was made or lost: %w", h.id, err)
	}
	return nil
}

// checkRoots checks that all members state the same root for each batch that two of them keep (invariant 1).
func (c *cluster) checkRoots(ctx context.Context) (compared int, err error) {
	type stated struct {
		root string
		by   *host
	}
	roots := map[uint64]stated{}
	for _, h := range c.members {
		s, err := askUntilAnswered(ctx, c, h, pb.NewAdminServiceClient, pb.AdminServiceClient.Status, &pb.StatusRequest{})
		if err != nil {
			return 0, err
		}
		for _, batch := range s.GetVersions() {
			got, err := askAt(ctx, c, h, pb.NewStateServiceClient, pb.StateServiceClient.GetRoot,
				&pb.GetRootRequest{Number: batch, Read: &pb.ReadOptions{Consistency: pb.Consistency_CONSISTENCY_LOCAL}})
			if err != nil || batch == 0 {
				continue // released meanwhile
			}
			first, known := roots[batch]
			if !known {
				roots[batch] = stated{string(got.GetRoot()), h}
				continue
			}
			if compared++; first.root != string(got.GetRoot()) {
				return compared, fmt.Errorf("%s and %s state different roots of batch %d: %x, %x", first.by.id, h.id, batch, first.root, got.GetRoot())
			}
		}
	}
	if compared == 0 {
		return 0, errors.New("no two replicas keep the same batch: no root was compared")
	}
	return compared, nil
}

// checkResubmission submits the last transition of each session again. The answer must be its first receipt, or that it was
// acknowledged (invariant 8).
func (l *load) checkResubmission(ctx context.Context) error {
	for _, h := range l.sessions {
		last := len(h.Sent) - 1
		if last < 0 {
			continue
		}
		again, err := l.client.ResumeSession(client.SessionState{ID: h.ID, Next: uint64(last) + 1}).Submit(ctx, h.Sent[last])
		if errors.Is(err, client.ErrStaleState) {
			continue // acknowledged
		}
		if err != nil {
			return fmt.Errorf("submit sequence %d of session %d again: %w", last+1, h.ID, err)
		}
		first := h.Receipts[last]
		duplicate := again.GetStatus() == pb.ReceiptStatus_RECEIPT_STATUS_DUPLICATE &&
			again.GetAcceptedSequence() == first.GetAcceptedSequence() && again.GetCode() == first.GetCode()
		if !duplicate {
			return fmt.Errorf("submitted again, %+v got another receipt than first: %v, first %v", h.Sent[last], again, first)
		}
	}
	return nil
}
