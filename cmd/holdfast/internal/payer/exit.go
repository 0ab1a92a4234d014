package payer

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/pflag"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/arg"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/onchain"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/payout"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/payplan"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

const noExits = "only the operator can make withdrawals, and `holdfast claim` pays those that are verified"

// CheckExits refuses a contract without exits, and one whose freeze is not as the command needs it.
func (p *Payer) CheckExits(frozen bool) error {
	switch {
	case p.Version == layer1.ContractVersion1:
		return fmt.Errorf("the contract is of version 1, which has no exits: %s", noExits)
	case p.Frozen && !frozen:
		return fmt.Errorf("the contract is frozen already, at batch %d: `holdfast exit withdraw` pays balances",
			p.State.LastVerified)
	case !p.Frozen && frozen:
		return fmt.Errorf("the contract is not frozen, so it pays only withdrawals: "+
			"`holdfast exit status %s` shows the next step",
			output.AddressText(p.Owner))
	}
	return nil
}

// BalanceFilter selects balances. A zero field selects all.
type BalanceFilter struct {
	payplan.Filter
	named arg.Reference // --asset, until resolve has read it
}

// Add adds --asset and --account.
func (f *BalanceFilter) Add(flags *pflag.FlagSet) {
	flags.Var(&f.named, "asset", "only this asset, by id or symbol; without a replica only ETH is known")
	flags.Uint64Var(&f.Account, "account", 0, "only this account, if the address has several")
}

// resolve reads --asset. The operator may be gone, so it does not wait for a replica that does not answer at once.
func (f *BalanceFilter) resolve(ctx context.Context, p *Payer) (err error) {
	if symbol := string(f.named); cursor.CheckSymbol(symbol) == nil {
		up, failed := p.app.Answering(ctx)
		if failed == nil && len(up) > 0 {
			_, failed = p.app.Catalog(ctx)
		}
		if failed != nil {
			return failed
		}
		p.app.Listed = new(p.names())
		if _, found := p.app.Listed.Find(symbol); !found && len(up) == 0 {
			return &exitcode.Error{Code: exitcode.Unreachable, Err: fmt.Errorf("only a replica knows the symbol %s, and none answers: "+
				"give the asset's id, which `holdfast exit status` shows", symbol)}
		}
	}
	if f.Asset, err = p.app.AssetID(ctx, f.named); err != nil {
		return err
	}
	return onchain.CheckAsset(ctx, p.app, p.Wallet, f.Asset)
}

// keep returns the selected balances that the contract can pay.
func (f *BalanceFilter) keep(p *Payer, all []payout.Balance) []payout.Balance {
	var listed []uint32
	for _, l := range p.Listings {
		listed = append(listed, l.Asset)
	}
	payable, unlisted := f.Select(all, listed)
	for _, b := range unlisted {
		p.app.Progress("account %d has asset %d, which the contract does not list and cannot pay", b.Account, b.Asset)
	}
	return payable
}

// FindRequests returns an exit request for each selected balance that has none yet.
func FindRequests(ctx context.Context, p *Payer, only BalanceFilter) (payments []Payment, err error) {
	if err = only.resolve(ctx, p); err != nil {
		return nil, err
	}
	if _, listed := p.Listing(only.Asset); only.Asset != 0 && !listed {
		return nil,
			exitcode.NotFoundf("the contract does not list asset %d: `holdfast contract inspect` shows its assets",
				only.Asset)
	}
	wanted := []payout.Balance{{Account: only.Account, Asset: only.Asset}}
	if only.Account == 0 || only.Asset == 0 {
		if wanted, err = requestableBalances(ctx, p); err != nil {
			return nil, err
		}
	}
	queue, err := p.Queue(ctx)
	if err != nil {
		return nil, err
	}
	send, queued := only.Requests(only.keep(p, wanted), queue, p.Owner)
	if len(send)+len(queued) == 0 {
		return nil, exitcode.NotFoundf("%s has no such balance, so nothing was requested", output.AddressText(p.Owner))
	}
	for _, e := range queued {
		p.app.Progress("account %d, asset %d: requested already; the deadline is %s",
			e.Account, e.Asset, DeadlineText(p.Reading, e.DeadlineMs))
	}
	for _, b := range send {
		what := fmt.Sprintf("account %d, asset %d", b.Account, b.Asset)
		payments = append(payments, Payment{
			Account: &b.Account, Asset: b.Asset, order: p.Contract.RequestExitOrder(b.Account, b.Asset), what: what,
		})
	}
	return payments, nil
}

