//go:build linux

package process_test

// The checks trust only L1's events and the archive's bytes, and compare the replicas with these.

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"path/filepath"
	"testing"

	"google.golang.org/grpc"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/jepsen/history"
	"github.com/holdfast-rollup/holdfast/jepsen/models"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// awaitDrained waits until everything accepted is in batches that are final on every replica.
func (c *cluster) awaitDrained() {
	c.t.Helper()
	await(c.t, "everything to be finalized", func(ctx context.Context) error {
		var sealed uint64
		for i, r := range c.replicas {
			s, err := c.status(ctx, r)
			if err != nil {
				return fmt.Errorf("%s: %w", r.id, err)
			}
			h := s.GetHeads()
			if open := s.GetOpenBatch(); open.GetTransitions() > 0 || open.GetNumber() != h.GetSealed()+1 || h.GetSealed() == 0 || h.GetFinalized() != h.GetSealed() {
				return fmt.Errorf("%s has open batch %v and heads %v", r.id, open, h)
			}
			if i > 0 && h.GetSealed() != sealed { // a replica that is behind may show an earlier moment at which all was final
				return fmt.Errorf("%s has sealed %d batches, %s has %d", r.id, h.GetSealed(), c.replicas[0].id, sealed)
			}
			sealed = h.GetSealed()
		}
		return nil
	})
}

// anchoredChain reads the batches that L1 has committed, and checks that they form one chain.
func (c *cluster) anchoredChain() []history.Batch {
	c.t.Helper()
	commits, err := c.contract.Commits(c.t.Context(), 0, c.l1.Head().Number)
	must(c.t, err)
	chain, err := history.Anchored(c.t.Context(), commits, filepath.Join(c.home, "archive"), c.recovered)
	must(c.t, err)
	return chain
}

// verify runs every check of the package comment, except that of the reads under faults.
func (c *cluster) verify(l *load) {
	c.t.Helper()
	chain := c.anchoredChain()
	c.checkRoots(chain)
	c.checkReceipts(chain, l.histories())
	exchange := checkModel(c.t, chain, l.histories())
	c.checkBooks(exchange, l)
	l.checkFlows()
	c.checkResubmission(l)
	c.checkConsistent()
	c.t.Logf("%d batches, %d transitions accepted, reads checked %v", len(chain), chain[len(chain)-1].Header.LastSequence, l.reads)
}

// checkRoots checks that every replica states the chain's root for each batch that it keeps (invariant 1).
func (c *cluster) checkRoots(chain []history.Batch) {
	t := c.t
	t.Helper()
	for _, r := range c.replicas {
		s := c.statusOf(r)
		last := chain[len(chain)-1].Header
		if s.GetHeads().GetSealed() != last.Number || s.GetHeads().GetApplied() != last.LastSequence {
			t.Errorf("%s has heads %v, L1 has %d batches with %d transitions", r.id, s.GetHeads(), last.Number, last.LastSequence)
		}
		stated := 0
		for _, a := range chain {
			got, refused := askUntilAnswered(c, r, func(ctx context.Context, conn grpc.ClientConnInterface) (*pb.GetRootResponse, error) {
				return pb.NewStateServiceClient(conn).GetRoot(ctx, &pb.GetRootRequest{
					Number: a.Header.Number, Read: &pb.ReadOptions{Consistency: pb.Consistency_CONSISTENCY_LOCAL},
				})
			}, wire.ReasonVersionReleased, wire.ReasonNotFound)
			if refused != nil {
				continue
			}
			stated++
			if [32]byte(got.GetRoot()) != a.Header.PostRoot {
				t.Errorf("%s states root %x for batch %d, the anchored one is %x", r.id, got.GetRoot(), a.Header.Number, a.Header.PostRoot)
			}
		}
		if stated == 0 {
			t.Errorf("%s states no root at all", r.id)
		}
	}
}

// checkReceipts checks that accepted receipts and the transitions of the payloads match one to one (invariants 6 and 8).
func (c *cluster) checkReceipts(chain []history.Batch, histories []*history.Session) {
	c.t.Helper()
	accepted, err := history.Accepted(histories)
	must(c.t, err)
	must(c.t, history.MatchPayloads(accepted, chain))
}

// checkModel replays the payloads. The model must accept each transition, with the fills of its receipt.
func checkModel(t *testing.T, chain []history.Batch, histories []*history.Session) *models.Exchange {
	t.Helper()
	accepted, err := history.Accepted(histories)
	must(t, err)
	exchange := models.NewExchange()
	for _, a := range chain {
		for i := range a.Payload {
			r, tr := accepted[0].Receipt, a.Payload[i]
			if tr.Kind == command.Cancel || tr.Kind == command.Amend {
				tr.Account = accepted[0].Transition.Account // the id suffices for the cluster, the model wants the owner
			}
			o := exchange.Apply(&tr)
			if !o.Accepted() {
				t.Fatalf("the model rejects the recorded %+v: %s", tr, o.Reason)
			}
			if exchange.Sequence() < r.GetAcceptedSequence() {
				continue // within a cancel-all
			}
			accepted = accepted[1:]
			must(t, history.SameFills(o, r))
		}
	}
	return exchange
}

