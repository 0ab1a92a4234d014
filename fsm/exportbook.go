package fsm

import (
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm/book"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/fsm/tree"
)

// An exported book holds every balance and resting order at the end of one sealed batch, and nothing from after it.

// ErrUnsealed says that a snapshot holds transitions that no sealed batch has: its book would lose them.
var ErrUnsealed = errors.New("fsm: the snapshot holds accepted transitions that are not sealed")

// ErrFees says that no account is named that gets the collected fees. A book cannot give the fee account a balance.
var ErrFees = errors.New("fsm: the fee account holds fees, and no account of the book is named that gets them")

// ExportBook writes the book at the newest sealed batch of a snapshot, and returns the position of that batch. It verifies the
// snapshot like VerifySnapshot. If the snapshot holds transitions after that batch, the error is ErrUnsealed. The collected fees go
// to the account heir. If there are fees and no such account, the error is ErrFees. A book has no counters, sessions, withdrawals and
// L1 queue, because these belong to the history that ends. Orders get new ids, in the same priority. They are no longer marked
// post-only, which has no meaning for a resting order.
func ExportBook(config Config, snapshot io.Reader, heir uint64, out io.Writer) (Position, error) {
	config = config.withDefaults()
	r, err := load(&config, snapshot)
	if err != nil {
		return Position{}, err
	}
	at := r.position()
	if r.cursor.Contract().Frozen {
		return at, fmt.Errorf("%w: it pays out this book, which another contract would pay again", cursor.ErrFrozen)
	}
	if n := len(r.open.transitions); n > 0 || len(r.cuts) > 0 {
		return at, fmt.Errorf("behind batch %d: %w", r.newestBatch(), ErrUnsealed)
	}
	v, err := r.tree.View(r.versions.newest().version)
	if err != nil {
		return at, err
	}
	defer v.Close()
	if err := writeBook(v, r, heir, out); err != nil {
		return at, fmt.Errorf("export the book of batch %d: %w", at.Batch, err)
	}
	return at, nil
}

// writeBook writes the records of a state. Each comes after the records that it refers to.
func writeBook(v *tree.View, r *replica, heir uint64, out io.Writer) error {
	w := book.NewWriter(out)
	var failed error
	write := func(supply uint64, t command.Transition) bool {
		record := book.Record{Transition: t, Supply: supply}
		if t.Kind == command.RegisterAsset {
			record.Symbol = r.cursor.Symbol(cursor.Listing{ID: t.Asset})
		}
		if t.Kind == command.CreateMarket {
			record.Symbol = r.cursor.Symbol(cursor.Listing{Market: true, ID: t.Market})
		}
		if failed == nil {
			failed = w.Write(record)
		}
		return failed == nil
	}
	var accounts []uint64
	err := errors.Join(
		state.AscendAssets(v, func(id uint32, a state.Asset) bool {
			return write(a.Supply, command.Transition{Kind: command.RegisterAsset, Asset: id, Decimals: a.Decimals, Address: a.Token})
		}),
		state.AscendMarkets(v, func(id uint32, m state.Market) bool {
			return write(0, command.Transition{
				Kind: command.CreateMarket, Market: id, Asset: m.Base, Quote: m.Quote, Tick: m.Tick, Lot: m.Lot,
				MakerFee: m.MakerFee, TakerFee: m.TakerFee, Status: m.Status,
			})
		}),
		state.AscendAccounts(v, func(id uint64, a state.Account) bool {
			accounts = append(accounts, id)
			return write(0, command.Transition{Kind: command.ImportAccount, Account: id, Address: a.Address})
		}),
	)
	balances := func(of, to uint64) error {
		return state.AscendBalances(v, of, func(asset uint32, b state.Balance) bool {
			return write(0, command.Transition{Kind: command.ImportBalance, Account: to, Asset: asset, Amount: b.Available + b.Locked})
		})
	}
	for _, id := range accounts {
		err = errors.Join(err, balances(id, id))
	}
	_, _, fees, feesErr := v.First(state.AppendBalancePrefix(nil, state.FeeAccount))
	if _, known := slices.BinarySearch(accounts, heir); fees && !known {
		feesErr = errors.Join(feesErr, ErrFees)
	}
	err = errors.Join(err, feesErr, balances(state.FeeAccount, heir))
	err = errors.Join(err, state.AscendOrders(v, func(k state.OrderKey, o state.Order) bool {
		if named, _ := r.store.ClientOrder(o.Account, o.ClientID); named != k.ID {
			o.ClientID = 0 // a replayed batch may repeat a client id, but an import may not
		}
		return write(0, command.Transition{
			Kind: command.ImportOrder, Market: k.Market, Account: o.Account, Side: k.Side, Price: k.Price, Size: o.Remaining, ClientID: o.ClientID,
		})
	}))
	return errors.Join(err, failed, w.Close())
}
