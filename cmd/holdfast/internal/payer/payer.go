// Package payer plans and sends claims, exit requests, freezes, exits and refunds. Package payout finds the money.
//
//	err := payer.RunAsClaimant(ctx, a, flags, payer.ClaimAll)
//
// The commands that get money out of the contract find what is due, and send one transaction for each item. L1
// estimates each transaction first, so one that the contract would refuse costs nothing.
package payer

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/spf13/pflag"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/arg"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/history"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/onchain"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/payout"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/payplan"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/units"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/cost"
)

// Flags are the flags of those commands.
type Flags struct {
	onchain.OrderFlags
	History     history.Flags
	Address, to string
}

// AddPayee adds the flags that say whose money is paid, and to whom.
func (f *Flags) AddPayee(flags *pflag.FlagSet) {
	flags.StringVar(&f.Address, "address", "",
		"address whose money is paid; by default the signer's. Any account may pay the gas")
	flags.StringVar(&f.to, "to", "", "address to pay to instead; only the owner of the money may sign for that")
}

// Payer is the account that sends the transactions, with a reading of the contract.
type Payer struct {
	*onchain.Wallet
	*payout.Reading
	app   *app.App
	flags *Flags
	Owner [20]byte // whose money it is
	to    [20]byte // zero to pay the owner
}

// Run opens the signer and reads the contract. --wait limits each transaction and not the whole command, because
// rebuilding the state takes as long as the history is.
func (f *Flags) Run(ctx context.Context, a *app.App, fn func(context.Context, *Payer) error) error {
	p := &Payer{app: a, flags: f}
	if err := cmp.Or(arg.Address("--address", f.Address, &p.Owner), arg.Address("--to", f.to, &p.to)); err != nil {
		return err
	}
	if f.to != "" && p.to == ([20]byte{}) {
		return exitcode.Usagef("--to is the zero address, where the money would be lost")
	}
	return f.Start(ctx, a, func(limited context.Context, x *onchain.Wallet) (err error) {
		if p.Wallet = x; f.Address == "" {
			p.Owner = x.Signer.Address()
		}
		if p.Reading, err = payout.Read(limited, x.Contract); err != nil {
			return err
		}
		if f.to != "" && (p.isToken(p.to) || p.to == x.Contract.Address()) {
			return exitcode.Usagef("--to is the address of the contract or of a token, where the money would be lost")
		}
		return fn(ctx, p)
	})
}

// names returns a replica's catalog. Without one that has symbols, L1 still tells which asset is ether.
func (p *Payer) names() units.Catalog {
	const etherDecimals = 18
	known := p.app.Known()
	for _, l := range p.Listings {
		if !known.HasSymbols() && l.Address == ([20]byte{}) && l.Scale <= etherDecimals {
			ether := &pb.Asset{Id: l.Asset, Symbol: "ETH", Decimals: etherDecimals - uint32(l.Scale)}
			return units.NewCatalog([]*pb.Asset{ether}, nil)
		}
	}
	return known
}

// isToken reports whether an address is that of a listed token.
func (p *Payer) isToken(address [20]byte) bool {
	for _, l := range p.Listings {
		if l.Address == address {
			return true
		}
	}
	return false
}

// recipient returns the address to which money of an owner is paid.
func (p *Payer) recipient(owner [20]byte) ([20]byte, error) {
	to, allowed := payplan.Recipient(owner, p.Signer.Address(), p.to)
	if !allowed {
		return owner, fmt.Errorf("only %s can have its money paid to another address, and %s signs",
			output.AddressText(owner), output.AddressText(p.Signer.Address()))
	}
	return to, nil
}

// withState is history.WithVerifiedState for the payer, whose reading it renews.
func (p *Payer) withState(ctx context.Context, fn func(context.Context, *client.Client) error) error {
	return history.WithVerifiedState(ctx, p.app, &p.flags.History, &p.flags.Chain, p.Contract,
		func(ctx context.Context, c *client.Client, r *payout.Reading) error {
			p.Reading = r
			return fn(ctx, c)
		})
}