// checkBooks compares each market's book with the model's, on every replica.
func (c *cluster) checkBooks(exchange *models.Exchange, l *load) {
	t := c.t
	t.Helper()
	for _, setup := range l.setups {
		for _, tr := range setup {
			if tr.Kind != command.CreateMarket {
				continue
			}
			bids, asks := history.Levels(exchange.Book(tr.Market))
			for _, r := range c.replicas {
				got, _ := askUntilAnswered(c, r, func(ctx context.Context, conn grpc.ClientConnInterface) (*pb.GetDepthResponse, error) {
					return pb.NewStateServiceClient(conn).GetDepth(ctx, &pb.GetDepthRequest{
						Market: tr.Market, Levels: 1000, Read: &pb.ReadOptions{Consistency: pb.Consistency_CONSISTENCY_LINEARIZABLE},
					})
				})
				if !history.SameLevels(bids, got.GetBids()) || !history.SameLevels(asks, got.GetAsks()) {
					t.Errorf("%s: the book of market %d is not the model's:\n%v\n%v\nmodel:\n%v\n%v", r.id, tr.Market, got.GetBids(), got.GetAsks(), bids, asks)
				}
			}
		}
	}
}

// checkFlows runs each flow through a model of its own. A session's receipts must follow from its own transitions alone,
// whatever faults came in between.
func (l *load) checkFlows() {
	t := l.c.t
	t.Helper()
	for i, h := range l.flows {
		exchange := models.NewExchange()
		for k := range l.setups[i] {
			exchange.Apply(&l.setups[i][k])
		}
		for k := range h.Sent {
			o, r := exchange.Apply(&h.Sent[k]), h.Receipts[k]
			if o.Accepted() != client.Accepted(r) || o.Filled != r.GetFilled() {
				t.Fatalf("flow %d: %+v: the model says %+v, the receipt %v", i, h.Sent[k], o, r)
			}
		}
	}
}

// checkResubmission submits old sequences again (invariant 8). The state must not change, and the answer must be the first
// receipt, or that it was acknowledged.
func (c *cluster) checkResubmission(l *load) {
	t := c.t
	t.Helper()
	kept := 0
	for _, h := range l.histories() {
		n := len(h.Sent)
		for _, k := range []int{0, n / 2, n - 2, n - 1} {
			first := h.Receipts[k]
			sub := command.Submission{Session: h.ID, Sequence: uint64(k) + 1, Transition: h.Sent[k]}
			again := c.submitAgain(sub)
			switch again.GetStatus() {
			case pb.ReceiptStatus_RECEIPT_STATUS_DUPLICATE:
				kept++
				if again.GetAcceptedSequence() != first.GetAcceptedSequence() || again.GetOrderId() != first.GetOrderId() ||
					again.GetCode() != first.GetCode() || again.GetFilled() != first.GetFilled() {
					t.Errorf("asked again, the receipt is %v, the first was %v", again, first)
				}
			case pb.ReceiptStatus_RECEIPT_STATUS_ACKNOWLEDGED:
			default:
				t.Errorf("asked again, the receipt is %v, the first was %v", again, first)
			}
		}
	}
	if kept == 0 {
		t.Error("no receipt was kept: the check of repeated receipts saw nothing")
	}
	before := c.anchoredChain()
	s := c.statusOf(c.awaitLeader())
	if last := before[len(before)-1].Header.LastSequence; s.GetHeads().GetApplied() != last {
		t.Errorf("asking again executed something: %d transitions applied, %d anchored", s.GetHeads().GetApplied(), last)
	}
}

func (c *cluster) submitAgain(sub command.Submission) *pb.Receipt {
	c.t.Helper()
	m, err := wire.SubmissionProto(&sub)
	must(c.t, err)
	var r *pb.Receipt
	err = c.client.Read(c.t.Context(), func(ctx context.Context, conn grpc.ClientConnInterface) error {
		resp, refused := pb.NewSequencerServiceClient(conn).SubmitOne(ctx, &pb.SubmitOneRequest{Session: sub.Session, Submission: m})
		r = resp.GetReceipt()
		return refused
	})
	must(c.t, err)
	return r
}

// checkConsistent waits until each replica's checker calls the layers consistent. It fails at once on a divergence.
func (c *cluster) checkConsistent() {
	t := c.t
	t.Helper()
	for _, r := range c.replicas {
		await(t, r.id+" to call its layers consistent", func(ctx context.Context) error {
			got, err := ask(ctx, c, r, func(ctx context.Context, conn grpc.ClientConnInterface) (*pb.ConsistencyResponse, error) {
				return pb.NewVerifyServiceClient(conn).Consistency(ctx, &pb.ConsistencyRequest{})
			})
			if err != nil {
				return err
			}
			for _, v := range got.GetVerdicts() {
				if v.GetKind() == pb.VerdictKind_VERDICT_KIND_DIVERGENT || v.GetKind() == pb.VerdictKind_VERDICT_KIND_FOREIGN {
					t.Fatalf("%s: %v", r.id, v)
				}
			}
			if !got.GetConsistent() {
				return errors.New(hex.EncodeToString(got.GetPosition().GetRoot()) + fmt.Sprint(": ", got.GetVerdicts()))
			}
			return nil
		})
	}
}
