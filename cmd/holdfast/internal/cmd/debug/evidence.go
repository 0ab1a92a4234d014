package debugcmd

// These commands execute the batch themselves, from the file alone. They ask no replica, no L1 and no archive.

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/record"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/units"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/tree"
	"github.com/holdfast-rollup/holdfast/sync/zkvm"
	mismatch "github.com/holdfast-rollup/holdfast/sync/zkvm/evidence"
)

func newEvidence(a *app.App) *cobra.Command {
	return cli.Group("evidence", "Examine a batch for which the zkVM layer stated another result",
		newEvidenceList(a), newEvidenceShow(a), newEvidenceReplay(a))
}

func newEvidenceList(a *app.App) *cobra.Command {
	var flags cli.ConfigFlags
	c := &cobra.Command{
		Use: "list [DIRECTORY]", Short: "List a replica's evidence files",
		Args: func(c *cobra.Command, args []string) error {
			if len(args) > 1 {
				return exitcode.Usagef("%s takes one DIRECTORY at most, got %q", c.CommandPath(), args)
			}
			return nil
		},
		Long: "List shows the files in DIRECTORY, or in the directory evidence of the replica's data directory.",
		RunE: func(_ *cobra.Command, args []string) error {
			dir := strings.Join(args, "")
			if dir == "" {
				cfg, err := a.LoadConfig(flags.File, flags.Set)
				if err != nil {
					return err
				}
				dir = cfg.EvidenceDir()
			}
			return runEvidenceList(a.Printer, dir)
		},
	}
	flags.Add(c)
	return c
}

func runEvidenceList(out *output.Printer, dir string) error {
	files, err := mismatch.List(dir)
	if err != nil {
		return err
	}
	type item struct {
		File    string `json:"file"`
		Batch   uint64 `json:"batch"`
		Bytes   int64  `json:"bytes"`
		Written string `json:"written"`
	}
	items := []item{}
	for _, f := range files {
		items = append(items, item{f.Path, f.Batch, f.Bytes, f.Written.UTC().Format(time.RFC3339)})
	}
	return out.Print(map[string]any{"files": items}, func(w io.Writer) {
		output.Row(w, "BATCH", "BYTES", "WRITTEN", "FILE")
		for _, i := range items {
			output.Row(w, i.Batch, i.Bytes, i.Written, i.File)
		}
	})
}

// outcomeDocument is the result of an execution, compared with the replica's.
type outcomeDocument struct {
	Agrees     bool     `json:"agrees"` // with the replica
	Refused    string   `json:"refused,omitempty"`
	Root       string   `json:"root,omitempty"`
	HeaderHash string   `json:"header_hash,omitempty"`
	Fields     []string `json:"fields,omitempty"` // fields that differ
	Differing  int      `json:"differing_keys"`
	Keys       []string `json:"keys,omitempty"` // the first of the differing keys
}

// outcomeOf describes the error that zkvm.Task.Judge returned.
func outcomeOf(header batch.Header, judged error) outcomeDocument {
	if refusal, ok := errors.AsType[*zkvm.RefusalError](judged); ok {
		return outcomeDocument{Refused: fmt.Sprintf("%s: %s", refusal.Code, refusal.Message)}
	}
	d, ok := errors.AsType[*zkvm.DivergenceError](judged)
	if !ok {
		hash := header.Hash()
		return outcomeDocument{Agrees: true, Root: hex.EncodeToString(header.PostRoot[:]), HeaderHash: hex.EncodeToString(hash[:])}
	}
	o := outcomeDocument{
		Root: hex.EncodeToString(d.Journal.PostRoot[:]), HeaderHash: hex.EncodeToString(d.Journal.HeaderHash[:]),
		Fields: d.Fields, Differing: d.Differing,
	}
	for _, k := range d.Keys {
		o.Keys = append(o.Keys, k.Name())
	}
	return o
}

func (o *outcomeDocument) rows(w io.Writer, who string) {
	switch {
	case o.Refused != "":
		output.Row(w, who, "refused it: "+o.Refused)
		return
	case o.Agrees:
		output.Row(w, who, "the same as the replica")
		return
	}
	output.Row(w, who+" root", o.Root)
	output.Row(w, who+" header", o.HeaderHash)
	output.Row(w, who+" differs in", strings.Join(o.Fields, ", "))
	output.Row(w, who+" keys", fmt.Sprintf("%d differ: %s", o.Differing, strings.Join(o.Keys, ", ")))
}

// mismatchDocument describes an evidence file.
type mismatchDocument struct {
	Batch       uint64          `json:"batch"`
	Replica     string          `json:"replica"` // the replica that executed the batch
	Time        string          `json:"time"`
	Program     string          `json:"program"`
	Transitions uint32          `json:"transitions"`
	PreRoot     string          `json:"pre_root"`
	Root        string          `json:"root"` // the root that the replica sealed
	HeaderHash  string          `json:"header_hash"`
	Stated      outcomeDocument `json:"stated"`
}

