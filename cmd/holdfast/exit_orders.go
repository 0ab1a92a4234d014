package main

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/payout"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

func newExit(a *app) *cobra.Command {
	c := group("exit", "Get your money out without the operator",
		newExitStatus(a), newExitRequest(a), newExitFreeze(a), newExitWithdraw(a), newExitRefund(a), newWatcher(a))
	c.Annotations = traits(takesL1)
	c.Long = "Begin with `holdfast exit status ADDRESS`, which shows your money and the next step."
	return c
}

// exitCommand completes a command that sends the transactions that find returns. It needs contract 2, frozen or not.
func exitCommand(
	a *app, f *payerFlags, frozen bool, c *cobra.Command, find func(context.Context, *payer) ([]payment, error),
) *cobra.Command {
	c.Args, c.RunE = noArgs, func(cmd *cobra.Command, _ []string) error {
		return f.run(cmd.Context(), a, func(ctx context.Context, p *payer) error {
			switch {
			case p.Version == layer1.ContractVersion1:
				return fmt.Errorf("the contract is of version 1, which has no exits: %s", noExits)
			case p.Frozen && !frozen:
				return fmt.Errorf("the contract is frozen already, at batch %d: `holdfast exit withdraw` pays balances",
					p.State.LastVerified)
			case !p.Frozen && frozen:
				return fmt.Errorf("the contract is not frozen, so it pays only withdrawals: "+
					"`holdfast exit status %s` shows the next step",
					addressText(p.owner))
			}
			payments, err := find(ctx, p)
			if err != nil {
				return err
			}
			return p.sendAll(ctx, payments)
		})
	}
	f.add(c)
	return c
}

const noExits = "only the operator can make withdrawals, and `holdfast claim` pays those that are verified"

// balanceFilter selects balances. A zero field selects all.
type balanceFilter struct {
	account uint64
	asset   uint32
	named   reference // --asset, until resolve has read it
}

func (f *balanceFilter) add(c *cobra.Command) {
	c.Flags().Var(&f.named, "asset", "only this asset, by id or symbol; without a replica only ETH is known")
	c.Flags().Uint64Var(&f.account, "account", 0, "only this account, if the address has several")
}

// resolve reads --asset. The operator may be gone, so it does not wait for a replica that does not answer at once.
func (f *balanceFilter) resolve(ctx context.Context, p *payer) (err error) {
	if symbol := string(f.named); cursor.CheckSymbol(symbol) == nil {
		up, failed := p.app.answering(ctx)
		if failed == nil && len(up) > 0 {
			_, failed = p.app.catalog(ctx)
		}
		if failed != nil {
			return failed
		}
		p.app.listed = new(p.names())
		if _, found := p.app.listed.Find(symbol); !found && len(up) == 0 {
			return &exitError{exitUnreachable, fmt.Errorf("only a replica knows the symbol %s, and none answers: "+
				"give the asset's id, which `holdfast exit status` shows", symbol)}
		}
	}
	if f.asset, err = p.app.assetID(ctx, f.named); err != nil {
		return err
	}
	return p.app.checkOnL1(ctx, p.wallet, f.asset)
}

// keep returns the selected balances that the contract can pay.
func (f *balanceFilter) keep(p *payer, all []payout.Balance) []payout.Balance {
	return slices.DeleteFunc(all, func(b payout.Balance) bool {
		if cmp.Or(f.account, b.Account) != b.Account || cmp.Or(f.asset, b.Asset) != b.Asset {
			return true
		}
		_, listed := p.Listing(b.Asset)
		if !listed {
			p.app.progress("account %d has asset %d, which the contract does not list and cannot pay",
				b.Account, b.Asset)
		}
		return !listed
	})
}

func newExitRequest(a *app) *cobra.Command {
	var f payerFlags
	var only balanceFilter
	c := exitCommand(a, &f, false, &cobra.Command{
		Use: "request", Short: "Demand on L1 that the rollup withdraws your whole balances",
		Long: `Request queues an exit request on L1 for each balance of the signer's address. The rollup must
cancel the account's orders and withdraw the whole balance to that address; ` + "`holdfast claim all`" + `
then pays it. If no verified batch has done so by the deadline, anybody can freeze the contract.

With both --account and --asset the command needs no state, and does not check the account.`,
	}, func(ctx context.Context, p *payer) ([]payment, error) { return findRequests(ctx, p, only) })
	only.add(c)
	f.history.addFallback(c)
	return c
}

