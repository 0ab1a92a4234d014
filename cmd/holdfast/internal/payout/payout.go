// Package payout finds the money that the contract owes an L1 address, and the proofs by which it pays.
//
//	r, err := payout.Read(ctx, contract)
//	balances, err := r.Balances(ctx, state, address) // state is a client of a watcher or a replica
//	exit, err := r.Exit(ctx, state, balances[0], address)
//
// The last verified batch divides all money in three: withdrawals up to it are claimed, balances under its root exit
// after a freeze, and deposits that it did not consume are refunded after a freeze.
//
// The server that has the state is trusted only to list everything. Roots come from L1, and each proof is verified
// before it is used.
package payout

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/payplan"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/fsm/tree"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// ErrNoGenesis means that the verified state is still the genesis book, and the server is a replica, which has left it.
var ErrNoGenesis error = &exitcode.Error{Code: exitcode.NotFound, Err: errors.New("no batch is verified yet, and only " +
	"a watcher serves the genesis book: name one with --endpoints, or none with --endpoints=")}

// Reading is the contract at one block.
type Reading struct {
	layer1.Inspection
	layer1.Terms
	Listings []layer1.Listing

	contract *layer1.Contract
}

// Read reads the contract at the latest block.
func Read(ctx context.Context, c *layer1.Contract) (r *Reading, err error) {
	r = &Reading{contract: c}
	if r.Inspection, err = c.Inspect(ctx, 0, layer1.Latest); err != nil {
		return nil, err
	}
	if r.Terms, err = c.Terms(ctx, r.Block.View()); err != nil {
		return nil, err
	}
	r.Listings, err = c.Listings(ctx, r.Block)
	return r, err
}

// Listing returns how the contract lists an asset. The contract can pay no other assets.
func (r *Reading) Listing(asset uint32) (_ layer1.Listing, listed bool) {
	if i := slices.IndexFunc(r.Listings, func(l layer1.Listing) bool { return l.Asset == asset }); i >= 0 {
		return r.Listings[i], true
	}
	return layer1.Listing{}, false
}

// CheckServer refuses a server of another history. It would know nothing of an address, which would read as "no money".
// A server that no longer has the last verified batch passes.
func (r *Reading) CheckServer(ctx context.Context, c *client.Client) error {
	n := r.State.LastVerified
	if n == 0 {
		return nil
	}
	seen, err := r.contract.Inspect(ctx, n, r.Block.View())
	if err != nil {
		return err
	}
	resp, err := client.Ask(ctx, c, pb.NewStateServiceClient, pb.StateServiceClient.GetBatch,
		&pb.GetBatchRequest{Number: n, Read: newest()})
	if hash := resp.GetBatch().GetHeaderHash(); err == nil && !bytes.Equal(hash, seen.HeaderHash[:]) {
		return fmt.Errorf("%w: its batch %d has the hash %x, L1 has %x",
			payplan.ErrOtherState, n, hash, seen.HeaderHash)
	}
	return nil
}

// inboxVerified returns how many entries of the queue the verified batches have consumed. Contract 1 does not store it.
func (r *Reading) inboxVerified(ctx context.Context) (uint64, error) {
	switch s := &r.State; {
	case r.Version != layer1.ContractVersion1 || s.LastVerified == 0:
		return r.InboxVerified, nil
	case s.LastVerified == s.LastCommitted:
		return s.InboxConsumed, nil
	}
	header, err := r.contract.HeaderOf(ctx, r.State.LastVerified)
	return header.InboxTo, err
}

// Queue returns the deposits and exit requests that no verified batch has consumed.
func (r *Reading) Queue(ctx context.Context) ([]cursor.Deposit, error) {
	first, err := r.inboxVerified(ctx)
	if err != nil {
		return nil, err
	}
	return r.contract.Entries(ctx, first, r.State.InboxLength, 0, r.Block)
}

// recentEntries is how many consumed entries of the queue are searched for requests.
const recentEntries = 1024

// ServedRequests returns an address's exit requests among the entries that verified batches have consumed last.
func (r *Reading) ServedRequests(ctx context.Context, address [20]byte) ([]cursor.Deposit, error) {
	all, err := r.contract.Entries(ctx, r.InboxVerified-min(r.InboxVerified, recentEntries), r.InboxVerified, 0, r.Block)
	return slices.DeleteFunc(all, func(e cursor.Deposit) bool { return !e.IsExit() || e.Address != address }), err
}

