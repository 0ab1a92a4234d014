//go:build !nodevnet

package debugcmd

import (
	"context"
	"errors"
	"io"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/figures"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/node"
)

// These bench commands need no cluster: package figures measures in this process.

// figure runs a measurement and prints its report.
func figure[O any, R interface{ WriteTable(w io.Writer) }](
	a *app.App, measure func(context.Context, O, figures.Progress) (R, error), o *O,
) func(*cobra.Command, []string) error {
	return func(cmd *cobra.Command, _ []string) error {
		report, err := measure(cmd.Context(), *o, a.Progress)
		if _, wrong := errors.AsType[*figures.OptionError](err); wrong {
			return exitcode.Usagef("%v; see `%s --help`", err, cmd.CommandPath())
		}
		if err != nil {
			return err
		}
		return a.Print(report, report.WriteTable)
	}
}

func newBenchProve(a *app.App) *cobra.Command {
	o := figures.DefaultProve()
	c := &cobra.Command{
		Use: "prove", Short: "Estimate the daily cost of proofs, gas and blobs", Args: cli.NoArgs,
		Long: `Prove runs batches through the program that the SP1 zkVM proves, in an interpreter, and
counts cycles: the instructions, and SP1's charge for SHA-256. It prints the cycles per
accepted transition, and for a day of the flow in batches of that size. With --cycle-price it
also prints the cost of the day. It makes no proof. Larger batches are cheaper, because
each run has a fixed part.

It then prints the bill of a day at --rate with the production settings: proof requests,
proving work, L1 gas at Amsterdam's gas schedule, and blobs, each at the prices that you give.
For that it runs program 2 over a range of two batches of the size that the rate gives.

--out writes the program as sp1.elf, and each batch's input as N.input, where N is the
batch's size in --batch-size. It writes the range as range.elf and range.input.
prover-sp1 executes and proves these files.`,
		RunE: figure(a, figures.Prove, &o),
	}
	f := c.Flags()
	f.IntSliceVar(&o.Batches, "batch-size", o.Batches, "submitted transitions in each batch")
	f.StringVar(&o.Out, "out", o.Out, "directory to write the program and the batches' inputs to")
	f.Float64Var(&o.Price, "cycle-price", o.Price, "price of a billion cycles, in any currency")
	f.Float64Var(&o.RequestPrice, "request-price", 0, "price of one proof request, in that currency")
	f.Float64Var(&o.GasPrice, "gas-price", 0, "price of a gas on L1, in gwei")
	f.Float64Var(&o.BlobPrice, "blob-price", 0, "price of a blob gas, in gwei")
	f.Float64Var(&o.EtherPrice, "ether-price", 0, "price of an ether, in the currency of --cycle-price")
	f.Float64Var(&o.Rate, "rate", o.Rate, "accepted transitions per second of the day")
	f.IntVar(&o.Before, "before", o.Before, "transitions that fill the book before the first batch")
	f.StringVar(&o.Flow, "flow", o.Flow, "order flow: market (seeded generator) or bitstamp:FILE (recorded events, CSV or CSV.xz)")
	f.IntVar(&o.Accounts, "accounts", o.Accounts, "accounts of the generator")
	f.IntVar(&o.Markets, "markets", o.Markets, "markets of the generator")
	f.Uint64Var(&o.Seed, "seed", o.Seed, "seed of the generator")
	return c
}

func newBenchScale(a *app.App) *cobra.Command {
	o := figures.DefaultScale()
	c := &cobra.Command{
		Use: "scale", Short: "Measure what depends on the size of the state", Args: cli.NoArgs,
		Long: `Scale imports a book of --records records into a replica in this process. A twelfth of them are
resting orders, and there is a market for each 6,000 and a session for each 1,000. The replica
trades, seals batches, proves records, takes a snapshot and restarts. Scale prints the time of
each step, and the memory. It needs about 300 bytes of memory and 70 of disk for each record.`,
		PreRun: func(*cobra.Command, []string) { node.LimitHeap() },
		RunE:   figure(a, figures.Scale, &o),
	}
	f := c.Flags()
	f.IntVar(&o.Records, "records", o.Records, "records of the state")
	f.IntVar(&o.Batches, "batches", o.Batches, "batches that are sealed and kept")
	f.IntVar(&o.Changes, "changes", o.Changes, "records that each batch touches")
	f.StringVar(&o.Dir, "dir", "", "directory to write in, on the disk to measure; the files are removed (default: the directory for temporary files)")
	f.Uint64Var(&o.Seed, "seed", o.Seed, "seed of the book and the orders")
	return c
}
