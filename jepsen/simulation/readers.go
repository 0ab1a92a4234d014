package simulation

import (
	"context"
	"encoding/binary"
	"time"

	"golang.org/x/sync/errgroup"
	"google.golang.org/grpc"

	"github.com/holdfast-rollup/holdfast/jepsen/harness"
	"github.com/holdfast-rollup/holdfast/jepsen/simulation/internal/ledger"
	rpcclient "github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// Readers ask any replica, also one that is cut off or behind. It may refuse, but what it answers must be true.

// wholeBook is more orders than a run's book ever has.
const wholeBook = 1000

var heads = []pb.Head{pb.Head_HEAD_SEALED, pb.Head_HEAD_COMMITTED, pb.Head_HEAD_PROVEN, pb.Head_HEAD_FINALIZED}

// read makes reads of all kinds until ctx ends.
func (s *simulation) read(ctx context.Context) {
	for harness.Sleep(ctx, s.random.upTo(400*time.Millisecond)) {
		l, linearizable := s.current(), &pb.ReadOptions{Consistency: pb.Consistency_CONSISTENCY_LINEARIZABLE}
		q := ledger.Query{
			Acked: l.Acknowledged(), Account: uint64(1 + s.random.below(len(s.traders.accounts))),
			Market: pick(s.random, s.traders.markets...).Market,
		}
		q.Options = pick(s.random, linearizable, linearizable, rpcclient.AtHead(pick(s.random, heads...), false),
			&pb.ReadOptions{Consistency: pb.Consistency_CONSISTENCY_LOCAL, MinIndex: q.Acked})
		ask, addr := pick(s.random, s.askState, s.askState, s.askLayers), pick(s.random, s.replicas...).rpcAddr
		attempt, cancel := context.WithTimeout(ctx, probeLimit)
		_ = s.api.At(attempt, addr, func(ctx context.Context, conn grpc.ClientConnInterface) error {
			answer, err := ask(ctx, conn, &q)
			if err == nil && s.current() == l {
				l.Read(q, answer)
			}
			return err
		})
		cancel()
	}
}

func (s *simulation) askState(
	ctx context.Context, conn grpc.ClientConnInterface, q *ledger.Query,
) (ledger.Answer, error) {
	records, markets := pb.NewStateServiceClient(conn), pb.NewMarketServiceClient(conn)
	switch s.random.below(9) {
	case 0:
		return records.ListAssets(ctx, &pb.ListAssetsRequest{Read: q.Options})
	case 1:
		return records.ListBalances(ctx, &pb.ListBalancesRequest{Account: q.Account, Read: q.Options})
	case 2:
		return records.ListOrders(ctx, &pb.ListOrdersRequest{Account: q.Account, Limit: wholeBook, Read: q.Options})
	case 3:
		return records.GetDepth(ctx, &pb.GetDepthRequest{Market: q.Market, Levels: wholeBook, Read: q.Options})
	case 4:
		return markets.GetOrderDepth(ctx, &pb.GetOrderDepthRequest{Market: q.Market, Limit: wholeBook, Read: q.Options})
	case 5:
		return markets.GetBestPrices(ctx, &pb.GetBestPricesRequest{Market: q.Market, Read: q.Options})
	case 6:
		return records.GetRoot(ctx, &pb.GetRootRequest{Read: q.Options})
	case 7:
		return records.GetBatch(ctx, &pb.GetBatchRequest{Number: s.recentBatch(), Read: q.Options})
	default:
		return records.ListBatches(ctx, &pb.ListBatchesRequest{Read: q.Options})
	}
}

func (s *simulation) recentBatch() uint64 {
	return uint64(max(1, len(s.l1.state().Committed)-s.random.below(20)))
}

// askLayers makes the calls that have no options, and puts into the query what they promise.
func (s *simulation) askLayers(
	ctx context.Context, conn grpc.ClientConnInterface, q *ledger.Query,
) (ledger.Answer, error) {
	service := pb.NewVerifyServiceClient(conn)
	switch q.Options = nil; s.random.below(4) {
	case 0:
		return service.Layers(ctx, &pb.LayersRequest{})
	case 1:
		q.First = uint64(len(s.l1.state().Paid))
		return service.ListWithdrawals(ctx, &pb.ListWithdrawalsRequest{First: q.First})
	case 2:
		return service.VerifyAnchor(ctx, &pb.VerifyAnchorRequest{Batch: s.recentBatch()})
	default:
		q.Options = rpcclient.AtHead(pick(s.random, heads...), true)
		return s.proveBalances(ctx, service, q)
	}
}

// proveBalances returns an account's balances as a proof shows them.
func (s *simulation) proveBalances(
	ctx context.Context, v pb.VerifyServiceClient, q *ledger.Query,
) (ledger.Answer, error) {
	prefix := func(account uint64) []byte { return binary.BigEndian.AppendUint64([]byte{keyBalance}, account) }
	keys := &pb.KeyRange{From: prefix(q.Account), To: prefix(q.Account + 1)}
	r, err := v.Prove(ctx, &pb.ProveRequest{Head: q.Options.GetHead(), Range: keys})
	if err != nil {
		return nil, err
	}
	records, err := wire.CheckProof([32]byte(r.GetPosition().GetRoot()), r.GetProof())
	s.must(err)
	shown := &pb.ListBalancesResponse{Position: r.GetPosition()}
	for _, x := range records {
		shown.Balances = append(shown.Balances, &pb.Balance{
			Asset:     binary.BigEndian.Uint32(x.Key[9:]),
			Available: binary.BigEndian.Uint64(x.Value), Locked: binary.BigEndian.Uint64(x.Value[8:]),
		})
	}
	return shown, err
}

// awaitHeads waits for the heads of recent receipts until ctx ends, for a few at a time.
func (s *simulation) awaitHeads(ctx context.Context) {
	var waits errgroup.Group
	waits.SetLimit(3)
	for harness.Sleep(ctx, s.random.upTo(time.Second)) {
		r, head := s.acked.recent(s.random), pick(s.random, heads...)
		waits.Go(func() error {
			wait, cancel := context.WithTimeout(ctx, recoveryLimit)
			defer cancel()
			answer, _ := s.api.WaitFor(wait, rpcclient.OfReceipt(r.receipt), head) // the error repeats the outcome
			if answer != nil && answer.GetFinality().GetOutcome() != pb.FinalityOutcome_FINALITY_OUTCOME_PENDING {
				s.current().Finality(r.request, head, answer)
			}
			return nil
		})
	}
	_ = waits.Wait() // none fails
}
