package onchain

// An order is a transaction that one of the contract's roles signs. A command first has L1 estimate it. So the command
// reports an order that the contract would refuse, and signs nothing.

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io"

	"github.com/spf13/pflag"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/cost"
)

// OrderFlags are the flags of every command that signs an order for the contract.
type OrderFlags struct {
	Chain Flags
	sign  SignerFlags
	Dry   bool
}

// Add adds the flags of the L1 and the signer, and --dry-run.
func (f *OrderFlags) Add(flags *pflag.FlagSet) {
	f.Chain.Add(flags, true)
	f.sign.Add(flags)
	flags.BoolVar(&f.Dry, "dry-run", false,
		"print call data and estimate, and send nothing; --signer-address is then enough")
}

// Start opens the signer and the chain.
func (f *OrderFlags) Start(ctx context.Context, a *app.App, fn func(ctx context.Context, x *Wallet) error) error {
	f.sign.Dry = f.Dry
	return f.Chain.WithWallet(ctx, a, &f.sign, fn)
}

// Run builds the order from the contract's state, estimates it and sends it.
func (f *OrderFlags) Run(
	ctx context.Context, a *app.App, build func(context.Context, *Wallet) (layer1.Order, error),
) error {
	return f.Start(ctx, a, func(ctx context.Context, x *Wallet) error {
		o, err := build(ctx, x)
		if err != nil {
			return err
		}
		to, o, err := x.Contract.Route(ctx, x.Now, o)
		if err != nil {
			return err
		}
		return f.Send(ctx, a.Printer, to, x.Signer, o)
	})
}

// Send sends an order to a contract, or with --dry-run only estimates it, and prints the result.
func (f *OrderFlags) Send(
	ctx context.Context, out *output.Printer, to *layer1.Contract, signer layer1.Signer, o layer1.Order,
) error {
	if !f.Dry {
		r, err := sendTo(ctx, out, to, signer, o)
		if err != nil {
			return err
		}
		doc := DescribeSent(o, r)
		return out.Print(doc, doc.Write)
	}
	estimate, prices, err := to.Estimate(ctx, signer.Address(), o)
	if err != nil {
		ShowRefused(out, to, o, err)
		return err
	}
	return PrintDryRun(out, o, output.AddressText(to.Address()), signer.Address(), estimate, prices)
}

// ShowRefused prints the call of a dry run if err is the contract's refusal. A multisig may prepare it for later.
func ShowRefused(out *output.Printer, to *layer1.Contract, o layer1.Order, err error) {
	if _, refused := errors.AsType[*layer1.RevertError](err); refused {
		out.Progress("L1 would refuse this call now; it goes to %s, with the call data 0x%x",
			output.AddressText(to.Address()), o.Data)
	}
}

// SendOrder estimates an order, reports its cost, sends it, and waits until it is in a block.
func SendOrder(ctx context.Context, out *output.Printer, x *Wallet, o layer1.Order) (layer1.Receipt, error) {
	return sendTo(ctx, out, x.Contract, x.Signer, o)
}

func sendTo(
	ctx context.Context, out *output.Printer, to *layer1.Contract, signer layer1.Signer, o layer1.Order,
) (layer1.Receipt, error) {
	estimate, prices, err := to.Estimate(ctx, signer.Address(), o)
	if err != nil {
		return layer1.Receipt{}, err
	}
	out.Progress("%s from %s: %d gas, %s ether",
		o.Name, output.AddressText(signer.Address()), estimate.Gas, cost.Ether(estimate.Wei(prices)))
	return to.Send(ctx, signer, o)
}

// SentOrder is the document of an order that is in a block.
type SentOrder struct {
	Order string `json:"order"`
	Tx    string `json:"transaction"`
	Block uint64 `json:"block"`
	Gas   uint64 `json:"gas_used"`
}

// DescribeSent returns the document of a mined order.
func DescribeSent(o layer1.Order, r layer1.Receipt) SentOrder {
	return SentOrder{o.Name, "0x" + hex.EncodeToString(r.TxHash[:]), r.Block, r.GasUsed}
}

// Write prints the document as text.
func (doc SentOrder) Write(w io.Writer) {
	output.Row(w, "call", doc.Order)
	output.Row(w, "transaction", doc.Tx)
	output.Row(w, "block",
		fmt.Sprintf("%d (not final yet: `holdfast contract inspect --level finalized` shows when)", doc.Block))
	output.Row(w, "gas used", doc.Gas)
}

// DryOrder is the document of an order that a dry run has not sent.
type DryOrder struct {
	Order    string `json:"order"`
	To       string `json:"to"` // empty for a creation
	From     string `json:"from"`
	CallData string `json:"call_data"`
	Gas      uint64 `json:"gas"`
	Wei      string `json:"wei"`

	ether string
}

// DescribeDry returns the document of an order that was only estimated.
func DescribeDry(o layer1.Order, to string, from [20]byte, e cost.Estimate, prices cost.Prices) DryOrder {
	wei := e.Wei(prices)
	return DryOrder{
		o.Name, to, output.AddressText(from), "0x" + hex.EncodeToString(o.Data), e.Gas, wei.String(), cost.Ether(wei),
	}
}

// Write prints the document as text.
func (doc DryOrder) Write(w io.Writer) {
	output.Row(w, "call", doc.Order+" (dry run, nothing was sent)")
	output.Row(w, "from", doc.From)
	output.Row(w, "to", doc.To)
	output.Row(w, "gas", doc.Gas)
	output.Row(w, "cost", doc.ether+" ether at the next block's prices")
	output.Row(w, "call data", doc.CallData)
}

// PrintDryRun prints the call data and the cost of a transaction that was not sent.
func PrintDryRun(
	out *output.Printer, o layer1.Order, to string, from [20]byte, e cost.Estimate, prices cost.Prices,
) error {
	doc := DescribeDry(o, to, from, e, prices)
	return out.Print(doc, doc.Write)
}