// requestableBalances returns each account and asset in which the owner has money, in the newest state or in the
// verified one. The two differ if batches are not verified, and either may become the one that counts.
func requestableBalances(ctx context.Context, p *Payer) (all []payout.Balance, err error) {
	err = p.withState(ctx, func(ctx context.Context, c *client.Client) error {
		accounts, failed := payout.Accounts(ctx, c, p.Owner)
		if failed != nil {
			return failed
		}
		if all, failed = payout.NewestBalances(ctx, c, accounts); failed != nil {
			return failed
		}
		verified, failed := p.Balances(ctx, c, p.Owner)
		if all = append(all, verified...); errors.Is(failed, payout.ErrNoGenesis) && len(all) > 0 {
			p.app.Progress("only the balances of the newest state are requested: %v", failed)
			return nil
		}
		return failed
	})
	return payplan.Requestable(all), err
}

// FindFreeze returns the transaction that freezes the contract, or an error if no exit request is late.
func FindFreeze(ctx context.Context, p *Payer) ([]Payment, error) {
	queue, err := p.Queue(ctx)
	if err != nil {
		return nil, err
	}
	first, found := payplan.FirstDue(queue)
	if !found {
		return nil, exitcode.NotFoundf("no exit request is pending, so the contract cannot be frozen: " +
			"`holdfast exit request` makes one")
	}
	if !p.Late(first) {
		return nil, fmt.Errorf("no exit request is late yet: the earliest deadline is %s",
			DeadlineText(p.Reading, first.DeadlineMs))
	}
	return []Payment{{
		Index: &first.Index, Batch: p.State.LastVerified, order: p.Contract.FreezeOrder(first.Index),
		what: fmt.Sprintf("at batch %d, because request %d is late", p.State.LastVerified, first.Index),
	}}, nil
}

// FindExits returns a payment for each selected balance of the frozen state that is still unpaid.
func FindExits(ctx context.Context, p *Payer, only BalanceFilter) (payments []Payment, _ error) {
	to, err := p.recipient(p.Owner)
	if err == nil {
		err = only.resolve(ctx, p)
	}
	if err != nil {
		return nil, err
	}
	err = p.withState(ctx, func(ctx context.Context, c *client.Client) error {
		all, failed := p.Balances(ctx, c, p.Owner)
		for _, b := range only.keep(p, all) {
			e, unproved := p.Exit(ctx, c, b, p.Owner)
			if unproved != nil {
				return unproved
			}
			amount := e.Available + e.Locked
			payments = append(payments, Payment{
				Account: &b.Account, Asset: b.Asset, Amount: amount, PaidTo: output.AddressText(to),
				order: p.Contract.ExitOrder(e, to),
				what:  fmt.Sprintf("account %d, %s", b.Account, p.names().Asset(b.Asset).Describe(amount)),
			})
		}
		return failed
	})
	if err == nil && len(payments) == 0 {
		err = exitcode.NotFoundf("%s has no such balance in the frozen state, or it is paid already",
			output.AddressText(p.Owner))
	}
	return payments, err
}

// FindRefunds returns a refund for each of the owner's deposits that no verified batch consumed.
func FindRefunds(ctx context.Context, p *Payer) (payments []Payment, _ error) {
	to, err := p.recipient(p.Owner)
	if err != nil {
		return nil, err
	}
	queue, err := p.Queue(ctx)
	if err != nil {
		return nil, err
	}
	deposits, err := p.Deposits(ctx, queue, p.Owner)
	for _, d := range deposits {
		payments = append(payments, Payment{
			Index: &d.Index, Asset: d.Asset, Amount: d.Amount, PaidTo: output.AddressText(to),
			order: p.Contract.RefundOrder(d, to),
			what:  fmt.Sprintf("deposit %d, %s", d.Index, p.names().Asset(d.Asset).Describe(d.Amount)),
		})
	}
	if err == nil && len(payments) == 0 {
		err = exitcode.NotFoundf("%s has no deposit to refund: each was credited by a verified batch, or is paid already",
			output.AddressText(p.Owner))
	}
	return payments, err
}
