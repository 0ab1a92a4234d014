package debugcmd

// These commands read the directory of a stopped replica. Only log move changes it.

import (
	"encoding/hex"
	"errors"
	"fmt"
	"io"

	"github.com/hashicorp/raft"
	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cluster/storage"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/fsm/command"
)

func newLog(a *app.App) *cobra.Command {
	return cli.Group("log", "Inspect, verify or move the log of a stopped replica",
		newLogInspect(a), newLogVerify(a), newLogMove(a))
}

// logDoc describes a log.
type logDoc struct {
	Node      string            `json:"node"`
	Cluster   string            `json:"cluster"`
	Lineage   string            `json:"lineage"`
	Store     string            `json:"log_store"`
	First     uint64            `json:"first"`
	Last      uint64            `json:"last"`
	Term      uint64            `json:"term"`
	Committed uint64            `json:"known_committed"`
	Records   uint64            `json:"records"`
	Bytes     uint64            `json:"bytes"`
	Kinds     map[string]uint64 `json:"kinds"`
	Damaged   []string          `json:"damaged"`
	Entries   []recordDoc       `json:"entries,omitempty"`
}

type recordDoc struct {
	Index uint64 `json:"index"`
	Term  uint64 `json:"term"`
	Kind  string `json:"kind"`
	Bytes int    `json:"bytes"`
}

// recordKind names the kind of a record. For a command it decodes the frame.
func recordKind(l *raft.Log) (string, error) {
	if l.Type != raft.LogCommand {
		return "raft_" + l.Type.String(), nil
	}
	kind, _, err := command.DecodeFrame(l.Data)
	if err != nil {
		return "undecodable", fmt.Errorf("record %d: %w", l.Index, err)
	}
	return kind.String(), nil
}

// readLog reads every record from one index to another. With entries it lists them; otherwise it checks the rest of
// the directory too.
func readLog(dir string, from, to uint64, entries bool) (doc *logDoc, err error) {
	o, err := openOffline(dir)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, o.Close()) }()
	first, last, err := o.Range()
	if err != nil {
		return nil, err
	}
	vote := o.Vote()
	doc = &logDoc{
		Node: o.NodeID, Cluster: o.Cluster, Lineage: hex.EncodeToString(o.Lineage[:]), Store: o.LogStore, First: first, Last: last,
		Term: vote.Term, Committed: vote.Committed, Kinds: map[string]uint64{}, Damaged: []string{},
	}
	if to == 0 || to > last {
		to = last
	}
	for index := max(first, from, 1); index <= to; index++ {
		record, damage := o.Record(index)
		if damage != nil {
			doc.Damaged = append(doc.Damaged, damage.Error())
			continue
		}
		kind, damage := recordKind(record)
		if damage != nil {
			doc.Damaged = append(doc.Damaged, damage.Error())
		}
		doc.Records++
		doc.Bytes += uint64(len(record.Data))
		doc.Kinds[kind]++
		if entries {
			doc.Entries = append(doc.Entries, recordDoc{Index: index, Term: record.Term, Kind: kind, Bytes: len(record.Data)})
		}
	}
	if entries {
		return doc, nil
	}
	others, err := o.Damage()
	doc.Damaged = append(doc.Damaged, others...)
	return doc, err
}

// printLog reads a log as readLog does, and prints it.
func printLog(out *output.Printer, dir string, from, to uint64, entries bool) error {
	doc, err := readLog(dir, from, to, entries)
	if err != nil {
		return exitcode.WrapRecovery(err)
	}
	err = out.Print(doc, func(w io.Writer) {
		output.Row(w, "node", fmt.Sprintf("%s of %s, lineage %s", doc.Node, doc.Cluster, doc.Lineage))
		output.Row(w, "log", fmt.Sprintf("%d to %d in %s, term %d, known committed %d",
			doc.First, doc.Last, doc.Store, doc.Term, doc.Committed))
		output.Row(w, "read", fmt.Sprintf("%d records of %d bytes", doc.Records, doc.Bytes))
		for _, e := range doc.Entries {
			output.Row(w, e.Index, e.Term, e.Kind, e.Bytes)
		}
		for _, d := range doc.Damaged {
			output.Row(w, "damaged", d)
		}
	})
	if len(doc.Damaged) > 0 {
		return errors.Join(err, exitcode.Inconsistentf("%d records are damaged, the first: %s; "+
			"see deploy/manual/runbooks/corrupted-node.md", len(doc.Damaged), doc.Damaged[0]))
	}
	return err
}

// dataDirFlag defines --data-dir, without which the command does not run.
func dataDirFlag(c *cobra.Command, dir *string) {
	c.Flags().StringVar(dir, "data-dir", "", "data directory of a stopped replica")
	c.PreRunE = func(*cobra.Command, []string) error {
		if *dir == "" {
			return exitcode.Usagef("--data-dir must name the data directory of a stopped replica")
		}
		return nil
	}
}

func newLogInspect(a *app.App) *cobra.Command {
	var dir string
	var from, to uint64
	c := &cobra.Command{
		Use: "inspect", Short: "List the records of the log", Args: cli.NoArgs,
		RunE: func(*cobra.Command, []string) error {
			return printLog(a.Printer, dir, from, to, true)
		},
	}
	dataDirFlag(c, &dir)
	c.Flags().Uint64Var(&from, "first", 0, "first index")
	c.Flags().Uint64Var(&to, "last", 0, "last index; 0 for the log's end")
	return c
}

func newLogVerify(a *app.App) *cobra.Command {
	var dir string
	c := &cobra.Command{
		Use: "verify", Short: "Compare the log, the votes and the snapshots with their checksums", Args: cli.NoArgs,
		RunE: func(*cobra.Command, []string) error {
			return printLog(a.Printer, dir, 0, 0, false)
		},
	}
	dataDirFlag(c, &dir)
	return c
}

func newLogMove(a *app.App) *cobra.Command {
	var dir, to string
	c := &cobra.Command{
		Use: "move", Short: "Move the log into another store", Args: cli.NoArgs,
		Long: `Move copies the log of a stopped replica into another store, and the replica uses that store from then on.
The stores are wal, which commits faster, and boltdb. Replicas of one cluster may use different stores. If the
configuration names raft.log_store, change it there as well.`,
		RunE: func(*cobra.Command, []string) error {
			if to != storage.StoreWAL && to != storage.StoreBoltDB {
				return exitcode.Usagef("--store is %q; must be wal or boltdb", to)
			}
			if err := storage.MoveLog(dir, to); err != nil {
				return exitcode.WrapRecovery(err)
			}
			return printLog(a.Printer, dir, 0, 0, false)
		},
	}
	dataDirFlag(c, &dir)
	c.Flags().StringVar(&to, "store", storage.StoreWAL, "wal or boltdb")
	return c
}
