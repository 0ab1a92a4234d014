package debugcmd

// These commands read the directory of a stopped replica, or a file, and change nothing.

import (
	"bufio"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cluster/storage"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/offline"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/fsm"
)

func newSnapshot(a *app.App) *cobra.Command {
	return cli.Group("snapshot", "Inspect or verify the snapshots of a stopped replica, or a file",
		newSnapshotInspect(a), newSnapshotVerify(a))
}

// snapshotFlags name the snapshots to read.
type snapshotFlags struct{ dir, file string }

func (f *snapshotFlags) add(c *cobra.Command) {
	c.Flags().StringVar(&f.dir, "data-dir", "", "data directory of a stopped replica, to read all its snapshots")
	c.Flags().StringVar(&f.file, "file", "", "file with a snapshot, from holdfast backup checkpoint export")
}

// snapshotDoc describes one snapshot.
type snapshotDoc struct {
	ID       string           `json:"id"`
	OK       bool             `json:"ok"`
	Error    string           `json:"error,omitempty"`
	Term     uint64           `json:"term,omitempty"`
	Bytes    uint64           `json:"bytes"`
	Lineage  string           `json:"lineage,omitempty"`
	Index    uint64           `json:"index"`
	Batch    uint64           `json:"batch"`
	Root     string           `json:"root,omitempty"`
	Header   string           `json:"header_hash,omitempty"`
	Heads    any              `json:"heads,omitempty"`
	Versions int              `json:"versions"`
	Sections []map[string]any `json:"sections,omitempty"`
	Leaves   uint64           `json:"leaves,omitempty"`
	Sessions int              `json:"sessions,omitempty"`
	Open     int              `json:"open_transitions,omitempty"`
	SHA256   string           `json:"sha256,omitempty"`
}

// each calls read on every named snapshot. damaged joins the errors of the damaged ones.
func (f *snapshotFlags) each(read func(io.Reader) (fsm.SnapshotSummary, error)) (docs []snapshotDoc, damaged error, err error) {
	add := func(id string, term uint64, content io.Reader, failed error) {
		doc := snapshotDoc{ID: id, Term: term}
		if failed == nil {
			var s fsm.SnapshotSummary
			s, failed = read(bufio.NewReaderSize(content, 1<<20))
			doc.fill(s)
		}
		if doc.OK = failed == nil; failed != nil {
			doc.Error = failed.Error()
			damaged = errors.Join(damaged, fmt.Errorf("snapshot %s: %w", id, failed))
		}
		docs = append(docs, doc)
	}
	if f.file != "" {
		in, oerr := os.Open(f.file)
		if oerr != nil {
			return nil, nil, oerr
		}
		defer in.Close() //nolint:errcheck // read only
		add(f.file, 0, in, nil)
		return docs, damaged, nil
	}
	o, err := openOffline(f.dir)
	if err != nil {
		return nil, nil, err
	}
	defer func() { err = errors.Join(err, o.Close()) }()
	list, err := o.Snapshots()
	if err != nil {
		return nil, nil, err
	}
	for _, meta := range list {
		_, content, oerr := o.Open(meta.ID)
		add(meta.ID, meta.Term, content, oerr)
		if oerr == nil {
			err = errors.Join(err, content.Close())
		}
	}
	return docs, damaged, err
}

func (d *snapshotDoc) fill(s fsm.SnapshotSummary) {
	p := s.Position
	d.Bytes, d.Index, d.Batch, d.Versions = s.Bytes, p.Index, p.Batch, s.Versions
	d.Lineage, d.Root, d.Header, d.Heads = hex.EncodeToString(p.Lineage[:]), hex.EncodeToString(p.Root[:]), hex.EncodeToString(s.HeaderHash[:]), s.Heads
	d.Leaves, d.Sessions, d.Open = s.Leaves, s.Sessions, s.Open
	if s.SHA256 != ([32]byte{}) {
		d.SHA256 = hex.EncodeToString(s.SHA256[:])
	}
	for _, section := range s.Sections {
		d.Sections = append(d.Sections, map[string]any{"kind": section.Kind, "frames": section.Frames, "bytes": section.Bytes})
	}
}

func (f *snapshotFlags) command(
	a *app.App, use, short, long string, read func(io.Reader) (fsm.SnapshotSummary, error),
) *cobra.Command {
	c := &cobra.Command{
		Use: use, Short: short, Long: long, Args: cli.NoArgs,
		RunE: func(*cobra.Command, []string) error {
			if (f.dir == "") == (f.file == "") {
				return exitcode.Usagef("name either --data-dir or --file")
			}
			docs, damaged, err := f.each(read)
			if err != nil {
				return exitcode.WrapRecovery(err)
			}
			err = a.Print(map[string]any{"snapshots": docs}, func(w io.Writer) {
				output.Row(w, "SNAPSHOT", "OK", "INDEX", "BATCH", "ROOT", "BYTES", "VERSIONS")
				for _, d := range docs {
					output.Row(w, d.ID, output.YesNo(d.OK), d.Index, d.Batch, d.Root, d.Bytes, d.Versions)
				}
			})
			if damaged != nil {
				return errors.Join(err,
					exitcode.Inconsistentf(
						"%w; use another snapshot, or see deploy/manual/runbooks/corrupted-node.md",
						damaged))
			}
			return err
		},
	}
	f.add(c)
	return c
}

func newSnapshotInspect(a *app.App) *cobra.Command {
	return new(snapshotFlags).command(a, "inspect", "Show the content of snapshots, and check their digests",
		"Inspect reads each snapshot to its end in constant memory: sections, versions, heads, and the\ndigest over all of it.", fsm.InspectSnapshot)
}

func newSnapshotVerify(a *app.App) *cobra.Command {
	return new(snapshotFlags).command(a, "verify", "Build the state of each snapshot and compare every root",
		"Verify builds the state as a restart does, in the memory of one state, and recomputes every root\nand digest.",
		func(in io.Reader) (fsm.SnapshotSummary, error) {
			return fsm.VerifySnapshot(offline.MachineConfig(), in)
		})
}

// openOffline opens the data directory of a stopped replica.
func openOffline(dir string) (*storage.Offline, error) {
	o, err := storage.OpenOffline(dir)
	if errors.Is(err, fs.ErrNotExist) {
		err = fmt.Errorf("%s is not a replica's data directory (node.data_dir): %w", dir, err)
	}
	return o, err
}