// Payment is one transaction and what it is for. Its fields are those of -o json.
type Payment struct {
	Order   string  `json:"order"`
	Index   *uint64 `json:"index,omitempty"` // of a withdrawal, or in the L1 queue
	Batch   uint64  `json:"batch,omitempty"`
	Account *uint64 `json:"account,omitempty"`
	Asset   uint32  `json:"asset,omitempty"`
	Amount  uint64  `json:"amount,omitempty"` // in listed units
	PaidTo  string  `json:"paid_to,omitempty"`

	Transaction string `json:"transaction,omitempty"`
	Block       uint64 `json:"block,omitempty"`

	// A dry run has these instead of a transaction.
	From     string `json:"from,omitempty"`
	To       string `json:"to,omitempty"`
	CallData string `json:"call_data,omitempty"`
	Gas      uint64 `json:"gas,omitempty"`
	Wei      string `json:"wei,omitempty"`

	order layer1.Order
	what  string // for people
}

// send sends one transaction and waits for its block, or in a dry run only estimates it.
func (p *Payer) send(ctx context.Context, x *Payment) error {
	ctx, cancel := context.WithTimeout(ctx, p.flags.Chain.Timeout)
	defer cancel()
	x.Order = x.order.Name
	estimate, prices, err := p.Contract.Estimate(ctx, p.Signer.Address(), x.order)
	if err != nil {
		return fmt.Errorf("%s: %w", x.what, err)
	}
	if p.flags.Dry {
		x.From, x.To = output.AddressText(p.Signer.Address()), output.AddressText(p.Contract.Address())
		x.CallData, x.Gas, x.Wei = "0x"+hex.EncodeToString(x.order.Data), estimate.Gas, estimate.Wei(prices).String()
		return nil
	}
	p.app.Progress("%s: %d gas, %s ether", x.what, estimate.Gas, cost.Ether(estimate.Wei(prices)))
	receipt, err := p.Contract.Send(ctx, p.Signer, x.order)
	if err != nil {
		return fmt.Errorf("%s: %w", x.what, err)
	}
	x.Transaction, x.Block = "0x"+hex.EncodeToString(receipt.TxHash[:]), receipt.Block
	return nil
}

// SendAll sends transactions in order, and prints those that succeeded. It continues after one that the contract
// refuses, so that a single blocked token does not hold up the others.
func (p *Payer) SendAll(ctx context.Context, payments []Payment) error {
	done := []Payment{}
	var failed error
	for _, x := range payments {
		err := p.send(ctx, &x)
		if err == nil {
			done = append(done, x)
		} else if failed = errors.Join(failed, err); !errors.As(err, new(*layer1.RevertError)) {
			break
		}
	}
	return errors.Join(failed, p.app.Print(map[string]any{"orders": done}, func(w io.Writer) {
		for i, x := range done {
			if i > 0 {
				output.Row(w)
			}
			output.Row(w, x.Order, x.what)
			x.rows(w)
		}
	}))
}

// rows prints the transaction of a payment.
func (x *Payment) rows(w io.Writer) {
	if x.PaidTo != "" {
		output.Row(w, "paid to", x.PaidTo)
	}
	if x.CallData == "" {
		output.Row(w, "L1 block", x.Block)
		output.Row(w, "transaction", x.Transaction)
		return
	}
	output.Row(w, "from", x.From+" (dry run, nothing was sent)")
	output.Row(w, "to", x.To)
	output.Row(w, "gas", x.Gas)
	output.Row(w, "call data", x.CallData)
}

// DeadlineText says when an exit request's deadline is, and how far that is from the time of L1's newest block.
func DeadlineText(r *payout.Reading, deadlineMs int64) string {
	left := time.Duration(deadlineMs-r.Block.TimeMs) * time.Millisecond
	at := time.UnixMilli(deadlineMs).UTC().Format(time.RFC3339)
	if left < 0 {
		return fmt.Sprintf("%s, %v ago", at, -left)
	}
	return fmt.Sprintf("%s, in %v", at, left)
}