// Late reports whether an entry of the queue is an exit request past its deadline.
func (r *Reading) Late(e cursor.Deposit) bool { return payplan.Late(e, r.Block.TimeMs) }

// Deposits returns the deposits of an address in the queue that were not refunded.
func (r *Reading) Deposits(ctx context.Context, queue []cursor.Deposit, address [20]byte) ([]cursor.Deposit, error) {
	own := payplan.Deposits(queue, address)
	if !r.Frozen {
		return own, nil
	}
	return unpaid(ctx, own, func(ctx context.Context, e cursor.Deposit) (bool, error) {
		return r.contract.IsRefunded(ctx, e.Index, r.Block.View())
	})
}

// concurrentReads bounds the requests to L1 at a time.
const concurrentReads = 8

// unpaid returns the items that the contract has not paid.
func unpaid[T any](ctx context.Context, items []T, isPaid func(context.Context, T) (bool, error)) ([]T, error) {
	paid := make([]bool, len(items))
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(concurrentReads)
	for i := range items {
		g.Go(func() (err error) {
			paid[i], err = isPaid(ctx, items[i])
			return err
		})
	}
	if err := g.Wait(); err != nil {
		return nil, err
	}
	var out []T
	for i := range items {
		if !paid[i] {
			out = append(out, items[i])
		}
	}
	return out, nil
}

// Withdrawals returns the withdrawals to an address that were not claimed. After a freeze it leaves out those of
// unverified batches, whose amounts are still in the balances.
func (r *Reading) Withdrawals(ctx context.Context, c *client.Client, address [20]byte) ([]*pb.Withdrawal, error) {
	const page = 1000
	var all []*pb.Withdrawal
	for first, more := uint64(0), true; more; {
		req := &pb.ListWithdrawalsRequest{Address: address[:], First: first, Limit: page}
		resp, err := client.Ask(ctx, c, pb.NewVerifyServiceClient, pb.VerifyServiceClient.ListWithdrawals, req)
		if err != nil && wire.ErrorDetails(err).Reason != wire.ReasonNotSealed {
			return nil, fmt.Errorf("list the withdrawals: %w", err)
		}
		for _, w := range resp.GetWithdrawals() {
			if first = w.GetIndex() + 1; r.standing(w) != payplan.Void {
				all = append(all, w)
			}
		}
		more = len(resp.GetWithdrawals()) == page
	}
	indices := make([]uint64, len(all))
	for i, w := range all {
		indices[i] = w.GetIndex()
	}
	paid, err := r.contract.Claimed(ctx, indices, r.Block.View())
	var open []*pb.Withdrawal
	for i := range paid {
		if !paid[i] {
			open = append(open, all[i])
		}
	}
	return open, err
}

// Claimable reports whether a withdrawal's batch is verified. A server forgets only the numbers of finalized batches.
func (r *Reading) Claimable(w *pb.Withdrawal) bool { return r.standing(w) == payplan.Claimable }

func (r *Reading) standing(w *pb.Withdrawal) payplan.Standing {
	return payplan.StandingOf(w.GetBatch(), r.State.LastVerified, r.Frozen)
}

// Accounts returns the ids of an address's accounts in the server's newest state.
func Accounts(ctx context.Context, c *client.Client, address [20]byte) (ids []uint64, _ error) {
	req := &pb.GetAccountRequest{Address: fmt.Sprintf("0x%x", address), Read: newest()}
	for {
		resp, err := client.Ask(ctx, c, pb.NewStateServiceClient, pb.StateServiceClient.GetAccount, req)
		if err != nil && wire.ErrorDetails(err).Reason != wire.ReasonNotFound {
			return nil, fmt.Errorf("find the accounts: %w", err)
		}
		id := resp.GetAccount().GetId()
		if id <= req.GetAfter() { // there is no further one
			return ids, nil
		}
		ids, req.After = append(ids, id), id
	}
}

// newest reads the server's newest state. It needs no leader, because the cluster may have lost its majority.
func newest() *pb.ReadOptions { return &pb.ReadOptions{Consistency: pb.Consistency_CONSISTENCY_LOCAL} }

