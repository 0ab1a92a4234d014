package sweep

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/payplan"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// concurrentReads is how many accounts are read at a time.
const concurrentReads = 16

var errRolledBack = errors.New("the cluster has rolled back during the sweep: run this again")

// follow gives the plan the history up to its present end. A request without a mark begins with a snapshot.
func (s *sweep) follow(ctx context.Context, req *pb.FollowRequest) error {
	caughtUp, snapshots := errors.New("caught up"), 0
	err := s.client.Follow(ctx, req, func(m *pb.FollowResponse) error {
		if m.GetMark() != nil {
			s.mark = m.GetMark()
		}
		if m.GetRecords().GetFirst() {
			snapshots++
		}
		switch item := m.GetItem().(type) {
		case *pb.FollowResponse_Records:
			if snapshots > 1 || req.GetAfter() != nil {
				return errors.New("the stream of the history was interrupted: run this again")
			}
			return s.addRecords(item.Records)
		case *pb.FollowResponse_Transitions:
			for _, accepted := range item.Transitions.GetAccepted() {
				t, err := wire.AcceptedTransition(accepted.GetTransition())
				if err == nil {
					err = s.plan.Follow(t)
				}
				if err != nil {
					return err
				}
			}
		case *pb.FollowResponse_RolledBack:
			return errRolledBack
		case *pb.FollowResponse_Policy:
			s.policy = item.Policy
		case *pb.FollowResponse_CaughtUp:
			return caughtUp
		}
		return nil
	})
	if errors.Is(err, caughtUp) {
		return nil
	}
	return err
}

// addRecords gives the plan a page of the snapshot. The last page names its batch, and so the collector.
func (s *sweep) addRecords(page *pb.Records) (err error) {
	add := func(t command.Transition) { err = cmp.Or(err, s.plan.Add(t)) }
	for _, a := range page.GetAssets() {
		t := command.Transition{Kind: command.RegisterAsset, Asset: a.GetId(), Decimals: uint8(a.GetDecimals())}
		copy(t.Address[:], a.GetToken())
		add(t)
	}
	for _, m := range page.GetMarkets() {
		add(command.Transition{
			Kind: command.CreateMarket, Market: m.GetId(), Asset: m.GetBase(), Quote: m.GetQuote(), Tick: m.GetTick(),
			Lot: m.GetLot(), MakerFee: uint16(m.GetMakerFee()), TakerFee: uint16(m.GetTakerFee()),
			Status: command.MarketStatus(m.GetStatus() - 1),
		})
	}
	for _, a := range page.GetAccounts() {
		t := command.Transition{Kind: command.ImportAccount, Account: a.GetId()}
		copy(t.Address[:], a.GetAddress())
		add(t)
	}
	for _, held := range page.GetBalances() {
		b := held.GetBalance()
		add(command.Transition{
			Kind: command.ImportBalance, Account: held.GetAccount(), Asset: b.GetAsset(),
			Amount: b.GetAvailable() + b.GetLocked(),
		})
	}
	for _, resting := range page.GetOrders() {
		o := resting.GetOrder()
		add(command.Transition{
			Kind: command.ImportOrder, Order: o.GetId(), Market: o.GetMarket(), Account: o.GetAccount(),
			Side: command.Side(o.GetSide() - 1), Price: o.GetPrice(), Size: o.GetRemaining(), ClientID: o.GetClientOrderId(),
		})
	}
	if err != nil || page.GetMore() {
		return err
	}
	collector := s.facts.CollectorAfter(uint32(page.GetSealed().GetBatch()))
	if s.plan.Collector = cmp.Or(s.plan.Collector, collector); s.plan.Collector != collector {
		return fmt.Errorf("the replica has sent the state of batch %d instead: upgrade it", page.GetSealed().GetBatch())
	}
	return nil
}

// balances returns the present balances of all accounts.
func (s *sweep) balances(ctx context.Context) ([]payplan.Balance, error) {
	if err := s.follow(ctx, &pb.FollowRequest{After: s.mark}); err != nil { // it may have new accounts
		return nil, err
	}
	accounts := slices.Clone(s.plan.Holders)
	if s.plan.Opened() {
		accounts = append(accounts, s.plan.Collector)
	}
	found := make([][]payplan.Balance, len(accounts))
	reads, ctx := errgroup.WithContext(ctx)
	reads.SetLimit(concurrentReads)
	for i, account := range accounts {
		reads.Go(func() error {
			req := &pb.ListBalancesRequest{Account: account}
			resp, err := client.Ask(ctx, s.client, pb.NewStateServiceClient, pb.StateServiceClient.ListBalances, req)
			if err != nil {
				return fmt.Errorf("account %d: %w", account, err)
			}
			for _, b := range resp.GetBalances() {
				found[i] = append(found[i],
					payplan.Balance{Account: account, Asset: b.GetAsset(), Amount: b.GetAvailable() + b.GetLocked()})
			}
			return nil
		})
	}
	err := reads.Wait()
	return slices.Concat(found...), err
}