func documentOf(m *mismatch.Mismatch, task *zkvm.Task) mismatchDocument {
	h := task.Header
	hash := h.Hash()
	return mismatchDocument{
		Batch: h.Number, Replica: m.Node, Time: time.UnixMilli(m.TimeMs).UTC().Format(time.RFC3339),
		Program: hex.EncodeToString(m.Program[:]), Transitions: h.Transitions,
		PreRoot: hex.EncodeToString(h.PreRoot[:]), Root: hex.EncodeToString(h.PostRoot[:]), HeaderHash: hex.EncodeToString(hash[:]),
		Stated: outcomeOf(h, task.Judge(m.Stated())),
	}
}

func (d *mismatchDocument) rows(w io.Writer) {
	output.Row(w, "batch", fmt.Sprintf("%d, %d transitions", d.Batch, d.Transitions))
	output.Row(w, "executed by", fmt.Sprintf("%s at %s, guest %s", d.Replica, d.Time, d.Program))
	output.Row(w, "pre-root", d.PreRoot)
	output.Row(w, "sealed root", d.Root)
	output.Row(w, "sealed header", d.HeaderHash)
	d.Stated.rows(w, "stated")
}

// readEvidence reads a file. A file without evidence is a usage error.
func readEvidence(path string) (*mismatch.Mismatch, *zkvm.Task, error) {
	m, err := mismatch.Read(path)
	var task *zkvm.Task
	if err == nil {
		task, err = m.Task()
	}
	if errors.Is(err, mismatch.ErrMalformed) {
		return nil, nil, exitcode.Usagef("%s: %v", path, err)
	}
	return m, task, err
}

func newEvidenceShow(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use: "show FILE", Short: "Show an evidence file: both results, and every key in which they differ",
		Args: cli.ExactArgs("FILE"),
		RunE: func(_ *cobra.Command, args []string) error {
			m, task, err := readEvidence(args[0])
			if err != nil {
				return err
			}
			type change struct {
				Key     string `json:"key"`
				Replica string `json:"replica"`
				Stated  string `json:"stated"`
			}
			doc := struct {
				mismatchDocument

				Changes []change `json:"changes"`
			}{documentOf(m, task), []change{}}
			if m.Refusal == nil {
				differ, err := zkvm.Differences(m.Local, m.Diff)
				if err != nil {
					return exitcode.Inconsistentf("%v", err)
				}
				for _, d := range differ {
					doc.Changes = append(doc.Changes, change{d.Name(), changeText(d.Key, d.Local), changeText(d.Key, d.Guest)})
				}
			}
			return a.Print(doc, func(w io.Writer) {
				doc.rows(w)
				for _, c := range doc.Changes {
					output.Row(w, c.Key, "replica: "+c.Replica, "stated: "+c.Stated)
				}
			})
		},
	}
}

// changeText describes what a diff does to a key.
func changeText(key []byte, c *tree.Change) string {
	switch {
	case c == nil:
		return "unchanged"
	case c.Delete:
		return "deleted"
	}
	return record.Describe(units.Catalog{}, key, c.Value)
}

func newEvidenceReplay(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use: "replay FILE", Short: "Execute an evidence file's batch again and say which side is right",
		Args: cli.ExactArgs("FILE"),
		Long: `Replay executes the batch in this process, from the witness in the file, and compares
the result with both sides. It needs the file alone.

right: replica  the execution gives the result that the replica sealed. The executor or its
                machine was at fault, and the batch may be executed again (exit status 0)
right: guest    the execution gives the stated result again. The replica had another state
                or another program (exit status 5)
right: neither  the execution gives a third result (exit status 5)`,
		RunE: func(cmd *cobra.Command, args []string) error {
			return runEvidenceReplay(cmd.Context(), a.Printer, args[0])
		},
	}
}

func runEvidenceReplay(ctx context.Context, out *output.Printer, path string) error {
	m, task, err := readEvidence(path)
	if err != nil {
		return err
	}
	out.Progress("compiling the guest")
	executor, err := zkvm.Open(ctx, zkvm.Config{CacheDir: zkvm.SharedCache(ctx)})
	if err != nil {
		return err
	}
	defer func() { _ = executor.Close(context.WithoutCancel(ctx)) }() // it only executed
	r, err := mismatch.Replay(ctx, executor, m)
	if err != nil {
		return err
	}
	doc := struct {
		mismatchDocument

		Again       outcomeDocument `json:"again"`
		Right       mismatch.Side   `json:"right"`
		SameProgram bool            `json:"same_program"`
		NativeSame  bool            `json:"native_agrees"`
	}{documentOf(m, task), outcomeOf(task.Header, r.Again), r.Right, r.SameProgram, r.Native}
	err = out.Print(doc, func(w io.Writer) {
		doc.rows(w)
		doc.Again.rows(w, "again")
		output.Row(w, "right", doc.Right)
		if !doc.SameProgram {
			output.Row(w, "note",
				"the file is from another guest than this program's, so the results may rightly differ")
		}
		if !doc.NativeSame {
			output.Row(w, "note", "outside the executor the guest gives another result: the executor is at fault")
		}
	})
	if err == nil && (r.Right != mismatch.SideReplica || !r.Native) {
		err = exitcode.Inconsistentf("batch %d: the second execution does not give the replica's result", doc.Batch)
	}
	return err
}
