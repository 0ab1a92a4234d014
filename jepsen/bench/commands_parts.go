package main

import (
	"github.com/spf13/cobra"
)

// These commands need no cluster: they measure in this process.

func newState(p *program) *cobra.Command {
	o := DefaultState()
	c := &cobra.Command{
		Use: "state", Short: "Measure the state-transition function", Args: cobra.NoArgs,
		Long: `State executes the generated order flow, with balances, matching and receipts. It
takes turns between the native store, on which replicas trade, and the tree store,
which verifiers use. It prints the median time and the allocations of a transition,
without the time of seals. Both stores must reach the same roots.`,
		RunE: figure(p, State, &o),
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

func newViews(p *program) *cobra.Command {
	o := DefaultViews()
	c := &cobra.Command{
		Use: "views", Short: "Measure the memory of all layers' views of the state", Args: cobra.NoArgs,
		Long: `Views fills a state with about a million records and prints its size in memory: first
the native store and one version of the tree, then the same with all data that replicas
keep for unfinalized batches. For each batch that is its version, payload and record.
The zkVM, DA and L1 work with these.`,
		RunE: figure(p, Views, &o),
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

func newTree(p *program) *cobra.Command {
	o := DefaultTree()
	c := &cobra.Command{
		Use: "tree", Short: "Measure the ordered Merkle tree", Args: cobra.NoArgs,
		Long: `Tree builds a tree of records that are shaped like a state's, and prints medians: changes
per second with the root after each batch, the time to undo a batch, the time and the
size of a proof, the memory per leaf with all kept versions, and the longest pause of
the garbage collector.`,
		RunE: figure(p, Tree, &o),
	}
	f := c.Flags()
	f.IntVar(&o.Rounds, "rounds", o.Rounds, "measured rounds")
	f.IntVar(&o.Leaves, "leaves", o.Leaves, "records")
	f.IntVar(&o.Changes, "changes", o.Changes, "changes per batch")
	f.IntVar(&o.Versions, "versions", o.Versions, "kept versions")
	f.Uint64Var(&o.Seed, "seed", o.Seed, "seed of the records")
	return c
}

func newCodec(p *program) *cobra.Command {
	o := DefaultCodec()
	c := &cobra.Command{
		Use: "codec", Short: "Measure the bytes and the speed of batches", Args: cobra.NoArgs,
		Long: `Codec encodes accepted transitions of a flow as the columns of one batch, packs them with
each envelope codec, and decodes them again. It prints bytes and nanoseconds per
transition, compared with rows of 96 bytes. The times of the codecs do not include the columns.`,
		RunE: figure(p, Codec, &o),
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

func newReplicate(p *program) *cobra.Command {
	o := DefaultReplicate()
	c := &cobra.Command{
		Use: "replicate", Short: "Measure commits by replicas on this machine", Args: cobra.NoArgs,
		Long: `Replicate starts replicas in this process, which talk over TCP on loopback and sync every
write. Its callers submit one transition at a time each, without the API; use ` + "`holdfast debug bench submit`" + `
to include the API. It prints medians of throughput and latency for each log store, next to
the shortest possible commit: two fdatasyncs and a round trip, measured in the same run.
It executes no batches in the zkVM, and anchors nothing.`,
		RunE: figure(p, Replicate, &o),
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

func newRestore(p *program) *cobra.Command {
	o := DefaultRestore()
	c := &cobra.Command{
		Use: "restore", Short: "Measure snapshots, restores and a restart", Args: cobra.NoArgs,
		Long: `Restore fills a state with about a million records on a replica in this process, and prints
medians. It measures how fast the snapshot is written, and how fast it is restored with
every root and digest checked, compared with the disk's own rate in the same run. It measures how
long a restart with the snapshot takes, up to the first linearizable read. And it measures
the peak memory of a snapshot and of a restore, as a ratio to the size of the state.`,
		RunE: figure(p, Restore, &o),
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

func newStalls(p *program) *cobra.Command {
	o := DefaultStalls()
	c := &cobra.Command{
		Use: "stalls", Short: "Count the elections that stalling disks cause", Args: cobra.NoArgs,
		Long: `Stalls starts replicas in this process, with the timeouts of production and as much load as
the callers can submit. Writes to each log stall at random times, as on a disk that is busy
with other work. It prints the number of elections that this caused, and the latency of
submissions.`,
		RunE: figure(p, Stalls, &o),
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
