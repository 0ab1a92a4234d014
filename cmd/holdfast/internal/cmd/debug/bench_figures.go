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

func newBenchState(a *app.App) *cobra.Command {
	o := figures.DefaultState()
	c := &cobra.Command{
		Use: "state", Short: "Measure the state-transition function", Args: cli.NoArgs,
		Long: `State executes the generated order flow, with balances, matching and receipts. It
takes turns between the native store, on which replicas trade, and the tree store,
which verifiers use. It prints the median time and the allocations of a transition,
without the time of seals. Both stores must reach the same roots.`,
		RunE: figure(a, figures.State, &o),
	}
	f := c.Flags()
	f.IntVar(&o.Rounds, "rounds", o.Rounds, "measured rounds, after one that fills the book")
	f.IntVar(&o.Transitions, "transitions", o.Transitions, "transitions per round")
	f.IntVar(&o.Batch, "batch-size", o.Batch, "transitions between two seals")
	f.IntVar(&o.Accounts, "accounts", o.Accounts, "accounts that trade")
	f.IntVar(&o.Markets, "markets", o.Markets, "markets")
	f.Uint64Var(&o.Seed, "seed", o.Seed, "seed of the flow")
	return c
}

func newBenchViews(a *app.App) *cobra.Command {
	o := figures.DefaultViews()
	c := &cobra.Command{
		Use: "views", Short: "Measure the memory of all layers' views of the state", Args: cli.NoArgs,
		Long: `Views fills a state with about a million records and prints its size in memory: first
the native store and one version of the tree, then the same with all data that replicas
keep for unfinalized batches. For each batch that is its version, payload and record.
The zkVM, DA and L1 work with these.`,
		RunE: figure(a, figures.Views, &o),
	}
	f := c.Flags()
	f.IntVar(&o.Batches, "batches", o.Batches, "unfinalized batches")
	f.IntVar(&o.Transitions, "transitions", o.Transitions, "transitions per batch")
	f.IntVar(&o.Recent, "recent", o.Recent, "number of the newest versions, which stay in the tree (versions.recent); older ones are folded")
	f.IntVar(&o.Accounts, "accounts", o.Accounts, "accounts that trade; each has a record and its balances")
	f.IntVar(&o.Markets, "markets", o.Markets, "markets")
	f.Uint64Var(&o.Seed, "seed", o.Seed, "seed of the flow")
	return c
}

func newBenchTree(a *app.App) *cobra.Command {
	o := figures.DefaultTree()
	c := &cobra.Command{
		Use: "tree", Short: "Measure the ordered Merkle tree", Args: cli.NoArgs,
		Long: `Tree builds a tree of records that are shaped like a state's, and prints medians: changes
per second with the root after each batch, the time to undo a batch, the time and the
size of a proof, the memory per leaf with all kept versions, and the longest pause of
the garbage collector.`,
		RunE: figure(a, figures.Tree, &o),
	}
	f := c.Flags()
	f.IntVar(&o.Rounds, "rounds", o.Rounds, "measured rounds")
	f.IntVar(&o.Leaves, "leaves", o.Leaves, "records")
	f.IntVar(&o.Changes, "changes", o.Changes, "changes per batch")
	f.IntVar(&o.Versions, "versions", o.Versions, "kept versions")
	f.Uint64Var(&o.Seed, "seed", o.Seed, "seed of the records")
	return c
}