func findRequests(ctx context.Context, p *payer, only balanceFilter) (payments []payment, err error) {
	if err = only.resolve(ctx, p); err != nil {
		return nil, err
	}
	if _, listed := p.Listing(only.asset); only.asset != 0 && !listed {
		return nil, notFound("the contract does not list asset %d: `holdfast contract inspect` shows its assets",
			only.asset)
	}
	wanted := []payout.Balance{{Account: only.account, Asset: only.asset}}
	if only.account == 0 || only.asset == 0 {
		if wanted, err = requestableBalances(ctx, p); err != nil {
			return nil, err
		}
	}
	queue, err := p.Queue(ctx)
	if err != nil {
		return nil, err
	}
	own := slices.DeleteFunc(queue, func(e cursor.Deposit) bool { return e.Address != p.owner })
	if wanted = only.keep(p, wanted); len(wanted) == 0 && len(own) > 0 && only == (balanceFilter{}) {
		// A deposit that was never credited has no account. A request without effect still starts a deadline.
		wanted = []payout.Balance{{Account: state.FeeAccount, Asset: own[0].Asset}}
	}
	if len(wanted) == 0 {
		return nil, notFound("%s has no such balance, so nothing was requested", addressText(p.owner))
	}
	for _, b := range wanted {
		what := fmt.Sprintf("account %d, asset %d", b.Account, b.Asset)
		same := func(e cursor.Deposit) bool { return e.IsExit() && e.Account == b.Account && e.Asset == b.Asset }
		if i := slices.IndexFunc(own, same); i >= 0 {
			p.app.progress("%s: requested already; the deadline is %s",
				what, deadlineText(p.Reading, own[i].DeadlineMs))
			continue
		}
		payments = append(payments, payment{
			Account: &b.Account, Asset: b.Asset, order: p.contract.RequestExitOrder(b.Account, b.Asset), what: what,
		})
	}
	return payments, nil
}

// requestableBalances returns each account and asset in which the owner has money, in the newest state or in the
// verified one. The two differ if batches are not verified, and either may become the one that counts.
func requestableBalances(ctx context.Context, p *payer) (all []payout.Balance, err error) {
	err = p.withState(ctx, func(ctx context.Context, c *client.Client) error {
		accounts, failed := payout.Accounts(ctx, c, p.owner)
		if failed != nil {
			return failed
		}
		if all, failed = payout.NewestBalances(ctx, c, accounts); failed != nil {
			return failed
		}
		verified, failed := p.Balances(ctx, c, p.owner)
		all = append(all, verified...)
		return failed
	})
	all = slices.DeleteFunc(all, func(b payout.Balance) bool { return b.Account == state.FeeAccount })
	order := func(x, y payout.Balance) int {
		return cmp.Or(cmp.Compare(x.Account, y.Account), cmp.Compare(x.Asset, y.Asset))
	}
	slices.SortFunc(all, order)
	return slices.CompactFunc(all, func(x, y payout.Balance) bool { return order(x, y) == 0 }), err
}

func newExitFreeze(a *app) *cobra.Command {
	return exitCommand(a, new(payerFlags), false, &cobra.Command{
		Use: "freeze", Short: "Freeze the contract, because an exit request has missed its deadline",
		Long: `Freeze ends the rollup for good, for all its users. The contract then pays everybody from the last
verified batch. It is allowed only if an exit request, anybody's, is past its deadline and no
verified batch has consumed it. Any account may sign. It needs L1 alone.`,
	}, findFreeze)
}