// Balance is an account's money in one asset.
type Balance = payplan.Balance

// NewestBalances returns the balances of some accounts in the server's newest state.
func NewestBalances(ctx context.Context, c *client.Client, accounts []uint64) ([]Balance, error) {
	return balances(ctx, c, accounts, newest(), nil)
}

// balances lists the balances that are not zero. root, unless it is nil, is the one that the state must have.
func balances(
	ctx context.Context, c *client.Client, accounts []uint64, read *pb.ReadOptions, root []byte,
) (all []Balance, _ error) {
	for _, id := range accounts {
		req := &pb.ListBalancesRequest{Account: id, Read: read}
		resp, err := client.Ask(ctx, c, pb.NewStateServiceClient, pb.StateServiceClient.ListBalances, req)
		if err != nil {
			return nil, fmt.Errorf("list the balances of account %d: %w", id, err)
		}
		stated := payplan.Statement{Batch: resp.GetPosition().GetBatch(), Root: resp.GetPosition().GetRoot()}
		for _, b := range resp.GetBalances() {
			stated.Balances = append(stated.Balances,
				Balance{Account: id, Asset: b.GetAsset(), Amount: b.GetAvailable() + b.GetLocked()})
		}
		held, err := stated.Under(root)
		if err != nil {
			return nil, err
		}
		all = append(all, held...)
	}
	return all, nil
}

// Balances returns an address's balances under the last verified root, without those that have exited. Those of the
// treasury include the fees.
func (r *Reading) Balances(ctx context.Context, c *client.Client, address [20]byte) ([]Balance, error) {
	root, err := r.verifiedRoot(ctx)
	if err != nil || root == [32]byte{} {
		return nil, err
	}
	accounts, err := Accounts(ctx, c, address)
	if err != nil {
		return nil, err
	}
	if r.Version != layer1.ContractVersion1 && address == r.Treasury {
		accounts = slices.Insert(accounts, 0, state.FeeAccount)
	}
	read := &pb.ReadOptions{
		Consistency: pb.Consistency_CONSISTENCY_ANCHORED, Head: pb.Head_HEAD_PROVEN, Batch: r.State.LastVerified,
	}
	all, err := balances(ctx, c, accounts, read, root[:])
	if r.State.LastVerified == 0 && wire.ErrorDetails(err).Reason == wire.ReasonNotSealed {
		return nil, ErrNoGenesis
	}
	if err != nil || !r.Frozen {
		return all, err
	}
	return unpaid(ctx, all, func(ctx context.Context, b Balance) (bool, error) {
		return r.contract.IsExited(ctx, b.Account, b.Asset, r.Block.View())
	})
}

// verifiedRoot returns the root of the last verified batch, or the genesis root if there is none.
func (r *Reading) verifiedRoot(ctx context.Context) ([32]byte, error) {
	switch {
	case r.Frozen:
		return r.FrozenRoot, nil
	case r.State.LastVerified == 0:
		return r.contract.GenesisRoot(ctx, r.Block)
	}
	seen, err := r.contract.Inspect(ctx, r.State.LastVerified, r.Block.View())
	if err != nil {
		return [32]byte{}, err
	}
	return r.contract.PostRoot(ctx, seen)
}

// Exit proves that a balance under the frozen root is the owner's.
func (r *Reading) Exit(ctx context.Context, c *client.Client, b Balance, owner [20]byte) (layer1.Exit, error) {
	e, err := layer1.NewExit(r.Terms, b.Account, b.Asset, func(key []byte) (tree.Proof, error) {
		req := &pb.ProveRequest{
			Head: pb.Head_HEAD_PROVEN, Batch: r.State.LastVerified,
			Keys: []*pb.RecordKey{{Record: &pb.RecordKey_Raw{Raw: key}}},
		}
		resp, err := client.Ask(ctx, c, pb.NewVerifyServiceClient, pb.VerifyServiceClient.Prove, req)
		if err != nil {
			return tree.Proof{}, err
		}
		return tree.UnmarshalProof(resp.GetProof().GetEncoding())
	})
	if err != nil {
		return e, err
	}
	return e, payplan.CheckOwner(fmt.Sprintf("account %d", b.Account), e.Holder, owner)
}