func newBenchCodec(a *app.App) *cobra.Command {
	o := figures.DefaultCodec()
	c := &cobra.Command{
		Use: "codec", Short: "Measure the bytes and the speed of batches", Args: cli.NoArgs,
		Long: `Codec encodes accepted transitions of a flow as the columns of one batch, packs them with
each envelope codec, and decodes them again. It prints bytes and nanoseconds per
transition, compared with rows of 96 bytes. The times of the codecs do not include the columns.`,
		RunE: figure(a, figures.Codec, &o),
	}
	f := c.Flags()
	f.IntVar(&o.Rounds, "rounds", o.Rounds, "measured rounds")
	f.IntVar(&o.Batch, "batch-size", o.Batch, "most transitions in the batch")
	f.StringVar(&o.Flow, "flow", o.Flow, "order flow: market (seeded generator) or bitstamp:FILE (recorded events, CSV or CSV.xz)")
	f.IntVar(&o.Accounts, "accounts", o.Accounts, "accounts of the generator")
	f.IntVar(&o.Markets, "markets", o.Markets, "markets of the generator")
	f.Uint64Var(&o.Seed, "seed", o.Seed, "seed of the generator")
	return c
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
proving work, L1 gas at Osaka's gas schedule, and blobs, each at the prices that you give.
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

func newBenchReplicate(a *app.App) *cobra.Command {
	o := figures.DefaultReplicate()
	c := &cobra.Command{
		Use: "replicate", Short: "Measure commits by replicas on this machine", Args: cli.NoArgs,
		Long: `Replicate starts replicas in this process, which talk over TCP on loopback and sync every
write. Its callers submit one transition at a time each, without the API; use bench submit
to include the API. It prints medians of throughput and latency for each log store, next to
the shortest possible commit: two fdatasyncs and a round trip, measured in the same run.
It executes no batches in the zkVM, and anchors nothing.`,
		RunE: figure(a, figures.Replicate, &o),
	}
	f := c.Flags()
	f.IntVar(&o.Rounds, "rounds", o.Rounds, "measured rounds, each with new clusters")
	f.IntVar(&o.Replicas, "replicas", o.Replicas, "replicas: 1, 3 or 5")
	f.StringSliceVar(&o.LogStores, "log-store", o.LogStores, "log stores: boltdb, wal")
	f.IntSliceVar(&o.Callers, "callers", o.Callers, "numbers of callers, each with one pending transition")
	f.DurationVar(&o.Duration, "duration", o.Duration, "duration of each load")
	f.StringVar(&o.Dir, "dir", "", "directory to write in, on the disk to measure; the files are removed (default: the directory for temporary files)")
	f.Uint64Var(&o.Seed, "seed", o.Seed, "seed of the flow")
	return c
}

func newBenchRestore(a *app.App) *cobra.Command {
	o := figures.DefaultRestore()
	c := &cobra.Command{
		Use: "restore", Short: "Measure snapshots, restores and a restart", Args: cli.NoArgs,
		Long: `Restore fills a state with about a million records on a replica in this process, and prints
medians. It measures how fast the snapshot is written, and how fast it is restored with
every root and digest checked, compared with the disk's own rate in the same run. It measures how
long a restart with the snapshot takes, up to the first linearizable read. And it measures
the peak memory of a snapshot and of a restore, as a ratio to the size of the state.`,
		RunE: figure(a, figures.Restore, &o),
	}
	f := c.Flags()
	f.IntVar(&o.Rounds, "rounds", o.Rounds, "measured rounds")
	f.IntVar(&o.Accounts, "accounts", o.Accounts, "accounts that trade; each has a record and its balances")
	f.IntVar(&o.Batches, "batches", o.Batches, "batches that are not final")
	f.IntVar(&o.Transitions, "transitions", o.Transitions, "transitions in each batch, and in the log behind the snapshot")
	f.StringVar(&o.Dir, "dir", "", "directory to write in, on the disk to measure; the files are removed (default: the directory for temporary files)")
	f.Uint64Var(&o.Seed, "seed", o.Seed, "seed of the flow")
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

func newBenchStalls(a *app.App) *cobra.Command {
	o := figures.DefaultStalls()
	c := &cobra.Command{
		Use: "stalls", Short: "Count the elections that stalling disks cause", Args: cli.NoArgs,
		Long: `Stalls starts replicas in this process, with the timeouts of production and as much load as
the callers can submit. Writes to each log stall at random times, as on a disk that is busy
with other work. It prints the number of elections that this caused, and the latency of
submissions.`,
		RunE: figure(a, figures.Stalls, &o),
	}
	f := c.Flags()
	f.IntVar(&o.Replicas, "replicas", o.Replicas, "replicas: 1, 3 or 5")
	f.StringVar(&o.LogStore, "log-store", o.LogStore, "log store: boltdb or wal")
	f.IntVar(&o.Callers, "callers", o.Callers, "number of callers, each with one pending transition")
	f.DurationVar(&o.Duration, "duration", o.Duration, "duration of the load")
	f.DurationVar(&o.Stall, "stall", o.Stall, "duration of a stall")
	f.DurationVar(&o.Every, "every", o.Every, "average time between two stalls of a replica")
	f.StringVar(&o.Dir, "dir", "", "directory to write in; the files are removed (default: the directory for temporary files)")
	f.Uint64Var(&o.Seed, "seed", o.Seed, "seed of the flow")
	return c
}