func findFreeze(ctx context.Context, p *payer) ([]payment, error) {
	queue, err := p.Queue(ctx)
	if err != nil {
		return nil, err
	}
	first, found := earliestDeadline(queue)
	if !found {
		return nil, notFound("no exit request is pending, so the contract cannot be frozen: " +
			"`holdfast exit request` makes one")
	}
	if !p.Late(first) {
		return nil, fmt.Errorf("no exit request is late yet: the earliest deadline is %s",
			deadlineText(p.Reading, first.DeadlineMs))
	}
	return []payment{{
		Index: &first.Index, Batch: p.State.LastVerified, order: p.contract.FreezeOrder(first.Index),
		what: fmt.Sprintf("at batch %d, because request %d is late", p.State.LastVerified, first.Index),
	}}, nil
}

// earliestDeadline returns the exit request of a queue that is late first.
func earliestDeadline(queue []cursor.Deposit) (first cursor.Deposit, found bool) {
	for _, e := range queue {
		if e.IsExit() && (!found || e.DeadlineMs < first.DeadlineMs) {
			first, found = e, true
		}
	}
	return first, found
}

func newExitWithdraw(a *app) *cobra.Command {
	var f payerFlags
	var only balanceFilter
	c := exitCommand(a, &f, true, &cobra.Command{
		Use: "withdraw", Short: "After a freeze, have the contract pay your balances",
		Long: `Withdraw proves each balance of an address against the frozen root, and has the contract pay it,
with the part that resting orders lock. The treasury's address also gets the fees.`,
	}, func(ctx context.Context, p *payer) ([]payment, error) { return findExits(ctx, p, only) })
	only.add(c)
	f.addPayee(c)
	f.history.addFallback(c)
	return c
}

func findExits(ctx context.Context, p *payer, only balanceFilter) (payments []payment, _ error) {
	to, err := p.recipient(p.owner)
	if err == nil {
		err = only.resolve(ctx, p)
	}
	if err != nil {
		return nil, err
	}
	err = p.withState(ctx, func(ctx context.Context, c *client.Client) error {
		all, failed := p.Balances(ctx, c, p.owner)
		for _, b := range only.keep(p, all) {
			e, unproved := p.Exit(ctx, c, b, p.owner)
			if unproved != nil {
				return unproved
			}
			amount := e.Available + e.Locked
			payments = append(payments, payment{
				Account: &b.Account, Asset: b.Asset, Amount: amount, PaidTo: addressText(to),
				order: p.contract.ExitOrder(e, to),
				what:  fmt.Sprintf("account %d, %s", b.Account, p.names().Asset(b.Asset).Describe(amount)),
			})
		}
		return failed
	})
	if err == nil && len(payments) == 0 {
		err = notFound("%s has no such balance in the frozen state, or it is paid already", addressText(p.owner))
	}
	return payments, err
}

func newExitRefund(a *app) *cobra.Command {
	var f payerFlags
	c := &cobra.Command{
		Use: "refund", Short: "After a freeze, have the contract return your deposits that were not credited",
		Long: "Refund pays back each deposit to an address that no verified batch consumed. The command needs L1 alone.",
	}
	exitCommand(a, &f, true, c, func(ctx context.Context, p *payer) ([]payment, error) {
		a.lookUp(ctx, c, f.chain.config, p.client.ChainID(), p.contract.Address())
		return findRefunds(ctx, p)
	})
	f.addPayee(c)
	return c
}

func findRefunds(ctx context.Context, p *payer) (payments []payment, _ error) {
	to, err := p.recipient(p.owner)
	if err != nil {
		return nil, err
	}
	queue, err := p.Queue(ctx)
	if err != nil {
		return nil, err
	}
	deposits, err := p.Deposits(ctx, queue, p.owner)
	for _, d := range deposits {
		payments = append(payments, payment{
			Index: &d.Index, Asset: d.Asset, Amount: d.Amount, PaidTo: addressText(to),
			order: p.contract.RefundOrder(d, to),
			what:  fmt.Sprintf("deposit %d, %s", d.Index, p.names().Asset(d.Asset).Describe(d.Amount)),
		})
	}
	if err == nil && len(payments) == 0 {
		err = notFound("%s has no deposit to refund: each was credited by a verified batch, or is paid already",
			addressText(p.owner))
	}
	return payments, err
}
