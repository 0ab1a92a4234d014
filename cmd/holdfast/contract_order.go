package main

// An order is a transaction that one of the contract's roles signs. A command first has L1 estimate it. So the command
// reports an order that the contract would refuse, and signs nothing.

import (
	"context"
	"encoding/hex"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/cost"
)

// orderFlags are the flags of every command that signs an order for the contract.
type orderFlags struct {
	chain chainFlags
	sign  signerFlags
	dry   bool
}

func (f *orderFlags) add(c *cobra.Command) {
	f.chain.add(c, true)
	f.sign.add(c)
	c.Flags().BoolVar(&f.dry, "dry-run", false,
		"print call data and estimate, and send nothing; --signer-address is then enough")
}

// start opens the signer and the chain. It warns of an account that the cluster sends from too.
func (f *orderFlags) start(ctx context.Context, a *app, fn func(ctx context.Context, x *wallet) error) error {
	f.sign.dry = f.dry
	return f.chain.withWallet(ctx, a, &f.sign, func(ctx context.Context, x *wallet) error {
		if role := x.role(); role != "" && !f.dry {
			a.progress("warning: the cluster also sends from this account, as the %s, and this transaction may delay an anchor: give the role that signs here an account of its own (`holdfast init --owner`, `holdfast contract roles`)", role)
		}
		return fn(ctx, x)
	})
}

// run builds the order from the contract's state, estimates it and sends it.
func (f *orderFlags) run(ctx context.Context, a *app, build func(context.Context, *wallet) (layer1.Order, error)) error {
	return f.start(ctx, a, func(ctx context.Context, x *wallet) error {
		o, err := build(ctx, x)
		if err != nil {
			return err
		}
		if f.dry {
			return dryRunOrder(ctx, a.output, x, o)
		}
		r, err := sendOrder(ctx, a.output, x, o)
		if err != nil {
			return err
		}
		return printSent(a.output, o, r)
	})
}

// dryRunOrder estimates an order and prints it.
func dryRunOrder(ctx context.Context, out *output, x *wallet, o layer1.Order) error {
	estimate, prices, err := x.contract.Estimate(ctx, x.signer.Address(), o)
	if err != nil {
		return err
	}
	return printDryRun(out, o, addressText(x.contract.Address()), x.signer.Address(), estimate, prices)
}

// sendOrder estimates an order, reports its cost, sends it, and waits until it is in a block.
func sendOrder(ctx context.Context, out *output, x *wallet, o layer1.Order) (layer1.Receipt, error) {
	estimate, prices, err := x.contract.Estimate(ctx, x.signer.Address(), o)
	if err != nil {
		return layer1.Receipt{}, err
	}
	out.progress("%s from %s: %d gas, %s ether", o.Name, addressText(x.signer.Address()), estimate.Gas, cost.Ether(estimate.Wei(prices)))
	return x.contract.Send(ctx, x.signer, o)
}

func printSent(out *output, o layer1.Order, r layer1.Receipt) error {
	doc := struct {
		Order string `json:"order"`
		Tx    string `json:"transaction"`
		Block uint64 `json:"block"`
		Gas   uint64 `json:"gas_used"`
	}{o.Name, "0x" + hex.EncodeToString(r.TxHash[:]), r.Block, r.GasUsed}
	return out.print(doc, func(w io.Writer) {
		row(w, "call", doc.Order)
		row(w, "transaction", doc.Tx)
		row(w, "block", fmt.Sprintf("%d (not final yet: `holdfast contract inspect --level finalized` shows when)", doc.Block))
		row(w, "gas used", doc.Gas)
	})
}

// orderDocument is an order of a dry run, which was not sent.
type orderDocument struct {
	Order    string `json:"order"`
	To       string `json:"to"` // empty for a creation
	From     string `json:"from"`
	CallData string `json:"call_data"`
	Gas      uint64 `json:"gas"`
	Wei      string `json:"wei"`
}

func printDryRun(out *output, o layer1.Order, to string, from [20]byte, e cost.Estimate, prices cost.Prices) error {
	doc := orderDocument{o.Name, to, addressText(from), "0x" + hex.EncodeToString(o.Data), e.Gas, e.Wei(prices).String()}
	return out.print(doc, func(w io.Writer) {
		row(w, "call", doc.Order+" (dry run, nothing was sent)")
		row(w, "from", doc.From)
		row(w, "to", doc.To)
		row(w, "gas", doc.Gas)
		row(w, "cost", cost.Ether(e.Wei(prices))+" ether at the next block's prices")
		row(w, "call data", doc.CallData)
	})
}
